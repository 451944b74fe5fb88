#include "scaler/handlers/handlers.h"
#include "triggers/formula.h"

namespace gantry::scaler {

namespace {
// Kubernetes' own limits: what is longer is no object, and must not be remembered.
constexpr std::size_t kNameBytesMax = 253;
constexpr std::size_t kNamespaceBytesMax = 63;
}  // namespace

Result<std::shared_ptr<triggers::Trigger>> parse_trigger(Questions& questions, const ScaledObjectRef& ref) {
  if (ref.name.size() > kNameBytesMax || ref.namespace_.size() > kNamespaceBytesMax) {
    return fail(Errc::invalid_argument,
                "expected a name of at most {} and a namespace of at most {} bytes, got {} and {}", kNameBytesMax,
                kNamespaceBytesMax, ref.name.size(), ref.namespace_.size());
  }
  triggers::TriggerDefinition definition = triggers::external_definition(ref.metadata);
  definition.object_namespace = ref.namespace_;
  definition.object_name = ref.name;
  definition.with_details = definition.is_observed = ref.observed;
  if (!ref.observed && questions.replicas) {
    const auto threshold = questions.replicas->formula_threshold(ref.namespace_, ref.name);
    if (threshold && triggers::takes_formula_threshold(definition))
      definition.metadata["lagThreshold"] = std::to_string(*threshold);
  }
  auto trigger = questions.reader->bind(definition);
  if (trigger) return std::move(*trigger);
  const std::string problems = triggers::to_string(trigger.error());
  record(questions, ref, nullptr, nullptr, problems);
  return fail(Errc::invalid_argument, "trigger metadata of {}/{}: {}", ref.namespace_, ref.name, problems);
}

void pass_workload(Questions& questions, const ScaledObjectRef& ref, triggers::Trigger& trigger) {
  if (!questions.replicas) return;
  trigger.set_scale([watch = questions.replicas, space = ref.namespace_, name = ref.name] {
    return watch->scale_of(space, name);
  });
  if (!trigger.info().delay.enabled()) return;
  if (const auto size = questions.replicas->workload_of(ref.namespace_, ref.name)) trigger.set_workload(*size);
}

}  // namespace gantry::scaler
