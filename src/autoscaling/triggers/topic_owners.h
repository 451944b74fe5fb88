// Tells whether a topic that a trigger does not name is consumed by the trigger's own workload, or by another one that shares
// its group. Only a time without replicas shows that. Pure.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <utility>

namespace gantry::triggers {

// A source owns it, because the scaler binds a trigger again for each request.
class TopicOwners {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  // A stopped pod has left its group by then, also if it had to time out.
  static constexpr std::chrono::minutes kMembershipEndsAfter{2};
  static constexpr std::chrono::hours kKeptFor{24};  // after another workload's topic last had members

  struct Reading {
    bool has_replicas = false;  // the trigger's workload
    bool has_members = false;   // the topic
    std::chrono::milliseconds patience = kMembershipEndsAfter;
  };

  struct Verdict {
    bool is_foreign = false;
    bool needs_replica = false;  // of the trigger's workload, if the topic has a backlog
  };

  Verdict update(std::size_t trigger, const std::string& topic, Reading reading, TimePoint now);

 private:
  struct Topic {
    TimePoint read_at{};
    std::optional<TimePoint> shared_since{};  // Both have been running, so nothing shows whose the members are.
    std::optional<TimePoint> alone_since{};   // The topic has had members, and the workload no replica.
    std::optional<TimePoint> foreign_at{};
    bool is_own = false;
  };

  std::map<std::pair<std::size_t, std::string>, Topic> topics_;
};

}  // namespace gantry::triggers
