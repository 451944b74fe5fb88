#include "up/scorecard.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/array.hpp>

#include "base/words.h"
#include "up/nullable.h"

namespace gantry::up {
namespace {

constexpr std::size_t kMomentsMax = 3'600;  // of the timeline, and of a queue's arrivals

std::string seconds_text(std::optional<double> seconds) {
  return seconds ? fmt::format("{:.0f}", *seconds) : "unknown";
}

}  // namespace

// Returns the queue's wait. A message counts from the first reading that has it.
double Scorecard::follow(double t_s, const Queue& queue) {
  const auto [entry, is_new] = queues_.try_emplace(queue.key);
  Arrivals& arrivals = entry->second;
  if (is_new) arrivals.judged = queue.consumed;
  for (auto* moments : {&arrivals.unjudged, &arrivals.waiting}) {
    if (moments->size() < kMomentsMax && (moments->empty() || moments->back().second < queue.produced))
      moments->emplace_back(t_s, queue.produced);
  }
  const auto judge_until = [&](std::int64_t offset, bool is_late) {
    const std::int64_t messages = std::max<std::int64_t>(0, offset - arrivals.judged);
    counted_ += messages;
    late_ += is_late ? messages : 0;
    arrivals.judged += messages;
  };
  judge_until(queue.consumed, false);
  for (; !arrivals.unjudged.empty() && t_s - arrivals.unjudged.front().first > target_s_; arrivals.unjudged.pop_front())
    judge_until(arrivals.unjudged.front().second, true);
  while (!arrivals.waiting.empty() && arrivals.waiting.front().second <= queue.consumed) arrivals.waiting.pop_front();
  return arrivals.waiting.empty() ? 0 : t_s - arrivals.waiting.front().first;
}

std::optional<std::string> Scorecard::add(const Reading& reading) {
  Moment now{reading.t_s, reading.replicas, std::nullopt};
  for (const Queue& queue : reading.queues.value_or(std::vector<Queue>()))
    now.wait_s = std::max(now.wait_s.value_or(0), follow(reading.t_s, queue));
  longest_wait_s_ = std::max(longest_wait_s_, now.wait_s);
  const Moment before = last_.value_or(now);
  replica_seconds_ += before.replicas * (now.t_s - before.t_s);
  last_ = now;
  if (timeline_.size() < kMomentsMax) timeline_.push_back(now);
  if (before.replicas != now.replicas)
    return fmt::format("{} goes from {} to {}. {}", name_, before.replicas, plural(now.replicas, "replica"),
                       reading.reason);
  if (!reading.pause_s || std::exchange(pause_s_, reading.pause_s) == reading.pause_s) return std::nullopt;
  return fmt::format("{}: a change of size pauses its partitions for {:.0f} s", name_, *pause_s_);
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
  return fmt::format("{}: longest wait {}{}, {}, {:.0f} replica-seconds", name_, seconds_text(longest_wait_s_),
                     longest_wait_s_ ? " s" : "",
                     share ? fmt::format("{:.1f} % over {:g} s", 100 * *share, target_s_) : "no message was counted",
                     replica_seconds_);
}

boost::json::object Scorecard::to_json(bool with_timeline) const {
  const Moment now = last_.value_or(Moment());
  boost::json::object card{{"name", name_},
                           {"target_s", target_s_},
                           {"replicas", now.replicas},
                           {"wait_s", nullable(now.wait_s)},
                           {"longest_wait_s", nullable(longest_wait_s_)},
                           {"late_ratio", nullable(late_share())},
                           {"replica_seconds", replica_seconds_}};
  if (!with_timeline) return card;
  boost::json::array timeline;
  for (const Moment& one : timeline_)
    timeline.push_back({{"t_s", one.t_s}, {"replicas", one.replicas}, {"wait_s", nullable(one.wait_s)}});
  card["timeline"] = std::move(timeline);
  return card;
}

}  // namespace gantry::up
