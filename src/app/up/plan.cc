#include "up/plan.h"

#include <fmt/ranges.h>

#include <filesystem>

#include "autoscaler/scaled_job_spec.h"
#include "autoscaler/scaled_object_spec.h"
#include "kube/candidates.h"
#include "kube/environment.h"
#include "net/address_list.h"
#include "net/text_file.h"
#include "up/example.h"
#include "yaml/kubectl_yaml.h"

namespace gantry::up {
namespace {

std::string names(const std::vector<kube::Source>& sources) {
  std::vector<std::string> files;
  for (const kube::Source& source : sources) files.push_back(source.file);
  return fmt::to_string(fmt::join(files, " "));
}

// The RocketMQ cluster that the triggers name, when there is one for all of them. Empty if no trigger reads RocketMQ.
Result<std::string> name_servers_of(const Plan& plan) {
  std::string found;
  const Input* unnamed = nullptr;
  for (const Input* input : plan.all_inputs()) {
    if (input->definition.source != kRocketmq.source) continue;
    if (input->named_cluster.empty()) {
      unnamed = input;
      continue;
    }
    const auto list = net::rejoin_address_list(input->named_cluster, ';');
    if (!list) return std::unexpected(in_context(input->location + ": nameServers", list.error()));
    const std::string& servers = *list;
    if (!found.empty() && triggers::normal_addresses(servers) != triggers::normal_addresses(found)) {
      return fail(Errc::invalid_argument,
                  "{}: this trigger's nameServers are {}, others' are {}: gantry up works on one cluster; "
                  "name it with --namesrv",
                  input->location, servers, found);
    }
    found = servers;
  }
  if (!found.empty() || unnamed == nullptr) return found;
  return fail(
      Errc::invalid_argument,
      "{}: no trigger names a RocketMQ cluster; use --namesrv, or the annotation gantry/embedded-broker: \"true\"",
      unnamed->location);
}

std::string bootstrap_servers_of(const Plan& plan) {
  std::set<std::string> clusters;
  for (const Input* input : plan.all_inputs()) {
    if (input->definition.source == kKafka.source) clusters.insert(input->named_cluster);
  }
  return clusters.size() == 1 ? *clusters.begin() : "";
}

// Options of our scaler's triggers that change nothing on one machine: said, not passed over.
template <class Object>
void add_unused_options(std::string_view kind, const Object& object, std::vector<std::string>& unused) {
  constexpr std::pair<const char*, const char*> kUnused[] = {
      {"tls", ": pass --tls to gantry up"},
      {"authMode", ": pass --access-key and --secret-key to gantry up"},
      {"credentials", ": pass --access-key and --secret-key to gantry up"},
  };
  for (std::size_t i = 0; i < object.triggers.size(); ++i) {
    if (object.triggers[i].source != kRocketmq.source) continue;
    const auto& metadata = object.triggers[i].metadata;
    for (const auto& [option, instead] : kUnused) {
      const auto given = metadata.find(option);
      if (given == metadata.end() || given->second == "false" || given->second == "disable" || given->second == "none")
        continue;
      unused.push_back(fmt::format("{} spec.triggers[{}].metadata.{}{}", kind, i, option, instead));
    }
  }
}

// Collects the lines of one error.
struct PlanErrors {
  std::vector<std::string> lines;

  void add(const std::vector<kube::Problem>& problems) {
    for (const kube::Problem& problem : problems) lines.push_back(kube::to_string(problem));
  }
  Result<void> result() const {
    if (lines.empty()) return {};
    return fail(Errc::invalid_argument, "{}", fmt::join(lines, "\n"));
  }
};

// An HPA beside KEDA objects may depend on a metrics adapter that only the cluster has.
void drop_unreadable_hpas(kube::Manifest& manifest, const Options& options) {
  std::vector<kube::ScaledObject> kept;
  for (const kube::ScaledObject& object : manifest.scaled_objects) {
    std::vector<kube::Problem> problems;
    if (object.is_hpa() && kube::is_optional_hpa(manifest, object))
      problems = plan_inputs(manifest, object, options).problems;
    if (problems.empty()) {
      kept.push_back(object);
      continue;
    }
    manifest.ignored.push_back(
        fmt::format("{} {}: {}", object.kind(), object.metadata.name, kube::to_string(problems.front())));
    std::erase_if(manifest.deployments, [&](const kube::Deployment& target) {
      return target.stateful && !target.pod.local_command && kube::is_target_of(target, object);
    });
  }
  manifest.scaled_objects = std::move(kept);
}

Result<void> plan_objects(Plan& plan, const Options& options) {
  kube::Manifest& manifest = *plan.manifest;
  PlanErrors errors;
  const auto add_object = [&](std::string_view kind, const auto& object, auto& specs, std::vector<ObjectInputs>& all) {
    const ObjectInputs& inputs = all.emplace_back(plan_inputs(manifest, object, options));
    if (!inputs.problems.empty()) return errors.add(inputs.problems);
    manifest.notes.insert(manifest.notes.end(), inputs.notes.begin(), inputs.notes.end());
    add_unused_options(kind, object, manifest.ignored);
    auto spec = autoscaler::spec_of(object, inputs.specs());
    if (!spec) return errors.lines.push_back(spec.error().message);
    specs.push_back(std::move(*spec));
    plan.embedded |= object.gantry.embedded_broker;
  };
  for (const auto& object : manifest.scaled_objects) add_object(object.kind(), object, plan.specs, plan.inputs);
  for (const auto& object : manifest.scaled_jobs) add_object("ScaledJob", object, plan.job_specs, plan.job_inputs);

  // what a container's environment refers to is there
  const auto check_environment = [&](std::string_view kind, const auto& object, const kube::PodTemplate& pod) {
    auto environment = kube::resolve_environment(manifest, pod.main_container(), kube::fields_of(object.metadata, pod));
    if (environment) return;
    errors.lines.push_back(fmt::format("{}:{}: {} {}: {}", object.file, object.line, kind, object.metadata.name,
                                       environment.error().message));
  };
  for (const auto& object : manifest.deployments) check_environment(object.kind(), object, object.pod);
  for (const auto& object : manifest.scaled_jobs) check_environment("ScaledJob", object, object.job.pod);
  return errors.result();
}

std::int32_t count_replicas_at_rest(const Plan& plan) {
  std::int64_t count = 0;
  for (std::size_t i = 0; i < plan.specs.size(); ++i) {
    const scaling::ScaledObjectSpec& spec = plan.specs[i];
    const bool can_idle = std::ranges::count(plan.inputs[i].scaled_on, Input::Kind::source, &Input::kind) > 0;
    count += can_idle ? spec.idle_replica_count.value_or(spec.min_replica_count) : spec.hpa_min_replicas();
  }
  for (const scaling::ScaledJobSpec& spec : plan.job_specs) count += spec.jobs_min();
  for (const kube::Deployment& workload : plan.manifest->deployments) {
    if (!kube::is_autoscaled(*plan.manifest, workload)) count += workload.replicas;
  }
  return static_cast<std::int32_t>(count);
}

// Whether the cluster given on the command line is the one that every trigger of its kind names.
bool overrides_nothing(const Plan& plan, const ClusterKind& kind, const std::string& chosen) {
  std::vector<const Input*> inputs = plan.all_inputs();
  std::erase_if(inputs, [&](const Input* input) { return input->definition.source != kind.source; });
  return !inputs.empty() && std::ranges::all_of(inputs, [&](const Input* input) {
    return share_an_address(input->named_cluster, chosen, kind);
  });
}

// A worker must not reach the manifest's cluster by accident when the user chose another one. If the user chose the
// manifest's own, its other addresses are as intended as they are without the flag.
void check_chosen_cluster(Plan& plan, const ClusterKind& kind, const std::string& chosen, PlanErrors& errors) {
  std::vector<kube::Problem> problems = stray_addresses(*plan.manifest, plan.redirect(kind, chosen));
  if (!overrides_nothing(plan, kind, chosen)) return errors.add(problems);
  for (kube::Problem& problem : problems) {
    problem.message = fmt::format("names another {} cluster, which the process will use as written", kind.source);
    plan.manifest->notes.push_back(kube::to_string(problem));
  }
}

// Users may expect only the workloads of their KEDA objects to run.
void note_workloads_of_optional_hpas(kube::Manifest& manifest) {
  for (const kube::ScaledObject& hpa : manifest.scaled_objects) {
    if (!hpa.is_hpa() || !kube::is_optional_hpa(manifest, hpa)) continue;
    for (const kube::Deployment& target : manifest.deployments) {
      if (!kube::is_target_of(target, hpa)) continue;
      manifest.notes.push_back(fmt::format("{} {} also runs on this machine, because {} {} scales it", target.kind(),
                                           target.metadata.name, hpa.kind(), hpa.metadata.name));
    }
  }
}

Result<void> choose_clusters(Plan& plan, const Options& options) {
  PlanErrors errors;
  if (options.name_servers) {
    plan.embedded = false;
    plan.name_servers = *options.name_servers;
    check_chosen_cluster(plan, kRocketmq, plan.name_servers, errors);
  } else if (plan.embedded) {
    errors.add(stray_addresses(*plan.manifest, plan.redirect(kRocketmq, net::to_string(options.namesrv_listen))));
  } else {
    auto named = name_servers_of(plan);
    if (!named) return std::unexpected(named.error());
    plan.name_servers = *named;
  }
  plan.bootstrap_servers = options.bootstrap_servers.value_or(bootstrap_servers_of(plan));
  if (options.bootstrap_servers) check_chosen_cluster(plan, kKafka, plan.bootstrap_servers, errors);
  plan.new_broker = plan.embedded && options.data_dir.empty();
  if (!plan.embedded && !options.embedded_only.empty()) {
    errors.lines.push_back(
        fmt::format("{}: only valid with the embedded broker{}", fmt::join(options.embedded_only, " "),
                    plan.name_servers.empty() ? "" : ": the cluster at " + plan.name_servers + " is used"));
  }
  return errors.result();
}

// Invented messages are for a broker that is ours; another's consumers would take them for real.
Result<void> plan_load(Plan& plan, const Options& options, const std::string& files) {
  std::string generator_file;
  bool has_command = false;
  plan.manifest->for_each_autoscaler([&](const auto& object) {
    has_command |= object.gantry.load_command.has_value();
    if (!object.gantry.generator || plan.generator) return;
    plan.generator = object.gantry.generator;
    generator_file = object.file;
  });
  if (options.generate && !plan.generator && !has_command) {
    return fail(Errc::invalid_argument,
                "--generate: there is no annotation gantry/generator in {}, nor gantry/load-command", files);
  }
  plan.run_load_commands = has_command && options.generate;
  if (has_command && !options.generate)
    plan.manifest->notes.emplace_back("gantry/load-command runs only with --generate");
  if (!plan.generator || plan.embedded) return {};
  if (plan.name_servers.empty()) {
    return fail(Errc::invalid_argument, "{}: gantry/generator sends to RocketMQ only; use gantry/load-command",
                generator_file);
  }
  if (!options.generate) {
    plan.generator.reset();
    plan.generator_off =
        fmt::format("the generator of {} is disabled on an external cluster; --generate turns it on",
                    std::filesystem::path(generator_file).filename().string());
  }
  return {};
}

}  // namespace

std::vector<const Input*> Plan::all_inputs() const {
  std::vector<const Input*> all;
  for (const auto* objects : {&inputs, &job_inputs}) {
    for (const ObjectInputs& object : *objects) {
      for (const Input& input : object.scaled_on) all.push_back(&input);
      for (const Input& input : object.watched) all.push_back(&input);
    }
  }
  return all;
}

Redirect Plan::redirect(const ClusterKind& kind, std::string to) const {
  Redirect result{kind, {}, std::move(to)};
  for (const Input* input : all_inputs()) {
    if (input->definition.source != kind.source) continue;
    const auto named = addresses_in(input->named_cluster, kind);
    result.from.insert(result.from.end(), named.begin(), named.end());
  }
  return result;
}

Result<Plan> make_plan(const Options& options) {
  std::vector<kube::Source> sources;
  for (const std::string& file : options.files) {
    auto text = net::read_text_file(file, yaml::kManifestLimits.text_bytes_max);
    if (!text) return std::unexpected(text.error());
    sources.push_back({file, std::move(*text)});
  }
  if (sources.empty()) sources.push_back({std::string(kExampleName), std::string(example_yaml())});
  auto manifest = kube::parse_manifests(sources, yaml::kManifestLimits);
  if (!manifest) return std::unexpected(kube::to_error(manifest.error()));

  Plan plan;
  plan.manifest = std::make_shared<kube::Manifest>(std::move(*manifest));
  drop_unreadable_hpas(*plan.manifest, options);
  note_workloads_of_optional_hpas(*plan.manifest);
  if (auto planned = plan_objects(plan, options); !planned) return std::unexpected(planned.error());
  if (plan.specs.empty() && plan.job_specs.empty()) {
    return fail(Errc::invalid_argument,
                "{}: no ScaledObject or ScaledJob in it, and no HorizontalPodAutoscaler: there is nothing to scale",
                names(sources));
  }
  plan.replicas_at_rest = count_replicas_at_rest(plan);
  if (auto chosen = choose_clusters(plan, options); !chosen) return std::unexpected(chosen.error());
  if (auto planned = plan_load(plan, options, names(sources)); !planned) return std::unexpected(planned.error());
  return plan;
}

}  // namespace gantry::up
