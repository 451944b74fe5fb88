// The messages that one client ID holds, whatever connections its calls use. A push consumer's messages are renewed
// while it lives, and released when it is gone. messaging/lease_table.h decides; this class has the clock and the I/O.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>

#include "messaging/lease_table.h"
#include "messaging_server/client_peer.h"
#include "messaging_server/replicas.h"
#include "net/alarm.h"

namespace gantry::messaging_server {

struct Client;
struct ReceiveRequest;

class Leases : public std::enable_shared_from_this<Leases> {
 public:
  // A message that the client is settling.
  struct Claim {
    messaging::LeaseKey key = 0;
    messaging::Lease lease;  // With the newest receipt that is known here.
    bool is_held = false;
    bool may_be_renewed = false;  // Elsewhere, so its receipt does not tell when it expires.
  };

  Leases(std::shared_ptr<Context> context, const std::string& client_id);
  ~Leases();
  Leases(const Leases&) = delete;
  Leases& operator=(const Leases&) = delete;

  const std::string& member_id() const { return member_.id; }  // For the brokers.
  void hear(std::int64_t now_ms) { heard_ms_ = now_ms; }       // At every call that is allowed.
  // Requests go through the client that joined last.
  void join(const std::shared_ptr<Client>& client, const std::string& group, const std::string& topic);
  void replace(const Client& former, const std::shared_ptr<Client>& successor);
  void leave();
  bool has_left() const { return has_left_; }
  bool needs(const Client& client) const;  // Whether it must stay registered, even without calls.
  bool delays_drain() const;
  void stop() { waiting_.clear(); }

  void on_receive(const std::shared_ptr<Client>& client, const ReceiveRequest& request);
  // Null if these messages are not tracked.
  std::shared_ptr<messaging::Batch> begin_batch(const ReceiveRequest& request, const std::string& broker);
  void add(const std::shared_ptr<messaging::Batch>& batch, const messaging::Receipt& receipt, std::int64_t stored_ms);
  // Makes a message visible again in a second, whether or not it was added. That counts as a delivery attempt.
  void release(ClientPeer& peer, const messaging::Lease& lease);
  void on_connection_lost();  // The last responses may be lost too.

  // `use` runs at once, or after the renewal in flight. It must lead to one of the three calls below.
  void claim(const std::shared_ptr<Client>& client, messaging::Lease stated, std::move_only_function<void(Claim)> use);
  void on_failed(const Claim& claim);  // The client will try again.
  // If another replica holds the lease, it is told to acknowledge the message, or else to retry it.
  void on_settled(const Claim& claim, std::optional<std::int64_t> retry_after_ms = std::nullopt);
  void on_delayed(const Claim& claim, const messaging::Receipt& changed);

  void on_members_changed();
  wire::Command running_info(const wire::Command& request);

 private:
  struct Logged {
    messaging::Settlement settlement;
    std::int64_t at_ms = 0;
  };
  struct LastBatch {
    std::weak_ptr<messaging::Batch> batch;
    std::string attempt_id;
  };
  using QueueName = std::tuple<std::string, std::string, std::int32_t>;  // Topic, broker and ID.

  void leave_group_list();
  void add_other_members(std::map<std::string, std::string>& properties) const;
  void step();
  void wake();  // After every change of the table.
  void wake_at(std::int64_t ms);
  void check_liveness(std::int64_t now_ms);
  void check_permissions(const ClientPeer& peer, std::int64_t now_ms);
  void send(Client& client, messaging::LeaseTable::Request request);
  void on_report(messaging::ReplicaReport&& report);
  messaging::ReplicaReport report_since(std::uint64_t cursor);
  bool has_room() const;
  std::int64_t silent_from_ms() const;

  const std::shared_ptr<Context> context_;
  const std::int64_t poll_ms_;
  Replicas::Member member_;
  std::weak_ptr<Client> client_;
  std::shared_ptr<Replicas> replicas_;  // Null until it joins, and in a broker.
  messaging::LeaseTable table_;
  std::multimap<messaging::LeaseKey, std::move_only_function<void()>> waiting_;  // Claims, for a renewal.
  std::map<QueueName, LastBatch> unconfirmed_;  // The next receive from that queue shows that a batch has arrived.
  std::deque<Logged> log_;                      // Settlements of messages that are not held here.
  std::uint64_t log_end_ = 0, log_read_ = 0;
  std::size_t counted_ = 0;  // Its part of Context::leases.
  net::Alarm alarm_;
  std::int64_t heard_ms_ = 0, heard_elsewhere_ms_ = 0, linger_until_ms_ = 0;
  std::optional<std::int64_t> gone_since_ms_;     // While it waits for the other replicas' last reports.
  std::optional<std::int64_t> revoked_since_ms_;  // Likewise.
  std::int64_t next_check_ms_ = 0;                // Of its permissions.
  bool has_left_ = false, has_released_ = false, is_simple_ = false;
};

// Moves a message to its group's dead-letter topic. It is acknowledged only once the copy is stored.
void move_to_dead_letters(const std::shared_ptr<ClientPeer>& peer, messaging::Lease lease,
                          std::move_only_function<void(Outcome<void>)> done);

}  // namespace gantry::messaging_server
