#include "survey/workloads.h"

#include <algorithm>
#include <cmath>

#include "base/list_text.h"
#include "survey/workload_join.h"

namespace gantry::survey {
namespace {

constexpr std::int64_t kAppliedMsMin = 300'000;  // of history since an object's creation, for a result

// The batches that have the group, with the most of the trigger's topics.
std::vector<const Batch*> batches_with(const GroupTrigger& trigger, const Plan& plan) {
  std::map<std::ptrdiff_t, std::vector<const Batch*>> by_topics;
  for (const Batch& batch : plan.batches) {
    const auto found = batch.groups.find(trigger.group);
    if (found == batch.groups.end() || batch.scope.exporter->is_kafka != trigger.is_kafka) continue;
    const auto shared =
        std::ranges::count_if(trigger.topics, [&](const std::string& topic) { return found->second.contains(topic); });
    if (shared > 0 || trigger.topics.empty()) by_topics[shared].push_back(&batch);
  }
  return by_topics.empty() ? std::vector<const Batch*>() : by_topics.rbegin()->second;
}

}  // namespace

Names groups_of(const std::vector<ManifestWorkload>& workloads) {
  Names groups;
  for (const ManifestWorkload& workload : workloads) {
    for (const GroupTrigger& trigger : workload.triggers) groups.insert(trigger.group);
  }
  return groups;
}

WorkloadSurvey::WorkloadSurvey(std::vector<ManifestWorkload> workloads, const Assumptions& assumptions, Plan& plan)
    : workloads_(std::move(workloads)),
      assumptions_(assumptions),
      expected_parts_(workloads_.size()),
      parts_(workloads_.size()),
      results_(workloads_.size()) {
  for (std::size_t i = 0; i < workloads_.size(); ++i) {
    ManifestWorkload& workload = workloads_[i];
    WorkloadResult& result = results_[i];
    if (workload.creation && workload.creation->at_ms > plan.grid.end_ms() - kAppliedMsMin) {
      workload.creation.reset();
      result.notes.emplace_back("Prometheus has too little history since its creation, so this is a prediction.");
    }
    result.namespace_name = workload.namespace_name;
    result.name = workload.name;
    result.cores = workload.cores;
    result.creation = workload.creation;
    result.reason = workload.reason;
    for (const GroupTrigger& trigger : workload.triggers) result.groups.insert(trigger.group);
    if (!result.reason.empty()) continue;
    if (const auto matched = match(i, plan); !matched) result.reason = matched.error().message;
  }
  leave_out_shared_groups();
  for (Batch& batch : plan.batches)
    std::erase_if(batch.groups, [&](const auto& group) { return !uses_.contains({batch.cluster, group.first}); });
  std::erase_if(plan.batches, [](const Batch& batch) { return batch.groups.empty(); });
}

Result<void> WorkloadSurvey::match(std::size_t workload, const Plan& plan) {
  const std::vector<GroupTrigger>& triggers = workloads_[workload].triggers;
  decltype(uses_) uses;
  for (std::size_t i = 0; i < triggers.size(); ++i) {
    const GroupTrigger& trigger = triggers[i];
    const std::vector<const Batch*> batches = batches_with(trigger, plan);
    if (batches.empty())
      return fail(Errc::not_found, "Prometheus has no offsets of group {} in its topics", trigger.group);
    if (batches.size() > 1) {
      std::vector<std::string> selectors;
      std::ranges::transform(batches, std::back_inserter(selectors),
                             [](const Batch* one) { return selector_option(*one); });
      return fail(Errc::not_found, "{} clusters have group {}; choose one with {}", batches.size(), trigger.group,
                  fmt::join(selectors, " or "));
    }
    const ClusterAndGroup key{batches.front()->cluster, trigger.group};
    if (const auto used = uses.find(key);
        used != uses.end() && triggers[used->second.second].servers != trigger.servers)
      return fail(Errc::not_found, "it reads group {} in several clusters, and only one was found", trigger.group);
    uses.emplace(key, std::pair(workload, i));
  }
  expected_parts_[workload] = uses.size();
  uses_.merge(uses);
  return {};
}

// The history cannot say which members were whose, and each workload would be given all of them.
void WorkloadSurvey::leave_out_shared_groups() {
  std::map<ClusterAndGroup, std::set<std::size_t>> users;
  for (const auto& [key, use] : uses_) users[key].insert(use.first);
  for (const auto& [key, workloads] : users) {
    if (workloads.size() == 1) continue;
    for (const std::size_t workload : workloads)
      results_[workload].reason = fmt::format("several objects match group {}; survey them one by one", key.second);
  }
  std::erase_if(uses_, [&](const auto& use) { return !results_[use.second.first].reason.empty(); });
}

std::vector<WorkloadSurvey::Part> WorkloadSurvey::predict(const GroupHistory& history) const {
  std::vector<Part> parts;
  for (auto [use, end] = uses_.equal_range({history.cluster, history.group}); use != end; ++use) {
    const ManifestWorkload& workload = workloads_[use->second.first];
    const GroupTrigger& trigger = workload.triggers[use->second.second];
    GroupHistory own = workload.creation ? history_since(history, workload.creation->at_ms) : history;
    own.required_topics = trigger.topics;
    const auto find_pods = workload.why_unpredictable.empty() ? predict_pods : recorded_pods;
    parts.push_back({use->second.first, find_pods(own, assumptions_, trigger.policy)});
  }
  return parts;
}

void WorkloadSurvey::add(Part part) {
  std::vector<Prediction>& parts = parts_[part.workload];
  parts.push_back(std::move(part.prediction));
  if (parts.size() < expected_parts_[part.workload]) return;
  // The order in which threads finish must not decide which reason is shown.
  std::ranges::sort(parts, {}, [](const Prediction& one) { return std::tie(one.result.group, one.result.cluster); });
  join_groups(std::exchange(parts, {}), workloads_[part.workload], results_[part.workload]);
}

}  // namespace gantry::survey
