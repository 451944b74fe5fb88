// A model of one replica set of Apache brokers with allAckInSyncStateSet=true and minInSyncReplicas=2, under load. It
// responds to the controller's requests, and has the faults that were seen in real brokers:
//
// - A master that is demoted acknowledges its pending sends, and for 200 ms also those that were queued.
// - A slave copies metadata every 12 s. With `drops_topics`, it then loses the topics that follow one with an attribute.
// - A slave whose connection closed sleeps for 5 s, and after its handshake it is silent for haSendHeartbeatInterval.
// - A master drops a slave whose connection closed from its own sync-state set before it asks the controller. It also
//   requests, at once and then every 5 s, to drop the slaves that have not connected.
// - One handshake in four fails. A master sends its request to add a slave twice, each time with its newest epoch.
// - With an open transaction, a demoted master rejects sends at once, but finishes its change of role after 60 s.
// - A master that is alone in its sync-state set drops the POP retries that fall due. The round trip of its
//   first report is counted apart, because a real broker first has to find those retries.
// - When replication stops, a confirm offset can lie inside a message. Such a broker hangs if it becomes the master with
//   others in its sync-state set. After a crash, its log can end inside a message too, which no request shows.
// - After a power loss, a broker can lack the end of its log.
// - A master keeps the connection of a slave that has vanished until its own role changes. While that slave is in its
//   sync-state set, the connection holds the confirm offset back.
#pragma once

#include <boost/json/object.hpp>
#include <cstdint>
#include <map>
#include <random>
#include <set>
#include <string>
#include <vector>

#include "controller/elections/handovers.h"
#include "wire/command.h"

namespace gantry::sim {

struct ModelBroker {
  using Ms = controller::MonotonicMs;

  std::int64_t id = 0;
  bool learner = false;
  Ms stalled_until = 0;
  bool dead = false;
  Ms blocked_until = 0;  // 0 unless it is blocked.
  Ms ha_heartbeat_ms = 5'000;

  bool master = false;
  std::int32_t epoch = 1;
  std::int64_t master_id = 1;
  std::set<std::int64_t> in_sync{};
  std::int32_t sync_epoch = 1;
  std::int32_t log_epoch = 1;
  std::set<std::int64_t> caught_up{1, 2, 3};  // Since it became the master.
  Ms next_check = 0;
  std::set<std::int64_t> repeated_report{};
  Ms repeats_at = 0;
  Ms dropped_at = -1'000'000;  // When its master last dropped it without asking.
  Ms queue_open_until = 0;
  bool confirms_part_of_message = false;
  bool has_part_of_message = false;
  Ms promoted_at = 0;

  std::vector<int> log{};                                   // The messages, by number.
  std::size_t confirmed = 0;                                // As the master.
  std::size_t confirm_offset = 0;                           // What its heartbeats report, and consumers can read.
  bool lost_log_end = false;                                // Until it has caught up again.
  std::map<std::int64_t, std::size_t> stale_connections{};  // The last offset of each, by slave.
  std::string follows = "ha:1";
  bool connected = true;
  std::int64_t source = 1;  // The other end of that connection.
  Ms resumes_at = 0;        // The end of its sleep or of its silence.

  std::int64_t copies_from = 1;
  Ms next_copy = 0;
  Ms next_poll = 0;
  boost::json::object topics{}, groups{}, offsets{};
};

class ApacheSet {
 public:
  // Broker 1 is the master, and broker 4, if there is one, is an async learner.
  ApacheSet(controller::Replica& replica, controller::Handovers& handovers, std::mt19937_64& random, bool with_learner,
            bool drops_topics);

  void tick();
  wire::Command respond(ModelBroker& broker, const wire::Command& request);
  void kill(ModelBroker& broker);
  void vanish(ModelBroker& slave);  // It dies without closing a socket.
  static void lose_log_end(ModelBroker& broker, std::size_t messages);
  void restart(ModelBroker& broker);
  // Adds a topic, a group and an offset to the master, as an operator and a consumer would.
  void add_metadata(ModelBroker& master, int number);

  ModelBroker& at(const std::string& address) { return brokers.at(std::stoi(address.substr(address.find(':') + 1))); }
  bool stalled(const ModelBroker& broker) const { return broker.dead || replica_.now() < broker.stalled_until; }

  std::map<std::int64_t, ModelBroker> brokers;
  std::vector<int> acknowledged;
  std::set<int> acknowledged_alone;  // By a master that had just lost its slaves.
  bool open_transaction = false;
  int dropped_retries = 0;
  bool splits_messages = true;
  int broken_masters = 0;
  int briefly_alone = 0;  // Masters that could not write until their first report had its response.

 private:
  void change_role(ModelBroker& broker, std::int64_t master_id, std::int32_t epoch,
                   const std::vector<std::int64_t>& in_sync, std::int32_t sync_epoch);
  void finish_role_change(ModelBroker& broker);
  void disconnect(ModelBroker& slave);
  void acknowledge(ModelBroker& master);
  void report(ModelBroker& master, const std::set<std::int64_t>& in_sync);
  bool reports_to(const ModelBroker& slave, const ModelBroker& master) const;
  void serve(ModelBroker& master);
  void replicate(ModelBroker& slave);
  void copy_metadata(ModelBroker& slave);
  void poll(ModelBroker& broker);

  controller::Replica& replica_;
  controller::Handovers& handovers_;
  std::mt19937_64& random_;
  bool drops_topics_;
  int next_message_ = 0;
};

}  // namespace gantry::sim
