// gantry controller status | sets | explain. The other verbs are in controller_masters.cc and controller_members.cc.
#include "cli/commands/controller_operations.h"

#include <boost/asio/co_spawn.hpp>
#include <boost/json/array.hpp>
#include <boost/json/serialize.hpp>

#include "base/exit_code.h"
#include "cli/commands/controller_masters.h"
#include "cli/commands/controller_members.h"
#include "cli/commands/controller_requests.h"
#include "cli/commands/declarations.h"
#include "cli/connection.h"
#include "doctor/controller_alerts.h"
#include "doctor/controller_group.h"
#include "cli/output.h"
#include "rocketmq/controller_client.h"
#include "wire/codes.h"
#include "wire/gantry_codes.h"

namespace gantry::cli {
namespace {

namespace asio = boost::asio;
namespace json = boost::json;
using rocketmq::ControllerClient;
struct OperationOptions {
  ControllersOptions controllers;
  std::string set;
};

asio::awaitable<int> show_status(const OperationOptions& options, ClientPtr client) {
  json::array nodes;
  json::object result{{"leader", nullptr}, {"term", nullptr}, {"commit_index", nullptr}};
  std::int64_t newest = -1;
  const auto answers = co_await doctor::ask_nodes(client->remoting(), client->endpoints(), doctor::kStatusWithin);
  for (const auto& [address, answer] : answers) {
    if (!answer) {
      print_error(answer.error().message);
      nodes.push_back(
          json::object{{"id", nullptr},
                       {"address", address},
                       {"role", answer.error().code == Errc::unimplemented ? "of another kind" : "unreachable"},
                       {"term", nullptr},
                       {"applied_index", nullptr},
                       {"brokers_alive", nullptr},
                       {"unknown_brokers", nullptr},
                       {"alive", false}});
      continue;
    }
    const json::object& node = *answer;
    // null: it is of no group yet
    const std::int64_t term = node.at("term").is_null() ? -1 : node.at("term").to_number<std::int64_t>();
    if (term > newest || (term == newest && node.at("role") == "leader")) {
      newest = term;
      result["leader"] = node.at("leader");
      result["term"] = term;
      result["commit_index"] = node.at("commit_index");
    }
    nodes.push_back(json::object{
        {"id", node.at("name")},
        {"address", address},
        {"role", node.at("role")},
        {"term", node.at("term")},
        {"applied_index", node.at("applied_index")},
        {"brokers_alive", node.at("brokers_alive")},
        {"unknown_brokers", node.contains("unknown_brokers") ? node.at("unknown_brokers") : json::value(nullptr)},
        {"alive", true}});
  }
  const bool led = !result.at("leader").is_null();
  if (options.controllers.format == Format::table) {
    print_list(nodes, {"id", "address", "role", "term", "applied_index", "brokers_alive", "unknown_brokers"},
               options.controllers.format);
    if (!led) print_error(doctor::why_no_leader(answers));
    for (const json::value& alert : doctor::controller_alerts(answers)) {
      print_error(fmt::format("warning: {}; {}", std::string_view(alert.at("message").as_string()),
                              std::string_view(alert.at("advice").as_string())));
    }
  } else {
    result["nodes"] = std::move(nodes);
    result["alerts"] = doctor::controller_alerts(answers);
    print_object(result, options.controllers.format);
  }
  co_return led ? kDone : kFailed;
}

asio::awaitable<int> show_sets(const OperationOptions& options, ClientPtr client) {
  auto listed = co_await list_replica_sets(client);
  if (!listed) co_return report(listed.error());
  json::array& all = *listed;
  if (options.controllers.format == Format::table) {
    for (json::value& set : all) {
      std::string members;
      for (const json::value& member : set.at("replicas").as_array()) {
        const auto id = member.at("id").to_number<std::int64_t>();
        const bool alive = member.at("alive").as_bool();
        members += fmt::format("{}{}{}", members.empty() ? "" : " ", id, alive ? "" : " (silent)");
      }
      set.as_object()["replicas"] = members;
      std::string in_sync;
      for (const json::value& id : set.at("in_sync").as_array())
        in_sync += fmt::format("{}{}", in_sync.empty() ? "" : " ", id.to_number<std::int64_t>());
      set.as_object()["in_sync"] = in_sync;
    }
  }
  print_list(all, {"cluster", "set", "master_id", "master_address", "master_epoch", "in_sync", "replicas"},
             options.controllers.format);
  co_return kDone;
}

asio::awaitable<int> explain_set(const OperationOptions& options, ClientPtr client) {
  std::string body = json::serialize(json::object{{"set", options.set}});
  auto answer = co_await ask_any_controller(client, wire::request_code::kGantryControllerSets, std::move(body));
  if (!answer) co_return report(answer.error());
  if (answer->as_array().empty()) {
    co_return report({Errc::not_found, fmt::format("set {} is not known to the controllers; see them with: gantry "
                                                   "controller sets",
                                                   options.set)});
  }
  const json::object& set = answer->as_array()[0].as_object();
  if (options.controllers.format != Format::table) {
    print_object(set, options.controllers.format);
    co_return kDone;
  }
  for (const json::value& line : set.at("explanation").as_array()) print(to_cell(line) + "\n");
  co_return kDone;
}

}  // namespace

void declare_controller_operations(CLI::App& controller, Invocation& invocation) {
  auto options = std::make_shared<OperationOptions>();
  const auto declare = controller_verb_declarer(options, invocation);
  declare(controller, "status", "show each controller's role and log position, and failover alerts", &show_status);
  declare(controller, "sets", "list replica sets with their master, epochs and in-sync replicas", &show_sets);
  auto* explain = declare(controller, "explain", "show a replica set's recent elections and their reasons", &explain_set);
  explain->add_option("set", options->set, "broker name of the replica set")->required();
  declare_controller_masters(controller, invocation);
  declare_controller_members(controller, invocation);
}

}  // namespace gantry::cli
