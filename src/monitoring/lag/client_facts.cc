#include "lag/client_facts.h"

#include "rocketmq/for_each.h"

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
  std::optional<Error> failure;
  rocketmq::IndexedWork<void> read_queue = [&](std::size_t id) -> boost::asio::awaitable<void> {
    if (failure) co_return;
    const auto read = co_await read_client_queue(admin, broker, query, facts[static_cast<std::int32_t>(id)]);
    if (!read && !failure) failure = read.error();
  };
  co_await rocketmq::for_each(io, facts.size(), kClientQueuesAtOnce, std::move(read_queue));
  if (failure) co_return std::unexpected(*failure);
  co_return facts;
}

}  // namespace gantry::lag
