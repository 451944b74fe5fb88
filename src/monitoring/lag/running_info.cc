#include "lag/running_info.h"

#include <algorithm>
#include <cmath>
#include <limits>

#include "base/parse_number.h"
#include "wire/bodies/heartbeat.h"

namespace gantry::lag {
namespace {

constexpr std::int32_t kReportedThreadsMax = 10'000;
constexpr std::size_t kReportedEntriesMax = 4'096;  // topics and queues of one consumer
constexpr std::int32_t kDefaultPullBatch = 32;
constexpr double kHandlingSecondsMin = 1e-6;
constexpr double kHandlingSecondsMax = 86'400;

std::string_view reported_property(const wire::ConsumerRunningInfo& info, const std::string& name) {
  const auto found = info.properties.find(name);
  return found == info.properties.end() ? std::string_view() : found->second;
}

std::int32_t reported_count(const wire::ConsumerRunningInfo& info, const std::string& name) {
  return std::max(0, parse_number<std::int32_t>(reported_property(info, name)).value_or(0));
}

// Calls that began before the minute count with their whole time, so a true report can exceed its threads a little.
bool is_possible(const ConsumerReport& report) {
  double busy_threads = 0;
  for (const ConsumerReport::Topic& topic : report.topics) {
    if (!std::isfinite(topic.rate) || topic.rate < 0) return false;
    if (topic.handling_s != 0 && !(topic.handling_s >= kHandlingSecondsMin && topic.handling_s <= kHandlingSecondsMax))
      return false;
    busy_threads += topic.rate * std::min(topic.handling_s, 60.0);
  }
  // Go's client does not state its threads.
  const double threads = report.threads > 0 ? report.threads : kReportedThreadsMax;
  return threads <= kReportedThreadsMax && busy_threads <= 4 * threads * report.batch_max &&
         std::ranges::all_of(report.queues, [](const auto& queue) { return queue.unfinished >= 0; });
}

std::optional<std::int64_t> fetched_offset(const wire::ProcessQueueInfo& state) {
  // An orderly consumer moves the message that it is handling to a second table.
  std::int64_t last = state.transaction_msg_count > 0 ? state.transaction_msg_max_offset : -1;
  if (state.cached_msg_count > 0) last = std::max(last, state.cached_msg_max_offset);
  if (last >= 0 && last < std::numeric_limits<std::int64_t>::max()) return last + 1;
  return state.commit_offset >= 0 ? std::optional(state.commit_offset) : std::nullopt;
}

}  // namespace

std::optional<ConsumerReport> report_of(const wire::ConsumerRunningInfo& info) {
  // An application that pulls handles its messages where the client cannot see them.
  if (reported_property(info, "PROP_CONSUME_TYPE") == wire::kConsumeActively) return std::nullopt;
  if (info.status_table.empty() ||
      info.status_table.size() + info.mq_table.size() + info.mq_pop_table.size() > kReportedEntriesMax)
    return std::nullopt;
  ConsumerReport report{.threads = reported_count(info, "PROP_THREADPOOL_CORE_SIZE"),
                        .is_ordered = reported_property(info, "PROP_CONSUMEORDERLY") == "true"};
  report.pull_interval_ms = reported_count(info, "pullInterval");
  report.pull_batch = reported_count(info, "pullBatchSize");
  // A call never gets more than one pull.
  report.batch_max = std::clamp(reported_count(info, "consumeMessageBatchMaxSize"), 1,
                                report.pull_batch > 0 ? report.pull_batch : kDefaultPullBatch);
  for (const auto& [topic, status] : info.status_table)
    report.topics.push_back({topic, status.consume_ok_tps + status.consume_failed_tps, status.consume_rt_ms / 1'000});
  for (const auto& [queue, state] : info.mq_table) {
    if (state.dropped) continue;
    report.queues.push_back({queue.topic, queue.broker_name, queue.queue_id,
                             std::int64_t{state.cached_msg_count} + state.transaction_msg_count,
                             fetched_offset(state)});
  }
  for (const auto& [queue, state] : info.mq_pop_table) {
    if (state.dropped) continue;
    report.queues.push_back({queue.topic, queue.broker_name, queue.queue_id, std::max(0, state.wait_ack_count), {}});
  }
  return is_possible(report) ? std::optional(std::move(report)) : std::nullopt;
}

}  // namespace gantry::lag
