#include <algorithm>
#include <cmath>

#include "net/clock.h"
#include "scaler/handlers/handlers.h"
#include "triggers/definition.h"

namespace gantry::scaler {
namespace {

// KEDA calls IsActive only after GetMetrics has succeeded. A value for one replica cannot shrink a workload that has none.
// Only Kubernetes knows that: a group also has no consumers while its pods start or crash.
bool awaits_first_worker(Questions& questions, const ScaledObjectRef& ref, const triggers::TriggerRead& read) {
  if (read.value.active != true) return false;
  // A broker that is down lists no queues. A queue whose own lag is unknown may need an operator before any consumer.
  const auto is_doubtful = [](const lag::QueueReading& queue) { return !queue.lag; };
  if (std::ranges::any_of(read.readings, [&](const auto& one) { return one && std::ranges::any_of(one->queues, is_doubtful); }))
    return false;
  const auto workload = questions.replicas ? questions.replicas->workload_of(ref.namespace_, ref.name) : std::nullopt;
  return workload && workload->desired == 0;
}

}  // namespace

boost::asio::awaitable<Result<double>> get_metrics(Questions& questions, ScaledObjectRef ref, std::string metric_name) {
  if (questions.replicas) co_await questions.replicas->wake();
  auto trigger = parse_trigger(questions, ref);
  if (!trigger) co_return std::unexpected(trigger.error());
  const auto& specs = (*trigger)->info().metrics;
  if (std::ranges::none_of(specs, [&](const auto& spec) { return spec.name == metric_name; })) {
    if (specs.front().name != triggers::kLagMetric) {
      co_return fail(Errc::invalid_argument, "metricName: expected {}, got \"{}\"", specs.front().name, metric_name);
    }
    co_return fail(Errc::invalid_argument, "metricName: expected one of {}, {} (with lagSecondsThreshold), got \"{}\"",
                   triggers::kLagMetric, triggers::kLagSecondsMetric, metric_name);
  }
  pass_workload(questions, ref, **trigger);
  if (metric_name == specs.front().name) (*trigger)->begin_poll();
  const std::int64_t began_ms = net::steady_now_ms();
  const auto read = co_await (*trigger)->read(questions.reader->reading_max_age(**trigger));
  Result<double> value = fail(Errc::internal, "{} is not among what was read", metric_name);
  std::string unknown;
  if (!read) {
    value = std::unexpected(read.error());
  } else if (const scaling::MetricReading* metric = read->value.find(metric_name)) {
    if (!metric->value && awaits_first_worker(questions, ref, *read)) {
      value = std::ranges::find(specs, metric_name, &scaling::MetricSpec::name)->target;
      unknown =
          fmt::format("{} is unknown, but a known backlog starts one replica: {}", metric_name, metric->value.error());
    } else if (!metric->value) {
      value = fail(Errc::unavailable, "{} of {}/{} is unknown: {}", metric_name, ref.namespace_, ref.name,
                   metric->value.error());
    } else if (!std::isfinite(*metric->value) || *metric->value < 0) {
      value =
          fail(Errc::internal, "{} of {}/{} is no number: {}", metric_name, ref.namespace_, ref.name, *metric->value);
    } else {
      value = *metric->value;
    }
  }
  record(questions, ref, &(*trigger)->info(), &read, value ? unknown : value.error().message,
         net::steady_now_ms() - began_ms);
  co_return value;
}

}  // namespace gantry::scaler
