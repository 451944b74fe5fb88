#include "lag/held_count.h"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

namespace gantry::lag {
namespace {

// A broker drops a frozen consumer sooner, and a Java consumer cannot keep a message invisible for longer.
constexpr std::chrono::minutes kReportAwaitedFor{5};

// Empty if the report does not state held messages.
std::optional<queueing::HeldMessages> held_in(const wire::ConsumerRunningInfo& info, const std::string& topic) {
  std::optional<queueing::HeldMessages> held;
  if (const auto text = info.properties.find(queueing::kHeldField); text != info.properties.end()) {
    held = queueing::decode_held(text->second);
  } else if (!info.mq_pop_table.empty()) {
    held.emplace();
    for (const auto& [queue, state] : info.mq_pop_table) (*held)[queue].unordered = std::max(state.wait_ack_count, 0);
  }
  const auto is_left_out = [&](const auto& entry) {
    return entry.first.topic != topic || entry.second == queueing::HeldInQueue();
  };
  if (held) std::erase_if(*held, is_left_out);
  return held;
}

class HeldCount {
 public:
  HeldCount(const GroupReports& reports, Deliveries& deliveries, ReportTime now)
      : reports_(reports), deliveries_(deliveries), now_(now) {
    has_reporters_ =
        std::ranges::any_of(reports.members, [](const auto& one) { return one.second.report.has_value(); });
  }

  void add(const MemberState& member, const std::string& topic) {
    const auto stated = member.report ? held_in(*member.report->info, topic) : std::nullopt;
    if (member.report && !stated) {
      ++held_.uncounted;
    } else if (reports_.has_recent_report(member, now_)) {
      ++held_.counted;
      held_.outdated += member.failure ? 1 : 0;
      for (const auto& [queue, in] : *stated) held_.queues[queue].add(in);
      report_times_.push_back(member.report->requested_at);
    } else {
      auto empty_at = member.absent_at;
      if (stated) empty_at = stated->empty() ? std::optional(member.report->requested_at) : std::nullopt;
      const bool seems_empty = empty_at && deliveries_.since(*empty_at) == 0;
      if (seems_empty && deliveries_.has_unmeasured_since(*empty_at)) return unmeasured_.push_back(&member);
      add_without_report(member, seems_empty);
    }
  }

  Held finish(const std::string& group) {
    constexpr std::int64_t kSampleMin = 4;
    const bool are_others_empty = held_.counted > 0 && held_.messages() == 0;
    for (const MemberState* member : unmeasured_) add_without_report(*member, are_others_empty);
    // A group that is too large for one round is extrapolated, once the rounds have had their time.
    const std::int64_t sample = held_.counted + held_.uncounted;
    const bool is_large = sample >= kSampleMin && now_ - reports_.first_read_at >= GroupReports::kReportKeptFor;
    const bool is_too_early = queued_ > sample || (is_first_round_ && held_.uncounted == 0 && held_.messages() == 0);
    if (failed_ > 0 || (is_too_early && !is_large)) {
      held_.gap = gap(group);
      return std::move(held_);
    }
    (held_.counted == 0 ? held_.uncounted : held_.missing) += queued_;
    if (held_.counted == 0) return std::move(held_);
    held_.queued = queued_;
    if (report_times_.empty()) report_times_.push_back(now_);
    std::ranges::sort(report_times_);
    // A large group's round can span several readings, so its newer reports must suffice to show the usual rate.
    deliveries_.confirm(held_.messages() + guess_missing(held_), report_times_[report_times_.size() / 4]);
    held_.delivered_since = deliveries_.since(report_times_.front()).value_or(0);
    held_.unusual_since = deliveries_.unusual_since(report_times_.front());
    return std::move(held_);
  }

 private:
  bool can_never_report(const rocketmq::NoReport& failure) const {
    using enum rocketmq::NoReport::Cause;
    if (failure.cause == denied) return is_idle();
    return failure.cause == switched_off || failure.cause == pulls || failure.cause == unsupported ||
           failure.cause == failed;
  }

  // Whatever was delivered earlier has been acknowledged, or is waiting at the broker again.
  bool is_idle() const { return deliveries_.since(now_ - kReportAwaitedFor) == 0; }

  bool is_overdue(const MemberState& member) const {
    const auto has_passed = [&](ReportTime since) { return now_ - since >= kReportAwaitedFor; };
    if (member.failure && has_passed(member.failing_since)) return true;
    if (member.report || !reports_.silent_since || !has_passed(*reports_.silent_since)) return false;
    return member.failure || !has_reporters_;
  }

  void add_without_report(const MemberState& member, bool holds_nothing) {
    const bool is_denied = member.failure && member.failure->cause == rocketmq::NoReport::Cause::denied;
    if (member.failure && can_never_report(*member.failure)) {
      ++held_.uncounted;
    } else if (holds_nothing) {
      ++held_.counted;
    } else if (!is_denied && is_overdue(member)) {
      ++(has_reporters_ && !is_idle() ? held_.missing : held_.uncounted);
    } else if (!member.failure) {
      ++queued_;
      is_first_round_ = is_first_round_ || (!member.absent_at && !member.report);
    } else {
      ++failed_;
      if (failure_ == nullptr || is_denied) failure_ = &*member.failure;
    }
  }

  Gap gap(const std::string& group) const {
    if (failure_ != nullptr && failure_->cause == rocketmq::NoReport::Cause::denied) {
      return {Gap::Kind::permission,
              fmt::format("counting the messages that POP consumers hold needs the permission Get on {} ({})",
                          failure_->resource.empty() ? "Group:" + group : failure_->resource, failure_->message)};
    }
    return {Gap::Kind::reports, fmt::format("{} of {} POP consumers have not reported the messages that they hold ({})",
                                            failed_ + queued_, reports_.members.size(),
                                            failure_ == nullptr ? "their reports are requested" : failure_->message)};
  }

  const GroupReports& reports_;
  Deliveries& deliveries_;
  ReportTime now_;
  std::vector<ReportTime> report_times_;
  Held held_;
  std::int64_t queued_ = 0, failed_ = 0;  // Members without a usable report.
  bool is_first_round_ = false;           // A member of the first reading has not had its turn.
  bool has_reporters_ = false;            // Without any report, there is nothing to extrapolate from.
  const rocketmq::NoReport* failure_ = nullptr;
  // Members that were empty before deliveries which may all have been other groups' messages. The others show which.
  std::vector<const MemberState*> unmeasured_;
};

}  // namespace

Held count_held(const std::string& topic, const std::string& group, const GroupReports& reports, Deliveries& deliveries,
                ReportTime now) {
  HeldCount count(reports, deliveries, now);
  for (const auto& [id, member] : reports.members) count.add(member, topic);
  return count.finish(group);
}

}  // namespace gantry::lag
