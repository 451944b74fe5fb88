#include "triggers/delay_trigger.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "triggers/member_reports.h"

namespace gantry::triggers {
namespace {

// A reading has no timestamp, so an older one would distort the rates.
constexpr std::chrono::milliseconds kFlowReadingMaxAge{2'000};

// The options are hashed because they may hold credentials.
std::string flow_history_key(const TriggerDefinition& definition, const TriggerInfo& info) {
  std::string options;
  for (const auto& [key, value] : definition.metadata) options += fmt::format("{}={}\n", key, value);
  return fmt::format("{} {} {} {} {:x}", definition.object_namespace.value_or(""), info.source,
                     normal_addresses(info.addresses), info.consumer_group, std::hash<std::string>()(options));
}

class DelayTrigger : public Trigger {
 public:
  DelayTrigger(TriggerInfo info, std::shared_ptr<Trigger> lag, std::shared_ptr<FlowHistories> histories,
               std::string key)
      : Trigger(std::move(info)), lag_(std::move(lag)), histories_(std::move(histories)), key_(std::move(key)) {}

  boost::asio::awaitable<Result<TriggerRead>> read(std::chrono::milliseconds max_age) override {
    const auto workload = std::exchange(workload_, std::nullopt);
    auto result = co_await lag_->read(std::min(max_age, kFlowReadingMaxAge));
    if (result && !result->value.metrics.empty() && result->value.metrics.front().value) resize(*result, workload);
    co_return result;
  }

  boost::asio::awaitable<Result<lag::HeldLag>> read_per_consumer(std::chrono::milliseconds) override {
    co_return fail(Errc::unimplemented, "a delay target has no per-pod values: use an External or an Object metric");
  }

  boost::asio::awaitable<Arrival> wait_for_arrival(std::chrono::milliseconds at_most) override {
    return lag_->wait_for_arrival(at_most);
  }

  void set_workload(const scaling::WorkloadSize& size) override {
    workload_ = size;
    lag_->set_workload(size);
  }

 private:
  void resize(TriggerRead& result, const std::optional<scaling::WorkloadSize>& workload) {
    const auto now_ms = std::chrono::steady_clock::now().time_since_epoch() / std::chrono::milliseconds(1);
    const scaling::DelayOptions& options = info().delay;
    FlowHistories::History& history = histories_->find_or_add(key_, options, now_ms);
    auto sample = history.sampler.sample(result.readings, info().shared_queues, now_ms);
    if (!sample) {
      result.value.metrics.front().value = std::unexpected("the delay target needs the offsets of every partition");
      return;
    }
    sample->reports = member_reports(result.readings, *sample);
    // An HPA shows a start from zero only at its next sync.
    if (workload && (workload->desired > 0 || sample->members.value_or(0) == 0)) sample->workload = workload;
    history.target.apply(*sample, info().metrics.front().target, info().activation_threshold, result.value);
    if (options.target_s && *options.target_s < 2 * options.commit_interval_s) {
      result.value.metrics.front().sizing.push_back(
          fmt::format("warning: a delay below the commit interval of {} s cannot be seen; the target may be missed",
                      options.commit_interval_s));
    }
  }

  std::shared_ptr<Trigger> lag_;
  std::shared_ptr<FlowHistories> histories_;
  std::string key_;
  std::optional<scaling::WorkloadSize> workload_;  // for the next read
};

}  // namespace

FlowHistories::History& FlowHistories::find_or_add(const std::string& key, const scaling::DelayOptions& options,
                                                   std::int64_t now_ms) {
  auto found = histories_.find(key);
  if (found == histories_.end()) {
    if (histories_.size() >= kTriggersMax)
      histories_.erase(std::ranges::min_element(histories_, {}, [](const auto& one) { return one.second.read_at_ms; }));
    found = histories_.emplace(key, History{scaling::DelayTarget(options)}).first;
  }
  found->second.read_at_ms = now_ms;
  return found->second;
}

std::shared_ptr<Trigger> with_delay_target(std::shared_ptr<Trigger> lag, const TriggerDefinition& definition,
                                           TriggerInfo info, std::shared_ptr<FlowHistories> histories) {
  if (!info.delay.enabled()) return lag;
  std::string key = flow_history_key(definition, info);
  return std::make_shared<DelayTrigger>(std::move(info), std::move(lag), std::move(histories), std::move(key));
}

}  // namespace gantry::triggers
