// The results of a survey in words, as a table and as JSON.
#pragma once

#include <boost/json/object.hpp>
#include <limits>

#include "survey/estimate.h"
#include "survey/wording.h"

namespace gantry::survey {

// It has either groups, in members, or workloads, in pods.
struct Survey {
  std::string origin;  // "Prometheus at HOST:PORT"
  Grid grid;
  Assumptions assumptions;
  std::vector<GroupResult> groups{};
  std::vector<std::string> warnings{};
  std::vector<WorkloadResult> workloads{};
};

// The words in which the two kinds of survey differ.
struct Terms {
  std::string_view subject;  // "group"
  std::string_view place;    // "cluster"
  std::string_view replica;  // "member"
  std::string_view policy;   // "a delay target"
  std::string_view extra;    // the heading of the last column
};

// A group or a workload of a survey, to which it refers.
struct Row {
  const Estimate* estimate = nullptr;
  std::string name;
  std::string place;
  std::string detail;  // a group's next command, or a workload's groups
  double extra = 0;
  std::string extra_text;
  std::optional<double> cores{};            // that one pod requests
  const WorkloadResult* applied = nullptr;  // the same as `estimate`, if that is an applied ScaledObject
};

// Over the rows that meet their target, unless a member says otherwise.
struct Total {
  std::int64_t rows = 0;
  double replica_hours = 0;
  double predicted_replica_hours = 0;
  std::optional<double> core_hours{};  // if all have a CPU request
  double predicted_core_hours = 0;
  bool is_lower_bound = false;
  std::int64_t missing_target = 0;  // these two count other rows
  std::int64_t maybe_late = 0;

  double saved_hours() const { return replica_hours - predicted_replica_hours; }
};

// Applied workloads come first, by their verdict. Of the others, the largest saving comes first, and those without a
// prediction last.
void rank(Survey& survey);

Terms terms_of(const Survey& survey);
std::vector<Row> rows_of(const Survey& survey);
std::vector<Row> predicted_rows(const Survey& survey);  // those that are not applied
Total total_of(const std::vector<Row>& rows);

std::string subject_text(const Survey& survey);  // "7 groups"
std::string headline(const Survey& survey);      // of the predicted rows
std::string period_text(const Grid& grid);
std::vector<std::string> basis_sentences(const Survey& survey);  // what the figures rest on

std::string saving_text(const Estimate& estimate);          // "41 %", "at least 41 %", "12 % more"
std::string predicted_late_text(const Estimate& estimate);  // "0.3 %", "unknown"

// A heading row, and each predicted row that has recorded figures.
std::vector<std::vector<std::string>> survey_rows(const Survey& survey);

inline constexpr std::size_t kAllNames = std::numeric_limits<std::size_t>::max();

// Headings, each with a line for every reason why rows lack figures. A line names up to `names_max` rows.
std::vector<std::pair<std::string, std::vector<std::string>>> reason_sections(const Survey& survey,
                                                                              std::size_t names_max);

// What follows the table: the rows without a prediction, the notes, the basis and the next commands.
std::vector<std::string> closing_lines(const Survey& survey);

boost::json::object survey_json(const Survey& survey);

}  // namespace gantry::survey
