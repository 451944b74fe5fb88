// Notices when more replicas bring no more throughput, as when they all wait for one database.
//
// It compares the throughput of a saturated group at different sizes, whoever chose them. Several scaler replicas
// therefore learn from each other's probes.
#pragma once

#include <cstdint>
#include <optional>

namespace gantry::scaling {

// Of a group that never ran out of messages.
struct Throughput {
  int32_t replicas = 0;  // that have a partition
  double rate = 0;       // messages per second

  double per_replica() const { return rate / replicas; }
};

struct Bottleneck {
  Throughput tried;             // the size that did not pay off
  int32_t useful_replicas = 0;  // reach the same throughput
  int64_t probe_in_ms = 0;      // 0: a probe is running

  int32_t replicas_max() const { return probe_in_ms > 0 ? useful_replicas : 2 * useful_replicas; }
};

class BottleneckDetector {
 public:
  struct Reading {
    int64_t at_ms = 0;
    bool saturated = false;                // nearly every partition is behind
    std::optional<Throughput> throughput;  // once the saturation has lasted long enough
    bool lag_grows = false;
    double learned_capacity = 0;  // per replica; may be a lower bound
  };

  // `capacity` is the configured throughput of one replica, or 0.
  BottleneckDetector(double capacity, int64_t probe_interval_ms)
      : capacity_(capacity), probe_interval_ms_(probe_interval_ms) {}

  std::optional<Bottleneck> update(const Reading& reading);

 private:
  void look_for_limit(const Throughput& now, const Reading& reading);
  void check_limit(const Throughput& now, int64_t now_ms);
  void set_limit(const Throughput& tried, double per_replica, int64_t now_ms);

  double capacity_;  // the best that one replica is known to do
  int64_t probe_interval_ms_;
  std::optional<Throughput> base_;   // what larger sizes are compared with; under a limit, the useful size
  std::optional<Throughput> tried_;  // present under a limit
  int64_t base_since_ms_ = 0;
  int64_t probe_at_ms_ = 0;
  int64_t saturated_ms_ = 0;
};

}  // namespace gantry::scaling
