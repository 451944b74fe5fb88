// Predicts the pods of ScaledObjects: finds each trigger's group in a plan, and joins the groups' predictions.
#pragma once

#include "survey/plan.h"
#include "survey/prediction.h"

namespace gantry::survey {

struct GroupTrigger {
  bool is_kafka = false;
  std::string group;
  Names topics;              // empty: all of the group's
  std::string servers;       // equal for the triggers of one cluster
  simulator::Policy policy;  // the object's, with only this trigger
};

struct ManifestWorkload {
  std::string namespace_name;
  std::string name;
  std::optional<double> cores{};  // that one pod requests
  std::vector<GroupTrigger> triggers{};
  std::optional<Creation> creation{};  // empty: the object is not applied
  std::string reason{};                // why the history cannot show its pods
  std::string why_unpredictable{};     // why it gets only recorded figures
};

Names groups_of(const std::vector<ManifestWorkload>& workloads);

// Only predict() may be called from several threads. It keeps a workload's series until its last group is added.
class WorkloadSurvey {
 public:
  // A group's prediction under one trigger.
  struct Part {
    std::size_t workload = 0;
    Prediction prediction;
  };

  // Removes the groups that no workload needs from the plan.
  WorkloadSurvey(std::vector<ManifestWorkload> workloads, const Assumptions& assumptions, Plan& plan);

  std::vector<Part> predict(const GroupHistory& history) const;
  void add(Part part);
  std::vector<WorkloadResult> take_results() { return std::move(results_); }  // after the last add()

 private:
  using ClusterAndGroup = std::pair<std::string, std::string>;

  Result<void> match(std::size_t workload, const Plan& plan);
  void leave_out_shared_groups();

  std::vector<ManifestWorkload> workloads_;
  Assumptions assumptions_;
  std::multimap<ClusterAndGroup, std::pair<std::size_t, std::size_t>> uses_;  // a workload and its trigger
  std::vector<std::size_t> expected_parts_;                                   // these three for each workload
  std::vector<std::vector<Prediction>> parts_;
  std::vector<WorkloadResult> results_;
};

}  // namespace gantry::survey
