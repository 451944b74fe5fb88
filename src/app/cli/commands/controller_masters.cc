#include "cli/commands/controller_masters.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/serialize.hpp>
#include <limits>
#include <map>
#include <tuple>

#include "base/exit_code.h"
#include "cli/commands/controller_requests.h"
#include "cli/output.h"
#include "cli/values.h"
#include "net/endpoint.h"
#include "wire/codes.h"
#include "wire/gantry_codes.h"

namespace gantry::cli {
namespace {

namespace asio = boost::asio;
namespace json = boost::json;

constexpr std::chrono::milliseconds kMasterPoll{100};
constexpr std::chrono::milliseconds kMasterPollTimeout{3'000};

struct MasterOptions {
  ControllersOptions controllers;
  std::string set, cluster;
  std::int64_t broker_id = -1;
  bool wait = false, force = false;
  std::string broker, host;
  std::size_t min_in_sync = 2;
  std::chrono::microseconds timeout = std::chrono::seconds(60);
};

struct ReplicaStatus {
  std::int64_t id = 0;
  std::string address;
  bool alive = false, in_sync = false, master = false;
  std::int64_t priority = 0;
};

struct SetStatus {
  std::string name;
  std::vector<ReplicaStatus> replicas;
  std::string step{};  // Of the leader's handover. Empty if there is none, or the leader's release does not tell.
  std::map<std::int64_t, std::string> problems{};

  const ReplicaStatus* master() const {
    const auto found = std::ranges::find_if(replicas, &ReplicaStatus::master);
    return found == replicas.end() ? nullptr : &*found;
  }
  bool masters_notified() const { return step.empty() || step == "replicate"; }
};

SetStatus set_status_of(const json::value& set) {
  SetStatus status{std::string(set.at("set").as_string()), {}};
  const json::array& in_sync = set.at("in_sync").as_array();
  for (const json::value& replica : set.at("replicas").as_array()) {
    const json::value* priority = replica.as_object().if_contains("priority");
    status.replicas.push_back({.id = replica.at("id").to_number<std::int64_t>(),
                               .address = std::string(replica.at("address").as_string()),
                               .alive = replica.at("alive").as_bool(),
                               .in_sync = std::find(in_sync.begin(), in_sync.end(), replica.at("id")) != in_sync.end(),
                               .master = set.at("master_id") == replica.at("id"),
                               .priority = priority ? priority->to_number<std::int64_t>() : 0});
  }
  return status;
}

// Reads one set from the leader. `leader` remembers its address, and is cleared when it does not respond.
asio::awaitable<Result<SetStatus>> read_set_status(ClientPtr client, std::string& leader, std::string name) {
  if (leader.empty()) {
    auto found = co_await client->find_leader();
    if (!found) co_return std::unexpected(found.error().error);
    leader = std::move(*found);
  }
  const std::string body = json::serialize(json::object{{"set", name}});
  const auto sets =
      co_await ask_controller(client, leader, wire::request_code::kGantryControllerSets, body, kMasterPollTimeout);
  if (!sets) {
    leader.clear();
    co_return std::unexpected(sets.error());
  }
  if (sets->as_array().empty()) co_return fail(Errc::not_found, "set {} is not known to the controllers", name);
  SetStatus status = set_status_of(sets->at(0));
  const auto handover =
      co_await ask_controller(client, leader, wire::request_code::kGantryControllerHandover, body, kMasterPollTimeout);
  if (!handover || !handover->at("step").is_string()) co_return status;
  status.step = handover->at("step").as_string();
  for (const json::value& one : handover->at("problems").as_array())
    status.problems[one.at("broker_id").to_number<std::int64_t>()] = one.at("problem").as_string();
  co_return status;
}

// Names the step of the handover, and what is wrong with each broker.
std::string what_is_stuck(const SetStatus& set) {
  static const std::map<std::string, std::string> kSteps{{"demote", "the old master has not responded to its notice"},
                                                         {"promote", "the new master has not responded to its notice"},
                                                         {"route", "the name servers do not name the new master yet"}};
  std::vector<std::string> parts;
  if (!set.master()) parts.emplace_back("it has no master");
  if (const auto step = kSteps.find(set.step); step != kSteps.end()) parts.push_back(step->second);
  for (const ReplicaStatus& replica : set.replicas) {
    const std::string broker = fmt::format("broker {} at {}", replica.id, replica.address);
    const auto problem = set.problems.find(replica.id);
    if (!replica.alive) {
      parts.push_back(broker + " sends no heartbeats");
    } else if (problem != set.problems.end()) {
      parts.push_back(fmt::format("the controller's request to {} failed: {}", broker, problem->second));
    } else if (!replica.in_sync) {
      parts.push_back(broker + " has not caught up with the master (see mqadmin haStatus)");
    }
  }
  return fmt::format("{}", fmt::join(parts, "; "));
}

// A broker that is down cannot catch up, so it does not count. But a master alone may accept no sends.
bool is_serving(const SetStatus& set) {
  const auto in_sync = std::ranges::count_if(set.replicas, [](const auto& one) { return one.alive && one.in_sync; });
  return set.master() && set.master()->alive && set.masters_notified() &&
         in_sync == std::ranges::count_if(set.replicas, &ReplicaStatus::alive) &&
         (in_sync > 1 || set.replicas.size() == 1);
}

asio::awaitable<Result<void>> wait_until_serving(const MasterOptions& options, ClientPtr client, std::int64_t master) {
  const auto deadline = std::chrono::steady_clock::now() + options.timeout;
  std::string leader;
  while (true) {
    const auto set = co_await read_set_status(client, leader, options.set);
    if (set && set->master() && set->master()->id != master) {
      co_return fail(Errc::unavailable, "broker {} has replaced broker {} meanwhile; see gantry controller explain {}",
                     set->master()->id, master, options.set);
    }
    if (set && is_serving(*set)) {
      if (const std::string left = what_is_stuck(*set); !left.empty()) print_error("warning: " + left);
      co_return Result<void>();
    }
    if (std::chrono::steady_clock::now() >= deadline) {
      const std::string why = set ? what_is_stuck(*set) : set.error().message;
      co_return fail(Errc::timeout, "broker {} is elected, but {} is not ready: {}", master, options.set, why);
    }
    co_await wait_for(kMasterPoll);
  }
}

asio::awaitable<Result<json::value>> request_election(ClientPtr client, std::string cluster, std::string set,
                                                      std::int64_t broker_id) {
  wire::ElectMasterRequestHeader header;
  header.cluster_name = std::move(cluster);
  header.broker_name = std::move(set);
  header.broker_id = broker_id;
  header.designate_elect = broker_id >= 0;
  auto elected = co_await client->elect_master(std::move(header));
  if (!elected) co_return std::unexpected(elected.error().error);
  const auto& master = elected->master;
  const auto or_null = [](const auto& value) { return value ? json::value(*value) : json::value(nullptr); };
  json::object result{{"changed", elected->changed},
                      {"master_id", or_null(master.master_broker_id)},
                      {"master_address", or_null(master.master_address)},
                      {"master_epoch", or_null(master.master_epoch)}};
  co_return json::value(std::move(result));
}

asio::awaitable<int> elect_master(const MasterOptions& options, ClientPtr client) {
  Result<json::value> elected;
  if (options.force) {
    std::string body = json::serialize(
        json::object{{"cluster", options.cluster}, {"set", options.set}, {"broker_id", options.broker_id}});
    elected =
        co_await change_by_any_controller(client, wire::request_code::kGantryControllerForceMaster, std::move(body));
    if (!elected && elected.error().code == Errc::unimplemented)
      co_return report({Errc::unimplemented, "--force needs controllers of Gantry 0.5.0 or later"});
  } else {
    elected = co_await request_election(client, options.cluster, options.set, options.broker_id);
  }
  if (!elected) co_return report(elected.error());
  json::object result{{"set", options.set}};
  for (const auto& [name, value] : elected->as_object()) result[name] = value;
  print_object(result, options.controllers.format);
  if (!options.wait || result.at("master_id").is_null()) co_return kDone;
  const auto master = result.at("master_id").to_number<std::int64_t>();
  const auto ready = co_await wait_until_serving(options, client, master);
  co_return ready ? kDone : report(ready.error());
}

std::string host_of_broker(const std::string& address) {
  const auto endpoint = net::parse_endpoint(address);
  return endpoint ? endpoint->host : address;
}

// Moves mastership away from the brokers that the options name, one set at a time.
class MasterDrain {
 public:
  MasterDrain(const MasterOptions& options, ClientPtr client) : options_(options), client_(std::move(client)) {}

  asio::awaitable<int> run() {
    const auto sets = co_await list_replica_sets(client_);
    if (!sets) co_return report(sets.error());
    std::vector<std::string> names;
    for (const json::value& value : *sets) {
      const SetStatus set = set_status_of(value);
      if (set.master()) ++masters_on_[host_of_broker(set.master()->address)];
      if (std::ranges::any_of(set.replicas, [this](const auto& one) { return leaves(one); })) names.push_back(set.name);
    }
    if (names.empty()) {
      co_return report(
          {Errc::not_found,
           fmt::format("no broker is registered at {}{}; gantry controller sets -o json shows the addresses",
                       options_.broker, options_.host)});
    }
    json::array rows;
    Result<json::object> row;
    for (const std::string& name : names) {
      row = co_await drain_set(name);
      if (!row) break;
      rows.push_back(*row);
    }
    print_list(rows, {"set", "changed", "master_id", "master_address"}, options_.controllers.format);
    co_return row ? kDone : report(row.error());
  }

 private:
  bool leaves(const ReplicaStatus& replica) const {
    return options_.host.empty() ? replica.address == options_.broker
                                 : host_of_broker(replica.address) == options_.host;
  }

  // The in-sync brokers that stay, best successor first: by brokerElectionPriority, then by the masters on their hosts.
  std::vector<ReplicaStatus> successors(const SetStatus& set) {
    std::vector<ReplicaStatus> staying = set.replicas;
    std::erase_if(staying, [this](const auto& one) { return leaves(one) || !one.alive || !one.in_sync; });
    std::ranges::sort(staying, {}, [this](const ReplicaStatus& one) {
      return std::tuple(one.priority, masters_on_[host_of_broker(one.address)], one.id);
    });
    return staying;
  }

  // Ends when the master is elsewhere and enough other brokers are in sync, so that the named ones can stop.
  asio::awaitable<Result<json::object>> drain_set(std::string name) {
    const auto deadline = std::chrono::steady_clock::now() + options_.timeout;
    bool changed = false;
    std::string why;
    do {
      const auto set = co_await read_set_status(client_, leader_, name);
      why = set ? what_is_stuck(*set) : set.error().message;
      if (set) {
        const auto others = static_cast<std::size_t>(
            std::ranges::count_if(set->replicas, [this](const auto& one) { return !leaves(one); }));
        if (others == 0) co_return fail(Errc::unavailable, "{} has no other broker that could be its master", name);
        const std::vector<ReplicaStatus> staying = successors(*set);
        const std::size_t needed = std::min(options_.min_in_sync, others);
        const ReplicaStatus* master = set->master();
        if (staying.size() < needed) {
          why = fmt::format("{} other brokers must be in sync (--min-in-sync), but {}", needed, why);
        } else if (master && !leaves(*master) && master->alive && set->masters_notified()) {
          json::object row{
              {"set", name}, {"changed", changed}, {"master_id", master->id}, {"master_address", master->address}};
          co_return row;
        } else if (master && leaves(*master)) {
          const auto elected = co_await request_election(client_, std::string(), name, staying.front().id);
          const Errc code = elected ? Errc::internal : elected.error().code;
          if (code == Errc::permission_denied || code == Errc::unauthenticated)
            co_return std::unexpected(elected.error());
          if (elected) ++masters_on_[host_of_broker(staying.front().address)];
          changed = changed || elected || code == Errc::timeout;
          why = elected ? "its new master has only just been elected" : elected.error().message;
        }
      }
      co_await wait_for(kMasterPoll);
    } while (std::chrono::steady_clock::now() < deadline);
    co_return fail(Errc::timeout, "{} is not ready to lose the broker: {}", name, why);
  }

  const MasterOptions& options_;
  ClientPtr client_;
  std::string leader_;
  std::map<std::string, std::size_t> masters_on_;  // By host.
};

asio::awaitable<int> drain_masters(const MasterOptions& options, ClientPtr client) {
  if (options.broker.empty() && options.host.empty())
    co_return report({Errc::invalid_argument, "expected --broker HOST:PORT or --host HOST"});
  MasterDrain drain(options, std::move(client));
  co_return co_await drain.run();
}

}  // namespace

void declare_controller_masters(CLI::App& controller, Invocation& invocation) {
  auto options = std::make_shared<MasterOptions>();
  const auto declare = controller_verb_declarer(options, invocation);
  auto* elect = declare(controller, "elect", "run a master election, or make a given broker the master", &elect_master);
  elect->add_option("set", options->set, "broker name of the replica set")->required();
  elect->add_option("--cluster", options->cluster, "fail unless the replica set belongs to this cluster");
  auto* broker_id = elect->add_option("--broker-id", options->broker_id,
                                      "broker to make master (default: the best candidate); with minInSyncReplicas=2, "
                                      "sends fail until another replica is in sync again");
  broker_id->check(CLI::Range(std::int64_t{1}, std::numeric_limits<std::int64_t>::max()).description(""));
  elect
      ->add_flag("--force", options->force,
                 "elect --broker-id although it is out of sync, if no in-sync broker is alive (can lose messages)")
      ->needs(broker_id);
  auto* wait = elect->add_flag("--wait", options->wait,
                               "return when the master accepts sends and all live replicas are in sync");
  add_duration(*elect, "--timeout", options->timeout, "how long --wait waits")->needs(wait);

  auto* drain = declare(controller, "drain", "move mastership away from a broker or a host, so that it can be stopped",
                        &drain_masters);
  auto* broker = drain->add_option("--broker", options->broker, "HOST:PORT of the broker, as it is registered");
  drain->add_option("--host", options->host, "all brokers that are registered with this host")->excludes(broker);
  drain
      ->add_option("--min-in-sync", options->min_in_sync,
                   "other brokers of each set that must be in sync before and afterwards, if it has that many")
      ->capture_default_str()
      ->check(CLI::Range(1, 32).description(""));
  add_duration(*drain, "--timeout", options->timeout, "how long to wait for each set");
}

}  // namespace gantry::cli
