// A workload's real size beside the size that a ScaledObject would give it, summed over time. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace gantry::scaler {

class SizeComparison {
 public:
  static constexpr double kGapSecondsMax = 120;  // a longer time between two samples is not counted

  struct Sample {
    double at_s = 0;
    std::optional<std::int32_t> real;  // empty: unknown, like the next two
    std::optional<std::int32_t> chosen;
    std::optional<double> wait_s;
    bool missed = false;  // a delay target is, at the real size
  };

  // Times must not decrease. Time counts only while both sizes are known.
  void add(const Sample& sample);

  const Sample& last() const { return last_; }
  double seconds() const { return seconds_; }
  double real_replica_seconds() const { return real_replica_seconds_; }
  double chosen_replica_seconds() const { return chosen_replica_seconds_; }

  // One or two sentences, for the dashboard and `gantry explain`.
  std::string summary() const;

 private:
  Sample last_;
  double seconds_ = 0;
  double real_replica_seconds_ = 0;
  double chosen_replica_seconds_ = 0;
  double missed_seconds_ = 0;
  std::optional<double> longest_wait_s_;
};

}  // namespace gantry::scaler
