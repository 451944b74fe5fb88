#include "lag/match_index.h"

#include <algorithm>
#include <cmath>

namespace gantry::lag {

void MatchIndex::set_backlog(std::int64_t begin, std::int64_t end) {
  if (begin < begin_ || end < end_) samples_.clear();
  end_ = end;
  if (begin < begin_ || begin >= scanned_to_ || end < scanned_to_) {
    matches_.clear();
    scanned_to_ = begin;
  }
  matches_.erase(matches_.begin(), std::ranges::lower_bound(matches_, begin));
  matches_.shrink_to_fit();
  begin_ = begin;
  drop_passed_samples();
}

void MatchIndex::drop_passed_samples() {
  std::erase_if(samples_, [this](const Sample& sample) { return sample.begin < scanned_to_; });
}

bool MatchIndex::add(std::int64_t begin, std::int64_t end, const std::vector<std::int64_t>& matches) {
  if (begin != scanned_to_ || end <= begin) return false;
  for (const std::int64_t offset : matches) {
    if (offset >= begin && offset < end && (matches_.empty() || offset > matches_.back())) matches_.push_back(offset);
  }
  scanned_to_ = end;
  drop_passed_samples();
  return true;
}

void MatchIndex::add_sample(std::int64_t begin, std::int64_t end, const std::vector<std::int64_t>& matches) {
  constexpr std::size_t kSamplesMax = 48;  // Then sampling starts again.
  if (samples_.size() >= kSamplesMax) samples_.clear();
  auto next = std::ranges::upper_bound(samples_, begin, {}, &Sample::begin);
  end = std::min(end, next == samples_.end() ? end_ : next->begin);
  if (end <= begin || begin < (next == samples_.begin() ? scanned_to_ : std::prev(next)->end)) return;
  const auto is_inside = [&](std::int64_t offset) { return offset >= begin && offset < end; };
  const Sample sample{begin, end, std::ranges::count_if(matches, is_inside), begin + kSampleSize >= end_};
  // A growing backlog needs only its latest end.
  if (sample.is_at_end && next != samples_.begin() && std::prev(next)->is_at_end) {
    const double usual = usual_share();
    if (share_of(sample, usual) == usual && share_of(*std::prev(next), usual) == usual) next = samples_.erase(next - 1);
  }
  samples_.insert(next, sample);
}

// The group's own messages collect at both ends of another tag's burst, so the ends do not stand for the rest.
MatchIndex::Sample MatchIndex::scanned_sample() const {
  const std::int64_t from = samples_.empty() ? begin_ : begin_ + ((scanned_to_ - begin_) / 2);
  return {from, scanned_to_, matches_.end() - std::ranges::lower_bound(matches_, from)};
}

// The mean of the samples, without those that stand out from it: one run of matches must not spread over a long burst.
double MatchIndex::usual_share() const {
  constexpr int kPasses = 3;
  std::optional<double> usual;
  for (int pass = 0; pass < kPasses; ++pass) {
    std::int64_t matches = 0, all = 0;
    const auto add_usual = [&](const Sample& sample) {
      if (sample.is_at_end || (usual && share_of(sample, *usual) != *usual)) return;
      matches += sample.matches;
      all += sample.end - sample.begin;
    };
    add_usual(scanned_sample());
    std::ranges::for_each(samples_, add_usual);
    if (all > 0) usual = static_cast<double>(matches) / static_cast<double>(all);
  }
  return usual.value_or(1);
}

// A sample's own share counts only if chance cannot explain it.
double MatchIndex::share_of(const Sample& sample, double usual) {
  const auto all = static_cast<double>(sample.end - sample.begin), matches = static_cast<double>(sample.matches);
  return std::abs(matches - (all * usual)) <= 1 + (3 * std::sqrt(all * usual * (1 - usual))) ? usual : matches / all;
}

std::vector<MatchIndex::Stretch> MatchIndex::unscanned(std::int64_t end) const {
  const double usual = usual_share();
  std::vector<Stretch> stretches;
  std::int64_t from = scanned_to_;
  double before = share_of(scanned_sample(), usual);
  for (const Sample& sample : samples_) {
    const double share = share_of(sample, usual);
    stretches.push_back({from, sample.begin, (before + share) / 2, std::abs(before - share)});
    const double exact = static_cast<double>(sample.matches) / static_cast<double>(sample.end - sample.begin);
    stretches.push_back({sample.begin, sample.end, exact, std::nullopt});
    from = sample.end;
    before = share;
  }
  stretches.push_back({from, std::max(from, end), before, 1});
  return stretches;
}

std::optional<std::int64_t> MatchIndex::next_sample() const {
  constexpr std::size_t kRefinedSamplesMax = 32;
  constexpr std::int64_t kStretchesMin = 8;
  const double tolerance = std::max(8.0, static_cast<double>(count(begin_, end_)) / 10);
  const auto length = [](const Stretch& one) { return one.doubt ? one.end - one.begin : 0; };
  const auto error = [&](const Stretch& one) { return one.doubt.value_or(0) * static_cast<double>(length(one)); };
  const auto middle = [&](const Stretch& one) {
    return one.begin + std::max<std::int64_t>(0, length(one) - kSampleSize) / 2;
  };
  const std::vector<Stretch> stretches = unscanned(end_);
  if (length(stretches.back()) > kSampleSize && error(stretches.back()) > tolerance) return end_ - kSampleSize;
  const auto worst = std::ranges::max_element(stretches.begin(), stretches.end() - 1, {}, error);
  if (!samples_.empty() && samples_.size() < kRefinedSamplesMax && error(*worst) > tolerance) return middle(*worst);
  const Stretch longest = std::ranges::max(stretches, {}, length);
  if (length(longest) > std::max(4 * kSampleSize, (end_ - begin_) / kStretchesMin)) return middle(longest);
  return std::nullopt;
}

std::int64_t MatchIndex::count(std::int64_t begin, std::int64_t end) const {
  if (end <= begin) return 0;
  const std::int64_t known = std::ranges::lower_bound(matches_, end) - std::ranges::lower_bound(matches_, begin);
  if (end <= scanned_to_) return known;
  double estimate = 0;
  for (const Stretch& stretch : unscanned(end)) {
    const std::int64_t overlap = std::min(end, stretch.end) - std::max(begin, stretch.begin);
    if (overlap > 0) estimate += stretch.share * static_cast<double>(overlap);
  }
  const std::int64_t all = end - std::max(begin, scanned_to_);
  return known + (estimate >= static_cast<double>(all) ? all : std::max<std::int64_t>(1, std::llround(estimate)));
}

std::optional<std::int64_t> MatchIndex::first_match() const {
  return matches_.empty() ? std::nullopt : std::optional(matches_.front());
}

}  // namespace gantry::lag
