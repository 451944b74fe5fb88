#include "cli/prometheus_load.h"

#include <boost/json/parse.hpp>
#include <cstdlib>

#include "base/words.h"
#include "cli/installed_scaler.h"
#include "cli/values.h"
#include "init/blocking.h"
#include "simulator/report.h"
#include "source_prometheus/range_query.h"
#include "timeseries/cells.h"
#include "triggers/manifest_trigger.h"

namespace gantry::cli {
namespace {

constexpr std::int64_t kDefaultStepMs = 60'000;
constexpr std::int64_t kDefaultStepsMin = 60, kDefaultStepsMax = 100'000;
constexpr std::int64_t kStepsMax = 600'000;  // a year in minutes, and within timeseries::kPointsMax

std::string span_text(std::int64_t ms) { return simulator::duration_text(static_cast<double>(ms) / 1'000); }

Result<source_prometheus::Options> prometheus_request(const PrometheusOptions& options, const std::string& query) {
  kube::Trigger trigger;
  triggers::Parameters environment;
  for (const std::string& option : options.request_options) {
    const std::size_t equals = option.find('=');
    if (equals == std::string::npos) return fail(Errc::invalid_argument, "--prometheus-option: expected NAME=VALUE");
    const std::string name = option.substr(0, equals), value = option.substr(equals + 1);
    trigger.metadata[name] = value;
    if (const char* set = name.ends_with("FromEnv") ? std::getenv(value.c_str()) : nullptr) environment[value] = set;
  }
  trigger.metadata["serverAddress"] = options.url;
  trigger.metadata["query"] = query;
  triggers::TriggerDefinition definition = triggers::definition_of(trigger, environment, {});
  definition.target_in_hpa = true;  // No threshold is needed.
  if (!definition.unresolved.empty())
    return fail(Errc::invalid_argument, "--prometheus-option {}: the variable is not set",
                *definition.unresolved.begin());
  auto request = source_prometheus::parse_options(definition);
  if (!request) return fail(Errc::invalid_argument, "--prometheus: {}", triggers::to_string(request.error()));
  if (!request->credentials.empty())
    return fail(Errc::invalid_argument, "--prometheus-option credentials: only the scaler has named credentials");
  return std::move(*request);
}

Result<source_prometheus::TimeRange> range_until_now(const PrometheusOptions& options) {
  const std::int64_t range_ms = options.range.count() / 1'000, step_ms = options.step_ms();
  if (range_ms > timeseries::kSpanMaxMs || step_ms < 1'000 || range_ms < step_ms)
    return fail(Errc::invalid_argument, "expected a --step of at least 1s, and a --range from one step to 366d");
  if (range_ms / step_ms > kStepsMax)
    return fail(Errc::invalid_argument, "--range has more than {} steps; raise --step", grouped(kStepsMax));
  const std::int64_t end_ms = std::chrono::system_clock::now().time_since_epoch() / std::chrono::seconds(1) * 1'000;
  return source_prometheus::TimeRange{end_ms - range_ms / step_ms * step_ms, end_ms, step_ms};
}

Error with_prometheus_advice(Error error, const source_prometheus::Options& request) {
  const bool is_unreachable = error.code == Errc::timeout || error.code == Errc::unavailable;
  if (std::string closed = InstalledScaler::closed_ports({request.address}, true); is_unreachable && !closed.empty()) {
    error.message = std::move(closed);
  } else if (error.code == Errc::timeout) {
    const auto timeout = request.timeout.value_or(source_prometheus::kRangeTimeout);
    error.message = fmt::format("no response within {}; raise --step, or pass --prometheus-option timeout=60s",
                                span_text(timeout.count()));
  }
  if (error.code == Errc::resource_exhausted) error.message += "; aggregate the query with sum(), or raise --step";
  if (error.code == Errc::unauthenticated) error.message += ", which --prometheus-option sets";
  return in_context("Prometheus at " + request.address, std::move(error));
}

std::vector<std::optional<double>> values_by_step(const std::string& result,
                                                  const source_prometheus::TimeRange& range) {
  std::vector<std::optional<double>> values((range.end_ms - range.start_ms) / range.step_ms + 1);
  const boost::json::value all = boost::json::parse(result);
  for (const boost::json::value& series : all.as_array()) {
    for (const boost::json::value& item : series.at("values").as_array()) {
      const boost::json::array* pair = item.if_array();
      if (pair == nullptr || pair->size() != 2 || !pair->front().is_number() || !pair->back().is_string()) continue;
      const double step = std::round((pair->front().to_number<double>() * 1'000 - static_cast<double>(range.start_ms)) /
                                     static_cast<double>(range.step_ms));
      const auto value = timeseries::parse_plain_number(std::string(pair->back().get_string()));
      if (step >= 0 && step < static_cast<double>(values.size()) && value && *value >= 0 &&
          *value <= timeseries::kValueMax)
        values[static_cast<std::size_t>(step)] = value;
    }
  }
  return values;
}

}  // namespace

Result<PrometheusGrid> read_prometheus_grid(const PrometheusOptions& options, const std::vector<std::string>& queries) {
  const auto range = range_until_now(options);
  if (!range) return std::unexpected(range.error());
  PrometheusGrid grid{range->start_ms, {}};
  for (const std::string& query : queries) {
    const auto request = prometheus_request(options, query);
    if (!request) return std::unexpected(request.error());
    boost::asio::io_context io(1);
    const auto result = init::run_blocking(io, source_prometheus::query_range(*request, *range));
    if (!result) return std::unexpected(with_prometheus_advice(result.error(), *request));
    grid.values.push_back(values_by_step(result->json, *range));
  }
  return grid;
}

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
  for_prometheus(command.add_option("--query", options.query, query_help)->type_name("PROMQL")->check(is_given));
  for_prometheus(add_duration(command, "--range", options.range, "history to read, ending now (default: 14d)"));
  for_prometheus(add_duration(command, "--step", options.step, "time between samples (default: 1m, or by --range)"));
  for_prometheus(command
                     .add_option("--prometheus-option", options.request_options,
                                 "an option of the Prometheus trigger, such as timeout=60s, authModes=bearer or "
                                 "bearerTokenFromEnv=VARIABLE; may be repeated")
                     ->type_name("NAME=VALUE"));
  return url;
}

Result<PrometheusLoad> read_prometheus_load(const PrometheusOptions& options, const std::string& query,
                                            const timeseries::ReadOptions& read) {
  const auto request = prometheus_request(options, query);
  if (!request) return std::unexpected(request.error());
  const auto range = range_until_now(options);
  if (!range) return std::unexpected(range.error());
  boost::asio::io_context io(1);
  const auto result = init::run_blocking(io, source_prometheus::query_range(*request, *range));
  if (!result) return std::unexpected(with_prometheus_advice(result.error(), *request));
  const std::int64_t range_ms = range->end_ms - range->start_ms;
  if (result->series == 0) {
    return fail(Errc::not_found, "Prometheus at {}: the query matched no series in the last {}", request->address,
                span_text(range_ms));
  }
  auto series = timeseries::read_series(result->json, read);
  if (!series) return std::unexpected(in_context("the query's result", series.error()));
  for (const std::string& warning : result->warnings) series->notes.push_back("the server warns: " + warning);
  if (const std::int64_t covered_ms = series->points.back().at_ms; covered_ms < range_ms - 2 * range->step_ms)
    series->notes.push_back(fmt::format("the samples cover only {} of {}", span_text(covered_ms), span_text(range_ms)));
  return PrometheusLoad{std::move(*series), result->series};
}

}  // namespace gantry::cli
