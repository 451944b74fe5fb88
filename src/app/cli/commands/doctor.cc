// gantry doctor: parses its options, runs the checks of src/app/doctor and prints their findings.
#include <set>
#include <vector>

#include "cli/commands/declarations.h"
#include "cli/installed_scaler.h"
#include "cli/kafka_group.h"
#include "cli/output.h"
#include "cli/page_request.h"
#include "cli/sources.h"
#include "cli/values.h"
#include "doctor/access_doctor.h"
#include "doctor/cluster_doctor.h"
#include "doctor/kafka_doctor.h"
#include "doctor/manifest_doctor.h"
#include "doctor/pull_via_pop_doctor.h"
#include "net/endpoint.h"
#include "rocketmq/member_reports.h"

namespace gantry::cli {
namespace {

struct KafkaDoctorOptions {
  KafkaOptions cluster;
  std::string group;
  std::string topic;
  std::string topic_pattern;
  std::chrono::microseconds watch{0};
};

struct DoctorOptions {
  ConnectionOptions connection;
  KafkaDoctorOptions kafka;
  std::vector<std::string> metrics;
  const CLI::Option* name_servers = nullptr;
  std::string controllers;  // with them alone nothing is asked of name servers
  std::optional<std::string> group_to_convert;
  std::string manifest_file;
  Format format = Format::table;
};

void add_kafka_doctor_options(CLI::App& command, KafkaDoctorOptions& options) {
  add_kafka_options(command, options.cluster);
  CLI::Option* group =
      command.add_option("--group,-g", options.group, "consumer group or Streams application.id to check");
  group->group("Kafka")->needs(options.cluster.selector);
  command
      .add_option("--topic,-t", options.topic,
                  "topics to check, comma-separated (default: all that the group consumes)")
      ->group("Kafka")
      ->needs(group);
  add_topic_pattern_option(command, options.cluster, options.topic_pattern);
  add_duration(command, "--watch", options.watch,
               "measure the group's commit interval for up to this long, such as 70s")
      ->group("Kafka")
      ->needs(group);
}

// Returns the exit code.
int print_findings(const Result<doctor::Findings>& findings, Format format) {
  if (!findings) return report(findings.error());
  print_list(findings->list(), {"state", "check", "found", "advice"}, format);
  return findings->failed() ? kFailed : kDone;
}

Result<doctor::Findings> check_kafka(const DoctorOptions& options) {
  const auto settings = kafka_settings(options.kafka.cluster, options.connection);
  if (!settings) return std::unexpected(settings.error());
  const auto query = kafka_group_query(options.kafka.group, options.kafka.topic, options.kafka.topic_pattern);
  if (!query && !options.kafka.group.empty()) return std::unexpected(query.error());
  return doctor::diagnose_kafka(*settings, query ? std::optional(*query) : std::nullopt, options.kafka.watch);
}

Result<doctor::Findings> check_manifest(const DoctorOptions& options) {
  const auto text = read_file_or_input(options.manifest_file);
  if (!text) return std::unexpected(text.error());
  const auto found = InstalledScaler::find();
  if (!found) return std::unexpected(found.error());
  const std::optional<InstalledScaler>& scaler = *found;
  doctor::ManifestDoctorOptions manifest{.file = options.manifest_file,
                                         .sources = trigger_sources({}),
                                         .has_access_key = !options.connection.access_key.empty()};
  if (options.name_servers->count() > 0) manifest.name_servers = options.connection.name_servers;
  manifest.rocketmq = [&](const source_rocketmq::RocketmqTriggerMetadata& trigger) -> Result<rocketmq::ClusterConfig> {
    ConnectionOptions connection = options.connection;
    if (!manifest.name_servers) connection.name_servers = triggers::normal_addresses(trigger.name_servers);
    if (!trigger.consumer_reports) rocketmq::switch_reports_off();
    connection.tls = trigger.tls;
    connection.namespace_v2 = trigger.namespace_v2;
    if (trigger.credentials.empty()) {
      connection.access_key = trigger.access_key;
      connection.secret_key = trigger.secret_key;
    }
    if (scaler) {
      const std::string credentials = manifest.has_access_key ? "" : trigger.credentials;
      const auto completed = scaler->complete(connection, credentials, trigger.object_namespace.value_or(""));
      if (!completed) return std::unexpected(completed.error());
    }
    return cluster_config(connection);
  };
  if (scaler) {
    manifest.scaler = {std::bind_front(&InstalledScaler::kafka_connection, &*scaler),
                       std::bind_front(&InstalledScaler::refusal_of, &*scaler),
                       &InstalledScaler::closed_ports,
                       scaler->need_of_certificates(),
                       scaler->requires_client_certificate(),
                       &InstalledScaler::problem_of,
                       InstalledScaler::exposure_to_lost_node(),
                       scaler->retired()};
  }
  if (options.kafka.cluster.selected()) {
    auto settings = kafka_settings(options.kafka.cluster, options.connection);
    if (!settings) return std::unexpected(settings.error());
    manifest.kafka = std::move(*settings);
  }
  return doctor::diagnose_manifest(*text, manifest);
}

boost::asio::awaitable<int> run_access_doctor(const DoctorOptions& options) {
  const doctor::Findings findings = co_await doctor::diagnose_access(options.metrics);
  co_return print_findings(findings, options.format);
}

boost::asio::awaitable<int> run_doctor(const DoctorOptions& options, std::shared_ptr<rocketmq::Cluster> cluster) {
  if (options.group_to_convert) {
    const auto findings = co_await doctor::diagnose_conversion(cluster, *options.group_to_convert);
    co_return print_findings(findings, options.format);
  }
  std::set<std::string> controllers;
  if (!options.controllers.empty()) {
    const auto given = net::parse_endpoints(options.controllers);
    if (!given) co_return report(in_context("--controllers", given.error()));
    for (const net::Endpoint& endpoint : *given) controllers.insert(net::to_string(endpoint));
    if (options.name_servers->count() == 0) {
      std::vector<std::string> addresses(controllers.begin(), controllers.end());
      const doctor::Findings findings = co_await doctor::diagnose_controllers(cluster, std::move(addresses));
      co_return print_findings(findings, options.format);
    }
  }
  const doctor::Findings findings = co_await doctor::diagnose_cluster(cluster, std::move(controllers));
  co_return print_findings(findings, options.format);
}

}  // namespace

void declare_doctor(CLI::App& command, Invocation& invocation) {
  auto options = std::make_shared<DoctorOptions>();
  add_connection_options(command, options->connection);
  add_reports_option(command);
  options->name_servers = command.get_option("--namesrv");
  command.add_option("--controllers", options->controllers,
                     "controllers to check, host:port;host:port; without --namesrv, check only these");
  command.add_option("--pull-via-pop", options->group_to_convert, "check only whether a proxy can convert this group")
      ->type_name("GROUP");
  add_output_option(command, options->format);
  add_kafka_doctor_options(command, options->kafka);
  command
      .add_option("--metrics", options->metrics,
                  "check only who may use the proxy or scaler that serves /metrics here; may be repeated")
      ->type_name("HOST:PORT")
      ->excludes("--namesrv", "--controllers", "--bootstrap-server");
  add_file(command, "--file,-f", options->manifest_file,
           "check this ScaledObject, ScaledJob or HPA against its cluster; - is standard input")
      ->excludes("--controllers", "--pull-via-pop", "--metrics", "--group");
  command.callback([options, &invocation] {
    invocation.run = [options] {
      if (!options->manifest_file.empty()) return print_findings(check_manifest(*options), options->format);
      if (!options->metrics.empty()) return run_to_end(run_access_doctor(*options));
      if (options->kafka.cluster.selected()) return print_findings(check_kafka(*options), options->format);
      return run_with_cluster(options->connection, std::bind_front(run_doctor, std::cref(*options)));
    };
  });
}

}  // namespace gantry::cli
