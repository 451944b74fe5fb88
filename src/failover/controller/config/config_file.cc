#include "controller/config/config_file.h"

#include "settings/from_yaml.h"

namespace gantry::controller {

namespace {

using yaml::Node;
using yaml::Reading;
using yaml::Schema;

void read_peers(Reading& reading, const Node& node, std::vector<Peer>& out) {
  if (node.kind != Node::Kind::mapping || node.entries.empty())
    return reading.expected(node, "a mapping of names to addresses, such as n0: 10.0.0.1:9878");
  for (const yaml::Entry& entry : node.entries) {
    Reading::Scope scope(reading, entry.key);
    auto endpoint = net::parse_endpoint(entry.value.text);
    if (entry.value.kind != Node::Kind::scalar || !endpoint) {
      reading.expected(entry.value, "host:port");
    } else {
      out.push_back({entry.key, *endpoint});
    }
  }
}

void read_operator(Reading& reading, const Node& node, wire::Credentials& out) {
  static const Schema<wire::Credentials> schema =
      Schema<wire::Credentials>()
          .required("accessKey", &wire::Credentials::access_key, yaml::word())
          .required("secretKey", &wire::Credentials::secret_key, yaml::word());
  Reading::Secrecy secret(reading);
  schema.read(reading, node, out);
}

Result<std::int64_t> parse_heartbeat_timeout(std::int64_t ms) {
  if (ms < 1'000) return fail(Errc::invalid_argument, "expected a duration of at least 1s, got {}ms", ms);
  return ms;
}

auto store_milliseconds(std::int64_t& target) {
  return [&target](std::int64_t ms) -> Result<void> {
    target = ms;
    return {};
  };
}

}  // namespace

settings::Table settings_of(Config& c) {
  using namespace settings;
  const auto required = [](Setting setting) {
    setting.is_required = true;
    return setting;
  };
  const auto peers = [&c](Reading& reading, const Node& node) { read_peers(reading, node, c.peers); };
  const auto operators = [&c](Reading& reading, const Node& node) {
    yaml::list_of<wire::Credentials>(read_operator)(reading, node, c.operators);
  };
  return {
      {"--self", "name of this node in the peer list", settings::Text{store(c.self), "n0"}, "self"},
      required({"", "", Nested{peers}, "peers"}),
      {"--group", "Raft group name; nodes of other groups are rejected", text_of(c.group), "group", "", "--config"},
      {"--listen-host", "address to listen on (default: this node's peer address if it is a local IP, else all interfaces)",
       settings::Text{unless_empty(store(c.listen_host))}, "listenHost"},
      {"--data", "data directory (default: the user's state directory)", settings::Text{unless_empty(store(c.data_directory))},
       "dataDirectory"},
      {"--http", "address for the dashboard, /metrics, /healthz and /readyz (default: disabled)",
       settings::Text{unless_empty(store_parsed(c.http, net::parse_listen_endpoint))}, "http"},
      {"--join", "wait to be added to an existing group with `members add` instead of forming one", toggle(c.join)},
      {"--unclean-election", "elect an out-of-sync replica when no in-sync replica is alive (can lose messages)",
       toggle(c.unclean_election), "uncleanElection"},
      {"--lease-reads", "serve reads under a 240 ms leader lease (safe only if clock rates differ by less than 10%)",
       toggle(c.lease_reads), "leaseReads"},
      {"--spread-brokers", "distribute broker requests across all controllers instead of only the leader",
       toggle(c.spread_brokers), "spreadBrokers"},
      {"--tune-brokers",
       "shorten each change of master by about 4 s: set haSendHeartbeatInterval=200 on the brokers, which then rewrite "
       "their configuration files",
       toggle(c.tune_brokers), "tuneBrokers"},
      {"--new-set-wait",
       "how long a new leader listens for running brokers before it creates a replica set; 0s is for tests, because an "
       "empty broker can then take over a set that holds messages",
       Duration{store_milliseconds(c.new_set_wait_ms), "9s"}, "newSetWait", "", "", "GANTRY_NEW_SET_WAIT"},
      required({"--tls-cert", "PEM certificate; enables TLS between controllers and optional TLS for clients",
                File{store(c.tls.certificate_file)}, "tls.certificate"}),
      required({"--tls-key", "PEM private key for --tls-cert", File{store(c.tls.key_file)}, "tls.key"}),
      required({"--tls-ca", "CA certificate used to verify peers; clients with a certificate from this CA are operators",
                File{store(c.tls.ca_file)}, "tls.ca"}),
      {"--tls-required", "reject plaintext client connections", toggle(c.tls_required), "tls.required"},
      {"--broker-user-file",
       "key of a broker ACL user, which signs requests to brokers: a file with ACCESS_KEY:SECRET_KEY, or a directory "
       "with the files accessKey and secretKey",
       File{store(c.broker_user_file)}, "brokerUserFile"},
      {"", "", toggle(c.notify_role_changed), "notifyBrokerRoleChanged"},
      {"", "", toggle(c.automatic_remedies), "automaticRemedies"},
      {"", "", Duration{store_parsed(c.heartbeat_timeout_ms, parse_heartbeat_timeout)}, "heartbeatTimeout"},
      {"", "", List{store_list(c.config_black_list)}, "configBlackList"},
      {"", "", count_of(c.connections_max, 16, 1'000'000), "connectionsMax"},
      {"", "", Nested{operators}, "operators"},
  };
}

Result<Config> parse_config(std::string_view text, std::string_view file) {
  auto documents = yaml::read_documents(text, file);
  Reading reading(file);
  Config config;
  if (documents.documents.size() > 1) reading.problem(documents.documents[1].line, "expected one document, got more");
  if (documents.documents.empty() && documents.problems.empty()) {
    reading.problem(1, "expected settings, peers at least, got nothing");
  } else if (!documents.documents.empty()) {
    settings::read_section(settings_of(config), "", reading, documents.documents.front());
  }
  std::vector<yaml::Problem> problems = std::move(documents.problems);
  std::ranges::move(reading.problems(), std::back_inserter(problems));
  if (!problems.empty()) return std::unexpected(yaml::to_error(problems));
  return config;
}

}  // namespace gantry::controller
