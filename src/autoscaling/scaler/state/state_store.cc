#include "scaler/state/state_store.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <cstdlib>

#include "base/json_members.h"
#include "base/json_text.h"
#include "http/percent_encoding.h"
#include "net/clock.h"
#include "rocketmq/identity.h"

namespace gantry::scaler {
namespace {

std::string config_maps_path(const ConfigMapName& where) {
  return fmt::format("/api/v1/namespaces/{}/configmaps", http::percent_encode(where.namespace_name));
}

// A role that names the ConfigMap allows a list only with this selector.
kube_api::WatchConfig config_map_watch(const ConfigMapName& where) {
  kube_api::WatchConfig config;
  config.path = config_maps_path(where);
  config.list.field_selector = "metadata.name=" + where.name;
  return config;
}

// It names only the changed keys, so replicas that write different groups do not conflict.
std::string merge_patch_of(const triggers::GuardRecords::Changes& changes) {
  boost::json::object data;
  for (const auto& [key, text] : changes) data[key] = text ? boost::json::value(*text) : boost::json::value();
  boost::json::object patch;
  patch["data"] = std::move(data);
  return json_text(patch);
}

}  // namespace

std::optional<ConfigMapName> state_from_environment() {
  const char* variable = std::getenv("GANTRY_SCALER_STATE");
  const std::string text = variable == nullptr ? "" : variable;
  if (text.empty()) return std::nullopt;
  if (std::ranges::count(text, '/') != 1 || text.starts_with('/') || text.ends_with('/')) {
    spdlog::warn("scaler: GANTRY_SCALER_STATE is ignored: expected NAMESPACE/NAME of a ConfigMap, got {:?}", text);
    return std::nullopt;
  }
  const std::size_t slash = text.find('/');
  return ConfigMapName{text.substr(0, slash), text.substr(slash + 1)};
}

StateStore::StateStore(std::shared_ptr<kube_api::Client> client, const ConfigMapName& where,
                       std::shared_ptr<triggers::GuardRecords> records)
    : client_(std::move(client)),
      where_(where),
      records_(std::move(records)),
      watch_(client_, config_map_watch(where), watch_owner()) {}

kube_api::WatchOwner StateStore::watch_owner() {
  kube_api::WatchOwner owner;
  owner.begin_list = [this] { is_listed_ = false; };
  owner.put = [this](const boost::json::object& config_map) { load(config_map); };
  owner.erase = [](const boost::json::object&) {};  // The next write fails, and says so.
  owner.end_list = [this] {
    if (is_listed_ || !read_log_limit_.admit()) return;
    spdlog::warn("scaler: the ConfigMap {}/{} does not exist; create it, or a restart forgets each group's bottleneck",
                 where_.namespace_name, where_.name);
  };
  return owner;
}

void StateStore::start() {
  watch_.start();
  scope_.spawn("the writer of the scaler's state", [self = shared_from_this()] { return self->run(); });
}

void StateStore::stop() {
  watch_.stop();
  scope_.cancel();
}

void StateStore::load(const boost::json::object& config_map) {
  is_listed_ = true;
  triggers::GuardRecords::Stored stored;
  if (const boost::json::object* data = object_in(config_map, "data")) {
    for (const auto& entry : *data) stored.emplace(entry.key(), text_in(*data, entry.key()));
  }
  const auto ignored = records_->load(std::move(stored), net::unix_now_ms());
  if (ignored.empty() || !read_log_limit_.admit()) return;
  spdlog::warn("scaler: ConfigMap {}/{}: {}{}", where_.namespace_name, where_.name, ignored.front(),
               ignored.size() > 1 ? fmt::format(" (and {} more)", ignored.size() - 1) : "");
}

boost::asio::awaitable<void> StateStore::run() {
  auto pause = kPauseMin;
  while (!scope_.is_cancelled()) {
    const bool is_saved = co_await save();
    pause = is_saved ? kPauseMin : std::min(2 * pause, kPauseMax);
    co_await scope_.sleep(pause);
  }
}

boost::asio::awaitable<bool> StateStore::save() {
  const triggers::GuardRecords::Changes changes = records_->unsaved(net::unix_now_ms());
  if (changes.empty()) co_return true;
  std::string path = fmt::format("{}/{}", config_maps_path(where_), http::percent_encode(where_.name));
  std::string patch = merge_patch_of(changes);
  const Result<void> patched = co_await client_->patch(std::move(path), std::move(patch));
  if (patched) {
    records_->on_saved(changes);
  } else if (!scope_.is_cancelled() && write_log_limit_.admit()) {
    spdlog::warn("scaler: cannot patch the ConfigMap {}/{}, so a restart forgets each group's bottleneck: {}",
                 where_.namespace_name, where_.name, patched.error().message);
  }
  co_return patched.has_value();
}

}  // namespace gantry::scaler
