#include "init/existing_scaled_object.h"

#include <algorithm>
#include <array>

#include "init/existing_hpa.h"
#include "init/group_facts.h"
#include "net/address_list.h"

namespace gantry::init {
namespace {

constexpr std::array<std::string_view, 4> kKeptOptions = {"activationLagThreshold", "excludePersistentLag",
                                                          "partitionLimitation", "scaleToZeroOnInvalidOffset"};
// `init` writes these itself, or they only tune KEDA's client.
constexpr std::array<std::string_view, 11> kReplacedOptions = {"bootstrapServers",
                                                               "bootstrapServersFromEnv",
                                                               "consumerGroup",
                                                               "consumerGroupFromEnv",
                                                               "fullMetadata",
                                                               "lagThreshold",
                                                               "offsetResetPolicy",
                                                               "sasl",
                                                               "tls",
                                                               "topic",
                                                               "version"};

std::string option_of(const kube::Trigger& trigger, const std::string& name) {
  const auto found = trigger.metadata.find(name);
  return found == trigger.metadata.end() ? "" : found->second;
}

// The triggers must agree, because the generated ones share these options.
Result<void> merge_option(const kube::Trigger& trigger, const std::string& name, std::string& value) {
  const std::string own = option_of(trigger, name);
  if (value.empty()) value = own;
  if (own.empty() || own == value) return {};
  return fail(Errc::invalid_argument, "line {}: the Kafka triggers differ in {}; pass a copy with only one of them",
              trigger.line, name);
}

void add_group(const kube::Trigger& trigger, ExistingScaledObject& out) {
  const auto [entry, is_new] = out.groups.try_emplace(option_of(trigger, "consumerGroup"));
  ExistingScaledObject::Group& group = entry->second;
  const std::vector<std::string> topics = net::split_address_list(option_of(trigger, "topic"));
  if (topics.empty()) group.topics.clear();
  if (is_new || !group.topics.empty()) group.topics.insert(topics.begin(), topics.end());
  std::set<std::string> dropped;
  for (const auto& [option, value] : trigger.metadata) {
    // Two triggers of a group become one, to which the options of only one of them need not apply.
    if (is_new && std::ranges::count(kKeptOptions, option) > 0) {
      group.options.emplace(option, value);
    } else if (std::ranges::count(kReplacedOptions, option) == 0 &&
               !(group.options.contains(option) && group.options.at(option) == value)) {
      dropped.insert(option);
    }
  }
  for (auto kept = group.options.begin(); kept != group.options.end();) {
    const bool is_shared = option_of(trigger, kept->first) == kept->second;
    if (!is_shared) dropped.insert(kept->first);
    kept = is_shared ? std::next(kept) : group.options.erase(kept);
  }
  if (!dropped.empty()) {
    out.warnings.push_back(fmt::format("the trigger in line {} loses {}; add what you still need by hand", trigger.line,
                                       list_text(dropped)));
  }
}

Result<void> add_kafka_trigger(const kube::Trigger& trigger, ExistingScaledObject& out) {
  if (auto merged = merge_option(trigger, "bootstrapServers", out.bootstrap_servers); !merged) return merged;
  if (auto merged = merge_option(trigger, "offsetResetPolicy", out.offset_reset_policy); !merged) return merged;
  add_group(trigger, out);
  out.tls = out.tls || option_of(trigger, "tls") == "enable";
  const std::string sasl = option_of(trigger, "sasl");
  out.needs_credentials = out.needs_credentials || trigger.authentication_ref || (!sasl.empty() && sasl != "none");
  if (trigger.authentication_ref) {
    out.warnings.push_back(
        fmt::format("KEDA does not pass the {} {} to an external scaler; copy its parameters, under the same names, "
                    "into the Secret of the scaler's credentials, which --values names",
                    trigger.authentication_ref->kind, trigger.authentication_ref->name));
  }
  if (!sasl.empty() && sasl != "none") out.groups.at(option_of(trigger, "consumerGroup")).options["sasl"] = sasl;
  return {};
}

void keep_the_rest(const yaml::Node& node, ExistingScaledObject& out) {
  for (yaml::Entry entry : node.find("metadata")->entries) {
    std::erase_if(entry.value.entries, [](const yaml::Entry& one) {
      return one.key == "kubectl.kubernetes.io/last-applied-configuration" || one.key == "scaledobject.keda.sh/name";
    });
    if (entry.key == "namespace") out.namespace_name = entry.value.text;
    if ((entry.key == "labels" || entry.key == "annotations") && !entry.value.entries.empty())
      out.metadata.push_back(std::move(entry));
  }
  for (const yaml::Entry& entry : node.find("spec")->entries) {
    if (entry.key != "triggers" && entry.key != "minReplicaCount" && entry.key != "maxReplicaCount")
      out.spec.push_back(entry);
  }
}

}  // namespace

Result<ExistingScaledObject> read_existing_scaled_object(std::string_view text, const std::string& file) {
  const auto node = read_only_object(text, file, "ScaledObject", "scaledobject");
  if (!node) return std::unexpected(node.error());
  if (node_at(&*node, {"spec", "advanced", "scalingModifiers", "formula"}) != nullptr) {
    return fail(Errc::invalid_argument,
                "{}: its formula expects a lag, and a delay target reports replicas; pass a copy without "
                "scalingModifiers",
                file);
  }
  yaml::Node checked = *node;
  for (yaml::Entry& spec : checked.entries) {
    // The API server adds an empty scalingModifiers, which the reader does not model.
    for (yaml::Entry& advanced : spec.value.entries)
      std::erase_if(advanced.value.entries, [](const yaml::Entry& one) { return one.key == "scalingModifiers"; });
  }
  yaml::Reading reading(file);
  kube::ScaledObject object;
  kube::scaled_object_schema().read(reading, checked, object);
  if (!reading.problems().empty()) return std::unexpected(yaml::to_error(reading.problems()));

  ExistingScaledObject out;
  out.name = object.metadata.name;
  out.target = object.scale_target_ref;
  out.min_replicas = object.min_replica_count.value_or(0);
  if (node_at(&*node, {"spec", "maxReplicaCount"}) != nullptr) out.max_replicas = object.max_replica_count;
  keep_the_rest(checked, out);
  for (std::size_t i = 0; i < object.triggers.size(); ++i) {
    if (object.triggers[i].source != "kafka" || object.triggers[i].type.starts_with("external")) {
      out.other_triggers.push_back(node_at(&*node, {"spec", "triggers"})->items[i]);
    } else if (const auto added = add_kafka_trigger(object.triggers[i], out); !added) {
      return std::unexpected(in_context(file, added.error()));
    }
  }
  if (out.groups.empty())
    return fail(Errc::invalid_argument, "{}: expected a trigger of type kafka or apache-kafka in {}", file, out.name);
  // KEDA's default, which decides whether a new partition starts a replica.
  if (out.offset_reset_policy.empty() && out.min_replicas == 0) out.offset_reset_policy = "latest";
  return out;
}

}  // namespace gantry::init
