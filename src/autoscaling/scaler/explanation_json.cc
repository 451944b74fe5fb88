#include "scaler/explanation_json.h"

#include <boost/json/array.hpp>
#include <boost/json/value.hpp>
#include <limits>
#include <map>
#include <set>

#include "base/json_members.h"
#include "kube_api/client.h"
#include "scaler/arithmetic.h"
#include "scaler/silence.h"
#include "triggers/delay_report.h"

namespace gantry::scaler {
namespace {

namespace json = boost::json;

void add_line(json::array& lines, std::string_view key, std::string_view text) {
  if (!text.empty()) lines.push_back(json::object{{"key", key}, {"text", text}});
}

void explain_trigger(json::array& lines, const TriggerRecord& record, std::int64_t now_ms) {
  constexpr std::int64_t kSecondMs = 1'000;
  if (!record.id.empty())
    add_line(lines, "trigger",
             fmt::format("{}, polled {} s ago", record.id, (now_ms - record.asked_at_ms) / kSecondMs));
  add_line(lines, record.invalid ? "invalid" : "unknown", record.last_error);
  add_line(lines, "notice", record.notice);
  if (const auto delay = record.delay()) {
    add_line(lines, "delay", triggers::delay_summary(*delay));
    add_line(lines, "measured", triggers::delay_measurements(*delay));
    add_line(lines, "members", delay->member_warning);
  }
  if (record.observed) return;  // The size is chosen for the model's backlog, and not for this reading.
  for (const scaling::MetricSpec& spec : record.metrics) {
    const scaling::MetricReading* reading = record.find(spec.name);
    if (reading == nullptr || !reading->value) continue;
    if (!reading->why_counted.empty()) {
      add_line(lines, "reading",
               fmt::format("{} is {}, counted as {}: {}", spec.name, reading->measured.value_or(*reading->value),
                           *reading->value, reading->why_counted));
    }
    for (const std::string& step : reading->sizing) add_line(lines, "sizing", step);
    add_line(lines, "proposal", arithmetic_of(spec, reading));
  }
  if (record.reading && record.reading->active)
    add_line(lines, "activation", *record.reading->active ? "active" : "not active");
}

json::object explain_object(const std::vector<const TriggerRecord*>& triggers, const Replicas& all,
                            std::int64_t now_ms) {
  const TriggerRecord& first = *triggers.front();
  const ObjectReplicas replicas = all.find(first.namespace_, first.name, first.observed);
  json::array lines;
  // The trigger that most needs attention speaks for the object.
  const TriggerRecord& leading = *std::ranges::max(triggers, {}, [&](const TriggerRecord* record) {
    const std::string_view metric = record->main_metric();
    const auto wanted = record->metrics.empty() ? 0 : replicas_for(record->metrics.front(), record->find(metric));
    return std::tuple(!record->last_error.empty(), is_late(*record, now_ms), wanted);
  });
  const bool compares = first.observed && leading.last_error.empty();
  add_line(lines, compares ? "observed" : "summary", headline_of(leading, replicas));
  for (const TriggerRecord* record : triggers) explain_trigger(lines, *record, now_ms);
  if (replicas.paused) add_line(lines, "paused", "KEDA has paused scaling");
  if (replicas.fallback) add_line(lines, "fallback", "KEDA uses the fallback");
  if (!replicas.formula.empty())
    add_line(lines, "formula", fmt::format("KEDA asks for {} replicas, instead of the proposals", replicas.formula));
  add_line(lines, "hpa", replicas.limit);
  add_line(lines, "problem", replicas.problem);
  if (!replicas.unknown.empty()) add_line(lines, "replicas", "unknown: " + replicas.unknown);
  const std::int64_t polled_at_ms = std::ranges::max(triggers, {}, &TriggerRecord::asked_at_ms)->asked_at_ms;
  return {{"name", first.name},
          {"namespace", first.namespace_},
          {"target", replicas.target.empty() ? json::value() : json::value(replicas.target)},
          {"min", or_null(replicas.min)},
          {"max", or_null(replicas.max)},
          {"current", or_null(replicas.current)},
          {"desired", or_null(replicas.desired)},
          {"observed", first.observed},
          {"polled_ago_ms", now_ms - polled_at_ms},
          {"explanation", std::move(lines)}};
}

// Replicas of the scaler can overlap, so `left_out` is a lower bound.
struct MergedExplanations {
  void add(json::object object) {
    const auto age_ms = [](const json::object& one) {
      return integer_in(one, "polled_ago_ms").value_or(std::numeric_limits<std::int64_t>::max());
    };
    json::object& kept = by_name[{std::string(text_in(object, "namespace")), std::string(text_in(object, "name")),
                                  object.contains("observed") && object.at("observed") == true}];
    if (kept.empty() || age_ms(object) < age_ms(kept)) kept = std::move(object);
  }

  void add_response(const json::object& response) {
    left_out = std::max(left_out, integer_in(response, "left_out").value_or(0));
    const json::value* objects = response.if_contains("scaled_objects");
    if (objects == nullptr || !objects->is_array()) return;
    for (const json::value& object : objects->get_array()) {
      if (object.is_object()) add(object.get_object());
    }
  }

  std::map<std::tuple<std::string, std::string, bool>, json::object> by_name;  // and whether it is observed
  std::int64_t left_out = 0;
};

Error not_polled(std::string_view wanted, bool has_peers, const std::string& peer_error) {
  if (has_peers && peer_error.empty())
    return {Errc::not_found,
            fmt::format("KEDA has not polled any scaler replica for {} recently. Check the name", wanted)};
  return {Errc::not_found,
          fmt::format("KEDA has not polled this scaler for {} recently. Check the name, or try the scaler's other "
                      "replicas: {}",
                      wanted, has_peers ? peer_error : "KEDA usually uses only one")};
}

}  // namespace

Result<json::object> explanations_json(const ScaledObjects& objects, const Replicas& replicas, std::string_view wanted,
                                       std::int64_t now_ms, const std::vector<Result<json::object>>& peers) {
  const std::size_t slash = wanted.find('/');
  const bool qualified = slash != std::string_view::npos;
  const std::string_view name = qualified ? wanted.substr(slash + 1) : wanted;
  MergedExplanations merged;
  std::set<std::tuple<std::string, std::string, bool>> left_out;
  const auto explain = [&](const TriggerRecord& record, const auto& triggers) {
    if (!wanted.empty() && record.name != name) return;
    if (qualified && record.namespace_ != wanted.substr(0, slash)) return;
    if (merged.by_name.contains({record.namespace_, record.name, record.observed})) return;
    if (merged.by_name.size() < kExplainedObjectsMax) return merged.add(explain_object(triggers(), replicas, now_ms));
    left_out.emplace(record.namespace_, record.name, record.observed);
  };
  for (const auto& entry : objects.records()) {
    const TriggerRecord& record = entry.second;
    if (state_of(record, now_ms) == TriggerState::not_asked) continue;
    explain(record, [&] { return polled_triggers(objects, record.namespace_, record.name, now_ms, record.observed); });
  }
  // Any replica's poll is more recent than these, and replaces them.
  for (const NamingObject& object : replicas.naming_objects()) {
    const TriggerRecord record = unpolled_record(object);
    explain(record, [&] { return std::vector{&record}; });
  }
  merged.left_out = std::ssize(left_out);
  std::string peer_error;
  for (const Result<json::object>& peer : peers) {
    if (peer) {
      merged.add_response(*peer);
    } else {
      peer_error = peer.error().message;
    }
  }
  if (merged.by_name.empty() && !wanted.empty()) return std::unexpected(not_polled(wanted, !peers.empty(), peer_error));
  json::array explained;
  for (auto& [key, object] : merged.by_name) {
    if (explained.size() == kExplainedObjectsMax) {
      ++merged.left_out;
    } else {
      explained.push_back(std::move(object));
    }
  }
  return json::object{
      {"scaled_objects", std::move(explained)}, {"left_out", merged.left_out}, {"peer_error", peer_error}};
}

}  // namespace gantry::scaler
