#include "source_prometheus/active_queries.h"

#include <algorithm>
#include <boost/container_hash/hash.hpp>
#include <cmath>

#include "base/sweep.h"
#include "triggers/source.h"

namespace gantry::source_prometheus {
namespace {

// No value stops a job or an empty workload, so an error would only raise an alert.
bool has_size_to_keep(const std::function<triggers::Scale()>& find_scale) {
  if (!find_scale) return true;
  const triggers::Scale scale = find_scale();
  return scale.kind != triggers::Scale::Kind::jobs && scale.replicas != 0;
}

}  // namespace

std::size_t ActiveQueries::key_of(std::string_view object_namespace, const Options& options) {
  std::size_t key = boost::hash_range(options.headers.begin(), options.headers.end());  // They can select a tenant.
  boost::hash_combine(key, object_namespace);
  boost::hash_combine(key, options.url);
  boost::hash_combine(key, options.credentials);
  boost::hash_combine(key, options.activation_threshold);
  return key;
}

bool ActiveQueries::holds(std::size_t key, const Options& options, const Result<std::optional<double>>& result,
                          const std::function<triggers::Scale()>& find_scale, TimePoint now) {
  if (!options.holds_after_activity) return false;
  if (result && *result) {
    note(key, options, Sample{**result}, now);
    return false;
  }
  if (!knows(key, now)) return false;
  Query& query = queries_.at(key);
  query.read_at = now;
  if (!(now < query.held_until)) return false;
  if (!result) query.held_until = std::max(*query.held_until, now + kAfterOutage);
  return result && has_size_to_keep(find_scale);
}

bool ActiveQueries::needs_history(std::size_t key, const Options& options, const Result<std::optional<double>>& result,
                                  const std::function<triggers::Scale()>& find_scale, TimePoint now) const {
  if (!options.holds_after_activity || !result || *result) return false;
  const bool is_unknown = !knows(key, now) || (queries_.at(key).lacks_history && now < queries_.at(key).held_until);
  return is_unknown && has_size_to_keep(find_scale);
}

void ActiveQueries::note_history(std::size_t key, const Options& options, const Result<std::optional<Sample>>& last,
                                 TimePoint now) {
  const bool is_known = knows(key, now);
  if (is_known && !queries_.at(key).lacks_history) return;
  if (last) {
    note(key, options, *last, now);
  } else if (!is_known) {
    note(key, options, std::nullopt, now) = {now, now + triggers::kHoldForEvidence, true};
  }
}

bool ActiveQueries::knows(std::size_t key, TimePoint now) const {
  const auto found = queries_.find(key);
  return found != queries_.end() && !found->second.is_forgotten(now);
}

ActiveQueries::Query& ActiveQueries::note(std::size_t key, const Options& options, std::optional<Sample> last,
                                          TimePoint now) {
  sweep_before_insert(queries_, key, [now](const Query& query) { return query.is_forgotten(now); });
  Query& query = queries_[key] = {now};
  if (last && std::isfinite(last->value) && last->value > options.activation_threshold)
    query.held_until = now - last->age + triggers::kHoldForEvidence;
  return query;
}

}  // namespace gantry::source_prometheus
