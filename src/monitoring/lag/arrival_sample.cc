#include "lag/arrival_sample.h"

#include <algorithm>
#include <cmath>
#include <numbers>
#include <set>
#include <utility>

namespace gantry::lag {
namespace {

struct WeightedShare {
  double weight = 0, sum = 0, squares = 0, messages = 0, windows = 0;

  void add(double share, double its_weight, double its_messages) {
    weight += its_weight;
    sum += share * its_weight;
    squares += share * share * its_weight;
    messages += its_messages;
    ++windows;
  }
  double mean() const { return sum / weight; }
  // About two standard errors. Matches come in runs, so the windows can differ by more than their sizes explain.
  double margin() const {
    const double between = std::max(0.0, (squares / weight) - (mean() * mean())) / std::max(1.0, windows - 1);
    return (2 * std::sqrt(std::max(between, mean() * (1 - mean()) / messages))) + (3 / messages);
  }
};

}  // namespace

ArrivalSample::ArrivalSample(std::vector<NewMessages> ranges, std::size_t queues_max, std::int64_t messages_max,
                             std::size_t turn)
    : ranges_(std::move(ranges)), messages_max_(messages_max) {
  const auto longest = std::ranges::max_element(ranges_, {}, [](const auto& one) { return one.end - one.begin; });
  std::set<std::size_t> queues;
  if (longest != ranges_.end() && middle_of(*longest) > 0)
    queues.insert(static_cast<std::size_t>(longest - ranges_.begin()));
  for (std::size_t i = turn * queues_max; queues.size() < std::min(queues_max, ranges_.size()); ++i)
    queues.insert(i % ranges_.size());

  // The windows are spread evenly over the queues' middles, and fall between their earlier places each time.
  double place = std::fmod(static_cast<double>(turn) * std::numbers::phi, 1);
  const std::int64_t edge = messages_max_ / 4, inner = messages_max_ - (2 * edge);
  for (const std::size_t queue : queues) {
    const NewMessages& range = ranges_[queue];
    if (middle_of(range) == 0) {
      windows_.push_back({queue, range.begin, range.end});
      continue;
    }
    place = std::fmod(place + (1 / static_cast<double>(queues.size())), 1);
    const auto centre = static_cast<std::int64_t>(place * static_cast<double>(middle_of(range)));
    const std::int64_t from =
        range.begin + edge + std::clamp<std::int64_t>(centre - (inner / 2), 0, middle_of(range) - inner);
    windows_.push_back({queue, range.begin, range.begin + edge});
    windows_.push_back({queue, from, from + inner, true});
    windows_.push_back({queue, range.end - edge, range.end});
  }
}

std::int64_t ArrivalSample::middle_of(const NewMessages& range) const {
  const std::int64_t all = range.end - range.begin;
  return all <= messages_max_ ? 0 : all - (2 * (messages_max_ / 4));
}

std::vector<double> ArrivalSample::matches(std::optional<double> expected) const {
  WeightedShare ends, middles;
  std::vector<WeightedShare> own_ends(ranges_.size());
  for (const SampleWindow& window : windows_) {
    if (!window.share) continue;
    const auto size = static_cast<double>(window.end - window.begin);
    if (window.is_middle) {
      middles.add(*window.share, static_cast<double>(middle_of(ranges_[window.queue])), size);
    } else {
      ends.add(*window.share, size, size);
      own_ends[window.queue].add(*window.share, size, size);
    }
  }
  if (ends.windows == 0) return {};
  std::vector<double> matches(ranges_.size());
  double in_ends = 0, all_middles = 0;
  for (std::size_t i = 0; i < ranges_.size(); ++i) {
    const std::int64_t counted = ranges_[i].end - ranges_[i].begin - middle_of(ranges_[i]);
    matches[i] = (own_ends[i].windows > 0 ? own_ends[i] : ends).mean() * static_cast<double>(counted);
    in_ends += matches[i];
    all_middles += static_cast<double>(middle_of(ranges_[i]));
  }
  if (all_middles == 0) return matches;
  if (middles.windows == 0) return {};
  double share = middles.mean();
  if (expected)
    share = std::clamp((*expected - in_ends) / all_middles, share - middles.margin(), share + middles.margin());
  for (std::size_t i = 0; i < ranges_.size(); ++i)
    matches[i] += std::clamp(share, 0.0, 1.0) * static_cast<double>(middle_of(ranges_[i]));
  return matches;
}

}  // namespace gantry::lag
