#include "scaler/handlers/handlers.h"
#include "triggers/definition.h"
#include "triggers/option_reader.h"

namespace gantry::scaler {
namespace {

// The metrics that the trigger will have once it is valid, as far as its options show them. The cause can be outside
// the ScaledObject, and KEDA does not update the HPA's targets when such a cause is removed.
std::vector<scaling::MetricSpec> metrics_of_invalid(const ScaledObjectRef& ref) {
  const triggers::TriggerDefinition definition = triggers::external_definition(ref.metadata);
  triggers::OptionReader reader(definition);
  const auto metric = [&](std::string_view name, const char* option, double otherwise) {
    const double target = reader.number(option).value_or(0);
    return scaling::MetricSpec{std::string(name), scaling::TargetType::average_value,
                               target >= 0.001 && target <= 1e12 ? target : otherwise};
  };
  if (definition.source == "cron") return {{"replicas", scaling::TargetType::average_value, 1}};
  if (definition.source == "prometheus") return {metric("value", "threshold", 1)};
  std::vector metrics{metric(triggers::kLagMetric, "lagThreshold", 10)};
  if (!reader.is_blank("lagSecondsThreshold"))
    metrics.push_back(metric(triggers::kLagSecondsMetric, "lagSecondsThreshold", 1));
  return metrics;
}

}  // namespace

std::vector<scaling::MetricSpec> get_metric_spec(Questions& questions, const ScaledObjectRef& ref) {
  const auto trigger = parse_trigger(questions, ref);
  return trigger ? (*trigger)->info().metrics : metrics_of_invalid(ref);
}

}  // namespace gantry::scaler
