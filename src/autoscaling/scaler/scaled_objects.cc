#include "scaler/scaled_objects.h"

#include <algorithm>

#include "kube/scalar.h"
#include "triggers/definition.h"
#include "triggers/delay_report.h"

namespace gantry::scaler {
namespace {

constexpr std::size_t kIdOfClusterMax = 255;  // characters of its name servers
constexpr std::size_t kSubjectBytesMax = 255;
constexpr std::int64_t kOnePollMs = 1'000;  // its questions come together

// Where the metadata was not understood, the record bears the names that were given: once mended it is the same trigger.
std::string raw(const ScaledObjectRef& ref, const char* key) {
  const auto found = ref.metadata.find(key);
  return found == ref.metadata.end() ? std::string() : found->second.substr(0, 255);
}

std::string raw_topics(const ScaledObjectRef& ref) {
  std::string topics = raw(ref, "topics");
  return topics.empty() ? raw(ref, "topic") : topics;
}

std::string label_of(const ScaledObjectRef& ref) {
  if (const std::string topics = raw_topics(ref); !topics.empty()) return "Topic " + topics;
  if (const std::string group = raw(ref, "consumerGroup"); !group.empty()) return "Group " + group;
  return "Source " + (ref.metadata.contains("source") ? raw(ref, "source") : std::string(triggers::kDefaultSource));
}

std::string addresses_of(const ScaledObjectRef& ref, const triggers::TriggerInfo* trigger) {
  if (trigger != nullptr) return triggers::normal_addresses(trigger->addresses).substr(0, kIdOfClusterMax);
  return triggers::normal_addresses(raw(ref, "nameServers"));
}

// A hash keeps long queries with the same beginning apart.
std::string short_subject(const std::string& subject) {
  if (subject.size() <= kSubjectBytesMax) return subject;
  return fmt::format("{} #{:x}", kube::shortened(subject), std::hash<std::string>()(subject));
}

std::string group_and_topics(const triggers::TriggerInfo& trigger) {
  return fmt::format("{}/{}", trigger.consumer_group, fmt::join(trigger.topics, ","));
}

// The part of the id before the addresses.
std::string what_is_read(const ScaledObjectRef& ref, const triggers::TriggerInfo* trigger) {
  if (trigger == nullptr) return fmt::format("{}/{}", raw(ref, "consumerGroup"), raw_topics(ref));
  if (trigger->subject.empty()) return group_and_topics(*trigger);
  return fmt::format("{}:{}", trigger->source, short_subject(trigger->subject));
}

// Why a metric is unknown says more than the answer to one question, and is the same for all of them.
std::string reason_of(const Result<triggers::TriggerRead>* read, std::string answered) {
  if (read == nullptr || !*read) return answered;
  for (const scaling::MetricReading& metric : (*read)->value.metrics) {
    if (metric.value) continue;
    return metric.name != triggers::kLagSecondsMetric ? metric.value.error()
                                                      : fmt::format("{}: {}", metric.name, metric.value.error());
  }
  return answered;
}

void describe(TriggerRecord& record, const triggers::TriggerInfo& trigger) {
  record.topics = trigger.topics;
  record.consumer_group = trigger.consumer_group;
  record.source = trigger.source;
  record.subject = short_subject(trigger.subject);
  record.metrics = trigger.metrics;
  record.target_delay_s = trigger.delay.target_s;
}

void keep_largest(std::optional<float>& kept, std::optional<float> value) {
  if (value) kept = std::max(*value, kept.value_or(0));
}

std::int64_t patience_ms(const TriggerRecord& record, std::int64_t least_ms) {
  return std::max(least_ms, 3 * record.ask_interval_ms);
}

}  // namespace

std::optional<double> TriggerRecord::value_of(std::string_view metric) const {
  const scaling::MetricReading* found = find(metric);
  return found != nullptr && found->value ? std::optional(*found->value) : std::nullopt;
}

std::optional<double> TriggerRecord::measured_of(std::string_view metric) const {
  const scaling::MetricReading* found = find(metric);
  if (found == nullptr || !found->value) return std::nullopt;
  return found->measured ? found->measured : std::optional(*found->value);
}

std::optional<scaling::DelayStatus> TriggerRecord::delay() const {
  if (!target_delay_s) return std::nullopt;
  return triggers::delay_status_of(*target_delay_s, reading ? &*reading : nullptr);
}

bool is_fresh(const TriggerRecord& record, std::int64_t now_ms) {
  return now_ms - record.asked_at_ms <= patience_ms(record, ScaledObjects::kQuietAfterMs);
}

bool is_late(const TriggerRecord& record, std::int64_t now_ms) {
  const auto delay = record.delay();
  return delay && is_fresh(record, now_ms) && (delay->missed || delay->wait_s > delay->target_s);
}

TriggerState state_of(const TriggerRecord& record, std::int64_t now_ms) {
  const bool waits = record.streams > 0 && record.asked_at_ms > 0;
  if (!waits && (record.predates_edit || !is_fresh(record, now_ms))) return TriggerState::not_asked;
  if (!record.last_error.empty() || !record.reading) return TriggerState::error;
  return record.reading->active.value_or(false) ? TriggerState::active : TriggerState::idle;
}

TriggerRecord* ScaledObjects::find(const ScaledObjectRef& ref, const triggers::TriggerInfo* trigger) {
  std::string addresses = addresses_of(ref, trigger);
  std::string id = fmt::format("{}@{}", what_is_read(ref, trigger), addresses);
  const Key key{ref.namespace_, ref.name, ref.observed ? id + " (observed)" : id};
  if (auto found = records_.find(key); found != records_.end()) return &found->second;
  if (trigger != nullptr) forget_mended(ref, *trigger);
  if (records_.size() >= kTriggersMax) return nullptr;
  TriggerRecord& record = records_[key];
  record.namespace_ = ref.namespace_;
  record.name = ref.name;
  record.id = std::move(id);
  record.addresses = std::move(addresses);
  record.label = label_of(ref);
  record.observed = ref.observed;
  return &record;
}

// Of the same topics and group, and never understood: its name servers are mended now.
void ScaledObjects::forget_mended(const ScaledObjectRef& ref, const triggers::TriggerInfo& trigger) {
  const std::string prefix = group_and_topics(trigger) + "@";
  auto it = records_.lower_bound({ref.namespace_, ref.name, prefix});
  while (it != records_.end() && it->second.namespace_ == ref.namespace_ && it->second.name == ref.name &&
         it->second.id.starts_with(prefix)) {
    it = it->second.metrics.empty() && !it->second.observed ? records_.erase(it) : std::next(it);
  }
}

void ScaledObjects::forget_replaced(const TriggerRecord& by) {
  auto it = records_.lower_bound({by.namespace_, by.name, std::string()});
  for (std::size_t seen = 0; seen < kSiblingsMax && it != records_.end(); ++seen) {
    const TriggerRecord& record = it->second;
    if (record.namespace_ != by.namespace_ || record.name != by.name) return;
    const std::int64_t polls_ms = 2 * std::max(record.ask_interval_ms, by.ask_interval_ms);
    // asked about once only, nobody knows its rhythm: the HPA may ask about others far more often
    const bool replaced = &record != &by && !record.observed && !by.observed && record.streams == 0 &&
                          record.ask_interval_ms > 0 && record.first_asked_at_ms < by.first_asked_at_ms &&
                          by.asked_at_ms - record.asked_at_ms > std::max(kReplacedAfterMs, polls_ms);
    it = replaced ? records_.erase(it) : std::next(it);
  }
}

// After an edit, KEDA polls all of the object's triggers at once. An error that it leaves out is no longer current.
void ScaledObjects::note_edit(const TriggerRecord& added, std::int64_t began_ms) {
  auto it = records_.lower_bound({added.namespace_, added.name, std::string()});
  for (std::size_t seen = 0; seen < kSiblingsMax && it != records_.end(); ++seen, ++it) {
    TriggerRecord& record = it->second;
    if (record.namespace_ != added.namespace_ || record.name != added.name) return;
    if (record.observed || record.last_error.empty()) continue;
    record.predates_edit |= began_ms - record.asked_at_ms > kOnePollMs;
  }
}

// A group that never consumed looks the same whether it is new or its name is wrong: an error it is not, but somebody
// who wonders has to be told.
std::string notice_of(const triggers::TriggerInfo& trigger, const triggers::TriggerRead& read) {
  if (!read.notice.empty()) return read.notice;
  bool never = false;
  for (const auto& reading : read.readings) {
    if (!reading || reading->consumers.value_or(0) > 0) return {};
    for (const lag::QueueReading& queue : reading->queues) {
      if (!queue.never_committed && queue.broker_offset != 0) return {};
      never |= queue.never_committed;
    }
  }
  if (!never) return {};
  return fmt::format(
      "group {} has never committed an offset here, and no consumer of it is connected: a new or broadcasting "
      "group, or is the name wrong?{}",
      trigger.consumer_group, trigger.source == triggers::kDefaultSource ? " (gantry group list)" : "");
}

ScaledObjects::Change ScaledObjects::record(const ScaledObjectRef& ref, const triggers::TriggerInfo* trigger,
                                            const Result<triggers::TriggerRead>* read, std::string error,
                                            std::int64_t now_ms, std::int64_t took_ms) {
  TriggerRecord* record = find(ref, trigger);
  if (record == nullptr) return Change::none;
  const bool failed = !record->last_error.empty();
  if (record->asked_at_ms > 0 && now_ms - record->asked_at_ms > kOnePollMs)
    record->ask_interval_ms = now_ms - record->asked_at_ms;
  record->asked_at_ms = now_ms;
  if (record->first_asked_at_ms == 0) record->first_asked_at_ms = now_ms;
  record->predates_edit = false;
  if (++record->asked == 1 && !ref.observed) note_edit(*record, now_ms - took_ms);
  forget_replaced(*record);
  if (trigger != nullptr) {
    describe(*record, *trigger);
  } else if (record->metrics.empty()) {
    record->consumer_group = raw(ref, "consumerGroup");
    record->source = ref.metadata.contains("source") ? raw(ref, "source") : std::string(triggers::kDefaultSource);
    record->topics.clear();
    if (std::string topics = raw_topics(ref); !topics.empty()) record->topics = {std::move(topics)};
  }
  record->reading.reset();
  record->missing.reset();
  record->lacks_part = false;
  const bool had_notice = !std::exchange(record->notice, {}).empty();
  if (read != nullptr && *read) {
    record->reading = (*read)->value;
    if ((*read)->gap) record->missing = (*read)->gap->kind;
    record->lacks_part = (*read)->lacks_part;
    if (trigger != nullptr) record->notice = notice_of(*trigger, **read);
  }
  error = reason_of(read, std::move(error));
  if (error.size() > kErrorCharsMax) error = error.substr(0, kErrorCharsMax) + " ...";
  if (!error.empty()) {
    record->last_error_at_ms = now_ms;
    record->newest_error = error;
    ++record->failed;
  }
  record->last_error = std::move(error);
  record->invalid = trigger == nullptr;
  const std::optional<float> lag = record->value_of(record->main_metric());
  const std::optional<float> measured = record->measured_of(record->main_metric());
  const std::optional<float> seconds = record->value_of(triggers::kLagSecondsMetric);
  const auto delay = record->delay();
  const std::optional<float> wait_s = delay ? delay->wait_s : std::nullopt;
  const std::int64_t step_ms = ref.observed ? kObservedHistoryStepMs : kHistoryStepMs;
  if (record->history.empty() || now_ms - record->history.back().at_ms >= step_ms) {
    if (record->history.size() >= kHistoryMax) record->history.pop_front();
    record->history.push_back({now_ms, lag, measured, seconds, wait_s});
    if (on_sample_) on_sample_(*record, record->history.back());
  } else {
    keep_largest(record->history.back().lag, lag);
    keep_largest(record->history.back().measured, measured);
    keep_largest(record->history.back().lag_seconds, seconds);
    keep_largest(record->history.back().wait_s, wait_s);
  }
  if (on_health_ && !ref.observed && (failed || !record->last_error.empty())) on_health_(ref, *record);
  if (on_delay_ && !ref.observed && delay) on_delay_(ref, *record);
  if (failed == !record->last_error.empty())
    return had_notice || record->notice.empty() ? Change::none : Change::notice;
  return failed ? Change::well : Change::fails;
}

void ScaledObjects::pushes(const ScaledObjectRef& ref, const triggers::TriggerInfo& trigger, bool open) {
  TriggerRecord* record = find(ref, &trigger);
  if (record == nullptr) return;
  if (open) {
    ++record->streams;
    describe(*record, trigger);
  } else if (record->streams > 0) {  // opened before there was room for its record
    --record->streams;
  }
}

void ScaledObjects::forget_old(std::int64_t now_ms) {
  std::erase_if(records_, [&](const auto& entry) {
    const TriggerRecord& record = entry.second;
    return record.streams == 0 && now_ms - record.asked_at_ms > patience_ms(record, kForgetAfterMs);
  });
}

}  // namespace gantry::scaler
