#include "cli/prometheus_options.h"

#include "base/words.h"
#include "cli/values.h"
#include "net/clock.h"
#include "timeseries/series.h"

namespace gantry::cli {
namespace {

constexpr std::int64_t kDefaultStepMs = 60'000;
constexpr std::int64_t kDefaultStepsMin = 60, kDefaultStepsMax = 100'000;
constexpr std::int64_t kStepsMax = 600'000;  // a year in minutes, and within timeseries::kPointsMax

}  // namespace

std::int64_t PrometheusOptions::step_ms() const {
  if (step.count() != 0) return step.count() / 1'000;
  const std::int64_t range_ms = range.count() / 1'000;
  const std::int64_t ms = std::clamp(kDefaultStepMs, range_ms / kDefaultStepsMax, range_ms / kDefaultStepsMin);
  return std::max<std::int64_t>(1, (ms + 999) / 1'000) * 1'000;
}

CLI::Option* add_prometheus_options(CLI::App& command, PrometheusOptions& options, const std::string& help,
                                    const std::string& query_help) {
  const auto is_given = [](const std::string& text) { return text.empty() ? "expected a value, got nothing" : ""; };
  CLI::Option* url = command.add_option("--prometheus", options.url, help)->type_name("URL")->group("Prometheus");
  url->check(is_given);
  const auto for_prometheus = [&](CLI::Option* option) { option->group("Prometheus")->needs(url); };
  if (!query_help.empty())
    for_prometheus(command.add_option("--query", options.query, query_help)->type_name("PROMQL")->check(is_given));
  for_prometheus(add_duration(command, "--range", options.range, "history to read, ending now (default: 14d)"));
  for_prometheus(add_duration(command, "--step", options.step, "time between samples (default: 1m, or by --range)"));
  PrometheusLogin& login = options.login;
  for_prometheus(add_file(command, "--prometheus-token-file", login.token_file, "file with a bearer token"));
  for_prometheus(command.add_option("--prometheus-user", login.user, "user for basic authentication")->check(is_given));
  for_prometheus(
      add_file(command, "--prometheus-password-file", login.password_file, "file with that user's password"));
  for_prometheus(add_file(command, "--prometheus-tls-ca", login.ca_file, "CA certificate (PEM), beside the system's"));
  for_prometheus(add_file(command, "--prometheus-tls-cert", login.certificate_file, "client certificate (PEM)"));
  for_prometheus(add_file(command, "--prometheus-tls-key", login.key_file, "its private key (PEM)"));
  for_prometheus(
      command
          .add_option("--prometheus-header", login.headers, "a header, such as 'X-Scope-OrgID: team'; may be repeated")
          ->type_name("HEADER"));
  for_prometheus(add_duration(command, "--prometheus-retry-for", options.retry_for,
                              "how long to wait for a server that is busy or restarting (default: 2m)"));
  for_prometheus(command
                     .add_option("--prometheus-option", options.request_options,
                                 "an option of the Prometheus trigger, such as timeout=60s or "
                                 "bearerTokenFromEnv=VARIABLE; may be repeated")
                     ->type_name("NAME=VALUE"));
  return url;
}

void add_selector_option(CLI::App& command, PrometheusOptions& options) {
  command
      .add_option_function<std::string>(
          "--selector", [&options](const std::string& text) { options.selector = survey::bare_selector(text); },
          R"(label matchers for the exporter's series, such as 'env="prod"')")
      ->type_name("MATCHERS")
      ->group("Prometheus")
      ->needs("--prometheus");
}

Result<survey::Grid> prometheus_range(const PrometheusOptions& options) {
  const std::int64_t range_ms = options.range.count() / 1'000, step_ms = options.step_ms();
  if (range_ms > timeseries::kSpanMaxMs || step_ms < 1'000 || range_ms < step_ms)
    return fail(Errc::invalid_argument, "expected a --step of at least 1s, and a --range from one step to 366d");
  if (range_ms / step_ms > kStepsMax)
    return fail(Errc::invalid_argument, "--range has more than {} steps; raise --step", grouped(kStepsMax));
  const std::int64_t end_ms = net::unix_now_ms() / 1'000 * 1'000;
  const std::int64_t steps = range_ms / step_ms;
  return survey::Grid{end_ms - steps * step_ms, step_ms, static_cast<std::size_t>(steps) + 1};
}

}  // namespace gantry::cli
