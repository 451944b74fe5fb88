#include "proxy/filters/pull_via_pop/pull_via_pop.h"

#include <algorithm>

#include "net/clock.h"
#include "queueing/topic_names.h"
#include "wire/codes.h"

namespace gantry::proxy {

namespace code = wire::request_code;

FilterStatus PullViaPopFilter::on_request(ActiveRequest& request) {
  switch (request.command.code) {
    case code::kPullMessage:
    case code::kLitePullMessage:
    case code::kQueryConsumerOffset:
    case code::kUpdateConsumerOffset:
    case code::kGetConsumerListByGroup:
    case code::kLockBatchMq: return on_group_request(request);
    case code::kGetMinOffset: min_offset_query_ = queue_key(request); break;
    case code::kGetMaxOffset: return on_max_offset(request);
    case code::kUnlockBatchMq: on_unlock(request.command); break;
    case code::kHeartBeat: on_heartbeat(request); break;
    case code::kUnregisterClient: on_unregister(request.command); break;
    default: break;
  }
  return FilterStatus::next;
}

FilterStatus PullViaPopFilter::on_group_request(ActiveRequest& request) {
  Member* member = find_or_add(MemberSwitch::group_of(request.command));
  if (member == nullptr) return FilterStatus::next;
  if (member->has_no_subscription && is_pull(request.command) && is_java_lite_pull(request.command))
    member->facts.assigns_queues = true;
  if (member->mode->on_request(request) == FilterStatus::stop) return FilterStatus::stop;
  if (!member->mode->is_pop()) {
    // The group may prove to be converted once this client has joined it.
    if (request.command.code == code::kQueryConsumerOffset && !member->mode->is_read())
      member->starts->expect_real_offset(queue_key(request));
    // The next POP must wait for the long polls of this consumer too.
    if (pull_via_pop::Group* group = environment_.converted_groups->find(member->group))
      group->admit_plain_pull(request.topic(), request.broker_name(), net::steady_now_ms());
    return FilterStatus::next;
  }
  if ((!has_heartbeat_ && waits_for_identity(request)) || waits_for_admission(*member, request))
    return FilterStatus::stop;
  if (request.command.code == code::kGetConsumerListByGroup) return on_member_list(request);
  if (request.command.code != code::kLockBatchMq) return on_queue_request(request);
  on_lock(request);
  return FilterStatus::next;
}

HandOver PullViaPopFilter::hand_over() {
  const bool was_stopping = std::exchange(is_stopping_, true);
  HandOver state = HandOver::not_needed;
  for (const auto& [group, member] : members_) {
    if (!member.driver) continue;
    if (!was_stopping) member.driver->stop_delivering();
    state = std::max(state, member.driver->can_move() ? HandOver::ready : HandOver::waiting);
  }
  return state;
}

void PullViaPopFilter::on_close() {
  for (auto& [group, member] : members_) {
    if (member.has_left) member.close_driver();
    if (const auto driver = std::exchange(member.driver, nullptr)) driver->on_disconnect();
    leave(member);
    member.mode->close();
    member.unadmitted.clear();
  }
}

PullViaPopFilter::Member* PullViaPopFilter::find_or_add(std::string_view group) {
  if (members_.contains(group)) return find_any(group);
  const bool has_room = members_.size() < kGroupsMax && queueing::is_valid_group(group);
  if (!has_room && !config_.groups.contains(group)) return nullptr;
  Member& member = members_.try_emplace(std::string(group)).first->second;
  member.group = group;
  member.mode = new_switch(member);
  return &member;
}

// Null for a broadcasting consumer.
PullViaPopFilter::Member* PullViaPopFilter::find_any(std::string_view group) {
  const auto entry = members_.find(group);
  if (entry == members_.end()) return nullptr;
  Member& member = entry->second;
  return member.heartbeat && member.heartbeat->message_model == wire::kBroadcasting ? nullptr : &member;
}

// Null unless the group is converted at present.
PullViaPopFilter::Member* PullViaPopFilter::find_member(std::string_view group) {
  Member* member = find_any(group);
  return member != nullptr && member->mode->is_pop() ? member : nullptr;
}

std::shared_ptr<MemberSwitch> PullViaPopFilter::new_switch(Member& member) {
  MemberSwitch::Conversion conversion{
      .is_listed = config_.groups.contains(member.group),
      .on_change = [this, &member] { follow_switch(member); },
      .holds_messages = [&member] { return member.driver && member.driver->holds_messages(); },
      .replay = [this](ActiveRequest& request) { replay(request); }};
  return std::make_shared<MemberSwitch>(environment_, context_, member.group, std::move(conversion));
}

void PullViaPopFilter::replay(ActiveRequest& request) {
  if (on_request(request) == FilterStatus::next) context_.resume(std::move(request));
}

void PullViaPopFilter::follow_switch(Member& member) const {
  if (member.mode->has_record()) member.objection.reset();  // A refusal shows it again.
  if (!member.mode->is_pop() || member.mode->phase() == queueing::SwitchPhase::releasing) {
    member.starts->clear();
    member.close_driver();
  } else if (member.driver && member.mode->phase() == queueing::SwitchPhase::draining) {
    member.driver->stop_delivering();
  } else if (member.driver && !is_stopping_ && !member.has_left) {
    member.driver->resume_delivering();
  }
}

std::string PullViaPopFilter::client_group_of(const Member& member) const {
  std::string name = member.group;
  for (const auto& [client_group, broker_group] : environment_.config.consumer_groups) {
    if (broker_group == member.group) name = client_group;
  }
  return name;
}

// The group has metrics from the first call on.
const std::shared_ptr<pull_via_pop::Group>& PullViaPopFilter::shared(Member& member) const {
  if (!member.shared) member.shared = environment_.converted_groups->at(member.group);
  return member.shared;
}

FilterFactory pull_via_pop_filter(const FilterEnvironment& environment) {
  // A listed group without consumers has metrics too.
  for (const std::string& group : environment.config.pull_via_pop.groups) environment.converted_groups->at(group);
  return [environment](FilterContext context) -> std::shared_ptr<Filter> {
    if (context.is_gateway()) return nullptr;  // gRPC consumers always use POP.
    return std::make_shared<PullViaPopFilter>(std::move(context), environment);
  };
}

}  // namespace gantry::proxy
