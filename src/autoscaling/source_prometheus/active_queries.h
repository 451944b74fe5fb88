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

  // An idle query is forgotten soon, because another replica of the scaler may have seen it become active.
  static constexpr std::chrono::minutes kIdleKeptFor{5};
  // A server that returns from an outage has no recent samples, so a hold lasts at least this much longer.
  static constexpr std::chrono::minutes kAfterOutage{5};

  // The last value in the server's history.
  struct Sample {
    double value = 0;
    std::chrono::milliseconds age{};
  };

  // Identifies what a trigger reads. An edit of its threshold during an outage must not end the hold.
  static std::size_t key_of(std::string_view object_namespace, const Options& options);

  // Notes a result, and returns whether it is empty and must keep the workload's size. That ends an hour after the last
  // value. `find_scale` may be empty, and is called only for such a result.
  bool holds(std::size_t key, const Options& options, const Result<std::optional<double>>& result,
             const std::function<triggers::Scale()>& find_scale, TimePoint now);

  // Whether the answer of `holds` depends on a value from before this scaler read the query, as after a restart.
  bool needs_history(std::size_t key, const Options& options, const Result<std::optional<double>>& result,
                     const std::function<triggers::Scale()>& find_scale, TimePoint now) const;

  // Notes the server's history, unless a reading has been noted meanwhile. After an error, the query counts as active,
  // and its history is needed again.
  void note_history(std::size_t key, const Options& options, const Result<std::optional<Sample>>& last, TimePoint now);

 private:
  struct Query {
    TimePoint read_at;
    std::optional<TimePoint> held_until{};  // set if the last value was active
    bool lacks_history = false;

    bool is_forgotten(TimePoint now) const { return now - read_at > kIdleKeptFor && !(now < held_until); }
  };

  bool knows(std::size_t key, TimePoint now) const;
  Query& note(std::size_t key, const Options& options, std::optional<Sample> last, TimePoint now);

  std::unordered_map<std::size_t, Query> queries_;
};

}  // namespace gantry::source_prometheus
