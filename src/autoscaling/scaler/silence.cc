#include "scaler/silence.h"

#include "prometheus/text_writer.h"

namespace gantry::scaler {
namespace {

constexpr std::int64_t kSilentAfterMinMs = 60'000;  // or two polling intervals, if that is longer

std::int64_t last_poll_ms(const ScaledObjects& objects, const NamingObject& object) {
  std::int64_t last_ms = 0;
  const auto& records = objects.records();
  for (auto it = records.lower_bound({object.namespace_name, object.name, std::string()}); it != records.end(); ++it) {
    if (it->second.namespace_ != object.namespace_name || it->second.name != object.name) break;
    if (!it->second.observed) last_ms = std::max(last_ms, it->second.asked_at_ms);
  }
  return last_ms;
}

}  // namespace

void SilenceTracker::update(const Replicas& replicas, const ScaledObjects& objects, std::int64_t now_ms) {
  const auto before = std::exchange(tracked_, {});
  for (NamingObject& object : replicas.naming_objects()) {
    std::pair key(object.namespace_name, object.name);
    const auto known = before.find(key);
    const std::int64_t since_ms = known == before.end() || object.paused
                                      ? now_ms
                                      : std::max(known->second.quiet_since_ms, last_poll_ms(objects, object));
    const bool silent =
        now_ms - since_ms > std::max(kSilentAfterMinMs, std::int64_t{2'000} * object.polling_interval_s);
    tracked_.emplace(std::move(key), Tracked{std::move(object), since_ms, silent});
  }
}

std::string SilenceTracker::series() const {
  constexpr std::size_t kBytesMax = 16 << 20;
  prometheus::TextWriter writer(kBytesMax);
  const auto each = [&](std::string_view name, std::string_view help, const auto& holds) {
    writer.family(name, prometheus::SeriesType::gauge, help);
    for (const auto& [key, one] : tracked_)
      writer.sample(prometheus::labels({{"namespace", key.first}, {"name", key.second}}), holds(one) ? 1.0 : 0.0);
  };
  each("gantry_scaler_object_silent", "1 if the ScaledObject names this scaler, and KEDA does not poll this replica.",
       [](const Tracked& one) { return one.silent; });
  each("gantry_scaler_object_paused", "1 while KEDA has paused the ScaledObject.",
       [](const Tracked& one) { return one.object.paused; });
  each("gantry_scaler_object_metric_missing", "1 if the ScaledObject's HPA has only cpu or memory metrics.",
       [](const Tracked& one) { return one.object.lacks_metric; });
  return writer.take();
}

TriggerRecord unpolled_record(const NamingObject& object) {
  TriggerRecord record;
  record.namespace_ = object.namespace_name;
  record.name = object.name;
  if (!object.paused) record.notice = kNotPolledNotice;
  return record;
}

}  // namespace gantry::scaler
