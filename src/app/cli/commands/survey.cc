// gantry survey: ranks all consumer groups in a Prometheus by what a delay target would change.
#include "cli/commands/declarations.h"
#include "cli/connection.h"
#include "cli/simulation_values.h"
#include "cli/survey_run.h"

namespace gantry::cli {

void declare_survey(CLI::App& command, Invocation& invocation) {
  constexpr std::int32_t kQueuesMax = 10'000;
  auto options = std::make_shared<SurveyOptions>();
  survey::Assumptions& assumed = options->assumptions;
  add_simulated_time(command, "--target-delay", assumed.target_delay_ms, 1'000,
                     "how long a message may wait, unless a trigger of -f says so (default: 60s)");
  add_simulated_time(command, "--startup", assumed.startup_ms, 0, "time until a new replica works (default: 30s)");
  add_simulated_time(command, "--rebalance-pause", assumed.rebalance_pause_ms, 0,
                     "how long a group stops when its members change (default: 10s)");
  command
      .add_option("--queues", assumed.queues,
                  "queues of a RocketMQ topic, if Prometheus has no count (default: one for each member)")
      ->check(CLI::Range(1, kQueuesMax));
  add_file(command, "--report", options->report_file, "write a self-contained HTML page to this file");
  add_output_option(command, options->format);
  CLI::Option* url = add_prometheus_options(command, options->prometheus,
                                            "the server that has recorded a Kafka or RocketMQ exporter", "");
  add_selector_option(command, options->prometheus);
  command
      .add_option("--cluster-label", options->cluster_label,
                  "the label that names a cluster (default: clusters are told apart by their offsets)")
      ->type_name("LABEL")
      ->group("Prometheus")
      ->needs(url);
  command
      .add_option("-f,--file", options->manifests,
                  "ScaledObjects in a file, a directory or - (standard input): predict them, or show the result of "
                  "applied ones")
      ->type_name("MANIFESTS")
      ->check(check_file_name)
      ->needs(url);
  command.add_flag("--example", options->is_example, "survey a generated week instead of a Prometheus")->excludes(url);
  command.callback([options, &invocation] {
    if (options->prometheus.url.empty() && !options->is_example) throw CLI::RequiredError("--prometheus or --example");
    invocation.run = [options] {
      const auto done = run_survey(*options);
      return done ? kDone : report(done.error());
    };
  });
}

}  // namespace gantry::cli
