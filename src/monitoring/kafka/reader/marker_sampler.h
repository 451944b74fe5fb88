// Measures how many of a topic's offsets are transaction markers, which are no work. Every call blocks.
#pragma once

#include <map>
#include <span>
#include <string>

#include "kafka/client/record_prober.h"
#include "kafka/groups/group_lag.h"

namespace gantry::kafka {

class MarkerSampler {
 public:
  static constexpr std::int64_t kOffsets = 24;              // the newest ones of one partition
  static constexpr int kSamplesMax = 4;                     // in one reading; other topics wait for a later one
  static constexpr std::chrono::minutes kMaxAge{5};         // of a sample without markers
  static constexpr std::chrono::seconds kMarkedMaxAge{20};  // Transactions grow with the load.

  explicit MarkerSampler(RecordProber& prober) : prober_(prober) {}

  // Sets GroupLag::record_shares. A topic that cannot be sampled counts every offset.
  void fill(std::span<GroupLag* const> groups);

 private:
  struct Entry {
    double record_share = 1;
    Clock::time_point expires_at{};
  };

  double sample(const PartitionLag& partition);

  RecordProber& prober_;
  std::map<std::string, Entry> entries_;  // by topic
};

}  // namespace gantry::kafka
