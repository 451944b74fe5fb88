#include "cli/prometheus_load.h"

#include <boost/json/serialize.hpp>

#include "base/duration.h"
#include "base/list_text.h"
#include "cli/prometheus_client.h"
#include "cli/prometheus_matrix.h"
#include "survey/reader.h"

namespace gantry::cli {
namespace {

std::string span_text(std::int64_t ms) { return duration_text(static_cast<double>(ms) / 1'000); }

void add_load_notes(const PrometheusClient& client, const survey::Grid& range, std::int64_t step_ms,
                    timeseries::Series& series) {
  std::ranges::move(client.warnings(), std::back_inserter(series.notes));
  const std::int64_t range_ms = range.end_ms() - range.start_ms, covered_ms = series.points.back().at_ms;
  if (covered_ms < range_ms - 2 * step_ms)
    series.notes.push_back(fmt::format("the samples cover only {} of {}", span_text(covered_ms), span_text(range_ms)));
}

}  // namespace

Result<PrometheusGrid> read_prometheus_grid(const PrometheusOptions& options, const std::vector<std::string>& queries) {
  const auto range = prometheus_range(options);
  if (!range) return std::unexpected(range.error());
  const auto client = PrometheusClient::open(options);
  if (!client) return std::unexpected(client.error());
  PrometheusGrid grid{range->start_ms, {}};
  for (const std::string& query : queries) {
    const auto matrix = read_matrix(**client, {.text = query, .grid = *range, .accepts_partial = true});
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
  const auto range = prometheus_range(options);
  if (!range) return std::unexpected(range.error());
  const auto client = PrometheusClient::open(options);
  if (!client) return std::unexpected(client.error());
  const auto run = [&](const survey::Query& query) { return read_matrix(**client, query); };
  const auto clusters =
      survey::clusters_with_topics(run, *range, {options.selector, "", options.step.count() != 0}, is_kafka, topics);
  if (!clusters) return std::unexpected(clusters.error());
  if (clusters->empty()) {
    return fail(Errc::not_found,
                "Prometheus has no end offsets of a known exporter for {}; pass --query with the arrival rate, or let "
                "it scrape gantry exporter",
                topics.size() == 1 ? *topics.begin() : "all the topics");
  }
  if (clusters->size() > 1) {
    std::vector<std::string> selectors;
    std::ranges::transform(*clusters, std::back_inserter(selectors), survey::selector_option);
    return fail(Errc::already_exists, "Prometheus has {} of {} clusters; choose this one from {}", list_text(topics),
                clusters->size(), list_text(selectors));
  }
  const survey::Batch& cluster = clusters->front();
  auto series = survey::read_arrivals(run, cluster, topics);
  if (!series) return std::unexpected(series.error());
  add_load_notes(**client, *range, cluster.grid.step_ms, *series);
  return ExporterLoad{cluster.scope.arrival_rate(topics, cluster.grid), {std::move(*series), topics.size()}};
}

Result<PrometheusLoad> read_prometheus_load(const PrometheusOptions& options, const std::string& query,
                                            const timeseries::ReadOptions& read) {
  const auto client = PrometheusClient::open(options);
  if (!client) return std::unexpected(client.error());
  const auto range = prometheus_range(options);
  if (!range) return std::unexpected(range.error());
  std::map<std::string, boost::json::array> by_labels;  // as JSON
  const auto join = [&by_labels](const boost::json::value& labels, const boost::json::array& values) {
    boost::json::array& joined = by_labels[boost::json::serialize(labels)];
    joined.insert(joined.end(), values.begin(), values.end());
  };
  const PrometheusClient::Limits limits{.size_advice = "; aggregate the query with sum(), or raise --step"};
  if (auto done = (*client)->read_range(query, {range->start_ms, range->end_ms(), range->step_ms}, limits, join); !done)
    return std::unexpected(done.error());
  if (by_labels.empty()) {
    return fail(Errc::not_found, "Prometheus at {}: the query matched no series in the last {}", (*client)->address(),
                span_text(range->end_ms() - range->start_ms));
  }
  std::vector<std::string> results;
  results.reserve(by_labels.size());
  for (const auto& [labels, values] : by_labels)
    results.push_back(fmt::format(R"({{"metric":{},"values":{}}})", labels, boost::json::serialize(values)));
  auto series = timeseries::read_series(fmt::format("[{}]", fmt::join(results, ",")), read);
  if (!series) return std::unexpected(in_context("the query's result", series.error()));
  add_load_notes(**client, *range, range->step_ms, *series);
  return PrometheusLoad{std::move(*series), results.size()};
}

}  // namespace gantry::cli
