#include "init/existing_scaled_object.h"

#include <algorithm>

#include "init/existing_hpa.h"
#include "init/keda_options.h"
#include "net/address_list.h"
#include "yaml/writer.h"

namespace gantry::init {
namespace {

// Two triggers of a group become one. Where they differ, it gets KEDA's default, which leaves no record waiting.
void merge_group(const ExistingScaledObject::Group& other, int line, ExistingScaledObject::Group& group,
                 std::vector<std::string>& warnings) {
  group.omits_topics |= other.omits_topics;
  if (other.topics.empty()) group.topics.clear();
  if (!group.topics.empty()) group.topics.insert(other.topics.begin(), other.topics.end());
  kube::StringMap differing;
  std::ranges::set_symmetric_difference(group.options, other.options, std::inserter(differing, differing.end()));
  std::string warning = fmt::format("the trigger in line {} is merged into the first one of its group", line);
  for (const auto& [name, value] : differing) {
    group.options.erase(name);
    warning += fmt::format("; they differ in {}, so its default applies", name);
  }
  if (group.offset_reset_policy != other.offset_reset_policy) {
    group.offset_reset_policy = "latest";
    warning += "; they differ in offsetResetPolicy, so latest applies";
  }
  warnings.push_back(std::move(warning));
}

Result<void> add_group(const kube::Trigger& trigger, ExistingScaledObject& out) {
  const auto converted = convert_keda_options(trigger);
  if (!converted) return std::unexpected(converted.error());
  std::ranges::copy(converted->warnings, std::back_inserter(out.warnings));
  const std::vector<std::string> topics = net::split_address_list(option_of(trigger, "topic"));
  const std::string policy = option_of(trigger, "offsetResetPolicy");
  const ExistingScaledObject::Group group{.topics = std::set<std::string>(topics.begin(), topics.end()),
                                          .options = converted->kept,
                                          .offset_reset_policy = policy.empty() ? "latest" : policy,
                                          .trigger_name = trigger.name,
                                          .omits_topics = !names_a_topic(trigger)};
  const auto [entry, is_new] = out.groups.try_emplace(option_of(trigger, "consumerGroup"), group);
  if (!is_new) merge_group(group, trigger.line, entry->second, out.warnings);
  return {};
}

Result<void> add_kafka_trigger(const kube::Trigger& trigger, ExistingScaledObject& out) {
  const std::string servers = option_of(trigger, "bootstrapServers");
  if (out.bootstrap_servers.empty()) out.bootstrap_servers = servers;
  if (!servers.empty() && servers != out.bootstrap_servers) {
    return fail(Errc::invalid_argument,
                "line {}: the Kafka triggers differ in bootstrapServers; pass a copy with only one of them",
                trigger.line);
  }
  if (auto added = add_group(trigger, out); !added) return added;
  out.tls = out.tls || option_of(trigger, "tls") == "enable";
  const std::string sasl = option_of(trigger, "sasl");
  out.needs_credentials = out.needs_credentials || trigger.authentication_ref || (!sasl.empty() && sasl != "none");
  if (trigger.authentication_ref) {
    out.warnings.push_back(
        fmt::format("KEDA does not pass the {} {} to an external scaler; copy its parameters, under the same names, "
                    "into the Secret of the scaler's credentials, which --values names",
                    trigger.authentication_ref->kind, trigger.authentication_ref->name));
  }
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

Result<ExistingScaledObject> read_scaled_object_to_extend(std::string_view text, const std::string& file) {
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
  keep_the_rest(checked, out);
  for (std::size_t i = 0; i < object.triggers.size(); ++i) {
    KeptTrigger& kept = out.other_triggers.emplace_back(object.triggers[i]);
    yaml::write_block(node_at(&*node, {"spec", "triggers"})->items[i], "    - ", kept.yaml);
  }
  out.max_replicas = object.max_replica_count;
  out.states_maximum = node_at(&*node, {"spec", "maxReplicaCount"}) != nullptr;
  out.parsed = std::move(object);
  return out;
}

Result<ExistingScaledObject> read_existing_scaled_object(std::string_view text, const std::string& file) {
  auto out = read_scaled_object_to_extend(text, file);
  if (!out) return out;
  for (const kube::Trigger& trigger : out->parsed.triggers) {
    if (!is_kafka_trigger_of_keda(trigger)) continue;
    if (const auto added = add_kafka_trigger(trigger, *out); !added)
      return std::unexpected(in_context(file, added.error()));
  }
  if (out->groups.empty())
    return fail(Errc::invalid_argument, "{}: expected a trigger of type kafka or apache-kafka in {}", file, out->name);
  std::erase_if(out->other_triggers, [](const KeptTrigger& one) { return is_kafka_trigger_of_keda(one.parsed); });
  // Another trigger can ask for more replicas than there are partitions, up to KEDA's default maximum.
  if (!out->states_maximum && out->other_triggers.empty()) out->max_replicas.reset();
  if (out->parsed.fallback) {
    out->warnings.emplace_back(
        "fallback applies while Kafka cannot be read, but not while KEDA cannot reach Gantry's scaler; the workload "
        "then keeps its replicas");
  }
  return out;
}

}  // namespace gantry::init
