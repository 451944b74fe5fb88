#include "rocketmq/member_reports.h"

#include <algorithm>
#include <atomic>
#include <boost/asio/this_coro.hpp>
#include <cstdlib>
#include <optional>

#include "rocketmq/report_rounds.h"
#include "rocketmq/wakeup.h"
#include "wire/codes.h"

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

}  // namespace

void switch_reports_off() { reports_off_flag() = true; }
bool are_reports_off() { return reports_off_flag(); }

struct MemberReports::State {
  explicit State(Cluster& cluster)
      : io(cluster.io()), relay(io, cluster.remoting()), scope(io), rounds(cluster, relay, scope) {}

  boost::asio::io_context& io;
  ReportRelay relay;
  net::Scope scope;
  ReportRounds rounds;
  std::uint64_t proxy_requests = 0;
};

MemberReports::MemberReports(Cluster& cluster) : state_(std::make_unique<State>(cluster)) {}
MemberReports::~MemberReports() = default;

void MemberReports::stop() {
  state_->scope.cancel();
  state_->rounds.stop();
  state_->relay.stop();
}

void MemberReports::after(std::chrono::steady_clock::duration delay, std::function<void()> function) {
  state_->scope.after(delay, std::move(function));
}

void MemberReports::want(ReportQuery query, OnReport on_report) {
  if (!are_reports_off()) {
    state_->rounds.start(std::move(query), std::move(on_report));
    return;
  }
  for (const std::string& member : query.members)
    on_report(member, no_report(NoReport::Cause::switched_off, kReportsAreOff));
}

boost::asio::awaitable<std::vector<MemberReport>> MemberReports::request(ReportQuery query) {
  std::vector<MemberReport> reports(query.members.size(), no_report(NoReport::Cause::switched_off, kReportsAreOff));
  if (are_reports_off()) co_return reports;
  const auto results = std::make_shared<std::map<std::string, MemberReport>>();
  const auto progress = std::make_shared<Wakeup>(state_->io);
  const auto round = state_->rounds.start(query, [results, progress](const auto& member, const auto& report) {
    results->emplace(member, report);
    progress->notify();
  });
  while (!round->open.empty()) {
    const bool was_checked = round->is_checked;
    const std::uint64_t steps = state_->relay.sent() + results->size();
    co_await progress->wait(query.wait);
    const auto caller = co_await boost::asio::this_coro::cancellation_state;
    if (caller.cancelled() != boost::asio::cancellation_type::none) break;
    if (was_checked && state_->relay.sent() + results->size() == steps) break;
  }
  state_->rounds.end_queueing(round);
  const MemberReport in_flight = no_report(NoReport::Cause::unresponsive, "it did not respond in time");
  for (std::size_t i = 0; i < reports.size(); ++i)
    reports[i] = results->try_emplace(query.members[i], in_flight).first->second;
  co_return reports;
}

boost::asio::awaitable<Result<wire::Command>> MemberReports::ask_proxy(std::string address, wire::Command request,
                                                                       std::chrono::milliseconds wait) {
  if (are_reports_off()) co_return wire::make_response(request, wire::response_code::kNoPermission, kReportsAreOff);
  const auto outcome = std::make_shared<std::optional<ReportRelay::Outcome>>();
  const auto done = std::make_shared<Wakeup>(state_->io);
  // The proxy is not known by name, and its member must not be suspended for a connection that it closes.
  ReportTurns::Target target{address, {}, fmt::format("proxy {}", ++state_->proxy_requests)};
  target.brokers.push_back(address);
  const auto keep = [outcome, done](ReportRelay::Outcome result) {
    *outcome = std::move(result);
    done->notify();
  };
  const ReportRelay::Id id = state_->relay.send({std::move(target), std::move(request), wait, keep});
  // It stays in the queue for as long as the queue moves.
  for (bool has_moved = true; has_moved && !*outcome && !state_->scope.is_cancelled();) {
    const std::uint64_t sent = state_->relay.sent();
    co_await done->wait(wait);
    has_moved = state_->relay.sent() != sent;
  }
  state_->relay.withdraw(id);
  if (!*outcome) co_return fail(Errc::timeout, "broker {} does not pass on requests to consumers", address);
  if (!**outcome) co_return fail(Errc::timeout, "{}", (*outcome)->error().message);
  co_return std::move((**outcome)->command);
}

}  // namespace gantry::rocketmq
