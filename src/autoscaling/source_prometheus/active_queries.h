// Remembers which queries last had an active value, so that a lost scrape target does not stop a busy workload. Pure.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <optional>
#include <string_view>
#include <unordered_map>

#include "base/error.h"
#include "source_prometheus/options.h"
#include "triggers/scale.h"

namespace gantry::source_prometheus {

// It outlives the triggers, because the scaler binds a trigger again for each request.
class ActiveQueries {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  // A query that nobody reads for this long is forgotten, which also bounds the memory.
  static constexpr std::chrono::hours kKeptFor{1};

  // Identifies what a trigger reads. An edit of its threshold during an outage must not end the hold.
  static std::size_t key_of(std::string_view object_namespace, const Options& options);

  // Notes a result, and returns whether it is empty and must keep the workload's size. `find_scale` may be empty, and is
  // called only for such a result.
  bool holds(std::size_t key, const Options& options, const Result<std::optional<double>>& result,
             const std::function<triggers::Scale()>& find_scale, TimePoint now);

 private:
  std::unordered_map<std::size_t, TimePoint> last_read_;
};

}  // namespace gantry::source_prometheus
