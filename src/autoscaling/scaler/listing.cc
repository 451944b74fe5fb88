#include "scaler/listing.h"

#include <algorithm>
#include <limits>
#include <tuple>

#include "base/letter_case.h"

namespace gantry::scaler {
namespace {

bool matches(const ListRow& record, std::string_view lower_text) {
  if (contains_in_any_case(record.name, lower_text) || contains_in_any_case(record.id, lower_text)) return true;
  if (record.state == TriggerState::error && contains_in_any_case(record.error, lower_text)) return true;
  return contains_in_any_case(fmt::format("{}/{}", record.namespace_, record.name), lower_text);
}

constexpr std::pair<std::string_view, TriggerState> kStateWords[] = {{"error", TriggerState::error},
                                                                     {"active", TriggerState::active},
                                                                     {"idle", TriggerState::idle},
                                                                     {"not_asked", TriggerState::not_asked}};
constexpr std::pair<std::string_view, ListOrder> kOrderWords[] = {
    {"state", ListOrder::state}, {"name", ListOrder::name}, {"lag", ListOrder::lag}, {"asked", ListOrder::asked},
    {"wait", ListOrder::wait}};
constexpr std::pair<std::string_view, bool> kDirectionWords[] = {{"asc", false}, {"desc", true}};

constexpr std::pair<std::string_view, bool> kTruthWords[] = {{"true", true}, {"false", false}};

// Unknown before the largest: it may be anything, and somebody has to look.
double rank_of(const ListRow& row) { return row.lag.value_or(std::numeric_limits<double>::infinity()); }

// Where it says nothing, the order of the rows stands: namespace, name, trigger.
bool before(const ListRow& a, const ListRow& b, ListOrder order) {
  switch (order) {
    case ListOrder::state:
      if (a.late != b.late) return a.late;
      return a.late ? a.wait_ratio > b.wait_ratio : a.state < b.state;
    case ListOrder::lag: return rank_of(a) > rank_of(b);
    case ListOrder::asked: return a.asked_at_ms > b.asked_at_ms;
    case ListOrder::wait: return std::tie(a.wait_ratio, a.lag_seconds) > std::tie(b.wait_ratio, b.lag_seconds);
    case ListOrder::name: break;
  }
  return false;
}

void find_problems(const std::map<std::string_view, Problem>& by_error, Listing& listing) {
  for (const auto& [error, problem] : by_error) listing.problems.push_back(problem);
  std::ranges::stable_sort(listing.problems, std::greater(), &Problem::triggers);
  if (listing.problems.size() <= Listing::kProblemsMax) return;
  listing.problems_left_out = listing.problems.size() - Listing::kProblemsMax;
  listing.problems.resize(Listing::kProblemsMax);
}

}  // namespace

std::string_view to_string(TriggerState state) {
  for (const auto& [word, value] : kStateWords) {
    if (value == state) return word;
  }
  return {};
}

Result<ListQuery> parse_list_query(const http::Parameters& query) {
  ListQuery parsed;
  http::ListParameters parameters(query);
  parameters.search("q", parsed.text);
  parameters.word("state", kStateWords, parsed.state);
  parameters.word("sort", kOrderWords, parsed.order);
  parameters.word("order", kDirectionWords, parsed.reverse);
  parameters.number("offset", ScaledObjects::kTriggersMax, parsed.offset);
  parameters.number("limit", ListQuery::kLimitMax, parsed.limit);
  parameters.word("late", kTruthWords, parsed.only_late);
  if (auto read = parameters.end(); !read) return std::unexpected(read.error());
  return parsed;
}

std::optional<TriggerState> parse_state(std::string_view word) {
  for (const auto& [known, state] : kStateWords) {
    if (known == word) return state;
  }
  return std::nullopt;
}

ListRow row_of(const TriggerRecord& record, std::int64_t now_ms) {
  ListRow row{record.namespace_, record.name, record.id, record.last_error, state_of(record, now_ms)};
  row.late = is_late(record, now_ms);
  row.observed = record.observed;
  row.lag = record.measured_of(record.main_metric());
  if (const auto delay = record.delay(); delay && delay->wait_s) row.wait_ratio = *delay->wait_s / delay->target_s;
  row.lag_seconds = record.measured_of(triggers::kLagSecondsMetric);
  row.is_lower_bound = record.is_lower_bound();
  row.asked_at_ms = record.asked_at_ms;
  row.record = &record;
  return row;
}

std::vector<ListRow> distinct_rows(const std::vector<ListRow>& rows) {
  // Replicas that all read a trigger must not take turns, or its charts would flicker.
  constexpr std::int64_t kClearlyLaterMs = 10'000;
  std::map<std::tuple<std::string_view, std::string_view, std::string_view, bool>, const ListRow*> by_key;
  for (const ListRow& row : rows) {
    const ListRow*& kept = by_key[{row.namespace_, row.name, row.id, row.observed}];
    if (kept == nullptr || row.asked_at_ms - kClearlyLaterMs > kept->asked_at_ms) kept = &row;
  }
  std::vector<ListRow> distinct;
  distinct.reserve(by_key.size());
  for (const auto& [key, row] : by_key) distinct.push_back(*row);
  return distinct;
}

Listing list(std::vector<ListRow> rows, const ListQuery& query) {
  Listing listing;
  std::map<std::string_view, Problem> by_error;
  for (const ListRow& row : rows) {
    ++listing.counts[static_cast<std::size_t>(row.state)];
    listing.late += row.late ? 1 : 0;
    listing.below_activation += row.state == TriggerState::idle && (row.lag != 0 || row.is_lower_bound) ? 1 : 0;
    if (row.state != TriggerState::error) continue;
    Problem& problem = by_error[row.error];
    if (problem.triggers++ == 0) problem = {std::string(row.error), 1, row};
  }
  find_problems(by_error, listing);
  std::erase_if(rows, [&](const ListRow& row) {
    return (query.state && row.state != *query.state) || (query.only_late && !row.late) ||
           (!query.text.empty() && !matches(row, query.text));
  });
  listing.matched = rows.size();
  std::ranges::stable_sort(rows, [&](const ListRow& a, const ListRow& b) { return before(a, b, query.order); });
  if (query.reverse) std::ranges::reverse(rows);
  for (std::size_t i = query.offset; i < rows.size() && listing.shown.size() < query.limit; ++i)
    listing.shown.push_back(rows[i]);
  return listing;
}

}  // namespace gantry::scaler
