#include "lag/report_reader.h"

#include <chrono>

#include "base/sweep.h"
#include "lag/running_info.h"
#include "net/clock.h"
#include "rocketmq/member_reports.h"

namespace gantry::lag {
namespace {

constexpr std::chrono::milliseconds kBackgroundReportWait{5'000};
constexpr std::size_t kAwaitedReportsMax = 4;
constexpr std::int64_t kScheduleUnusedMs = 900'000;

void record_report(const std::string& member, const rocketmq::MemberReport& received, ReportSchedule& schedule) {
  using enum rocketmq::NoReport::Cause;
  const std::int64_t now_ms = net::steady_now_ms();
  if (received) {
    auto report = report_of(*received->info);
    if (report) report->at_ms = net::to_ms(received->requested_at);
    if (report) report->member = std::hash<std::string>()(member);
    schedule.on_response(member, report ? std::make_shared<ConsumerReport>(std::move(*report)) : nullptr, now_ms);
  } else if (received.error().cause == denied) {
    schedule.on_denied(member, received.error().message, now_ms);
  } else if (received.error().is_withheld() || received.error().cause == late) {
    schedule.on_withheld(member);
  } else {
    schedule.on_response(member, nullptr, now_ms);
  }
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

  std::shared_ptr<ReportSchedule> schedule_of(const std::string& name, std::int64_t now_ms) {
    sweep_before_insert(groups, name, [now_ms](const Group& old) { return now_ms - old.read_ms > kScheduleUnusedMs; });
    Group& group = groups[name];
    group.read_ms = now_ms;
    return group.schedule;
  }

  boost::asio::awaitable<void> request(rocketmq::ReportQuery query, std::shared_ptr<ReportSchedule> schedule) const {
    const std::vector<std::string> members = query.members;
    const auto reports = co_await cluster->reports().request(std::move(query));
    for (std::size_t i = 0; i < members.size(); ++i) record_report(members[i], reports[i], *schedule);
  }

  explicit State(std::shared_ptr<rocketmq::Cluster> given) : cluster(std::move(given)) {}

  std::shared_ptr<rocketmq::Cluster> cluster;
  std::map<std::string, Group> groups;
  ReportBudget budget;
};

ReportReader::ReportReader(std::shared_ptr<rocketmq::Cluster> cluster)
    : state_(std::make_shared<State>(std::move(cluster))) {}

ReportReader::~ReportReader() = default;

std::shared_ptr<const ConsumerReports> ReportReader::poll(const LagReading& reading,
                                                          std::vector<rocketmq::MemberList> lists) {
  const std::int64_t now_ms = net::steady_now_ms();
  const auto schedule = state_->schedule_of(reading.group, now_ms);
  rocketmq::ReportQuery query{.group = reading.group, .lists = std::move(lists), .wait = kBackgroundReportWait};
  query.members = schedule->take_due(reading, rocketmq::member_ids(query.lists), now_ms, state_->budget);
  if (query.members.empty()) return schedule->reports();
  state_->cluster->reports().want(std::move(query), [schedule](const auto& member, const auto& report) {
    record_report(member, report, *schedule);
  });
  return schedule->reports();
}

boost::asio::awaitable<std::shared_ptr<const ConsumerReports>> ReportReader::read(
    LagReading reading, std::vector<rocketmq::MemberList> lists) {
  const std::int64_t now_ms = net::steady_now_ms();
  const auto schedule = state_->schedule_of(reading.group, now_ms);
  rocketmq::ReportQuery query{.group = reading.group, .lists = std::move(lists)};
  query.members =
      schedule->take_due(reading, rocketmq::member_ids(query.lists), now_ms, state_->budget, kAwaitedReportsMax);
  co_await state_->request(std::move(query), schedule);
  co_return schedule->reports();
}

}  // namespace gantry::lag
