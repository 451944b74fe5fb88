#include "source_kafka/trigger_value.h"

#include <algorithm>
#include <cmath>

#include "base/words.h"
#include "kafka/groups/background_topics.h"
#include "kafka/groups/group_status.h"

namespace gantry::source_kafka {
namespace {

constexpr double kDefaultHpaTolerance = 0.1;

// Sums are doubles, like the metric, so that no offset or threshold can overflow them.
struct LagTotals {
  std::int64_t partitions = 0;
  std::int64_t partitions_with_lag = 0;
  std::int64_t members = 0;  // 0 also if they are unknown
  double measured = 0;
  double without_offset = 0;  // left out by scaleToZeroOnInvalidOffset
  double keep_alive = 0;      // added so that a consumer runs until it has committed a valid offset
  double persistent = 0;      // left out by excludePersistentLag
  double background = 0;      // left out by backgroundTopics
  double since_commit = 0;    // left out until the next commit
  std::int64_t oldest_age_ms = 0;
  std::string lag_unknown;
  std::string age_unknown;

  double waiting() const { return measured - without_offset; }
};

kafka::PartitionLag settle(kafka::PartitionLag partition, const CommitProgress& progress,
                           std::chrono::seconds interval) {
  if (!partition.lag || !progress.is_between_commits(interval)) return partition;
  partition.lag = std::min(*partition.lag, progress.lag_at_commit);
  if (partition.age_ms && progress.age_at_commit_ms)
    partition.age_ms = std::min(partition.age_ms, progress.age_at_commit_ms);
  return partition;
}

// With `latest`, a consumer that starts without a valid commit skips everything that was written while none was running.
bool needs_a_consumer(const kafka::PartitionLag& partition) {
  if (partition.policy != kafka::ResetPolicy::latest) return false;
  if (partition.never_committed) return true;
  return partition.lag == 0 && partition.committed && partition.committed < partition.log_start;
}

// Only a running consumer can show which topics such a group reads.
bool has_no_topics(const kafka::GroupLag& group) { return group.partitions.empty() && group.missing_topics.empty(); }

void keep_first_reason(std::string& reason, const kafka::PartitionLag& one) {
  if (reason.empty()) reason = fmt::format("{} partition {}: {}", one.partition.topic, one.partition.id, one.unknown);
}

LagTotals sum_partitions(const TriggerOptions& options, const TrackedLag& reading,
                         std::chrono::milliseconds persistent_after, Offline offline) {
  LagTotals totals;
  if (reading.group.description) totals.members = std::ssize(reading.group.description->members);
  const auto passed_over =
      options.exclude_persistent_lag ? kafka::passed_over_partitions(reading.group) : std::set<kafka::TopicPartition>();
  // As in KEDA, a threshold counts every topic, so detected background topics do not apply.
  const auto background = kafka::background_topics_of(
      reading.group, options.background_topics_in(reading.group).value_or(std::set<std::string>()));
  for (std::size_t i = 0; i < reading.progress.size(); ++i) {
    const kafka::PartitionLag& one = reading.group.partitions[i];
    if (!options.covers(one.partition.id)) continue;
    ++totals.partitions;
    const auto lag = static_cast<double>(one.lag.value_or(0));
    totals.measured += lag;
    if (offline == Offline::left_out && kafka::is_offline(one)) continue;
    if (!one.lag) keep_first_reason(totals.lag_unknown, one);
    if (one.never_committed && options.scale_to_zero_on_invalid_offset) {
      totals.without_offset += lag;
    } else if (needs_a_consumer(one) && !options.scale_to_zero_on_invalid_offset) {
      ++totals.keep_alive;
      ++totals.partitions_with_lag;
    } else if (background.contains(one.partition.topic)) {
      totals.background += lag;
    } else if (options.exclude_persistent_lag && (one.committed || passed_over.contains(one.partition)) &&
               reading.progress[i].stalled_for >= persistent_after) {
      totals.persistent += lag;
    } else if (lag > 0) {
      const kafka::PartitionLag settled = settle(one, reading.progress[i], options.commit_interval);
      ++totals.partitions_with_lag;
      totals.since_commit += lag - static_cast<double>(*settled.lag);
      totals.oldest_age_ms = std::max(totals.oldest_age_ms, settled.age_ms.value_or(0));
      if (!settled.age_ms) keep_first_reason(totals.age_unknown, one);
    }
  }
  if (totals.partitions == 0 && !reading.group.partitions.empty())
    totals.lag_unknown = "partitionLimitation matches no partition of the topic";
  if (has_no_topics(reading.group) && !options.scale_to_zero_on_invalid_offset) totals.keep_alive = 1;
  if (options.starts_jobs) totals.keep_alive = std::min(totals.keep_alive, 1.0);
  return totals;
}

// The smallest divisor of the partition count at which each consumer's share is within the threshold.
std::int64_t even_consumer_count(double lag, std::int64_t partitions, double threshold) {
  for (std::int64_t consumers = 1; consumers < partitions; ++consumers) {
    if (partitions % consumers == 0 && lag <= static_cast<double>(consumers) * threshold) return consumers;
  }
  return partitions;
}

// Changes the counted value and records why, if it differs.
void adjust(scaling::MetricReading& metric, double value, std::string_view summary, std::string_view rule) {
  if (value == *metric.value) return;
  if (!metric.measured) metric.measured = *metric.value;
  metric.why_short = fmt::format("{} {}", summary, grouped(static_cast<std::int64_t>(std::min(*metric.value, 9e18))));
  metric.why_counted += fmt::format("{}{} ({})", metric.why_counted.empty() ? "" : "; ", metric.why_short, rule);
  metric.value = value;
}

void cap_at_partitions(scaling::MetricReading& metric, const TriggerOptions& options, const LagTotals& totals) {
  if (options.allow_idle_consumers || totals.partitions == 0) return;
  const std::int64_t threshold = options.lag_threshold;
  const bool with_lag = options.limit_to_partitions_with_lag;
  const std::int64_t consumers = with_lag ? totals.partitions_with_lag : totals.partitions;
  adjust(metric, std::min(*metric.value, static_cast<double>(consumers) * static_cast<double>(threshold)),
         "capped from",
         fmt::format("{}{} x {}: further consumers would be idle", plural(consumers, "partition"),
                     with_lag ? " with lag" : "", threshold));
}

// An HPA ignores a value within its tolerance, so the cap would keep a group just short of one consumer per partition.
void pass_hpa_tolerance(scaling::MetricReading& metric, double uncapped, const TriggerOptions& options,
                        const LagTotals& totals) {
  const double current = static_cast<double>(totals.members) * static_cast<double>(options.lag_threshold);
  const double least = std::floor(current * (1 + kDefaultHpaTolerance) + 1e-6) + 1;
  if (*metric.value <= current || *metric.value >= least || uncapped < least) return;
  adjust(metric, least, "raised from",
         fmt::format("the HPA ignores a change of up to 10 % from {}", plural(totals.members, "member")));
}

void count_messages(scaling::MetricReading& metric, const TriggerOptions& options, const LagTotals& totals) {
  metric.value = totals.measured;
  adjust(metric, *metric.value - totals.without_offset, "reduced from",
         "scaleToZeroOnInvalidOffset: partitions without a commit do not count");
  adjust(metric, *metric.value + totals.keep_alive, "raised from",
         totals.partitions == 0 ? "a group without members or commits counts 1"
                                : "offsetResetPolicy latest: a partition without a valid commit counts 1");
  adjust(metric, *metric.value - totals.persistent, "reduced from",
         "excludePersistentLag: stalled partitions do not count");
  if (*metric.value == 0) return;
  // At least 1, because an HPA may scale to zero on the value alone.
  adjust(metric, std::max(1.0, *metric.value - totals.background), "reduced from",
         "backgroundTopics: their records only keep a replica running");
  adjust(metric, std::max(1.0, *metric.value - totals.since_commit), "at the last commit; now",
         "commitIntervalSeconds: newer records may already be processed");
  const double uncapped = *metric.value;
  if (options.ensure_even_distribution) {
    const auto threshold = static_cast<double>(options.lag_threshold);
    const std::int64_t consumers = even_consumer_count(*metric.value, totals.partitions, threshold);
    adjust(metric, static_cast<double>(consumers) * threshold, "rounded from",
           fmt::format("ensureEvenDistributionOfPartitions: {} for {}", plural(consumers, "consumer"),
                       plural(totals.partitions, "partition")));
  }
  cap_at_partitions(metric, options, totals);
  pass_hpa_tolerance(metric, uncapped, options, totals);
}

}  // namespace

scaling::TriggerReading unknown_value(const TriggerOptions& options, const std::string& reason) {
  scaling::TriggerReading value;
  value.metrics.push_back({std::string(triggers::kLagMetric), std::unexpected(reason), {}, {}});
  if (options.lag_seconds_threshold)
    value.metrics.push_back({std::string(triggers::kLagSecondsMetric), std::unexpected(reason), {}, {}});
  return value;
}

scaling::TriggerReading trigger_value(const TriggerOptions& options, const TrackedLag& reading,
                                      std::optional<std::chrono::milliseconds> persistent_after, Offline offline) {
  const auto default_persistent_after = std::max(3 * options.commit_interval, std::chrono::seconds(30));
  const LagTotals totals =
      sum_partitions(options, reading, persistent_after.value_or(default_persistent_after), offline);
  const bool active = totals.keep_alive > 0 || totals.waiting() > static_cast<double>(options.activation_lag_threshold);
  if (!totals.lag_unknown.empty()) {
    scaling::TriggerReading value = unknown_value(options, totals.lag_unknown);
    if (active)
      value.active = true;  // some partitions can show that there is work; only all can show that there is none
    return value;
  }
  scaling::TriggerReading value = unknown_value(options, totals.age_unknown);
  value.active = active;
  count_messages(value.metrics.front(), options, totals);
  if (options.lag_seconds_threshold && totals.age_unknown.empty())
    value.metrics.back().value = static_cast<double>(totals.oldest_age_ms) / 1'000;
  return value;
}

std::string commit_notice(const kafka::GroupLag& group) {
  for (const kafka::PartitionLag& one : group.partitions) {
    if (!one.invalid_commit) continue;
    return fmt::format(
        "{} partition {}: committed offset {} is beyond the log end {}, so a consumer runs to replace it; to reset the "
        "offsets yourself, pause the object",
        one.partition.topic, one.partition.id, *one.invalid_commit, one.log_end.value_or(0));
  }
  if (has_no_topics(group))
    return fmt::format("group {} has no members and no committed offsets; unless it is new, check its name",
                       group.group);
  if (group.has_commits() || group.partitions.empty()) return {};
  return fmt::format("group {} has not committed an offset yet, so offsetResetPolicy applies", group.group);
}

bool awaits_first_commit(const kafka::GroupLag& group) {
  return std::ranges::any_of(group.partitions, needs_a_consumer);
}

std::string expiring_commit(const TriggerOptions& options, const kafka::GroupLag& group, bool is_shared) {
  if (!group.expires_by_commit && !is_shared) return {};
  for (const kafka::PartitionLag& one : group.partitions) {
    if (!one.commit_may_expire || !options.covers(one.partition.id)) continue;
    return fmt::format("without a member, the offset of {} partition {} could expire (dailyVisit)", one.partition.topic,
                       one.partition.id);
  }
  return {};
}

kafka::GroupLag settled_lag(const TriggerOptions& options, const TrackedLag& reading) {
  kafka::GroupLag settled{reading.group.group, {}, reading.group.description};
  for (std::size_t i = 0; i < reading.progress.size(); ++i) {
    const kafka::PartitionLag& one = reading.group.partitions[i];
    if (options.covers(one.partition.id))
      settled.partitions.push_back(settle(one, reading.progress[i], options.commit_interval));
  }
  return settled;
}

}  // namespace gantry::source_kafka
