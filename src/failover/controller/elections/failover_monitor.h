// Scans brokers and replica sets for the conditions in alerts.h, and logs them along with refused brokers.
// A scan is spread over ticks so that a large cluster does not delay requests. Runs on the service thread.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "controller/elections/alerts.h"
#include "controller/elections/queue_survey.h"
#include "controller/elections/replica.h"
#include "controller/elections/replica_survey.h"
#include "controller/elections/stall_watch.h"
#include "net/log_limit.h"

namespace gantry::controller {

class FailoverMonitor {
 public:
  // What the arguments refer to must outlive the monitor.
  FailoverMonitor(const Replica& replica, const Config& config, std::optional<JavaStore> java_store,
                  const ReplicaSurvey* survey = nullptr, const StallWatch* stalls = nullptr,
                  const QueueSurvey* queues = nullptr);

  void tick();
  // The result of the last complete scan. Scans pause while there is no leader, because the state may be stale.
  // The alert about certificates is always current.
  FailoverHealth health() const;

  void set_certificates(std::vector<net::CertificateExpiry> certificates) { certificates_ = std::move(certificates); }
  // Each of these raises an alert for an hour.
  void on_short_master(const replication::ReplicaSet& set, const ShortLog& log);
  void on_loss(const replication::ReplicaSet& set, std::int64_t bytes) { raise_for_an_hour(loss_alert(set, bytes)); }
  void on_caught_up(const replication::ReplicaSet& set, std::int32_t stored_epoch);
  void on_automatic_switch(const replication::ReplicaSet& set) { raise_for_an_hour(automatic_switch_alert(set)); }

  // Records a registration refused for an unknown set or id. Such a broker retries but sends no heartbeats.
  void on_unknown_registration(const Heartbeat& broker);
  // Warns at once if the set is near the limit of broker ids.
  void on_broker_id_assigned(std::string_view broker_name);
  // Whether the set is unknown although it has running brokers, which other controllers have managed. Creating the set
  // for a new broker would give it a second master.
  bool awaits_import(std::string_view cluster_name, std::string_view broker_name) const;

  // Logs `message` at most once a minute per `cause`, which must come from a fixed set.
  void warn(std::string_view cause, std::string_view message);
  void warn(const Alert& alert);

 private:
  // Since when each slave has been at an old epoch, by its set, its ID and the end of its log.
  using BehindSince = std::map<std::tuple<std::string, std::int64_t, std::int64_t>, MonotonicMs>;
  struct Scan {
    std::optional<std::size_t> next_broker = 0;  // Empty once all brokers were visited.
    std::string last_set;
    std::vector<std::string> unknown_examples;
    FailoverHealth found;
    BehindSince behind_since;
    std::size_t stuck_slaves = 0;
  };
  struct Refused {
    std::string address;
    MonotonicMs at = 0;
  };
  struct Event {
    Alert alert;
    MonotonicMs until = 0;
  };
  using BrokerKey = std::tuple<std::string, std::string, std::int64_t>;  // Cluster, broker name, broker id.

  void count_if_unknown(const Heartbeat& broker);
  void scan_refused();
  bool scan_sets();  // True when the last set was visited.
  void scan_set(const replication::ReplicaSet& set);
  void scan_queues(const replication::ReplicaSet& set);
  void scan_followers(const replication::ReplicaSet& set);
  void publish();
  void raise_for_an_hour(const Alert& alert);

  const Replica& replica_;
  const Config& config_;
  std::optional<JavaStore> java_store_;
  const ReplicaSurvey* survey_;
  const StallWatch* stalls_;
  const QueueSurvey* queues_;
  Scan scan_;
  MonotonicMs next_scan_at_ = 0;
  bool unknown_in_previous_scan_ = false;
  bool behind_in_previous_scan_ = false;
  FailoverHealth health_;
  BehindSince behind_since_;
  std::vector<net::CertificateExpiry> certificates_;
  MonotonicMs next_certificate_check_at_ = 0;
  std::map<std::string, Event> events_;  // The latest of each kind.
  std::map<BrokerKey, Refused> refused_;
  std::map<std::string, net::LogLimit> log_limits_;
};

}  // namespace gantry::controller
