// Checks a consumer before it gets its first virtual offset. In a group without a mode, this starts the first conversion.
// In a converted group, a consumer that fails the check is refused.
#include <spdlog/spdlog.h>

#include "base/split.h"
#include "proxy/filters/pull_via_pop/first_conversion.h"
#include "proxy/filters/pull_via_pop/group_brokers.h"
#include "proxy/filters/pull_via_pop/pull_via_pop.h"
#include "proxy/filters/withheld_errors.h"
#include "proxy/protocol/client_version.h"
#include "proxy/upstream/upstream_session.h"
#include "pull_via_pop/virtual_offset.h"
#include "wire/codes.h"
#include "wire/language.h"

namespace gantry::proxy {

namespace code = wire::request_code;
namespace rc = wire::response_code;

namespace {

constexpr std::chrono::seconds kFactsTimeout{5};   // A client that takes longer is judged without its report.
constexpr std::chrono::seconds kAdmissionWait{2};  // Clients wait 3 s for any response but that to a pull.

std::vector<std::string> real_name_servers(const Clusters& clusters) {
  std::vector<std::string> all;
  for (const ClusterPtr& cluster : clusters.all()) {
    for (std::string& address : split_non_empty(cluster->discovery->source(), ";,")) all.push_back(std::move(address));
  }
  return all;
}

// Other clients are judged by their heartbeats.
bool has_known_report(const wire::Command& request) {
  return is_java(request) || wire::language_name(request.language) == "GO";
}

}  // namespace

// Until it is admitted, a consumer's offset queries and commits reach the broker as those of a tool do.
bool PullViaPopFilter::waits_for_admission(Member& member, ActiveRequest& request) {
  const wire::Command& command = request.command;
  if (member.is_admitted || member.has_left || !member.mode->is_pop()) return false;
  if (pull_via_pop::is_virtual(offset_of(command))) member.was_converted = true;
  if (member.was_converted) {
    admit(member);
    if (!member.mode->has_record()) start_admission(member);
    return false;
  }
  if (is_pull(command) && !member.starts->expects_real_offset(queue_key(request))) member.was_pulling = true;
  if (!member.has_joined()) return false;

  if (member.is_examined && member.mode->has_record()) return is_refused(member, request);
  // Writing its report, a client may query offsets. Without a subscription, only a pull shows its kind.
  const bool is_offset_query = command.code == code::kQueryConsumerOffset;
  if (command.code == code::kUpdateConsumerOffset) return false;
  if (is_offset_query && (member.is_being_admitted || member.has_no_subscription)) return false;
  if (member.unadmitted.size() >= pull_via_pop::Consumer::kQueuesMax) return false;
  // DefaultMQPullConsumer reports no offsets. See pull_via_pop/queue_starts.h for the others.
  const bool is_plain_pull = member.facts.is_pull && is_pull(command) && !is_java_lite_pull(command);
  member.can_report = has_known_report(command) && (member.starts->empty() || is_plain_pull);
  member.unadmitted.push_back(context_.take(request));
  start_admission(member);
  return true;
}

bool PullViaPopFilter::is_refused(Member& member, ActiveRequest& request) {
  const auto objection = pull_via_pop::check_consumer(member.facts, member.mode->terms());
  if (!objection) {
    admit(member);
    return false;
  }
  show_objection(member, *objection);
  ActiveRequest taken = context_.take(request);
  refuse(member, taken, rc::kIllegalOperation,
         fmt::format("group {} is served by POP, and {}; {}", member.group, objection->text(),
                     pull_via_pop::override_advice(member.group)));
  return true;
}

void PullViaPopFilter::admit(Member& member) {
  member.is_admitted = true;
  member.objection.reset();
  if (!member.was_converted) shared(member)->remember_consumer(client_id_, member.shared_facts);
}

void PullViaPopFilter::start_admission(Member& member) {
  if (std::exchange(member.is_being_admitted, true)) return;
  const auto busy = member.unadmitted.empty() ? nullptr : member.unadmitted.front().session->keep_busy();
  environment_.scope.after(kAdmissionWait, [weak = weak_from_this(), &member] {
    if (const auto self = weak.lock()) self->turn_away(member, "the proxy is still checking this consumer", false);
  });
  examine(member, [self = shared_from_this(), &member, busy] {
    if (member.mode->has_record()) return self->end_admission(member);
    self->environment_.scope.spawn("a first conversion", convert_group(self, &member, busy));
  });
}

// With a port for each broker, the client may have queues by the time that it uses its second connection.
void PullViaPopFilter::examine(Member& member, std::function<void()> done) {
  if (member.is_examined || member.was_converted) return done();
  const auto known = shared(member)->find_consumer(client_id_);
  if (known) member.facts = *known;
  if (known || !member.can_report || member.mode->terms().waiver == queueing::Waiver::forced) {
    member.shared_facts = known;
    member.is_examined = true;
    return done();
  }
  request_facts(member, std::move(done));
}

void PullViaPopFilter::request_facts(Member& member, std::function<void()> done) {
  auto apply = [self = shared_from_this(), &member, done = std::move(done)](const StatusReport& report) {
    member.is_examined = true;
    if (report) {
      member.facts.apply(*report, real_name_servers(self->environment_.clusters));
      member.shared_facts = std::make_shared<const pull_via_pop::ConsumerFacts>(member.facts);
      if (has_virtual_offsets(*report)) member.was_converted = true;
      if (!report->mq_table.empty() && member.starts->empty()) member.was_pulling = true;
    }
    done();
  };
  request_status_report(*context_.client(), client_group_of(member), client_id_.empty() ? kAnyClientId : client_id_,
                        kFactsTimeout, std::move(apply));
}

boost::asio::awaitable<void> PullViaPopFilter::convert_group(std::shared_ptr<PullViaPopFilter> self, Member* member,
                                                             std::shared_ptr<void> busy) {
  Result<std::optional<pull_via_pop::Objection>> verdict = group_is_pulling(member->group);
  if (const auto& problem = member->mode->key_problem()) {
    verdict = pull_via_pop::Objection{"credentials", *problem, "its consumer is passed through"};
  } else if (member->was_converted || !member->was_pulling) {
    FirstMember first{member->group,          self->client_id_, member->mode->topics(),
                      member->mode->signer(), member->facts,    member->was_converted};
    verdict = co_await convert_first(self->environment_, self->context_, std::move(first));
  }
  if (!verdict) {
    member->is_being_admitted = false;
    self->turn_away(*member, verdict.error().message, true);
    co_return;
  }
  // Whoever has written the record, it decides.
  member->mode->read_and_then([self, member, objection = std::move(*verdict), busy] {
    if (!member->mode->has_record() && !member->is_admitted && objection) {
      if (self->show_objection(*member, *objection))
        spdlog::warn("proxy: group {} is not converted: {:?}", member->group, objection->text());
      member->mode->keep_pulling();
    }
    self->end_admission(*member);
  });
}

void PullViaPopFilter::end_admission(Member& member) {
  member.is_being_admitted = false;
  if (member.mode->is_pop() && !member.mode->has_record())
    return turn_away(member, "the group's mode is not recorded yet", true);
  for (ActiveRequest& request : std::exchange(member.unadmitted, {})) replay(request);
  if (std::exchange(member.was_turned_away, false)) member.mode->notify_client();
}

// Pulls can wait, unless the admission has failed. The client tries again when it is notified, or with its next rebalance.
void PullViaPopFilter::turn_away(Member& member, const std::string& reason, bool has_failed) {
  for (ActiveRequest& request : std::exchange(member.unadmitted, {})) {
    if (is_pull(request.command) && !has_failed) {
      member.unadmitted.push_back(std::move(request));
      continue;
    }
    member.was_turned_away = true;
    if (request.command.code == code::kGetConsumerListByGroup) withhold_errors_from_go(environment_.scope, request);
    const std::string remark = fmt::format("group {}: {}", member.group, reason);
    has_failed ? reject(request, rc::kSystemError, remark) : request.reply.send(rc::kSystemError, remark);
  }
  if (!has_failed || !std::exchange(member.was_turned_away, false)) return;
  environment_.scope.after(kAdmissionWait, [weak = std::weak_ptr(member.mode)] {
    if (const auto mode = weak.lock()) mode->notify_client();
  });
}

// Returns whether it is new to this proxy.
bool PullViaPopFilter::show_objection(Member& member, const pull_via_pop::Objection& objection) {
  if (member.objection && member.objection->reason == objection.reason) return false;
  member.objection = std::make_shared<const pull_via_pop::Objection>(objection);
  return shared(member)->add_objection(member.objection);
}

}  // namespace gantry::proxy
