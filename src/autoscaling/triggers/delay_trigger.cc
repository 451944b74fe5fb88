#include "triggers/delay_trigger.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <utility>

#include "net/clock.h"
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

// The largest size, with the status of the listener that is worst off. An unknown size outweighs the others.
scaling::TriggerReading most_demanding(std::vector<scaling::TriggerReading> values) {
  const auto size = [](const auto& one) { return one.metrics.front().value.value_or(HUGE_VAL); };
  const auto harm = [](const auto& one) {
    const scaling::DelayStatus status = one.metrics.front().delay.value_or(scaling::DelayStatus());
    return std::pair(status.missed, status.wait_s.value_or(HUGE_VAL));
  };
  scaling::TriggerReading result = *std::ranges::max_element(values, {}, size);
  const scaling::TriggerReading& worst = *std::ranges::max_element(values, {}, harm);
  if (const auto [missed, wait_s] = harm(worst);
      missed || wait_s > result.metrics.front().delay.value_or(scaling::DelayStatus()).target_s)
    result.metrics.front().delay = worst.metrics.front().delay;
  if (std::ranges::any_of(values, [](const auto& one) { return one.active == true; })) result.active = true;
  return result;
}

class DelayTrigger : public Trigger {
 public:
  DelayTrigger(TriggerInfo info, std::shared_ptr<Trigger> lag, std::shared_ptr<FlowHistories> histories,
               TriggerDefinition definition)
      : Trigger(std::move(info)),
        lag_(std::move(lag)),
        histories_(std::move(histories)),
        definition_(std::move(definition)) {}

  boost::asio::awaitable<Result<TriggerRead>> read(std::chrono::milliseconds max_age) override {
    const auto workload = std::exchange(workload_, std::nullopt);
    auto result = co_await lag_->read(std::min(max_age, kFlowReadingMaxAge));
    // A trigger whose topics are all retired has no readings, and keeps its 0.
    const bool has_lag = result && !result->value.metrics.empty() && result->value.metrics.front().value;
    if (has_lag && !result->readings.empty()) resize(*result, workload);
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

  void set_scale(const std::function<Scale()>& find) override {
    scale_ = find();
    lag_->set_scale([scale = scale_] { return scale; });
  }

 private:
  using Workload = std::optional<scaling::WorkloadSize>;

  // `listener` is empty for the whole group.
  FlowHistories::History& history_of(const std::string& listener, const scaling::DelayOptions& options,
                                     std::int64_t now_ms) {
    FlowHistories::History& history = histories_->find_or_add(key_ + " " + listener, options, now_ms);
    if (history.record_key.empty()) history.record_key = guard_record_key(definition_, info(), listener);
    return history;
  }

  void size_by(FlowHistories::History& history, const FlowSampler::Readings& readings, const Workload& workload,
               scaling::TriggerReading& value) {
    auto sample = history.sampler.sample(readings, info().shared_queues, history.read_at_ms);
    if (!sample) {
      value.metrics.front().value = std::unexpected("the delay target needs the offsets of every partition");
      return;
    }
    sample->reports = member_reports(readings, *sample);
    // An HPA shows a start from zero only at its next sync.
    if (workload && (workload->desired > 0 || sample->members.value_or(0) == 0)) sample->workload = workload;
    sample->awaits_workload = scale_.awaits_hpa && !workload;
    sample->hpa_tolerance = scale_.tolerance;
    sample->hpa = scale_.hpa;
    const auto unix_ms = net::unix_now_ms();
    const scaling::Guard::Now now{history.read_at_ms, unix_ms};
    GuardRecords& records = histories_->records();
    if (const auto* record = records.find(history.record_key)) history.target.recall(*record, now);
    history.target.apply(*sample, info().metrics.front().target, info().activation_threshold, value);
    if (const auto record = history.target.take_record(now)) records.put(history.record_key, *record);
  }

  void resize(TriggerRead& result, const Workload& workload) {
    const auto now_ms = net::steady_now_ms();
    scaling::DelayOptions options = info().delay;
    FlowHistories::History& history = history_of("", options, now_ms);
    const auto replicas = workload ? std::optional(workload->desired) : std::nullopt;
    const auto known = result.gap ? history.sampler.with_lost_queues(result.readings) : FlowSampler::Readings();
    const FlowSampler::Readings& readings = result.gap ? known : result.readings;
    const auto parts = history.listeners.split(readings, options.consumers_per_replica, replicas);
    if (parts.empty() || !options.target_s) return size_by(history, readings, workload, result.value);
    std::vector<scaling::TriggerReading> values;
    for (const ListenerSplit::Part& part : parts) {
      scaling::MetricReading& metric = values.emplace_back(result.value).metrics.front();
      double lag = 0;
      for (const auto& reading : part.readings) lag += static_cast<double>(reading->lag.value_or(0));
      metric.measured = metric.measured.value_or(*metric.value);
      metric.value = std::min(*metric.value, lag);
      options.consumers_per_replica = part.consumers_per_replica;
      const std::string listener = fmt::format("{} {}", part.name, part.consumers_per_replica);
      size_by(history_of(listener, options, now_ms), part.readings, workload, values.back());
      metric.sizing.insert(metric.sizing.begin(), fmt::format("for the members that read {}:", part.name));
    }
    result.value = most_demanding(std::move(values));
  }

  std::shared_ptr<Trigger> lag_;
  std::shared_ptr<FlowHistories> histories_;
  TriggerDefinition definition_;
  std::string key_ = flow_history_key(definition_, info());
  std::optional<scaling::WorkloadSize> workload_;  // for the next read
  Scale scale_;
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

void FlowHistories::forget_idle(std::int64_t now_ms) {
  std::erase_if(histories_, [&](const auto& one) { return now_ms - one.second.read_at_ms >= kKeptMs; });
}

std::shared_ptr<Trigger> with_delay_target(std::shared_ptr<Trigger> lag, const TriggerDefinition& definition,
                                           TriggerInfo info, std::shared_ptr<FlowHistories> histories) {
  if (!info.delay.enabled()) return lag;
  return std::make_shared<DelayTrigger>(std::move(info), std::move(lag), std::move(histories), definition);
}

}  // namespace gantry::triggers
