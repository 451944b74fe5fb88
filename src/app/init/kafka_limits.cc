#include "init/kafka_limits.h"

#include <algorithm>

#include "base/words.h"
#include "kafka/reader/streams_state.h"

namespace gantry::init {
namespace {

constexpr double kDefaultPollRecords = 500;
// Java's consumer takes a step of a rebalance only in a poll: it joins and syncs, in each of two rounds.
constexpr double kCooperativeRebalancePolls = 4;

}  // namespace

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
  if (facts.assignor == "cooperative-sticky" && facts.may_poll_batches &&
      consumer_rate * target_s < kCooperativeRebalancePolls * kDefaultPollRecords) {
    limits.push_back(fmt::format(
        "the target of {} s may be missed for minutes at each scale-out, also after a trial with fewer replicas: with "
        "the cooperative sticky assignor, Java's consumer needs several polls for a rebalance, and under a backlog "
        "each has 500 records by default; set group.protocol=consumer, or else lower max.poll.records to about a "
        "second "
        "of work",
        target_s));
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
