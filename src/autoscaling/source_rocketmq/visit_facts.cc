#include "source_rocketmq/visit_facts.h"

#include <algorithm>

#include "rocketmq/admin.h"
#include "triggers/visits.h"

namespace gantry::source_rocketmq {
namespace {

// False unless every master of the topic says so, because a needless visit does less harm than a missing one.
boost::asio::awaitable<bool> is_switched_off(std::shared_ptr<rocketmq::Cluster> cluster,
                                             triggers::Subscription subscription) {
  const auto deadline = std::chrono::steady_clock::now() + cluster->config().request_timeout;
  const auto route = co_await cluster->route(subscription.topic, rocketmq::Freshness::cached, deadline);
  if (!route || route->queues.empty()) co_return false;
  rocketmq::AdminQueries admin(cluster, deadline);
  for (const wire::QueueData& queues : route->queues) {
    const wire::BrokerData* replicas = route->find_broker(queues.broker_name);
    const std::string* master = replicas == nullptr ? nullptr : rocketmq::master_of(*replicas);
    if (master == nullptr) co_return false;
    const auto disabled = co_await admin.disabled_groups(*master);
    if (!disabled || !disabled->contains(cluster->full_name(subscription.group))) co_return false;
  }
  co_return true;
}

std::optional<std::size_t> count_uncommitted_queues(const triggers::TriggerRead& read) {
  if (read.gap || read.lacks_part) return std::nullopt;
  std::size_t count = 0;
  for (const auto& reading : read.readings) {
    if (!reading || !reading->lag) return std::nullopt;
    // A broker does not tell whether an empty queue has a commit.
    count += std::ranges::count_if(reading->queues, [](const lag::QueueReading& queue) {
      return queue.never_committed || queue.broker_offset == 0;
    });
  }
  return count;
}

}  // namespace

bool has_members(const Result<lag::LagReading>& reading) {
  return reading && reading->consumers > 0 && !reading->has_left_topic;
}

triggers::VisitFacts visit_facts_of(const triggers::TriggerRead& read, std::shared_ptr<rocketmq::Cluster> cluster,
                                    triggers::Subscription subscription) {
  return {.period = triggers::kDailyVisit,
          .has_members = std::ranges::any_of(read.readings, has_members),
          .uncommitted_queues = count_uncommitted_queues(read),
          .is_switched_off = [cluster = std::move(cluster), subscription = std::move(subscription)] {
            return is_switched_off(cluster, subscription);
          }};
}

}  // namespace gantry::source_rocketmq
