#include "scaler/state_json.h"

#include <boost/json/array.hpp>
#include <boost/json/value.hpp>

#include "base/json_members.h"
#include "kube_api/client.h"
#include "scaler/arithmetic.h"
#include "scaler/silence.h"
#include "triggers/delay_report.h"

namespace gantry::scaler {
namespace {

namespace json = boost::json;

json::value instant(std::int64_t at_ms) { return at_ms == 0 ? json::value(nullptr) : json::value(at_ms); }

struct Metrics {
  json::array json;
  std::optional<std::int32_t> desired;  // the largest; empty when one of them is unknown
};

Metrics metrics_of(const TriggerRecord& record) {
  Metrics metrics;
  bool known = true;
  const auto add = [&](const scaling::MetricSpec& spec) {
    const scaling::MetricReading* reading = record.find(spec.name);
    const auto desired = replicas_for(spec, reading);
    std::string unknown;
    if (reading == nullptr) {
      unknown = record.last_error.empty() ? "not asked yet" : record.last_error;
    } else if (!reading->value) {
      unknown = reading->value.error();
    }
    known = known && desired;
    metrics.desired = std::max(metrics.desired.value_or(0), desired.value_or(0));
    metrics.json.push_back(json::object{
        {"name", spec.name},
        {"value", reading != nullptr && reading->value ? json::value(*reading->value) : json::value(nullptr)},
        {"measured", reading == nullptr ? json::value(nullptr) : or_null(reading->measured)},
        {"why_counted", reading == nullptr ? std::string() : reading->why_counted},
        {"why_short", reading == nullptr ? std::string() : reading->why_short},
        {"target", spec.target},
        {"desired", or_null(desired)},
        {"unknown", std::move(unknown)},
    });
    if (reading != nullptr && !reading->sizing.empty())
      metrics.json.back().as_object()["sizing"] = json::array(reading->sizing.begin(), reading->sizing.end());
  };
  for (const scaling::MetricSpec& spec : record.metrics) add(spec);
  if (!known) metrics.desired.reset();
  return metrics;
}

json::object replicas_of(const ObjectReplicas& replicas) {
  return {{"current", or_null(replicas.current)},
          {"hpa_desired", or_null(replicas.desired)},
          {"min", or_null(replicas.min)},
          {"max", or_null(replicas.max)},
          {"hpa", replicas.hpa},
          {"paused", replicas.paused},
          {"fallback", replicas.fallback},
          {"problem", replicas.problem},
          {"observed", replicas.observed},
          {"unknown", replicas.unknown}};
}

json::object trigger_of(const TriggerRecord& record, const Replicas& replicas, std::int64_t now_ms) {
  json::array topics;
  for (const std::string& topic : record.topics) topics.push_back(json::value(topic));
  Metrics metrics = metrics_of(record);
  const auto delay = record.delay();
  const ObjectReplicas sizes = replicas.find(record.namespace_, record.name, record.observed);
  json::object trigger{
      {"namespace", record.namespace_},
      {"name", record.name},
      {"id", record.id},
      {"source", record.source},
      {"subject", record.subject},
      {"topics", std::move(topics)},
      {"consumer_group", record.consumer_group},
      {"state", to_string(state_of(record, now_ms))},
      {"active", record.reading ? or_null(record.reading->active) : json::value(nullptr)},
      {"metrics", std::move(metrics.json)},
      {"desired", or_null(metrics.desired)},
      {"delay", delay ? json::value(triggers::delay_json(*delay)) : json::value(nullptr)},
      {"replicas", replicas_of(sizes)},
      {"summary", headline_of(record, sizes)},
      {"lag", or_null(record.measured_of(record.main_metric()))},
      {"late", is_late(record, now_ms)},
      {"lag_seconds", or_null(record.measured_of(triggers::kLagSecondsMetric))},
      {"observed", record.observed},
      {"comparison", sizes.comparison ? json::value(comparison_json(*sizes.comparison)) : json::value(nullptr)},
      {"formula", sizes.formula},
      {"error", record.last_error},
      {"notice", record.notice},
      {"newest_error", record.newest_error},
      {"newest_error_at_ms", instant(record.last_error_at_ms)},
      {"asked_at_ms", instant(record.asked_at_ms)},
      {"asked", record.asked},
      {"pushes", record.streams > 0},
  };
  if (record.is_lower_bound()) trigger["lower_bound"] = true;
  return trigger;
}

json::array history_of(const TriggerRecord& record) {
  json::array history;
  for (const Sample& sample : record.history) {
    history.push_back(json::object{{"at_ms", sample.at_ms},
                                   {"lag", or_null(sample.lag)},
                                   {"measured", or_null(sample.measured)},
                                   {"lag_seconds", or_null(sample.lag_seconds)},
                                   {"wait_s", or_null(sample.wait_s)},
                                   {"replicas", or_null(sample.replicas)},
                                   {"predicted_replicas", or_null(sample.predicted_replicas)},
                                   {"predicted_wait_s", or_null(sample.predicted_wait_s)}});
  }
  return history;
}

// Replicas of an earlier release send no `lag`, and their rows lack what the dashboard needs.
void add_peer_rows(const json::object& response, std::int64_t now_ms, std::vector<ListRow>& rows) {
  const json::value* triggers = response.if_contains("triggers");
  if (triggers == nullptr || !triggers->is_array()) return;
  for (const json::value& item : triggers->get_array()) {
    const json::object* trigger = item.if_object();
    if (trigger == nullptr) continue;
    const auto text = [&](std::string_view key) { return text_in(*trigger, key); };
    const auto holds = [&](std::string_view key) { return trigger->contains(key) && trigger->at(key) == true; };
    ListRow row{text("namespace"), text("name"), text("id"), text("error")};
    row.state = parse_state(text("state")).value_or(TriggerState::not_asked);
    row.late = holds("late");
    row.is_lower_bound = holds("lower_bound");
    row.observed = holds("observed");
    row.lag = real_in(*trigger, "lag");
    row.lag_seconds = real_in(*trigger, "lag_seconds");
    if (const json::object* delay = object_in(*trigger, "delay"); delay != nullptr) {
      if (const auto wait_s = real_in(*delay, "wait_s"))
        row.wait_ratio = *wait_s / std::max(1.0, real_in(*delay, "target_s").value_or(1));
    }
    // The clocks of two nodes can differ.
    const double age_ms = real_in(response, "now_ms").value_or(0) - real_in(*trigger, "asked_at_ms").value_or(0);
    row.asked_at_ms = now_ms - static_cast<std::int64_t>(std::clamp(age_ms, 0.0, static_cast<double>(now_ms)));
    row.json = trigger;
    rows.push_back(row);
  }
}

std::vector<ListRow> with_peer_rows(std::vector<ListRow> rows, const std::vector<Result<json::object>>& peers,
                                    std::int64_t now_ms) {
  for (const auto& peer : peers) {
    if (peer) add_peer_rows(*peer, now_ms, rows);
  }
  return distinct_rows(rows);
}

struct Unpolled {
  std::deque<TriggerRecord> records;  // of the objects that have no row
  std::size_t silent = 0;             // objects that are not paused, and have no row that is polled
};

Unpolled find_unpolled(const std::vector<ListRow>& rows, const Replicas& replicas) {
  std::map<std::pair<std::string_view, std::string_view>, bool> polled;
  for (const ListRow& row : rows) {
    if (!row.observed) polled[{row.namespace_, row.name}] |= row.state != TriggerState::not_asked;
  }
  Unpolled unpolled;
  for (const NamingObject& object : replicas.naming_objects()) {
    const auto found = polled.find({object.namespace_name, object.name});
    if (found == polled.end()) unpolled.records.push_back(unpolled_record(object));
    if (!object.paused && (found == polled.end() || !found->second)) ++unpolled.silent;
  }
  return unpolled;
}

}  // namespace

json::object triggers_json(const ScaledObjects& objects, const Replicas& replicas, std::int64_t now_ms) {
  json::array triggers;
  for (const auto& [key, record] : objects.records()) triggers.push_back(trigger_of(record, replicas, now_ms));
  return {{"now_ms", now_ms}, {"triggers", std::move(triggers)}};
}

json::object list_json(const ScaledObjects& objects, const Replicas& replicas, const ListQuery& query,
                       std::int64_t now_ms, const std::vector<Result<json::object>>& peers) {
  std::vector<ListRow> rows;
  for (const auto& [key, record] : objects.records()) rows.push_back(row_of(record, now_ms));
  rows = with_peer_rows(std::move(rows), peers, now_ms);
  const Unpolled unpolled = find_unpolled(rows, replicas);
  for (const TriggerRecord& record : unpolled.records) rows.push_back(row_of(record, now_ms));
  const Listing listing = list(distinct_rows(rows), query);
  json::object counts;
  for (const TriggerState state : kTriggerStates)
    counts[to_string(state)] = listing.counts[static_cast<std::size_t>(state)];
  json::array problems;
  for (const Problem& problem : listing.problems) {
    problems.push_back(json::object{{"error", problem.error},
                                    {"triggers", problem.triggers},
                                    {"namespace", problem.first.namespace_},
                                    {"name", problem.first.name},
                                    {"id", problem.first.id},
                                    {"observed", problem.first.observed}});
  }
  json::array triggers;
  for (const ListRow& row : listing.shown)
    triggers.push_back(row.record != nullptr ? trigger_of(*row.record, replicas, now_ms) : *row.json);
  const auto failed = std::ranges::find_if(peers, [](const auto& peer) { return !peer; });
  return {{"now_ms", now_ms},
          {"counts", std::move(counts)},
          {"late", listing.late},
          {"below_activation", listing.below_activation},
          {"silent", unpolled.silent},
          {"peer_error", failed == peers.end() ? std::string() : failed->error().message},
          {"problems", std::move(problems)},
          {"problems_left_out", listing.problems_left_out},
          {"replicas_unknown", replicas.unknown()},
          {"matched", listing.matched},
          {"offset", query.offset},
          {"triggers", std::move(triggers)}};
}

Result<json::object> object_json(const ScaledObjects& objects, const Replicas& replicas, const std::string& namespace_,
                                 const std::string& name, std::int64_t now_ms,
                                 const std::vector<Result<json::object>>& peers) {
  std::vector<ListRow> rows;
  const auto& records = objects.records();
  for (auto it = records.lower_bound({namespace_, name, std::string()}); it != records.end(); ++it) {
    if (it->second.namespace_ != namespace_ || it->second.name != name) break;
    rows.push_back(row_of(it->second, now_ms));
  }
  json::array triggers;
  for (const ListRow& row : with_peer_rows(std::move(rows), peers, now_ms)) {
    json::object trigger = row.record != nullptr ? trigger_of(*row.record, replicas, now_ms) : *row.json;
    if (row.record != nullptr) trigger["history"] = history_of(*row.record);
    triggers.push_back(std::move(trigger));
  }
  if (triggers.empty())
    return fail(Errc::not_found, "nobody has asked about {}/{} lately; after 15 minutes it is forgotten", namespace_,
                name);
  return json::object{{"now_ms", now_ms}, {"triggers", std::move(triggers)}};
}

}  // namespace gantry::scaler
