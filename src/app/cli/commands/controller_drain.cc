#include "cli/commands/controller_drain.h"

#include "base/exit_code.h"
#include "cli/commands/controller_switch.h"
#include "cli/values.h"
#include "controller/maintenance/drain.h"
#include "wire/gantry_codes.h"

namespace gantry::cli {
namespace {

namespace asio = boost::asio;
namespace json = boost::json;

struct DrainOptions : controller::DrainRequest {
  ControllersOptions controllers;
  AbortOnLoss abort_on_loss;
};

class LiveDrainEnvironment final : public controller::DrainEnvironment {
 public:
  LiveDrainEnvironment(ClientPtr client, Format format, AbortOnLoss abort_on_loss)
      : leader_(std::move(client)), format_(format), abort_on_loss_(abort_on_loss) {}

  asio::awaitable<Result<controller::SetStatus>> read_set(std::string name) override {
    return leader_.read_set(std::move(name));
  }
  asio::awaitable<Result<json::value>> switch_master(std::string set, std::int64_t broker_id,
                                                     std::vector<std::int64_t> alternatives) override {
    return leader_.elect(std::string(), std::move(set), broker_id, std::move(alternatives), abort_on_loss_);
  }
  asio::awaitable<Result<json::value>> claim(std::string body) override {
    return leader_.call(wire::request_code::kGantryControllerClaimDrain, std::move(body), kAnswerWithin);
  }
  asio::awaitable<void> sleep(std::chrono::milliseconds time) override { return wait_for(time); }
  std::chrono::steady_clock::time_point now() const override { return std::chrono::steady_clock::now(); }
  void show(const std::string& progress) override { print_error(progress); }
  void show_drained(const json::array& rows) override {
    print_list(rows, {"set", "changed", "master_id", "master_address"}, format_);
  }

 private:
  LeaderRequests leader_;
  Format format_;
  AbortOnLoss abort_on_loss_;
};

asio::awaitable<int> drain_masters(const DrainOptions& options, ClientPtr client) {
  if (options.broker.empty() && options.host.empty())
    co_return report({Errc::invalid_argument, "expected --broker HOST:PORT or --host HOST"});
  const auto listed = co_await list_replica_sets(client);
  if (!listed) co_return report(listed.error());
  std::vector<controller::SetStatus> sets;
  for (const json::value& set : *listed) sets.push_back(controller::set_status_of(set));
  controller::DrainRequest request = options;
  request.controller_address = client->endpoints().front();
  LiveDrainEnvironment environment(client, options.controllers.format, options.abort_on_loss);
  const auto drained = co_await controller::drain_masters(std::move(request), std::move(sets), environment);
  co_return drained ? kDone : report(drained.error());
}

struct ReadyOptions {
  ControllersOptions controllers;
  std::string set;
  std::string broker;
};

asio::awaitable<int> check_broker_ready(const ReadyOptions& options, ClientPtr client) {
  LeaderRequests leader(std::move(client));
  const auto set = co_await leader.read_set(options.set);
  if (!set) co_return report(set.error());
  if (const auto ready = controller::check_in_sync(*set, options.broker); !ready) co_return report(ready.error());
  json::object result{{"set", options.set}, {"broker", options.broker}, {"ready", true}};
  for (const controller::ReplicaStatus& replica : set->replicas) {
    if (replica.address == options.broker && replica.alive) result["fitness"] = replica.fitness;
  }
  print_object(result, options.controllers.format);
  co_return kDone;
}

void declare_controller_ready(CLI::App& controller, Invocation& invocation) {
  auto options = std::make_shared<ReadyOptions>();
  const auto declare = controller_verb_declarer(options, invocation);
  auto* ready = declare(controller, "ready", "exit with 0 if a broker is alive and in sync, as a readiness check",
                        &check_broker_ready);
  ready->add_option("set", options->set, "broker name of the replica set")->required();
  ready->add_option("--broker", options->broker, "HOST:PORT of the broker, as it is registered")->required();
}

}  // namespace

void declare_controller_drain(CLI::App& controller, Invocation& invocation) {
  auto options = std::make_shared<DrainOptions>();
  const auto declare = controller_verb_declarer(options, invocation);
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
  add_abort_on_loss(*drain, options->abort_on_loss);
  drain->add_flag("--cancel", options->cancel,
                  "release a drained broker that will not be stopped, so that other drains need not wait for it");
  declare_controller_ready(controller, invocation);
}

}  // namespace gantry::cli
