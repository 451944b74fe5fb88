// Measures how many of a topic's offsets are transaction markers, which are no work. Thread-safe; the calls block.
#pragma once

#include <map>
#include <mutex>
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

  enum class Renewal { at_once, deferred };

  // Sets GroupLag::record_shares. A topic that cannot be sampled counts every offset. Its first sample is never deferred.
  void fill(std::span<GroupLag* const> groups, RecordProber& prober, Renewal renewal);

  bool has_deferred_samples() const;
  void take_deferred_samples(RecordProber& prober);

 private:
  struct Entry {
    double record_share = 1;
    Clock::time_point expires_at{};
  };

  using Samples = std::map<std::string, Position>;  // by topic: the end of its longest partition

  Samples select_due(std::span<GroupLag* const> groups, Renewal renewal);
  void take(const Samples& samples, RecordProber& prober);

  mutable std::mutex mutex_;
  Samples deferred_;
  std::map<std::string, Entry> entries_;  // by topic
};

}  // namespace gantry::kafka
