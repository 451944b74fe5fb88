#include "survey/workloads.h"

#include <algorithm>
#include <cmath>
#include <limits>

#include "base/list_text.h"

namespace gantry::survey {
namespace {

constexpr double kCoveredShareMin = 0.5;  // of its best covered group's time, for all groups together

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

// The value of the step that has this time.
double value_at(const Values& values, const Grid& grid, std::int64_t at_ms) {
  const auto step = static_cast<std::size_t>((at_ms - grid.start_ms) / grid.step_ms);
  return at_ms < grid.start_ms || step >= values.size() ? std::numeric_limits<double>::quiet_NaN() : values[step];
}

// In each step, the largest of the groups' sizes. It is unknown if any of them is.
Values largest(const std::vector<Prediction>& parts, Values Sizes::* sizes, const Grid& grid) {
  Values most(grid.points - 1);
  for (const Prediction& part : parts) {
    for (std::size_t i = 0; i < most.size(); ++i) {
      const double size = value_at(part.sizes.*sizes, part.result.grid, grid.time_ms(i) + grid.step_ms / 2);
      if (std::isnan(size) || size > most[i]) most[i] = size;
    }
  }
  return most;
}

Result<void> join(const std::vector<Prediction>& parts, const scaling::ScaledObjectSpec& spec, WorkloadResult& result) {
  Usage real, predicted;
  Names notes;
  double longest_hours = 0;
  bool misses_target = false, may_be_late = false, needs_more = false;
  result.grid = parts.front().result.grid;
  for (const Prediction& part : parts) {
    const GroupResult& group = part.result;
    if (!group.predicted) return fail(Errc::not_found, "group {}: {}", group.group, group.reason);
    if (group.grid.step_ms < result.grid.step_ms) result.grid = group.grid;
    real.late_share = std::max(real.late_share, group.real->late_share);
    predicted.late_share = std::max(predicted.late_share, group.predicted->late_share);
    longest_hours = std::max(longest_hours, group.covered_hours);
    result.is_lower_bound |= group.is_lower_bound;
    misses_target |= group.misses_target();
    may_be_late |= group.may_be_late;
    needs_more |= !group.is_lower_bound && group.saved_hours() < 0;
    for (const std::string& note : group.notes)
      notes.insert(result.groups.size() > 1 ? fmt::format("Group {}: {}", group.group, note) : note);
  }
  Sizes sizes{largest(parts, &Sizes::real, result.grid), largest(parts, &Sizes::predicted, result.grid)};
  const auto covered = std::ranges::count_if(sizes.real, [](double size) { return !std::isnan(size); });
  if (static_cast<double>(covered) * result.grid.step_s() / 3'600 < kCoveredShareMin * longest_hours)
    return fail(Errc::not_found, "the histories of its groups overlap too little");
  // As for one group, rates that are only lower bounds cannot show that it needs more than it has.
  Values unchanged = within_limits(sizes.real, spec);
  if (result.is_lower_bound && !needs_more && sum_of(sizes.predicted) > sum_of(unchanged))
    sizes.predicted = std::move(unchanged);
  result.notes.insert(result.notes.end(), notes.begin(), notes.end());
  result.real = real;
  result.predicted = predicted;
  result.may_be_late = may_be_late && !misses_target;
  result.set_sizes(sizes);
  return {};
}

}  // namespace

WorkloadSurvey::WorkloadSurvey(std::vector<ManifestWorkload> workloads, const Assumptions& assumptions, Plan& plan)
    : workloads_(std::move(workloads)),
      assumptions_(assumptions),
      expected_parts_(workloads_.size()),
      parts_(workloads_.size()),
      results_(workloads_.size()) {
  for (std::size_t i = 0; i < workloads_.size(); ++i) {
    const ManifestWorkload& workload = workloads_[i];
    WorkloadResult& result = results_[i];
    result.namespace_name = workload.namespace_name;
    result.name = workload.name;
    result.cores = workload.cores;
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
  Names idle;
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
    if (batches.front()->is_idle) {
      idle.insert(trigger.group);
    } else {
      uses.emplace(key, std::pair(workload, i));
    }
  }
  if (uses.empty()) return fail(Errc::not_found, "{}", kNeverMoved);
  if (!idle.empty())
    results_[workload].notes.push_back(
        fmt::format("The offsets of {} never moved, which adds no pods.", list_text(idle)));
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
    const auto [workload, trigger] = use->second;
    parts.push_back({workload, predict_pods(history, assumptions_, workloads_[workload].triggers[trigger].policy)});
  }
  return parts;
}

void WorkloadSurvey::add(Part part) {
  std::vector<Prediction>& parts = parts_[part.workload];
  parts.push_back(std::move(part.prediction));
  if (parts.size() < expected_parts_[part.workload]) return;
  // The order in which threads finish must not decide which reason is shown.
  std::ranges::sort(parts, {}, [](const Prediction& one) { return std::tie(one.result.group, one.result.cluster); });
  WorkloadResult& result = results_[part.workload];
  const auto joined = join(parts, workloads_[part.workload].triggers.front().policy.spec, result);
  if (!joined) result.reason = joined.error().message;
  parts.clear();
}

}  // namespace gantry::survey
