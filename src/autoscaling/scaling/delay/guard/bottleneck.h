// Checks that a scale-out paid: that a group which stayed busy consumed more afterwards.
//
// If it did not, the replicas share a limit such as a database, and more of them only cost money or slow it down. The
// detector compares measured throughputs at different sizes, whoever chose them. bottleneck_state.h lists its phases.
#pragma once

#include "scaling/delay/guard/bottleneck_state.h"

namespace gantry::scaling {

inline constexpr double kSuggestionKeptSeconds = 86'400;

struct Bottleneck {
  int32_t replicas_max = 0;
  std::optional<Throughput> tried{};  // the size that did not pay; empty without a limit
  int32_t useful_replicas = 0;        // reach the same throughput
  double probe_in_s = 0;
};

class BottleneckDetector {
 public:
  // The throughput since the members last changed.
  struct Measurement {
    double recent_rate = 0;  // in the last window
    double rate = 0;         // in up to three windows
    bool is_long = false;    // `rate` covers more than one window
    bool had_work = true;    // otherwise the rates show a lack of messages, and not the replicas' speed
  };
  struct Reading {
    double at_s = 0;
    int32_t replicas = 0;           // that have a partition
    bool is_busy = false;           // most replicas have a backlog
    std::optional<bool> is_late{};  // empty: not known yet
    double arrival_rate = 0;
    std::optional<Measurement> measured{};
    double handling_s = 0;
    bool is_replacing = false;  // as in a rolling update
    bool has_new_pods = false;  // that update is complete
    bool is_strained = false;   // A backlog has shown the capacity, and lasts. It can be too small to count as busy.
  };

  explicit BottleneckDetector(double probe_interval_s) : probe_interval_s_(probe_interval_s) {}

  // Empty if the group may grow freely. Times must not decrease.
  std::optional<Bottleneck> update(const Reading& reading);

  const BottleneckState& state() const { return state_; }
  // Continues from another detector's state, whose times must be on this one's clock.
  void restore(const BottleneckState& state, double now_s);

 private:
  void measure(const Reading& reading, const Measurement& measured);
  void judge_step(const Reading& reading, const Measurement& measured);
  void advance(const Reading& reading);

  // The transitions.
  void enter(GuardPhase phase, double now_s);
  void on_caught_up(double now_s);
  void on_slowed_down(double now_s);
  void on_pods_replaced();
  void on_new_pods(double now_s);
  void on_step_paid(const Throughput& reached, double now_s);
  void on_step_failed(const Throughput& reached, double now_s);
  void on_returned(double now_s);
  void on_probe_due(double now_s);

  int32_t useful_replicas() const;
  bool has_returned() const;
  bool is_above_limit(const Reading& reading) const;
  void note_limit_rate();
  std::optional<Bottleneck> first_step(double now_s) const;
  std::optional<Bottleneck> next_step(const Reading& reading) const;
  Bottleneck limit(double now_s) const;

  double probe_interval_s_;
  BottleneckState state_;
  std::optional<Reading> first_;
  double busy_s_ = 0;  // these two are the times of the last such reading
  double measured_s_ = 0;
  std::optional<Throughput> strained_;  // of the size at which the group became strained, while it is not yet busy
  double limit_rate_ = 0;               // the most that the group consumed at the limit, until it had settled there
};

}  // namespace gantry::scaling
