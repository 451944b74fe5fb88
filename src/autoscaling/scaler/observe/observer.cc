#include "scaler/observe/observer.h"

#include "autoscaler/scaled_object_spec.h"
#include "prometheus/text_writer.h"
#include "triggers/manifest_trigger.h"

namespace gantry::scaler {

Result<ObservedObject> to_observed(kube::ScaledObject object, const triggers::SourceTable& sources) {
  ObservedObject observed;
  std::vector<kube::Trigger> served;
  std::vector<scaling::TriggerSpec> specs;
  for (std::size_t i = 0; i < object.triggers.size(); ++i) {
    kube::Trigger& trigger = object.triggers[i];
    if (!trigger.type.starts_with("external") || trigger.source.empty()) {
      observed.skipped.push_back(trigger.type);
      continue;
    }
    triggers::TriggerDefinition definition = triggers::definition_of(trigger, {}, {});
    definition.object_namespace = object.metadata.namespace_;
    auto info = sources.describe(definition);
    if (!definition.unresolved.empty()) {
      const triggers::OptionProblem problem{*definition.unresolved.begin(),
                                            "only KEDA reads the workload's environment; write the value itself"};
      info = std::unexpected(std::vector{problem});
    }
    if (!info) return std::unexpected(yaml::to_error(triggers::locate(info.error(), trigger, i, object.file)));
    if (trigger.metric_type == kube::Trigger::MetricType::value) {
      for (scaling::MetricSpec& metric : info->metrics) metric.target_type = scaling::TargetType::value;
    }
    specs.push_back({fmt::format("s{}", i), info->activation_threshold, info->metrics});
    trigger.type = "external";  // Nobody waits for a start from zero, so polling is enough.
    served.push_back(std::move(trigger));
  }
  if (served.empty()) {
    return fail(Errc::invalid_argument, "{}:{}: expected a trigger of this scaler in {}", object.file, object.line,
                object.metadata.name);
  }
  object.triggers = std::move(served);
  auto spec = autoscaler::spec_of(object, std::move(specs));
  if (!spec) return std::unexpected(spec.error());
  observed.spec = std::move(*spec);
  observed.spec.polling_interval_ms = std::min(observed.spec.polling_interval_ms, observed.spec.hpa_sync_period_ms);
  observed.object = std::move(object);
  return observed;
}

Observer::Observer(ObservedObject observed, std::shared_ptr<Questions> questions,
                   const std::shared_ptr<kube_api::Client>& api_server, Publish publish)
    : observed_(std::move(observed)),
      questions_(std::move(questions)),
      publish_(std::move(publish)),
      readings_(observed_.object.triggers.size()) {
  if (api_server) scale_.emplace(api_server, metadata().namespace_, observed_.object.scale_target_ref);
}

void Observer::start(boost::asio::io_context& io) {
  // The runner and this object own each other until stop().
  const auto self = shared_from_this();
  const auto replicas = [self] {
    const std::int32_t count = self->chosen_.value_or(1);
    return autoscaler::ScaleTarget::Replicas{count, count, count};
  };
  const auto scale = [self](std::int32_t count) {
    self->chosen_ = count;
    self->compare();
  };
  runner_ = std::make_shared<autoscaler::ScaledObjectRunner>(io, observed_.object, observed_.spec,
                                                             autoscaler::ScaleTarget{replicas, scale},
                                                             std::bind_front(&Observer::read_trigger, self));
  runner_->start();
}

void Observer::stop() {
  if (const auto runner = std::exchange(runner_, nullptr)) runner->stop();
}

boost::asio::awaitable<scaling::TriggerReading> Observer::read_trigger(std::shared_ptr<Observer> self,
                                                                       std::size_t index) {
  const kube::ScaledObject& object = self->observed_.object;
  if (index == 0 && self->scale_) self->real_ = co_await self->scale_->read();
  if (!self->chosen_) self->chosen_ = self->real_.value_or(self->observed_.spec.hpa_min_replicas());
  const ScaledObjectRef ref{object.metadata.name, object.metadata.namespace_, object.triggers[index].metadata};
  scaling::TriggerReading reading;
  if (!self->runner_) co_return reading;
  if (const auto trigger = parse_trigger(*self->questions_, ref); !trigger) {
    reading.error = trigger.error().message;
  } else {
    if (self->real_) (*trigger)->set_workload({.desired = *self->real_, .ready = std::nullopt, .max = std::nullopt});
    const auto read = co_await (*trigger)->read(self->questions_->reader->reading_max_age(**trigger));
    if (read) reading = read->value;
    if (!read) reading.error = read.error().message;
    record(*self->questions_, ref, &(*trigger)->info(), &read, reading.error.value_or(""));
  }
  self->readings_[index] = reading;
  if (index + 1 == self->readings_.size()) self->compare();
  co_return reading;
}

void Observer::compare() {
  if (!runner_) return;
  SizeComparison::Sample sample{
      .at_s = std::chrono::duration<double>(std::chrono::steady_clock::now().time_since_epoch()).count(),
      .chosen = chosen_};
  if (real_) sample.real = *real_;
  for (const scaling::TriggerReading& reading : readings_) {
    if (reading.error) sample.chosen.reset();
    for (const scaling::MetricReading& metric : reading.metrics) {
      if (!metric.value) sample.chosen.reset();
      if (!metric.delay) continue;
      sample.wait_s = std::max(sample.wait_s, metric.delay->wait_s);
      sample.missed |= metric.delay->missed;
    }
  }
  comparison_.add(sample);
  const kube::ScaleTargetRef& target = observed_.object.scale_target_ref;
  ObjectReplicas replicas{.min = observed_.spec.min_replica_count,
                          .max = observed_.spec.max_replica_count,
                          .current = sample.real,
                          .desired = sample.chosen,
                          .target = fmt::format("{}/{}", target.kind, target.name),
                          .unknown = real_ ? "" : real_.error().message,
                          .observed = comparison_.summary()};
  if (!observed_.skipped.empty())
    replicas.observed += fmt::format(" These triggers are left out: {}.", fmt::join(observed_.skipped, ", "));
  publish_(metadata(), std::move(replicas));
}

std::string observed_series(const std::vector<std::shared_ptr<Observer>>& observers) {
  constexpr std::size_t kBytesMax = 4 << 20;
  if (observers.empty()) return {};
  prometheus::TextWriter writer(kBytesMax);
  const auto sample = [&](const Observer& observer, const char* size, std::optional<double> value) {
    const kube::ObjectMeta& object = observer.metadata();
    if (!value) return;
    writer.sample(prometheus::labels({{"namespace", object.namespace_}, {"name", object.name}, {"size", size}}),
                  *value);
  };
  writer.family("gantry_scaler_observed_replicas", prometheus::SeriesType::gauge,
                "Replicas of an observed workload: the real count, and the one that Gantry would choose.");
  for (const auto& observer : observers) {
    sample(*observer, "real", observer->comparison().last().real);
    sample(*observer, "chosen", observer->comparison().last().chosen);
  }
  writer.family("gantry_scaler_observed_replica_seconds_total", prometheus::SeriesType::counter,
                "The same counts, summed over the time in which both were known.");
  for (const auto& observer : observers) {
    sample(*observer, "real", observer->comparison().real_replica_seconds());
    sample(*observer, "chosen", observer->comparison().chosen_replica_seconds());
  }
  return writer.take();
}

}  // namespace gantry::scaler
