// gantry init: writes a ScaledObject or an HPA for the running consumer groups of a workload, or of all workloads.
#include <re2/re2.h>

#include "base/shell_word.h"
#include "cli/commands/declarations.h"
#include "cli/init_all.h"
#include "cli/simulation_values.h"
#include "init/discovery/inventory.h"
#include "kube/schema.h"
#include "net/endpoint.h"

namespace gantry::cli {
namespace {

// Checks a name by the rule that the manifest's reader applies to it.
std::function<std::string(const std::string&)> is_kubernetes_name(kube::Reader<std::string> rule,
                                                                  std::size_t size_max) {
  return [rule = std::move(rule), size_max](const std::string& text) {
    kube::Reading reading("");
    kube::Node node;
    node.kind = kube::Node::Kind::scalar;
    node.text = text;
    std::string name;
    rule(reading, node, name);
    if (!reading.problems().empty()) return reading.problems().front().message;
    return text.size() > size_max ? fmt::format("expected at most {} characters", size_max) : "";
  };
}

constexpr std::size_t kLabelSizeMax = 63;

// Reads API_VERSION/KIND/NAME. Returns the error, or nothing.
std::string read_scale_target(const std::string& text, init::Request& request) {
  if (!RE2::FullMatch(text, "((?:[a-z0-9.-]+/)?v[a-z0-9]+)/([A-Z][A-Za-z0-9]*)/([^/]+)", &request.api_version,
                      &request.kind, &request.name))
    return "expected API_VERSION/KIND/NAME, such as argoproj.io/v1alpha1/Rollout/shop";
  return is_kubernetes_name(kube::dns_subdomain(), kLabelSizeMax)(request.name);
}

void declare_init_target(CLI::App& command, InitOptions& options) {
  init::Request& request = options.request;
  const auto is_workload = is_kubernetes_name(kube::dns_subdomain(), kLabelSizeMax);
  command
      .add_option("--group,-g", options.groups,
                  "consumer group, or Streams application.id; may be repeated. Other groups of its processes are added")
      ->allow_extra_args(false);
  command.add_option("--exclude-group", options.excluded_groups, "do not add this group; may be repeated")
      ->allow_extra_args(false);
  command.add_option("--deployment", request.name, "the Deployment to scale")->type_name("NAME")->check(is_workload);
  command.add_option("--statefulset", request.name, "the StatefulSet to scale")
      ->type_name("NAME")
      ->check(is_workload)
      ->excludes("--deployment")
      ->each([&request](const std::string&) { request.kind = "StatefulSet"; });
  command.add_option("--scale-target", "another kind to scale, such as argoproj.io/v1alpha1/Rollout/shop")
      ->type_name("API_VERSION/KIND/NAME")
      ->check([&request](const std::string& text) { return read_scale_target(text, request); })
      ->excludes("--deployment", "--statefulset");
  add_file(command, "--from-hpa", options.hpa_file,
           "take over this HPA, with its target, bounds, behavior and CPU and memory metrics; - is standard input");
  command.add_option("--namespace", request.namespace_, "the workload's namespace (default: that of kubectl apply)")
      ->type_name("NAME")
      ->check(is_kubernetes_name(kube::dns_label(), kLabelSizeMax));
  command.add_option("--topic,-t", options.topics, "topics to count, comma-separated (default: all of the group's)")
      ->delimiter(',');
}

void declare_init_scaler(CLI::App& command, InitOptions& options) {
  constexpr std::size_t kCredentialsSizeMax = 51;  // The chart prefixes "credentials-".
  constexpr std::size_t kNameSizeMax = 253;
  init::Request& request = options.request;
  add_file(command, "--values", options.values_file, "add values for the chart gantry-scaler to this file");
  command.add_flag("--hpa", request.hpa, "print a plain HPA instead of a ScaledObject")->needs("--values");
  command.add_option("--scaler-address", request.scaler_address, "the scaler's Service, host:port")
      ->capture_default_str()
      ->envname("GANTRY_SCALER_ADDRESS")
      ->check([](const std::string& text) { return net::parse_endpoint(text) ? "" : "expected host:port"; });
  const auto is_object = is_kubernetes_name(kube::dns_subdomain(), kNameSizeMax);
  command
      .add_option("--cluster-trigger-authentication", options.cluster_authentication,
                  "the ClusterTriggerAuthentication with KEDA's certificates for the scaler")
      ->type_name("NAME")
      ->envname("GANTRY_SCALER_AUTHENTICATION")
      ->check(is_object);
  command.add_option("--trigger-authentication", request.authentication, "the same in the workload's namespace")
      ->type_name("NAME")
      ->check(is_object);
  command.add_option("--in-cluster-address", options.in_cluster_address,
                     "name servers or bootstrap servers as pods reach them (default: as given here)");
  command
      .add_option("--credentials", options.credentials,
                  "name of the scaler's credentials (default: rocketmq or kafka, if this command needs any)")
      ->type_name("NAME")
      ->check(is_kubernetes_name(kube::dns_label(), kCredentialsSizeMax));
}

void declare_init_sizing(CLI::App& command, InitOptions& options) {
  constexpr std::int32_t kCountMax = 10'000;
  init::Request& request = options.request;
  add_duration(command, "--watch", options.watch, "how long to measure the group, at most 10m (default: 30s)");
  add_simulated_time(command, "--target-delay", request.target_delay_ms, 1'000,
                     "how long a message may wait (default: 60s)");
  add_simulated_number(command, "--capacity", request.capacity, 0.001, 1e9,
                       "messages a second that one replica handles (default: measured under a backlog)");
  const auto add_replicas = [&](const char* name, std::optional<std::int32_t>& value, int min, const char* help) {
    command.add_option(name, value, help)->check(CLI::Range(min, kCountMax));
  };
  add_replicas("--min-replicas", request.min_replicas, 0, "fewest replicas (default: 0 if that is safe, or else 1)");
  add_replicas("--max-replicas", request.max_replicas, 1, "most replicas (default: by the queues or partitions)");
  add_replicas("--replicas", request.replicas, 1, "today's replicas (default: by the group's members)");
  add_replicas("--consumers-per-replica", request.consumers_per_replica, 1,
               "group members in one pod (default: the stream threads, or 1)");
}

// Call it last: it refers to the options for a single workload.
void declare_init_discovery(CLI::App& command, InitOptions& options) {
  constexpr const char* kSection = "Finding the workloads";
  CLI::Option* workloads =
      add_file(command, "--workloads", options.workloads_file,
               fmt::format("the output of kubectl get {} -A -o json; - is standard input", init::kInventoryKinds))
          ->group(kSection)
          ->excludes("--from-hpa", "--from-scaled-object");
  CLI::Option* all =
      command
          .add_flag(
              "--all", options.all,
              "write a ScaledObject for each workload that runs a group of this cluster, or has Gantry's triggers")
          ->group(kSection)
          ->needs(workloads)
          ->excludes("--group", "--deployment", "--statefulset", "--scale-target", "--topic", "--hpa", "--capacity",
                     "--replicas", "--consumers-per-replica", "--prometheus");
  command
      .add_option("--name", options.names,
                  "only the workloads with this name; * is a wildcard; may be repeated. With one exact name, options "
                  "change an existing object")
      ->type_name("PATTERN")
      ->allow_extra_args(false)
      ->group(kSection)
      ->needs(all);
  command.add_flag("--take-over", options.take_over, "convert an HPA, or a ScaledObject without Gantry's triggers")
      ->group(kSection)
      ->needs(workloads);
  add_file(command, "--output-dir", options.output_directory,
           "write a file for each workload and a kustomization.yaml here; edited files stay")
      ->type_name("DIRECTORY")
      ->group(kSection)
      ->needs(all);
}

bool is_connection_option(const CLI::Option& option, const std::string& flag) {
  constexpr std::string_view kOthers[] = {"--access-key",          "--cluster-trigger-authentication",
                                          "--credentials",         "--in-cluster-address",
                                          "--namespace-v2",        "--namesrv",
                                          "--no-consumer-reports", "--scaler-address",
                                          "--secret-key",          "--trigger-authentication"};
  if (option.get_group() == "Kafka") return flag != "--from-scaled-object" && flag != "--offset-reset-policy";
  return flag.starts_with("--tls") || std::ranges::contains(kOthers, flag);
}

void record_given_options(const CLI::App& command, InitOptions& options) {
  for (const CLI::Option* option : command.get_options()) {
    const std::string flag = "--" + option->get_single_name();
    const char* from_environment = std::getenv(option->get_envname().c_str());
    std::string text;
    for (const std::string& value : option->results()) {
      if (value.empty() || (from_environment != nullptr && value == from_environment)) continue;
      std::string word = as_shell_word(value);
      if (flag == "--access-key") word = "\"$GANTRY_ACCESS_KEY\"";
      if (flag == "--secret-key") word = "\"$GANTRY_SECRET_KEY\"";
      text += option->get_expected_max() == 0 ? " " + flag : fmt::format(" {} {}", flag, word);
    }
    if (is_connection_option(*option, flag)) options.connection_arguments += text;
    if (!text.empty()) options.given[flag] = std::move(text);
  }
}

void check_init_options(InitOptions& options) {
  init::Request& request = options.request;
  const bool replaces = !options.scaled_object_file.empty();
  if (options.groups.empty() && !replaces && !options.all) throw CLI::RequiredError("--group");
  if (request.name.empty() && options.hpa_file.empty() && options.workloads_file.empty() && !replaces)
    throw CLI::RequiredError("--deployment or --statefulset, or --scale-target, --from-hpa or --workloads,");
  if (options.all && request.min_replicas && request.max_replicas && request.min_replicas > request.max_replicas)
    throw CLI::ValidationError("--min-replicas", "expected at most --max-replicas");
  if (options.watch > std::chrono::minutes(10)) throw CLI::ValidationError("--watch", "expected at most 10m");
  if (options.groups.size() > 1 && !options.topics.empty())
    throw CLI::ValidationError("--topic", "expected one --group with it");
  std::set<std::string> seen;
  for (const auto* groups : {&options.groups, &options.excluded_groups}) {
    for (const std::string& group : *groups) {
      if (!seen.insert(group).second) throw CLI::ValidationError("--group", group + " is named twice");
    }
  }
  request.is_cluster_authentication = request.authentication.empty();
  if (request.is_cluster_authentication) request.authentication = options.cluster_authentication;
}

}  // namespace

void declare_init(CLI::App& command, Invocation& invocation) {
  auto options = std::make_shared<InitOptions>();
  declare_init_target(command, *options);
  declare_init_scaler(command, *options);
  declare_init_sizing(command, *options);
  add_connection_options(command, options->connection);
  add_reports_option(command);
  add_kafka_options(command, options->kafka);
  selects_kafka(add_file(command, "--from-scaled-object", options->scaled_object_file,
                         "replace the kafka triggers of this ScaledObject, and keep the rest; - is standard input"),
                options->kafka)
      ->group("Kafka")
      ->excludes("--deployment", "--statefulset", "--scale-target", "--from-hpa", "--hpa");
  command.add_option("--offset-reset-policy", options->request.offset_reset_policy, "the consumers' auto.offset.reset")
      ->check(CLI::IsMember({"earliest", "latest"}))
      ->group("Kafka")
      ->needs(options->kafka.selector);
  add_prometheus_options(command, options->prometheus, "simulate the manifest on the load that this server recorded",
                         "the arrivals in messages a second (default: from a known exporter's series)");
  add_selector_option(command, options->prometheus);
  command.get_option("--selector")->excludes("--query");
  declare_init_discovery(command, *options);
  command.callback([options, &command, &invocation] {
    check_init_options(*options);
    record_given_options(command, *options);
    invocation.run = [options] {
      const auto done = options->all ? run_init_all(*options) : run_init(*options);
      return done ? kDone : report(done.error());
    };
  });
}

}  // namespace gantry::cli
