// Gives a group that pulls what POP has left on the brokers. It runs in every proxy and for every group, because neither
// a new proxy nor a new consumer knows that the group was once converted.
#include <algorithm>
#include <map>

#include "proxy/filters/pull_via_pop/cached_brokers.h"
#include "proxy/filters/pull_via_pop/retry_return.h"
#include "proxy/filters/registry.h"
#include "proxy/upstream/introduction.h"
#include "pull_via_pop/returned_retries.h"
#include "queueing/topic_names.h"
#include "wire/bodies/queue_lock.h"
#include "wire/codes.h"

namespace gantry::proxy {
namespace {

class PopLeftoversFilter final : public Filter {
 public:
  PopLeftoversFilter(FilterContext context, const FilterEnvironment& environment)
      : context_(std::move(context)), environment_(environment) {}

  FilterStatus on_request(ActiveRequest& request) override {
    switch (request.command.code) {
      case wire::request_code::kPullMessage:
      case wire::request_code::kLitePullMessage: on_pull(request); break;
      case wire::request_code::kHeartBeat: on_heartbeat(request.command); break;
      case wire::request_code::kLockBatchMq: on_lock(request.command); break;
      default: break;
    }
    return FilterStatus::next;
  }

 private:
  static constexpr std::size_t kGroupsMax = 1'024;  // The leftovers of further groups stay on the brokers.

  [[gnu::noinline]] void on_heartbeat(const wire::Command& request) {
    const auto heartbeat = read_heartbeat(request.body);
    if (!heartbeat) return;
    for (const wire::ConsumerData& data : heartbeat->consumer_data_set) {
      if (data.message_model == wire::kBroadcasting) continue;
      if (members_.size() >= kGroupsMax && !members_.contains(data.group_name)) continue;
      std::shared_ptr<RetryReturn>& member = members_[data.group_name];
      if (!member) member = std::make_shared<RetryReturn>(environment_, context_, data.group_name);
      if (std::ranges::count(data.subscription_data_set, queueing::retry_topic(data.group_name),
                             &wire::SubscriptionData::topic) > 0)
        member->on_retry_subscription();
    }
  }

  [[gnu::noinline]] void on_lock(const wire::Command& request) {
    const auto lock = wire::decode_body<wire::LockBatchRequestBody>(request.body);
    const auto member = lock ? members_.find(lock->consumer_group) : members_.end();
    if (member != members_.end()) member->second->on_lock();
  }

  [[gnu::noinline]] void on_pull(ActiveRequest& request) {
    if (request.is_internal) return;
    const wire::Fields& fields = request.command.fields;
    const std::string_view topic = fields.get("topic");
    if (queueing::is_retry_topic(topic)) {
      return on_response(request, [group = std::string(fields.get("consumerGroup"))](wire::Command& response) {
        pull_via_pop::correct_origins(response.body, group);
      });
    }
    // One member has queue 0. A tool that pulls in the group's name sends no heartbeat.
    if (members_.empty() || fields.get("queueId") != "0") return;
    const auto member = members_.find(fields.get("consumerGroup"));
    if (member == members_.end() || topic.size() > kTopicBytesMax) return;
    if (!member->second->take_turn(topic, request.broker_name(), request.received_us)) return;
    const auto broker = known_broker(environment_.clusters, request);
    if (broker && environment_.clusters.master(*broker) != nullptr) member->second->check(request, *broker);
  }

  const FilterContext context_;
  const FilterEnvironment environment_;
  std::map<std::string, std::shared_ptr<RetryReturn>, std::less<>> members_;  // By group.
};

}  // namespace

FilterFactory pop_leftovers_filter(const FilterEnvironment& environment) {
  return [environment](FilterContext context) -> std::shared_ptr<Filter> {
    if (context.is_gateway()) return nullptr;
    return std::make_shared<PopLeftoversFilter>(std::move(context), environment);
  };
}

}  // namespace gantry::proxy
