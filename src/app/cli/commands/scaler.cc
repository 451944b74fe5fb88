// gantry scaler: the options of the scaler that a cluster runs beside KEDA or the HPA.
#include "cli/commands/declarations.h"
#include "cli/connection.h"
#include "cli/setting_options.h"
#include "cli/sources.h"
#include "net/text_file.h"
#include "scaler/command.h"
#include "scaler/preflight.h"

namespace gantry::cli {
namespace {

struct ScalerOptions {
  scaler::Config config;
  std::string config_file;
  bool check = false;
};

Result<scaler::Config> to_config(const ScalerOptions& options) {
  constexpr std::size_t kConfigBytesMax = 1 << 20;
  scaler::Config config = options.config;
  if (!options.config_file.empty()) {
    const auto text = net::read_text_file(options.config_file, kConfigBytesMax);
    if (!text) return std::unexpected(in_context("--config", text.error()));
    auto parsed = scaler::parse_settings(*text, options.config_file, trigger_sources());
    if (!parsed) return std::unexpected(parsed.error());
    config.settings = std::move(*parsed);
  }
  config.sources = trigger_sources(config.settings.rocketmq.tls.value_or(net::TlsFiles{}));
  if (config.api && !config.settings.metrics_api) {
    return fail(Errc::invalid_argument,
                "--api-listen: expected the section metricsApi in the file of --config, got none");
  }
  return config;
}

settings::Table scaler_settings(ScalerOptions& options) {
  using namespace settings;
  scaler::Config& c = options.config;
  const auto listener = [](auto& address) { return unless_empty(store_parsed(address, net::parse_listen_endpoint)); };
  return {
      {"--config", "YAML file: TLS, credentials, time limits; see docs/autoscaling/scaler.md",
       text_of(options.config_file)},
      {"--grpc-listen", "address of the KEDA external scaler; :6000 is every interface (port 0: any)",
       Text{listener(c.grpc), "127.0.0.1:6000"}},
      {"--metrics-listen", "address of /metrics for Prometheus (default: none)", Text{listener(c.metrics)}},
      {"--api-listen", "address of the metrics API for the HPA (default: none); see docs/autoscaling/metrics-api.md",
       Text{listener(c.api)}},
      {"--kubeconfig", "kubeconfig file (default: the pod's service account)", text_of(c.kubeconfig)},
      {"--http", "address of the dashboard (default: none)", Text{listener(c.http)}},
      {"--check", "validate the configuration and the files it names, then exit", toggle(options.check)},
  };
}

}  // namespace

void declare_scaler(CLI::App& command, Invocation& invocation) {
  auto options = std::make_shared<ScalerOptions>();
  add_settings(command, scaler_settings(*options));
  add_reports_option(command);
  command.callback([options, &invocation] {
    invocation.run = [options] {
      auto config = to_config(*options);
      if (!config) return report(config.error());
      if (options->check) {
        if (auto checked = scaler::check_config(*config); !checked) return report(checked.error());
        if (auto checked = scaler::check_observed(*config); !checked) return report(checked.error());
        for (const std::string& sentence : scaler::without_effect(*config)) fmt::print(stderr, "note: {}\n", sentence);
        fmt::print("ok\n");
        return 0;
      }
      return scaler::run_scaler(std::move(*config));
    };
  });
}

}  // namespace gantry::cli
