#include "source_kafka/commit_timing.h"

#include <algorithm>

#include "source_kafka/commit_speed.h"

namespace gantry::source_kafka {

CommitTiming::Speeds CommitTiming::speeds_of(const std::shared_ptr<ClusterReadings>& cluster,
                                             const kafka::LagQuery& query, const kafka::GroupLag& group) {
  std::shared_ptr<Entry>& entry = entries_[{cluster.get(), query}];
  if (!entry) entry = std::make_shared<Entry>();
  const auto now = kafka::Clock::now();
  const bool has_work = std::ranges::any_of(group.partitions, [](const auto& one) { return one.lag > 0; });
  if (now >= entry->due_at && running_ < kGroupsAtOnce && has_work && can_time_commits(group)) {
    ++running_;
    entry->due_at = now + kRepeatAfter;
    scope_.spawn("the timing of commits", [self = shared_from_this(), cluster, query, members = *group.description,
                                           entry] { return self->measure(cluster, query, members, entry); });
  }
  return now < entry->expires_at ? entry->speeds : Speeds();
}

boost::asio::awaitable<void> CommitTiming::measure(std::shared_ptr<ClusterReadings> cluster, kafka::LagQuery query,
                                                   kafka::GroupDescription group, std::shared_ptr<Entry> entry) {
  query.offsets_only = true;
  query.with_age = query.with_waits = query.with_tasks = query.with_compaction = query.fresh_members = false;
  std::vector<std::pair<kafka::Listener, CommitSpeedMeter>> meters;
  for (const kafka::Listener& listener : kafka::listeners_by_assignment(group))
    meters.emplace_back(listener, CommitSpeedMeter(group, listener));
  const std::chrono::milliseconds uncached{0};
  const auto end = kafka::Clock::now() + kDuration;
  bool is_stable = true;
  while (kafka::Clock::now() < end && !scope_.is_cancelled()) {
    const auto next = kafka::Clock::now() + kReadingInterval;
    const SharedReading reading = co_await cluster->read(query, uncached);
    is_stable = reading && (*reading)->group.description && (*reading)->group.description->members == group.members;
    if (!is_stable) break;
    for (auto& [listener, meter] : meters) meter.add((*reading)->group, (*reading)->read_at);
    co_await scope_.sleep(next - kafka::Clock::now());
  }
  --running_;
  if (is_stable) {
    entry->speeds.clear();
    for (const auto& [listener, meter] : meters) {
      const std::optional<double> speed = meter.speed();
      if (!speed) continue;
      for (const std::string& topic : listener.topics) entry->speeds[topic] = *speed;
    }
    entry->expires_at = kafka::Clock::now() + 2 * kRepeatAfter;
  } else {
    entry->due_at = kafka::Clock::now() + kRetryAfter;
  }
}

void CommitTiming::forget_idle() {
  const auto now = kafka::Clock::now();
  std::erase_if(entries_, [&](const auto& one) { return now > std::max(one.second->due_at, one.second->expires_at); });
}

}  // namespace gantry::source_kafka
