// Measures the running replicas: CPU and memory from /proc, and each one's Prometheus endpoint. It stands in for
// metrics-server and a custom metrics adapter. Lives on the thread of its io_context.
#pragma once

#include "net/scope.h"
#include "up/inputs.h"
#include "up/report.h"
#include "workload/deployment.h"

namespace gantry::up {

class ReplicaMonitor {
 public:
  // A sample lists no more replicas than this, which bounds the history. Scaling uses all of them.
  static constexpr std::size_t kInstancesMax = 32;

  // `workloads` must outlive the monitor.
  ReplicaMonitor(boost::asio::io_context& io, const std::vector<std::unique_ptr<workload::Deployment>>& workloads)
      : workloads_(workloads), scope_(io) {}

  void start();
  void stop() { scope_.cancel(); }  // Join the scope before the monitor is destroyed.

  // The average over the replicas of `target` that have a value. `input` is of kind resource or scraped.
  scaling::TriggerReading read(const workload::Deployment& target, const Input& input) const;

  // Sets instances and records_lag, and sets rebalance if a replica has counted one since the last call.
  void add_to(Sample& sample);

 private:
  struct Instance;

  void measure();
  static boost::asio::awaitable<void> scrape_once(std::shared_ptr<Instance> instance);

  const std::vector<std::unique_ptr<workload::Deployment>>& workloads_;
  std::map<pid_t, std::shared_ptr<Instance>> instances_;  // a restarted replica is a new instance
  net::Scope scope_;
};

}  // namespace gantry::up
