#include "rocketmq/report_guard.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "base/sweep.h"
#include "queueing/member_id.h"
#include "queueing/topic_names.h"
#include "rocketmq/admin.h"
#include "rocketmq/gather.h"
#include "rocketmq/report_turns.h"
#include "wire/bodies/heartbeat.h"
#include "wire/codes.h"
#include "wire/headers/offset.h"

namespace gantry::rocketmq {
namespace {

bool queries_offsets_for_reports(const wire::Connection& client) {
  return client.language == "JAVA" && client.version >= wire::kVersion5_0_0 &&
         !queueing::is_proxy_member(client.client_id);
}

// The statistics show a missing offset as 0, so those queues are queried as a client queries them. Apache's broker
// commits an offset at the first POP, and Gantry's marks the queue instead. Empty if a request fails.
boost::asio::awaitable<std::optional<bool>> topic_lacks_offsets(Cluster& cluster, ReportGuard::Target target,
                                                                std::string topic, Deadline deadline) {
  constexpr std::size_t kQueriesMax = 64;
  AdminQueries admin(cluster.shared_from_this(), deadline);
  const auto stats = co_await admin.consume_stats(target.address, target.group, topic);
  if (!stats && stats.error().code == Errc::not_found) co_return false;
  if (!stats || admin.out_of_time()) co_return std::nullopt;
  std::vector<boost::asio::awaitable<Result<wire::Command>>> queries;
  for (const auto& [queue, offsets] : stats->offset_table) {
    if (offsets.consumer_offset > 0 || offsets.pop_in_flight || queries.size() == kQueriesMax) continue;
    const wire::QueryConsumerOffsetRequestHeader header{target.group, topic, queue.queue_id, std::nullopt,
                                                        queue.broker_name};
    queries.push_back(cluster.call(target.address, wire::make_request(wire::request_code::kQueryConsumerOffset, header),
                                   cluster.time_for_a_request(deadline)));
  }
  const auto responses = co_await gather(cluster.io(), std::move(queries));
  std::optional<bool> result = false;
  for (const auto& response : responses) {
    if (response && response->code == wire::response_code::kQueryNotFound) co_return true;
    if (!response || response->code != wire::response_code::kSuccess) result.reset();
  }
  co_return result;
}

// Empty if a request fails. A new group's retry queue has no offset for about a minute, so it counts only for a
// suspected client.
boost::asio::awaitable<std::optional<bool>> group_lacks_offsets(Cluster& cluster, ReportGuard::Target target,
                                                                bool is_suspected, Deadline deadline) {
  AdminQueries admin(cluster.shared_from_this(), deadline);
  const auto members = co_await admin.consumer_connection(target.address, target.group);
  if (!members) co_return std::nullopt;
  if (members->message_model == wire::kBroadcasting) co_return false;
  if (std::ranges::none_of(members->connection_set, queries_offsets_for_reports)) co_return false;
  std::optional<bool> result = false;
  for (const auto& entry : members->subscription_table) {
    const std::string& topic = entry.first;
    const bool is_own_retry = is_suspected && topic == queueing::retry_topic(target.group);
    if (queueing::is_retry_topic(topic) && !is_own_retry) continue;
    const auto lacks_offsets = co_await topic_lacks_offsets(cluster, target, topic, deadline);
    if (lacks_offsets.value_or(false)) co_return true;
    if (!lacks_offsets.has_value()) result.reset();
  }
  co_return result;
}

}  // namespace

boost::asio::awaitable<bool> ReportGuard::may_block(Cluster& cluster, Target target, ReportNeed need) {
  constexpr std::chrono::seconds kSafeFor{300}, kUnsafeFor{1};
  const auto now = Clock::now();
  const Deadline deadline = now + cluster.config().request_timeout / 2;
  const auto suspect = suspected_until_.find({target.group, target.client_id});
  if (suspect != suspected_until_.end() && now < suspect->second) {
    const auto lacks_offsets = co_await group_lacks_offsets(cluster, target, true, deadline);
    co_return lacks_offsets.value_or(false);
  }
  if (need == ReportNeed::essential) co_return false;

  // The members of a group share one check.
  const std::string turn_name = "group " + target.group;
  const ReportTurn turn = co_await await_report_turn(cluster.io(), turn_name, deadline);
  const auto known = verdicts_.find(target.group);
  if (known != verdicts_.end() && now < known->second.until) co_return known->second.may_block;
  const auto lacks_offsets = co_await group_lacks_offsets(cluster, target, false, deadline);
  sweep_before_insert(verdicts_, target.group, [now](const Verdict& old) { return old.until < now; });
  const auto until = Clock::now() + (lacks_offsets.value_or(true) ? kUnsafeFor : kSafeFor);
  verdicts_[target.group] = {lacks_offsets.value_or(false), until};
  co_return lacks_offsets.value_or(false);
}

void ReportGuard::on_timeout(const Target& target) {
  constexpr std::chrono::minutes kSuspectedFor{3};
  const auto now = Clock::now();
  const std::pair key(target.group, target.client_id);
  sweep_before_insert(suspected_until_, key, [now](Clock::time_point until) { return until < now; });
  suspected_until_[key] = now + kSuspectedFor;
  verdicts_.erase(target.group);
}

}  // namespace gantry::rocketmq
