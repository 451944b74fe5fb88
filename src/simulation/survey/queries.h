// The PromQL that reads the series of the known exporters.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "base/error.h"
#include "survey/exporters.h"

namespace gantry::survey {

using Labels = std::map<std::string, std::string, std::less<>>;
using Names = std::set<std::string>;
using Matchers = std::map<std::string, Names>;  // the allowed values of each label; "" allows its absence
using Values = std::vector<double>;             // one for each point of a grid; NaN is unknown

struct Grid {
  std::int64_t start_ms = 0;  // Unix time
  std::int64_t step_ms = 1;
  std::size_t points = 0;

  std::int64_t time_ms(std::size_t point) const { return start_ms + static_cast<std::int64_t>(point) * step_ms; }
  double step_s() const { return static_cast<double>(step_ms) / 1'000; }
  std::size_t steps_in(double seconds) const { return static_cast<std::size_t>(seconds / step_s()); }
  std::int64_t end_ms() const { return time_ms(points - 1); }
  Grid coarse(std::size_t steps) const;  // about that many steps, with the same end
};

struct Query {
  std::string text;
  Grid grid;
  std::size_t series_read = 1;      // about how many the server must load
  std::size_t series_returned = 1;  // the same for the response
  bool accepts_partial = false;     // Otherwise a response that the server marks as partial is an error.
};

using Matrix = std::map<Labels, Values>;
using RunQuery = std::function<Result<Matrix>(const Query&)>;

// The part of an exporter's series that a query reads.
struct Scope {
  const Exporter* exporter = nullptr;
  std::string selector;  // the user's matchers, without braces
  Matchers cluster{};
  std::string cluster_label{};      // the user's
  bool has_exported_group = false;  // The scrape job has a label with the name of the exporter's group label.

  std::string group_label() const;

  // Each of these counts a series once, however many exporters serve it.
  std::string committed(const Names& groups, const Grid& grid) const;  // by group and topic
  std::string lag(const Names& groups, const Grid& grid) const;        // by group and topic; empty if there is none
  std::string members(const Names& groups, const Grid& grid) const;    // by group; the most within each step
  std::string produced(const Names& topics, const Grid& grid) const;   // by topic
  // By group and topic, for a scope of one part: its offset, or its lag if the exporter has `part_lag`.
  std::string part_progress(const Names& groups, const Grid& grid) const;
  // One series, in messages a second. It has no value for a part around a backward step of its offset.
  std::string arrival_rate(const Names& topics, const Grid& grid) const;

  // The rest is for coarse grids, whose points can all fall between two of an exporter's collections.
  std::string queues() const;                               // by topic
  std::string produced_by_part(const Names& topics) const;  // by topic and part
  // These keep the labels that tell exporters apart.
  std::string committed_by_source() const;
  std::string produced_by_source(const Names& topics) const;
  // By group: 1 while two series of one partition's commit disagree, and otherwise 0.
  std::string disagreeing_commits() const;
  std::string disagreeing_end_offsets(const Names& topics) const;  // the same by topic
  // One series each, for the hour before each point: the most samples of an end offset, and the most changes.
  std::string hourly_samples() const;
  std::string hourly_changes() const;

  std::string presence() const;  // one series, with a value while the exporter records any group's members
  std::string presence(const Names& topics) const;  // the same for these topics' end offsets
};

std::string presence_of(const UnusableSource& source, const std::string& selector);

// Whether every version of Prometheus takes this name.
bool is_plain_label(std::string_view label);

// Removes the braces and spaces around the matchers that a user typed.
std::string bare_selector(std::string_view text);

std::string selector_text(const Matchers& matchers);  // as a user would type them

// The label's value, or "".
std::string label_of(const Labels& labels, std::string_view name);

}  // namespace gantry::survey
