#include "rocketmq/ordered_ceiling.h"

#include <algorithm>
#include <chrono>

#include "queueing/topic_names.h"
#include "rocketmq/admin.h"
#include "rocketmq/gather.h"
#include "rocketmq/wakeup.h"

namespace gantry::rocketmq {
namespace {

struct QueueEnds {
  wire::TopicStatsTable stats;
  std::chrono::steady_clock::time_point read_at;
  std::chrono::duration<double> round_trip;
};

// Empty if there is nothing to warn of.
std::string ceiling_warning(const std::vector<QueueEnds>& samples) {
  const QueueEnds &first = samples.front(), &last = samples.back();
  MessageQueue busiest;
  std::int64_t most = 0;
  for (const auto& [queue, range] : last.stats.offset_table) {
    const auto before = first.stats.offset_table.find(queue);
    if (before == first.stats.offset_table.end() || range.max_offset - before->second.max_offset <= most) continue;
    most = range.max_offset - before->second.max_offset;
    busiest = queue;
  }
  const double rate = static_cast<double>(most) / std::chrono::duration<double>(last.read_at - first.read_at).count();
  const double round_trip_s = std::ranges::min_element(samples, {}, &QueueEnds::round_trip)->round_trip.count();
  const double ceiling = 1 / (2 * round_trip_s);
  if (rate < ceiling / 2) return {};
  return fmt::format(
      "queue {} of topic {} on broker {} gets {:.0f} messages a second, and ordered conversion delivers at most {:.0f} "
      "at the round trip from here, {:.1f} ms; leave the group unconverted, add queues, or run the proxies nearer to "
      "the broker",
      busiest.queue_id, busiest.topic, busiest.broker_name, rate, ceiling, round_trip_s * 1'000);
}

std::string unknown_rate_warning(const std::string& topic, const Error& error) {
  return fmt::format("cannot check whether ordered conversion keeps up with topic {}: {}", topic, error.message);
}

boost::asio::awaitable<std::string> watch_queue_ends(std::shared_ptr<Cluster> cluster, std::string address,
                                                     std::string topic) {
  constexpr std::size_t kSamples = 5;
  constexpr std::chrono::milliseconds kSampleInterval{500};
  AdminQueries admin(cluster);
  Wakeup never(cluster->io());
  std::vector<QueueEnds> samples;
  while (samples.size() < kSamples) {
    if (!samples.empty()) co_await never.wait(kSampleInterval);
    const auto sent_at = std::chrono::steady_clock::now();
    auto stats = co_await admin.topic_stats(address, topic);
    if (!stats) co_return unknown_rate_warning(topic, stats.error());
    const auto now = std::chrono::steady_clock::now();
    samples.push_back({std::move(*stats), now, now - sent_at});
  }
  co_return ceiling_warning(samples);
}

}  // namespace

boost::asio::awaitable<std::vector<std::string>> ordered_ceiling_warnings(std::shared_ptr<Cluster> cluster,
                                                                          std::set<std::string> topics) {
  std::vector<std::string> warnings;
  std::vector<boost::asio::awaitable<std::string>> watches;
  for (const std::string& topic : topics) {
    if (queueing::is_retry_topic(topic)) continue;
    const auto route = co_await cluster->route(topic);
    if (!route) {
      if (route.error().code != Errc::not_found) warnings.push_back(unknown_rate_warning(topic, route.error()));
      continue;
    }
    for (const wire::BrokerData& broker : route->brokers) {
      if (const std::string* master = master_of(broker)) watches.push_back(watch_queue_ends(cluster, *master, topic));
    }
  }
  auto results = co_await gather(cluster->io(), std::move(watches));
  for (std::string& warning : results) {
    if (!warning.empty()) warnings.push_back(std::move(warning));
  }
  co_return warnings;
}

}  // namespace gantry::rocketmq
