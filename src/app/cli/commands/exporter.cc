// gantry exporter: a cluster's numbers for Prometheus.
#include <spdlog/spdlog.h>

#include <boost/asio/io_context.hpp>
#include <cstdio>

#include "backlog/retired.h"
#include "cli/commands/declarations.h"
#include "cli/connection.h"
#include "cli/kafka_connection.h"
#include "cli/kafka_exporter_flags.h"
#include "cli/setting_options.h"
#include "exporter/kafka_exporter.h"
#include "exporter/metrics_route.h"
#include "net/early_signals.h"
#include "net/endpoint.h"
#include "net/run_loop.h"
#include "net/scope.h"
#include "net/shutdown.h"
#include "queueing/topic_names.h"

namespace gantry::cli {
namespace {

struct ExporterOptions {
  ConnectionOptions connection;
  KafkaOptions kafka;
  KafkaExporterFlags kafka_flags;
  std::string listen = "127.0.0.1:5557";
  std::chrono::milliseconds status_window = std::chrono::minutes(2);
  bool partition_details = false;
  exporter::Config config;
};

// Serves the text of `source` until a signal, then calls `stop`.
int serve_exporter(boost::asio::io_context& io, const ExporterOptions& options, const auto& source,
                   const std::function<void()>& stop, const KafkaExporterSetup& kafka = {}) {
  auto listen = net::parse_listen_endpoint(kafka.listen.value_or(options.listen));
  if (!listen) return report(in_context("--listen", listen.error()));
  net::defer_stop_signals();
  http::ServerConfig server_config;
  server_config.host = listen->host;
  server_config.port = listen->port;
  server_config.tls = kafka.server_tls;
  http::Server server(io, server_config);
  exporter::serve_metrics(server, source, kafka.metrics_path);
  server.get("/healthz", [](const http::Request&) { return http::text("ok"); });
  if (auto started = server.start(); !started) return report(started.error());
  spdlog::info("exporter: {}metrics, a cycle every {} s", server.url(),
               std::chrono::duration<double>(options.config.interval).count());
  net::Shutdown shutdown(io, [&](int signal) {
    spdlog::info("exporter: signal {}, stopping", signal);
    server.stop();
    stop();
    shutdown.finish();
  });
  net::run_loop(io, "exporter");
  net::join_cancelled_scopes(io);  // after a forced stop
  return shutdown.forced() ? kForced : kDone;
}

// Each call of the result reads the files again. It keeps the last good settings while one is missing or invalid.
auto reloading_kafka_settings(const KafkaExporterSetup& setup, kafka::ConnectionSettings first) {
  return [&setup, last_good = std::move(first), logged = std::string()]() mutable -> Result<kafka::ConnectionSettings> {
    if (auto settings = kafka_settings(setup.kafka, setup.connection)) {
      last_good = std::move(*settings);
      logged.clear();
    } else if (logged != settings.error().message) {
      logged = settings.error().message;
      spdlog::warn("exporter: keeping the previous credentials: {}", logged);
    }
    return last_good;
  };
}

int run_kafka_exporter(const ExporterOptions& options) {
  const auto setup = apply_kafka_exporter_flags(options.kafka_flags, options.kafka, options.connection);
  if (!setup) return report(setup.error());
  exporter::KafkaExporterConfig config;
  const auto settings = kafka_settings(setup->kafka, setup->connection);
  if (!settings) return report(settings.error());
  config.connection = reloading_kafka_settings(*setup, *settings);
  config.selection = setup->selection;
  config.interval = options.config.interval;
  if (!config.has_valid_interval()) return report({Errc::invalid_argument, "--interval: expected 100ms to 24h"});
  config.status_window = options.status_window;
  if (config.status_window < std::chrono::seconds(1))
    return report({Errc::invalid_argument, "--status-window: expected at least 1s"});
  config.partition_details = options.partition_details;
  if (options.config.policy == lag::OffsetResetPolicy::latest) config.policy = kafka::ResetPolicy::latest;
  boost::asio::io_context io(1);
  exporter::KafkaExporter exporter(std::move(config));
  exporter.start();
  return serve_exporter(io, options, exporter, [&] { exporter.stop(); }, *setup);
}

int run_exporter(const ExporterOptions& options) {
  if (options.kafka.selected()) return run_kafka_exporter(options);
  auto connection = cluster_config(options.connection);
  if (!connection) return report(connection.error());
  boost::asio::io_context io(1);
  auto cluster = rocketmq::Cluster::create(io, std::move(*connection));
  if (!cluster) return report(cluster.error());
  auto exporter = exporter::Exporter::start(io, *cluster, options.config);
  if (!exporter) return report(exporter.error());
  return serve_exporter(io, options, **exporter, [&] {
    (*exporter)->stop();
    (*cluster)->stop();
  });
}

settings::List group_filters(lag::MessageFilter::Type type, exporter::Config& config) {
  const auto set = [type, &config](const std::vector<std::string>& values) -> Result<void> {
    for (const std::string& text : values) {
      const std::size_t at = text.find('@'), equals = text.find('=');
      if (equals == std::string::npos || at == 0 || at >= equals || at + 1 == equals)
        return fail(Errc::invalid_argument, "expected TOPIC@GROUP=EXPRESSION, got {}", text);
      auto filter = lag::parse_filter(type, std::string_view(text).substr(equals + 1));
      if (!filter) return fail(Errc::invalid_argument, "expected {}", filter.error().message);
      config.filters[{text.substr(0, at), text.substr(at + 1, equals - at - 1)}] = std::move(*filter);
    }
    return {};
  };
  return {set, "TOPIC@GROUP=EXPRESSION"};
}

settings::List named_pairs(exporter::Config& config) {
  const auto set = [&config](const std::vector<std::string>& values) -> Result<void> {
    for (const std::string& text : values) {
      const std::size_t at = text.find('@');
      if (at == std::string::npos || !queueing::is_valid_topic(text.substr(0, at)) ||
          !queueing::is_valid_group(text.substr(at + 1)))
        return fail(Errc::invalid_argument, "expected TOPIC@GROUP, got {}", text);
      config.named_pairs.emplace_back(text.substr(0, at), text.substr(at + 1));
    }
    return {};
  };
  return {set, "TOPIC@GROUP"};
}

Result<std::set<std::string>> to_retired_entries(const std::vector<std::string>& entries) {
  for (const std::string& entry : entries) {
    if (!lag::is_valid_retired_entry(entry))
      return fail(Errc::invalid_argument, "expected a broker's name, got {}", entry);
  }
  return std::set(entries.begin(), entries.end());
}

Result<std::chrono::milliseconds> to_milliseconds(std::int64_t ms) { return std::chrono::milliseconds(ms); }

settings::Table exporter_settings(ExporterOptions& options) {
  using namespace settings;
  exporter::Config& c = options.config;
  const auto parse_policy = [](const std::string& text) -> Result<lag::OffsetResetPolicy> {
    return text == "latest" ? lag::OffsetResetPolicy::latest : lag::OffsetResetPolicy::earliest;
  };
  return {
      {"--listen", "address of /metrics", text_of(options.listen)},
      {"--interval", "collection interval", Duration{store_parsed(c.interval, to_milliseconds), "15s"}},
      {"--offset-reset-policy", "start position of a group with no committed offset",
       Text{store_parsed(c.policy, parse_policy), "earliest", {"earliest", "latest"}}},
      {.flag = "--status-window",
       .help = "how long a record may wait before its group is not ok",
       .value = Duration{store_parsed(options.status_window, to_milliseconds), "2m"},
       .needs = "--bootstrap-server",
       .group = "Kafka"},
      {.flag = "--partition-details",
       .help = "add each partition's lag in seconds and owner",
       .value = toggle(options.partition_details),
       .needs = "--bootstrap-server",
       .group = "Kafka"},
  };
}

settings::Integer requests_in_flight(exporter::Config& config) {
  settings::Integer setting = settings::count_of(config.requests_in_flight_max, 1, 1'024);
  setting.set = [&config](std::int64_t requests) {
    config.requests_in_flight_max = static_cast<std::size_t>(requests);
    config.shares_requests_in_flight = true;
  };
  return setting;
}

settings::Table rocketmq_exporter_settings(exporter::Config& c) {
  using namespace settings;
  const auto set_names = [&c](const std::string& names) -> Result<void> {
    c.clean_names = names != "well-known";
    c.well_known_names = names != "gantry";
    return {};
  };
  const auto to_names = [](const std::vector<std::string>& names) -> Result<decltype(c.expected_brokers)> {
    return decltype(c.expected_brokers)(names.begin(), names.end());
  };
  Table table{
      {"--names", "metric names: gantry, well-known (the Apache exporter's) or all",
       Text{set_names, "all", {"all", "gantry", "well-known"}}},
      {"--no-client-details", "do not collect per-consumer metrics", Switch{[&c] { c.client_details = false; }}},
      {"--message-sizes", "collect byte rates and send-back counts (two more requests per topic and group)",
       toggle(c.message_sizes)},
      {"--pairs-max", "maximum topic and group pairs to export",
       count_of(c.pairs_max, 1, std::numeric_limits<std::int64_t>::max())},
      {"--in-flight", "maximum requests in flight at all brokers together; the default applies to each broker",
       requests_in_flight(c)},
      {"--tag-filter", "a group's tags, so that its lag is filtered also without consumers (repeatable)",
       group_filters(lag::MessageFilter::Type::tag, c)},
      {"--sql-filter", "the same for an SQL92 filter (repeatable)", group_filters(lag::MessageFilter::Type::sql, c)},
      {"--group", "a group to read at a proxy or hosted endpoint, which lists none (repeatable)", named_pairs(c)},
      {"--expected-brokers", "omit lag that a missing one of these brokers might hold",
       List{store_parsed(c.expected_brokers, to_names), "NAME,NAME", true}},
      {"--retired-brokers", "brokers that were removed on purpose, and hide no lag",
       List{store_parsed(c.retired_brokers, to_retired_entries), "NAME,NAME", true}},
  };
  for (Setting& setting : table) setting.excludes = "--bootstrap-server";
  return table;
}

}  // namespace

void declare_exporter(CLI::App& command, Invocation& invocation) {
  auto options = std::make_shared<ExporterOptions>();
  add_connection_options(command, options->connection);
  add_reports_option(command);
  add_kafka_options(command, options->kafka);
  add_settings(command, exporter_settings(*options));
  add_settings(command, rocketmq_exporter_settings(options->config));
  add_kafka_exporter_flags(command, options->kafka, options->kafka_flags);
  command.callback([options, &invocation] { invocation.run = [options] { return run_exporter(*options); }; });
}

}  // namespace gantry::cli
