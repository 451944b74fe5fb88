#include "doctor/fifo_doctor.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <ranges>
#include <set>
#include <string>

#include "base/list_text.h"
#include "base/shell_word.h"
#include "controller/config/properties.h"
#include "queueing/lite_topics.h"
#include "wire/bodies/kv_table.h"
#include "wire/bodies/topic.h"
#include "wire/codes.h"
#include "wire/headers/route.h"

namespace gantry::doctor {
namespace {

constexpr const char* kFifoCheck = "FIFO topics";

struct FifoPlacement {
  // "BROKER:QUEUES" in the order of the brokers' names, which is how the proxy numbers the queues without a configuration.
  std::vector<std::string> queues;
  bool has_lone_broker = false;
};
using FifoTopics = std::map<std::string, FifoPlacement>;

boost::asio::awaitable<Result<wire::TopicConfigSerializeWrapper>> topics_of_master(rocketmq::Cluster& cluster,
                                                                                   std::string address) {
  const auto response =
      co_await cluster.call_ok(std::move(address), wire::make_request(wire::request_code::kGetAllTopicConfig));
  if (!response) co_return std::unexpected(response.error());
  co_return wire::decode_body<wire::TopicConfigSerializeWrapper>(response->body);
}

// `masters` are sorted by name.
boost::asio::awaitable<FifoTopics> exposed_fifo_topics(rocketmq::Cluster& cluster,
                                                       const std::vector<MasterGroups>& masters, Findings& findings) {
  std::vector<boost::asio::awaitable<Result<wire::TopicConfigSerializeWrapper>>> requests;
  requests.reserve(masters.size());
  for (const MasterGroups& master : masters) requests.push_back(topics_of_master(cluster, master.address));
  const auto responses = co_await rocketmq::gather(cluster.io(), std::move(requests));

  FifoTopics topics;
  for (const auto& [master, response] : std::views::zip(masters, responses)) {
    if (!response) {
      findings.add(Findings::State::warning, kFifoCheck,
                   fmt::format("not checked on {}: {}", master.name, response.error().message),
                   "run this check again with a key that may list the broker's topics");
      co_return FifoTopics();  // An order configuration without this broker would move groups.
    }
    for (const auto& [name, config] : response->topic_config_table) {
      const bool is_fifo = queueing::attribute_of(config.attributes, queueing::attribute::kMessageType) == "FIFO";
      if (!is_fifo || (config.perm & wire::perm::kWrite) == 0 || config.write_queue_nums <= 0) continue;
      FifoPlacement& placement = topics[name];
      placement.queues.push_back(fmt::format("{}:{}", master.name, config.write_queue_nums));
      if (!master.has_slaves) placement.has_lone_broker = true;
    }
  }
  std::erase_if(topics, [](const auto& one) { return one.second.queues.size() < 2 || !one.second.has_lone_broker; });
  co_return topics;
}

struct OrderSettings {
  bool is_enabled = false;
  std::map<std::string, std::string> by_topic;
};

boost::asio::awaitable<Result<OrderSettings>> order_settings_of(rocketmq::Cluster& cluster, std::string name_server) {
  const auto config =
      co_await cluster.call_name_server(name_server, wire::make_request(wire::request_code::kGetNamesrvConfig));
  if (!config) co_return std::unexpected(config.error());
  OrderSettings settings;
  settings.is_enabled = controller::parse_properties(config->body)["orderMessageEnable"] == "true";

  const wire::GetKVListByNamespaceRequestHeader header{"ORDER_TOPIC_CONFIG"};
  const auto listed = co_await cluster.call_name_server(
      name_server, wire::make_request(wire::request_code::kGetKvlistByNamespace, header));
  if (!listed && listed.error().code == Errc::not_found) co_return settings;  // No topic has one.
  if (!listed) co_return std::unexpected(listed.error());
  auto table = wire::decode_body<wire::KVTable>(listed->body);
  if (!table) co_return std::unexpected(table.error());
  settings.by_topic = std::move(table->entries);
  co_return settings;
}

}  // namespace

boost::asio::awaitable<void> check_fifo_topics(std::shared_ptr<rocketmq::Cluster> cluster,
                                               const std::vector<MasterGroups>& masters, Findings& findings) {
  if (masters.size() < 2 || std::ranges::all_of(masters, &MasterGroups::has_slaves)) co_return;
  const FifoTopics topics = co_await exposed_fifo_topics(*cluster, masters, findings);
  if (topics.empty()) co_return;
  const auto names = topics | std::views::keys | std::ranges::to<std::vector>();

  bool is_in_effect = true;
  std::set<std::string> unconfigured;
  for (const std::string& name_server : cluster->name_servers()) {
    const auto settings = co_await order_settings_of(*cluster, name_server);
    if (!settings) {
      findings.add(
          Findings::State::warning, kFifoCheck,
          fmt::format("the order configuration of {} is unknown: {}", list_text(names), settings.error().message),
          "run this check against the real name servers, when they all respond");
    } else if (!settings->is_enabled) {
      findings.add(Findings::State::warning, kFifoCheck,
                   fmt::format("name server {} ignores order configurations, so message groups of {} can move when a "
                               "broker stops",
                               name_server, list_text(names)),
                   fmt::format("set orderMessageEnable=true in its file, and until it restarts: "
                               "mqadmin updateNamesrvConfig -n {} -k orderMessageEnable -v true",
                               as_shell_word(name_server)));
    }
    if (!settings || !settings->is_enabled) is_in_effect = false;
    for (const std::string& topic : names) {
      if (settings && !settings->by_topic.contains(topic)) unconfigured.insert(topic);
    }
  }

  const std::string name_servers = fmt::to_string(fmt::join(cluster->name_servers(), ";"));
  for (const std::string& topic : unconfigured) {
    const std::string queues = fmt::to_string(fmt::join(topics.at(topic).queues, ";"));
    findings.add(Findings::State::warning, "FIFO topic " + topic,
                 "a name server has no order configuration for it, so its message groups can move when a broker stops",
                 fmt::format("if all its brokers are running: mqadmin updateOrderConf -n {} -m put -t {} -v {}",
                             as_shell_word(name_servers), as_shell_word(topic), as_shell_word(queues)));
  }
  if (is_in_effect && unconfigured.empty())
    findings.add(Findings::State::ok, kFifoCheck, "their message groups keep their queues when a broker stops");
}

}  // namespace gantry::doctor
