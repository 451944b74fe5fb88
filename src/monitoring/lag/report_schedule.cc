#include "lag/report_schedule.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "queueing/member_id.h"

namespace gantry::lag {

std::size_t ReportBudget::take_round(std::int64_t now_ms) {
  constexpr double kMeanSeconds = 60;
  const double elapsed_s = static_cast<double>(now_ms - std::exchange(updated_ms_, now_ms)) / 1'000;
  rounds_per_second_ = (rounds_per_second_ * std::exp(-elapsed_s / kMeanSeconds)) + (1 / kMeanSeconds);
  return std::clamp(static_cast<std::size_t>(kRequestsPerSecond / rounds_per_second_), kSampleMin, kSampleMax);
}

// Whether a message that was there at least one interval ago is still uncommitted.
bool ReportSchedule::has_old_lag(const LagReading& reading, std::int64_t now_ms) {
  EndOffsets& ends = ends_[reading.topic];
  if (!ends.offsets.empty() && now_ms - ends.at_ms < kIntervalMs) return false;
  ends.at_ms = now_ms;
  ends.offsets.resize(reading.queues.size());
  bool found = false;
  for (std::size_t i = 0; i < reading.queues.size(); ++i) {
    const QueueReading& queue = reading.queues[i];
    const std::int64_t end = queue.broker_offset.value_or(0), before = std::exchange(ends.offsets[i], end);
    found = found || (before > 0 && queue.lag > end - before);
  }
  return found;
}

std::vector<std::string> ReportSchedule::take_due(const LagReading& reading, const Members& members,
                                                  std::int64_t now_ms, ReportBudget& budget,
                                                  std::optional<std::size_t> count) {
  std::erase_if(members_, [&](const auto& entry) { return !std::ranges::binary_search(members, entry.first); });
  const bool takes_many = has_old_lag(reading, now_ms) && !count;
  if (now_ms < denied_until_ms_ || (!takes_many && now_ms < next_round_ms_)) return {};
  std::vector<std::pair<const std::string, Member>*> due;
  for (const std::string& id : members) {
    if (queueing::is_proxy_member(id)) continue;  // gRPC consumers do not state their threads.
    auto& entry = *members_.try_emplace(id).first;
    if (!entry.second.is_in_flight && entry.second.due_ms <= now_ms) due.push_back(&entry);
  }
  std::ranges::stable_sort(due, {}, [](const auto* entry) { return entry->second.due_ms; });
  due.resize(std::min(due.size(), takes_many && !due.empty() ? budget.take_round(now_ms) : count.value_or(1)));
  std::vector<std::string> ids;
  for (auto* entry : due) {
    entry->second.is_in_flight = true;
    entry->second.due_ms = next_round_ms_ = now_ms + kIntervalMs;
    ids.push_back(entry->first);
  }
  return ids;
}

void ReportSchedule::on_response(const std::string& member, std::shared_ptr<const ConsumerReport> report,
                                 std::int64_t now_ms) {
  denied_.clear();
  const auto found = members_.find(member);
  if (found == members_.end()) return;
  found->second.is_in_flight = false;
  if (!report) found->second.due_ms = now_ms + kRetryMs;
  found->second.report = std::move(report);
}

void ReportSchedule::on_withheld(const std::string& member) {
  if (const auto found = members_.find(member); found != members_.end()) found->second.is_in_flight = false;
}

void ReportSchedule::on_denied(const std::string& member, std::string reason, std::int64_t now_ms) {
  on_response(member, nullptr, now_ms);
  denied_ = std::move(reason);
  denied_until_ms_ = now_ms + kRetryMs;
}

std::shared_ptr<const ConsumerReports> ReportSchedule::reports() const {
  auto all = std::make_shared<ConsumerReports>();
  all->denied = denied_;
  for (const auto& [id, member] : members_) {
    if (member.report) all->members.push_back(member.report);
  }
  return all;
}

}  // namespace gantry::lag
