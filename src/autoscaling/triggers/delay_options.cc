#include "triggers/delay_options.h"

#include <algorithm>
#include <array>
#include <iterator>

#include "base/near_name.h"
#include "triggers/option_reader.h"

namespace gantry::triggers {
namespace {

constexpr std::array<std::string_view, 7> kDelayOptionNames = {
    "targetDelaySeconds", "replicaCapacity",        "rebalanceCostSeconds", "consumersPerReplica",
    "detectBottleneck",   "bottleneckProbeSeconds", "startupSeconds"};
// These adjust the lag threshold's value, which the delay target replaces.
constexpr std::array kThresholdOnlyFlags = {"excludePersistentLag", "limitToPartitionsWithLag", "limitToQueuesWithLag",
                                            "ensureEvenDistributionOfPartitions", "ensureEvenDistributionOfQueues"};
constexpr double kDelaySecondsMax = 86'400;
constexpr std::int64_t kConsumersPerReplicaMax = 10'000;

bool is_delay_option(const Parameters::value_type& entry) {
  std::string_view key = entry.first;
  if (key.ends_with("FromEnv")) key = key.substr(0, key.rfind("FromEnv"));
  // The prefix test spares the usual options an edit distance, because the scaler binds for each request.
  return std::ranges::any_of(kDelayOptionNames, [&](std::string_view name) {
    return key.starts_with(name.substr(0, 9)) && key.size() < 2 * name.size() && edit_distance(key, name) <= 7;
  });
}

std::optional<double> number_between(OptionReader& reader, const std::string& name, double min, double max) {
  const auto value = reader.number(name);
  if (value && (*value < min || *value > max)) reader.expected(name, fmt::format("a number from {} to {}", min, max));
  return value;
}

void check_delay_conflicts(const scaling::DelayOptions& options, const TriggerDefinition& definition,
                           OptionReader& reader) {
  OptionReader others(definition);
  const char* name = options.rebalance_cost_s ? "rebalanceCostSeconds" : "detectBottleneck";
  if (options.target_s) name = "targetDelaySeconds";
  for (const char* flag : kThresholdOnlyFlags) {
    if (options.target_s && others.boolean(flag).value_or(false))
      reader.problem(name, fmt::format("cannot be combined with {}", flag));
  }
  if (others.text("partitionLimitation")) reader.problem(name, "cannot be combined with partitionLimitation");
  if (definition.target_in_hpa && !others.text("lagThreshold"))
    reader.problem(name, "needs a lagThreshold that equals the HPA's averageValue");
}

}  // namespace

bool has_delay_options(const TriggerDefinition& definition) {
  return std::ranges::any_of(definition.metadata, is_delay_option);
}

TriggerDefinition without_delay_options(TriggerDefinition definition) {
  const auto has = [&](const std::string& name) {
    return definition.metadata.contains(name) || definition.metadata.contains(name + "FromEnv");
  };
  definition.learns_capacity = has("targetDelaySeconds") && !has("replicaCapacity");
  std::erase_if(definition.metadata, is_delay_option);
  definition.with_details = true;
  return definition;
}

Parsed<TriggerInfo> describe_with_delay_options(const SourceType& type, const TriggerDefinition& definition) {
  if (!has_delay_options(definition)) return type.describe(definition);
  auto info = type.describe(without_delay_options(definition));
  // Other sources report the options as unknown.
  if (info && info->consumer_group.empty()) return type.describe(definition);

  TriggerDefinition own;
  std::ranges::copy_if(definition.metadata, std::inserter(own.metadata, own.metadata.end()), is_delay_option);
  OptionReader reader(own);
  scaling::DelayOptions options = info ? info->delay : scaling::DelayOptions();
  options.target_s = number_between(reader, "targetDelaySeconds", 1, kDelaySecondsMax);
  options.rebalance_cost_s = number_between(reader, "rebalanceCostSeconds", 0, kDelaySecondsMax);
  options.startup_s = number_between(reader, "startupSeconds", 0, scaling::kStartupSecondsMax);
  options.replica_capacity = number_between(reader, "replicaCapacity", 0.0001, 1e9);
  const std::int64_t consumers = reader.integer("consumersPerReplica", 1).value_or(1);
  if (consumers > kConsumersPerReplicaMax) reader.expected("consumersPerReplica", "at most 10000");
  options.consumers_per_replica = static_cast<int>(consumers);
  options.detect_bottleneck = reader.boolean("detectBottleneck");
  const auto probe_s = number_between(reader, "bottleneckProbeSeconds", 10, kDelaySecondsMax);
  options.bottleneck_probe_s = probe_s.value_or(options.bottleneck_probe_s);
  if (options.enabled()) check_delay_conflicts(options, definition, reader);

  auto problems = reader.finish();
  if (problems.empty() && options.replica_capacity && !options.enabled())
    problems.push_back({"replicaCapacity", "needs targetDelaySeconds, rebalanceCostSeconds or detectBottleneck"});
  if (problems.empty() && options.startup_s && !options.target_s)
    problems.push_back({"startupSeconds", "needs targetDelaySeconds"});
  if (problems.empty() && probe_s && !options.detects_bottleneck())
    problems.push_back(
        {"bottleneckProbeSeconds", "needs detectBottleneck, which is on by default with targetDelaySeconds"});
  if (!info) std::ranges::move(info.error(), std::back_inserter(problems));
  if (!problems.empty()) return std::unexpected(std::move(problems));
  info->delay = options;
  return info;
}

}  // namespace gantry::triggers
