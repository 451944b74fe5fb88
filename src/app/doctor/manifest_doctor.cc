#include "doctor/manifest_doctor.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "base/list_text.h"
#include "doctor/fallback_advice.h"
#include "doctor/manifest_advice.h"
#include "doctor/trigger_readings.h"
#include "init/setting_risks.h"
#include "init/workload.h"
#include "kube/candidates.h"
#include "kube/environment.h"
#include "policy_file/objects.h"
#include "source_kafka/trigger_options.h"
#include "triggers/formula.h"
#include "triggers/group_share.h"
#include "triggers/manifest_trigger.h"
#include "triggers/modelled_trigger.h"

namespace gantry::doctor {
namespace {

// A ScaledObject, ScaledJob or HPA.
struct Autoscaler {
  const kube::ObjectMeta& metadata;
  const std::vector<kube::Trigger>& triggers;
  std::int32_t min_replicas;
  std::int32_t max_replicas;
  bool is_hpa = false;
  bool is_job = false;
  std::optional<kube::StringMap> environment{};  // of the scale target; empty: the file does not have all of it
  bool has_formula = false;
  const kube::ScaledObject* object = nullptr;  // null for a ScaledJob
};

std::optional<kube::StringMap> pod_environment(const kube::Manifest& manifest, const kube::ObjectMeta& owner,
                                               const kube::PodTemplate& pod, const std::string& container_name) {
  // KEDA takes the named container, or else the first.
  const auto container = container_name.empty()
                             ? pod.containers.begin()
                             : std::ranges::find(pod.containers, container_name, &kube::Container::name);
  if (container == pod.containers.end()) return std::nullopt;
  auto environment = kube::resolve_environment(manifest, *container, kube::fields_of(owner, pod));
  return environment ? std::optional(std::move(*environment)) : std::nullopt;
}

// Clusters accept these fields, but Gantry's reader does not model them.
bool is_beyond_the_reader(const kube::Problem& problem) {
  return problem.path.starts_with("spec.advanced.scalingModifiers");
}

// The source of a trigger of Gantry's scaler, whose Service may have any name. Empty for other triggers.
std::string gantry_source_of(const kube::Trigger& trigger, bool is_hpa) {
  if (!trigger.type.starts_with("external")) return is_hpa ? trigger.type : "";
  const bool has_group =
      trigger.metadata.contains("consumerGroup") || trigger.metadata.contains("consumerGroupFromEnv");
  return trigger.source.empty() && has_group ? std::string(triggers::kDefaultSource) : trigger.source;
}

bool is_resource_trigger(const kube::Trigger& trigger) { return trigger.type == "cpu" || trigger.type == "memory"; }

using Reading = TriggerReadings::Reading;

// It first checks what the file shows, and collects the triggers. When those have been read, it completes the checks.
class ManifestDoctor {
 public:
  explicit ManifestDoctor(const ManifestDoctorOptions& options)
      : options_(options), readings_(options.scaler ? options.scaler->retired : lag::Retired()) {}

  const Findings& check(const policy_file::Objects& objects) {
    const kube::Manifest& manifest = *(manifest_ = &objects.manifest);
    for (const std::string& note : manifest.notes) findings_.add(State::warning, "manifest", note);
    for (const auto* problems : {&objects.problems, &objects.job_problems}) {
      for (const kube::Problem& problem : *problems) {
        if (!is_beyond_the_reader(problem)) {
          findings_.add(State::failed, "manifest", kube::to_string(problem));
        } else {
          findings_.add(State::warning, "manifest",
                        fmt::format("line {}: {} is not checked", problem.line, problem.path));
        }
      }
    }
    if (findings_.failed()) return findings_;
    for (const kube::ScaledObject& object : manifest.scaled_objects) check_scaled_object(manifest, object);
    for (const kube::ScaledJob& job : manifest.scaled_jobs) {
      constexpr std::int32_t kDefaultJobsMax = 100;
      check_triggers({job.metadata, job.triggers, job.min_replica_count.value_or(0),
                      job.max_replica_count.value_or(kDefaultJobsMax), false, true,
                      pod_environment(manifest, job.metadata, job.job.pod, "")});
    }
    readings_.read_all();
    const Findings last = std::exchange(findings_, {});
    for (LaterCheck& later : later_checks_) {
      findings_.append(later.earlier_findings);
      later.run();
    }
    findings_.append(last);
    return findings_;
  }

 private:
  using State = Findings::State;

  // What the triggers of one object count of a consumer group.
  struct Coverage {
    init::Topics consumed;
    init::Topics counted;
  };

  struct LaterCheck {
    Findings earlier_findings;
    std::move_only_function<void()> run;
  };

  // `check` runs once the triggers have been read, and its findings stand at this place among the others.
  void after_reading(std::move_only_function<void()> check) {
    later_checks_.push_back({std::exchange(findings_, {}), std::move(check)});
  }

  void check_scaled_object(const kube::Manifest& manifest, const kube::ScaledObject& object) {
    Autoscaler autoscaler{object.metadata, object.is_hpa() ? object.gantry.metrics : object.triggers,
                          init::idle_replicas(object), object.max_replica_count, object.is_hpa()};
    autoscaler.object = &object;
    for (const kube::Deployment& target : manifest.deployments) {
      if (!kube::is_target_of(target, object)) continue;
      autoscaler.environment =
          pod_environment(manifest, target.metadata, target.pod, object.scale_target_ref.env_source_container_name);
    }
    autoscaler.has_formula = object.formula.has_value();
    for (const kube::HpaMetric& metric : object.hpa_metrics) check_hpa_metric(object, metric);
    check_triggers(autoscaler);
    advise_on_fallback(object, findings_);
    const auto is_ours = [](const kube::Trigger& trigger) { return !gantry_source_of(trigger, false).empty(); };
    if (std::ranges::any_of(object.triggers, is_ours) || !object.gantry.metrics.empty())
      warn_of({object.metadata.name}, init::risks_of_window(object));
    if (options_.scaler && std::ranges::any_of(object.triggers, is_ours)) check_running_scaler(object.metadata);
    if (!autoscaler.has_formula && std::ranges::any_of(object.triggers, is_ours) &&
        std::ranges::any_of(object.triggers, is_resource_trigger)) {
      findings_.add(State::warning, object.metadata.name + " outage", std::string(init::kResourceTriggerRisk),
                    std::string(init::kResourceTriggerRemedy));
    }
  }

  void check_running_scaler(const kube::ObjectMeta& object) {
    const ScalerChecks& scaler = *options_.scaler;
    const ScalerProblem problem =
        scaler.problem_of ? scaler.problem_of(object.namespace_, object.name) : ScalerProblem();
    if (!problem.text.empty()) {
      findings_.add(problem.stops_scaling ? State::failed : State::warning, object.name + " scaler", problem.text,
                    problem.advice);
    }
    if (!scaler.exposure_to_lost_node.empty()) {
      findings_.add(State::warning, object.name + " lost node", scaler.exposure_to_lost_node,
                    "upgrade the scaler's chart with --set nodeLocal=true");
    }
  }

  void check_formula_input(const TriggerPlace& place, const triggers::TriggerDefinition& definition,
                           const triggers::TriggerInfo& info) {
    if (info.consumer_group.empty()) return;
    const std::string check = place.name + " formula";
    const double threshold = info.metrics.front().target;
    if (info.delay.enabled()) {
      findings_.add(State::warning, check, fmt::format("it receives replicas x {}, and not the lag", threshold),
                    "divide by that lagThreshold in the formula, or remove the delay target");
    } else if (triggers::modelled_trigger(definition, info, false).capped && !info.shared_queues) {
      findings_.add(State::warning, check, fmt::format("it receives at most {} for each queue", threshold),
                    "KEDA ignores lagThreshold here, but it caps the lag; remove it, or set allowIdleConsumers");
    }
  }

  void check_hpa_metric(const kube::ScaledObject& hpa, const kube::HpaMetric& metric) {
    if (metric.is_resource()) return;
    const std::string check = fmt::format("{} metric {}", hpa.metadata.name, metric.name);
    const auto trigger = std::ranges::find(hpa.gantry.metrics, metric.name, &kube::Trigger::name);
    if (trigger == hpa.gantry.metrics.end()) {
      return findings_.add(State::warning, check, "not checked: it is defined in the scaler's configuration",
                           "copy its options into the annotation gantry/metrics");
    }
    const auto threshold = trigger->metadata.find("lagThreshold");
    if (threshold != trigger->metadata.end() && threshold->second != fmt::format("{}", metric.target)) {
      findings_.add(State::failed, check,
                    fmt::format("the target is {}, but lagThreshold is {}", metric.target, threshold->second),
                    "make them equal, or the HPA arrives at another replica count");
    }
  }

  void check_triggers(const Autoscaler& autoscaler) {
    named_risks_.clear();
    for (std::size_t i = 0; i < autoscaler.triggers.size(); ++i) {
      const kube::Trigger& trigger = autoscaler.triggers[i];
      const TriggerPlace place{
          autoscaler.metadata.name + (autoscaler.triggers.size() > 1 ? fmt::format("[{}]", i) : ""),
          autoscaler.min_replicas, autoscaler.max_replicas,
          !autoscaler.is_job && !autoscaler.has_formula && trigger.metric_type != kube::Trigger::MetricType::value &&
              (!autoscaler.is_hpa || trigger.metadata.contains("lagThreshold")),
          autoscaler.is_job};
      if (!gantry_source_of(trigger, autoscaler.is_hpa).empty() || trigger.source == "kafka") {
        check_trigger(autoscaler, i, place);
      } else if (trigger.type == triggers::kDefaultSource) {
        findings_.add(State::failed, place.name + " options", "KEDA has no trigger of type rocketmq",
                      "use type external-push with a scalerAddress");
      } else {
        findings_.add(State::warning, place.name + " options",
                      fmt::format("not checked: Gantry's scaler does not serve this {} trigger", trigger.type));
      }
    }
    after_reading([this, autoscaler] {
      check_all_groups(autoscaler);
      coverage_.clear();
      processes_.clear();
      widest_.reset();
    });
  }

  void check_all_groups(const Autoscaler& autoscaler) {
    if (widest_) advise_on_maximum(*widest_, findings_);
    check_other_groups(autoscaler);
    for (auto& [group, coverage] : coverage_) {
      for (const std::string& topic : coverage.counted) coverage.consumed.erase(topic);
      if (coverage.consumed.empty()) continue;
      findings_.add(State::warning, autoscaler.metadata.name + " topics",
                    fmt::format("{} also consumes {}", group, list_text(coverage.consumed)),
                    "a backlog there only keeps one replica; add the topics to the trigger");
    }
  }

  void check_other_groups(const Autoscaler& autoscaler) {
    std::set<std::string> counted;
    for (const auto& [group, coverage] : coverage_) counted.insert(group);
    // KEDA's own triggers count too.
    for (const kube::Trigger& trigger : autoscaler.triggers) {
      if (const auto group = trigger.metadata.find("consumerGroup"); group != trigger.metadata.end())
        counted.insert(group->second);
    }
    const TriggerPlace place{autoscaler.metadata.name, autoscaler.min_replicas};
    for (const auto& [cluster, processes] : processes_) advise_on_other_groups(place, counted, *processes, findings_);
  }

  void check_scaler_limits(const Autoscaler& autoscaler, const kube::Trigger& trigger, const TriggerPlace& place,
                           const triggers::TriggerInfo& info) {
    const ScalerChecks& scaler = *options_.scaler;
    if (autoscaler.is_hpa) return;
    if (const std::string refusal = scaler.refusal_of(info); !refusal.empty())
      findings_.add(State::failed, place.name + " address", refusal);
    if (trigger.authentication_ref || scaler.need_of_certificates.empty()) return;
    findings_.add(scaler.requires_client_certificate ? State::failed : State::warning, place.name + " certificate",
                  scaler.need_of_certificates);
  }

  void check_ports(const TriggerPlace& place, const triggers::TriggerInfo& info, const Reading& reading) {
    if (!options_.scaler) return;
    std::set<std::string> addresses(info.addresses.begin(), info.addresses.end());
    const bool is_kafka = info.source == "kafka";
    // After a failed reading, only another request shows the brokers.
    addresses.merge(
        TriggerReadings::broker_addresses(reading, options_.scaler->closed_ports(addresses, is_kafka).empty()));
    if (const std::string closed = options_.scaler->closed_ports(addresses, is_kafka); !closed.empty())
      findings_.add(State::warning, place.name + " ports", closed);
  }

  // Lets the flags stand in for the addresses and credentials that come from the scale target's environment.
  void substitute_flags(triggers::TriggerDefinition& definition, bool has_environment) const {
    const bool is_kafka = definition.source == "kafka";
    if (has_environment || (!is_kafka && definition.source != triggers::kDefaultSource)) return;
    if (is_kafka && options_.kafka && definition.unresolved.erase("bootstrapServersFromEnv") > 0)
      definition.metadata["bootstrapServers"] = fmt::format("{}", fmt::join(options_.kafka->bootstrap_servers, ","));
    if (!is_kafka && options_.name_servers && definition.unresolved.erase("nameServersFromEnv") > 0)
      definition.metadata["nameServers"] = *options_.name_servers;
    const auto is_credential = [](const std::string& key) {
      const std::string name = key.substr(0, key.rfind("FromEnv"));
      return name == "accessKey" || name == "secretKey" || triggers::is_authentication_parameter(name);
    };
    if (std::erase_if(definition.unresolved, is_credential) > 0) definition.metadata.emplace("credentials", "flags");
  }

  // Returns false if neither the file nor the flags have the parameters of the trigger's TriggerAuthentication.
  bool add_authentication(const Autoscaler& autoscaler, const kube::Trigger& trigger, const TriggerPlace& place,
                          triggers::TriggerDefinition& definition) {
    if (options_.kafka) return definition.metadata.emplace("credentials", "flags").second;
    const kube::StringMap environment = autoscaler.environment.value_or(kube::StringMap());
    const auto* found = manifest_->trigger_authentication(autoscaler.metadata.namespace_, *trigger.authentication_ref);
    if (found != nullptr) {
      if (auto parameters = kube::resolve_authentication(*manifest_, *found, environment)) {
        definition = triggers::definition_of(trigger, environment, std::move(*parameters));
        return true;
      }
    }
    findings_.add(
        State::warning, place.name + " options",
        fmt::format("not checked: the parameters of {} are not in the file", trigger.authentication_ref->name),
        "add it and its Secret to the file, or pass the same with --command-config");
    return false;
  }

  void check_trigger(const Autoscaler& autoscaler, std::size_t index, const TriggerPlace& place) {
    const kube::Trigger& trigger = autoscaler.triggers[index];
    auto definition = triggers::definition_of(trigger, autoscaler.environment.value_or(kube::StringMap()), {});
    // KEDA reads its own trigger, so the scaler's credentials and limits do not apply.
    const bool is_of_keda = gantry_source_of(trigger, autoscaler.is_hpa).empty();
    definition.source = is_of_keda ? "kafka" : gantry_source_of(trigger, autoscaler.is_hpa);
    if (is_of_keda && trigger.authentication_ref && !add_authentication(autoscaler, trigger, place, definition)) return;
    definition.object_namespace = autoscaler.metadata.namespace_;
    definition.target_in_hpa = autoscaler.is_hpa;
    definition.with_details = true;
    definition.is_read_once = true;
    // The formula is not read here, so the cap that it gives the trigger is left out.
    if (autoscaler.has_formula && triggers::takes_formula_threshold(definition)) definition.target_in_hpa = true;
    substitute_flags(definition, autoscaler.environment.has_value());
    const std::string check = place.name + " options";
    if (!definition.unresolved.empty()) {
      return findings_.add(State::failed, check, list_text(definition.unresolved) + ": the variable is not set",
                           autoscaler.environment
                               ? "set it in the workload's container"
                               : "add the workload and its ConfigMaps and Secrets to the file; for an address, "
                                 "--namesrv or --bootstrap-server also does");
    }
    const auto info = options_.sources.describe(definition);
    if (!info) {
      for (const kube::Problem& problem : triggers::locate(info.error(), trigger, index, options_.file))
        findings_.add(State::failed, check, kube::to_string(problem));
      return;
    }
    findings_.add(State::ok, check, "valid");
    if (autoscaler.object != nullptr) warn_of(place, init::risks_to_target(*autoscaler.object, trigger, definition));
    if (place.min_replicas == 0) warn_of(place, init::risks_of_skipping(definition));
    if (autoscaler.has_formula) check_formula_input(place, definition, *info);
    if (autoscaler.has_formula && !is_of_keda)
      warn_of(place, init::risks_without_visits(*autoscaler.object, definition));
    if (is_of_keda && !autoscaler.is_job) {
      findings_.add(State::ok, place.name + " scaler",
                    "KEDA reads this trigger; gantry init --from-scaled-object replaces it with a delay target");
    }
    if (options_.scaler && !is_of_keda) check_scaler_limits(autoscaler, trigger, place, *info);
    Result<void> done;
    if (definition.source == triggers::kDefaultSource) {
      done = check_rocketmq(place, definition, *info);
    } else if (definition.source == "kafka") {
      done = check_kafka(place, definition, *info, is_of_keda);
    } else {
      auto& source = readings_.other(*options_.sources.find(definition.source));
      after_reading([this, place, &reading = readings_.add(source, definition, "", place.is_job)] {
        check_value(place, reading);
      });
    }
    if (!done) findings_.add(State::failed, place.name + " connection", done.error().message);
  }

  // Returns false if the reading failed.
  bool check_value(const TriggerPlace& place, const Reading& reading) {
    if (!reading.trigger) {
      findings_.add(State::failed, place.name + " options", triggers::to_string(reading.trigger.error()));
      return false;
    }
    if (!reading.value) advise_on_read_failure(place.name + " value", reading.value.error(), findings_);
    return reading.value && advise_on_trigger_value(place, (*reading.trigger)->info(), *reading.value, findings_);
  }

  // Returns false if the value or the group could not be read.
  bool check_group(const TriggerPlace& place, const triggers::TriggerInfo& info, const Reading& reading) {
    if (!check_value(place, reading)) return false;
    const Result<init::GroupFacts>& facts = reading.facts.value();
    if (!facts) {
      advise_on_read_failure(place.name + " group", facts.error(), findings_);
      return false;
    }
    advise_on_trigger_group(place, *facts, findings_);
    TriggerWidth width = width_of(place, info, *facts);
    const std::int32_t joined = std::max(width.joined_replicas, widest_ ? widest_->joined_replicas : 0);
    if (!widest_ || width.useful_replicas > widest_->useful_replicas) widest_ = std::move(width);
    widest_->joined_replicas = joined;
    processes_.try_emplace(triggers::normal_addresses(info.addresses), &TriggerReadings::processes_beside(reading));
    Coverage& coverage = coverage_[facts->group];
    if (facts->has_subscription) coverage.consumed.insert(facts->consumed.begin(), facts->consumed.end());
    coverage.counted.merge(reading.topics());
    return true;
  }

  // The triggers of an object share most settings, so each risk is named once.
  void warn_of(const TriggerPlace& place, const init::SettingRisks& risks) {
    for (const init::SettingRisk& risk : risks) {
      if (named_risks_.emplace(risk.setting, risk.consequence).second)
        findings_.add(State::warning, fmt::format("{} {}", place.name, risk.setting), risk.consequence, risk.remedy);
    }
  }

  // The trigger decides whether TLS and keys are used, so that what it lacks fails here as it would in the scaler.
  Result<void> check_rocketmq(const TriggerPlace& place, const triggers::TriggerDefinition& definition,
                              const triggers::TriggerInfo& info) {
    auto options = source_rocketmq::parse_rocketmq_trigger(triggers::source_definition(definition));
    options->object_namespace = definition.object_namespace;
    if (!options->credentials.empty() && !options_.has_access_key && !options_.scaler) {
      findings_.add(State::warning, place.name + " credentials", "only the scaler has them, so none are used here",
                    "pass the same keys in GANTRY_ACCESS_KEY and GANTRY_SECRET_KEY");
    }
    auto config = options_.rocketmq(*options);
    if (!config) return std::unexpected(config.error());
    const auto cluster = readings_.rocketmq(std::move(*config));
    if (!cluster) return std::unexpected(cluster.error());
    const Reading& reading = readings_.add(**cluster, definition, info.subscriptions.front().group, place.is_job);
    after_reading([this, place, info, trigger = std::move(*options), &reading] {
      if (check_group(place, info, reading)) advise_on_rocketmq_trigger(place, trigger, **reading.facts, findings_);
      check_ports(place, info, reading);
    });
    return {};
  }

  Result<void> check_kafka(const TriggerPlace& place, const triggers::TriggerDefinition& definition,
                           const triggers::TriggerInfo& info, bool is_of_keda) {
    const auto options = source_kafka::parse_trigger_options(triggers::source_definition(definition));
    kafka::ConnectionSettings settings = options->connection.settings;
    if (options_.scaler && !options_.kafka && !is_of_keda) {
      auto resolved = options_.scaler->kafka(definition);
      if (!resolved) return std::unexpected(resolved.error());
      settings = std::move(*resolved);
    } else if (!options->connection.credentials.empty()) {
      if (!options_.kafka) {
        return fail(Errc::invalid_argument,
                    "only the scaler has the credentials; pass the same with --command-config, or with "
                    "--bootstrap-server and --sasl");
      }
      settings = *options_.kafka;
    } else if (options_.kafka) {
      settings.bootstrap_servers = options_.kafka->bootstrap_servers;
    }
    const Reading& reading = readings_.add(readings_.kafka(settings), definition, info.consumer_group, place.is_job);
    after_reading([this, place, info, &reading] {
      check_group(place, info, reading);
      check_ports(place, info, reading);
    });
    return {};
  }

  const ManifestDoctorOptions& options_;
  const kube::Manifest* manifest_ = nullptr;
  TriggerReadings readings_;
  std::vector<LaterCheck> later_checks_;
  // These four are of the current object.
  std::map<std::string, Coverage> coverage_;                              // by group
  std::map<std::string, const Result<init::GroupProcesses>*> processes_;  // by cluster
  std::optional<TriggerWidth> widest_;
  std::set<std::pair<std::string, std::string>> named_risks_;
  Findings findings_;
};

}  // namespace

Result<Findings> diagnose_manifest(const std::string& text, const ManifestDoctorOptions& options) {
  const auto objects = policy_file::read_objects(text, options.file);
  if (!objects) return std::unexpected(objects.error());
  if (objects->problems.empty() && objects->manifest.scaled_objects.empty() && objects->manifest.scaled_jobs.empty()) {
    return fail(Errc::invalid_argument, "{}: expected a ScaledObject, ScaledJob or HorizontalPodAutoscaler, got {}",
                options.file, objects->other_kinds.empty() ? "no object" : list_text(objects->other_kinds));
  }
  return ManifestDoctor(options).check(*objects);
}

}  // namespace gantry::doctor
