#include "up/scoreboard.h"

#include <algorithm>

#include "base/words.h"

namespace gantry::up {
namespace {

bool reads_group(const ObjectInputs& inputs, const std::string& group) {
  return std::ranges::any_of(inputs.scaled_on, [&](const Input& one) { return one.info.consumer_group == group; });
}

std::optional<std::vector<Scorecard::Queue>> queues_of(const ObjectInputs& inputs, const GroupMonitor& groups) {
  std::vector<Scorecard::Queue> queues;
  for (std::size_t i = 0; i < groups.readings().size(); ++i) {
    if (!reads_group(inputs, groups.info(i).consumer_group)) continue;
    const Result<lag::LagReading>& reading = groups.readings()[i];
    if (!reading || !reading->lag || reading->omits_held_messages()) return std::nullopt;
    for (const lag::QueueReading& queue : reading->queues) {
      if (!queue.broker_offset || !queue.lag) return std::nullopt;
      // Messages that a filter leaves out lie between the waiting ones.
      const std::int64_t consumed = *queue.broker_offset - (*queue.lag == 0 ? 0 : *queue.lag + queue.excluded);
      queues.push_back({fmt::format("{} {} {} {}", reading->group, reading->topic, queue.broker, queue.queue_id),
                        *queue.broker_offset, consumed});
    }
  }
  return queues;
}

std::string lag_sentence(const std::optional<std::vector<Scorecard::Queue>>& queues) {
  if (!queues) return "Its lag is unknown.";
  std::int64_t lag = 0;
  for (const Scorecard::Queue& queue : *queues) lag += queue.produced - queue.consumed;
  return fmt::format("Its lag is {}.", grouped(lag));
}

}  // namespace

void Scoreboard::update(double t_s, const Plan& plan, const std::vector<const workload::Deployment*>& workloads,
                        const GroupMonitor& groups, const std::vector<DelayTarget>& targets) {
  news_.clear();
  for (std::size_t i = 0; i < workloads.size() && !targets.empty(); ++i) {
    const auto has_group = [](const Input& one) { return !one.info.consumer_group.empty(); };
    if (std::ranges::none_of(plan.inputs[i].scaled_on, has_group)) continue;
    const kube::ScaledObject& object = plan.manifest->scaled_objects[i];
    const auto own = std::ranges::find(targets, &object, &DelayTarget::object);
    const scaling::DelayStatus& status = (own == targets.end() ? targets.front() : *own).status;
    Scorecard::Reading reading{t_s, workloads[i]->desired(), queues_of(plan.inputs[i], groups)};
    reading.reason = own == targets.end() ? lag_sentence(reading.queues) : status.summary;
    Scorecard& card = cards_.try_emplace(i, object.metadata.name, status.target_s).first->second;
    std::ranges::move(card.add(reading), std::back_inserter(news_));
  }
}

boost::json::array Scoreboard::to_json(bool with_timelines) const {
  boost::json::array all;
  for (const auto& [index, card] : cards_) all.push_back(card.to_json(with_timelines));
  return all;
}

}  // namespace gantry::up
