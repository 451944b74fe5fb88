// The state that the consumers of one converted group share within a proxy.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "pull_via_pop/ack_history.h"
#include "pull_via_pop/conversion_check.h"
#include "pull_via_pop/group_stats.h"
#include "pull_via_pop/leases.h"
#include "pull_via_pop/pop_gate.h"

namespace gantry::pull_via_pop {

class Group {
 public:
  static constexpr std::size_t kWarningsMax = 32;  // Further ones replace the oldest.

  explicit Group(std::string name) { totals_.name = std::move(name); }

  const std::string& name() const { return totals_.name; }

  // The gate lives as long as a consumer holds it, so a group that returns after a pause is checked again.
  std::shared_ptr<PopGate> gate(const wire::MessageQueue& queue, bool is_orderly, std::int64_t now_ms);
  // A client pulls in the group's name without being converted. Returns false if the broker must not see the pull,
  // because it would move the position of converted consumers. `broker` is empty if it is unknown.
  bool admit_plain_pull(std::string_view topic, std::string_view broker, std::int64_t now_ms);

  // A consumer's leases count for the group between these calls.
  void attach(const Leases& leases) { consumers_.emplace(&leases, 0); }
  void set_paused_queues(const Leases& leases, std::size_t count) { consumers_.at(&leases) = count; }
  void detach(const Leases& leases);
  void on_popped(std::size_t messages, std::size_t redeliveries);
  void on_skipped(std::size_t messages) { totals_.skipped += messages; }
  void on_window_widened() { ++totals_.widened_windows; }
  void on_refusal(std::string reason, bool is_first_of_consumer);
  // Returns whether the warning is new.
  bool add_warning(const std::string& text);
  // Shows it for as long as the caller keeps it. Returns whether its reason is new.
  bool add_objection(const std::shared_ptr<const Objection>& objection);

  // Shares a consumer's facts with its other connections, for as long as any of them keeps the pointer.
  void remember_consumer(const std::string& client_id, const std::shared_ptr<const ConsumerFacts>& facts);
  std::shared_ptr<const ConsumerFacts> find_consumer(const std::string& client_id) const;

  AckHistory& history() { return history_; }
  GroupStats stats(std::int64_t now_ms) const;

 private:
  GroupStats totals_;
  AckHistory history_;
  std::map<const Leases*, std::size_t> consumers_;  // With the number of their paused queues.
  std::map<std::tuple<std::string, std::string, bool>, std::weak_ptr<PopGate>> gates_;
  std::optional<std::int64_t> quiet_at_ms_;
  std::vector<std::weak_ptr<const Objection>> objections_;
  std::map<std::string, std::weak_ptr<const ConsumerFacts>> facts_;  // By client ID.
};

// The groups that a proxy lists, or whose consumers it has converted.
class Groups {
 public:
  static constexpr std::size_t kGroupsMax =
      4'096;  // Each consumer of a further group has its own state, and no metrics.

  std::shared_ptr<Group> at(const std::string& name);
  Group* find(const std::string& name) const;
  std::vector<GroupStats> stats(std::int64_t now_ms) const;

 private:
  std::map<std::string, std::shared_ptr<Group>> groups_;
};

}  // namespace gantry::pull_via_pop
