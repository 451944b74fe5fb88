// Responds to the brokers' requests in place of a converted consumer.
#include <fmt/ranges.h>
#include <spdlog/spdlog.h>

#include <boost/asio/ip/host_name.hpp>

#include "proxy/filters/pull_via_pop/cached_brokers.h"
#include "proxy/filters/pull_via_pop/pull_via_pop.h"
#include "proxy/protocol/responses.h"
#include "pull_via_pop/switch_status.h"
#include "queueing/topic_names.h"
#include "wire/bodies/reset_offset.h"
#include "wire/codes.h"

namespace gantry::proxy {

namespace code = wire::request_code;
namespace rc = wire::response_code;

namespace {

std::map<wire::MessageQueue, std::int64_t> reset_offsets_of(const wire::Command& request) {
  if (auto java = wire::decode_body<wire::ResetOffsetBody>(request.body)) return std::move(java->offset_table);
  std::map<wire::MessageQueue, std::int64_t> offsets;
  if (const auto other = wire::decode_body<wire::ResetOffsetBodyForC>(request.body)) {
    for (const auto& entry : other->offset_table)
      offsets[{entry.broker_name, entry.queue_id, entry.topic}] = entry.offset;
  }
  return offsets;
}

std::string subscribed_brokers(const Clusters& clusters, const wire::ConsumerData& consumer) {
  std::set<std::string> names;
  for (const wire::SubscriptionData& subscription : consumer.subscription_data_set) {
    if (!queueing::is_retry_topic(subscription.topic)) names.merge(cached_brokers(clusters, subscription.topic));
  }
  return fmt::format("{}", fmt::join(names, "\n"));
}

}  // namespace

// The client must keep its virtual offsets, so the proxy applies an offset reset for it.
FilterStatus PullViaPopFilter::on_broker_request(remoting::Request& request, std::string_view broker) {
  if (request.command.code == code::kGetConsumerRunningInfo) return on_running_info(request, broker);
  if (request.command.code != code::kResetConsumerClientOffset) return FilterStatus::next;
  const Member* member = find_member(request.command.fields.get("group"));
  if (member == nullptr || !member->driver) return FilterStatus::next;
  const auto offsets = reset_offsets_of(request.command);
  if (offsets.empty())
    spdlog::warn("proxy: group {}: an offset reset names no queue, and has no effect", member->group);
  for (const auto& [queue, offset] : offsets) member->driver->on_reset(queue, offset);
  request.reply.send(rc::kSuccess);
  return FilterStatus::stop;
}

// The lag reader asks for the messages that a consumer holds, which the brokers count as consumed.
FilterStatus PullViaPopFilter::on_running_info(remoting::Request& request, std::string_view broker) {
  const wire::Fields& fields = request.command.fields;
  wire::ConsumerRunningInfo info;
  if (fields.find(queueing::kSwitchField)) {
    if (!port_broker_.empty() && broker != port_broker_) {  // The switch must wait for that broker's connection.
      request.reply.send(rc::kSystemError, fmt::format("this connection serves only broker {}", port_broker_));
      return FilterStatus::stop;
    }
    if (Member* member = find_any(fields.get("consumerGroup"))) describe_for_switch(*member, fields, info);
    respond_with_body(request.reply, wire::encode_body(info));
    return FilterStatus::stop;
  }
  if (const Member* asked =
          fields.find(pull_via_pop::kJoiningField) ? find_any(fields.get("consumerGroup")) : nullptr) {
    // The asking proxy reads the record before it writes one.
    const bool is_joining = asked->mode->is_pop() && (asked->mode->has_record() || !asked->was_pulling);
    if (asked->was_converted) {
      info.properties[queueing::kHeldField] = "";
    } else if (is_joining) {
      info.properties[pull_via_pop::kJoiningField] = "true";
    }
    respond_with_body(request.reply, wire::encode_body(info));
    return FilterStatus::stop;
  }
  const Member* member = fields.find(queueing::kHeldField) ? find_member(fields.get("consumerGroup")) : nullptr;
  if (member == nullptr) return FilterStatus::next;
  info.properties[queueing::kHeldField] = member->driver ? queueing::encode_held(member->driver->held()) : "";
  if (!port_broker_.empty()) info.properties[queueing::kHeldBrokerField] = port_broker_;
  const bool is_orderly = member->locks_queues || member->mode->terms().order == queueing::DeclaredOrder::ordered ||
                          (member->driver && member->driver->profile().is_orderly);
  if (is_orderly) info.properties["PROP_CONSUMEORDERLY"] = "true";
  respond_with_body(request.reply, wire::encode_body(info));
  return FilterStatus::stop;
}

void PullViaPopFilter::describe_for_switch(Member& member, const wire::Fields& fields,
                                           wire::ConsumerRunningInfo& info) {
  using queueing::DeclaredOrder;
  MemberSwitch& mode = *member.mode;
  // A pull consumer can report without blocking only while it has no queues (rocketmq/report_safety.h).
  const bool is_checked = fields.find(pull_via_pop::kSwitchCheckField) && !member.is_admitted;
  if (is_checked && !member.is_examined && (!member.facts.is_pull || mode.has_released()) &&
      !std::exchange(member.is_being_checked, true))
    request_facts(member, [&member] { member.is_being_checked = false; });
  if (is_checked) member.facts.encode(info.properties);

  mode.set_hold(fields.get(pull_via_pop::kSwitchHoldField) == "true");
  const bool is_settled = mode.check_settled() && !member.is_being_checked;
  const bool is_pop = mode.is_pop() && (mode.has_record() || member.is_admitted);
  info.properties[queueing::kSwitchField] =
      fmt::format("{} {} {}", mode.record().encode(), is_pop ? "pop" : "pull", is_settled ? "settled" : "busy");
  info.properties[pull_via_pop::kSwitchUncommittedProperty] = std::to_string(mode.uncommitted());
  const bool is_push = member.heartbeat && member.heartbeat->consume_type == wire::kConsumePassively;
  if (mode.locks_queues() || (is_push && mode.terms().order == DeclaredOrder::ordered))
    info.properties[pull_via_pop::kSwitchOrderlyProperty] = "true";
  if (const DeclaredOrder order = config_.order_of(member.group); order != DeclaredOrder::unset)
    info.properties[pull_via_pop::kSwitchDeclaredProperty] = order == DeclaredOrder::ordered ? "ordered" : "unordered";
  if (mode.key_problem()) {
    boost::system::error_code ignored;
    info.properties[pull_via_pop::kSwitchKeylessProperty] =
        fmt::format("{}:{}", boost::asio::ip::host_name(ignored), environment_.config.listen.port);
  }
  if (member.heartbeat && !port_broker_.empty())
    info.properties[pull_via_pop::kSwitchBrokersProperty] =
        subscribed_brokers(environment_.clusters, *member.heartbeat);
}

}  // namespace gantry::proxy
