#include "init/kafka_limits.h"

#include <algorithm>

#include "base/words.h"
#include "kafka/reader/streams_state.h"
#include "scaling/delay/evidence/cooperative_group.h"

namespace gantry::init {

std::vector<std::string> kafka_scaling_limits(const GroupFacts& facts, double target_s, double consumer_rate) {
  std::vector<std::string> limits;
  const bool has_large_state = facts.changelog_records > kafka::kAcceptableRecoveryLag;
  const auto probing_s = static_cast<double>(kafka::kProbingRebalanceInterval.count());
  if (has_large_state && !facts.uses_streams_protocol && target_s < 2 * probing_s) {
    limits.push_back(fmt::format(
        "the target of {} s cannot be held when the load rises: a task has up to {} to restore, so with the defaults "
        "of "
        "Kafka Streams new replicas get 2 tasks every 10 minutes; raise acceptable.recovery.lag above that, or lower "
        "probing.rebalance.interval.ms and raise max.warmup.replicas, or set --min-replicas to carry the peak",
        target_s, plural(facts.changelog_records, "changelog record")));
  }
  if (facts.has_static_members) {
    limits.push_back(fmt::format(
        "the target of {} s cannot be held across a scale-in unless session.timeout.ms is well below it: the members "
        "have a group.instance.id, so a stopped pod keeps its partitions for that long; lower the timeout, or remove "
        "group.instance.id",
        target_s));
  }
  if (scaling::has_long_polls(facts.cooperative_poll_records, consumer_rate, target_s)) {
    limits.push_back(fmt::format(
        "the target of {} s may be missed for minutes if a backlog forms before new pods have joined: a cooperative "
        "rebalance needs several polls of up to {} records, and times out if one takes 30 s; Gantry therefore scales "
        "this group out early; {}lower max.poll.records to about {} of work",
        target_s, grouped(facts.cooperative_poll_records),
        facts.is_streams ? "" : "set group.protocol=consumer, or else ",
        facts.is_streams ? "a tenth of a second" : "a second"));
  }
  if (facts.is_connect) {
    limits.emplace_back(
        "this is a Kafka Connect sink: tasks.max sets its consumers, and more workers add none; set --max-replicas to "
        "at most tasks.max, and --target-delay well above offset.flush.interval.ms, which is 60 s by default");
  }
  if (facts.uses_streams_protocol &&
      std::ranges::any_of(facts.topics, [](const auto& one) { return one.second.internal; })) {
    limits.push_back(
        fmt::format("with group.protocol=streams, the broker balances the number of tasks and not each sub-topology, "
                    "so a thread can "
                    "keep two input partitions until there are {} threads",
                    facts.tasks()));
  }
  return limits;
}

std::string why_offsets_overstate_records(const GroupFacts& facts) {
  for (const std::string& topic : facts.input_topics()) {
    const std::optional<bool>& compacted = facts.topics.at(topic).compacted;
    if (!compacted) return fmt::format("{} may be compacted, which only the permission DescribeConfigs shows", topic);
    if (*compacted) return fmt::format("{} is compacted, so its old offsets may hold no record", topic);
  }
  return {};
}

}  // namespace gantry::init
