#include "rocketmq/report_rounds.h"

#include <algorithm>
#include <utility>

#include "queueing/held_messages.h"
#include "rocketmq/report_decoding.h"

namespace gantry::rocketmq {
namespace {

constexpr std::chrono::seconds kRecentReportAge{1};
constexpr std::size_t kRecentReportsMax = 256;  // Further ones are not kept.

// A POP group's lag is only a lower bound without its reports. But in a group that pulls, the report itself may have
// caused the stall: it reaches the application if the conversion has just ended.
ReportGate::Retry retry_for(const ReportQuery& query, ReportRisk risk) {
  const bool is_due_soon = query.kind == ReportKind::held && risk != ReportRisk::pulls;
  return is_due_soon ? ReportGate::Retry::with_backoff : ReportGate::Retry::after_suspension;
}

// The only broker that the report covers, or an empty string.
std::string covered_broker(const wire::ConsumerRunningInfo& info) {
  const auto broker = info.properties.find(queueing::kHeldBrokerField);
  return broker == info.properties.end() || !info.properties.contains(queueing::kHeldField) ? "" : broker->second;
}

ReceivedReport joined_parts(const std::map<std::string, ReceivedReport>& parts) {
  auto info = std::make_shared<wire::ConsumerRunningInfo>();
  std::string held;
  Deadline requested_at = kNoDeadline;
  for (const auto& [broker, part] : parts) {
    info->properties.insert(part.info->properties.begin(), part.info->properties.end());
    held += part.info->properties.at(queueing::kHeldField);
    requested_at = std::min(requested_at, part.requested_at);
  }
  info->properties.erase(queueing::kHeldBrokerField);
  info->properties[queueing::kHeldField] = std::move(held);
  return {std::move(info), requested_at};
}

}  // namespace

ReportRounds::RoundPtr ReportRounds::start(ReportQuery query, OnReport on_report) {
  auto round = std::make_shared<Round>(Round{std::move(query), std::move(on_report), Deadline::clock::now(), {}});
  for (const std::string& member : round->query.members) round->open[member];
  if (round->open.empty()) return round;
  rounds_[round->query.group].push_back(round);
  if (scope_.is_cancelled()) end_queueing(round);
  auto check = [this, keep = cluster_.shared_from_this(), round] { return check_and_queue(round); };
  scope_.spawn("the requests for consumers' reports", net::Scope::MakeCoroutine(std::move(check)));
  return round;
}

boost::asio::awaitable<void> ReportRounds::check_and_queue(RoundPtr round) {
  // The safety check is not trusted for longer. A server's next round starts with the members that were left out.
  constexpr std::chrono::seconds kQueuedForMax{15};
  const ReportQuery& query = round->query;
  std::map<ReportRisk, std::optional<NoReport>> objections;
  for (const std::string& member : query.members) {
    const auto list = std::ranges::find_if(query.lists, [&](const auto& one) { return one.find(member) != nullptr; });
    if (list == query.lists.end())
      settle(round, member, no_report(NoReport::Cause::disconnected, "no broker lists it"));
    const auto recent = query.needs_fresh ? recent_.end() : recent_.find({query.group, member, query.kind});
    if (recent != recent_.end() && round->started_at - recent->second.requested_at < kRecentReportAge)
      settle(round, member, recent->second);
    if (!round->open.contains(member)) continue;

    const ReportRisk risk = report_risk(*list->consumers, *list->find(member));
    if (!objections.contains(risk)) {
      auto objection = co_await safety_.objection(query, *list, risk);
      objections[risk] = std::move(objection);
    }
    if (objections[risk]) settle(round, member, std::unexpected(*objections[risk]));
    if (!round->open.contains(member)) continue;
    round->open[member].retry = retry_for(query, risk);
    queue(round, member, nullptr);
  }
  round->is_checked = true;
  if (round->open.empty()) co_return;
  scope_.after(kQueuedForMax, [this, weak = std::weak_ptr(round)] {
    if (const RoundPtr open = weak.lock()) end_queueing(open);
  });
}

void ReportRounds::queue(const RoundPtr& round, const std::string& member, const MemberList* only) {
  const ReportQuery& query = round->query;
  Round::Member& open = round->open.at(member);
  // A lag depends on the held messages, so they do not queue behind the same group's other reports.
  const bool is_urgent = query.kind == ReportKind::held;
  ReportTurns::Target target{
      is_urgent ? query.group : query.group + " status", {}, responding_process(member), open.retry, is_urgent};
  if (const auto until = query.can_wait_until.find(member); until != query.can_wait_until.end())
    target.due_at = until->second;
  for (const MemberList& list : query.lists) {
    if (only == nullptr ? list.find(member) != nullptr : &list == only) target.brokers.push_back(list.address);
  }
  auto done = [this, round, member](ReportRelay::Outcome outcome) { on_outcome(round, member, std::move(outcome)); };
  open.requests[only == nullptr ? "" : only->broker] =
      relay_.send({std::move(target), report_request(query, member), query.wait, std::move(done)});
}

void ReportRounds::on_outcome(const RoundPtr& round, const std::string& member, ReportRelay::Outcome outcome) {
  if (!outcome) return settle(round, member, std::unexpected(std::move(outcome.error())));
  auto info = decode_report(std::move(outcome->command), member);
  if (!info) return settle(round, member, std::unexpected(std::move(info.error())));
  const std::string& through = std::ranges::find(round->query.lists, outcome->broker, &MemberList::address)->broker;
  const std::string covered = round->query.needs_all_brokers ? covered_broker(*info) : "";
  if (!covered.empty() && covered != through)
    return settle(round, member, no_report(NoReport::Cause::failed, "its report covers another broker"));

  auto reports = take_other_members(*info);
  reports[member] = std::move(*info);
  for (auto& [id, one] : reports) {
    const ReceivedReport report{std::make_shared<wire::ConsumerRunningInfo>(std::move(one)), outcome->sent_at};
    if (covered_broker(*report.info).empty()) {
      share(*round, id, report);
    } else if (covered.empty()) {
      settle(round, id, report);
    } else {
      add_part(round, id, covered, report);
    }
  }
}

void ReportRounds::share(const Round& source, const std::string& member, const ReceivedReport& report) {
  if (const auto now = Deadline::clock::now(); now - swept_at_ >= kRecentReportAge) {
    std::erase_if(recent_, [now](const auto& entry) { return now - entry.second.requested_at >= kRecentReportAge; });
    swept_at_ = now;
  }
  if (recent_.size() < kRecentReportsMax) recent_[{source.query.group, member, source.query.kind}] = report;
  const auto open = rounds_.find(source.query.group);
  if (open == rounds_.end()) return;
  for (const RoundPtr& round : std::vector(open->second)) {  // Settling changes the list.
    const bool is_new_enough = !round->query.needs_fresh || report.requested_at >= round->started_at;
    if (round->query.kind == source.query.kind && is_new_enough) settle(round, member, report);
  }
}

void ReportRounds::add_part(const RoundPtr& round, const std::string& member, const std::string& broker,
                            const ReceivedReport& part) {
  const auto found = round->open.find(member);
  if (found == round->open.end() || found->second.requests.empty()) return;  // It has not passed the safety check.
  Round::Member& open = found->second;
  open.parts[broker] = part;
  for (const auto& [name, id] : open.requests) {
    if (name.empty() || name == broker) relay_.withdraw(id);
  }
  bool is_whole = true;
  for (const MemberList& list : round->query.lists) {
    if (open.parts.contains(list.broker) || list.find(member) == nullptr) continue;
    is_whole = false;
    if (!open.requests.contains(list.broker)) queue(round, member, &list);
  }
  if (is_whole) settle(round, member, joined_parts(open.parts));
}

void ReportRounds::settle(const RoundPtr& round, const std::string& member, const MemberReport& report) {
  const auto settled = round->open.extract(member);
  if (settled.empty()) return;
  for (const auto& [broker, id] : settled.mapped().requests) relay_.withdraw(id);
  if (round->open.empty()) {
    std::vector<RoundPtr>& of_group = rounds_[round->query.group];
    std::erase(of_group, round);
    if (of_group.empty()) rounds_.erase(round->query.group);
  }
  round->on_report(settled.key(), report);
}

void ReportRounds::end_queueing(const RoundPtr& round) {
  const auto withdraw = [this](const auto& request) { return relay_.withdraw(request.second); };
  for (const std::string& member : round->query.members) {
    const auto open = round->open.find(member);
    // A report that has begun to arrive is finished, or a busy cluster would never complete one.
    if (open == round->open.end() || !open->second.parts.empty()) continue;
    if (std::ranges::all_of(open->second.requests, withdraw))
      settle(round, member, no_report(NoReport::Cause::late, "its request is waiting for its turn"));
  }
}

void ReportRounds::stop() {
  for (const auto& [group, rounds] : std::map(rounds_)) {  // Settling changes the map.
    for (const RoundPtr& round : rounds) end_queueing(round);
  }
}

}  // namespace gantry::rocketmq
