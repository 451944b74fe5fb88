// gantry group list | create | describe | reset | delete.
#include "wire/headers/group.h"

#include <boost/json/array.hpp>
#include <cstdio>

#include "cli/commands/declarations.h"
#include "cli/commands/group_switch.h"
#include "cli/connection.h"
#include "cli/group_settings.h"
#include "cli/output.h"
#include "cli/values.h"
#include "cli/verb.h"
#include "cli/whole_sets.h"
#include "doctor/stranded_retries.h"
#include "lag/disabled_groups.h"
#include "net/clock.h"
#include "queueing/client_id.h"
#include "queueing/lite_topics.h"
#include "rocketmq/admin.h"
#include "rocketmq/cluster_groups.h"
#include "rocketmq/identity.h"
#include "wire/codes.h"

namespace gantry::cli {
namespace {

namespace asio = boost::asio;
namespace json = boost::json;
using rocketmq::AdminQueries;
using ClusterPtr = std::shared_ptr<rocketmq::Cluster>;

struct GroupOptions {
  ConnectionOptions connection;
  Format format = Format::table;
  std::string group;
  std::string topic;
  std::string to;
  bool keep_offsets = false;
  bool is_forced = false;
  GroupSettings settings;
};

Error no_such_group(const std::string& group) {
  return Error{Errc::not_found, fmt::format("group {} does not exist: groups are made by the first consumer; see them "
                                            "with: gantry group list",
                                            group)};
}

asio::awaitable<int> list_groups(const GroupOptions& options, ClusterPtr cluster) {
  const auto groups = co_await rocketmq::read_cluster_groups(cluster);
  if (!groups) co_return report(groups.error());
  json::array list;
  for (const auto& [group, known] : *groups) {
    list.push_back(json::object{{"group", group},
                                {"consumers", known.client_ids().size()},
                                {"brokers", known.brokers},
                                {"retry_max_times", known.retry_max_times}});
  }
  print_list(list, {"group", "consumers", "brokers", "retry_max_times"}, options.format);
  co_return kDone;
}

// Empty if the broker does not have the group.
asio::awaitable<Result<std::optional<wire::SubscriptionGroupConfig>>> stored_group(AdminQueries& admin,
                                                                                   std::string address,
                                                                                   const std::string& group) {
  auto known = co_await admin.groups(std::move(address));
  if (!known) co_return std::unexpected(known.error());
  const auto found = known->subscription_group_table.find(group);
  if (found == known->subscription_group_table.end()) co_return std::nullopt;
  co_return std::move(found->second);
}

asio::awaitable<bool> has_copied_group(AdminQueries& admin, std::string group, Slave slave) {
  const auto original = co_await stored_group(admin, slave.master, group);
  const auto copy = co_await stored_group(admin, slave.address, group);
  co_return original.has_value() && copy.has_value() && *original == *copy;
}

// Every broker is read before any is changed. One that lacks the group gets the settings of another.
asio::awaitable<int> create_group(const GroupOptions& options, ClusterPtr cluster) {
  AdminQueries admin(cluster);
  auto masters = co_await admin.masters();
  if (!masters) co_return report(masters.error());
  if (masters->empty()) co_return report(Error{Errc::unavailable, "no broker has a master"});
  if (const auto confirmed = co_await confirm_masters(cluster, {}); !confirmed)
    co_return report(in_context("creating group " + options.group, confirmed.error()));
  std::map<std::string, wire::SubscriptionGroupConfig> existing;
  for (const auto& [name, address] : *masters) {
    auto stored = co_await stored_group(admin, address, options.group);
    if (!stored) co_return report(stored.error());
    if (*stored) existing[name] = std::move(**stored);
  }
  const bool is_ordered =
      std::ranges::all_of(existing, [](const auto& one) { return one.second.consume_message_orderly; });
  if (options.settings.is_ordered && !is_ordered && !options.is_forced) {
    const doctor::OrderingRisk risk = co_await doctor::risk_of_ordering(cluster, options.group);
    if (!risk.stranded.empty())
      co_return report(Error{Errc::unavailable, risk.stranded + "; let them finish first, or use --force"});
    if (!risk.unknown.empty()) fmt::print(stderr, "warning: {}\n", risk.unknown);
  }
  wire::SubscriptionGroupConfig model;
  model.group_name = options.group;
  if (!existing.empty()) model = existing.begin()->second;
  json::object result{{"group", options.group}, {"created", existing.empty()}};
  for (const auto& [name, address] : *masters) {
    const bool has_group = existing.contains(name);
    auto config = changed_group(has_group ? existing[name] : model, options.settings);
    if (!config) co_return report(config.error());
    if (!has_group) copy_attributes(model, *config);
    wire::Command request = wire::make_request(wire::request_code::kUpdateAndCreateSubscriptiongroup);
    request.body = wire::encode_body(*config);
    auto written = co_await cluster->call_ok(address, std::move(request));
    if (!written) co_return report(in_context("creating group " + options.group, written.error()));
    auto stored = co_await stored_group(admin, address, options.group);
    if (!stored) co_return report(stored.error());
    if (!*stored || !is_applied(*config, **stored))
      co_return report(
          Error{Errc::unavailable,
                fmt::format("broker {} has ignored some settings: they need RocketMQ 5, and lite groups 5.5", name)});
    for (auto& [key, value] : group_settings_json(**stored)) result[key] = value;
  }
  const std::set<std::string> all_brokers;
  const std::function has_change = [&](Slave slave) { return has_copied_group(admin, options.group, slave); };
  co_await wait_for_slaves(cluster, all_brokers, has_change);
  print_object(result, options.format);
  co_return kDone;
}

asio::awaitable<void> warn_of_write_only(ClusterPtr cluster, std::string topic, json::array& warnings) {
  const auto route = co_await cluster->route(topic);
  if (!route) co_return;
  for (const wire::QueueData& queues : route->queues) {
    if ((queues.perm & wire::perm::kRead) == 0)
      warnings.emplace_back(lag::write_only_warning(queues.broker_name, topic));
  }
}

asio::awaitable<int> describe_group(const GroupOptions& options, ClusterPtr cluster) {
  AdminQueries admin(cluster);
  auto masters = co_await admin.masters();
  if (!masters) co_return report(masters.error());
  bool exists = false;
  std::map<std::string, json::object> clients;
  std::set<std::string> topics;
  json::object subscriptions;
  std::string type, model;
  json::array warnings;
  json::value settings;
  for (const auto& [name, address] : *masters) {
    auto known = co_await admin.groups(address);
    if (!known) co_return report(known.error());
    const auto config = known->subscription_group_table.find(options.group);
    if (config != known->subscription_group_table.end()) {
      exists = true;
      settings = group_settings_json(config->second);
      if (!config->second.consume_enable) warnings.emplace_back(lag::disabled_group_warning(name, options.group));
    }
    auto of_group = co_await admin.topics_of_group(address, options.group);
    if (!of_group) co_return report(of_group.error());
    for (const std::string& topic : *of_group) topics.emplace(queueing::parent_of_lite_queue(topic));
    auto connection = co_await admin.consumer_connection(address, options.group);
    if (!connection && connection.error().code == Errc::not_found) continue;  // nobody is connected
    if (!connection) co_return report(connection.error());
    type = connection->consume_type;
    model = connection->message_model;
    for (const auto& [topic, subscription] : connection->subscription_table) {
      subscriptions[topic] = subscription.sub_string;
      topics.insert(topic);
    }
    for (const auto& client : connection->connection_set) {
      clients[client.client_id] = json::object{{"client_id", queueing::shown_client_id(client.client_id)},
                                               {"address", client.client_addr},
                                               {"language", client.language},
                                               {"version", rocketmq::version_name(client.version)}};
    }
  }
  if (!exists && clients.empty() && topics.empty()) {
    co_return report(no_such_group(options.group));
  }
  for (const std::string& topic : topics) co_await warn_of_write_only(cluster, topic, warnings);
  json::array client_list, topic_list;
  for (auto& [id, client] : clients) client_list.push_back(std::move(client));
  for (const std::string& topic : topics) topic_list.emplace_back(topic);
  if (options.format != Format::table) {
    print_object(json::object{{"group", options.group},
                              {"consume_type", type.empty() ? json::value(nullptr) : json::value(type)},
                              {"message_model", model.empty() ? json::value(nullptr) : json::value(model)},
                              {"topics", topic_list},
                              {"subscriptions", subscriptions},
                              {"settings", settings},
                              {"clients", client_list},
                              {"warnings", warnings}},
                 options.format);
    co_return kDone;
  }
  print_object(json::object{{"group", options.group},
                            {"consume type", type.empty() ? json::value(nullptr) : json::value(type)},
                            {"message model", model.empty() ? json::value(nullptr) : json::value(model)},
                            {"topics", topic_list},
                            {"subscriptions", subscriptions},
                            {"settings", settings}},
               options.format);
  print("\n");
  print_list(client_list, {"client_id", "address", "language", "version"}, options.format);
  for (const json::value& warning : warnings) print("warning: " + to_cell(warning) + "\n");
  co_return kDone;
}

// Where the group stands, by queue; a queue that nobody can tell of is left out.
asio::awaitable<Result<std::map<rocketmq::MessageQueue, std::int64_t>>> committed_offsets(AdminQueries& admin,
                                                                                          const GroupOptions& options) {
  std::map<rocketmq::MessageQueue, std::int64_t> offsets;
  auto masters = co_await admin.masters();
  if (!masters) co_return std::unexpected(masters.error());
  for (const auto& [name, address] : *masters) {
    auto answer = co_await admin.consume_stats(address, options.group, options.topic);
    if (!answer) continue;
    for (const auto& [queue, of_queue] : answer->offset_table) offsets[queue] = of_queue.consumer_offset;
  }
  co_return offsets;
}

// False too if the groups cannot be listed, which takes more permissions than a reset.
asio::awaitable<bool> is_lite_group(AdminQueries& admin, const GroupOptions& options) {
  const auto masters = co_await admin.masters();
  if (!masters || masters->empty()) co_return false;
  const auto group = co_await stored_group(admin, masters->begin()->second, options.group);
  co_return group &&
      *group&& queueing::attribute_of((*group)->attributes, queueing::attribute::kLiteParent) == options.topic;
}

// A group that was deleted with --keep-offsets still has those. If a broker does not say, the group may exist.
asio::awaitable<bool> may_exist(AdminQueries& admin, std::string group) {
  const auto masters = co_await admin.masters();
  if (!masters) co_return true;
  for (const auto& [name, address] : *masters) {
    const auto stored = co_await stored_group(admin, address, group);
    if (!stored || stored->has_value()) co_return true;
    const auto topics = co_await admin.topics_of_group(address, group);
    if (!topics || !topics->empty()) co_return true;
  }
  co_return false;
}

// Running consumers move the master's offset on, so a copy can lie anywhere between it and the reset one.
asio::awaitable<bool> has_copied_reset(AdminQueries& admin, std::string group, const rocketmq::ResetResult& reset,
                                       Slave slave) {
  for (const auto& [queue, offset] : reset.offsets) {
    if (queue.broker_name != slave.broker) continue;
    const auto copy = co_await admin.committed(slave.address, group, queue);
    const auto original = co_await admin.committed(slave.master, group, queue);
    if (!original || !original->has_value()) continue;
    if (!copy || *copy < std::min(offset, **original) || *copy > std::max(offset, **original)) co_return false;
  }
  co_return true;
}

// The reset itself reports a topic without a route.
asio::awaitable<Result<void>> confirm_masters_of_topic(ClusterPtr cluster, std::string topic) {
  const auto route = co_await cluster->route(topic);
  if (!route) co_return Result<void>{};
  std::set<std::string> brokers;
  for (const wire::QueueData& queues : route->queues) brokers.insert(queues.broker_name);
  co_return co_await confirm_masters(cluster, std::move(brokers));
}

asio::awaitable<int> reset_group(const GroupOptions& options, ClusterPtr cluster) {
  auto time = parse_time(options.to, net::unix_now_ms());
  if (!time) co_return report(in_context("--to", time.error()));
  if (const auto confirmed = co_await confirm_masters_of_topic(cluster, options.topic); !confirmed)
    co_return report(in_context("resetting group " + options.group, confirmed.error()));
  AdminQueries admin(cluster);
  if (const bool is_lite = co_await is_lite_group(admin, options); is_lite) {
    co_return report(
        Error{Errc::invalid_argument,
              fmt::format("{} is a lite group: its consumers choose an offset when they subscribe", options.group)});
  }
  if (!options.is_forced) {
    const bool exists = co_await may_exist(admin, options.group);
    if (!exists)
      co_return report(Error{Errc::not_found, no_such_group(options.group).message + "; --force sets its offsets"});
  }
  auto before = co_await committed_offsets(admin, options);
  if (!before) co_return report(before.error());
  auto result = co_await admin.reset_offsets(options.topic, options.group, *time);
  if (!result) co_return report(in_context("resetting group " + options.group, result.error()));
  json::array list;
  std::set<std::string> brokers;
  for (const auto& [queue, offset] : result->offsets) {
    brokers.insert(queue.broker_name);
    const auto was = before->find(queue);
    list.push_back(json::object{{"broker", queue.broker_name},
                                {"queue_id", queue.queue_id},
                                {"before", was == before->end() ? json::value(nullptr) : json::value(was->second)},
                                {"offset", offset}});
  }
  const std::function has_change = [&](Slave slave) { return has_copied_reset(admin, options.group, *result, slave); };
  co_await wait_for_slaves(cluster, std::move(brokers), has_change);
  print_list(list, {"broker", "queue_id", "before", "offset"}, options.format);
  co_return kDone;
}

asio::awaitable<Result<void>> check_idle_group(AdminQueries& admin, std::string group) {
  const auto masters = co_await admin.masters();
  if (!masters) co_return std::unexpected(masters.error());
  bool exists = false;
  for (const auto& [name, address] : *masters) {
    const auto known = co_await stored_group(admin, address, group);
    if (!known) co_return std::unexpected(known.error());
    if (!known->has_value()) continue;
    exists = true;
    const auto members = co_await admin.consumer_connection(address, group);
    if (!members && members.error().code != Errc::not_found) co_return std::unexpected(members.error());
    if (members && !members->connection_set.empty())
      co_return fail(Errc::unavailable, "group {} has connected consumers; stop them, or use --force", group);
  }
  if (!exists) co_return std::unexpected(no_such_group(group));
  co_return Result<void>{};
}

// Apache's slaves copy the deletion of the definition, but would keep the offsets.
asio::awaitable<int> delete_group(const GroupOptions& options, ClusterPtr cluster) {
  if (const auto confirmed = co_await confirm_masters(cluster, {}); !confirmed)
    co_return report(in_context("deleting group " + options.group, confirmed.error()));
  AdminQueries admin(cluster);
  if (!options.is_forced) {
    const auto idle = co_await check_idle_group(admin, options.group);
    if (!idle) co_return report(idle.error());
  }
  const std::set<std::string> all_brokers;
  const auto slaves = co_await slaves_for_deletion(cluster, all_brokers, options.is_forced);
  if (!slaves) co_return report(in_context("deleting group " + options.group, slaves.error()));
  wire::DeleteSubscriptionGroupRequestHeader header;
  header.group_name = options.group;
  header.clean_offset = !options.keep_offsets;
  wire::Command request = wire::make_request(wire::request_code::kDeleteSubscriptiongroup, header);
  auto deleted = co_await admin.delete_group(options.group, !options.keep_offsets);
  if (deleted) deleted = co_await send_to_slaves(cluster, *slaves, std::move(request));
  if (!deleted) co_return report(in_context("deleting group " + options.group, deleted.error()));
  print_object(json::object{{"group", options.group}, {"deleted", true}}, options.format);
  co_return kDone;
}

}  // namespace

void declare_group(CLI::App& command, Invocation& invocation) {
  command.require_subcommand(1);
  auto options = std::make_shared<GroupOptions>();
  declare_verb(command, "list", "list consumer groups", options, invocation, &list_groups);
  CLI::App& create = declare_verb(command, "create", "create a group, or change the given settings of one", options,
                                  invocation, &create_group);
  add_group(create, "group,--group,-g", options->group, "consumer group")->required();
  add_group_settings(create, options->settings);
  create.add_flag("--force", options->is_forced, "with --ordered: strand the retries that wait");
  CLI::App& describe = declare_verb(command, "describe", "show clients and subscriptions of a group", options,
                                    invocation, &describe_group);
  add_group(describe, "group,--group,-g", options->group, "consumer group")->required();
  CLI::App& reset = declare_verb(command, "reset", "reset a group's offsets", options, invocation, &reset_group);
  add_group(reset, "group,--group,-g", options->group, "consumer group")->required();
  add_topic(reset, "--topic,-t", options->topic, "topic")->required();
  reset
      .add_option("--to", options->to,
                  "earliest, latest or now (skips the backlog), 2026-01-31T12:00:00Z, -10m, or Unix ms")
      ->required();
  reset.add_flag("--force", options->is_forced, "set the offsets although the group does not exist");
  declare_group_switch(command, invocation);
  CLI::App& remove =
      declare_verb(command, "delete", "delete a group and its offsets", options, invocation, &delete_group);
  add_group(remove, "group,--group,-g", options->group, "consumer group")->required();
  remove.add_flag("--keep-offsets", options->keep_offsets, "keep the group's committed offsets");
  remove.add_flag("--force", options->is_forced, "delete it although consumers are connected or a replica is down");
}

}  // namespace gantry::cli
