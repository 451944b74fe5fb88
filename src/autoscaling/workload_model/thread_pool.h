// The handler threads of modelled consumers: the messages in progress, and the means that a Java consumer reports.
#pragma once

#include <deque>
#include <random>
#include <span>

#include "scaling/delay/flow.h"
#include "workload_model/model.h"

namespace gantry::workload_model {

class ThreadPool {
 public:
  // `started` has, for each partition, the number of messages whose handling has started.
  ThreadPool(const Handlers& handlers, std::span<const double> started);

  // In the step that ends at `now_ms`, a message took `handling_s` on average.
  void advance(std::int64_t now_ms, double step_s, double handling_s, std::span<const double> started);

  void set_threads(std::int32_t threads) { handlers_.threads = threads; }
  std::int32_t threads() const { return handlers_.threads; }
  double running(std::size_t partition) const { return partitions_[partition].running; }
  // The offset that can be committed, which is that of the oldest message in progress.
  double finished(std::size_t partition) const { return partitions_[partition].finished; }
  scaling::MemberReport::Topic means(std::int32_t members) const;  // of one member, over about a minute

 private:
  struct SlowMessage {
    double offset = 0;
    double ends_ms = 0;
  };
  struct Partition {
    double started = 0;
    double finished = 0;
    double running = 0;
    std::deque<SlowMessage> slow{};  // only the first of each step
  };

  Handlers handlers_;
  std::vector<Partition> partitions_;
  std::minstd_rand random_;  // with its default seed, so that runs repeat
  double seconds_ = 0;       // These three sums fade.
  double handled_ = 0;
  double busy_s_ = 0;
};

}  // namespace gantry::workload_model
