// What a delay target knows about its workload, and what it reports about the messages' wait.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace gantry::scaling {

// The scale target, as Kubernetes or `gantry up` sees it.
struct WorkloadSize {
  int32_t desired = 0;                      // spec.replicas
  std::optional<int32_t> ready;             // running and ready, without those that are terminating
  std::optional<int32_t> max;               // the autoscaler's maximum
  std::vector<std::string> metrics_urls{};  // of the running replicas, where they are known

  bool operator==(const WorkloadSize&) const = default;
};

// Why messages wait longer than the target.
enum class MissCause {
  none,
  not_consuming,      // no partition advances
  blocked_partition,  // some partitions do not advance
  pods_not_starting,  // replicas were requested, but have not joined the group
  slow_partition,     // a few partitions are behind, and more replicas would not relieve them
  at_maximum,         // the group needs more replicas than it may have, or than it has partitions
  bottleneck,         // a scale-out did not raise the throughput
  ordered_queues,     // an orderly listener already has a thread for each queue
  retry_queue,        // retries occupy the one member that holds the retry queue
  warming_up,         // members wait for their state before they take partitions
  catching_up,        // the group is scaling out, or consuming a backlog
};

// The enumerator's name, for labels and JSON.
std::string_view to_string(MissCause cause);

struct DelayStatus {
  double target_s = 0;
  std::optional<double> wait_s;      // of the oldest message that is not consumed; empty: unknown
  std::optional<double> late_share;  // 0 to 1, of the messages of the last five minutes; empty: unknown
  bool missed = false;               // does not flap: a miss starts and ends only after several readings
  MissCause cause = MissCause::none;
  std::string cause_text;             // a phrase such as "queue broker-a:5 is blocked"; empty without a miss
  std::string member_warning;         // set while the members and the workload's replicas have disagreed for long
  std::string summary{};              // the state and its reason, in one plain sentence
  std::optional<double> capacity{};   // messages a second that one replica handles; empty: neither known nor reported
  std::optional<double> startup_s{};  // measured time from a scale-out until the new replicas have work
  std::optional<double> pause_s{};    // measured time for which partitions stop at a change of size
  int32_t requested = 0;              // replicas
  std::string request_text{};         // that size and its reason, in one sentence

  bool operator==(const DelayStatus&) const = default;
};

}  // namespace gantry::scaling
