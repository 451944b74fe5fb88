#include "lag/group_probe.h"

#include "base/sweep.h"

namespace gantry::lag {

namespace asio = boost::asio;
using std::chrono::steady_clock;

namespace {

constexpr std::chrono::seconds kModesKeptFor{30};
constexpr std::chrono::seconds kProbeBusyGroupAfter{2};
constexpr std::chrono::seconds kProbeIdleGroupAfter{60};
constexpr std::chrono::minutes kProbeKeptFor{15};
constexpr std::size_t kProbesCachedMax = 100'000;  // Then the cache is cleared.

bool is_transient(const Error& error) { return error.code == Errc::timeout || error.code == Errc::unavailable; }

}  // namespace

asio::awaitable<GroupProfile> GroupProbe::complete(rocketmq::AdminQueries admin, std::string address, std::string topic,
                                                   std::string group, GroupProfile profile, std::uint64_t progress) {
  if (profile.broadcasting) co_return profile;
  if (brokers_.size() + recent_.size() >= kProbesCachedMax) {
    brokers_.clear();
    recent_.clear();
  }
  const auto now = steady_clock::now();
  if (now >= brokers_[address].expires_at) co_await refresh_modes(admin, address);
  if (brokers_[address].pop_groups.contains({topic, group})) profile.pop = profile.is_set_to_pop = true;
  if (profile.pop && profile.filter) co_return profile;

  const auto key = std::tuple(address, topic, group);
  const auto cached = recent_.find(key);
  if (cached == recent_.end() || cached->second.connected != profile.connected ||
      now - cached->second.read_at >
          (cached->second.progress == progress ? kProbeIdleGroupAfter : kProbeBusyGroupAfter)) {
    auto read = co_await read_recent(admin, address, topic, group, profile.filter.has_value());
    if (read) {
      read->read_at = now;
      read->progress = progress;
      read->connected = profile.connected;
      sweep_before_insert(recent_, key, [&](const RecentRequests& old) { return now - old.read_at > kProbeKeptFor; });
      recent_[key] = std::move(*read);
    }
  }
  const auto recent = recent_.find(key);
  if (recent == recent_.end()) co_return profile;
  profile.pop = profile.pop || recent->second.popped;
  profile.unlisted_consumers = recent->second.popped && !profile.connected;
  if (!profile.filter) profile.filter = recent->second.filter;
  co_return profile;
}

asio::awaitable<void> GroupProbe::refresh_modes(rocketmq::AdminQueries admin, std::string address) {
  BrokerModes modes;
  modes.expires_at = steady_clock::now() + kModesKeptFor;
  // Other readings use the previous response meanwhile, if there is one.
  if (brokers_[address].expires_at != steady_clock::time_point{}) brokers_[address].expires_at = modes.expires_at;
  auto groups = co_await admin.pop_groups(address);
  if (!groups && is_transient(groups.error())) co_return;
  if (groups) modes.pop_groups = std::move(*groups);
  brokers_[address] = std::move(modes);
}

asio::awaitable<Result<GroupProbe::RecentRequests>> GroupProbe::read_recent(rocketmq::AdminQueries admin,
                                                                            std::string address, std::string topic,
                                                                            std::string group, bool subscribed) {
  RecentRequests recent;
  if (!subscribed) {
    const auto subscription = co_await admin.subscription(address, group, topic);
    if (!subscription && is_transient(subscription.error())) co_return std::unexpected(subscription.error());
    if (!subscription) co_return recent;
    recent.filter = filter_of(*subscription);
  }
  const auto popped = co_await admin.has_popped_lately(address, group, topic);
  if (!popped) co_return std::unexpected(popped.error());
  recent.popped = *popped;
  co_return recent;
}

}  // namespace gantry::lag
