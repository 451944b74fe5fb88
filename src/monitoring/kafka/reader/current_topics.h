// Finds the topics that a group reads now. Its topics change with a release, and commits outlive a subscription, so the
// members' assignments decide. Thread-safe.
#pragma once

#include <chrono>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>

#include "kafka/model/cluster_state.h"

namespace gantry::kafka {

// The existing topics that are named like the group's repartition topics, or like retry or dead-letter topics of
// `inputs`. They may be abandoned, or another group's.
std::set<std::string> generated_topics(const std::string& group, const std::set<std::string>& inputs,
                                       const ClusterMetadata& metadata);

class CurrentTopics {
 public:
  static constexpr std::chrono::hours kForgetAfter{1};  // without a reading of the group

  // The topics of the last complete assignment, with those that were assigned since. Empty if none has been seen.
  std::optional<std::set<std::string>> update(const std::string& group, const Result<GroupDescription>& description,
                                              Clock::time_point now);

 private:
  struct Entry {
    std::set<std::string> topics;
    Clock::time_point read_at;
  };

  std::mutex mutex_;
  std::map<std::string, Entry> groups_;
};

}  // namespace gantry::kafka
