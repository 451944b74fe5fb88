#include "cli/simulate_observed.h"

#include <fmt/chrono.h>

namespace gantry::cli {
namespace {

class ObservedQueries {
 public:
  ObservedQueries(std::string namespace_name, std::string name)
      : namespace_(std::move(namespace_name)), name_(std::move(name)) {}

  // Every replica of the scaler observes the same, so their mean is right for any number of them.
  std::string gauge(std::string_view metric, std::string_view labels = "") const {
    return fmt::format("avg({})", series(fmt::format("observed_{}", metric), labels, "", ""));
  }

  // The `and` leaves out pods that have ended, but still have samples in the window.
  std::string rate(std::string_view metric, std::string_view labels = "") const {
    const std::string name = fmt::format("observed_{}", metric);
    return fmt::format("avg(({}) and ({}))", series(name, labels, "irate(", "[5m])"), series(name, labels, "", ""));
  }

  std::string lag() const {
    return fmt::format("sum(avg by (topics, group, name_servers) ({}))", series("trigger_lag_messages", "", "", ""));
  }

 private:
  // Without honor_labels, Prometheus renames the object's namespace to exported_namespace.
  std::string series(std::string_view metric, std::string_view labels, std::string_view before,
                     std::string_view after) const {
    return fmt::format(R"({0}gantry_scaler_{1}{{name="{2}",namespace="{3}",exported_namespace=""{4}}}{5} or )"
                       R"({0}gantry_scaler_{1}{{name="{2}",exported_namespace="{3}"{4}}}{5})",
                       before, metric, name_, namespace_, labels, after);
  }

  std::string namespace_, name_;
};

bool is_object_name(std::string_view name) {
  return !name.empty() && name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-.") == std::string_view::npos;
}

}  // namespace

Result<simulator::Observation> read_observation(const PrometheusOptions& options, const std::string& object) {
  const std::size_t slash = object.find('/');
  if (slash == std::string::npos || !is_object_name(object.substr(0, slash)) ||
      !is_object_name(object.substr(slash + 1)))
    return fail(Errc::invalid_argument, "--observed: expected NAMESPACE/NAME, such as shop/billing");
  const ObservedQueries of(object.substr(0, slash), object.substr(slash + 1));
  constexpr std::string_view kReal = R"(,size="real")", kChosen = R"(,size="chosen")";
  simulator::ObservedPoint point;
  const std::pair<std::string, std::optional<double>*> columns[] = {
      {of.gauge("replicas", kReal), &point.real.replicas},
      {of.gauge("replicas", kChosen), &point.chosen.replicas},
      {of.gauge("wait_seconds", kReal), &point.real.wait_s},
      {of.gauge("wait_seconds", kChosen), &point.chosen.wait_s},
      {of.rate("late_messages_total", kReal), &point.real.late_rate},
      {of.rate("late_messages_total", kChosen), &point.chosen.late_rate},
      {of.lag(), &point.real.lag},
      {of.rate("messages_total"), &point.arrival_rate},
      {of.gauge("upper_bound"), &point.upper_bound},
      {of.gauge("replica_capacity"), &point.capacity},
      {of.gauge("partitions"), &point.partitions},
      {of.gauge("target_delay_seconds"), &point.target_s},
      {of.gauge("lag_triggers"), &point.lag_triggers},
  };
  std::vector<std::string> queries;
  for (const auto& column : columns) queries.push_back(column.first);
  const auto grid = read_prometheus_grid(options, queries);
  if (!grid) return std::unexpected(grid.error());
  std::vector<simulator::ObservedPoint> points;
  for (std::size_t step = 0; step < grid->values.front().size(); ++step) {
    for (std::size_t i = 0; i < queries.size(); ++i) *columns[i].second = grid->values[i][step];
    points.push_back(point);
  }
  auto observation = simulator::assemble_observation(points, options.step_ms());
  if (!observation) {
    return fail(Errc::not_found,
                "--observed {}: {}; check that the scaler observes it and can read its size, and that Prometheus "
                "scrapes the scaler",
                object, observation.error().message);
  }
  for (std::int64_t& at_ms : observation->times_ms) at_ms += grid->start_ms;
  const std::int64_t start_ms = observation->times_ms.front();
  observation->load.notes.push_back(
      fmt::format("the samples begin at {:%Y-%m-%d %H:%M} UTC", fmt::gmtime(start_ms / 1'000)));
  return observation;
}

}  // namespace gantry::cli
