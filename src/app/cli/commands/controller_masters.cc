#include "cli/commands/controller_masters.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <limits>

#include "base/exit_code.h"
#include "base/shell_word.h"
#include "cli/commands/controller_drain.h"
#include "cli/commands/controller_switch.h"
#include "cli/output.h"
#include "cli/values.h"
#include "wire/gantry_codes.h"

namespace gantry::cli {
namespace {

namespace asio = boost::asio;
namespace json = boost::json;

struct MasterOptions {
  ControllersOptions controllers;
  std::string set, cluster;
  std::int64_t broker_id = -1;
  bool wait = false, force = false;
  AbortOnLoss abort_on_loss;
  std::chrono::microseconds timeout = std::chrono::seconds(60);
};

asio::awaitable<Result<void>> wait_until_serving(const MasterOptions& options, ClientPtr client, std::int64_t master) {
  const auto deadline = std::chrono::steady_clock::now() + options.timeout;
  LeaderRequests leader(std::move(client));
  while (true) {
    const auto set = co_await leader.read_set(options.set);
    if (set && set->master() && set->master()->id != master) {
      co_return fail(Errc::unavailable, "broker {} has replaced broker {} meanwhile; see gantry controller explain {}",
                     set->master()->id, master, as_shell_word(options.set));
    }
    if (set && !set->not_restored.empty())
      co_return fail(Errc::unavailable, "broker {} is elected, but it {}", master, set->not_restored);
    if (set && is_serving(*set)) {
      if (const std::string left = what_is_stuck(*set); !left.empty()) print_error("warning: " + left);
      co_return Result<void>();
    }
    if (std::chrono::steady_clock::now() >= deadline) {
      const std::string why = set ? what_is_stuck(*set) : set.error().message;
      co_return fail(Errc::timeout, "broker {} is elected, but {} is not ready: {}", master, options.set, why);
    }
    co_await wait_for(controller::kMasterPoll);
  }
}

asio::awaitable<int> elect_master(const MasterOptions& options, ClientPtr client) {
  Result<json::value> elected;
  if (options.force) {
    std::string body = json::serialize(
        json::object{{"cluster", options.cluster}, {"set", options.set}, {"broker_id", options.broker_id}});
    elected =
        co_await change_by_any_controller(client, wire::request_code::kGantryControllerForceMaster, std::move(body));
  } else {
    LeaderRequests leader(client);
    const std::vector<std::int64_t> no_alternatives;
    elected =
        co_await leader.elect(options.cluster, options.set, options.broker_id, no_alternatives, options.abort_on_loss);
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
      ->add_flag(
          "--force", options->force,
          "elect --broker-id at once, without waiting for its data; if no in-sync broker is alive, also one that is "
          "out of sync (can lose messages)")
      ->needs(broker_id);
  add_abort_on_loss(*elect, options->abort_on_loss)->needs(broker_id)->excludes("--force");
  auto* wait = elect->add_flag("--wait", options->wait,
                               "return when the master accepts sends and all live replicas are in sync");
  add_duration(*elect, "--timeout", options->timeout, "how long --wait waits")->needs(wait);
  declare_controller_drain(controller, invocation);
}

}  // namespace gantry::cli
