#include "survey/prediction.h"

#include <algorithm>
#include <cmath>

#include "base/list_text.h"
#include "base/words.h"
#include "simulator/report.h"
#include "survey/thinning.h"

namespace gantry::survey {
namespace {

constexpr double kCoveredSecondsMin = 1'800;
constexpr double kMemberlessShareMax = 0.05;  // of the consumed messages
constexpr double kSkippedFactor = 1.5;        // Offsets that advance this much faster than proven show no work.
constexpr double kMajorTopicShare = 0.1;
constexpr double kSavingShareMin = 0.01;
constexpr std::int32_t kDefaultReplicasMax = 100;  // as in `gantry init`
constexpr std::int32_t kModelledQueuesMax = 10'000;
constexpr double kLagThresholdMin = 10;
constexpr std::int64_t kCommitIntervalMs = 5'000;

// What `gantry init` writes for a group whose capacity it could not measure.
simulator::Policy delay_target(const GroupResult& group, std::int32_t replicas_max, double target_s) {
  const double threshold = std::max(kLagThresholdMin, std::round(group.rate.per_member * target_s / 2));
  simulator::Policy policy;
  policy.spec.min_replica_count = 1;
  policy.spec.max_replica_count = replicas_max;
  policy.spec.has_behavior = false;
  policy.spec.triggers.push_back({"s0", 0, {{"lag", scaling::TargetType::average_value, threshold}}});
  policy.triggers.push_back({.lag_threshold = threshold, .lag_at_commit = group.is_kafka, .is_kafka = group.is_kafka});
  policy.triggers.front().delay.target_s = target_s;
  return policy;
}

class Predictor {
 public:
  Predictor(const GroupHistory& history, const Assumptions& assumptions, GroupFlow flow, GroupResult& result)
      : history_(history), assumptions_(assumptions), flow_(std::move(flow)), result_(result) {
    for (std::size_t i = 0; i < flow_.members.size(); ++i) {
      if (std::isnan(flow_.members[i])) continue;
      covered_.push_back(i);
      peak_members_ = std::max(peak_members_, std::min<double>(kModelledQueuesMax, flow_.members[i]));
    }
  }

  Result<void> run() {
    describe_history();
    if (covered_seconds() < kCoveredSecondsMin)
      return fail(Errc::not_found, "its series cover less than {}", simulator::duration_text(kCoveredSecondsMin));
    if (memberless_messages() > kMemberlessShareMax * sum_of(flow_.total.consumed)) {
      return fail(Errc::not_found, "its offsets advance while the exporter shows no members, as with {}",
                  history_.is_kafka ? "KIP-848 or assign()" : "consumers behind Apache's proxy");
    }
    count_queues();
    result_.rate = proven_rate(flow_.total, workers_, flow_.grid);
    if (result_.rate.per_member > 0) leave_out_skipped_messages();
    result_.real = {sum_of(flow_.members) * step_s() / 3'600, late_share_of(flow_, target_s())};
    if (result_.rate.per_member == 0)
      return fail(Errc::not_found, "it consumed too rarely or too briefly to prove a rate");
    if (result_.rate.rests_on_one_backlog)
      note("Its rate rests on one backlog. If the members skipped those messages, the saving is too high.");
    simulate();
    return {};
  }

 private:
  double step_s() const { return flow_.grid.step_s(); }
  double target_s() const { return static_cast<double>(assumptions_.target_delay_ms) / 1'000; }
  double covered_seconds() const { return static_cast<double>(covered_.size()) * step_s(); }
  void note(std::string sentence) { result_.notes.push_back(std::move(sentence)); }

  void describe_history() {
    result_.covered_hours = covered_seconds() / 3'600;
    if (!flow_.left_topics.empty())
      note(fmt::format("Its commits have stopped in {}, so later messages there are left out.",
                       list_text(flow_.left_topics)));
    if (static_cast<double>(covered_.size()) < 0.95 * static_cast<double>(flow_.members.size()))
      note(fmt::format("Its figures cover only {}.", simulator::duration_text(covered_seconds())));
  }

  double memberless_messages() const {
    double messages = 0;
    for (const std::size_t i : covered_) {
      if (flow_.members[i] == 0 && (i == 0 || !(flow_.members[i - 1] > 0))) messages += flow_.total.consumed[i];
    }
    return messages;
  }

  void count_queues() {
    const auto members = static_cast<std::int32_t>(std::ceil(peak_members_));
    std::int32_t most = 0, all = 0;
    bool knows_all = true;
    for (const auto& [name, topic] : flow_.topics) {
      std::int32_t queues = history_.topics.at(name).queues;
      if (queues == 0 && !history_.is_kafka) queues = assumptions_.queues.value_or(0);
      knows_all &= queues > 0;
      most = std::max(most, queues);
      all += queues;
    }
    workers_ = flow_.members;
    if (history_.is_kafka && knows_all) {
      // A member without a partition is idle.
      for (const std::size_t i : covered_) workers_[i] = std::min<double>(workers_[i], all);
      result_.queues = members > most ? all : most;
    } else {
      // More members than queues can all work if they use POP.
      result_.queues = std::max(most, members);
    }
    result_.queues = std::clamp(result_.queues, 1, kModelledQueuesMax);
    if (most == 0)
      note(fmt::format("Prometheus has no count of its queues, so {}, one for each member, are assumed; set --queues.",
                       result_.queues));
  }

  // The members passed these messages within a step, so they were at most one step's work. A filter skipped them, or a
  // part of a sum appeared.
  void leave_out_skipped_messages() {
    const Values& consumed = flow_.total.consumed;
    for (const std::size_t i : covered_) {
      const double limit = result_.rate.per_member * std::max(1.0, workers_[i]) * step_s();
      if (consumed[i] <= limit * kSkippedFactor || flow_.total.arrived[i] <= limit) continue;
      const double skipped =
          consumed[i] - limit + (i + 1 < consumed.size() ? std::max(0.0, consumed[i + 1] - limit) : 0);
      const double kept = std::max(limit, flow_.total.arrived[i] - skipped) / flow_.total.arrived[i];
      flow_.total.arrived[i] *= kept;
      for (auto& [name, topic] : flow_.topics) topic.arrived[i] *= kept;
    }
  }

  // One topic's messages can cost far more than another's. A topic that arrives as fast as the members have ever
  // handled it therefore counts as a full load.
  Values covered_rates() const {
    Values arrived = flow_.total.arrived;
    const double major_messages = kMajorTopicShare * sum_of(arrived);
    for (const auto& [name, topic] : flow_.topics) {
      if (flow_.topics.size() == 1 || sum_of(topic.arrived) < major_messages) continue;
      const double own_rate = proven_rate(topic, workers_, flow_.grid).per_member;
      if (own_rate == 0) continue;
      for (const std::size_t i : covered_)
        arrived[i] = std::max(arrived[i], topic.arrived[i] * result_.rate.per_member / own_rate);
    }
    Values rates;
    rates.reserve(covered_.size());
    for (const std::size_t i : covered_) rates.push_back(arrived[i] / step_s());
    return rates;
  }

  void simulate() {
    const auto members = static_cast<std::int32_t>(peak_members_);
    const std::int32_t replicas_max = std::min(result_.queues, std::max(kDefaultReplicasMax, members));
    const auto first_members = static_cast<std::int32_t>(std::min(peak_members_, flow_.members[covered_.front()]));
    const simulator::Workload workload{.capacity = result_.rate.per_member,
                                       .startup_ms = assumptions_.startup_ms,
                                       .rebalance_pause_ms = assumptions_.rebalance_pause_ms,
                                       .partitions = result_.queues,
                                       .initial_replicas = std::clamp(first_members, 1, replicas_max),
                                       .commit_interval_ms = kCommitIntervalMs};
    const Simulated simulated = simulate_thinned(delay_target(result_, replicas_max, target_s()), workload,
                                                 covered_rates(), flow_.grid, target_s() * 1'000);
    // If the rate is only a lower bound, the history cannot show that the group needs more than it has.
    const bool shows_change =
        result_.rate.is_measured || simulated.replica_hours < (1 - kSavingShareMin) * result_.real->replica_hours;
    result_.predicted = shows_change ? Usage{simulated.replica_hours, simulated.late_share} : result_.real;
    if (shows_change) draw_chart(simulated.replicas);
  }

  void draw_chart(const Values& replicas) {
    const std::size_t steps = flow_.members.size(), points = std::min(kChartPointsMax, steps);
    std::vector<ChartPoint> sums(points);
    Values counts(points);
    for (std::size_t i = 0; i < covered_.size(); ++i) {
      const std::size_t point = covered_[i] * points / steps;
      sums[point].members += flow_.members[covered_[i]];
      sums[point].predicted_replicas += replicas[i];
      ++counts[point];
    }
    result_.chart.resize(points);
    for (std::size_t i = 0; i < points; ++i) {
      if (counts[i] == 0) continue;
      result_.chart[i] = {sums[i].members / counts[i], sums[i].predicted_replicas / counts[i]};
    }
  }

  const GroupHistory& history_;
  const Assumptions& assumptions_;
  GroupFlow flow_;
  GroupResult& result_;
  std::vector<std::size_t> covered_;  // steps
  double peak_members_ = 0;
  Values workers_;
};

}  // namespace

GroupResult predict(const GroupHistory& history, const Assumptions& assumptions) {
  GroupResult result{history.cluster, history.group, history.is_kafka};
  result.grid = history.grid;
  result.reason = history.failure;
  for (const auto& [name, topic] : history.topics) result.topics.insert(name);
  if (!history.failure.empty()) return result;
  auto flow = flow_of(history);
  const auto done = flow ? Predictor(history, assumptions, std::move(*flow), result).run()
                         : Result<void>(std::unexpect, flow.error());
  if (!done) result.reason = done.error().message;
  return result;
}

}  // namespace gantry::survey
