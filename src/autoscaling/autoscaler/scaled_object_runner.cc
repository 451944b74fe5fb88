#include "autoscaler/scaled_object_runner.h"

#include <algorithm>

namespace gantry::autoscaler {

using boost::asio::awaitable;

ScaledObjectRunner::ScaledObjectRunner(boost::asio::io_context& io, kube::ScaledObject object,
                                       scaling::ScaledObjectSpec spec, ScaleTarget target, ReadTrigger read,
                                       WallClock wall_clock)
    : object_(std::move(object)),
      target_(std::move(target)),
      read_(std::move(read)),
      wall_clock_(std::move(wall_clock)),
      autoscaler_(std::make_unique<scaling::Autoscaler>(std::move(spec), net::steady_now_ms())),
      scope_(io) {}

void ScaledObjectRunner::start() {
  scope_.spawn("the scaling of " + object_.metadata.name, [self = shared_from_this()] { return self->run(); });
}

void ScaledObjectRunner::stop() { scope_.cancel(); }

scaling::Explanation ScaledObjectRunner::explain() const { return autoscaler_->explain(net::steady_now_ms()); }

bool ScaledObjectRunner::watches_push() const {
  return target_.replicas().desired == 0 &&
         std::any_of(object_.triggers.begin(), object_.triggers.end(),
                     [](const kube::Trigger& trigger) { return trigger.type == "external-push"; });
}

awaitable<void> ScaledObjectRunner::run() {
  while (!scope_.is_cancelled()) {
    const std::int64_t until_due_ms = std::max<std::int64_t>(0, autoscaler_->next_due_ms() - net::steady_now_ms());
    std::chrono::milliseconds wait(until_due_ms);
    if (watches_push()) wait = std::min(wait, kPushInterval);
    co_await scope_.sleep(wait);
    if (scope_.is_cancelled()) co_return;

    scaling::Observation observation = co_await observe();
    if (scope_.is_cancelled()) co_return;
    const bool pushed = watches_push() && std::any_of(observation.triggers.begin(), observation.triggers.end(),
                                                      [](const auto& t) { return t.active.value_or(false); });
    if (pushed) autoscaler_->poll_at_once(net::steady_now_ms());
    if (autoscaler_->next_due_ms() <= net::steady_now_ms()) decide(observation);
  }
}

awaitable<scaling::Observation> ScaledObjectRunner::observe() {
  scaling::Observation observation;
  // one after the other: readings are shared and cached, so a second trigger of a group costs nothing
  for (std::size_t i = 0; i < autoscaler_->spec().triggers.size(); ++i) {
    observation.triggers.push_back(co_await read_(i));
  }
  const ScaleTarget::Replicas replicas = target_.replicas();
  observation.current_replicas = replicas.desired;
  observation.status_replicas = replicas.existing;
  observation.ready_replicas = replicas.ready;
  co_return observation;
}

void ScaledObjectRunner::decide(const scaling::Observation& observation) {
  const scaling::Decision& decision = autoscaler_->step(observation, net::steady_now_ms());
  decided_at_ms_ = wall_clock_();
  if (decision.polled) active_ = decision.active;
  last_error_.clear();
  for (const scaling::ResolvedMetric& metric : autoscaler_->metrics()) {
    if (!metric.error.empty()) last_error_ = metric.error;
  }
  if (decision.desired_replicas != observation.current_replicas) target_.scale(decision.desired_replicas);
}

}  // namespace gantry::autoscaler
