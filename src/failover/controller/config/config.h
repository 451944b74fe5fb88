// What a controller is told: who its peers are, where it listens and keeps its data, and the settings that the Java
// controller has too. Filled from controller.properties (properties.h) or YAML (config_file.h), or from options.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "net/endpoint.h"
#include "net/tls.h"
#include "wire/signature.h"

namespace gantry::controller {

struct Peer {
  std::string name;        // n0: what 1005 tells as the leader's id
  net::Endpoint endpoint;  // clients and peers use the same one

  bool operator==(const Peer&) const = default;
};

// The requests of table.h that need an operator, in words.
inline constexpr std::string_view kOperatorsMay = "read or change settings, clean, hold elections and manage the group";

struct Config {
  std::string group = "gantry-controller";
  std::string self;         // the name of one of `peers`
  std::vector<Peer> peers;  // the founding members, the same on each; of one that joins: itself and some members
  bool join = false;        // never forms a group: waits until one has taken it in (member_changes.h)
  std::optional<net::Endpoint> http;  // probes, /metrics and the page; none: they are not served
  std::string listen_host;            // empty: see listen_address.h
  std::string java_bind_address;      // bindAddress of a properties file
  std::string java_store_path;        // controllerStorePath of a properties file
  std::string data_directory;
  bool unclean_election = false;    // enableElectUncleanMaster: a master out of the sync-state set loses messages
  bool notify_role_changed = true;  // notifyBrokerRoleChanged: 1008 to brokers
  bool automatic_remedies = true;   // The leader may free a stalled set (stall_watch.h). Its alert is raised anyway.
  // The leader answers reads without asking the others while a majority has lately heard it: safe only while no clock of
  // the group runs a tenth faster than another one, and every clock goes on while its machine is paused.
  bool lease_reads = false;
  // Brokers are spread over all controllers that know a leader, instead of all going to the leader. When one dies its
  // brokers alter their sync-state sets only after their next 1005, every 10 s (syncControllerMetadataPeriod).
  bool spread_brokers = false;
  bool tune_brokers = false;  // The leader may lower haSendHeartbeatInterval, which rewrites a broker's configuration file.
  std::int64_t heartbeat_timeout_ms = 10'000;  // of a broker that this leader never heard
  // How long a new leader listens for the brokers of an unknown set before it creates that set. A broker that cannot
  // register tries again within 8 s.
  std::int64_t new_set_wait_ms = 9'000;
  // Operators: who signs with one of these (ACL), or shows a certificate of the authority below. What they alone may do is
  // in kOperatorsMay. With neither, everybody may, as with the Java controller.
  std::vector<wire::Credentials> operators;
  std::string broker_user_file;                  // The command reads it into `broker_user`.
  std::optional<wire::Credentials> broker_user;  // Signs requests to brokers, which need that if they use ACL.
  // Updates `operators` and `broker_user` from their files, and returns whether it has. It never empties them. May be null.
  std::function<bool(Config&)> reload_keys;
  // Certificate, key and the authority of both sides' certificates: all or none. Between controllers every connection is
  // TLS then, with certificates on both ends; clients may come with TLS and a certificate, with TLS alone, or plain.
  net::TlsFiles tls;
  bool tls_required = false;  // no plain connections of clients
  std::size_t connections_max = 100'000;  // Each broker has its own.
  std::vector<std::string> config_black_list;  // configBlackList: names that 1009 may not change

  const Peer* own() const {
    for (const Peer& peer : peers) {
      if (peer.name == self) return &peer;
    }
    return nullptr;
  }
};

}  // namespace gantry::controller
