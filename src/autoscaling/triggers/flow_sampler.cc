#include "triggers/flow_sampler.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <map>
#include <ranges>
#include <set>
#include <tuple>
#include <utility>

#include "backlog/consumer_reports.h"
#include "triggers/known_parts.h"

namespace gantry::triggers {
namespace {

using Readings = FlowSampler::Readings;

bool is_complete(const Result<lag::LagReading>& reading) {
  return reading && !reading->known_part &&
         std::ranges::all_of(reading->queues, [](const auto& one) { return one.lag && one.broker_offset; });
}

// A trigger that names only repartition topics takes them as its input.
auto topics_of(const Readings& readings, bool derived) {
  const bool has_input =
      std::ranges::any_of(readings, [](const auto& one) { return !one->internal && !one->background; });
  return readings | std::views::filter(
                        [=](const auto& one) { return !one->background && (has_input && one->internal) == derived; });
}

// The lag without what cannot be waiting.
std::int64_t waiting_in(const lag::QueueReading& queue) {
  return std::max<std::int64_t>(0, *queue.lag - queue.nominal);
}

// Excluded messages after the last own one are no backlog.
std::int64_t committed_of(const lag::QueueReading& queue) {
  return *queue.broker_offset - (waiting_in(queue) > 0 ? waiting_in(queue) + queue.excluded : 0);
}

// Compaction spares the newest records, so it can have reached only those that are old, or of unknown age because they
// were there before the first reading.
bool may_be_cleaned(const lag::QueueReading& queue, std::int64_t position, std::int64_t first_end) {
  constexpr std::int64_t kUncleanedAgeMs = 600'000;
  return position < first_end || queue.oldest_age_ms > kUncleanedAgeMs;
}

// Without a sample, the backlog shows the share, and without a backlog every message counts.
double own_share_of(const lag::LagReading& reading) {
  if (!reading.filter || reading.own_share) return reading.own_share.value_or(1);
  std::int64_t own = 0, all = 0;
  for (const lag::QueueReading& queue : reading.queues) {
    own += waiting_in(queue);
    all += waiting_in(queue) + queue.excluded;
  }
  return all > 0 ? static_cast<double>(own) / static_cast<double>(all) : 1;
}

// A filtered lag has only the group's own messages, but Kafka's includes transaction markers.
double lag_share_of(const lag::LagReading& reading) { return reading.filter ? 1 : reading.own_share.value_or(1); }

// The partitions of each sub-topology. Those that also read an input topic are left out if `derived` is set.
std::map<std::int32_t, std::int32_t> tasks_by_group(const Readings& readings, bool derived) {
  std::map<std::int32_t, std::int32_t> tasks;
  for (const auto& reading : topics_of(readings, derived))
    tasks[reading->task_group] =
        std::max(tasks[reading->task_group], static_cast<std::int32_t>(reading->queues.size()));
  if (derived) {
    for (const auto& reading : topics_of(readings, false)) tasks.erase(reading->task_group);
  }
  return tasks;
}

void add_members(const Readings& readings, scaling::FlowSample& sample) {
  if (!readings.empty()) sample.commit_speed = readings.front()->commit_speed;
  for (const auto& reading : readings) {
    if (sample.warming_up.empty()) sample.warming_up = reading->warming_up;
    if (sample.stall_cause.empty()) sample.stall_cause = reading->stall_cause;
    if (!sample.busy_share) sample.busy_share = reading->busy_share;
    sample.busy_share_may_overcount |= reading->busy_share_may_overcount;
    if (!sample.pause_s) sample.pause_s = reading->pause_s;
    sample.is_rebalancing |= reading->is_rebalancing;
    if (!sample.scale_in_pause_s) sample.scale_in_pause_s = reading->scale_in_pause_s;
    sample.is_serial |= reading->is_serial;
    sample.cooperative_poll_records = reading->cooperative_poll_records;
    if (reading->commit_speed != sample.commit_speed) sample.commit_speed.reset();  // They are different listeners.
    if (sample.incomplete.empty() && !reading->gaps.empty()) sample.incomplete = reading->gaps.front().reason;
    sample.mixes_tasks |= reading->mixes_tasks;
    sample.omits_held |= reading->omits_held_messages();
    // The topics of a group share one retry queue. With POP, only retries that no member holds are waiting.
    const auto retries = sample.shared ? reading->retry_ready : reading->retry;
    sample.retries = std::max(sample.retries, static_cast<double>(retries.value_or(0)));
    if (!reading->consumers || *reading->consumers <= sample.members.value_or(-1)) continue;
    sample.members = static_cast<std::int32_t>(*reading->consumers);
    sample.idle_members = static_cast<std::int32_t>(reading->idle_consumers);
    sample.hosts = reading->consumer_hosts;
    sample.member_hashes = reading->member_hashes;
  }
  for (const auto& [group, tasks] : tasks_by_group(readings, true)) sample.extra_tasks += tasks;
}

std::string partition_name(const Readings& readings, bool shared, std::size_t index) {
  for (const auto& reading : topics_of(readings, false)) {
    if (shared) break;
    if (index >= reading->queues.size()) {
      index -= reading->queues.size();
      continue;
    }
    const lag::QueueReading& queue = reading->queues[index];
    return fmt::format("partition {} of {}{}", queue.queue_id, reading->topic,
                       queue.broker.empty() ? "" : " on broker " + queue.broker);
  }
  return "the topic";
}

}  // namespace

// Inputs show only at a commit, so the ratio is measured from one commit to another. Until then the derived backlog
// counts only if nothing else can show the work, because a guess could be wrong by any factor.
void FlowSampler::measure_inputs_per_output(const Readings& readings, std::int64_t now_ms) {
  constexpr std::int64_t kWindowMs = 1'800'000;  // A release can change the ratio, so it covers one to two of these.
  Totals now{.at_ms = now_ms};
  for (const auto& reading : topics_of(readings, false)) {
    for (const lag::QueueReading& queue : reading->queues) {
      now.input_end += *queue.broker_offset;
      now.input_committed += committed_of(queue);
    }
  }
  for (const auto& reading : topics_of(readings, true)) {
    for (const lag::QueueReading& queue : reading->queues) now.derived_end += *queue.broker_offset;
  }
  const bool has_committed = std::exchange(input_committed_, now.input_committed) != now.input_committed;
  if (!first_) {
    first_ = now;
  } else if (!first_commit_) {
    const bool is_idle = now.input_end == first_->input_end && now.input_end == first_->input_committed;
    inputs_per_output_ = is_idle && now.derived_end == first_->derived_end ? 1 : 0;
    if (has_committed) first_commit_ = next_window_ = now;
  } else if (has_committed && now.derived_end > first_commit_->derived_end) {
    const auto inputs = std::max<std::int64_t>(0, now.input_committed - first_commit_->input_committed);
    inputs_per_output_ =
        static_cast<double>(inputs) / static_cast<double>(now.derived_end - first_commit_->derived_end);
    if (now_ms - next_window_.at_ms >= kWindowMs && now.derived_end > next_window_.derived_end)
      first_commit_ = std::exchange(next_window_, now);
  }
}

std::vector<FlowSampler::Derived> FlowSampler::read_derived(const Readings& readings, std::size_t queues) {
  std::vector<Derived> derived;
  for (const auto& reading : topics_of(readings, true)) {
    derived.resize(queues);
    for (std::size_t i = 0; i < reading->queues.size(); ++i) {
      derived[i % queues].lag += *reading->queues[i].lag - reading->queues[i].uncommitted;
      derived[i % queues].committed += committed_of(reading->queues[i]);
    }
  }
  return derived;
}

// Arrivals are estimated, but the lag is counted. A queue's position therefore moves only when its offset does, which
// keeps a blocked queue recognizable.
double FlowSampler::advance(Queue& queue, const lag::QueueReading& reading, double own_share, double lag_share,
                            Derived derived) const {
  const bool was_lost = std::exchange(queue.is_lost, reading.is_lost);
  if (reading.is_lost) {
    queue.consumed = queue.produced;
    return 0;
  }
  // What a lost queue has received meanwhile is no burst.
  const auto growth = static_cast<double>(*reading.broker_offset - queue.end);
  const double added = was_lost ? 0 : growth;
  if (reading.sampled.all > 0) {
    const lag::SampledTotals before = std::exchange(queue.sampled, reading.sampled);
    if (reading.sampled.all > before.all)
      own_share =
          std::clamp((reading.sampled.matching - before.matching) / (reading.sampled.all - before.all), 0.0, 1.0);
  }
  const auto input_lag = static_cast<double>(waiting_in(reading)) * lag_share;
  const double derived_lag = std::round(static_cast<double>(derived.lag) * inputs_per_output_ * lag_share);
  const double lag = std::max(input_lag, derived_lag);
  // The stages commit at different times, and a commit can make the other stage's backlog the larger one.
  const bool derived_is_larger = derived_lag > input_lag;
  const bool derived_was_larger = std::exchange(queue.derived_was_larger, derived_is_larger);
  std::int64_t moved = 0;
  if (derived_is_larger || derived_was_larger) moved += derived.committed - queue.derived_committed;
  if (!derived_is_larger || !derived_was_larger) moved += committed_of(reading) - queue.committed;
  const bool is_exact = own_share == 1 && reading.excluded == 0 && derived_lag == 0;
  queue.produced += added < 0 ? added : added * own_share;
  if (is_exact || was_lost || added < 0 || moved < 0 || lag == 0) {
    queue.consumed = queue.produced - lag;
  } else {
    if (moved > 0) queue.consumed = std::max(queue.consumed, queue.produced - lag);
    // A backlog that was there before counting began reaches further back.
    if (queue.produced - queue.consumed < derived_lag) queue.consumed = queue.produced - derived_lag;
    if (input_lag >= derived_lag) queue.produced = std::max(queue.produced, queue.consumed + lag);
  }
  queue.end = *reading.broker_offset;
  queue.committed = committed_of(reading);
  queue.derived_committed = derived.committed;
  return was_lost ? std::max(0.0, growth) * own_share : 0;
}

FlowSampler::Readings FlowSampler::with_lost_queues(const Readings& readings) const {
  Readings parts = known_parts(readings);
  for (std::size_t topic = 0; topic < parts.size(); ++topic) {
    std::vector<lag::QueueReading>& queues = parts[topic]->queues;
    // A lost broker's queues are not listed, unlike Kafka's partitions.
    if (!parts[topic]->gaps.empty() && parts[topic]->gaps.front().kind == lag::Gap::Kind::broker) {
      std::set<std::string> read;
      for (const lag::QueueReading& queue : queues) read.insert(queue.broker);
      for (const Queue& last : queues_) {
        if (last.topic == topic && !read.contains(last.broker))
          queues.push_back({.broker = last.broker, .queue_id = last.id});
      }
      std::ranges::sort(queues, {}, [](const auto& queue) { return std::tie(queue.broker, queue.queue_id); });
    }
    for (lag::QueueReading& queue : queues) {
      if (queue.lag) continue;
      queue.is_lost = true;
      queue.lag = queue.broker_offset = 0;
    }
  }
  return parts;
}

std::optional<scaling::FlowSample> FlowSampler::sample(const Readings& readings, bool shared_queues,
                                                       std::int64_t now_ms) {
  if (!std::ranges::all_of(readings, is_complete)) return std::nullopt;
  std::size_t count = 0;
  for (const auto& reading : topics_of(readings, false)) count += reading->queues.size();
  if (count == 0) return std::nullopt;

  scaling::FlowSample sample{.at_ms = now_ms};
  sample.shared = shared_queues ||
                  std::ranges::any_of(readings, [](const auto& one) { return one->pop && !lag::keeps_order(*one); });
  sample.partition_name = [&readings, shared = sample.shared](std::size_t i) {
    return partition_name(readings, shared, i);
  };
  add_members(readings, sample);

  std::map<std::int32_t, std::int32_t> first_slots = tasks_by_group(readings, false);
  std::int32_t slots = 0;
  for (auto& [group, first] : first_slots) slots += std::exchange(first, slots);
  sample.assigns_ranges = std::ranges::all_of(topics_of(readings, false), [slots](const auto& one) {
    return one->assigns_ranges && std::ssize(one->queues) == slots;
  });

  // Counting starts again at 0, so that the history does too.
  const bool is_new = queues_.size() != count;
  if (is_new) {
    *this = FlowSampler();
    queues_.resize(count);
  }
  std::size_t index = 0;
  for (const auto& reading : topics_of(readings, false)) {
    for (const lag::QueueReading& queue : reading->queues) {
      Queue& last = queues_[index++];
      if (!is_new) continue;
      last = {.end = *queue.broker_offset,
              .committed = committed_of(queue),
              .first_end = *queue.broker_offset,
              .consumed = -static_cast<double>(waiting_in(queue)) * lag_share_of(*reading),
              .sampled = queue.sampled,
              .topic = static_cast<std::size_t>(&reading - readings.data()),
              .broker = queue.broker,
              .id = queue.queue_id};
    }
  }

  if (sample.incomplete.empty()) measure_inputs_per_output(readings, now_ms);
  const std::vector<Derived> derived = read_derived(readings, count);
  sample.partitions.resize(sample.shared ? 1 : count);
  index = 0;
  for (const auto& reading : topics_of(readings, false)) {
    const double own_share = own_share_of(*reading);
    std::int32_t slot = first_slots[reading->task_group];
    for (const lag::QueueReading& queue : reading->queues) {
      Queue& own = queues_[index];
      // The step from the last position also counts, because it may have crossed the last gaps.
      sample.counts_gaps |=
          reading->compacted && may_be_cleaned(queue, std::min(own.committed, committed_of(queue)), own.first_end);
      const double unseen =
          advance(own, queue, own_share, lag_share_of(*reading), derived.empty() ? Derived{} : derived[index]);
      const std::size_t partition = sample.shared ? 0 : index;
      if (unseen > 0 && own.read_at_ms) sample.unseen.push_back({partition, unseen, *own.read_at_ms});
      if (!queue.is_lost) own.read_at_ms = now_ms;
      scaling::PartitionOffsets& offsets = sample.partitions[partition];
      offsets.produced += own.produced;
      offsets.lag += own.produced - own.consumed;
      offsets.in_open_transaction = queue.in_open_transaction;
      if (!sample.shared) offsets.slot = slot++;
      if (!sample.shared) offsets.topic = static_cast<std::int32_t>(&reading - readings.data());
      if (queue.oldest_age_ms)
        offsets.age_s = std::max(offsets.age_s.value_or(0), static_cast<double>(*queue.oldest_age_ms) / 1'000);
      ++index;
    }
  }
  return sample;
}

}  // namespace gantry::triggers
