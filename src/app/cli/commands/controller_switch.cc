#include "cli/commands/controller_switch.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json/serialize.hpp>

#include "base/json_members.h"
#include "cli/setting_options.h"
#include "controller/elections/planned_switches.h"
#include "wire/gantry_codes.h"

namespace gantry::cli {

namespace asio = boost::asio;
namespace json = boost::json;

namespace {

constexpr std::chrono::milliseconds kMasterPollTimeout{3'000};

asio::awaitable<Result<json::value>> request_election(ClientPtr client, std::string cluster, std::string set) {
  wire::ElectMasterRequestHeader header;
  header.cluster_name = std::move(cluster);
  header.broker_name = std::move(set);
  header.broker_id = -1;
  header.designate_elect = false;
  auto elected = co_await client->elect_master(std::move(header));
  if (!elected) co_return std::unexpected(elected.error().error);
  const auto& master = elected->master;
  json::object result{{"changed", elected->changed},
                      {"master_id", or_null(master.master_broker_id)},
                      {"master_address", or_null(master.master_address)},
                      {"master_epoch", or_null(master.master_epoch)}};
  co_return json::value(std::move(result));
}

// Why the leader did not make a switch that was to abort on loss. Empty if it did, or failed for another reason.
std::vector<std::string> losses_in(const Result<json::value>& response) {
  std::vector<std::string> losses;
  if (response && response->as_object().contains("losses")) {
    for (const json::value& loss : response->at("losses").as_array()) losses.emplace_back(loss.as_string());
  }
  return losses;
}

}  // namespace

CLI::Option* add_abort_on_loss(CLI::App& command, AbortOnLoss& abort_on_loss) {
  return add_switch(
      command, "--abort-on-loss", [&abort_on_loss](bool is_on) { abort_on_loss = is_on; },
      "also refuse a switch that cannot be checked. By default, only a known loss is refused; --abort-on-loss=false "
      "accepts that too");
}

asio::awaitable<Result<json::value>> LeaderRequests::call(std::int32_t code, std::string body,
                                                          std::chrono::milliseconds timeout) {
  if (leader_.empty()) {
    auto found = co_await client_->find_leader();
    if (!found) co_return std::unexpected(found.error().error);
    leader_ = std::move(*found);
  }
  auto response = co_await ask_controller(client_, leader_, code, std::move(body), timeout);
  if (!response) leader_.clear();
  co_return response;
}

asio::awaitable<Result<controller::SetStatus>> LeaderRequests::read_set(std::string name) {
  const std::string body = json::serialize(json::object{{"set", name}});
  const auto sets = co_await call(wire::request_code::kGantryControllerSets, body, kMasterPollTimeout);
  if (!sets) co_return std::unexpected(sets.error());
  if (sets->as_array().empty()) co_return fail(Errc::not_found, "set {} is not known to the controllers", name);
  controller::SetStatus status = controller::set_status_of(sets->at(0));
  const auto handover = co_await call(wire::request_code::kGantryControllerHandover, body, kMasterPollTimeout);
  if (!handover || !handover->at("step").is_string()) co_return status;
  status.step = handover->at("step").as_string();
  for (const json::value& one : handover->at("problems").as_array())
    status.problems[one.at("broker_id").to_number<std::int64_t>()] = one.at("problem").as_string();
  for (controller::ReplicaStatus& replica : status.replicas)
    replica.blocked = std::ranges::contains(handover->at("blocked").as_array(), json::value(replica.id));
  if (const json::value* minimum = handover->as_object().if_contains("min_in_sync"))
    status.min_in_sync = minimum->to_number<std::int64_t>();
  if (const json::value* lack = handover->as_object().if_contains("not_restored"))
    status.not_restored = lack->as_string();
  co_return status;
}

asio::awaitable<Result<json::value>> LeaderRequests::request_switch(json::object request) {
  constexpr int kAttempts = 3;   // The leader may just have changed.
  constexpr int kWaitsMax = 36;  // An hour. The switch goes on without this command after that.
  const std::chrono::milliseconds timeout(controller::PlannedSwitches::kResponseMs);
  const std::string set(request.at("set").as_string());
  Result<json::value> elected;
  for (int attempts = 0, waits = 0; attempts < kAttempts && waits < kWaitsMax;) {
    const auto sent = std::chrono::steady_clock::now();
    std::string body = json::serialize(request);
    elected = co_await call(wire::request_code::kGantryControllerSwitchMaster, std::move(body), timeout);
    if (elected) break;
    const bool is_slow = elected.error().code == Errc::timeout &&
                         std::chrono::steady_clock::now() - sent >= timeout - kMasterPollTimeout;
    if (!is_slow && elected.error().code != Errc::unavailable) break;
    if (is_slow) print_error(fmt::format("{}: still waiting for the switch", set));
    request["resume"] = is_slow;
    ++(is_slow ? waits : attempts);
  }
  co_return elected;
}

asio::awaitable<Result<json::value>> LeaderRequests::elect(std::string cluster, std::string set, std::int64_t broker_id,
                                                           std::vector<std::int64_t> alternatives,
                                                           AbortOnLoss abort_on_loss) {
  if (broker_id < 0) co_return co_await request_election(client_, cluster, set);
  json::object request{{"cluster", cluster}, {"set", set}};
  request["alternatives"] = json::array(alternatives.begin(), alternatives.end());
  request[abort_on_loss.value_or(true) ? "broker_id_unless_loss" : "broker_id"] = broker_id;
  if (!abort_on_loss.has_value()) request["accepts_unchecked"] = true;
  Result<json::value> elected = co_await request_switch(std::move(request));
  if (const std::vector<std::string> losses = losses_in(elected); !losses.empty()) {
    for (const std::string& loss : losses) print_error(fmt::format("{}: {}", set, loss));
    co_return fail(Errc::cancelled,
                   "{} keeps its master, because a switch could lose messages; --abort-on-loss=false accepts that",
                   set);
  }
  if (elected) {
    for (const json::value& warning : elected->at("warnings").as_array())
      print_error(fmt::format("warning: {}: {}", set, std::string_view(warning.as_string())));
    elected->as_object().stable_erase("warnings");
  }
  co_return elected;
}

}  // namespace gantry::cli
