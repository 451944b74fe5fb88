#include "scaler/observe/observer.h"

#include <fmt/ranges.h>

#include "base/json_members.h"
#include "net/clock.h"
#include "triggers/member_reports.h"

namespace gantry::scaler {
namespace {

constexpr std::int64_t kObserveIntervalMaxMs = 5'000;
constexpr double kMeterTargetSeconds = 60;

// A delay target's status says how it is resizing the real workload, which it does not do here.
void drop_resizing(scaling::TriggerReading& reading) {
  for (scaling::MetricReading& metric : reading.metrics) {
    if (!metric.delay) continue;
    metric.delay->summary.clear();
    const scaling::MissCause cause = metric.delay->cause;
    if (cause == scaling::MissCause::catching_up || cause == scaling::MissCause::pods_not_starting)
      metric.delay->cause_text = "the real replicas are behind";
  }
}

}  // namespace

Observer::Observer(ObservedObject observed, std::shared_ptr<Questions> questions,
                   const std::shared_ptr<kube_api::Client>& api_server, Publish publish)
    : observed_(std::move(observed)),
      questions_(std::move(questions)),
      publish_(std::move(publish)),
      meters_(observed_.object.triggers.size()),
      prediction_(observed_.policy) {
  if (api_server) scale_.emplace(api_server, observed_.object.metadata.namespace_, observed_.object.scale_target_ref);
}

std::chrono::milliseconds Observer::interval() const {
  return std::chrono::milliseconds(std::min(kObserveIntervalMaxMs, observed_.policy.policy.spec.hpa_sync_period_ms));
}

ScaledObjectRef Observer::ref_of(std::size_t trigger) const {
  const kube::ScaledObject& object = observed_.object;
  return {object.metadata.name, object.metadata.namespace_, object.triggers[trigger].metadata, true};
}

boost::asio::awaitable<void> Observer::poll() {
  if (!observed_.error.empty()) {
    const kube::ObjectMeta& object = observed_.object.metadata;
    record(*questions_, {object.name, object.namespace_, {}, true}, nullptr, nullptr, observed_.error);
    co_return;
  }
  if (scale_ && net::steady_now_ms() >= next_scale_read_ms_) {
    next_scale_read_ms_ = net::steady_now_ms() + observed_.policy.policy.spec.hpa_sync_period_ms;
    real_ = co_await scale_->read();
  }
  Prediction::Round round;
  if (real_) round.replicas = *real_;
  for (std::size_t i = 0; i < meters_.size(); ++i) {
    Prediction::Round::Trigger trigger = co_await read_trigger(i);
    round.triggers.push_back(std::move(trigger));
  }
  round.at_ms = net::steady_now_ms();
  prediction_.add(round);
  publish();
}

boost::asio::awaitable<Prediction::Round::Trigger> Observer::read_trigger(std::size_t index) {
  const ScaledObjectRef ref = ref_of(index);
  Prediction::Round::Trigger result;
  const auto trigger = parse_trigger(*questions_, ref);
  if (!trigger) {
    result.reading.error = trigger.error().message;
    co_return result;
  }
  if (real_) (*trigger)->set_workload({.desired = *real_, .ready = std::nullopt, .max = std::nullopt});
  // The age of a cached reading would distort the arrival rate.
  const auto max_age = observed_.policy.triggers[index].measures_lag ? interval() / 10 : interval();
  auto read = co_await (*trigger)->read(max_age);
  if (read) {
    drop_resizing(read->value);
    result = measure(index, (*trigger)->info(), *read);
  } else {
    result.reading.error = read.error().message;
  }
  record(*questions_, ref, &(*trigger)->info(), &read, result.reading.error.value_or(""));
  co_return result;
}

Prediction::Round::Trigger Observer::measure(std::size_t index, const triggers::TriggerInfo& info,
                                             const triggers::TriggerRead& read) {
  Prediction::Round::Trigger result{.reading = read.value};
  if (!observed_.policy.triggers[index].measures_lag || read.value.metrics.empty()) return result;
  Meter& meter = meters_[index];
  result.offsets = meter.sampler.sample(read.readings, info.shared_queues, net::steady_now_ms());
  if (!result.offsets) return result;
  result.offsets->reports = triggers::member_reports(read.readings, *result.offsets);
  scaling::TriggerReading measured = read.value;
  if (!info.delay.target_s && measured.metrics.front().value) {
    scaling::DelayOptions options = info.delay;
    options.target_s = kMeterTargetSeconds;
    if (!meter.target) meter.target.emplace(options);
    if (real_ && info.group_share == 1) result.offsets->workload = scaling::WorkloadSize{.desired = *real_};
    meter.target->apply(*result.offsets, info.metrics.front().target, info.activation_threshold, measured);
  }
  result.offsets->partition_name = {};  // It refers to `read`.
  result.status = measured.metrics.front().delay.value_or(scaling::DelayStatus{});
  return result;
}

Comparison Observer::comparison() const {
  Comparison whole = prediction_.comparison();
  whole.totals.add(taken_over_);
  return whole;
}

void Observer::publish() const {
  const Comparison whole = comparison();
  const kube::ScaleTargetRef& target = observed_.object.scale_target_ref;
  const scaling::ScaledObjectSpec& spec = observed_.policy.policy.spec;
  ObjectReplicas replicas{.min = spec.min_replica_count,
                          .max = spec.max_replica_count,
                          .current = whole.real.replicas,
                          .desired = whole.predicted.replicas,
                          .target = fmt::format("{}/{}", target.kind, target.name),
                          .unknown = real_ ? "" : real_.error().message,
                          .observed = comparison_text(whole),
                          .comparison = whole};
  if (!observed_.skipped.empty())
    replicas.observed += fmt::format(" These triggers are left out: {}.", fmt::join(observed_.skipped, ", "));
  publish_(observed_.object.metadata, std::move(replicas));
}

boost::json::object Observer::hand_over() const {
  boost::json::object object = totals_json(comparison().totals);
  if (const auto checkpoint = prediction_.hand_over()) object["model"] = checkpoint_json(*checkpoint);
  return object;
}

void Observer::take_over(const boost::json::object& from) {
  const ObservedTotals totals = read_totals(from);
  if (totals.seconds <= taken_over_.seconds) return;
  taken_over_ = totals;
  const boost::json::object* model = object_in(from, "model");
  if (auto checkpoint = model != nullptr ? read_checkpoint(*model) : std::nullopt)
    prediction_.take_over(std::move(*checkpoint));
}

}  // namespace gantry::scaler
