// The offsets in one queue whose messages match a filter, as far as the queue has been scanned. Stored messages never
// change, so each is scanned once. Samples from all over the rest give an estimate until then. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

namespace gantry::lag {

class MatchIndex {
 public:
  static constexpr std::int64_t kSampleSize = 256;

  // Sets the backlog to [begin, end) and drops what was consumed. Starts again after an offset reset or a truncation.
  void set_backlog(std::int64_t begin, std::int64_t end);
  // Records a scan of [begin, end). Returns false, and ignores it, unless it continues at scanned_to().
  bool add(std::int64_t begin, std::int64_t end, const std::vector<std::int64_t>& matches);

  // Where a sample would improve the estimate most: at the end, where the share of matches changes, or in a long stretch
  // without one. Empty if the estimate is good enough.
  std::optional<std::int64_t> next_sample() const;
  void add_sample(std::int64_t begin, std::int64_t end, const std::vector<std::int64_t>& matches);

  // The matches in [begin, end). Exact up to scanned_to(). The rest is extrapolated, and counts as at least 1.
  std::int64_t count(std::int64_t begin, std::int64_t end) const;
  std::optional<std::int64_t> first_match() const;
  std::int64_t scanned_to() const { return scanned_to_; }
  std::size_t size() const { return matches_.size(); }

 private:
  struct Sample {
    std::int64_t begin = 0, end = 0, matches = 0;
    bool is_at_end = false;  // Of the backlog, when it was taken.
  };
  struct Stretch {
    std::int64_t begin = 0, end = 0;
    double share = 0;
    std::optional<double> doubt;  // By how much the shares on its two sides differ. Empty for a sample.
  };

  void drop_passed_samples();
  Sample scanned_sample() const;
  double usual_share() const;
  static double share_of(const Sample& sample, double usual);
  std::vector<Stretch> unscanned(std::int64_t end) const;

  std::vector<Sample> samples_;  // Ascending and apart, within [scanned_to_, end_).
  std::int64_t begin_ = 0;
  std::int64_t end_ = 0;
  std::int64_t scanned_to_ = 0;
  std::vector<std::int64_t> matches_;  // Ascending, within [begin_, scanned_to_).
};

}  // namespace gantry::lag
