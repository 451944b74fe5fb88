#include "cli/command_table.h"

#include <array>

#include "cli/commands/declarations.h"
#include "cli/examples.h"
#include "cli/help_text.h"
#include "cli/log_sink.h"

namespace gantry::cli {

constexpr const char* kServers = "Servers";
constexpr const char* kTools = "Tools";

std::span<const Command> commands() {
  static constexpr std::array kCommands = {
      Command{"up", kServers, "run Kubernetes manifests locally, with autoscaling and a dashboard", &declare_up},
      Command{"scaler", kServers, "serve consumer lag to KEDA and the Horizontal Pod Autoscaler", &declare_scaler},
      Command{"exporter", kServers, "export RocketMQ or Kafka metrics to Prometheus", &declare_exporter},
      Command{"proxy", kServers, "route RocketMQ clients to brokers through one address", &declare_proxy},
      Command{"xds", kServers, "serve topic routes to proxies over xDS, on demand", &declare_control_plane},
      Command{"controller", kServers, "run or manage a RocketMQ 5 controller (broker failover)", &declare_controller},
      Command{"broker", kServers, "run a single-node RocketMQ name server and broker", &declare_broker},
      Command{"send", kTools, "send messages to a topic", &declare_send},
      Command{"consume", kTools, "consume messages from a topic", &declare_consume},
      Command{"lag", kTools, "list the consumer groups that are behind, or show one group's lag", &declare_lag},
      Command{"topic", kTools, "list, create, update, delete and describe topics", &declare_topic},
      Command{"group", kTools, "list, create, describe, reset, switch and delete consumer groups", &declare_group},
      Command{"survey", kTools, "rank all consumer groups by what a delay target would save", &declare_survey},
      Command{"init", kTools, "write ScaledObjects or an HPA for running consumer groups", &declare_init},
      Command{"explain", kTools, "explain a scaling decision or a proxy route", &declare_explain},
      Command{"simulate", kTools, "try scaling policies on a recorded or built-in load", &declare_simulate},
      Command{"doctor", kTools, "check a cluster's connectivity and configuration", &declare_doctor},
      Command{"inject", kTools, "add the proxy as a sidecar to Kubernetes manifests", &declare_inject},
      Command{"sidecar", kTools, "probe the proxy or capture traffic, inside an injected pod", &declare_sidecar},
      Command{"bench", kTools, "benchmark brokers, proxies and controllers", &declare_bench},
      Command{"completion", kTools, "print a shell completion script", &declare_completion},
      Command{"man", kTools, "print the man page", &declare_man},
      Command{"version", kTools, "print the version", &declare_version},
  };
  return kCommands;
}

void declare_all(CLI::App& root, Invocation& invocation) {
  root.require_subcommand(1);
  // Subcommands inherit these settings. CLI11's default headings differ between versions.
  root.formatter_fn(
      [](const CLI::App* command, const std::string&, CLI::AppFormatMode) { return help_text(*command); });
  root.group("Subcommands");
  root.option_defaults()->group("Options");
  root.set_help_flag("-h,--help", "show this help");
  root.set_version_flag("--version", "gantry " + invocation.version, "print the version");
  invocation.root = &root;
  for (const Command& command : commands()) {
    CLI::App& subcommand = *root.add_subcommand(command.name, command.summary);
    command.declare(subcommand, invocation);
    if (std::string_view(command.group) == kServers) add_log_options(subcommand);
    subcommand.group(command.group);  // Set last, or the command's own subcommands would inherit it.
  }
  add_examples(root);
}

}  // namespace gantry::cli
