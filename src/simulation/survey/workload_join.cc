#include "survey/workload_join.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <ranges>

#include "base/list_text.h"

namespace gantry::survey {
namespace {

constexpr double kCoveredShareMin = 0.5;   // of its best covered group's time, for all groups together
constexpr double kRolloutShareMax = 0.05;  // of the time, in which rolling updates may add pods

// The value of the step that has this time.
double value_at(const Values& values, const Grid& grid, std::int64_t at_ms) {
  const auto step = static_cast<std::size_t>((at_ms - grid.start_ms) / grid.step_ms);
  return at_ms < grid.start_ms || step >= values.size() ? std::numeric_limits<double>::quiet_NaN() : values[step];
}

// In each step, the largest of the groups' values. It is unknown if any of them is.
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

double known_steps(const Values& sizes) {
  return static_cast<double>(std::ranges::count_if(sizes, [](double size) { return !std::isnan(size); }));
}

// Whether the workload had more pods than this for longer than rolling updates explain.
bool often_exceeds(const Values& sizes, double pods) {
  const auto steps = std::ranges::count_if(sizes, [&](double size) { return size > pods; });
  return static_cast<double>(steps) > kRolloutShareMax * known_steps(sizes);
}

class GroupJoin {
 public:
  GroupJoin(std::vector<Prediction> parts, const ManifestWorkload& workload, WorkloadResult& result)
      : parts_(std::move(parts)), workload_(workload), spec_(workload.triggers.front().policy.spec), result_(result) {}

  void run() {
    leave_out_idle_groups();
    if (const auto recorded = join_records(); !recorded) {
      result_.reason = recorded.error().message;
      return;
    }
    if (const auto predicted = join_predictions(); !predicted) result_.reason = predicted.error().message;
    result_.set_sizes(sizes_);
    note_limits();
    if (result_.creation) choose_earlier_size();
    add_notes_of_groups();
  }

 private:
  std::unexpected<Error> failure_of(const GroupResult& group) const {
    if (group.group == workload_.name) return fail(Errc::not_found, "{}", group.reason);
    return fail(Errc::not_found, "group {}: {}", group.group, group.reason);
  }

  void leave_out_idle_groups() {
    const auto is_idle = [](const Prediction& part) { return part.result.is_idle; };
    if (std::ranges::all_of(parts_, is_idle)) return;
    Names idle;
    for (const Prediction& part : parts_ | std::views::filter(is_idle)) idle.insert(part.result.group);
    if (idle.empty()) return;
    result_.notes.push_back(fmt::format("The offsets of {} never moved, which adds no pods.", list_text(idle)));
    std::erase_if(parts_, is_idle);
  }

  // The workload is as late as its latest group.
  Result<void> join_records() {
    const GroupResult* latest = &parts_.front().result;
    double longest_hours = 0;
    result_.grid = latest->grid;
    for (const Prediction& part : parts_) {
      const GroupResult& group = part.result;
      if (!group.real) return failure_of(group);
      if (group.grid.step_ms < result_.grid.step_ms) result_.grid = group.grid;
      if (group.real->late_share > latest->real->late_share) latest = &group;
      longest_hours = std::max(longest_hours, group.covered_hours);
    }
    sizes_.real = largest(parts_, &Sizes::real, result_.grid);
    sizes_.late = largest(parts_, &Sizes::late, result_.grid);
    if (known_steps(sizes_.real) * result_.grid.step_s() / 3'600 < kCoveredShareMin * longest_hours)
      return fail(Errc::not_found, "the histories of its groups overlap too little");
    // Its minimum kept pods running, so the exporter cannot see their members.
    if (latest->is_idle && sum_of(sizes_.real) == 0 && spec_.min_replica_count > 0) return failure_of(*latest);
    result_.real = latest->real;
    result_.target_s = latest->target_s;
    result_.is_stuck = std::ranges::any_of(parts_, [](const Prediction& part) { return part.result.is_stuck; });
    return {};
  }

  Result<void> join_predictions() {
    if (!workload_.why_unpredictable.empty()) return fail(Errc::not_found, "{}", workload_.why_unpredictable);
    for (const Prediction& part : parts_) {
      if (!part.result.predicted) return failure_of(part.result);
    }
    Usage predicted;
    bool misses_target = false, may_be_late = false, needs_more = false;
    for (const Prediction& part : parts_) {
      const GroupResult& group = part.result;
      predicted.late_share = std::max(predicted.late_share, group.predicted->late_share);
      result_.is_lower_bound |= group.is_lower_bound;
      misses_target |= group.misses_target();
      may_be_late |= group.may_be_late;
      needs_more |= !group.is_lower_bound && group.saved_hours() < 0;
    }
    sizes_.predicted = largest(parts_, &Sizes::predicted, result_.grid);
    // As for one group, rates that are only lower bounds cannot show that it needs more than it has.
    Values unchanged = within_limits(sizes_.real, spec_);
    if (result_.is_lower_bound && !needs_more && sum_of(sizes_.predicted) > sum_of(unchanged))
      sizes_.predicted = std::move(unchanged);
    result_.predicted = predicted;
    result_.may_be_late = may_be_late && !misses_target;
    return {};
  }

  void note_limits() {
    result_.is_pinned = spec_.min_replica_count > 1 && !often_exceeds(sizes_.real, spec_.min_replica_count);
    if (result_.is_pinned) {
      result_.notes.push_back(fmt::format(
          "Its minReplicaCount of {} pins its size. Lower the minimum, unless its pods also serve requests.",
          spec_.min_replica_count));
    }
    if (!result_.creation || !result_.was_late()) return;
    double late_at_maximum = 0;
    for (const auto [pods, late] : std::views::zip(sizes_.real, sizes_.late))
      late_at_maximum += pods >= spec_.max_replica_count ? late : 0;
    if (2 * late_at_maximum > sum_of(sizes_.late)) {
      result_.notes.push_back(
          fmt::format("It was at its maxReplicaCount of {} while its messages were late.", spec_.max_replica_count));
    }
  }

  // Empty if the size at the object's creation is a fair measure.
  std::string why_no_saving() const {
    const Creation& creation = *result_.creation;
    if (creation.took_over_hpa) return "it had an HPA before, whose sizes are unknown";
    if (!creation.replicas) return "KEDA has not recorded its size when the object was created";
    // A chart without spec.replicas starts with one pod, which says nothing of the size that it would have had.
    if (*creation.replicas <= 1) return "it had at most one pod when the object was created";
    if (often_exceeds(sizes_.real, std::max(spec_.max_replica_count, *creation.replicas)))
      return "it had more members than its maxReplicaCount allows, as when the trigger lacks consumersPerReplica";
    return {};
  }

  void choose_earlier_size() {
    result_.no_saving_reason = why_no_saving();
    if (result_.no_saving_reason.empty()) {
      result_.earlier_pod_hours = *result_.creation->replicas * result_.covered_hours;
    } else {
      result_.notes.push_back(fmt::format("No saving is given, because {}.", result_.no_saving_reason));
    }
  }

  // Doubts about a prediction would only distract from what really happened.
  void add_notes_of_groups() {
    Names notes;
    for (const Prediction& part : parts_) {
      for (const std::string& note : result_.creation || !result_.predicted ? part.history_notes : part.result.notes)
        notes.insert(result_.groups.size() > 1 ? fmt::format("Group {}: {}", part.result.group, note) : note);
    }
    result_.notes.append_range(notes);
  }

  std::vector<Prediction> parts_;
  const ManifestWorkload& workload_;
  const scaling::ScaledObjectSpec& spec_;
  WorkloadResult& result_;
  Sizes sizes_;
};

}  // namespace

void join_groups(std::vector<Prediction> parts, const ManifestWorkload& workload, WorkloadResult& result) {
  GroupJoin(std::move(parts), workload, result).run();
}

}  // namespace gantry::survey
