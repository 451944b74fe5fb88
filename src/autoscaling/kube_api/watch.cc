#include "kube_api/watch.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <boost/json/monotonic_resource.hpp>
#include <utility>

#include "base/json_members.h"
#include "net/scope.h"

namespace gantry::kube_api {

namespace asio = boost::asio;
namespace json = boost::json;
using Clock = std::chrono::steady_clock;

// A shorter watch without events has failed, as in Kubernetes' own client.
constexpr std::chrono::milliseconds kWatchTimeMin{1'000};
constexpr std::chrono::seconds kRetryAfterMax{120};

class Watch::Loop : public std::enable_shared_from_this<Loop> {
 public:
  Loop(std::shared_ptr<Client> client, WatchConfig config, WatchOwner owner)
      : client_(std::move(client)), config_(std::move(config)), owner_(std::move(owner)) {}

  void start() {
    if (std::exchange(started_, true)) return;
    scope_.spawn("the watch of " + config_.path, [self = shared_from_this()] { return self->run(); });
  }

  void stop() {
    scope_.cancel();
    stream_.close();
  }

  std::optional<Clock::time_point> fresh_at() const { return fresh_at_; }
  const std::string& last_error() const { return error_; }

 private:
  asio::awaitable<void> run() {
    auto pause = config_.retry_min;
    while (!scope_.is_cancelled()) {
      auto done = co_await round();
      if (scope_.is_cancelled()) break;
      if (done) {  // the server has ended the watch in order, as it does every few minutes
        pause = config_.retry_min;
        logged_.clear();
        continue;
      }
      const Errc code = done.error().code;
      // too old, or an event that cannot be read and would come again: only a new list gets over it
      if (code == Errc::cancelled || code == Errc::corrupt || code == Errc::resource_exhausted) version_.clear();
      if (worked_) {
        pause = config_.retry_min;
        logged_.clear();
      }
      if (logged_ != done.error().message) {
        spdlog::warn("watching {}: {}; trying again", config_.path, done.error().message);
      }
      error_ = logged_ = done.error().message;
      co_await scope_.sleep(std::max<std::chrono::milliseconds>(pause, std::exchange(retry_after_, {})));
      pause = std::min(pause * 2, config_.retry_max);
    }
  }

  // One list, if it is needed, and one watch to its end.
  asio::awaitable<Result<void>> round() {
    worked_ = false;
    if (version_.empty()) {
      auto listed = co_await list();
      if (!listed) co_return listed;
    }
    if (scope_.is_cancelled()) co_return Result<void>{};
    ListOptions options = config_.list;
    auto opened = co_await client_->watch(stream_, config_.path, std::move(options), version_);
    if (!opened) {
      retry_after_ = std::min(stream_.retry_after(), kRetryAfterMax);
      co_return opened;
    }
    const Clock::time_point opened_at = Clock::now();
    const std::string first_version = version_;
    fresh_at_ = opened_at;
    error_.clear();
    auto ended = co_await events();
    if (ended || ended.error().code != Errc::timeout) fresh_at_ = Clock::now();
    stream_.close();
    worked_ = version_ != first_version || Clock::now() - opened_at >= kWatchTimeMin;
    if (ended && !worked_) co_return fail(Errc::cancelled, "the API server ended the watch at once, without an event");
    co_return ended;
  }

  asio::awaitable<Result<void>> list() {
    std::function<void()> begin = [this] {
      if (!scope_.is_cancelled()) owner_.begin_list();
    };
    std::function<void(json::object&)> put = [this](json::object& item) {
      if (!scope_.is_cancelled()) owner_.put(item);
    };
    ListOptions options = config_.list;
    auto version = co_await client_->list(config_.path, std::move(options), std::move(begin), std::move(put));
    if (!version) co_return std::unexpected(version.error());
    if (version->empty()) co_return fail(Errc::corrupt, "the list {} has no resourceVersion", config_.path);
    if (scope_.is_cancelled()) co_return Result<void>{};
    version_ = std::move(*version);
    fresh_at_ = Clock::now();
    owner_.end_list();
    co_return Result<void>{};
  }

  asio::awaitable<Result<void>> events() {
    while (!scope_.is_cancelled()) {
      auto line = co_await stream_.next();
      if (!line) co_return std::unexpected(line.error());
      if (scope_.is_cancelled() || !*line) break;
      // One allocation instead of hundreds: a large cluster sends many events each second.
      auto event = parse_object(**line, json::make_shared_resource<json::monotonic_resource>(4 * (*line)->size()));
      if (!event) co_return std::unexpected(event.error());
      auto taken = take(*event);
      if (!taken) co_return taken;
      fresh_at_ = Clock::now();
    }
    co_return Result<void>{};
  }

  Result<void> take(const json::object& event) {
    const std::string_view type = text_in(event, "type");
    const json::object* object = object_in(event, "object");
    if (object == nullptr) return fail(Errc::corrupt, "an event of {} has no object", config_.path);
    if (type == "ERROR") {
      const json::value* code = object->if_contains("code");
      const int status = code != nullptr && code->is_int64() ? static_cast<int>(code->get_int64()) : 500;
      const std::string_view message = text_in(*object, "message");
      const bool needs_list = status == 410 || message.contains("Too large resource version");
      return std::unexpected(Error{needs_list ? Errc::cancelled : Errc::unavailable,
                                   fmt::format("the API server ends the watch: {}", message)});
    }
    const json::object* metadata = object_in(*object, "metadata");
    const std::string_view version = metadata == nullptr ? std::string_view() : text_in(*metadata, "resourceVersion");
    if (version.empty()) return fail(Errc::corrupt, "an event of {} has no resourceVersion", config_.path);
    if (type == "ADDED" || type == "MODIFIED") {
      owner_.put(*object);
    } else if (type == "DELETED") {
      owner_.erase(*object);
    } else if (type != "BOOKMARK") {
      return {};  // of a newer server: nothing that we know how to keep
    }
    version_ = version;
    return {};
  }

  std::shared_ptr<Client> client_;
  const WatchConfig config_;
  const WatchOwner owner_;
  http::LineStream stream_;
  std::string version_;  // empty: to be listed
  std::string error_ = "not listed yet";
  std::optional<Clock::time_point> fresh_at_;
  std::chrono::seconds retry_after_{};  // As the API server has requested.
  std::string logged_;                  // the last error in the log
  bool worked_ = false;                 // The last watch delivered an event, or stayed open.
  bool started_ = false;
  net::Scope scope_{client_->io()};
};

Watch::Watch(std::shared_ptr<Client> client, WatchConfig config, WatchOwner owner)
    : loop_(std::make_shared<Loop>(std::move(client), std::move(config), std::move(owner))) {}

void Watch::start() { loop_->start(); }
void Watch::stop() { loop_->stop(); }
std::optional<Clock::time_point> Watch::fresh_at() const { return loop_->fresh_at(); }
std::string Watch::last_error() const { return loop_->last_error(); }

}  // namespace gantry::kube_api
