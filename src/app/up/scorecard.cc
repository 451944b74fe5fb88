#include "up/scorecard.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/array.hpp>

#include "base/json_members.h"
#include "base/words.h"

namespace gantry::up {
namespace {

constexpr std::size_t kMomentsMax = 3'600;  // of the timeline, the changes, and a queue's arrivals
constexpr double kRebalanceWithinS = 45;  // A new replica has started by then, and the group has noticed a stopped one.
constexpr double kSlowShare = 0.8;        // of the rate before a change
constexpr std::size_t kRateReadings = 10;
constexpr double kPauseMinS = 1.5;  // A shorter one is only the time between two readings.

std::string seconds_text(std::optional<double> seconds) {
  return seconds ? fmt::format("{:.0f}", *seconds) : "unknown";
}

}  // namespace

// Returns the queue's wait. A message counts from the first reading that has it.
double Scorecard::follow(double t_s, const Queue& queue) {
  const auto [entry, is_new] = queues_.try_emplace(queue.key);
  Arrivals& arrivals = entry->second;
  if (is_new) arrivals.judged = queue.consumed;
  arrivals.is_stalled = std::exchange(arrivals.consumed, queue.consumed) == queue.consumed && !arrivals.waiting.empty();
  for (auto* moments : {&arrivals.unjudged, &arrivals.waiting}) {
    if (moments->size() < kMomentsMax && (moments->empty() || moments->back().second < queue.produced))
      moments->emplace_back(t_s, queue.produced);
  }
  const auto judge_until = [&](std::int64_t offset, bool is_late) {
    const std::int64_t messages = std::max<std::int64_t>(0, offset - arrivals.judged);
    counted_ += messages;
    late_ += is_late ? messages : 0;
    late_by_commit_ += is_late && !queue.started ? messages : 0;
    arrivals.judged += messages;
  };
  judge_until(queue.consumed, false);
  // A start is an estimate that a later report can correct, so it counts only once the message is due.
  const std::int64_t started = queue.started.value_or(queue.consumed);
  has_seen_starts_ = has_seen_starts_ || queue.started.has_value();
  while (!arrivals.unjudged.empty() && t_s - arrivals.unjudged.front().first > target_s_) {
    const std::int64_t due = arrivals.unjudged.front().second;
    judge_until(std::min(due, started), false);
    judge_until(due, true);
    arrivals.unjudged.pop_front();
  }
  while (!arrivals.waiting.empty() && arrivals.waiting.front().second <= queue.consumed) arrivals.waiting.pop_front();
  const auto oldest = std::ranges::find_if(arrivals.waiting, [&](const auto& one) { return one.second > started; });
  return oldest == arrivals.waiting.end() ? 0 : t_s - oldest->first;
}

void Scorecard::count_consumed(double t_s) {
  std::int64_t total = 0;
  for (const auto& [key, arrivals] : queues_) total += arrivals.consumed;
  consumed_.emplace_back(t_s, total);
  if (consumed_.size() > kRateReadings) consumed_.pop_front();
}

std::optional<double> Scorecard::rate_since(std::size_t index) const {
  if (index >= consumed_.size() || consumed_[index].first == consumed_.back().first) return std::nullopt;
  return static_cast<double>(consumed_.back().second - consumed_[index].second) /
         (consumed_.back().first - consumed_[index].first);
}

// Returns a sentence when the measurement of the last change ends, if that change had a pause.
std::optional<std::string> Scorecard::measure_pause(const Reading& reading, bool is_superseded) {
  if (!measured_) return std::nullopt;
  if (reading.queues && measured_->rate_before) {
    const bool is_stalled = std::ranges::any_of(queues_, [](const auto& entry) { return entry.second.is_stalled; });
    if (!is_stalled || rate_since(consumed_.size() - 2) >= kSlowShare * *measured_->rate_before)
      measured_->working_s = reading.t_s;
    measured_->pause_s = std::max(measured_->pause_s.value_or(0), reading.t_s - measured_->working_s);
  }
  longest_pause_s_ = std::max(longest_pause_s_, measured_->pause_s);
  const bool is_settled = measured_->working_s - measured_->t_s >= kRebalanceWithinS;
  if (!is_settled && !is_superseded) return std::nullopt;
  const Change change = *measured_;
  measured_.reset();
  if (changes_.size() < kMomentsMax) changes_.push_back(change);
  if (change.pause_s.value_or(0) < kPauseMinS) return std::nullopt;
  return fmt::format("{}: the change from {} to {} paused it for {} s.", name_, change.from,
                     plural(change.to, "replica"), seconds_text(change.pause_s));
}

// The HPA follows a request after its window, when the trigger may ask for another size or have another reason.
std::string Scorecard::reason_for_change(const Reading& reading) const {
  if (const auto found = reasons_.find(reading.replicas); found != reasons_.end()) return found->second;
  if (reading.requested.value_or(reading.replicas) == reading.replicas) return reading.reason;
  return reading.reason + " The HPA also applies its bounds, its windows and other triggers.";
}

std::vector<std::string> Scorecard::add(const Reading& reading) {
  Moment now{reading.t_s, reading.replicas, std::nullopt};
  const bool was_explained = late_by_commit_ > 0;
  for (const Queue& queue : reading.queues.value_or(std::vector<Queue>()))
    now.wait_s = std::max(now.wait_s.value_or(0), follow(reading.t_s, queue));
  longest_wait_s_ = std::max(longest_wait_s_, now.wait_s);
  const Moment before = last_.value_or(now);
  replica_seconds_ += before.replicas * (now.t_s - before.t_s);
  last_ = now;
  if (timeline_.size() < kMomentsMax) timeline_.push_back(now);
  if (reading.queues) count_consumed(reading.t_s);
  std::vector<std::string> news;
  if (late_by_commit_ > 0 && !was_explained)
    news.push_back(name_ + ": only its committed offsets are known, so its waits include the handling time.");
  if (auto pause = measure_pause(reading, before.replicas != now.replicas)) news.push_back(std::move(*pause));
  if (before.replicas == now.replicas) {
    if (reading.requested && reasons_.size() < kMomentsMax) reasons_[*reading.requested] = reading.reason;
    return news;
  }
  ++change_count_;
  measured_ = Change{now.t_s, before.replicas, now.replicas, rate_since(0), now.t_s};
  news.push_back(fmt::format("{} goes from {} to {}. {}", name_, before.replicas, plural(now.replicas, "replica"),
                             reason_for_change(reading)));
  // Only the requests for still fewer replicas can be waiting in the HPA's window.
  std::erase_if(reasons_, [&](const auto& one) { return one.first >= now.replicas || now.replicas > before.replicas; });
  return news;
}

std::optional<double> Scorecard::late_share() const {
  if (counted_ == 0) return std::nullopt;
  return static_cast<double>(late_) / static_cast<double>(counted_);
}

std::string Scorecard::status() const {
  const Moment now = last_.value_or(Moment());
  return fmt::format("{}: wait {} of {:g} s, {}", name_, seconds_text(now.wait_s), target_s_,
                     plural(now.replicas, "replica"));
}

std::string Scorecard::summary() const {
  const auto share = late_share();
  std::string text =
      fmt::format("{}: longest wait {}{}, {}, {:.0f} replica-seconds", name_, seconds_text(longest_wait_s_),
                  longest_wait_s_ ? " s" : "",
                  share ? fmt::format("{:.1f} % over {:g} s", 100 * *share, target_s_) : "no message was counted",
                  replica_seconds_);
  if (change_count_ > 0) text += fmt::format(", {} of size", plural(change_count_, "change"));
  if (longest_pause_s_) text += fmt::format(", longest pause {} s", seconds_text(longest_pause_s_));
  if (share && includes_handling()) text += "; the waits include the handling time";
  return text;
}

boost::json::object Scorecard::to_json(bool with_timeline) const {
  const Moment now = last_.value_or(Moment());
  boost::json::object card{{"name", name_},
                           {"target_s", target_s_},
                           {"replicas", now.replicas},
                           {"wait_s", or_null(now.wait_s)},
                           {"longest_wait_s", or_null(longest_wait_s_)},
                           {"late_ratio", or_null(late_share())},
                           {"replica_seconds", replica_seconds_},
                           {"change_count", change_count_},
                           {"longest_pause_s", or_null(longest_pause_s_)},
                           {"includes_handling", includes_handling()}};
  if (!with_timeline) return card;
  boost::json::array timeline;
  for (const Moment& one : timeline_)
    timeline.push_back({{"t_s", one.t_s}, {"replicas", one.replicas}, {"wait_s", or_null(one.wait_s)}});
  card["timeline"] = std::move(timeline);
  boost::json::array changes;
  const auto add_change = [&](const Change& one) {
    changes.push_back({{"t_s", one.t_s}, {"from", one.from}, {"to", one.to}, {"pause_s", or_null(one.pause_s)}});
  };
  std::ranges::for_each(changes_, add_change);
  if (measured_) add_change(*measured_);
  card["changes"] = std::move(changes);
  return card;
}

}  // namespace gantry::up
