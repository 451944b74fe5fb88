#include "doctor/cluster_doctor.h"

#include <set>
#include <vector>

#include "base/parse_number.h"
#include "doctor/acl_doctor.h"
#include "doctor/controller_alerts.h"
#include "doctor/controller_group.h"
#include "doctor/endpoint_doctor.h"
#include "doctor/failover_advice.h"
#include "doctor/fifo_doctor.h"
#include "doctor/group_doctor.h"
#include "doctor/pull_via_pop_doctor.h"
#include "doctor/replica_doctor.h"
#include "doctor/stranded_retries.h"
#include "net/clock.h"
#include "rocketmq/admin.h"
#include "rocketmq/client_endpoint.h"
#include "rocketmq/connection_advice.h"
#include "rocketmq/identity.h"
#include "wire/codes.h"
#include "wire/gantry_codes.h"
#include "wire/headers/offset.h"
#include "wire/headers/send.h"

namespace gantry::doctor {
namespace {

namespace asio = boost::asio;
using ClusterPtr = std::shared_ptr<rocketmq::Cluster>;

using FindingState = Findings::State;

asio::awaitable<bool> check_name_servers(ClusterPtr cluster, Findings& findings) {
  bool any = false;
  for (const std::string& address : cluster->name_servers()) {
    auto answer =
        co_await cluster->call_name_server(address, wire::make_request(wire::request_code::kGetBrokerClusterInfo));
    if (answer) {
      any = true;
      findings.add(FindingState::ok, "name server " + address, "answers");
    } else {
      if (rocketmq::is_refusal(answer.error())) {
        const bool is_endpoint = co_await check_client_endpoint(cluster, address, findings);
        if (is_endpoint) continue;
      }
      findings.add(FindingState::failed, "name server " + address, answer.error().message,
                   rocketmq::connection_advice(rocketmq::kNameServer, address, answer.error()));
    }
  }
  co_return any;
}

// Compares their lists of brokers, and if those agree, of topics.
asio::awaitable<void> check_agreement(ClusterPtr cluster, Findings& findings) {
  if (cluster->name_servers().size() < 2) co_return;
  const auto brokers =
      co_await cluster->query_name_servers(wire::make_request(wire::request_code::kGetBrokerClusterInfo));
  if (!brokers || brokers->unresponsive.size() + 1 >= cluster->name_servers().size()) co_return;
  if (!brokers->disagreements.empty()) {
    findings.add(FindingState::warning, "name servers disagree", rocketmq::summarize(brokers->disagreements),
                 "clients that use one name server can miss queues. If this lasts over two minutes, check namesrvAddr "
                 "of the broker, and its network path to that name server");
    co_return;
  }
  const auto topics =
      co_await cluster->query_name_servers(wire::make_request(wire::request_code::kGetAllTopicListFromNameserver));
  if (topics && !topics->disagreements.empty()) {
    findings.add(FindingState::warning, "name servers disagree", rocketmq::summarize(topics->disagreements),
                 "a name server missed a topic's creation or deletion: repeat it with all name servers listed");
  } else {
    findings.add(FindingState::ok, "name servers agree", "they list the same brokers");
  }
}

std::optional<std::int64_t> number(const std::map<std::string, std::string>& info, const char* name) {
  auto it = info.find(name);
  if (it == info.end()) return std::nullopt;
  return parse_number<std::int64_t>(it->second);
}

// The broker's clock against ours. No request asks for it, but the delay of a group that has never committed is, on
// Java brokers, the time since offset -1, that is since one millisecond before 1970.
asio::awaitable<void> check_clock(ClusterPtr cluster, std::string what, std::string address, Findings& findings) {
  rocketmq::AdminQueries admin(cluster);
  const std::int64_t before_ms = net::unix_now_ms();
  auto spans = co_await admin.time_span(address, "SELF_TEST_TOPIC", "gantry_doctor");
  const std::int64_t after_ms = net::unix_now_ms();
  constexpr std::int64_t kYear2020Ms = 1'577'836'800'000;
  if (!spans || spans->consume_time_span_set.empty()) co_return;
  const std::int64_t broker_ms = spans->consume_time_span_set.front().delay_time_ms - 1;
  if (broker_ms < kYear2020Ms) co_return;  // this broker does not show its clock
  const std::int64_t skew_ms = broker_ms < before_ms  ? broker_ms - before_ms
                               : broker_ms > after_ms ? broker_ms - after_ms
                                                      : 0;
  constexpr std::int64_t kSkewMaxMs = 1'000;
  if (std::abs(skew_ms) > kSkewMaxMs) {
    findings.add(FindingState::warning, what + " clock",
                 fmt::format("{} ms {} ours", std::abs(skew_ms), skew_ms > 0 ? "ahead of" : "behind"),
                 "set both clocks by NTP: ages and delays are computed from them");
  } else {
    findings.add(FindingState::ok, what + " clock", fmt::format("{} ms off ours", skew_ms));
  }
}

void check_version(const std::string& what, const std::map<std::string, std::string>& info, Findings& findings) {
  auto text = info.find("brokerVersionDesc");
  const auto version = number(info, "brokerVersion");
  const std::string shown = text == info.end() ? "unknown" : text->second;
  if (version && *version < wire::kVersion4_8_0) {
    findings.add(FindingState::warning, what + " version", shown, "the oldest version that Gantry is tested with is 4.8.0");
  } else if (version && *version < wire::kVersion5_0_0) {
    findings.add(FindingState::warning, what + " version", shown, "POP needs RocketMQ 5: use --mode push or pull");
  } else {
    findings.add(FindingState::ok, what + " version", shown);
  }
}

// Of a request that costs the broker nothing, on a connection that stands: what clients wait at least.
asio::awaitable<double> round_trip_ms(ClusterPtr cluster, std::string address) {
  wire::GetMaxOffsetRequestHeader header;
  header.topic = "SELF_TEST_TOPIC";
  const auto asked = std::chrono::steady_clock::now();
  auto answer = co_await cluster->call(address, wire::make_request(wire::request_code::kGetMaxOffset, header));
  co_return std::chrono::duration<double, std::milli>(std::chrono::steady_clock::now() - asked).count();
}

// What a failover would cost, and whether the disk has room. Brokers of other kinds, and who may not ask, have nothing to say.
asio::awaitable<std::vector<std::string>> check_failover(ClusterPtr cluster, std::string what, std::string address,
                                                         Findings& findings) {
  auto answer = co_await cluster->call(address, wire::make_request(wire::request_code::kGetBrokerConfig));
  if (!answer || answer->code != wire::response_code::kSuccess) co_return std::vector<std::string>{};
  const wire::BrokerConfig settings(answer->body);
  rocketmq::AdminQueries admin(cluster);
  const auto info = co_await admin.runtime_info(address);
  if (info) advise_on_disk(what, settings, *info, findings);
  co_return advise_on_broker(what, settings, answer->version, findings);
}

// Returns whether it is a controller that showed its settings.
asio::awaitable<bool> check_controller(ClusterPtr cluster, std::string address, Findings& findings) {
  const std::string what = "controller " + address;
  auto answer = co_await cluster->call(address, wire::make_request(wire::request_code::kGetControllerConfig));
  if (!answer) {
    findings.add(FindingState::warning, what, answer.error().message,
                 rocketmq::connection_advice(rocketmq::kControllerServer, address, answer.error()));
  } else if (answer->code == wire::response_code::kRequestCodeNotSupported) {
    const Error error = rocketmq::error_of_response(*answer, "it");
    findings.add(FindingState::warning, what, error.message,
                 rocketmq::connection_advice(rocketmq::kControllerServer, address, error));
  } else if (answer->code == wire::response_code::kSuccess) {
    advise_on_controller(what, controller::parse_properties(answer->body), findings);
  } else {
    findings.add(FindingState::warning, what,
                 "its settings are unknown: " + rocketmq::error_of_response(*answer, "it").message,
                 "whether it may elect masters that lose messages is among them; operators are told: --access-key, "
                 "--secret-key");
  }
  co_return answer && answer->code == wire::response_code::kSuccess;
}

asio::awaitable<void> check_broker(ClusterPtr cluster, std::string what, std::string address, Findings& findings) {
  rocketmq::AdminQueries admin(cluster);
  auto info = co_await admin.runtime_info(address);
  if (!info) {
    // who is not let in cannot work here; who may not ask this may still send and consume
    const bool stranger = info.error().code == Errc::unauthenticated;
    const bool limited = info.error().code == Errc::permission_denied;
    if (info.error().code == Errc::unimplemented) {
      findings.add(FindingState::warning, what, info.error().message,
                   "whether it is well is unknown: what answers at this address does not know the question, or which "
                   "broker it is for");
      co_return;
    }
    findings.add(limited ? FindingState::warning : FindingState::failed, what, info.error().message,
                 stranger ? "the broker is reachable, but does not know these keys"
                 : limited
                     ? "the broker is reachable, but this user may not ask it"
                     : "routes send clients to this address: it must be reachable from here (brokerIP1 of the broker)");
    co_return;
  }
  findings.add(FindingState::ok, what, fmt::format("answers in {:.2f} ms", co_await round_trip_ms(cluster, address)));
  check_version(what, *info, findings);
  co_await check_clock(cluster, what, address, findings);
}

// The replica sets, as the first controller of ours says that can: the body of its answer.
asio::awaitable<Result<std::string>> ask_sets(ClusterPtr cluster, std::vector<std::string> addresses) {
  Error last{Errc::unavailable, "no controller answers"};
  for (const std::string& address : addresses) {
    wire::Command request = wire::make_request(wire::request_code::kGantryControllerSets);
    auto answer = co_await cluster->call_ok(address, std::move(request));
    if (answer) co_return std::move(answer->body);
    last = answer.error();
  }
  co_return std::unexpected(last);
}

// Ours, those of the group that they know, and their replica sets; the Java ones answer for their settings alone. What the sets
// are is returned: an error where it is unknown.
asio::awaitable<Result<std::string>> check_controllers(ClusterPtr cluster, std::vector<std::string> addresses,
                                                       Findings& findings) {
  const auto answers = co_await ask_group(cluster->remoting(), std::move(addresses), kStatusWithin);
  advise_on_group(answers, findings);
  advise_on_failover(answers, findings);
  std::vector<std::string> ours;
  bool has_apache = false;
  for (const NodeAnswer& one : answers) {
    const bool answered = one.status || one.status.error().code == Errc::unimplemented;
    if (!answered) continue;
    const bool is_controller = co_await check_controller(cluster, one.address, findings);
    if (one.status) ours.push_back(one.address);
    if (!one.status && is_controller) has_apache = true;
  }
  if (has_apache) {
    findings.add(FindingState::warning, "Apache's controllers",
                 "with minInSyncReplicas above 1, each new master drops the POP retries that fall due before a slave "
                 "has joined it, and mqadmin electMaster can lose acknowledged messages",
                 "Gantry's controller guards against both; see: gantry controller import --help");
  }
  auto sets = co_await ask_sets(cluster, ours);
  if (sets) advise_on_sets(*sets, findings, ours.front());
  co_return sets;
}

// The brokers that a controller of ours knows, without a name server.
asio::awaitable<void> check_brokers_of_sets(ClusterPtr cluster, Result<std::string> sets, Findings& findings) {
  if (!sets) {
    findings.add(FindingState::warning, "brokers",
                 "which there are, and how they are set, is unknown: " + sets.error().message,
                 "ask with --namesrv, or again when a controller leads");
    co_return;
  }
  const auto brokers = brokers_of_sets(*sets);
  std::map<std::string, Replicas> replicas;
  for (const BrokerOfSet& broker : brokers) {
    const std::string what = fmt::format("broker {} {} {}", broker.set, broker.id, broker.address);
    const auto named = co_await check_failover(cluster, what, broker.address, findings);
    if (!named.empty()) replicas[broker.set].add(broker.address, broker.master);
  }
  co_await check_replicas(cluster, std::move(replicas), findings);
}

}  // namespace

asio::awaitable<Findings> diagnose_controllers(ClusterPtr cluster, std::vector<std::string> addresses) {
  Findings findings;
  auto sets = co_await check_controllers(cluster, std::move(addresses), findings);
  co_await check_brokers_of_sets(cluster, std::move(sets), findings);
  co_return findings;
}

asio::awaitable<Findings> diagnose_cluster(ClusterPtr cluster, std::set<std::string> controllers) {
  Findings findings;
  rocketmq::AdminQueries admin(cluster);
  if (co_await check_name_servers(cluster, findings)) {
    co_await check_agreement(cluster, findings);
    auto info = co_await admin.cluster_info();
    if (!info) {
      findings.add(FindingState::failed, "cluster", info.error().message);
    } else if (info->broker_addr_table.empty()) {
      findings.add(FindingState::failed, "brokers", "none is registered",
                   "check the brokers' logs and namesrvAddr");
    } else {
      std::map<std::string, Replicas> replicas;
      for (const auto& [name, broker] : info->broker_addr_table) {
        if (rocketmq::master_of(broker) == nullptr) {
          findings.add(FindingState::failed, "broker " + name, "has no master",
                       "sends to it fail and its lag is unknown until a master is there");
        }
        for (const auto& [id, address] : broker.broker_addrs) {
          const std::string what = fmt::format("broker {} {} {}", name, id == 0 ? "master" : "slave", address);
          co_await check_broker(cluster, what, address, findings);
          co_await check_acl(cluster, what, address, findings);
          auto named = co_await check_failover(cluster, what, address, findings);
          controllers.insert(named.begin(), named.end());
          if (!named.empty()) replicas[name].add(address, id == 0);
        }
      }
      co_await check_replicas(cluster, std::move(replicas), findings);
      co_await check_users_agree(cluster, *info, findings);
      std::vector<std::string> addresses(controllers.begin(), controllers.end());
      co_await check_controllers(cluster, std::move(addresses), findings);
      const auto masters = co_await read_master_groups(cluster, *info, findings);
      co_await check_converted_groups(cluster, masters, findings);
      co_await check_consumer_groups(cluster, masters, findings);
      co_await check_stranded_retries(cluster, masters, findings);
      co_await check_fifo_topics(cluster, masters, findings);
      auto creating = co_await cluster->route(wire::kAutoCreateTopic);
      if (creating) {
        findings.add(FindingState::warning, "autoCreateTopicEnable", "on: a send to an unknown topic creates it",
                     "fine for development; in production set it to false and use: gantry topic create");
      } else {
        findings.add(FindingState::ok, "autoCreateTopicEnable", "off");
      }
    }
  }
  co_return findings;
}

}  // namespace gantry::doctor
