#include "source_prometheus/active_queries.h"

#include <boost/container_hash/hash.hpp>
#include <cmath>

#include "base/sweep.h"

namespace gantry::source_prometheus {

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
  const auto is_forgotten = [now](TimePoint read_at) { return now - read_at > kKeptFor; };
  if (result && *result) {
    if (std::isfinite(**result) && **result > options.activation_threshold) {
      sweep_before_insert(last_read_, key, is_forgotten);
      last_read_[key] = now;
    } else {
      last_read_.erase(key);
    }
    return false;
  }
  const auto active = last_read_.find(key);
  if (active == last_read_.end() || is_forgotten(active->second)) return false;
  if (result && find_scale) {
    // No value stops a job or an empty workload, so an error would only raise an alert.
    const triggers::Scale scale = find_scale();
    if (scale.kind == triggers::Scale::Kind::jobs || scale.replicas == 0) return false;
  }
  active->second = now;  // Also for a failed query: a server that returns from an outage has no recent samples.
  return result.has_value();
}

}  // namespace gantry::source_prometheus
