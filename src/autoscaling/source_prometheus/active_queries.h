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
  // An idle one is forgotten sooner, because another replica of the scaler may have seen it become active.
  static constexpr std::chrono::minutes kIdleKeptFor{5};

  // Identifies what a trigger reads. An edit of its threshold during an outage must not end the hold.
  static std::size_t key_of(std::string_view object_namespace, const Options& options);

  // Notes a result, and returns whether it is empty and must keep the workload's size. `find_scale` may be empty, and is
  // called only for such a result.
  bool holds(std::size_t key, const Options& options, const Result<std::optional<double>>& result,
             const std::function<triggers::Scale()>& find_scale, TimePoint now);

  // Whether the answer of `holds` depends on a value from before this scaler read the query, as after a restart.
  bool needs_history(std::size_t key, const Options& options, const Result<std::optional<double>>& result,
                     const std::function<triggers::Scale()>& find_scale, TimePoint now) const;

  // Notes the last value in the server's history, unless a reading has been noted meanwhile.
  void note_history(std::size_t key, const Options& options, std::optional<double> last, TimePoint now);

 private:
  struct Query {
    TimePoint read_at;
    bool is_active = false;

    bool is_forgotten(TimePoint now) const { return now - read_at > (is_active ? kKeptFor : kIdleKeptFor); }
  };

  bool knows(std::size_t key, TimePoint now) const;
  void note(std::size_t key, const Options& options, std::optional<double> value, TimePoint now);

  std::unordered_map<std::size_t, Query> queries_;
};

}  // namespace gantry::source_prometheus
