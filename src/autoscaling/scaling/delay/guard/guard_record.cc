#include "scaling/delay/guard/guard_record.h"

#include <algorithm>
#include <array>
#include <boost/json/parse.hpp>
#include <cmath>

#include "base/json_text.h"

namespace gantry::scaling {
namespace {

constexpr int kRecordVersion = 1;
constexpr double kStoredCountMax = 1e6;
constexpr double kStoredNumberMax = 1e15;
constexpr double kStoredRateMin = 1e-12;
// In the order of GuardPhase.
constexpr std::array<std::string_view, 7> kPhaseNames = {"starting",  "free",    "testing", "growing",
                                                         "returning", "limited", "probing"};
constexpr std::array kStoredThroughputs = {
    std::pair("last", &BottleneckState::last), std::pair("calm", &BottleneckState::calm),
    std::pair("settled", &BottleneckState::settled), std::pair("base", &BottleneckState::base),
    std::pair("tried", &BottleneckState::tried)};

// Reads fields by their path, such as "last/rate", and remembers the first invalid one.
class RecordFields {
 public:
  explicit RecordFields(const boost::json::value& record) : record_(record) {}

  const std::string& invalid() const { return invalid_; }
  bool has(const std::string& path) const { return find(path) != nullptr; }

  void require(bool is_valid, const std::string& path) {
    if (!is_valid && invalid_.empty()) invalid_ = path;
  }

  double number(const std::string& path, double least = 0, double most = kStoredNumberMax) {
    const boost::json::value* value = find(path);
    const double found = value != nullptr && value->is_number() ? value->to_number<double>() : -1;
    require(found >= least && found <= most, path);
    return std::clamp(found, least, most);
  }

  int32_t count(const std::string& path, int32_t least) {
    return static_cast<int32_t>(number(path, least, kStoredCountMax));
  }

  GuardPhase phase() {
    const boost::json::value* value = find("phase");
    const auto name = value != nullptr && value->is_string() ? std::string_view(value->get_string()) : "";
    const auto* found = std::ranges::find(kPhaseNames, name);
    require(found != kPhaseNames.end(), "phase");
    return found == kPhaseNames.end() ? GuardPhase::starting : static_cast<GuardPhase>(found - kPhaseNames.begin());
  }

 private:
  const boost::json::value* find(const std::string& path) const {
    boost::system::error_code ignored;
    return record_.find_pointer("/" + path, ignored);
  }

  const boost::json::value& record_;
  std::string invalid_;
};

BottleneckState read_stored_state(RecordFields& fields) {
  BottleneckState state;
  state.phase = fields.phase();
  state.since_s = -fields.number("phase_age_s");
  state.resized_s = -fields.number("size_age_s");
  state.best = fields.number("best_rate", kStoredRateMin);
  if (state.phase == GuardPhase::probing) state.probe = fields.count("probe", 1);
  for (const auto& [key, member] : kStoredThroughputs) {
    const std::string name = key;
    if (!fields.has(name)) continue;
    state.*member = Throughput{fields.count(name + "/replicas", 1), fields.number(name + "/rate", kStoredRateMin),
                               fields.number(name + "/handling_s")};
  }
  if (fields.has("suggested"))
    state.suggested = {fields.count("suggested/replicas", 1), -fields.number("suggested/age_s")};
  fields.require(state.last.has_value(), "last");
  fields.require(state.tried.has_value() == state.has_limit(), "tried");
  return state;
}

}  // namespace

std::string encode_guard_record(const GuardRecord& record) {
  const auto age_of = [](double at_s) { return std::llround(std::max(0.0, -at_s)); };
  const BottleneckState& state = record.state;
  boost::json::object object{{"version", kRecordVersion},
                             {"saved_unix_ms", record.saved_unix_ms},
                             {"phase", kPhaseNames.at(static_cast<size_t>(state.phase))},
                             {"phase_age_s", age_of(state.since_s)},
                             {"size_age_s", age_of(state.resized_s)},
                             {"best_rate", state.best}};
  if (record.unit_topic) object["unit_topic"] = *record.unit_topic;
  if (state.phase == GuardPhase::probing) object["probe"] = state.probe;
  for (const auto& [key, member] : kStoredThroughputs) {
    if (const std::optional<Throughput>& one = state.*member)
      object[key] = {{"replicas", one->replicas}, {"rate", one->rate}, {"handling_s", one->handling_s}};
  }
  if (state.suggested)
    object["suggested"] = {{"replicas", state.suggested->replicas}, {"age_s", age_of(state.suggested->at_s)}};
  if (const Proof& proof = record.proof; proof.rate.at_least > 0)
    object["proven"] = {{"rate", proof.rate.at_least}, {"age_s", age_of(proof.at_s)}};
  return json_text(object);
}

Result<GuardRecord> decode_guard_record(std::string_view text) {
  if (text.size() > kGuardRecordBytesMax) return fail(Errc::corrupt, "it has over {} bytes", kGuardRecordBytesMax);
  boost::system::error_code error;
  const boost::json::value value = boost::json::parse(text, error);
  if (error) return fail(Errc::corrupt, "it is not valid JSON: {}", error.message());
  RecordFields fields(value);
  if (const double version = fields.number("version"); fields.invalid().empty() && version != kRecordVersion)
    return fail(Errc::unimplemented, "it has version {}, and this release reads version {}", version, kRecordVersion);
  GuardRecord record;
  record.saved_unix_ms = std::llround(fields.number("saved_unix_ms"));
  if (fields.has("unit_topic")) record.unit_topic = fields.count("unit_topic", 0);
  record.state = read_stored_state(fields);
  if (fields.has("proven")) record.proof = {{fields.number("proven/rate")}, -fields.number("proven/age_s")};
  if (!fields.invalid().empty()) return fail(Errc::corrupt, "its field {} is missing or invalid", fields.invalid());
  return record;
}

}  // namespace gantry::scaling
