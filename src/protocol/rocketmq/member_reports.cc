#include "rocketmq/member_reports.h"

#include <algorithm>
#include <atomic>
#include <cstdlib>
#include <tuple>

#include "queueing/client_id.h"
#include "queueing/held_messages.h"
#include "rocketmq/report_relay.h"
#include "rocketmq/report_safety.h"
#include "wire/body.h"
#include "wire/codes.h"
#include "wire/headers/group.h"

namespace gantry::rocketmq {
namespace {

constexpr const char* kReportsAreOff = "the consumers' reports are switched off";

std::atomic<bool>& reports_off_flag() {
  static std::atomic<bool> is_off = [] {
    const char* value = std::getenv("GANTRY_CONSUMER_REPORTS");
    const std::string_view text = value == nullptr ? "" : value;
    // A misspelt value must not leave the requests on.
    return !text.empty() && text != "true" && text != "1";
  }();
  return is_off;
}

MemberReport no_report(NoReport::Cause cause, std::string message) {
  return std::unexpected(NoReport{cause, std::move(message)});
}

wire::Command report_request(const ReportQuery& query, const std::string& member) {
  const wire::GetConsumerRunningInfoRequestHeader header{query.group, member, false};
  wire::Command request = wire::make_request(wire::request_code::kGetConsumerRunningInfo, header);
  if (query.kind == ReportKind::held) request.fields.add(queueing::kHeldField, "true");
  return request;
}

// A POP group's lag is only an estimate without its reports. But in a group that pulls, the report itself may have
// caused the stall: it reaches the application if the conversion has just ended.
ReportGate::Retry retry_for(const ReportQuery& query, ReportRisk risk) {
  const bool is_due_soon = query.kind == ReportKind::held && risk != ReportRisk::pulls;
  return is_due_soon ? ReportGate::Retry::with_backoff : ReportGate::Retry::after_suspension;
}

MemberReport decode_report(ReportRelay::Outcome outcome, const std::string& member) {
  using enum NoReport::Cause;
  constexpr wire::JsonLimits kLimits{16 * 1024 * 1024, 32, 8 * 1024 * 1024};
  if (!outcome) return std::unexpected(std::move(outcome.error()));
  wire::Command& response = outcome->command;
  if (response.code == wire::response_code::kSuccess) {
    auto info = wire::decode_body<wire::ConsumerRunningInfo>(response.body, kLimits);
    if (!info) return no_report(failed, info.error().message);
    return ReceivedReport{std::make_shared<wire::ConsumerRunningInfo>(std::move(*info)), outcome->sent_at};
  }
  if (const std::size_t at = response.remark.find(member); at != std::string::npos)
    response.remark.replace(at, member.size(), queueing::shown_client_id(member));
  if (response.code == wire::response_code::kNoPermission)
    return no_report(denied, response.remark.empty() ? "no permission" : response.remark);
  std::string message = error_of_response(response, "the broker").message;
  if (response.code == wire::response_code::kConsumeMsgTimeout || response.code == wire::response_code::kSystemBusy)
    return no_report(unresponsive, std::move(message));
  // Brokers have no response code for this.
  return no_report(response.remark.ends_with("not online") ? disconnected : failed, std::move(message));
}

// Lets readings of a group that run together, such as those of its topics, share a report.
class RecentReports {
 public:
  using Key = std::tuple<std::string, std::string, ReportKind>;  // Group, member and kind.

  const ReceivedReport* find(const Key& key, Deadline now) const {
    const auto found = reports_.find(key);
    return found != reports_.end() && now - found->second.requested_at < kKeptFor ? &found->second : nullptr;
  }

  void add(Key key, const ReceivedReport& report, Deadline now) {
    if (now - swept_at_ >= kKeptFor) {
      std::erase_if(reports_, [now](const auto& entry) { return now - entry.second.requested_at >= kKeptFor; });
      swept_at_ = now;
    }
    if (reports_.size() < kReportsMax) reports_[std::move(key)] = report;
  }

 private:
  static constexpr std::chrono::seconds kKeptFor{1};
  static constexpr std::size_t kReportsMax = 256;  // Further ones are not kept.

  std::map<Key, ReceivedReport> reports_;
  Deadline swept_at_;
};

}  // namespace

void switch_reports_off() { reports_off_flag() = true; }
bool are_reports_off() { return reports_off_flag(); }

struct MemberReports::State {
  explicit State(Cluster& cluster) : safety(cluster), relay(cluster.io(), cluster.remoting()) {}

  ReportSafety safety;
  ReportRelay relay;
  RecentReports recent;
  std::uint64_t proxy_requests = 0;
};

MemberReports::MemberReports(Cluster& cluster) : state_(std::make_unique<State>(cluster)) {}
MemberReports::~MemberReports() = default;

boost::asio::awaitable<std::vector<MemberReport>> MemberReports::request(ReportQuery query) {
  std::vector<MemberReport> reports(query.members.size(), no_report(NoReport::Cause::switched_off, kReportsAreOff));
  if (are_reports_off()) co_return reports;

  std::map<ReportRisk, std::optional<NoReport>> objections;
  std::vector<ReportRelay::Request> requests;
  std::vector<std::size_t> requested;  // Indexes of members.
  for (std::size_t i = 0; i < reports.size(); ++i) {
    const std::string& member = query.members[i];
    const auto list = std::ranges::find_if(query.lists, [&](const auto& one) { return one.find(member) != nullptr; });
    if (list == query.lists.end()) {
      reports[i] = no_report(NoReport::Cause::disconnected, "no broker lists it");
      continue;
    }
    const ReceivedReport* recent = state_->recent.find({query.group, member, query.kind}, Deadline::clock::now());
    if (recent != nullptr && !query.needs_fresh) {
      reports[i] = *recent;
      continue;
    }
    const ReportRisk risk = report_risk(*list->consumers, *list->find(member));
    if (!objections.contains(risk)) {
      auto objection = co_await state_->safety.objection(query, *list, risk);
      objections[risk] = std::move(objection);
    }
    if (objections[risk]) {
      reports[i] = std::unexpected(*objections[risk]);
      continue;
    }
    requests.push_back(
        {list->address, responding_process(member), report_request(query, member), retry_for(query, risk)});
    requested.push_back(i);
  }
  if (requests.empty()) co_return reports;

  const Deadline deadline = std::min<Deadline>(query.deadline, Deadline::clock::now() + query.wait);
  auto outcomes = co_await state_->relay.send(std::move(requests), deadline);
  for (std::size_t i = 0; i < outcomes.size(); ++i) {
    const std::string& member = query.members[requested[i]];
    const MemberReport& report = reports[requested[i]] = decode_report(std::move(outcomes[i]), member);
    if (report) state_->recent.add({query.group, member, query.kind}, *report, Deadline::clock::now());
  }
  co_return reports;
}

boost::asio::awaitable<Result<wire::Command>> MemberReports::ask_proxy(std::string address, wire::Command request,
                                                                       std::chrono::milliseconds wait) {
  if (are_reports_off()) co_return wire::make_response(request, wire::response_code::kNoPermission, kReportsAreOff);
  std::vector<ReportRelay::Request> requests;
  // The proxy is not known by name, and its member must not be suspended for a connection that it closes.
  requests.push_back({std::move(address), fmt::format("proxy {}", ++state_->proxy_requests), std::move(request)});
  auto outcomes = co_await state_->relay.send(std::move(requests), Deadline::clock::now() + wait);
  if (!outcomes.front()) co_return fail(Errc::timeout, "{}", outcomes.front().error().message);
  co_return std::move(outcomes.front()->command);
}

}  // namespace gantry::rocketmq
