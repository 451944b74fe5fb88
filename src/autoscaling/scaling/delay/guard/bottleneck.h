// Checks that a scale-out paid: that a group which stayed busy consumed more afterwards.
//
// If it did not, the replicas share a limit such as a database, and more of them only cost money or slow it down. The
// detector compares measured throughputs at different sizes, whoever chose them.
//
//   State    The group may have                    It begins when
//   free     any size                              The backlog has gone.
//   testing  one step more than its measured size  Its replicas have become slow, or a new scaler finds it late.
//   limited  what its throughput keeps busy        A scale-out did not pay.
//   probing  one step more than its limit          The limit has held for the probe interval.
#pragma once

#include <cstdint>
#include <optional>

namespace gantry::scaling {

inline constexpr double kSlowShare = 0.8;  // of the throughput that a replica had before

struct Throughput {
  int32_t replicas = 0;   // that have a partition
  double rate = 0;        // messages per second
  double handling_s = 0;  // as the members report it; 0: unknown

  double per_replica() const { return rate / replicas; }
};

struct Bottleneck {
  int32_t replicas_max = 0;
  std::optional<Throughput> tried{};  // the size that did not pay; empty while testing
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
  };
  struct Reading {
    double at_s = 0;
    int32_t replicas = 0;           // that have a partition
    bool is_busy = false;           // most partitions have a backlog
    std::optional<bool> is_late{};  // empty: not known yet
    double arrival_rate = 0;
    std::optional<Measurement> measured{};
    double handling_s = 0;
    bool has_slow_handlers = false;  // a message takes a good part of a window
  };

  explicit BottleneckDetector(double probe_interval_s) : probe_interval_s_(probe_interval_s) {}

  // Empty if the group may grow freely. Times must not decrease.
  std::optional<Bottleneck> update(const Reading& reading);

 private:
  struct Limit {
    Throughput tried;
    double found_s = 0;
    std::optional<int32_t> probe{};
  };

  void measure(const Reading& reading, const Measurement& measured);
  void compare(const Reading& reading, const Measurement& measured);
  Bottleneck limit_at(double now_s);

  double probe_interval_s_;
  std::optional<Throughput> last_;     // the last measurement
  std::optional<Throughput> calm_;     // the last one without a backlog
  std::optional<Throughput> settled_;  // the last one of the busy group
  std::optional<Throughput> base_;     // the same at an earlier size, while the verdict on the change is open
  std::optional<Limit> limit_;
  double best_ = 0;  // for one replica
  std::optional<Reading> first_;
  bool was_on_time_ = false;
  bool is_testing_ = false;
  bool has_paid_ = false;
  bool awaits_verdict_ = false;
  double busy_s_ = 0;  // these three are the times of the last such reading
  double resized_s_ = 0;
  double measured_s_ = 0;
};

}  // namespace gantry::scaling
