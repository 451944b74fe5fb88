// Which triggers the page shows: searched, filtered, sorted, and only so many at once, so that a page over thousands of
// ScaledObjects costs the scaler and the browser little. Pure.
#pragma once

#include <array>
#include <boost/json/object.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "http/list_parameters.h"
#include "scaler/scaled_objects.h"

namespace gantry::scaler {

inline constexpr std::array kTriggerStates{TriggerState::error, TriggerState::active, TriggerState::idle,
                                           TriggerState::not_asked};
std::string_view to_string(TriggerState state);  // "error", "active", "idle", "not_asked"

enum class ListOrder { state, name, lag, asked, wait };

struct ListQuery {
  static constexpr std::size_t kLimitMax = 500;

  std::string text;  // in namespace/name, topics or group, in any case; empty: all
  std::optional<TriggerState> state;
  bool only_late = false;
  // state: late ones first, then errors; wait: the largest part of its target first;
  ListOrder order = ListOrder::state;  // lag: the largest first, unknown before; asked: the latest first
  bool reverse = false;
  std::size_t offset = 0;
  std::size_t limit = 100;
};

// Of a URL: q, state, sort, order (asc or desc), offset, limit, late. Errors: invalid_argument, with what is allowed.
Result<ListQuery> parse_list_query(const http::Parameters& query);

// What a listing needs of a trigger. It refers to this replica's record, or to another replica's JSON.
struct ListRow {
  std::string_view namespace_, name, id, error;
  TriggerState state = TriggerState::not_asked;
  bool late = false;
  bool observed = false;
  std::optional<double> lag{};         // as measured
  std::optional<double> wait_ratio{};  // the wait divided by the delay target
  std::int64_t asked_at_ms = 0;
  const TriggerRecord* record = nullptr;
  const boost::json::object* json = nullptr;
  std::optional<double> lag_seconds{};  // as measured; the wait of a trigger without a delay target
  bool is_lower_bound = false;          // More than `lag` may wait.
};

ListRow row_of(const TriggerRecord& record, std::int64_t now_ms);
std::optional<TriggerState> parse_state(std::string_view word);

// Keeps one row for each trigger: the earliest in `rows`, unless another was polled clearly later.
std::vector<ListRow> distinct_rows(const std::vector<ListRow>& rows);

// Triggers that fail for the same reason.
struct Problem {
  std::string error;
  std::size_t triggers = 0;
  ListRow first;
};

struct Listing {
  static constexpr std::size_t kProblemsMax = 4;

  std::array<std::size_t, kTriggerStates.size()> counts{};  // of all triggers, by state
  std::size_t late = 0;
  std::size_t below_activation = 0;  // Idle triggers whose value is not known to be zero.
  std::vector<Problem> problems;                            // of all, the most frequent first
  std::size_t problems_left_out = 0;
  std::size_t matched = 0;                  // triggers that text and state choose
  std::vector<ListRow> shown;               // of these, from offset, up to limit
};

Listing list(std::vector<ListRow> rows, const ListQuery& query);

}  // namespace gantry::scaler
