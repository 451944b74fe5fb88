// The results of a survey in words, as a table and as JSON.
#pragma once

#include <boost/json/object.hpp>

#include "survey/prediction.h"

namespace gantry::survey {

struct Survey {
  std::string origin;  // "Prometheus at HOST:PORT"
  Grid grid;
  Assumptions assumptions;
  std::vector<GroupResult> groups{};
  std::vector<std::string> warnings{};
};

// Over the groups that have a prediction.
struct Total {
  std::int64_t groups = 0;
  double replica_hours = 0;
  double predicted_replica_hours = 0;
  bool is_lower_bound = false;

  double saved_hours() const { return replica_hours - predicted_replica_hours; }
};

// The largest saving comes first, and groups without a prediction last.
void rank(std::vector<GroupResult>& groups);

Total total_of(const Survey& survey);

std::string headline(const Survey& survey);
std::string period_text(const Grid& grid);
std::vector<std::string> basis_sentences(const Survey& survey);  // what the predictions rest on

std::string hours_text(double hours);               // "1,344", "2.5"
std::string percent_text(double share);             // "12 %", "0.3 %"
std::string saving_text(const GroupResult& group);  // "41 %", "at least 41 %", "12 % more"
std::string rate_text(const ProvenRate& rate);      // "250", "at least 250"

// It has placeholders for the brokers and the workload. It never sets a capacity, which is an upper bound for a pod.
std::string init_command(const GroupResult& group, const Assumptions& assumptions);

// A heading row, and one row for each group with a prediction.
std::vector<std::vector<std::string>> survey_rows(const Survey& survey);

// What follows the table: the groups without a prediction, the notes, the basis and the next commands.
std::vector<std::string> closing_lines(const Survey& survey);

boost::json::object survey_json(const Survey& survey);

}  // namespace gantry::survey
