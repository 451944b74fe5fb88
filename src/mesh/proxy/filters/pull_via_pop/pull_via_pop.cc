#include "proxy/filters/pull_via_pop/pull_via_pop.h"

#include <algorithm>

#include "wire/codes.h"

namespace gantry::proxy {

namespace code = wire::request_code;

FilterStatus PullViaPopFilter::on_request(ActiveRequest& request) {
  if (!config_.switchable_groups.empty() && is_taken_by_switch(request)) return FilterStatus::stop;
  if (!has_heartbeat_ && waits_for_identity(request)) return FilterStatus::stop;
  switch (request.command.code) {
    case code::kPullMessage:
    case code::kLitePullMessage:
    case code::kQueryConsumerOffset:
    case code::kUpdateConsumerOffset: return on_queue_request(request);
    case code::kGetConsumerListByGroup: return on_member_list(request);
    case code::kGetMinOffset: min_offset_query_ = queue_key(request); break;
    case code::kGetMaxOffset: return on_max_offset(request);
    case code::kLockBatchMq: on_lock(request); break;
    case code::kUnlockBatchMq: on_unlock(request.command); break;
    case code::kHeartBeat: on_heartbeat(request); break;
    case code::kUnregisterClient: on_unregister(request.command); break;
    default: break;
  }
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
    if (member.mode) member.mode->close();
  }
}

// Null unless the group is converted or switchable.
PullViaPopFilter::Member* PullViaPopFilter::find_listed(std::string_view group) {
  const bool is_switchable = config_.switchable_groups.contains(group);
  if (!is_switchable && !config_.groups.contains(group)) return nullptr;
  auto entry = members_.find(group);
  if (entry == members_.end()) {
    entry = members_.try_emplace(std::string(group)).first;
    entry->second.group = group;
    if (is_switchable && !context_.is_gateway()) entry->second.mode = new_switch(entry->second);
  }
  Member& member = entry->second;
  return member.heartbeat && member.heartbeat->message_model == wire::kBroadcasting ? nullptr : &member;
}

// Null unless the group is converted at present.
PullViaPopFilter::Member* PullViaPopFilter::find_member(std::string_view group) {
  Member* member = find_listed(group);
  return member != nullptr && (member->mode ? member->mode->is_pop() : config_.groups.contains(group)) ? member
                                                                                                       : nullptr;
}

std::shared_ptr<MemberSwitch> PullViaPopFilter::new_switch(Member& member) {
  MemberSwitch::Conversion conversion{
      .is_default = config_.groups.contains(member.group),
      .on_change = [this, &member] { follow_switch(member); },
      .holds_messages = [&member] { return member.driver && member.driver->holds_messages(); },
      .replay = [this](ActiveRequest& request) { replay(request); }};
  return std::make_shared<MemberSwitch>(environment_, context_, member.group, std::move(conversion));
}

void PullViaPopFilter::replay(ActiveRequest& request) {
  if (on_request(request) == FilterStatus::next) context_.resume(std::move(request));
}

bool PullViaPopFilter::is_taken_by_switch(ActiveRequest& request) {
  const std::string group = MemberSwitch::group_of(request.command);
  const Member* member = find_listed(group);
  if (member == nullptr || !member->mode) return false;
  if (member->mode->on_request(request) == FilterStatus::stop) return true;
  // The next POP must wait for the long polls of this consumer too.
  if (!member->mode->is_pop())
    shared(*member)->admit_plain_pull(request.topic(), request.broker_name(), alarm_clock_ms());
  return false;
}

void PullViaPopFilter::follow_switch(Member& member) const {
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

const std::shared_ptr<pull_via_pop::Group>& PullViaPopFilter::shared(const Member& member) const {
  return environment_.converted_groups->at(member.group);
}

FilterFactory pull_via_pop_filter(const FilterEnvironment& environment) {
  // A group without consumers has metrics too.
  const pull_via_pop::Config& config = environment.config.pull_via_pop;
  for (const auto* groups : {&config.groups, &config.switchable_groups}) {
    for (const std::string& group : *groups) environment.converted_groups->at(group);
  }
  return [environment](FilterContext context) {
    return std::make_shared<PullViaPopFilter>(std::move(context), environment);
  };
}

}  // namespace gantry::proxy
