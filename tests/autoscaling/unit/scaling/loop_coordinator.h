// The coordinator of a classic Kafka group whose members rebalance cooperatively, with the timeouts of Java's consumer.
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace gantry::scaling::loop {

class Coordinator {
 public:
  explicit Coordinator(int partitions) : partitions_(partitions) {}

  bool is_rebalancing() const { return phase_ != Phase::stable; }
  bool accepts_commit(int id) const { return members_.contains(id) && members_.at(id).step == Step::working; }

  void remove(int id, double t) {
    if (members_.erase(id) > 0) restart(t);
  }

  // Applies the timeouts. Returns the members that were evicted.
  std::vector<int> expire(double t) {
    std::vector<int> evicted;
    for (const auto& [id, member] : members_) {
      if (phase_ == Phase::syncing && member.step == Step::sync_sent && t - member.since_s > kRequestTimeoutSeconds)
        restart(t);
      // A member sends no heartbeats until it has read the response to its JoinGroup.
      if (member.step == Step::join_answered && t - member.since_s > kSessionTimeoutSeconds) evicted.push_back(id);
    }
    for (const int id : evicted) remove(id, t);
    return evicted;
  }

  // A member takes one step in each poll. Returns the partitions that it owns afterwards.
  const std::vector<int>& poll(int id, double t) {
    const auto [entry, is_new] = members_.try_emplace(id);
    Member& member = entry->second;
    if (member.step == Step::join_answered) {
      member.step = Step::sync_sent;
      member.since_s = t;
      if (phase_ == Phase::syncing && entry == members_.begin()) assign();
    } else if (member.step == Step::sync_sent && phase_ != Phase::syncing) {
      member.step = Step::working;
      const size_t before = member.owned.size();
      if (member.assigned) member.owned = *std::exchange(member.assigned, std::nullopt);
      // A second round hands out what it has given up.
      if (member.owned.size() < before || phase_ == Phase::joining) join(member, t);
    } else if (is_new || (phase_ == Phase::joining && t >= restarted_s_ + kHeartbeatSeconds / 2)) {
      join(member, t);
    }
    return member.owned;
  }

 private:
  static constexpr double kHeartbeatSeconds = 3;
  static constexpr double kRequestTimeoutSeconds = 30;
  static constexpr double kSessionTimeoutSeconds = 45;

  enum class Phase { stable, joining, syncing };
  enum class Step { working, join_sent, join_answered, sync_sent };

  struct Member {
    Step step = Step::working;
    double since_s = 0;
    std::vector<int> owned;
    std::optional<std::vector<int>> assigned;
  };

  void restart(double t) {
    if (std::exchange(phase_, Phase::joining) == Phase::joining) return;
    restarted_s_ = t;
    for (auto& [id, member] : members_) {
      if (member.step != Step::sync_sent) member.assigned.reset();
    }
  }

  void join(Member& joining, double t) {
    restart(t);
    joining.step = Step::join_sent;
    if (std::ranges::any_of(members_, [](const auto& one) { return one.second.step != Step::join_sent; })) return;
    phase_ = Phase::syncing;
    for (auto& [id, member] : members_) {
      member.step = Step::join_answered;
      member.since_s = t;
    }
  }

  // Each member keeps what fits its share, and gets only partitions that nobody owns.
  void assign() {
    phase_ = Phase::stable;
    std::vector<int> unowned;
    for (int partition = 0; partition < partitions_; ++partition) {
      const auto owns = [&](const auto& one) { return std::ranges::count(one.second.owned, partition) > 0; };
      if (std::ranges::none_of(members_, owns)) unowned.push_back(partition);
    }
    size_t rank = 0;
    for (auto& [id, member] : members_) {
      const size_t share = partitions_ / members_.size() + (rank++ < partitions_ % members_.size() ? 1 : 0);
      std::vector<int>& assigned = member.assigned.emplace(member.owned);
      assigned.resize(std::min(share, assigned.size()));
      for (; assigned.size() < share && !unowned.empty(); unowned.pop_back()) assigned.push_back(unowned.back());
    }
  }

  int partitions_;
  Phase phase_ = Phase::stable;
  double restarted_s_ = 0;
  std::map<int, Member> members_;  // The first one is the leader.
};

}  // namespace gantry::scaling::loop
