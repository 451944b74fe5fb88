#include "lag/client_facts.h"

#include <algorithm>

#include "rocketmq/gather.h"

namespace gantry::lag {
namespace {

// The end is read after the offset, so that the offset is never beyond it while the log grows.
boost::asio::awaitable<Result<void>> read_client_queue(rocketmq::AdminQueries admin, const TopicBroker& broker,
                                                       const LagQuery& query, QueueFacts& facts) {
  const rocketmq::MessageQueue queue{broker.name, facts.queue_id, query.topic};
  const auto committed = co_await admin.committed(broker.address, query.group, queue);
  if (!committed) co_return std::unexpected(committed.error());
  const auto end = co_await admin.max_offset(broker.address, queue);
  if (!end) co_return std::unexpected(end.error());
  facts.broker_offset = facts.max_offset = *end;
  facts.consumer_offset = facts.consumer_offset_before = committed->value_or(0);
  // As with the admin requests, an empty queue needs a first commit only under `latest`.
  if (*end > 0 || query.policy == OffsetResetPolicy::latest) facts.committed = committed->has_value();
  if (!lacks_min_offset(facts)) co_return Result<void>();
  const auto begin = co_await admin.min_offset(broker.address, query.topic, facts.queue_id);
  if (!begin) co_return std::unexpected(begin.error());
  facts.min_offset = *begin;
  co_return Result<void>();
}

boost::asio::awaitable<Result<void>> read_client_queues(rocketmq::AdminQueries admin, const TopicBroker& broker,
                                                        const LagQuery& query, FactsByQueue& facts,
                                                        FactsByQueue::iterator& next) {
  while (next != facts.end()) {
    QueueFacts& queue = next++->second;
    if (auto read = co_await read_client_queue(admin, broker, query, queue); !read) {
      next = facts.end();
      co_return read;
    }
  }
  co_return Result<void>();
}

}  // namespace

boost::asio::awaitable<Result<FactsByQueue>> read_client_facts(boost::asio::io_context& io,
                                                               rocketmq::AdminQueries admin, TopicBroker broker,
                                                               LagQuery query) {
  constexpr std::int32_t kClientQueuesMax = 65'536;
  constexpr std::size_t kClientQueuesAtOnce = 32;
  if (broker.read_queues > kClientQueuesMax)
    co_return fail(Errc::resource_exhausted, "the route has more than {} queues", kClientQueuesMax);
  FactsByQueue facts;
  for (std::int32_t id = 0; id < broker.read_queues; ++id) {
    facts[id].broker = broker.name;
    facts[id].queue_id = id;
  }
  auto next = facts.begin();
  std::vector<boost::asio::awaitable<Result<void>>> readers;
  while (readers.size() < std::min(kClientQueuesAtOnce, facts.size()))
    readers.push_back(read_client_queues(admin, broker, query, facts, next));
  const auto results = co_await rocketmq::gather(io, std::move(readers));
  for (const Result<void>& result : results) {
    if (!result) co_return std::unexpected(result.error());
  }
  co_return facts;
}

}  // namespace gantry::lag
