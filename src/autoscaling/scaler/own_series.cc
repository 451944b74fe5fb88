#include "scaler/own_series.h"

#include <algorithm>
#include <map>
#include <utility>

#include "prometheus/text_writer.h"
#include "scaler/arithmetic.h"
#include "triggers/definition.h"
#include "triggers/delay_report.h"

namespace gantry::scaler {

using prometheus::SeriesType;

namespace {
constexpr std::size_t kTextBytesMax = 16 << 20;
constexpr std::size_t kTriggerBytes = 8 << 10;  // More than the series of most triggers need.

std::string trigger_labels(const TriggerRecord& record) {
  if (!record.subject.empty()) {
    return prometheus::labels({{"namespace", record.namespace_},
                               {"name", record.name},
                               {"source", record.source},
                               {"subject", record.subject},
                               {"address", record.addresses}});
  }
  const std::string topics = fmt::format("{}", fmt::join(record.topics, ","));
  return prometheus::labels({{"namespace", record.namespace_},
                             {"name", record.name},
                             {"topics", topics},
                             {"group", record.consumer_group},
                             {"name_servers", record.addresses}});
}

struct ExportedTrigger {
  const TriggerRecord* record = nullptr;
  bool is_stale = false;
};

// By labels. A trigger can be both observed and polled by KEDA; it then has one series, from KEDA's readings.
std::map<std::string, ExportedTrigger> exported_triggers(const ScaledObjects& objects, std::int64_t now_ms,
                                                         const Replicas& replicas) {
  std::map<std::string, ExportedTrigger> exported;
  for (const auto& [key, record] : objects.records()) {
    const bool is_stale =
        !is_fresh(record, now_ms) || replicas.find(record.namespace_, record.name, record.observed).paused;
    ExportedTrigger& entry = exported[trigger_labels(record)];
    if (entry.record == nullptr || std::pair(is_stale, record.observed) < std::pair(entry.is_stale, entry.record->observed))
      entry = {&record, is_stale};
  }
  return exported;
}

// Whether a lower bound is what keeps the workload at its size. Without that size, any active workload counts.
bool blocks_scale_in(const TriggerRecord& record, const Replicas& replicas) {
  if (!record.missing || record.observed) return false;
  const ObjectReplicas sizes = replicas.find(record.namespace_, record.name);
  if (!sizes.current) return !record.reading || record.reading->active != false;
  const auto asks_for_more = [&](const scaling::MetricSpec& spec) {
    return replicas_for(spec, record.find(spec.name)) > sizes.current;
  };
  return *sizes.current > sizes.min.value_or(0) && std::ranges::none_of(record.metrics, asks_for_more);
}

}  // namespace

std::string own_series(const ScaledObjects& objects, const OwnCounts& counts, std::int64_t now_ms,
                       const Replicas& replicas) {
  const auto exported = exported_triggers(objects, now_ms, replicas);
  prometheus::TextWriter writer(kTextBytesMax);
  writer.reserve(exported.size() * kTriggerBytes);
  const auto single = [&](const char* name, const char* help, std::size_t value) {
    writer.family(name, SeriesType::gauge, help);
    writer.sample("", value);
  };
  single("gantry_scaler_triggers", "Triggers that were asked about in the last 15 minutes.", objects.records().size());
  single("gantry_scaler_watched_triggers", "Triggers watched for their first message.", counts.watched);
  single("gantry_scaler_clusters", "Clusters connected.", counts.clusters);
  single("gantry_scaler_grpc_calls_open", "gRPC calls open, streams included.", counts.calls);

  const auto each = [&](std::string_view name, SeriesType type, std::string_view help, const auto& value) {
    writer.family(name, type, help);
    for (const auto& [labels, trigger] : exported) {
      if (type == SeriesType::gauge && trigger.is_stale) continue;
      if (const std::optional<double> number = value(*trigger.record)) writer.sample(labels, *number);
    }
  };
  const auto metric = [](std::string_view name) {
    return [name](const TriggerRecord& record) { return record.value_of(name); };
  };
  each("gantry_scaler_trigger_lag_messages", SeriesType::gauge,
       "Lag as measured: messages that the group has not consumed, whatever the trigger's options make of them.",
       [](const TriggerRecord& record) { return record.measured_of(triggers::kLagMetric); });
  each("gantry_scaler_trigger_value_messages", SeriesType::gauge,
       "Messages as told to KEDA: with retries, and at most queues x lagThreshold for classic consumers.",
       metric(triggers::kLagMetric));
  each("gantry_scaler_trigger_lag_seconds", SeriesType::gauge, "Age of the oldest message, as told to KEDA.",
       metric(triggers::kLagSecondsMetric));
  each("gantry_scaler_trigger_lag_threshold_messages", SeriesType::gauge, "Messages a replica: lagThreshold.",
       [](const TriggerRecord& record) -> std::optional<double> {
         if (record.metrics.empty() || record.main_metric() != triggers::kLagMetric) return std::nullopt;
         return record.metrics.front().target;
       });
  each("gantry_scaler_trigger_value", SeriesType::gauge, "Value reported to KEDA by a trigger that measures no lag.",
       [](const TriggerRecord& record) -> std::optional<double> {
         if (record.main_metric() == triggers::kLagMetric) return std::nullopt;
         return record.value_of(record.main_metric());
       });
  each("gantry_scaler_trigger_active", SeriesType::gauge, "1: active at the last question, 0: not.",
       [](const TriggerRecord& record) -> std::optional<double> {
         if (!record.reading || !record.reading->active) return std::nullopt;
         return *record.reading->active ? 1 : 0;
       });
  each("gantry_scaler_trigger_up", SeriesType::gauge,
       "1: all that the last question needs is known, 0: KEDA gets an error.",
       [](const TriggerRecord& record) -> std::optional<double> {
         if (record.asked_at_ms == 0) return std::nullopt;  // only a stream was opened
         return record.last_error.empty() ? 1 : 0;
       });
  writer.family("gantry_scaler_trigger_lower_bound", SeriesType::gauge,
                "1 while the lag is only a lower bound, so that the workload is not scaled in; absent otherwise.");
  for (const auto& [labels, trigger] : exported) {
    if (trigger.is_stale || !trigger.record->missing) continue;
    writer.sample(labels + "," + prometheus::labels({{"missing", to_string(*trigger.record->missing)}}), 1);
  }
  each("gantry_scaler_trigger_part_missing", SeriesType::gauge,
       "1 while a broker, partition, topic or storage counts as empty, because it has been missing for over an hour.",
       [](const TriggerRecord& record) { return std::optional(record.lacks_part ? 1.0 : 0.0); });
  each("gantry_scaler_trigger_scale_in_blocked", SeriesType::gauge,
       "1 while a lower bound keeps the workload above its minimum, without asking for more replicas.",
       [&](const TriggerRecord& record) { return std::optional(blocks_scale_in(record, replicas) ? 1.0 : 0.0); });
  each("gantry_scaler_trigger_questions_total", SeriesType::counter, "Questions of KEDA about the trigger.",
       [](const TriggerRecord& record) { return std::optional(static_cast<double>(record.asked)); });
  each("gantry_scaler_trigger_errors_total", SeriesType::counter,
       "Of these questions, those to which not everything was known: KEDA got an error.",
       [](const TriggerRecord& record) { return std::optional(static_cast<double>(record.failed)); });
  for (const triggers::DelayGauge& gauge : triggers::kDelayGauges) {
    each(fmt::format("gantry_scaler_{}", gauge.name), SeriesType::gauge, gauge.help, [&](const TriggerRecord& record) {
      const auto delay = record.delay();
      return delay ? gauge.value(*delay) : std::nullopt;
    });
  }
  return writer.take();
}

}  // namespace gantry::scaler
