#include "up/scoreboard.h"

#include <algorithm>
#include <chrono>
#include <set>

#include "base/words.h"
#include "net/clock.h"

namespace gantry::up {
namespace {

WaitingMessages::Readings readings_of_group(const GroupMonitor& groups, const std::string& group) {
  WaitingMessages::Readings readings;
  for (std::size_t i = 0; i < groups.readings().size(); ++i) {
    if (groups.info(i).consumer_group == group) readings.push_back(groups.readings()[i]);
  }
  return readings;
}

WorkloadSample sample_of(std::int32_t replicas, const std::optional<std::vector<Scorecard::Queue>>& queues) {
  WorkloadSample sample{replicas, std::nullopt};
  if (!queues) return sample;
  sample.lag = sample.consumed = 0;
  for (const Scorecard::Queue& queue : *queues) {
    *sample.lag += queue.produced - queue.consumed;
    *sample.consumed += queue.consumed;
  }
  return sample;
}

std::string lag_sentence(std::optional<std::int64_t> lag) {
  return lag ? fmt::format("Its lag is {}.", grouped(*lag)) : "Its lag is unknown.";
}

}  // namespace

std::optional<std::vector<Scorecard::Queue>> Scoreboard::read_queues(std::size_t object, const ObjectInputs& inputs,
                                                                     const GroupMonitor& groups, double target_s) {
  const auto now_ms = net::steady_now_ms();
  std::vector<Scorecard::Queue> all;
  std::set<std::string> seen;
  for (const Input& input : inputs.scaled_on) {
    const std::string& group = input.info.consumer_group;
    if (group.empty() || !seen.insert(group).second) continue;
    scaling::DelayOptions options = input.info.delay;
    options.target_s = target_s;
    WaitingMessages& waiting =
        waiting_.try_emplace(std::pair(object, group), options, input.info.shared_queues).first->second;
    auto queues = waiting.read(readings_of_group(groups, group), now_ms);
    if (!queues) return std::nullopt;
    std::ranges::move(*queues, std::back_inserter(all));
  }
  return all;
}

void Scoreboard::update(double t_s, const Plan& plan, const std::vector<const workload::Deployment*>& workloads,
                        const GroupMonitor& groups, const std::vector<DelayTarget>& targets) {
  news_.clear();
  samples_.clear();
  for (std::size_t i = 0; i < workloads.size() && !targets.empty(); ++i) {
    const auto has_group = [](const Input& one) { return !one.info.consumer_group.empty(); };
    if (std::ranges::none_of(plan.inputs[i].scaled_on, has_group)) continue;
    const kube::ScaledObject& object = plan.manifest->scaled_objects[i];
    const auto own = std::ranges::find(targets, &object, &DelayTarget::object);
    const scaling::DelayStatus& status = (own == targets.end() ? targets.front() : *own).status;
    Scorecard::Reading reading{t_s, workloads[i]->desired(), read_queues(i, plan.inputs[i], groups, status.target_s)};
    WorkloadSample& sample = samples_.emplace_back(sample_of(workloads[i]->ready(), reading.queues));
    reading.reason = own == targets.end() ? lag_sentence(sample.lag) : status.request_text;
    if (own != targets.end()) reading.requested = status.requested;
    sample.name = object.metadata.name;
    Scorecard& card = cards_.try_emplace(i, object.metadata.name, status.target_s).first->second;
    std::ranges::move(card.add(reading), std::back_inserter(news_));
    sample.wait_s = card.wait_s();
  }
}

boost::json::array Scoreboard::to_json(bool with_timelines) const {
  boost::json::array all;
  for (const auto& [index, card] : cards_) all.push_back(card.to_json(with_timelines));
  return all;
}

}  // namespace gantry::up
