#include "source_prometheus/active_queries.h"

#include <boost/container_hash/hash.hpp>
#include <cmath>

#include "base/sweep.h"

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
    note(key, options, *result, now);
    return false;
  }
  if (!knows(key, now)) return false;
  Query& query = queries_.at(key);
  if (query.is_active && result && !has_size_to_keep(find_scale)) return false;
  query.read_at = now;  // Also for a failed query: a server that returns from an outage has no recent samples.
  return query.is_active && result.has_value();
}

bool ActiveQueries::needs_history(std::size_t key, const Options& options, const Result<std::optional<double>>& result,
                                  const std::function<triggers::Scale()>& find_scale, TimePoint now) const {
  return options.holds_after_activity && result && !*result && !knows(key, now) && has_size_to_keep(find_scale);
}

void ActiveQueries::note_history(std::size_t key, const Options& options, std::optional<double> last, TimePoint now) {
  if (!knows(key, now)) note(key, options, last, now);
}

bool ActiveQueries::knows(std::size_t key, TimePoint now) const {
  const auto found = queries_.find(key);
  return found != queries_.end() && !found->second.is_forgotten(now);
}

void ActiveQueries::note(std::size_t key, const Options& options, std::optional<double> value, TimePoint now) {
  sweep_before_insert(queries_, key, [now](const Query& query) { return query.is_forgotten(now); });
  queries_[key] = {now, value && std::isfinite(*value) && *value > options.activation_threshold};
}

}  // namespace gantry::source_prometheus
