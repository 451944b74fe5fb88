#include "source_rocketmq/end_pulls.h"

#include "rocketmq/admin.h"
#include "rocketmq/gather.h"
#include "wire/codes.h"
#include "wire/headers/pull.h"

namespace gantry::source_rocketmq {

boost::asio::awaitable<Result<QueueEnds>> read_queue_ends(std::shared_ptr<rocketmq::Cluster> cluster,
                                                          rocketmq::Route route, std::string group) {
  rocketmq::AdminQueries admin(cluster);
  std::vector<boost::asio::awaitable<Result<wire::ConsumeStats>>> requests;
  for (const wire::QueueData& queues : route.queues) {
    const std::string* master = route.master(queues.broker_name);
    if (master == nullptr) co_return fail(Errc::unavailable, "broker {} has no master", queues.broker_name);
    requests.push_back(admin.consume_stats(*master, group, route.topic));
  }
  const auto responses = co_await rocketmq::gather(cluster->io(), std::move(requests));
  QueueEnds ends;
  for (const auto& stats : responses) {
    if (!stats) co_return std::unexpected(stats.error());
    if (stats->offset_table.empty()) co_return fail(Errc::not_found, "a broker lists no queue of {}", route.topic);
    for (const auto& [queue, offsets] : stats->offset_table) {
      if (queue.topic != route.topic) continue;
      ends.offsets[queue] = offsets.broker_offset;
      ends.has_unconsumed = ends.has_unconsumed || offsets.consumer_offset < offsets.broker_offset;
    }
  }
  co_return ends;
}

wire::Command end_pull(const wire::MessageQueue& queue, std::int64_t offset, std::chrono::milliseconds at_most) {
  wire::PullMessageRequestHeader header;
  header.consumer_group = "TOOLS_CONSUMER";
  header.topic = queue.topic;
  header.broker_name = queue.broker_name;
  header.queue_id = queue.queue_id;
  header.queue_offset = offset;
  header.max_messages = 1;
  header.sys_flag = wire::pull_flag::kSuspend | wire::pull_flag::kSubscription;
  header.suspend_timeout_ms = at_most.count();
  header.subscription = "*";
  header.expression_type = "TAG";
  return wire::make_request(wire::request_code::kPullMessage, header);
}

triggers::Arrival outcome_of_pull(const wire::Command& response, bool is_early) {
  using enum triggers::Arrival;
  if (response.code == wire::response_code::kSuccess) return arrived;
  return response.code == wire::response_code::kPullNotFound && !is_early ? nothing : impossible;
}

}  // namespace gantry::source_rocketmq
