#include "scaler/replicas.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "base/json_members.h"
#include "base/rfc3339.h"
#include "kube/quantity.h"
#include "kube/trigger.h"
#include "triggers/formula.h"

namespace gantry::scaler {
namespace {

namespace json = boost::json;

constexpr std::size_t kProblemCharsMax = 500;
// An HPA that is created later than this after its ScaledObject replaces an earlier one, as after a pause.
constexpr std::int64_t kFirstHpaWithinMs = 60'000;

std::optional<std::int32_t> count_in(JsonParent object, std::string_view key) {
  const auto number = integer_in(object, key);
  if (!number || *number < 0 || *number > INT32_MAX) return std::nullopt;
  return static_cast<std::int32_t>(*number);
}

std::optional<std::pair<std::string, std::string>> name_of(const json::object& object) {
  const json::object* metadata = object_in(object, "metadata");
  if (metadata == nullptr) return std::nullopt;
  return std::pair<std::string, std::string>(text_in(*metadata, "namespace"), text_in(*metadata, "name"));
}

std::optional<std::int64_t> created_ms(const json::object& metadata) {
  return parse_rfc3339_ms(text_in(metadata, "creationTimestamp"));
}

struct Condition {
  std::string_view status, reason, message;
};

Condition condition_of(const json::object* status, std::string_view type) {
  for (const json::value& condition : items_in(status, "conditions")) {
    if (text_in(condition, "type") == type)
      return {text_in(condition, "status"), text_in(condition, "reason"), text_in(condition, "message")};
  }
  return {};
}

std::string complaint(std::string_view who, const Condition& condition) {
  return fmt::format("{}: {}", who, condition.message.empty() ? condition.reason : condition.message)
      .substr(0, kProblemCharsMax);
}

// Empty for a metric of KEDA, of pods or resources, or with matchExpressions.
std::string metric_identity(const json::object& entry) {
  const json::object* source = object_in(entry, entry.contains("external") ? "external" : "object");
  const json::object* metric = object_in(source, "metric");
  if (metric == nullptr) return {};
  const json::object* selector = object_in(*metric, "selector");
  if (selector != nullptr && selector->contains("matchExpressions")) return {};
  std::map<std::string_view, std::string> requirements;
  if (const json::object* labels = object_in(selector, "matchLabels")) {
    if (labels->contains("scaledobject.keda.sh/name")) return {};
    for (const auto& [key, value] : *labels) requirements[key] = text_in(*labels, key);
  }
  std::vector<std::string> pairs;
  pairs.reserve(requirements.size());
  for (const auto& [key, value] : requirements) pairs.push_back(fmt::format("{}={}", key, value));
  return fmt::format("{}?{}", text_in(*metric, "name"), fmt::join(pairs, ","));
}

// For an entry that has a metric_identity().
triggers::Scale scale_in(const json::object& entry) {
  using enum triggers::Scale::Kind;
  const json::object* target = object_in(*object_in(entry, entry.contains("external") ? "external" : "object"), "target");
  if (target == nullptr) return {opaque};
  const bool is_average = text_in(*target, "type") != "Value";
  const auto quantity = kube::parse_quantity(text_in(*target, is_average ? "averageValue" : "value"));
  if (!quantity) return {opaque};
  return {.kind = is_average ? per_replica : total, .target = quantity->value};
}

std::map<std::string, triggers::Scale> metric_identities(const json::object* spec) {
  std::map<std::string, triggers::Scale> identities;
  const json::value* metrics = spec == nullptr ? nullptr : spec->if_contains("metrics");
  if (metrics == nullptr || !metrics->is_array()) return identities;
  for (const json::value& entry : metrics->get_array()) {
    std::string identity = entry.is_object() ? metric_identity(entry.get_object()) : std::string();
    if (!identity.empty()) identities.emplace(std::move(identity), scale_in(entry.get_object()));
  }
  return identities;
}

// The cluster's own default cannot be read, and is taken to be that of Kubernetes.
double scale_down_tolerance(const json::object* spec) {
  const json::object* behavior = object_in(spec, "behavior");
  const json::object* rules = object_in(behavior, "scaleDown");
  if (rules == nullptr) return scaling::kDefaultHpaTolerance;
  const auto quantity = kube::parse_quantity(text_in(*rules, "tolerance"));
  return quantity ? quantity->value : scaling::kDefaultHpaTolerance;
}

// The same holds for the window.
double scale_down_window_s(const json::object* spec) {
  const json::object* rules = object_in(object_in(spec, "behavior"), "scaleDown");
  return count_in(rules, "stabilizationWindowSeconds").value_or(scaling::HpaTiming::kDefaultWindowSeconds);
}

std::vector<const json::object*> objects_in(const json::object* parent, std::string_view key) {
  std::vector<const json::object*> objects;
  for (const json::value& item : items_in(parent, key)) {
    if (item.is_object()) objects.push_back(&item.get_object());
  }
  return objects;
}

// A request does not say which of the object's external triggers it is for.
triggers::Scale::Kind scale_kind_of(const json::object* spec) {
  using enum triggers::Scale::Kind;
  std::optional<triggers::Scale::Kind> all;
  for (const json::object* trigger : objects_in(spec, "triggers")) {
    if (!text_in(*trigger, "type").starts_with("external")) continue;
    const auto kind = text_in(*trigger, "metricType") == "Value" ? total : per_replica;
    all = all.value_or(kind) == kind ? kind : opaque;
  }
  return all.value_or(per_replica);
}

// The port is not compared, because a wrong one is a reason why KEDA does not arrive.
bool is_own_address(std::string_view address, std::string_view own) {
  address.remove_prefix(address.rfind('/') + 1);  // as in dns:///NAME
  if (own.empty()) return kube::is_our_scaler(address);
  const std::string host = std::string(address.substr(0, address.find(':'))) + '.';
  const std::string own_host = std::string(own.substr(0, own.find(':'))) + '.';
  return host.starts_with(own_host) || own_host.starts_with(host);
}

// The formula as text, and its threshold.
std::pair<std::string, std::optional<std::int64_t>> formula_of(const json::object& spec) {
  const json::object* advanced = object_in(spec, "advanced");
  const json::object* modifiers = object_in(advanced, "scalingModifiers");
  if (modifiers == nullptr || text_in(*modifiers, "formula").empty()) return {};
  const std::string_view formula = text_in(*modifiers, "formula"), target = text_in(*modifiers, "target");
  return {fmt::format("({}) / {}", formula, target).substr(0, kProblemCharsMax),
          triggers::formula_threshold(formula, target)};
}

std::optional<double> activating_value_of(const json::object& spec) {
  const json::object* modifiers = object_in(object_in(spec, "advanced"), "scalingModifiers");
  if (modifiers == nullptr) return 1;
  return triggers::activating_value(text_in(*modifiers, "formula"), text_in(*modifiers, "target"),
                                    text_in(*modifiers, "activationTarget"), objects_in(&spec, "triggers").size());
}

}  // namespace

template <class Kept>
Kept* Replicas::List<Kept>::put(const json::object& object, Name& name, Kept* before) {
  auto named = name_of(object);
  if (!named || (kept.size() >= kObjectsMax && !kept.contains(*named))) return nullptr;
  name = std::move(*named);
  Kept& to = kept[name];
  if (before != nullptr) *before = std::move(to);
  to = {};
  to.generation = generation;
  return &to;
}

template <class Kept>
void Replicas::List<Kept>::erase(const json::object& object) {
  if (const auto name = name_of(object)) kept.erase(*name);
}

void Replicas::put_scaled_object(const json::object& object) {
  Name name;
  ScaledObject* put = scaled_objects_.put(object, name);
  if (put == nullptr) return;
  ScaledObject& to = *put;
  const json::object* spec = object_in(object, "spec");
  const json::object* status = object_in(object, "status");
  const json::object& metadata = *object_in(object, "metadata");
  to.identity = {std::string(text_in(metadata, "uid")), count_in(&metadata, "generation").value_or(0)};
  if (spec != nullptr) {  // with the defaults of KEDA's ScaledObjectSpec
    if (const json::object* target = object_in(*spec, "scaleTargetRef")) {
      const std::string_view kind = text_in(*target, "kind");
      to.target = fmt::format("{}/{}", kind.empty() ? "Deployment" : kind, text_in(*target, "name"));
    }
    to.min = count_in(spec, "minReplicaCount").value_or(0);
    to.max = count_in(spec, "maxReplicaCount").value_or(100);
    to.polling_interval_s = count_in(spec, "pollingInterval").value_or(to.polling_interval_s);
    std::tie(to.formula, to.formula_threshold) = formula_of(*spec);
    if (!to.formula.empty()) to.activating_value = activating_value_of(*spec);
    to.scale_kind = to.formula.empty() ? scale_kind_of(spec) : triggers::Scale::Kind::opaque;
    to.names_scaler = std::ranges::any_of(objects_in(spec, "triggers"), [&](const json::object* trigger) {
      const json::object* options = object_in(*trigger, "metadata");
      return options != nullptr && is_own_address(text_in(*options, "scalerAddress"), own_address_);
    });
  }
  to.created_ms = created_ms(metadata);
  to.original_replicas = count_in(status, "originalReplicaCount").value_or(0);
  if (status != nullptr) to.hpa = text_in(*status, "hpaName");
  if (to.hpa.empty()) to.hpa = "keda-hpa-" + name.second;
  if (const Condition ready = condition_of(status, "Ready"); ready.status == "False")
    to.problem = complaint("KEDA", ready);
  to.fallback = condition_of(status, "Fallback").status == "True";
  to.paused = condition_of(status, "Paused").status == "True";
}

void Replicas::put_hpa(const json::object& object) {
  Name name;
  Hpa before;
  Hpa* put = hpas_.put(object, name, &before);
  if (put == nullptr) return;
  Hpa& to = *put;
  const json::object& metadata = *object_in(object, "metadata");
  to.uid = text_in(metadata, "uid");
  to.created_ms = created_ms(metadata);
  to.max = count_in(object_in(object, "spec"), "maxReplicas");
  to.tolerance = scale_down_tolerance(object_in(object, "spec"));
  to.window_s = scale_down_window_s(object_in(object, "spec"));
  to.metrics = metric_identities(object_in(object, "spec"));
  const auto metrics = objects_in(object_in(object, "spec"), "metrics");
  to.has_only_resources =
      !metrics.empty() && std::ranges::none_of(metrics, [](const auto* metric) { return metric->contains("external"); });
  const json::object* status = object_in(object, "status");
  const Condition able = condition_of(status, "AbleToScale");
  const Condition active = condition_of(status, "ScalingActive");
  if (able.status.empty() && active.status.empty())
    return;  // the controller has not looked at it yet: counts of zero mean nothing
  // the API server leaves a currentReplicas of 0 out
  to.current = status->contains("currentReplicas") ? count_in(status, "currentReplicas") : 0;
  to.desired = count_in(status, "desiredReplicas");
  for (const Condition* condition : {&able, &active}) {
    // ScalingDisabled: no replicas, which is KEDA's business
    if (condition->status == "False" && condition->reason != "ScalingDisabled" && to.problem.empty())
      to.problem = complaint("HPA", *condition);
  }
  // Without metrics, desiredReplicas and ScalingLimited are left over from an earlier decision.
  if (active.status == "True") {
    const Condition limited = condition_of(status, "ScalingLimited");
    if (limited.status == "True") to.limit = limited.message.substr(0, kProblemCharsMax);
    if (able.reason.ends_with("Stabilized")) to.limit = able.message.substr(0, kProblemCharsMax);
  }
  to.size = active.status == "True" ? to.desired : to.current;
  if (active.status == "False") to.desired = to.current;  // It keeps the size.
  if (able.status == "False") to.size = before.uid == to.uid ? before.size : std::nullopt;
  if (on_resize_ && before.uid == to.uid) report_resize(metadata, before, to);
}

void Replicas::report_resize(const json::object& metadata, const Hpa& before, const Hpa& after) const {
  const auto from = before.size ? before.size : after.current;  // A new HPA can scale with its first decision.
  if (!from || !after.size || *from == *after.size) return;
  const json::value* owners = metadata.if_contains("ownerReferences");
  if (owners == nullptr || !owners->is_array()) return;
  for (const json::value& each : owners->get_array()) {
    const json::object* owner = each.if_object();
    if (owner == nullptr || text_in(*owner, "kind") != "ScaledObject") continue;
    on_resize_({std::string(text_in(metadata, "namespace")), std::string(text_in(*owner, "name")),
                std::string(text_in(*owner, "uid")), *from, *after.size, after.limit,
                std::string(text_in(metadata, "resourceVersion"))});
  }
}

const ObjectIdentity* Replicas::identity(const std::string& namespace_, const std::string& name) const {
  const auto found = scaled_objects_.kept.find(Name(namespace_, name));
  return found == scaled_objects_.kept.end() ? nullptr : &found->second.identity;
}

std::optional<scaling::WorkloadSize> Replicas::Hpa::workload() const {
  if (!size) return std::nullopt;
  return scaling::WorkloadSize{.desired = *size, .ready = std::nullopt, .max = max};
}

std::optional<scaling::WorkloadSize> Replicas::workload_of(const std::string& namespace_,
                                                           const std::string& name) const {
  const auto object = scaled_objects_.kept.find(Name(namespace_, name));
  if (object == scaled_objects_.kept.end()) return std::nullopt;
  const auto hpa = hpas_.kept.find(Name(namespace_, object->second.hpa));
  if (hpa == hpas_.kept.end()) return std::nullopt;
  return hpa->second.current ? hpa->second.workload() : original_workload(object->second, hpa->second);
}

// KEDA records the workload's size just before it creates the first HPA. The members would show more in a rollout.
std::optional<scaling::WorkloadSize> Replicas::original_workload(const ScaledObject& object, const Hpa& hpa) {
  const bool is_first =
      object.created_ms && hpa.created_ms && *hpa.created_ms - *object.created_ms <= kFirstHpaWithinMs;
  if (!is_first || object.original_replicas == 0) return std::nullopt;  // KEDA itself starts a workload from zero.
  return scaling::WorkloadSize{.desired = object.original_replicas, .ready = std::nullopt, .max = hpa.max};
}

std::optional<scaling::WorkloadSize> Replicas::workload_by_metric(const std::string& namespace_,
                                                                  std::string_view metric,
                                                                  std::string_view selector) const {
  const Hpa* found = only_hpa_with(namespace_, fmt::format("{}?{}", metric, selector));
  return found == nullptr ? std::nullopt : found->workload();
}

const Replicas::Hpa* Replicas::only_hpa_with(const std::string& namespace_, const std::string& identity) const {
  const Hpa* found = nullptr;
  for (auto it = hpas_.kept.lower_bound(Name(namespace_, "")); it != hpas_.kept.end(); ++it) {
    if (it->first.first != namespace_) break;
    if (!it->second.metrics.contains(identity)) continue;
    if (found != nullptr) return nullptr;  // A request does not say which of them has sent it.
    found = &it->second;
  }
  return found;
}

triggers::Scale Replicas::scale_of(const std::string& namespace_, const std::string& name) const {
  const auto object = scaled_objects_.kept.find(Name(namespace_, name));
  if (object == scaled_objects_.kept.end())
    return unknown_.empty() ? triggers::Scale{triggers::Scale::Kind::jobs} : triggers::Scale();
  triggers::Scale scale{object->second.scale_kind};
  scale.activating_value = object->second.activating_value;
  if (const auto size = workload_of(namespace_, name); size && unknown_.empty()) scale.replicas = size->desired;
  const auto hpa = hpas_.kept.find(Name(namespace_, object->second.hpa));
  if (hpa != hpas_.kept.end()) scale.tolerance = hpa->second.tolerance;
  if (hpa != hpas_.kept.end() && unknown_.empty()) scale.hpa.window_s = hpa->second.window_s;
  scale.awaits_hpa = unknown_.empty() && (hpa == hpas_.kept.end() || !hpa->second.current);
  if (!object->second.formula.empty()) scale.formula_object = fmt::format("{}/{}", namespace_, name);
  return scale;
}

std::optional<triggers::Scale> Replicas::scale_by_metric(const std::string& namespace_, std::string_view metric,
                                                         std::string_view selector) const {
  const std::string identity = fmt::format("{}?{}", metric, selector);
  const Hpa* found = only_hpa_with(namespace_, identity);
  if (found == nullptr) return std::nullopt;
  triggers::Scale scale = found->metrics.at(identity);
  scale.replicas = found->size;
  scale.tolerance = found->tolerance;
  scale.hpa.window_s = found->window_s;
  scale.awaits_hpa = !found->current;
  return scale;
}

void Replicas::erase_scaled_object(const json::object& object) { scaled_objects_.erase(object); }
void Replicas::erase_hpa(const json::object& object) { hpas_.erase(object); }

std::optional<std::int64_t> Replicas::formula_threshold(const std::string& namespace_, const std::string& name) const {
  const auto object = scaled_objects_.kept.find(Name(namespace_, name));
  return object == scaled_objects_.kept.end() ? std::nullopt : object->second.formula_threshold;
}

bool Replicas::lacks_metric(const std::string& namespace_, const ScaledObject& object) const {
  const auto hpa = hpas_.kept.find(Name(namespace_, object.hpa));
  return object.names_scaler && hpa != hpas_.kept.end() && hpa->second.has_only_resources;
}

std::vector<NamingObject> Replicas::naming_objects() const {
  std::vector<NamingObject> objects;
  if (!unknown_.empty()) return objects;
  for (const auto& [name, object] : scaled_objects_.kept) {
    if (!object.names_scaler) continue;
    objects.push_back(
        {name.first, name.second, object.polling_interval_s, object.paused, lacks_metric(name.first, object)});
  }
  return objects;
}

ObjectReplicas Replicas::find(const std::string& namespace_, const std::string& name, bool observed) const {
  if (!observed) return find(namespace_, name);
  if (const auto found = observed_.find(Name(namespace_, name)); found != observed_.end()) return found->second;
  ObjectReplicas none;
  none.unknown = "the observed object has not been read";
  return none;
}

ObjectReplicas Replicas::find(const std::string& namespace_, const std::string& name) const {
  ObjectReplicas found;
  if (!unknown_.empty()) {
    found.unknown = unknown_;
    return found;
  }
  const auto object = scaled_objects_.kept.find(Name(namespace_, name));
  if (object == scaled_objects_.kept.end()) {
    found.unknown = "the API server has no ScaledObject of this name (a ScaledJob has jobs, not replicas)";
    return found;
  }
  const ScaledObject& scaled = object->second;
  found.min = scaled.min;
  found.max = scaled.max;
  found.hpa = scaled.hpa;
  found.target = scaled.target;
  found.problem = scaled.problem;
  found.paused = scaled.paused;
  found.fallback = scaled.fallback;
  found.formula = scaled.formula;
  found.lacks_visits = !scaled.activating_value && scaled.min == 0;
  if (lacks_metric(namespace_, scaled)) {
    found.problem =
        "The HPA has lost the lag metric, and scales by cpu or memory alone. KEDA drops it when it cannot reach the "
        "scaler; edit the ScaledObject or restart KEDA's operator to restore it";
  }
  const auto hpa = hpas_.kept.find(Name(namespace_, scaled.hpa));
  if (hpa == hpas_.kept.end()) {
    found.unknown = fmt::format("there is no HPA {}", scaled.hpa);
  } else if (!hpa->second.current) {
    found.unknown = fmt::format("the HPA {} has not been looked at yet", scaled.hpa);
  } else {
    found.current = hpa->second.current;
    found.desired = hpa->second.desired;
    found.limit = hpa->second.limit;
  }
  if (found.problem.empty() && hpa != hpas_.kept.end()) found.problem = hpa->second.problem;
  return found;
}

}  // namespace gantry::scaler
