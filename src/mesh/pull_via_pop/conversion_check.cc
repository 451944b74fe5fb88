#include "pull_via_pop/conversion_check.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

#include "base/shell_word.h"
#include "base/split.h"
#include "queueing/topic_names.h"
#include "wire/codes.h"
#include "wire/pop_receipt.h"

namespace gantry::pull_via_pop {
namespace {

using queueing::DeclaredOrder;
using queueing::Waiver;
using ReportProperties = std::map<std::string, std::string>;

constexpr char kIsPullProperty[] = "gantryIsPull", kAssignsProperty[] = "gantryAssigns";
constexpr char kAllocatesProperty[] = "gantryAllocates", kNameServerProperty[] = "gantryNameServer";

std::string value_in(const ReportProperties& properties, const std::string& name) {
  const auto found = properties.find(name);
  return found == properties.end() ? std::string() : found->second;
}

// Whether a Java client's strategy may reserve queues for certain members. Other clients do not report theirs.
bool is_custom_strategy(std::string_view strategy) {
  for (const char* stock : {"Averagely", "AveragelyByCircle", "ConsistentHash", "ByConfig"}) {
    if (strategy.contains(fmt::format(".rebalance.AllocateMessageQueue{}@", stock))) return false;
  }
  return !strategy.empty();
}

std::string name_server_beside_others(const std::string& list, const std::vector<std::string>& name_servers) {
  std::string real;
  bool has_other = false;
  for (const std::string& address : split_non_empty(list, ";,")) {
    if (std::ranges::count(name_servers, address) > 0) {
      real = address;
    } else {
      has_other = true;
    }
  }
  return has_other ? real : std::string();
}

bool uses_as_retry_topic(const std::string& topic, const std::string& group, const std::set<std::string>& its_topics) {
  return queueing::retry_topic(group) == topic || std::ranges::any_of(its_topics, [&](const std::string& one) {
           return wire::pop_retry_topic_v1(one, group) == topic;
         });
}

}  // namespace

BrokerFacts BrokerFacts::of(std::string name, const wire::Command& response, bool has_slaves) {
  BrokerFacts facts{std::move(name), response.version, std::nullopt, has_slaves};
  if (response.code == wire::response_code::kSuccess) facts.settings = response.body;
  return facts;
}

TopicsByGroup topics_by_group(const wire::ConsumerOffsets& stored) {
  TopicsByGroup topics;
  for (const std::string& key : stored.offset_table | std::views::keys) {
    const std::size_t at = key.find('@');
    std::set<std::string>& of_group = topics[key.substr(at + 1)];
    if (!queueing::is_retry_topic(key)) of_group.insert(key.substr(0, at));
  }
  return topics;
}

void ConsumerFacts::apply(const wire::ConsumerRunningInfo& report, const std::vector<std::string>& name_servers) {
  const bool is_lite = report.properties.contains("pullThreadNums");
  if (is_lite || value_in(report.properties, "PROP_CONSUME_TYPE") == wire::kConsumeActively) is_pull = true;
  if (is_lite && report.subscription_set.empty()) assigns_queues = true;
  has_custom_allocation = is_custom_strategy(value_in(report.properties, "allocateMessageQueueStrategy"));
  direct_name_server = name_server_beside_others(value_in(report.properties, "PROP_NAMESERVER_ADDR"), name_servers);
}

void ConsumerFacts::encode(ReportProperties& properties) const {
  if (is_pull) properties[kIsPullProperty] = "true";
  if (assigns_queues) properties[kAssignsProperty] = "true";
  if (has_custom_allocation) properties[kAllocatesProperty] = "true";
  if (!direct_name_server.empty()) properties[kNameServerProperty] = direct_name_server;
}

ConsumerFacts ConsumerFacts::decode(const ReportProperties& properties) {
  return {properties.contains(kIsPullProperty), properties.contains(kAssignsProperty),
          properties.contains(kAllocatesProperty), value_in(properties, kNameServerProperty)};
}

// An orderly POP moves the offset only with the acknowledgement, which slaves copy.
std::optional<Objection> check_failover(const BrokerFacts& broker, DeclaredOrder order) {
  const bool has_replicas = broker.has_slaves || broker.config().has_replicas();
  if (!has_replicas || order == DeclaredOrder::ordered) return std::nullopt;
  if (!broker.settings) {
    return Objection{"permission",
                     fmt::format("broker {} has replicas and does not show whether it is in RocksDB POP mode, where a "
                                 "failover can lose the messages in progress",
                                 broker.name),
                     "grant the user Get on the cluster"};
  }
  if (!broker.config().has_rocksdb_pop()) return std::nullopt;
  return Objection{"rocksdb_replicas",
                   fmt::format("broker {} has replicas and is in RocksDB POP mode, where a failover can lose the "
                               "messages in progress",
                               broker.name),
                   "set popConsumerKVServiceEnable=false on the brokers"};
}

// RocketMQ 4 has no POP. RocketMQ 5.0 reports success for a renewal or a release of an orderly POP, but ignores it. Every
// converted group reads its retry topic by orderly POP.
std::optional<Objection> check_broker(const BrokerFacts& broker, DeclaredOrder order) {
  constexpr std::int32_t kVersion5_1_0 = 432;  // Its snapshot, which precedes the release.
  constexpr std::int32_t kVersion5_3_3 = 479;
  if (broker.version > 0 && broker.version < kVersion5_1_0) {
    return Objection{
        "broker_version",
        fmt::format("broker {} is older than RocketMQ 5.1 and cannot renew an orderly POP, so slow retries "
                    "would repeat and slow ordered messages would lose their order",
                    broker.name),
        "upgrade to RocketMQ 5.1 or later"};
  }
  if (broker.config().lacks_timer_wheel()) {
    return Objection{"timer_wheel", fmt::format("broker {} has timerWheelEnable=false, and rejects POP", broker.name),
                     "set timerWheelEnable=true"};
  }
  if (auto objection = check_failover(broker, order)) return objection;
  if (!broker.config().has_rocksdb_pop() || broker.version < wire::kVersion5_3_2 || broker.version > kVersion5_3_3)
    return std::nullopt;
  return Objection{"rocksdb_version",
                   fmt::format("broker {} is in the RocksDB POP mode of RocketMQ 5.3.2 or 5.3.3, where an orderly POP "
                               "after a pull repeats one batch for ever",
                               broker.name),
                   "upgrade to 5.5.0, or set popConsumerKVServiceEnable=false"};
}

std::optional<Objection> check_retry_topics(const BrokerFacts& broker, const std::string& group,
                                            const TopicsByGroup& topics) {
  const auto own = topics.find(group);
  if (own == topics.end() || broker.config().has_retry_topics_v2()) return std::nullopt;
  for (const std::string& topic : own->second) {
    const std::string name = wire::pop_retry_topic_v1(topic, group);
    for (const auto& [other, its_topics] : topics) {
      if (other == group || !uses_as_retry_topic(name, other, its_topics)) continue;
      return Objection{"retry_topic",
                       fmt::format("the POP retry topic {} on broker {} is also a retry topic of group {}, which would "
                                   "receive this group's redeliveries",
                                   name, broker.name, other),
                       "set enableRetryTopicV2=true on the brokers, or rename one group"};
    }
  }
  return std::nullopt;
}

std::optional<Objection> check_consumer(const ConsumerFacts& consumer, const queueing::GroupTerms& terms) {
  if (terms.waiver == Waiver::forced) return std::nullopt;
  if (!consumer.direct_name_server.empty()) {
    return Objection{"name_servers",
                     fmt::format("a consumer lists the name server {} beside other addresses, and would skip the "
                                 "group's backlog if it took its virtual offsets to a broker",
                                 consumer.direct_name_server),
                     "give it only addresses of proxies, or list all of its real name servers in --namesrv"};
  }
  if (terms.waiver == Waiver::inherited) return std::nullopt;
  if (consumer.assigns_queues) {
    return Objection{"assign",
                     "a lite pull consumer uses assign(), and would share the messages of its queues with the others",
                     "use subscribe()"};
  }
  if (consumer.has_custom_allocation) {
    return Objection{"allocation",
                     "a consumer has a custom allocation strategy, which would see no other member and could reserve "
                     "no queues",
                     "use a stock strategy"};
  }
  if (!consumer.is_pull || terms.order != DeclaredOrder::unset) return std::nullopt;
  return Objection{"order", "a pull consumer locks no queues, so it is unknown whether it needs their order",
                   "give the proxies --pull-via-pop-orderly or --pull-via-pop-unordered, or give gantry group switch "
                   "--orderly or --unordered"};
}

std::string override_advice(std::string_view group) {
  return fmt::format("`gantry group switch {} --to pop --force` overrides this check", as_shell_word(group));
}

}  // namespace gantry::pull_via_pop
