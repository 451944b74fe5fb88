// What applied ScaledObjects really saved, and how late their messages were. Nothing here depends on a prediction.
#pragma once

#include <boost/json/object.hpp>

#include "survey/estimate.h"
#include "survey/wording.h"

namespace gantry::survey {

// In the order of the report, which begins with the workloads that need attention.
enum class Verdict : std::uint8_t { missed_target, cost_more, saved, met_target, unknown };

Verdict verdict_of(const WorkloadResult& applied);

// Whether it met its target, and has an earlier size to compare with.
bool is_in_real_total(const WorkloadResult& workload);

using AppliedWorkloads = std::vector<const WorkloadResult*>;

// Those of `workloads` that are applied, in the same order.
AppliedWorkloads applied_among(const std::vector<WorkloadResult>& workloads);

struct RealTotal {
  // These are over the workloads for which is_in_real_total() holds.
  std::int64_t workloads = 0;
  double earlier_pod_hours = 0;
  double pod_hours = 0;
  std::optional<double> saved_core_hours{};  // if all have a CPU request

  // These count all applied workloads.
  std::int64_t with_figures = 0;
  std::int64_t missed_target = 0;
  std::int64_t cost_more = 0;  // also if they missed the target

  double saved_hours() const { return earlier_pod_hours - pod_hours; }
  double saving_share() const { return workloads > 0 ? saved_hours() / earlier_pod_hours : 0; }
};

RealTotal real_total_of(const AppliedWorkloads& applied);

std::string real_headline(const AppliedWorkloads& applied);
std::string real_omissions(const AppliedWorkloads& applied);  // what the headline leaves out; may be empty
std::vector<std::string> real_basis_sentences();              // what the figures rest on

// The workload must have recorded figures. The total has the same columns.
std::vector<Cell> real_cells(const WorkloadResult& applied);
std::vector<Cell> real_total_cells(const RealTotal& total);

// A heading row, one row for each workload with figures, and the total.
std::vector<std::vector<std::string>> real_table(const AppliedWorkloads& applied);

// Each is null if nothing is applied.
boost::json::value real_json(const WorkloadResult& workload);
boost::json::value real_total_json(const AppliedWorkloads& applied);

}  // namespace gantry::survey
