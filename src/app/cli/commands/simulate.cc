// gantry simulate: tries scaling policies on a recorded or built-in load.
#include "cli/commands/declarations.h"
#include "cli/connection.h"
#include "cli/simulate_run.h"
#include "cli/simulation_values.h"

namespace gantry::cli {
namespace {

void declare_simulation_input(CLI::App& command, SimulateOptions& options) {
  command.add_option("--policy", options.policy_files, "files with ScaledObjects or HPAs")->type_name("FILE");
  add_file(command, "--load", options.load,
           "arrival rates: a CSV file, a Prometheus range result, a gantry up report, or steady, step, burst or daily");
  add_file(command, "--readings", options.readings, "replay recorded lag (CSV t_s,lag) instead of a load")
      ->excludes("--load");
  add_prometheus_options(command, options.prometheus, "read the load from this server instead of a file",
                         "the arrivals in messages a second")
      ->excludes("--load", "--readings");
  command
      .add_option("--observed", options.observed,
                  "compare a workload in observe mode with the scaler's prediction, or with --policy (default range: "
                  "7d, step: 15s)")
      ->type_name("NAMESPACE/NAME")
      ->group("Prometheus")
      ->needs("--prometheus")
      ->excludes("--query");
  add_simulated_number(command, "--rate", options.peak_rate, 0.0001, 1e9,
                       "scale the load to this peak, in messages a second (default for patterns: 1000)")
      ->excludes("--readings");
  add_simulated_time(command, "--duration", options.duration_ms, 1'000,
                     "length of the run (default: the file's; daily 24h; other patterns 2h)");
  command.add_option("--column", options.read.column,
                     "CSV column or series, or Prometheus labels such as 'topic=\"a\"'");
  command.add_flag("--sum", options.read.sum, "add up the file's series")->excludes("--readings");
  command
      .add_option("--load-unit", options.read.unit, "unit of the file's values (default: by its header, or per-second)")
      ->check(CLI::IsMember({"per-second", "per-minute", "per-hour", "per-day", "per-row", "counter", "events"}))
      ->excludes("--readings");
  command.add_option("--decimal", options.read.decimal, "decimal mark of an ambiguous CSV file")
      ->check(CLI::IsMember({"point", "comma"}));
  command.add_option("--date-order", options.read.date_order, "date order of an ambiguous CSV file")
      ->check(CLI::IsMember({"dmy", "mdy"}));
}

void declare_simulation_model(CLI::App& command, SimulateOptions& options) {
  simulator::Workload& workload = options.workload;
  add_simulated_number(command, "--capacity", options.capacity, 0.0001, 1e9,
                       "messages a second that one replica handles (default: a policy's replicaCapacity, or 100)");
  add_simulated_time(command, "--startup", workload.startup_ms, 0, "time until a new replica joins (default: 10s)");
  add_simulated_time(command, "--rebalance-pause", workload.rebalance_pause_ms, 0,
                     "time that the group stops when replicas join or leave (default: 3s)");
  command.add_option("--partitions", workload.partitions, "partitions or queues (default: no limit)")
      ->check(CLI::Range(1, 10'000));
  add_simulated_number(command, "--hot-share", workload.hot_share, 0, 1,
                       "share of the messages that have one key, from 0 to 1")
      ->needs("--partitions");
  command
      .add_option("--initial-replicas", workload.initial_replicas,
                  "replicas at the start (default: enough for the first rate; with --readings, the manifest's)")
      ->check(CLI::Range(0, 1'000'000));
  add_simulated_time(
      command, "--commit-interval", options.commit_interval_ms, 0,
      "time between the consumers' offset commits (default: a policy's commitIntervalSeconds, or 0s: at once)")
      ->check([](const std::string& text) {
        const auto interval = parse_duration(text);
        const bool is_short = interval && interval->count() > 0 && *interval < std::chrono::milliseconds(100);
        return is_short ? "expected 0s, or 100ms to 366d" : "";
      })
      ->excludes("--readings");
  add_simulated_number(command, "--shared-limit", workload.shared_limit, 0.0001, 1e9,
                       "messages a second that all replicas together can handle, as with a shared database")
      ->excludes("--readings");
  command
      .add_option("--scaler-replicas", workload.scaler_replicas,
                  "replicas of gantry scaler, each with its own history (default: 1)")
      ->check(CLI::Range(1, 10));
  add_simulated_time(command, "--scaler-restart", workload.scaler_restart_ms, 1'000,
                     "time between restarts of the scaler (default: never)");
  add_simulated_time(command, "--sync-period", options.sync_period_ms, 100,
                     "time between HPA decisions (default: 15s)");
}

void declare_simulation_threads(CLI::App& command, SimulateOptions& options) {
  auto& handlers = options.workload.handlers;
  CLI::Option* threads =
      command
          .add_option("--threads", handlers.threads, "handler threads of a replica, which reports like a Java consumer")
          ->check(CLI::Range(1, 10'000));
  CLI::Option* handling = add_simulated_time(command, "--handling-time", options.handling_ms, 1,
                                             "time that a thread takes for a message; replaces --capacity");
  CLI::Option* slow_share = add_simulated_number(command, "--slow-share", handlers.slow_share, 0, 0.5,
                                                 "share of the messages that take --slow-time instead, up to 0.5");
  CLI::Option* slow_time = add_simulated_time(command, "--slow-time", handlers.slow_ms, 1, "time for a slow message");
  handling->needs(threads)->excludes("--capacity");
  slow_share->needs(handling, slow_time);
  slow_time->needs(slow_share);
  for (CLI::Option* option : {threads, handling, slow_share, slow_time})
    option->group("Thread pool")->excludes("--readings");
}

void declare_simulation_faults(CLI::App& command, simulator::Workload& workload) {
  simulator::Incident& incident = workload.incident;
  CLI::Option* warm_up = add_simulated_time(command, "--warm-up", workload.warm_up_ms, 0,
                                            "time for which a new replica is slower (default: 0s)");
  for (CLI::Option* option : {
           warm_up,
           add_simulated_number(command, "--warm-up-slowdown", workload.warm_up_slowdown, 1, 1'000,
                                "a replica that warms up takes this many times as long (default: 4)")
               ->needs(warm_up),
           add_simulated_time(command, "--linger", workload.linger_ms, 0,
                              "time for which a removed replica keeps its partitions (default: 0s)"),
           add_simulated_number(command, "--slowdown", incident.slowdown, 1, 1'000,
                                "during the incident, each message takes this many times as long"),
           add_simulated_number(command, "--slow-partition", incident.partition_slowdown, 1, 1'000,
                                "during the incident, one partition's messages take this many times as long")
               ->needs("--partitions"),
           command
               .add_flag("--blocked-partition", incident.partition_blocked,
                         "during the incident, one partition is not consumed")
               ->needs("--partitions"),
           add_simulated_time(command, "--incident-start", incident.start_ms, 0, "start of the incident (default: 0s)"),
           add_simulated_time(command, "--incident-length", incident.length_ms, 1,
                              "length of the incident (default: until the end)"),
       }) {
    option->group("Impaired consumers")->excludes("--readings");
  }
}

}  // namespace

void declare_simulate(CLI::App& command, Invocation& invocation) {
  auto options = std::make_shared<SimulateOptions>();
  declare_simulation_input(command, *options);
  declare_simulation_model(command, *options);
  declare_simulation_threads(command, *options);
  declare_simulation_faults(command, options->workload);
  add_simulated_time(command, "--target-delay", options->target_delay_ms, 1,
                     "messages that wait longer are late (default: a policy's targetDelaySeconds)")
      ->excludes("--readings");
  add_simulated_number(command, "--percentile", options->percentile, 50, 100,
                       "percentage of the messages that must meet the target (default: 99; with --suggest, 100)");
  command.add_flag("--suggest", options->suggest, "print the cheapest settings that meet the target, as YAML")
      ->needs("--target-delay")
      ->excludes("--readings");
  command.get_option("--observed")->excludes("--rate", "--duration", "--suggest", "--target-delay");
  add_output_option(command, options->format);
  command.add_flag("--no-samples", options->without_samples, "leave the samples out of JSON and YAML");
  add_file(command, "--report", options->report_file, "write an HTML report with charts to this file");
  command.callback([options, &command, &invocation] {
    if (options->load.empty() && options->readings.empty() && options->prometheus.url.empty())
      throw CLI::RequiredError("--load or --readings or --prometheus");
    if (options->observed.empty()) {
      if (!options->prometheus.url.empty() && options->prometheus.query.empty())
        throw CLI::RequiresError("--prometheus", "--query or --observed");
      if (options->policy_files.empty() && !options->suggest) throw CLI::RequiredError("--policy");
    } else {
      PrometheusOptions& prometheus = options->prometheus;
      if (command.count("--range") == 0) prometheus.range = std::chrono::days(7);
      if (command.count("--step") == 0 && prometheus.range <= std::chrono::days(31))
        prometheus.step = std::min<std::chrono::microseconds>(std::chrono::seconds(15),
                                                              std::chrono::milliseconds(prometheus.step_ms()));
    }
    if (options->handling_ms) {
      const auto& handlers = options->workload.handlers;
      const double mean_ms = std::lerp(static_cast<double>(*options->handling_ms),
                                       static_cast<double>(handlers.slow_ms), handlers.slow_share);
      options->capacity = std::max(0.0001, handlers.threads * 1'000 / mean_ms);
    }
    invocation.run = [options] {
      const auto done = run_simulate(*options);
      return done ? kDone : report(done.error());
    };
  });
}

}  // namespace gantry::cli
