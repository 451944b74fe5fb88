#include "rocketmq/report_safety.h"

#include <algorithm>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <vector>

#include "base/sweep.h"
#include "queueing/grpc_members.h"
#include "queueing/member_id.h"
#include "queueing/topic_names.h"
#include "rocketmq/admin.h"
#include "rocketmq/gather.h"
#include "wire/bodies/heartbeat.h"
#include "wire/codes.h"

namespace gantry::rocketmq {
namespace {

// The first result that is not true. A missing offset outweighs an error.
Result<bool> all_true(const std::vector<Result<bool>>& results) {
  if (std::ranges::any_of(results, [](const auto& one) { return one && !*one; })) return false;
  const auto failed = std::ranges::find_if(results, [](const auto& one) { return !one; });
  return failed == results.end() ? Result<bool>(true) : *failed;
}

// Reads one group's state at the brokers. Each request has its own timeout, so distance only makes the check longer.
class OffsetCheck {
 public:
  OffsetCheck(Cluster& cluster, std::string group)
      : cluster_(cluster), admin_(cluster.shared_from_this()), group_(std::move(group)) {}

  // Empty for a topic that does not exist, which has no queues. A client can learn of a new queue at any moment, so the
  // cached route serves only if the name servers do not respond promptly.
  boost::asio::awaitable<Result<Route>> route_of(std::string topic) {
    const auto timeout = cluster_.config().request_timeout;
    const Deadline deadline = Deadline::clock::now() + (cluster_.fresh_route(topic) ? timeout / 2 : timeout);
    auto route = co_await cluster_.route(topic, Freshness::recent, deadline);
    if (!route && route.error().code == Errc::not_found) co_return Route();
    co_return route;
  }

  boost::asio::awaitable<Result<bool>> has_offsets(const Route& route) {
    std::vector<boost::asio::awaitable<Result<bool>>> checks;
    for (const wire::QueueData& queues : route.queues) {
      if ((queues.perm & wire::perm::kRead) == 0) continue;
      const wire::BrokerData* broker = route.find_broker(queues.broker_name);
      if (broker == nullptr || broker->broker_addrs.empty()) co_return false;
      checks.push_back(has_offsets_at(broker->broker_addrs.begin()->second, route.topic, queues));
    }
    const auto results = co_await gather(cluster_.io(), std::move(checks));
    co_return all_true(results);
  }

  // An application that pulls sends no POP requests, so those in its name come from a proxy that converts it.
  boost::asio::awaitable<Result<bool>> is_converted(const MemberList& list) {
    const auto stats = co_await admin_.consume_stats(list.address, group_, "");
    if (!stats) co_return std::unexpected(stats.error());
    std::set<std::string> topics;
    for (const auto& [queue, offsets] : stats->offset_table) {
      if (offsets.pop_in_flight > 0) co_return true;
      topics.insert(queue.topic);
    }
    for (const auto& [topic, subscription] : list.consumers->subscription_table) topics.insert(topic);
    for (const std::string& topic : topics) {
      auto popped = co_await was_popped_lately(list.address, topic);
      if (!popped || *popped) co_return popped;
    }
    co_return false;
  }

 private:
  // A client keeps no offsets of the queues that it POPs.
  boost::asio::awaitable<Result<bool>> has_offsets_at(std::string address, std::string topic, wire::QueueData queues) {
    Result<wire::ConsumeStats> stats;
    if (queues.read_queue_nums > 1 || !queueing::is_retry_topic(topic))
      stats = co_await admin_.consume_stats(address, group_, topic);
    // The statistics of all topics need only the permission for the group.
    if (!stats && stats.error().code == Errc::permission_denied)
      stats = co_await admin_.consume_stats(address, group_, "");
    if (!stats) co_return std::unexpected(stats.error());
    for (std::int32_t id = 0; id < queues.read_queue_nums; ++id) {
      const MessageQueue queue{queues.broker_name, id, topic};
      const wire::OffsetWrapper& offsets = stats->offset_table[queue];
      // The statistics show a missing offset as 0.
      if (offsets.consumer_offset > 0 || offsets.pop_in_flight) continue;
      const auto committed = co_await admin_.committed(address, group_, queue);
      if (committed && *committed) continue;
      if (committed || committed.error().code == Errc::permission_denied) {
        auto popped = co_await was_popped_lately(address, topic);
        if (committed || !popped || *popped) co_return popped;
      }
      co_return std::unexpected(committed.error());
    }
    co_return true;
  }

  boost::asio::awaitable<Result<bool>> was_popped_lately(std::string address, std::string topic) {
    if (queueing::is_retry_topic(topic)) co_return false;
    co_return co_await admin_.has_popped_lately(address, group_, topic);
  }

  Cluster& cluster_;
  AdminQueries admin_;
  std::string group_;
};

NoReport failed_safety_check(const Error& error, const std::string& topic) {
  const bool is_of_group = topic.empty() || queueing::is_retry_topic(topic);
  if (error.code == Errc::permission_denied)
    return {NoReport::Cause::denied, error.message, is_of_group ? "" : "Topic:" + topic};
  return {NoReport::Cause::unsafe, "the group's offsets could not be checked: " + error.message};
}

}  // namespace

ReportRisk report_risk(const wire::ConsumerConnection& group, const wire::Connection& member) {
  const bool is_gantry = member.language == "CPP" && member.version == wire::kVersion;
  if (is_gantry || queueing::is_proxy_member(member.client_id)) return ReportRisk::none;
  // Gantry's broker responds for its own gRPC consumers, and lists them as POP consumers.
  if (group.consume_type != wire::kConsumePop && queueing::is_grpc_member(group, member))
    return ReportRisk::never_responds;
  if (group.consume_type == wire::kConsumeActively) return ReportRisk::pulls;
  const bool can_block = member.language == "JAVA" && member.version >= wire::kVersion5_0_0;
  return can_block && group.message_model != wire::kBroadcasting ? ReportRisk::needs_offsets : ReportRisk::none;
}

boost::asio::awaitable<std::optional<NoReport>> ReportSafety::objection(const ReportQuery& query,
                                                                        const MemberList& list, ReportRisk risk) {
  if (risk == ReportRisk::none) co_return std::nullopt;
  if (risk == ReportRisk::never_responds)
    co_return NoReport{NoReport::Cause::unsupported, "a gRPC consumer behind Apache's proxy gives no report"};
  std::string last_topic;
  Result<bool> is_safe = false;
  if (risk == ReportRisk::pulls) {
    OffsetCheck check(cluster_, query.group);
    if (query.kind == ReportKind::held) is_safe = co_await check.is_converted(list);
  } else if (query.has_all_offsets.has_value()) {
    is_safe = *query.has_all_offsets;
  } else {
    is_safe = co_await check_in_turn(query.group, list, last_topic);
  }
  if (!is_safe) co_return failed_safety_check(is_safe.error(), last_topic);
  if (*is_safe) co_return std::nullopt;
  if (risk == ReportRisk::pulls)
    co_return NoReport{NoReport::Cause::pulls, "a report could block a consumer that pulls"};
  co_return NoReport{NoReport::Cause::unsafe, "a queue of the group has no offset yet, so a report could block it"};
}

boost::asio::awaitable<Result<bool>> ReportSafety::check_in_turn(const std::string& group, const MemberList& list,
                                                                 std::string& last_topic) {
  const bool is_first = !checks_.contains(group);
  if (is_first)
    checks_[group] = std::make_shared<boost::asio::steady_timer>(cluster_.io(), cluster_.config().request_timeout / 2);
  const std::shared_ptr<boost::asio::steady_timer> in_flight = checks_[group];
  if (!is_first) co_await in_flight->async_wait(boost::asio::as_tuple(boost::asio::use_awaitable));
  auto result = co_await has_all_offsets(group, list, last_topic);
  if (is_first) {
    checks_.erase(group);
    in_flight->cancel();
  }
  co_return result;
}

boost::asio::awaitable<Result<bool>> ReportSafety::has_all_offsets(const std::string& group, const MemberList& list,
                                                                   std::string& last_topic) {
  constexpr std::chrono::minutes kProofKeptFor{10};
  OffsetCheck check(cluster_, group);
  std::vector<boost::asio::awaitable<Result<Route>>> lookups;
  lookups.reserve(list.consumers->subscription_table.size());
  for (const auto& entry : list.consumers->subscription_table) lookups.push_back(check.route_of(entry.first));
  auto found_routes = co_await gather(cluster_.io(), std::move(lookups));
  std::vector<Route> routes;
  std::string queues;
  for (const auto& entry : list.consumers->subscription_table) {
    Result<Route>& route = found_routes[routes.size()];
    if (!route) co_return std::unexpected(route.error());
    // A broker creates the retry topic at the first heartbeat, so it is about to appear.
    if (route->queues.empty() && entry.first == queueing::retry_topic(group)) co_return false;
    for (const wire::QueueData& data : route->queues)
      queues += fmt::format("{} {} {} {};", entry.first, data.broker_name, data.read_queue_nums, data.perm);
    routes.push_back(std::move(*route));
  }
  const auto now = Deadline::clock::now();
  if (const auto known = proofs_.find(group); known != proofs_.end()) {
    const Proof& proof = known->second;
    if (now < proof.until && proof.queues == queues && list.find(proof.witness) != nullptr) co_return true;
  }

  for (const Route& route : routes) {
    last_topic = route.topic;
    auto found = co_await check.has_offsets(route);
    if (!found || !*found) co_return found;
  }
  sweep_before_insert(proofs_, group, [now](const Proof& old) { return old.until < now; });
  proofs_[group] = {std::move(queues), list.consumers->connection_set.front().client_id, now + kProofKeptFor};
  co_return true;
}

}  // namespace gantry::rocketmq
