#include "init/kept_trigger.h"

#include <algorithm>
#include <set>

#include "base/letter_case.h"
#include "init/keda_options.h"
#include "net/address_list.h"
#include "queueing/topic_names.h"
#include "triggers/manifest_trigger.h"

namespace gantry::init {
namespace {

// A Service's name has several spellings: kafka.data:9092 is also kafka.data.svc.cluster.local:9092.
std::set<std::string> short_addresses(const std::string& list) {
  std::set<std::string> addresses;
  for (std::string address : net::split_address_list(lowered(list))) {
    if (const std::size_t scheme = address.find("://"); scheme != std::string::npos) address.erase(0, scheme + 3);
    const std::size_t suffix = std::min(address.find(".svc."), address.find(".svc:"));
    if (suffix != std::string::npos) address.erase(suffix, address.find(':', suffix) - suffix);
    addresses.insert(std::move(address));
  }
  return addresses;
}

BrokerCluster cluster_of(const kube::Trigger& trigger) {
  const bool is_kafka = trigger.source == "kafka";
  return {is_kafka, option_of(trigger, is_kafka ? "bootstrapServers" : "nameServers")};
}

bool has_source_of(const kube::Trigger& trigger, const BrokerCluster& cluster) {
  return trigger.source == (cluster.is_kafka ? "kafka" : "rocketmq");
}

}  // namespace

bool is_trigger_of_gantry(const kube::Trigger& trigger) {
  return trigger.type.starts_with("external") && !trigger.source.empty();
}

bool is_kafka_trigger_of_keda(const kube::Trigger& trigger) {
  return trigger.source == "kafka" && !is_trigger_of_gantry(trigger);
}

std::string group_of(const kube::Trigger& trigger) {
  const std::string group = option_of(trigger, "consumerGroup");
  return trigger.source == "rocketmq" ? queueing::with_namespace(option_of(trigger, "namespace"), group) : group;
}

bool reads_cluster(const kube::Trigger& trigger, const BrokerCluster& cluster) {
  const std::set<std::string> known = short_addresses(cluster.addresses);
  const auto is_known = [&](const std::string& address) { return known.contains(address); };
  return has_source_of(trigger, cluster) &&
         std::ranges::any_of(short_addresses(cluster_of(trigger).addresses), is_known);
}

bool counts_group(const kube::Trigger& trigger, const BrokerCluster& cluster, const std::string& group) {
  if (!has_source_of(trigger, cluster) || group_of(trigger) != group) return false;
  return cluster_of(trigger).addresses.empty() || reads_cluster(trigger, cluster);
}

bool is_same_trigger(const kube::Trigger& one, const kube::Trigger& other) {
  if (!one.name.empty() && one.name == other.name) return true;
  return one.source == other.source && group_of(one) == group_of(other) && reads_cluster(other, cluster_of(one));
}

std::vector<std::string> warnings_of_secrets(const std::vector<kube::Trigger>& triggers) {
  const auto is_login = [](const auto& option) {
    return option.first == "secretKey" || triggers::is_authentication_parameter(option.first);
  };
  std::vector<std::string> warnings;
  for (const kube::Trigger& trigger : triggers) {
    if (trigger.type == "cpu" || trigger.type == "memory") continue;
    if (is_trigger_of_gantry(trigger) && std::ranges::none_of(trigger.metadata, is_login)) continue;
    warnings.push_back(
        fmt::format("its {} trigger is copied as it is, and may hold a secret; check it before you commit the output",
                    trigger.type));
  }
  return warnings;
}

}  // namespace gantry::init
