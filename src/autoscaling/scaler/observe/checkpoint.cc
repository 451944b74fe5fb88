#include "scaler/observe/checkpoint.h"

#include <boost/json/array.hpp>
#include <boost/json/value.hpp>

namespace gantry::scaler {
namespace {

namespace json = boost::json;

// Reads the fields of a peer's response, and remembers whether all were valid.
class FieldReader {
 public:
  bool is_valid() const { return is_valid_; }

  double number(const json::value* value, double most = 1e15) {
    const double found = value != nullptr && value->is_number() ? value->to_number<double>() : -1;
    is_valid_ = is_valid_ && found >= 0 && found <= most;
    return is_valid_ ? found : 0;
  }
  std::int32_t replicas(const json::value* value) { return static_cast<std::int32_t>(number(value, 1e9)); }
  std::int64_t past_ms(const json::value* age_ms) { return -static_cast<std::int64_t>(number(age_ms)); }

  std::span<const json::value> list(const json::value* value) {
    if (value != nullptr && value->is_array()) return {value->get_array().data(), value->get_array().size()};
    is_valid_ = false;
    return {};
  }

 private:
  bool is_valid_ = true;
};

const json::value* field_of(const json::value& object, std::string_view key) {
  return object.is_object() ? object.get_object().if_contains(key) : nullptr;
}

}  // namespace

json::object checkpoint_json(const Checkpoint& checkpoint) {
  json::array groups, recommendations;
  for (const auto& [backlog, capacity] : checkpoint.groups) {
    json::object group{{"lags", json::array(backlog.lags.begin(), backlog.lags.end())}, {"age_ms", backlog.age_ms}};
    if (capacity) group["capacity"] = *capacity;
    groups.push_back(std::move(group));
  }
  for (const scaling::Recommendation& past : checkpoint.recommendations)
    recommendations.push_back(json::object{{"age_ms", -past.at_ms}, {"replicas", past.replicas}});
  json::object object{{"replicas", checkpoint.replicas},
                      {"groups", std::move(groups)},
                      {"recommendations", std::move(recommendations)}};
  if (checkpoint.last_active_ms) object["inactive_ms"] = -*checkpoint.last_active_ms;
  return object;
}

std::optional<Checkpoint> read_checkpoint(const json::object& object) {
  FieldReader read;
  Checkpoint checkpoint;
  checkpoint.replicas = read.replicas(object.if_contains("replicas"));
  for (const json::value& item : read.list(object.if_contains("groups"))) {
    Checkpoint::Group& group = checkpoint.groups.emplace_back();
    for (const json::value& lag : read.list(field_of(item, "lags"))) group.backlog.lags.push_back(read.number(&lag));
    group.backlog.age_ms = read.number(field_of(item, "age_ms"));
    if (const json::value* capacity = field_of(item, "capacity")) group.capacity = read.number(capacity);
  }
  for (const json::value& item : read.list(object.if_contains("recommendations"))) {
    checkpoint.recommendations.push_back(
        {read.past_ms(field_of(item, "age_ms")), read.replicas(field_of(item, "replicas"))});
  }
  if (const json::value* age_ms = object.if_contains("inactive_ms")) checkpoint.last_active_ms = read.past_ms(age_ms);
  return read.is_valid() ? std::optional(std::move(checkpoint)) : std::nullopt;
}

}  // namespace gantry::scaler
