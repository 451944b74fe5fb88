#include "lag/report_reader.h"

#include <chrono>
#include <deque>

#include "base/sweep.h"
#include "lag/running_info.h"
#include "net/scope.h"
#include "rocketmq/gather.h"
#include "wire/codes.h"
#include "wire/headers/group.h"

namespace gantry::lag {
namespace {

// An Apache broker has 16 admin threads, which lag readings need too. A request for an unresponsive consumer occupies
// one of them for 10 s, so it counts as in flight for that long.
constexpr std::size_t kReportsInFlightMax = 4;  // at one broker
constexpr std::chrono::milliseconds kBackgroundReportTimeout{11'000};
constexpr std::chrono::milliseconds kAwaitedReportTimeout{2'000};
constexpr std::size_t kReportsQueuedMax = 10'000;  // for one broker; further members count as giving no report
constexpr std::int64_t kScheduleUnusedMs = 900'000;

std::int64_t report_clock_ms() {
  return std::chrono::steady_clock::now().time_since_epoch() / std::chrono::milliseconds(1);
}

struct ReportRequest {
  std::string group;
  std::string member;
  std::shared_ptr<ReportSchedule> schedule;
};

boost::asio::awaitable<bool> request_report(std::shared_ptr<rocketmq::Cluster> cluster, std::string address,
                                            ReportRequest request, std::chrono::milliseconds timeout) {
  const std::int64_t sent_ms = report_clock_ms();
  const wire::GetConsumerRunningInfoRequestHeader header{request.group, request.member, false};
  wire::Command command = wire::make_request(wire::request_code::kGetConsumerRunningInfo, header);
  const auto response = co_await cluster->call_for_report(std::move(address), std::move(command), timeout,
                                                          rocketmq::ReportNeed::optional);
  if (!response && response.error().code == Errc::cancelled) {
    request.schedule->on_withheld(request.member);
    co_return false;
  }
  if (response && response->code == wire::response_code::kNoPermission) {
    request.schedule->on_denied(request.member, response->remark.empty() ? "no permission" : response->remark, sent_ms);
    co_return false;
  }
  std::optional<ConsumerReport> report;
  if (response && response->code == wire::response_code::kSuccess) {
    if (const auto info = wire::decode_body<wire::ConsumerRunningInfo>(response->body)) report = report_of(*info);
  }
  if (report) report->at_ms = sent_ms;
  request.schedule->on_response(request.member, report ? std::make_shared<ConsumerReport>(std::move(*report)) : nullptr,
                                report_clock_ms());
  co_return true;
}

}  // namespace

std::string denied_reports_warning(const std::string& group, const ConsumerReports& reports) {
  return fmt::format(
      "the consumers' reports are denied, so a delay target sizes the group by its offsets alone; allow Get on "
      "Group:{} ({})",
      group, reports.denied);
}

struct ReportReader::State {
  struct Group {
    std::shared_ptr<ReportSchedule> schedule = std::make_shared<ReportSchedule>();
    std::int64_t read_ms = 0;
  };
  struct Broker {
    std::deque<ReportRequest> queued;
    std::size_t workers = 0;
  };

  std::shared_ptr<ReportSchedule> schedule_of(const std::string& name, std::int64_t now_ms) {
    sweep_before_insert(groups, name, [now_ms](const Group& old) { return now_ms - old.read_ms > kScheduleUnusedMs; });
    Group& group = groups[name];
    group.read_ms = now_ms;
    return group.schedule;
  }

  // Ends when the broker's queue is empty.
  boost::asio::awaitable<void> work(std::string address) {
    Broker& broker = brokers[address];
    while (!broker.queued.empty() && !scope.is_cancelled()) {
      ReportRequest request = std::move(broker.queued.front());
      broker.queued.pop_front();
      co_await request_report(cluster, address, std::move(request), kBackgroundReportTimeout);
    }
    if (--broker.workers == 0) brokers.erase(address);
  }

  explicit State(std::shared_ptr<rocketmq::Cluster> given) : cluster(std::move(given)) {}

  std::shared_ptr<rocketmq::Cluster> cluster;
  std::map<std::string, Group> groups;
  std::map<std::string, Broker> brokers;  // by address
  ReportBudget budget;
  net::Scope scope{cluster->io()};
};

ReportReader::ReportReader(std::shared_ptr<rocketmq::Cluster> cluster)
    : state_(std::make_shared<State>(std::move(cluster))) {}

ReportReader::~ReportReader() { state_->scope.cancel(); }

std::shared_ptr<const ConsumerReports> ReportReader::poll(const LagReading& reading,
                                                          const ReportSchedule::Members& members) {
  const std::int64_t now_ms = report_clock_ms();
  const auto schedule = state_->schedule_of(reading.group, now_ms);
  for (std::string& member : schedule->take_due(reading, members, now_ms, state_->budget)) {
    const std::string& address = members.at(member);
    State::Broker& broker = state_->brokers[address];
    if (broker.queued.size() >= kReportsQueuedMax) {
      schedule->on_response(member, nullptr, now_ms);
      continue;
    }
    broker.queued.push_back({reading.group, std::move(member), schedule});
    if (broker.workers == kReportsInFlightMax) continue;
    ++broker.workers;
    state_->scope.spawn("the requests for consumers' reports",
                        net::Scope::MakeCoroutine([state = state_, address] { return state->work(address); }));
  }
  return schedule->reports();
}

boost::asio::awaitable<std::shared_ptr<const ConsumerReports>> ReportReader::read(LagReading reading,
                                                                                  ReportSchedule::Members members) {
  const std::int64_t now_ms = report_clock_ms();
  const auto schedule = state_->schedule_of(reading.group, now_ms);
  std::vector<boost::asio::awaitable<bool>> requests;
  for (const std::string& member : schedule->take_due(reading, members, now_ms, state_->budget, kReportsInFlightMax)) {
    ReportRequest request{reading.group, member, schedule};
    requests.push_back(request_report(state_->cluster, members.at(member), std::move(request), kAwaitedReportTimeout));
  }
  co_await rocketmq::gather(state_->cluster->io(), std::move(requests));
  co_return schedule->reports();
}

}  // namespace gantry::lag
