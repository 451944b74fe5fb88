#include "init/keda_options.h"

#include <algorithm>

#include "base/trim.h"
#include "triggers/option_reader.h"

namespace gantry::init {
namespace {

enum class Fate {
  kept,
  replaced,       // `init` writes its own value, or the option only tunes KEDA's client
  left_out,       // with a warning
  left_out_flag,  // with a warning, unless it is false
};

struct KedaOption {
  std::string_view name;
  Fate fate = Fate::left_out;
  std::string_view consequence{};  // of leaving it out
};

constexpr std::string_view kOwnAwsIdentity = "the scaler uses the AWS keys in its credentials, or else its own role";

constexpr KedaOption kKedaOptions[] = {
    {"activationLagThreshold", Fate::kept},
    {"awsRegion", Fate::kept},
    {"sasl", Fate::kept},
    {"saslTokenProvider", Fate::kept},
    {"scaleToZeroOnInvalidOffset", Fate::kept},
    {"bootstrapServers", Fate::replaced},
    {"bootstrapServersFromEnv", Fate::replaced},
    {"consumerGroup", Fate::replaced},
    {"consumerGroupFromEnv", Fate::replaced},
    {"fullMetadata", Fate::replaced},
    {"lagThreshold", Fate::replaced},
    {"offsetResetPolicy", Fate::replaced},
    {"tls", Fate::replaced},
    {"topic", Fate::replaced},
    {"version", Fate::replaced},
    {"allowIdleConsumers", Fate::left_out_flag, "a delay target asks for no replicas that would get no partition"},
    {"ensureEvenDistributionOfPartitions", Fate::left_out_flag,
     "a delay target sizes for the busiest consumer, so the replicas need not divide the partitions evenly"},
    {"excludePersistentLag", Fate::left_out_flag,
     "a delay target already adds no replicas for a blocked partition, but it reports those records as late"},
    {"limitToPartitionsWithLag", Fate::left_out_flag,
     "a delay target sizes for the arrivals too, so it can run more replicas than there are partitions with lag"},
    {"unsafeSsl", Fate::left_out_flag,
     "the scaler verifies the brokers' certificates, unless its credentials have unsafeSsl; put their ca there"},
    {"partitionLimitation", Fate::left_out, "KEDA also ignores it without a topic"},
    {"topicFromEnv", Fate::left_out, "the new trigger lists the group's topics of today, or those of --topic"},
    {"awsAccessKeyID", Fate::left_out, kOwnAwsIdentity},
    {"awsAccessKeyIDFromEnv", Fate::left_out, kOwnAwsIdentity},
    {"awsSecretAccessKeyFromEnv", Fate::left_out, kOwnAwsIdentity},
    {"identityOwner", Fate::left_out, kOwnAwsIdentity},
};

KedaOption keda_option(std::string_view name) {
  const auto* found = std::ranges::find(kKedaOptions, name, &KedaOption::name);
  if (found != std::end(kKedaOptions)) return *found;
  return {name, Fate::left_out, "KEDA 2.21 does not read it there; add it by hand if you need it"};
}

bool is_switched_off(const kube::Trigger& trigger, const std::string& flag) {
  const triggers::TriggerDefinition definition{.source = trigger.source,
                                               .metadata = {{flag, option_of(trigger, flag)}}};
  return triggers::OptionReader(definition).boolean(flag) == false;
}

// The changes of meaning that do not come from one option in `metadata`.
std::vector<std::string> other_trigger_changes(const kube::Trigger& trigger) {
  std::vector<std::string> changes;
  if (trigger.metric_type == kube::Trigger::MetricType::value)
    changes.emplace_back("loses metricType: with Value, the HPA would multiply the requested size by the current one");
  if (trigger.use_cached_metrics)
    changes.emplace_back("loses useCachedMetrics: the HPA now reads at each sync, so that a scale-out is not delayed");
  const bool signs_tokens = option_of(trigger, "saslTokenProvider") == "aws_msk_iam";
  const std::string sasl = signs_tokens ? "aws_msk_iam" : option_of(trigger, "sasl");
  if (sasl == "aws_msk_iam" || sasl == "gssapi")
    changes.push_back(fmt::format("can log in only if the Secret of the scaler's credentials also has sasl: {}", sasl));
  return changes;
}

}  // namespace

std::string option_of(const kube::Trigger& trigger, const std::string& name) {
  const auto found = trigger.metadata.find(name);
  return found == trigger.metadata.end() ? std::string() : std::string(trimmed(found->second));
}

bool names_a_topic(const kube::Trigger& trigger) {
  return !option_of(trigger, "topic").empty() || !option_of(trigger, "topicFromEnv").empty();
}

Result<ConvertedOptions> convert_keda_options(const kube::Trigger& trigger) {
  if (names_a_topic(trigger) && !option_of(trigger, "partitionLimitation").empty()) {
    return fail(Errc::invalid_argument,
                "line {}: a delay target cannot keep partitionLimitation, because it sizes for all partitions; if the "
                "workload reads them all, pass a copy without that option, and otherwise keep KEDA's trigger",
                trigger.option_lines.at("partitionLimitation"));
  }
  ConvertedOptions out;
  std::vector<std::string> changes = other_trigger_changes(trigger);
  for (const auto& [name, written] : trigger.metadata) {
    const std::string value = option_of(trigger, name);
    // An explicit `sasl: none` would contradict a login that the user gives to this command.
    if (value.empty() || (name == "sasl" && value == "none")) continue;
    const KedaOption option = keda_option(name);
    if (option.fate == Fate::kept) out.kept.emplace(name, value);
    if (option.fate == Fate::left_out || (option.fate == Fate::left_out_flag && !is_switched_off(trigger, name)))
      changes.push_back(fmt::format("loses {}: {}", name, option.consequence));
  }
  for (const std::string& change : changes)
    out.warnings.push_back(fmt::format("the trigger in line {} {}", trigger.line, change));
  return out;
}

}  // namespace gantry::init
