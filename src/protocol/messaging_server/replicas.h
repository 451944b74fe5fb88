// The other proxies that serve one consumer. Each registers it under an ID of its own (queueing/member_id.h), so they
// find each other in the group's member list, and poll each other's reports through a broker.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "messaging/replica_report.h"

namespace gantry::messaging_server {

struct Client;

class Replicas : public std::enable_shared_from_this<Replicas> {
 public:
  // Who the consumer is. The brokers of its topics are asked.
  struct Member {
    std::string id, group;
    std::set<std::string> topics;
  };
  struct Events {
    std::function<void(messaging::ReplicaReport&&)> report;
    std::function<void()> failed;   // A replica that had calls has disappeared without a last report.
    std::function<void()> changed;  // step() is due.
  };

  Replicas(std::int64_t poll_ms, Events events) : poll_ms_(poll_ms), events_(std::move(events)) {}

  // Sends the requests that are due, and returns when to call it again. The member list is read after a change, and
  // from time to time while `is_holding`.
  std::int64_t step(const std::shared_ptr<Client>& client, const Member& member, bool is_holding, std::int64_t now_ms);
  void on_members_changed() { has_changed_ = true; }
  // Reads the list and all reports now. is_synced() tells when that is done.
  void sync();
  bool is_synced() const;
  void reread();  // The next reports start from their beginning.
  bool any() const { return !replicas_.empty(); }

 private:
  struct Replica {
    std::string broker;
    std::uint64_t cursor = 0;
    std::uint64_t synced = 0;  // The sync_ at which its last answered poll began.
    std::int64_t due_ms = 0;
    bool is_polling = false, has_calls = false;
  };
  struct Listing;

  void list(const std::shared_ptr<Client>& client, const Member& member);
  void finish(Listing& listing);
  void poll(Client& client, const std::string& group, const std::string& id, Replica& replica);

  const std::int64_t poll_ms_;
  const Events events_;
  std::map<std::string, Replica> replicas_;  // By member ID.
  std::int64_t listed_ms_ = 0;
  std::uint64_t sync_ = 0, list_synced_ = 0;
  std::size_t failures_ = 0;  // Each one moves on to a topic's next broker.
  bool has_changed_ = false, is_listing_ = false;
};

}  // namespace gantry::messaging_server
