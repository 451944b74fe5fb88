#include "scaler/metrics_readers.h"

#include "net/clock.h"
#include "rocketmq/identity.h"

namespace gantry::scaler {

using boost::asio::awaitable;

namespace {

void pass_hpa_workload(Questions& questions, const metrics_api::MetricName& metric, triggers::Trigger& trigger) {
  // Only a delay target prescribes the HPA's target.
  using enum triggers::Scale::Kind;
  const triggers::Scale unknown{trigger.info().delay.enabled() ? per_replica : opaque};
  trigger.set_scale([watch = questions.replicas, metric, unknown] {
    if (!watch) return unknown;
    return watch->scale_by_metric(metric.namespace_name, metric.name, metric.selector).value_or(unknown);
  });
  if (!questions.replicas || !trigger.info().delay.enabled()) return;
  if (const auto size = questions.replicas->workload_by_metric(metric.namespace_name, metric.name, metric.selector))
    trigger.set_workload(*size);
}

awaitable<Result<scaling::TriggerReading>> read_value(std::shared_ptr<Questions> questions,
                                                      triggers::TriggerDefinition definition,
                                                      metrics_api::MetricName metric) {
  const auto trigger = questions->reader->bind(definition);
  if (!trigger) co_return fail(Errc::invalid_argument, "{}", triggers::to_string(trigger.error()));
  pass_hpa_workload(*questions, metric, **trigger);
  auto read = co_await (*trigger)->read(questions->reader->reading_max_age(**trigger));
  if ((*trigger)->info().delay.target_s) {  // for its metrics, the dashboard and `gantry explain`
    const ScaledObjectRef ref{metric.name, metric.namespace_name, definition.metadata};
    const std::string error = read ? "" : read.error().message;
    questions->objects->record(ref, &(*trigger)->info(), &read, error, net::unix_now_ms());
  }
  if (!read) co_return std::unexpected(read.error());
  co_return std::move(read->value);
}

awaitable<Result<lag::HeldLag>> read_held(std::shared_ptr<triggers::TriggerReader> reader,
                                          triggers::TriggerDefinition definition) {
  const auto trigger = reader->bind(definition);
  if (!trigger) co_return fail(Errc::invalid_argument, "{}", triggers::to_string(trigger.error()));
  co_return co_await (*trigger)->read_per_consumer(reader->reading_max_age(**trigger));
}

}  // namespace

metrics_api::Readers metrics_readers(std::shared_ptr<Questions> questions) {
  metrics_api::Readers readers;
  readers.read_trigger = [questions](triggers::TriggerDefinition trigger, metrics_api::MetricName metric) {
    return read_value(questions, std::move(trigger), std::move(metric));
  };
  readers.read_held = [reader = questions->reader](triggers::TriggerDefinition trigger) {
    return read_held(reader, std::move(trigger));
  };
  return readers;
}

}  // namespace gantry::scaler
