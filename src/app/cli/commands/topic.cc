// gantry topic list | create | update | delete | describe.
#include "wire/bodies/topic.h"

#include <boost/json/array.hpp>
#include <cstdio>
#include <ranges>

#include "cli/commands/declarations.h"
#include "cli/connection.h"
#include "cli/output.h"
#include "cli/values.h"
#include "cli/verb.h"
#include "cli/whole_sets.h"
#include "queueing/lite_topics.h"
#include "rocketmq/admin.h"
#include "wire/broker_config.h"
#include "wire/codes.h"
#include "wire/headers/admin.h"

namespace gantry::cli {
namespace {

namespace asio = boost::asio;
namespace json = boost::json;
using rocketmq::AdminQueries;
using ClusterPtr = std::shared_ptr<rocketmq::Cluster>;

constexpr std::int32_t kNewTopicQueues = 8;

struct TopicOptions {
  ConnectionOptions connection;
  Format format = Format::table;
  std::string topic;
  bool all = false;
  std::optional<std::int32_t> queues;
  bool is_forced = false;
  bool order = false;
  bool shrink = false;
  std::string type;
  std::chrono::microseconds lite_expiration{-1};  // Negative: not given.
  std::vector<std::string> brokers;
};

std::string perm_text(std::int32_t perm) {
  std::string text;
  text += (perm & wire::perm::kRead) != 0 ? 'R' : '-';
  text += (perm & wire::perm::kWrite) != 0 ? 'W' : '-';
  return text;
}

// Only those that were given. Brokers keep the others.
std::map<std::string, std::string> changed_attributes(const TopicOptions& options) {
  std::map<std::string, std::string> attributes;
  if (!options.type.empty()) attributes[queueing::attribute::kMessageType] = options.type;
  if (options.lite_expiration.count() >= 0) {
    const auto minutes = std::chrono::ceil<std::chrono::minutes>(options.lite_expiration).count();
    attributes[queueing::attribute::kLiteExpirationMinutes] = std::to_string(minutes == 0 ? -1 : minutes);
  }
  return attributes;
}

json::value type_of(const wire::TopicConfig& config) {
  const std::string type(queueing::attribute_of(config.attributes, queueing::attribute::kMessageType));
  return type.empty() ? json::value(nullptr) : json::value(type);
}

void add_attribute_options(CLI::App& command, TopicOptions& options) {
  const std::vector<std::string> types(queueing::kMessageTypes.begin(), queueing::kMessageTypes.end());
  command.add_option("--type", options.type, "the type of message that gRPC clients may send")->check(CLI::IsMember(types));
  add_duration(command, "--lite-expiration", options.lite_expiration,
               "delete a lite topic this long after its last message, in whole minutes; 0s: never");
  command.add_option("--broker,-b", options.brokers, "only on this broker; may be repeated");
}

// Apache's brokers accept lite messages even if they cannot deliver them.
asio::awaitable<void> warn_without_light_queues(const TopicOptions& options, ClusterPtr cluster) {
  if (options.type != "LITE") co_return;
  AdminQueries admin(cluster);
  const auto masters = co_await admin.masters();
  if (!masters) co_return;
  for (const auto& [name, address] : *masters) {
    if (!options.brokers.empty() && std::ranges::count(options.brokers, name) == 0) continue;
    const auto config = co_await cluster->call_ok(address, wire::make_request(wire::request_code::kGetBrokerConfig));
    if (config && wire::BrokerConfig(config->body).lacks_light_queues())
      fmt::print(stderr, "warning: broker {} delivers no lite messages until it has enableLmq=true and enableMultiDispatch=true\n", name);
  }
}

asio::awaitable<int> list_topics(const TopicOptions& options, ClusterPtr cluster) {
  AdminQueries admin(cluster);
  auto topics = co_await admin.topic_list();
  if (!topics) co_return report(topics.error());
  if (!options.all) {
    auto info = co_await admin.cluster_info();
    const std::set<std::string> own = info ? rocketmq::topics_of_brokers(*info) : std::set<std::string>{};
    std::erase_if(*topics, [&](const auto& topic) { return rocketmq::is_system_topic(topic) || own.contains(topic); });
  }
  json::array list;
  for (const std::string& topic : *topics) list.push_back(json::object{{"topic", topic}});
  print_list(list, {"topic"}, options.format);
  co_return kDone;
}

using ConfigsByBroker = std::map<std::string, wire::TopicConfig>;

// Of the brokers that have the topic. RocketMQ 4 does not show one topic's settings, so its route stands in for them.
asio::awaitable<Result<ConfigsByBroker>> existing_configs(std::string topic, ClusterPtr cluster) {
  ConfigsByBroker configs;
  auto route = co_await cluster->route(topic, rocketmq::Freshness::now);
  if (!route && route.error().code == Errc::not_found) co_return configs;
  if (!route) co_return std::unexpected(route.error());
  AdminQueries admin(cluster);
  for (const wire::QueueData& data : route->queues) {
    wire::TopicConfig& config = configs[data.broker_name];
    config.topic_name = topic;
    config.read_queue_nums = data.read_queue_nums;
    config.write_queue_nums = data.write_queue_nums;
    config.perm = data.perm;
    const std::string* master = route->master(data.broker_name);
    if (master == nullptr) continue;
    auto stored = co_await admin.topic_config(*master, topic);
    if (stored) config = std::move(*stored);
  }
  co_return configs;
}

std::int32_t queues_of(const wire::TopicConfig& config) {
  return std::max(config.read_queue_nums, config.write_queue_nums);
}

// Only the given settings change. A broker that lacks the topic gets the queues and the type that another one has.
Result<wire::TopicConfig> config_for(const std::string& broker, const ConfigsByBroker& existing,
                                     const TopicOptions& options) {
  wire::TopicConfig config;
  config.topic_name = options.topic;
  config.read_queue_nums = config.write_queue_nums = kNewTopicQueues;
  if (const auto own = existing.find(broker); own != existing.end()) {
    config = own->second;
    config.attributes.clear();  // The broker keeps those that the request leaves out.
    if (options.queues && *options.queues < queues_of(config) && !options.shrink) {
      return fail(Errc::already_exists,
                  "topic {} exists and has {} queues on {}: with {} nobody would see the messages of queues {} to {} "
                  "any more; --shrink does it all the same",
                  options.topic, queues_of(config), broker, *options.queues, *options.queues, queues_of(config) - 1);
    }
  } else if (!existing.empty()) {
    const wire::TopicConfig& other = existing.begin()->second;
    config.read_queue_nums = config.write_queue_nums = queues_of(other);
    config.order = other.order;
    config.attributes = other.attributes;
  }
  if (options.queues) config.read_queue_nums = config.write_queue_nums = *options.queues;
  config.order = config.order || options.order;
  for (const auto& [name, value] : changed_attributes(options)) config.attributes[name] = value;
  return config;
}

asio::awaitable<bool> has_copied_topic(ClusterPtr cluster, std::string topic, Slave slave) {
  AdminQueries admin(cluster);
  const auto original = co_await admin.topic_config(slave.master, topic);
  if (!original) co_return true;  // Nothing could show the copy.
  const auto copy = co_await admin.topic_config(slave.address, topic);
  co_return copy.has_value() && *copy == *original;
}

asio::awaitable<Result<void>> write_configs(const TopicOptions& options, ConfigsByBroker configs, ClusterPtr cluster) {
  AdminQueries admin(cluster);
  auto brokers = configs | std::views::keys | std::ranges::to<std::set<std::string>>();
  if (const auto confirmed = co_await confirm_masters(cluster, brokers); !confirmed) co_return confirmed;
  for (const auto& [broker, config] : configs) {
    std::set<std::string> only{broker};
    const auto written = co_await admin.create_topic(config, std::move(only));
    if (!written) co_return written;
  }
  co_await warn_without_light_queues(options, cluster);
  const std::function has_change = [&](Slave slave) { return has_copied_topic(cluster, options.topic, slave); };
  co_await wait_for_slaves(cluster, std::move(brokers), has_change);
  co_return Result<void>{};
}

asio::awaitable<int> create_topic(const TopicOptions& options, ClusterPtr cluster) {
  AdminQueries admin(cluster);
  const auto existing = co_await existing_configs(options.topic, cluster);
  if (!existing) co_return report(existing.error());
  const auto masters = co_await admin.masters();
  if (!masters) co_return report(in_context("creating topic " + options.topic, masters.error()));
  for (const std::string& broker : options.brokers) {
    if (!masters->contains(broker))
      co_return report(Error{Errc::not_found, fmt::format("broker {} does not exist or has no master", broker)});
  }
  ConfigsByBroker configs;
  std::int32_t queues = 0, queues_before = 0;
  for (const auto& [broker, address] : *masters) {
    if (!options.brokers.empty() && std::ranges::count(options.brokers, broker) == 0) continue;
    auto config = config_for(broker, *existing, options);
    if (!config) co_return report(config.error());
    queues = std::max(queues, queues_of(*config));
    if (existing->contains(broker)) queues_before = std::max(queues_before, queues_of(existing->at(broker)));
    configs[broker] = std::move(*config);
  }
  const auto created = co_await write_configs(options, std::move(configs), cluster);
  if (!created) co_return report(in_context("creating topic " + options.topic, created.error()));
  print_object(json::object{{"topic", options.topic},
                            {"queues", queues},
                            {"created", queues_before == 0},
                            {"queues_before", queues_before == 0 ? json::value(nullptr) : json::value(queues_before)}},
               options.format);
  co_return kDone;
}

asio::awaitable<int> update_topic(const TopicOptions& options, ClusterPtr cluster) {
  const auto attributes = changed_attributes(options);
  if (attributes.empty()) co_return report(Error{Errc::invalid_argument, "expected --type or --lite-expiration"});
  AdminQueries admin(cluster);
  auto route = co_await cluster->route(options.topic, rocketmq::Freshness::now);
  if (!route) co_return report(route.error());
  std::set<std::string> brokers(options.brokers.begin(), options.brokers.end());
  if (brokers.empty()) {
    for (const wire::QueueData& data : route->queues) brokers.insert(data.broker_name);
  }
  std::map<std::string, wire::TopicConfig> configs;
  for (const std::string& broker : brokers) {
    const std::string* master = route->master(broker);
    if (master == nullptr)
      co_return report(Error{Errc::unavailable, fmt::format("broker {} has no master with topic {}", broker, options.topic)});
    auto config = co_await admin.topic_config(*master, options.topic);
    if (!config) co_return report(in_context("reading topic " + options.topic, config.error()));
    config->attributes = attributes;
    configs[broker] = std::move(*config);
  }
  const auto updated = co_await write_configs(options, std::move(configs), cluster);
  if (!updated) co_return report(in_context("updating topic " + options.topic, updated.error()));
  print_object(json::object{{"topic", options.topic}, {"updated", true}}, options.format);
  co_return kDone;
}

asio::awaitable<Result<void>> check_no_subscriber(AdminQueries& admin, std::string master, std::string topic) {
  const auto groups = co_await admin.groups_of_topic(master, topic);
  if (!groups) co_return std::unexpected(groups.error());
  for (const std::string& group : *groups) {
    const auto members = co_await admin.consumer_connection(master, group);
    if (!members && members.error().code != Errc::not_found) co_return std::unexpected(members.error());
    if (members && !members->connection_set.empty() && members->subscription_table.contains(topic))
      co_return fail(Errc::unavailable, "group {} is consuming it; stop its consumers, or use --force", group);
  }
  co_return Result<void>{};
}

// Apache's slaves copy the deletion of the definition, but would keep the queues and offsets.
asio::awaitable<Result<void>> delete_on_all_replicas(const TopicOptions& options, ClusterPtr cluster) {
  AdminQueries admin(cluster);
  const auto route = co_await cluster->route(options.topic);
  if (!route && !options.is_forced) {
    if (route.error().code != Errc::not_found) co_return std::unexpected(route.error());
    co_return fail(Errc::not_found, "it does not exist, or its broker is down (see: gantry topic list, gantry doctor)");
  }
  if (const auto confirmed = co_await confirm_masters(cluster, {}); !confirmed) co_return confirmed;
  std::set<std::string> brokers;
  if (route) {
    for (const wire::QueueData& data : route->queues) brokers.insert(data.broker_name);
  }
  const auto slaves = co_await slaves_for_deletion(cluster, brokers, options.is_forced);
  if (!slaves) co_return std::unexpected(slaves.error());
  for (const std::string& broker : brokers) {
    if (options.is_forced || route->master(broker) == nullptr) continue;
    const auto unused = co_await check_no_subscriber(admin, *route->master(broker), options.topic);
    if (!unused) co_return unused;
  }
  const auto deleted = co_await admin.delete_topic(options.topic);
  if (!deleted) co_return deleted;
  wire::DeleteTopicRequestHeader header;
  header.topic = options.topic;
  wire::Command request = wire::make_request(wire::request_code::kDeleteTopicInBroker, header);
  co_return co_await send_to_slaves(cluster, *slaves, std::move(request));
}

asio::awaitable<int> delete_topic(const TopicOptions& options, ClusterPtr cluster) {
  const auto deleted = co_await delete_on_all_replicas(options, cluster);
  if (!deleted) co_return report(in_context("deleting topic " + options.topic, deleted.error()));
  print_object(json::object{{"topic", options.topic}, {"deleted", true}}, options.format);
  co_return kDone;
}

asio::awaitable<int> describe_topic(const TopicOptions& options, ClusterPtr cluster) {
  AdminQueries admin(cluster);
  auto route = co_await cluster->route(options.topic);
  if (!route) co_return report(route.error());
  json::array brokers, queues;
  std::set<std::string> groups;
  for (const wire::QueueData& data : route->queues) {
    const std::string* master = route->master(data.broker_name);
    brokers.push_back(json::object{{"broker", data.broker_name},
                                   {"address", master == nullptr ? json::value(nullptr) : json::value(*master)},
                                   {"read_queues", data.read_queue_nums},
                                   {"write_queues", data.write_queue_nums},
                                   {"perm", perm_text(data.perm)},
                                   {"type", nullptr}});
    if (master == nullptr) continue;
    const auto config = co_await admin.topic_config(*master, options.topic);  // RocketMQ 4 has no such request.
    if (config) brokers.back().as_object()["type"] = type_of(*config);
    auto stats = co_await admin.topic_stats(*master, options.topic);
    if (!stats) co_return report(stats.error());
    for (const auto& [queue, offsets] : stats->offset_table) {
      queues.push_back(json::object{{"broker", queue.broker_name},
                                    {"queue_id", queue.queue_id},
                                    {"min_offset", offsets.min_offset},
                                    {"max_offset", offsets.max_offset},
                                    {"last_update_ms", offsets.last_update_timestamp_ms}});
    }
    auto known = co_await admin.groups_of_topic(*master, options.topic);
    if (!known) co_return report(known.error());
    groups.insert(known->begin(), known->end());
    // Java brokers list a topic that has consumers as a group of itself
    auto all = co_await admin.groups(*master);
    if (all && !all->subscription_group_table.contains(options.topic)) groups.erase(options.topic);
  }
  json::array group_list;
  for (const std::string& group : groups) group_list.emplace_back(group);
  if (options.format != Format::table) {
    print_object(
        json::object{{"topic", options.topic}, {"brokers", brokers}, {"queues", queues}, {"groups", group_list}},
        options.format);
    co_return kDone;
  }
  print_list(brokers, {"broker", "address", "read_queues", "write_queues", "perm", "type"}, options.format);
  print("\n");
  print_list(queues, {"broker", "queue_id", "min_offset", "max_offset"}, options.format);
  std::string line = "\ngroups:";
  for (const std::string& group : groups) line += " " + group;
  print(line + "\n");
  co_return kDone;
}

}  // namespace

void declare_topic(CLI::App& command, Invocation& invocation) {
  command.require_subcommand(1);
  auto options = std::make_shared<TopicOptions>();
  CLI::App& list = declare_verb(command, "list", "list topics", options, invocation, &list_topics);
  list.add_flag("--all,-a", options->all, "include retry, dead-letter and system topics");
  CLI::App& create = declare_verb(command, "create", "create a topic, or change the given settings of one", options,
                                  invocation, &create_topic);
  add_topic(create, "topic,--topic,-t", options->topic, "name")->required();
  create.add_option("--queues,-q", options->queues, "queues on each broker (default: 8 for a new topic)")
      ->check(CLI::Range(1, 1024));
  create.add_flag("--shrink", options->shrink, "allow removing queues, and their messages, from an existing topic");
  create.add_flag("--order", options->order, "mark the topic as ordered");
  add_attribute_options(create, *options);
  CLI::App& update = declare_verb(command, "update", "change a topic's type, and keep its queues", options, invocation, &update_topic);
  add_topic(update, "topic,--topic,-t", options->topic, "name")->required();
  add_attribute_options(update, *options);
  CLI::App& remove =
      declare_verb(command, "delete", "delete a topic and its messages", options, invocation, &delete_topic);
  add_topic(remove, "topic,--topic,-t", options->topic, "name")->required();
  remove.add_flag("--force", options->is_forced, "delete it although consumers are connected or a replica is down");
  CLI::App& describe = declare_verb(command, "describe", "show brokers, queues and groups of a topic", options,
                                    invocation, &describe_topic);
  add_topic(describe, "topic,--topic,-t", options->topic, "name")->required();
}

}  // namespace gantry::cli
