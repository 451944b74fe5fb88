#include "lag/latest_reports.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/sweep.h"
#include "lag/reading_rhythm.h"
#include "queueing/held_messages.h"
#include "rocketmq/member_reports.h"
#include "rocketmq/wakeup.h"

namespace gantry::lag {
namespace {

constexpr std::chrono::seconds kReportIntervalMin{1};  // For one member, in a server.
// If the brokers' slots are too few for all requests, this spreads them over the members and not only over the groups.
constexpr std::chrono::seconds kReportDueAfter{20};

// A Java client's settings are most of its report.
rocketmq::ReceivedReport trimmed_report(const rocketmq::ReceivedReport& report, rocketmq::ReportKind kind) {
  auto info = std::make_shared<wire::ConsumerRunningInfo>();
  info->mq_pop_table = report.info->mq_pop_table;
  if (kind == rocketmq::ReportKind::status) {
    info->mq_table = report.info->mq_table;
    info->status_table = report.info->status_table;
  }
  for (const char* name : {queueing::kHeldField, "PROP_NAMESERVER_ADDR"}) {
    const auto property = report.info->properties.find(name);
    if (property != report.info->properties.end()) info->properties.insert(*property);
  }
  return {std::move(info), report.requested_at};
}

}  // namespace

class LatestReports::Group : public GroupReports, public std::enable_shared_from_this<Group> {
 public:
  explicit Group(rocketmq::MemberReports& source) : source_(source) {}

  bool is_unused(ReportTime now) const { return !read_at_ || now - *read_at_ > std::chrono::minutes(15); }

  void on_reading(rocketmq::ReportQuery query, const ReportWait& wait, ReportTime now) {
    if (!read_at_) first_read_at = now;
    if (!read_at_ || wait.is_command) wait_until_ = wait.until;
    track_silence();
    auto before = std::exchange(members, {});
    for (std::string& id : std::exchange(query.members, {})) {
      if (auto known = before.extract(id)) {
        members.insert(std::move(known));
      } else {
        members[std::move(id)].absent_at = read_at_;
      }
    }
    previous_read_at = std::exchange(read_at_, now).value_or(now);
    query_ = std::move(query);
    if (wait.is_command) return refresh({});

    const auto interval = rhythm_.add(now);
    const ReportTime::duration lead = kReportIntervalMin + (round_time_ * 3 / 2);
    // The round that was planned for this reading is not repeated.
    const bool is_planned = interval > lead + kReportIntervalMin;
    refresh(is_planned ? lead + 2 * kReportIntervalMin : kReportIntervalMin);
    if (!is_planned) return;
    source_.after(*interval - lead, [weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->refresh(kReportIntervalMin);
    });
  }

  boost::asio::awaitable<void> wait(boost::asio::io_context& io, ReportTime until) {
    const auto left = std::min(until, wait_until_) - ReportTime::clock::now();
    if (wanted_ == 0 || left.count() <= 0) co_return;
    const auto wakeup = waiting_.emplace_back(std::make_shared<rocketmq::Wakeup>(io));
    co_await wakeup->wait(std::chrono::ceil<std::chrono::milliseconds>(left));
    std::erase(waiting_, wakeup);
  }

 private:
  // The members that have waited longest are first, so a round continues where the last one was cut short.
  void refresh(ReportTime::duration age_min) {
    const ReportTime now = ReportTime::clock::now();
    rocketmq::ReportQuery query = query_;
    for (auto& [id, member] : members) {
      if (member.is_wanted || (member.tried_at && now - *member.tried_at < age_min)) continue;
      member.is_wanted = true;
      query.members.push_back(id);
      if (member.tried_at) query.can_wait_until[id] = *member.tried_at + kReportDueAfter;
    }
    if (query.members.empty()) return;
    std::ranges::stable_sort(query.members, {}, [this](const std::string& id) { return members.at(id).tried_at; });
    wanted_ += query.members.size();
    source_.want(std::move(query), [weak = weak_from_this(), now](const auto& id, const auto& report) {
      if (const auto self = weak.lock()) self->on_report(id, report, now);
    });
  }

  // A reading that found the requests queued has started none of its own, so it takes over those that expire.
  void continue_round(ReportTime wanted_at) {
    if (read_at_ <= wanted_at || std::exchange(is_continuing_, true)) return;
    source_.after({}, [weak = weak_from_this(), wanted_at] {
      const auto self = weak.lock();
      if (!self) return;
      self->is_continuing_ = false;
      self->refresh(ReportTime::clock::now() - wanted_at);
    });
  }

  void on_report(const std::string& id, const rocketmq::MemberReport& report, ReportTime wanted_at) {
    if (--wanted_ == 0) {
      wait_until_ = {};
      for (const auto& wakeup : waiting_) wakeup->notify();
    }
    const auto found = members.find(id);
    if (found == members.end()) return;
    MemberState& member = found->second;
    member.is_wanted = false;
    if (!report && report.error().cause == rocketmq::NoReport::Cause::late) return continue_round(wanted_at);
    const ReportTime now = ReportTime::clock::now();
    member.tried_at = report ? report->requested_at : now;
    if (report) {
      member.report = trimmed_report(*report, query_.kind);
      member.failure.reset();
      round_time_ = now - wanted_at;
    } else {
      if (!member.failure) member.failing_since = now;
      member.failure = report.error();
    }
  }

  rocketmq::MemberReports& source_;
  rocketmq::ReportQuery query_;  // Of the last reading, without members.
  ReadingRhythm rhythm_;
  std::optional<ReportTime> read_at_;
  ReportTime wait_until_;
  ReportTime::duration round_time_{};  // Until the last report arrived, with the time in the queue.
  std::size_t wanted_ = 0;
  bool is_continuing_ = false;
  std::vector<std::shared_ptr<rocketmq::Wakeup>> waiting_;
};

boost::asio::awaitable<std::shared_ptr<const GroupReports>> LatestReports::read(std::string subject,
                                                                                rocketmq::ReportQuery query,
                                                                                ReportWait wait) {
  constexpr std::chrono::seconds kWaitMax{5};
  const ReportTime now = ReportTime::clock::now();
  const std::pair key(query.group, std::move(subject));
  sweep_before_insert(groups_, key, [now](const auto& old) { return old->is_unused(now); });
  std::shared_ptr<Group>& entry = groups_[key];
  if (!entry || entry->is_unused(now)) entry = std::make_shared<Group>(cluster_->reports());
  const std::shared_ptr<Group> group = entry;
  group->on_reading(std::move(query), wait, now);
  co_await group->wait(cluster_->io(), now + kWaitMax);
  co_return group;
}

}  // namespace gantry::lag
