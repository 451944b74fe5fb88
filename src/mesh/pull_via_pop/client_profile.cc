#include "pull_via_pop/client_profile.h"

#include "base/parse_number.h"
#include "queueing/topic_names.h"

namespace gantry::pull_via_pop {
namespace {

constexpr std::int64_t kDefaultPushConcurrency = 20;  // The Go client's default. It does not report its setting.

void replace_subscriptions(const std::vector<wire::SubscriptionData>& list,
                           std::map<std::string, Subscription>& subscriptions) {
  if (list.empty()) return;  // Short heartbeats omit unchanged subscriptions.
  subscriptions.clear();
  for (const auto& entry : list)
    subscriptions[entry.topic] = {entry.expression_type, entry.sub_string, entry.sub_version};
}

std::string_view property_of(const wire::ConsumerRunningInfo& report, const std::string& name) {
  const auto found = report.properties.find(name);
  return found == report.properties.end() ? std::string_view() : std::string_view(found->second);
}

// These two cache a pull's messages before they pull again, and remove each when it is finished or sent back. Other
// clients fill the same fields differently: `gantry consume` reports the highest offset that it has ever received.
bool is_java_or_go_push(const wire::ConsumerRunningInfo& report) {
  const bool is_java = report.properties.contains("consumeConcurrentlyMaxSpan");
  const bool is_go = property_of(report, "PROP_THREADPOOL_CORE_SIZE") == "-1";
  return (is_java || is_go) && property_of(report, "PROP_CONSUME_TYPE") == wire::kConsumePassively;
}

}  // namespace

void ClientProfile::apply(const wire::ConsumerData& heartbeat) {
  is_push = heartbeat.consume_type == wire::kConsumePassively;
  replace_subscriptions(heartbeat.subscription_data_set, subscriptions);
}

void ClientProfile::apply(const wire::ConsumerRunningInfo& report) {
  if (property_of(report, "PROP_CONSUMEORDERLY") == "true") is_orderly = true;
  reports_unfinished = is_java_or_go_push(report);
  commits_by_itself = property_of(report, "autoCommit") == "false";
  const std::int64_t threads =
      parse_number<std::uint16_t>(property_of(report, "PROP_THREADPOOL_CORE_SIZE")).value_or(0);
  const std::int64_t batch = parse_number<std::uint16_t>(property_of(report, "consumeMessageBatchMaxSize")).value_or(1);
  if (threads * batch > 0) {
    reported_concurrency = threads * batch;
    reported_batch = batch;
  }
  replace_subscriptions(report.subscription_set, subscriptions);
}

std::optional<Subscription> ClientProfile::subscription_for(const wire::PullMessageRequestHeader& pull) const {
  if ((pull.sys_flag & wire::pull_flag::kSubscription) != 0)
    return Subscription{pull.expression_type.value_or("TAG"), pull.subscription.value_or("*"), pull.sub_version};
  if (queueing::is_retry_topic(pull.topic)) return Subscription{"TAG", "*"};
  const auto found = subscriptions.find(pull.topic);
  if (found == subscriptions.end() || found->second.version < pull.sub_version) return std::nullopt;
  return found->second;
}

std::int64_t ClientProfile::concurrency() const {
  return reported_concurrency.value_or(commits_in_pulls ? kDefaultPushConcurrency : 1);
}

}  // namespace gantry::pull_via_pop
