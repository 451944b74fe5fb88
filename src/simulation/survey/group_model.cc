#include "survey/group_model.h"

#include <algorithm>
#include <cmath>

#include "base/duration.h"
#include "base/list_text.h"
#include "base/words.h"
#include "survey/waits.h"

namespace gantry::survey {
namespace {

constexpr double kCoveredSecondsMin = 1'800;
constexpr double kStuckSecondsMin = 1'800;      // without a commit, while messages wait
constexpr double kBatchFactor = 1.25;           // times the proven rate
constexpr double kBatchesApartSeconds = 3'600;  // Fast messages recur if they are this far apart.
constexpr double kMemberlessShareMax = 0.05;    // of the consumed messages
constexpr double kSkippedFactor = 1.5;          // Offsets that advance this much faster than proven show no work.
constexpr double kNotedShare = 0.1;             // of the messages, if they are skipped
constexpr double kMajorTopicShare = 0.1;
constexpr double kSlowShareMax = 0.25;  // of the time. More is no spell.
constexpr std::int32_t kModelledQueuesMax = 10'000;

// Members that share their messages evenly.
struct Lane {
  Flow flow;
  Values workers;  // NaN for a step that the series do not cover
};

// The member with the hot partition, and the others.
std::vector<Lane> lanes_around(const Flow& hot, const Skew& skew, const Lane& whole, std::int32_t partitions) {
  Lane busiest = whole, others = whole;
  for (std::size_t i = 0; i < whole.workers.size(); ++i) {
    if (!(whole.workers[i] > 1)) {
      others.flow.arrived[i] = others.flow.consumed[i] = others.flow.lag[i] = 0;
      others.workers[i] *= 0;
      continue;
    }
    // Of the other partitions' messages, this share is the same member's.
    const double companions = std::max(0.0, std::floor(partitions / whole.workers[i]) - 1);
    const double share = std::min(1.0, companions * skew.usual_share / std::max(1e-9, 1 - skew.hot_share));
    const double rest_per_hot = (1 - skew.hot_share) / skew.hot_share;
    for (Values Flow::* part : {&Flow::arrived, &Flow::consumed, &Flow::lag}) {
      const double own = (hot.*part)[i], rest = std::max(0.0, (whole.flow.*part)[i] - own);
      (busiest.flow.*part)[i] = own + share * std::min(rest, own * rest_per_hot);
      (others.flow.*part)[i] = std::max(0.0, (whole.flow.*part)[i] - (busiest.flow.*part)[i]);
    }
    busiest.workers[i] = 1;
    --others.workers[i];
  }
  return {std::move(busiest), std::move(others)};
}

class ModelBuilder {
 public:
  ModelBuilder(const GroupHistory& history, const Assumptions& assumptions, GroupFlow flow, GroupResult& result)
      : history_(history), assumptions_(assumptions), flow_(std::move(flow)), result_(result) {
    for (std::size_t i = 0; i < flow_.members.size(); ++i) {
      if (std::isnan(flow_.members[i])) continue;
      covered_.push_back(i);
      peak_members_ = std::max(peak_members_, std::min<double>(kModelledQueuesMax, flow_.members[i]));
    }
  }

  GroupModels build() {
    GroupModels models;
    if (const auto built = build_into(models); !built) result_.reason = built.error().message;
    return models;
  }

 private:
  double step_s() const { return flow_.grid.step_s(); }
  double rate() const { return model_.rate.per_member; }
  double covered_seconds() const { return static_cast<double>(covered_.size()) * step_s(); }
  void note(std::string sentence) { result_.notes.push_back(std::move(sentence)); }

  Result<void> build_into(GroupModels& models) {
    auto too_short = fail(Errc::not_found, "its series cover less than {}", duration_text(kCoveredSecondsMin));
    if (covered_.empty()) return too_short;
    describe_history();
    if (memberless_messages() > kMemberlessShareMax * sum_of(flow_.total.consumed)) {
      return fail(Errc::not_found, "its offsets advance while the exporter shows no members, as with {}",
                  history_.is_kafka ? "KIP-848 or assign()" : "consumers behind Apache's proxy");
    }
    models.record.notes = result_.notes;
    count_queues();
    find_rate();
    // The recorded late share counts all messages but those of a single flood, which only a long history can tell.
    std::optional<double> late_share;
    if (covered_seconds() < 2 * kBatchesApartSeconds) late_share = recorded_waits().late_share();
    if (const double batch_rate = rate() > 0 ? recurring_batch_rate() : 0; batch_rate > kBatchFactor * rate()) {
      ModelBuilder faster = *this;
      faster.model_.rate = {batch_rate};
      faster.model_.counts_batches = true;
      faster.find_waits();
      late_share = late_share.value_or(faster.waits_.late_share());
      models.with_batches = faster.finished_model();
    }
    const double all_messages = sum_of(flow_.total.arrived);
    find_waits();
    if (sum_of(flow_.total.arrived) < (1 - kNotedShare) * all_messages) {
      note(
          "Many of its messages passed faster than its proven rate, as with short batches or a filter. "
          "Those times count as a full load.");
    }
    result_.real = {sum_of(flow_.members) * step_s() / 3'600, late_share.value_or(waits_.late_share())};
    models.record.members = flow_.members;
    models.record.late = waits_.late;
    if (auto consuming = check_commits(models.record); !consuming) return consuming;
    if (covered_seconds() < kCoveredSecondsMin) return too_short;
    if (rate() == 0) return fail(Errc::not_found, "it consumed too rarely or too briefly to prove a rate");
    if (auto checked = check_by_replay(); !checked) return checked;
    models.proven = finished_model();
    models.proven->decides_lateness = !models.with_batches;
    if (!model_.rate.is_measured) models.proven->rate.per_member = std::max(rate(), rate_with_most_partitions());
    return {};
  }

  GroupModel finished_model() const {
    GroupModel model = model_;
    model.work = work();
    model.commit_interval_s = flow_.commit_interval_s;
    model.late = waits_.late;
    model.members = flow_.members;
    model.arrived = flow_.total.arrived;
    return model;
  }

  // No policy helps a group that has stopped committing while its messages wait.
  Result<void> check_commits(GroupRecord& record) {
    const Flow& total = flow_.total;
    const std::size_t first = commits_end(total), last = covered_.back();
    std::size_t waiting_from = last + 1;
    const auto may_wait = [&](std::size_t step) { return total.lag[step] > 0 || std::isnan(flow_.members[step]); };
    while (waiting_from > first && may_wait(waiting_from - 1)) --waiting_from;
    const double seconds = static_cast<double>(last + 1 - waiting_from) * step_s();
    if (seconds >= std::max(kStuckSecondsMin, assumptions_.target_s()) && total.lag[last] > total.lag[waiting_from]) {
      result_.is_stuck = true;
      const std::string facts = fmt::format("has committed nothing for {}, while its lag grew to {}",
                                            duration_text(seconds), plural(std::llround(total.lag[last]), "message"));
      record.notes.push_back(fmt::format("It {}.", facts));
      return fail(Errc::not_found, "it {}", facts);
    }
    if (first > 0) return {};
    result_.is_idle = sum_of(total.arrived) == 0;
    return fail(Errc::not_found, "{}", kNeverMoved);
  }

  void describe_history() {
    result_.covered_hours = covered_seconds() / 3'600;
    if (!flow_.left_topics.empty())
      note(fmt::format("Its commits have stopped in {}, so later messages there are left out.",
                       list_text(flow_.left_topics)));
    if (static_cast<double>(covered_.size()) < 0.95 * static_cast<double>(flow_.members.size()))
      note(fmt::format("Its figures cover only {}.", duration_text(covered_seconds())));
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

  void find_rate() {
    lanes_.push_back({flow_.total, workers_});
    model_.rate = proven_rate(flow_.total, workers_, flow_.grid);
    if (flow_.hot) {
      lanes_ = lanes_around(*flow_.hot, flow_.skew, lanes_.front(), result_.queues);
      const ProvenRate busiest = proven_rate(lanes_.front().flow, lanes_.front().workers, flow_.grid);
      if (busiest.per_member >= rate()) model_.rate = busiest;
      model_.skew = flow_.skew;
      note(fmt::format("One partition has {} of its messages, and only one member can read it.",
                       percent_text(flow_.skew.hot_share)));
    }
    if (model_.rate.rests_on_one_backlog)
      note("Its rate rests on one backlog. If the members skipped those messages, the saving is too high.");
  }

  // The messages that the lane could handle in each step.
  Values capacities_of(const Lane& lane, const Values& speeds) const {
    Values capacities = speeds;
    for (std::size_t i = 0; i < capacities.size(); ++i) capacities[i] *= rate() * lane.workers[i] * step_s();
    return capacities;
  }

  // The messages of the busiest lane in each step that passed faster than the rate allows, and left no lag.
  Values fast_messages(const Values& capacities) const {
    const Flow& lead = lanes_.front().flow;
    // Commits trail the work, so they can show it a step later.
    const auto most = [](const Values& values, std::size_t first) {
      return std::max(values[std::min(first, values.size() - 1)], values[std::min(first + 1, values.size() - 1)]);
    };
    Values fast(capacities.size());
    double lag = 0;
    for (const std::size_t i : covered_) {
      if (i == 0 || std::isnan(capacities[i - 1])) lag = lead.lag[i];
      const double arrived = lead.arrived[i], limit = std::max(capacities[i], rate() * step_s());
      const double excess = std::min(lag + arrived - capacities[i] - most(lead.lag, i + 1), arrived - limit);
      fast[i] = excess > 0 && most(lead.consumed, i) > limit ? excess : 0;
      lag = std::max(0.0, lag + arrived - fast[i] - capacities[i]);
    }
    return fast;
  }

  // The highest rate of one member within a step that fast messages reached on two occasions, or 0.
  double recurring_batch_rate() const {
    const Lane& lead = lanes_.front();
    const Values fast = fast_messages(capacities_of(lead, Values(workers_.size(), 1)));
    Values rates(fast.size());
    for (const std::size_t i : covered_) {
      if (fast[i] > 0 && lead.workers[i] > 0) rates[i] = rate() + fast[i] / lead.workers[i] / step_s();
    }
    const std::size_t apart = std::max<std::size_t>(2, flow_.grid.steps_in(kBatchesApartSeconds));
    double earlier = 0, recurring = 0;
    for (std::size_t i = apart; i < rates.size(); ++i) {
      earlier = std::max(earlier, rates[i - apart]);
      recurring = std::max(recurring, std::min(earlier, rates[i]));
    }
    return recurring;
  }

  // Fast messages were at most a full load. A filter skipped them, or a part of a sum appeared.
  void leave_out_skipped_messages() {
    Lane& lead = lanes_.front();
    model_.speeds = speeds_of(lead.flow, lead.workers, flow_.grid, rate());
    const Values skipped = fast_messages(capacities_of(lead, model_.speeds));
    model_.has_skipped.resize(skipped.size());
    for (const std::size_t i : covered_) {
      if (skipped[i] == 0) continue;
      const double kept = 1 - skipped[i] / lead.flow.arrived[i];
      flow_.total.arrived[i] *= kept;
      for (auto& [name, topic] : flow_.topics) topic.arrived[i] *= kept;
      for (Lane& lane : lanes_) lane.flow.arrived[i] *= kept;
      model_.has_skipped[i] = kept * kSkippedFactor < 1;
    }
  }

  void find_waits() {
    if (rate() > 0) leave_out_skipped_messages();
    waits_ = recorded_waits();
  }

  Waits recorded_waits() const {
    Waits waits;
    const auto add = [&](const Flow& flow) { waits.add(flow, flow_.members, flow_.grid, assumptions_.target_s()); };
    if (flow_.hot) {
      for (const Lane& lane : lanes_) add(lane.flow);
    } else {
      for (const auto& [name, topic] : flow_.topics) add(topic);
    }
    return waits;
  }

  // A model that cannot reproduce the past says nothing of another policy.
  Result<void> check_by_replay() {
    Waits replayed;
    for (const Lane& lane : lanes_) {
      const Values capacities = capacities_of(lane, speeds_of(lane.flow, lane.workers, flow_.grid, rate()));
      replayed.add(replay(lane.flow, capacities), flow_.members, flow_.grid, assumptions_.target_s());
    }
    const auto slow_steps = std::ranges::count_if(model_.speeds, [](double speed) { return speed < 1; });
    if (static_cast<double>(slow_steps) * step_s() > kSlowShareMax * covered_seconds())
      return fail(Errc::not_found, "it was often behind while its members did little, as with a stuck or hot queue");
    if (std::abs(replayed.late_share() - waits_.late_share()) > kReplayErrorMax) {
      return fail(Errc::not_found,
                  "a replay at its proven rate makes {} of its messages late, and its history shows {}",
                  percent_text(replayed.late_share()), percent_text(waits_.late_share()));
    }
    if (slow_steps > 0) {
      note(
          "At times it was behind while its members were slower. Those messages cost more, and stay late if they "
          "were.");
    }
    return {};
  }

  // If the members do not divide the partitions, some have one more, and prove a higher rate than the average does.
  double rate_with_most_partitions() const {
    if (flow_.topics.size() > 1 || flow_.hot) return 0;
    const TopicHistory& topic = history_.topics.at(flow_.topics.begin()->first);
    const Flow& total = flow_.total;
    const std::size_t steps = workers_.size();
    Flow busiest{Values(steps), Values(steps), Values(steps)};
    Values one_member = workers_;
    for (const std::size_t i : covered_) {
      if (workers_[i] == 0 || i + 1 == steps) continue;
      // The count can change within a step, and commits trail the work.
      const double members = std::ceil(std::fmax(workers_[i], workers_[i - std::min<std::size_t>(i, 1)]));
      const double share = std::ceil(topic.queues / members) * topic.least_share;
      // Whatever the lag gained may all be theirs.
      const double unhandled = std::max(0.0, total.lag[i + 1] - total.lag[i]);
      const double busiest_members = std::max(1.0, std::fmod(topic.queues, members));
      busiest.consumed[i] =
          std::max(0.0, share * std::min(total.arrived[i], total.consumed[i]) - unhandled / busiest_members);
      one_member[i] = 1;
    }
    return proven_rate(busiest, one_member, flow_.grid).per_member;
  }

  // One topic's messages can cost far more than another's. A topic that arrives as fast as the members have ever
  // handled it therefore counts as a full load.
  Values work() const {
    Values work = flow_.total.arrived;
    if (flow_.topics.size() == 1 || flow_.hot) return work;
    const double major_messages = kMajorTopicShare * sum_of(work);
    for (const auto& [name, topic] : flow_.topics) {
      if (sum_of(topic.arrived) < major_messages) continue;
      const double own_rate = proven_rate(topic, workers_, flow_.grid).per_member;
      if (own_rate == 0) continue;
      for (const std::size_t i : covered_) work[i] = std::max(work[i], topic.arrived[i] * rate() / own_rate);
    }
    return work;
  }

  const GroupHistory& history_;
  const Assumptions& assumptions_;
  GroupFlow flow_;
  GroupResult& result_;
  std::vector<std::size_t> covered_;  // steps
  double peak_members_ = 0;
  Values workers_;
  std::vector<Lane> lanes_;  // The first is the busiest.
  Waits waits_;
  GroupModel model_;
};

}  // namespace

GroupModels models_of(const GroupHistory& history, const Assumptions& assumptions, GroupResult& result) {
  auto flow = flow_of(history);
  if (flow) return ModelBuilder(history, assumptions, std::move(*flow), result).build();
  result.reason = flow.error().message;
  return {};
}

}  // namespace gantry::survey
