#include "lag/pop_activity.h"

#include <algorithm>

#include "base/sweep.h"
#include "rocketmq/gather.h"
#include "wire/pop_receipt.h"

namespace gantry::lag {

bool OffsetMoves::update(const LagQuery& query, const LagReading& reading, TimePoint now) {
  constexpr std::chrono::minutes kBusyFor{1}, kKeptFor{60};
  std::int64_t sum = 0;
  for (const QueueReading& queue : reading.queues) sum += queue.consumer_offset.value_or(0);
  const auto key = std::pair(query.topic, query.group);
  sweep_before_insert(groups_, key, [&](const Last& old) { return now - old.read_at > kKeptFor; });
  Last& last = groups_.try_emplace(key, Last{sum, now, now}).first->second;
  last = {sum, sum == last.offsets_sum ? last.moved_at : now, now};
  return now - last.moved_at < kBusyFor;
}

boost::asio::awaitable<bool> may_be_busy(boost::asio::io_context& io, rocketmq::AdminQueries admin,
                                         std::vector<PopBroker> brokers, LagQuery query, bool have_offsets_moved) {
  if (std::ranges::any_of(brokers, &PopBroker::has_delivered)) co_return true;
  std::vector<boost::asio::awaitable<Result<wire::BrokerStatsItem>>> requests;
  for (const PopBroker& broker : brokers) {
    std::vector<std::string> topics{query.topic};
    if (broker.has_retries) {
      topics.push_back(wire::pop_retry_topic_v1(query.topic, query.group));
      topics.push_back(wire::pop_retry_topic_v2(query.topic, query.group));
    }
    for (const std::string& topic : topics)
      requests.push_back(admin.last_minute(broker.address, "GROUP_ACK_NUMS", fmt::format("{}@{}", topic, query.group)));
  }
  const auto counts = co_await rocketmq::gather(io, std::move(requests));
  co_return std::ranges::any_of(counts, [have_offsets_moved](const Result<wire::BrokerStatsItem>& count) {
    if (count) return count->sum > 0;
    return count.error().code == Errc::unimplemented ? have_offsets_moved : count.error().code != Errc::not_found;
  });
}

}  // namespace gantry::lag
