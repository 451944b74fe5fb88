#include "cli/prometheus_load.h"

#include <charconv>
#include <cmath>
#include <cstdlib>

#include "base/list_text.h"
#include "base/words.h"
#include "cli/installed_scaler.h"
#include "cli/values.h"
#include "init/blocking.h"
#include "simulator/report.h"
#include "source_prometheus/range_query.h"
#include "survey/reader.h"
#include "timeseries/cells.h"
#include "triggers/manifest_trigger.h"

namespace gantry::cli {
namespace {

constexpr std::int64_t kDefaultStepMs = 60'000;
constexpr std::int64_t kDefaultStepsMin = 60, kDefaultStepsMax = 100'000;
constexpr std::int64_t kStepsMax = 600'000;          // a year in minutes, and within timeseries::kPointsMax
constexpr std::int64_t kRateWindowSecondsMin = 120;  // two scrapes at Prometheus' default interval
constexpr double kOffsetMax = 1e19;
// A request covers less time if it has many series. Prometheus loads at most 50 million samples for one.
constexpr std::size_t kSamplesPerRequestMax = 2'500'000, kPointsPerResponseMax = 100'000;
constexpr std::int64_t kPointsPerRequestMin = 100;
constexpr std::size_t kMatrixValuesMax = 8'000'000, kMatrixBytesMax = std::size_t{256} << 20;  // Then the query fails.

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

void add_to_matrix(const boost::json::value& labels, const boost::json::array& pairs, const survey::Grid& grid,
                   survey::Matrix& matrix) {
  survey::Labels names;
  if (const boost::json::object* object = labels.if_object()) {
    for (const auto& [name, value] : *object) {
      if (value.is_string()) names.emplace(name, value.get_string());
    }
  }
  survey::Values& values = matrix.try_emplace(std::move(names), grid.points, std::nan("")).first->second;
  for (const boost::json::value& item : pairs) {
    const boost::json::array* pair = item.if_array();
    if (pair == nullptr || pair->size() != 2 || !pair->front().is_number() || !pair->back().is_string()) continue;
    const double point = std::round((pair->front().to_number<double>() * 1'000 - static_cast<double>(grid.start_ms)) /
                                    static_cast<double>(grid.step_ms));
    const boost::json::string& text = pair->back().get_string();
    double value = std::nan("");
    std::from_chars(text.begin(), text.end(), value);
    if (point >= 0 && point < static_cast<double>(values.size()) && std::abs(value) <= kOffsetMax)
      values[static_cast<std::size_t>(point)] = value;
  }
}

// The matchers of the only cluster that has all the topics. A history too short to show any cluster needs none.
Result<survey::Matchers> only_cluster(const PrometheusOptions& options, const survey::Scope& scope,
                                      const survey::Names& topics) {
  const auto range = prometheus_range(options);
  if (!range) return std::unexpected(range.error());
  std::set<std::string> warnings;  // The query for the load gets them again.
  const auto run = [&](const survey::Query& query) { return read_prometheus_matrix(options, query, warnings); };
  auto clusters = survey::clusters_with_topics(run, scope, *range, topics);
  if (!clusters) return std::unexpected(clusters.error());
  std::erase_if(*clusters, [&](const survey::Cluster& one) { return one.groups.begin()->second != topics; });
  if (clusters->size() <= 1) return clusters->empty() ? survey::Matchers() : clusters->front().matchers;
  std::vector<std::string> selectors;
  for (const survey::Cluster& cluster : *clusters)
    selectors.push_back(fmt::format("--selector '{}'", survey::selector_text(cluster.matchers)));
  return fail(Errc::already_exists, "Prometheus has {} of {} clusters; choose this one from {}", list_text(topics),
              clusters->size(), list_text(selectors));
}

}  // namespace

Result<std::string> prometheus_address(const PrometheusOptions& options) {
  const auto request = prometheus_request(options, "up");
  if (!request) return std::unexpected(request.error());
  return request->address;
}

Result<survey::Grid> prometheus_range(const PrometheusOptions& options) {
  const auto range = range_until_now(options);
  if (!range) return std::unexpected(range.error());
  const auto steps = static_cast<std::size_t>((range->end_ms - range->start_ms) / range->step_ms);
  return survey::Grid{range->start_ms, range->step_ms, steps + 1};
}

Result<survey::Matrix> read_prometheus_matrix(const PrometheusOptions& options, const survey::Query& query,
                                              std::set<std::string>& warnings) {
  const auto request = prometheus_request(options, query.text);
  if (!request) return std::unexpected(request.error());
  const survey::Grid& grid = query.grid;
  const source_prometheus::TimeRange range{grid.start_ms, grid.time_ms(grid.points - 1), grid.step_ms};
  const auto points = static_cast<std::int64_t>(
      std::min(kSamplesPerRequestMax / query.series_read, kPointsPerResponseMax / query.series_returned));
  const source_prometheus::RangeLimits limits{
      std::clamp<std::int64_t>(points, kPointsPerRequestMin, source_prometheus::kPointsPerQueryMax), kMatrixBytesMax};
  survey::Matrix matrix;
  bool is_too_large = false;
  const auto add = [&](const boost::json::value& labels, const boost::json::array& pairs) {
    is_too_large |= matrix.size() * grid.points > kMatrixValuesMax;
    if (!is_too_large) add_to_matrix(labels, pairs, grid, matrix);
  };
  boost::asio::io_context io(1);
  auto received = init::run_blocking(io, source_prometheus::stream_range(*request, range, limits, add));
  if (is_too_large || (!received && received.error().code == Errc::resource_exhausted)) {
    return fail(Errc::resource_exhausted, "Prometheus at {}: the result is too large; narrow --selector or --range",
                request->address);
  }
  if (!received) return std::unexpected(with_prometheus_advice(received.error(), *request));
  warnings.merge(*received);
  return matrix;
}

Result<PrometheusGrid> read_prometheus_grid(const PrometheusOptions& options, const std::vector<std::string>& queries) {
  const auto range = prometheus_range(options);
  if (!range) return std::unexpected(range.error());
  PrometheusGrid grid{range->start_ms, {}};
  std::set<std::string> warnings;
  for (const std::string& query : queries) {
    const auto matrix = read_prometheus_matrix(options, {query, *range}, warnings);
    if (!matrix) return std::unexpected(matrix.error());
    auto& known = grid.values.emplace_back(range->points);
    for (const auto& [labels, values] : *matrix) {
      for (std::size_t i = 0; i < values.size(); ++i) {
        if (values[i] >= 0 && values[i] <= timeseries::kValueMax) known[i] = values[i];
      }
    }
  }
  return grid;
}

Result<ExporterLoad> read_exporter_load(const PrometheusOptions& options, bool is_kafka, const survey::Names& topics) {
  std::vector<std::string_view> metrics;
  for (const survey::Exporter& exporter : survey::kExporters) {
    if (exporter.is_kafka != is_kafka) continue;
    survey::Scope scope{&exporter, options.selector};
    auto cluster = only_cluster(options, scope, topics);
    if (!cluster) return std::unexpected(cluster.error());
    scope.cluster = std::move(*cluster);
    std::string query = scope.arrival_rate(topics, std::max(kRateWindowSecondsMin, options.step_ms() / 1'000));
    auto load = read_prometheus_load(options, query, {.unit = "per-second", .sum = true});
    if (!load && load.error().code != Errc::not_found) return std::unexpected(load.error());
    // A load without one of the topics would understate the cost.
    if (load && load->matched_series >= topics.size()) return ExporterLoad{std::move(query), std::move(*load)};
    metrics.push_back(exporter.produced);
  }
  return fail(Errc::not_found,
              "Prometheus has no {} for {}; pass --query with the arrival rate, or let it scrape gantry exporter",
              fmt::join(metrics, " or "), topics.size() == 1 ? *topics.begin() : "all the topics");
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
  if (!query_help.empty())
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

void add_selector_option(CLI::App& command, PrometheusOptions& options) {
  command
      .add_option_function<std::string>(
          "--selector", [&options](const std::string& text) { options.selector = survey::bare_selector(text); },
          R"(label matchers for the exporter's series, such as 'env="prod"')")
      ->type_name("MATCHERS")
      ->group("Prometheus")
      ->needs("--prometheus");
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
