// What `gantry controller elect` and `drain` share: reading a replica set from the leader, and changing its master.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/json/value.hpp>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cli/commands/controller_requests.h"

namespace gantry::cli {

inline constexpr std::chrono::milliseconds kMasterPoll{100};

struct ReplicaStatus {
  std::int64_t id = 0;
  std::string address;
  bool alive = false, in_sync = false, master = false;
  bool learner = false;  // It never joins the sync-state set.
  std::int64_t priority = 0;
  bool blocked = false;  // It is stuck in a change of role, which ends by itself.
};

struct SetStatus {
  std::string name;
  std::string cluster;
  std::vector<ReplicaStatus> replicas{};
  // Of the leader's handover. Empty if there is none, or the leader's release does not tell.
  std::string step{};
  std::map<std::int64_t, std::string> problems{};
  std::optional<std::int64_t> min_in_sync{};
  std::string not_restored{};

  const ReplicaStatus* master() const;
  bool masters_notified() const { return step.empty() || step == "replicate"; }
};

SetStatus set_status_of(const boost::json::value& set);
// Names the step of the handover, and what is wrong with each broker.
std::string what_is_stuck(const SetStatus& set);

// Sends requests to the controllers' leader, and looks for it again after one fails.
class LeaderRequests {
 public:
  explicit LeaderRequests(ClientPtr client) : client_(std::move(client)) {}

  boost::asio::awaitable<Result<boost::json::value>> call(std::int32_t code, std::string body,
                                                          std::chrono::milliseconds timeout);
  boost::asio::awaitable<Result<SetStatus>> read_set(std::string name);
  // A planned switch to `broker_id`, or an ordinary election if that is negative. Prints the leader's warnings.
  // Returns {"changed", "master_id", "master_address", "master_epoch"}.
  boost::asio::awaitable<Result<boost::json::value>> elect(std::string cluster, std::string set,
                                                           std::int64_t broker_id);

 private:
  ClientPtr client_;
  std::string leader_;
};

}  // namespace gantry::cli
