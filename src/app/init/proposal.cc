#include "init/proposal.h"

#include <algorithm>
#include <cmath>
#include <limits>

#include "base/list_text.h"
#include "base/words.h"
#include "init/kafka_limits.h"
#include "scaling/lag_threshold.h"

namespace gantry::init {
namespace {

constexpr double kAssumedTargetSeconds = 60;
constexpr std::int32_t kDerivedReplicasMax = 100;  // KEDA's default
constexpr std::int32_t kAssumedPopReplicas = 10;
constexpr std::int32_t kAssumedPopGrowth = 4;  // times today's replicas
constexpr std::int64_t kCommitIntervalSecondsMax = 3'600;

// Pods on their node's network share its address. So the addresses count as pods only if they match the replicas, or if
// the replicas are unknown and there are several. So does a single one whose client IDs come from one process.
int members_per_pod(const Request& request, const GroupFacts& facts) {
  if (facts.members_per_pod) return *facts.members_per_pod;
  const bool are_pods =
      request.replicas ? facts.even_hosts == *request.replicas : facts.even_hosts > 1 || facts.has_default_client_ids;
  return are_pods && !facts.is_streams ? facts.members_per_host : 1;
}

std::int32_t replicas_of(std::int64_t consumers, int per_replica) {
  return static_cast<std::int32_t>((consumers + per_replica - 1) / per_replica);
}

// Three significant digits, without an exponent.
std::string rate_value(double rate) { return rate < 100 ? fmt::format("{:.3g}", rate) : fmt::format("{:.0f}", rate); }

class Proposer {
 public:
  Proposer(const Request& request, const GroupFacts& facts, const Measurements& measured)
      : request_(request), facts_(facts), measured_(measured), per_replica_(consumers_per_replica(request, facts)) {}

  Proposal run() {
    out_.warnings = facts_.warnings;
    out_.replicas_today = request_.replicas;
    if (!request_.replicas && facts_.consumers > 0) out_.replicas_today = replicas_of(*facts_.consumers, per_replica_);
    out_.min_replicas = choose_minimum();
    out_.max_replicas = choose_maximum();
    warn_of_topics();
    add_trigger();
    // The topics of a group share their causes for a warning.
    std::set<std::string> seen;
    std::erase_if(out_.warnings, [&](const std::string& warning) { return !seen.insert(warning).second; });
    return std::move(out_);
  }

 private:
  // The scaler reads a group's filter and mode from the cluster, where they cannot become outdated.
  void add_trigger() {
    add_cluster();
    add_topics();
    if (facts_.is_kafka) {
      add_follow_assignment();
      add_background_topics();
      add_reset_policy();
    } else {
      add_expected_brokers();
    }
    add_commit_interval();
    add_consumers_per_replica();
    add_sizing();
  }

  void add(std::string name, std::optional<std::string> value, std::string reason = "") {
    out_.trigger.push_back({std::move(name), std::move(value), std::move(reason)});
  }
  void warn(std::string text) { out_.warnings.push_back(std::move(text)); }
  const char* queue_noun() const { return facts_.is_kafka ? "partition" : "queue"; }

  Reasoned<std::int32_t> choose_minimum() {
    const bool starts_at_first =
        facts_.is_kafka ? request_.offset_reset_policy == "earliest" : facts_.starts_at_first_offset;
    if (request_.min_replicas) {
      if (request_.min_replicas == 0 && !starts_at_first) {
        warn(fmt::format("at zero replicas, consumers without {} can skip the first messages of a new {}",
                         facts_.is_kafka ? "auto.offset.reset=earliest" : "CONSUME_FROM_FIRST_OFFSET", queue_noun()));
      }
      return {*request_.min_replicas, "from --min-replicas", true};
    }
    if (facts_.is_connect) {
      return {request_.replicas.value_or(facts_.hosts),
              "today's workers: the tasks of a removed one stop for scheduled.rebalance.max.delay.ms"};
    }
    if (request_.hpa) return {1, "an HPA needs a feature gate to scale to zero"};
    if (facts_.is_streams) return {1, "a stopped Streams application runs no punctuators and serves no queries"};
    if (facts_.is_kafka && !starts_at_first)
      return {1, "0 is safe only with auto.offset.reset=earliest; see --offset-reset-policy"};
    if (!uncounted_topics().empty()) return {1, "a backlog in a topic that is not counted would start no replica"};
    if (facts_.is_kafka) return {0, "with auto.offset.reset=earliest, a late start skips nothing"};
    if (facts_.hides_start)
      return {1, "pull consumers do not report their start; with CONSUME_FROM_FIRST_OFFSET, use --min-replicas 0"};
    if (!starts_at_first) return {1, "0 is safe only if the consumers report CONSUME_FROM_FIRST_OFFSET"};
    return {0, "the consumers report CONSUME_FROM_FIRST_OFFSET, so a late start skips nothing"};
  }

  // "12 partitions in all topics and 2 consumers per replica"
  std::string tasks_text() const {
    std::string text = plural(facts_.tasks(), facts_.is_streams ? "task" : queue_noun());
    if (facts_.topics.size() > 1 && facts_.is_streams) {
      text += " in all sub-topologies";
    } else if (facts_.topics.size() > 1) {
      if (facts_.input_topics().size() < facts_.topics.size()) {
        text += " outside the background topics";
      } else if (facts_.tasks() == facts_.all_queues()) {
        text += " in all topics";
      } else {
        text += facts_.tasks() == facts_.most_queues() ? " in the largest topic" : " that are assigned separately";
      }
      if (!facts_.assignor.empty()) text += fmt::format(" (assignor {})", facts_.assignor);
    }
    if (per_replica_ > 1)
      text += fmt::format(" and {} {} per replica", per_replica_, facts_.is_streams ? "threads" : "consumers");
    return text;
  }

  Reasoned<std::int32_t> choose_maximum() {
    const std::int32_t today = out_.replicas_today.value_or(0);
    const std::int32_t useful = replicas_of(facts_.tasks(), per_replica_);
    const bool pops = facts_.pop_topics() > 0;
    out_.useful_replicas = pops ? std::numeric_limits<std::int32_t>::max() : useful;
    const std::string queues = tasks_text();
    if (request_.max_replicas) {
      if (request_.max_replicas > out_.useful_replicas)
        out_.maximum_warning = fmt::format("with {}, only {} can work", queues, useful);
      return {*request_.max_replicas, "from --max-replicas", true};
    }
    Reasoned<std::int32_t> maximum{useful, fmt::format("{}: more replicas would be idle", queues)};
    if (pops) {
      maximum = {std::max(kAssumedPopReplicas, kAssumedPopGrowth * today),
                 "ASSUMED: queues do not limit POP consumers; set --max-replicas"};
    } else if (useful > std::max(kDerivedReplicasMax, today)) {
      maximum = {std::max(kDerivedReplicasMax, today),
                 fmt::format("ASSUMED: with {}, up to {} could work; set --max-replicas", queues, grouped(useful))};
    } else if (facts_.is_kafka && !facts_.knows_tasks && facts_.tasks_if_inputs_joined() < facts_.tasks()) {
      maximum.reason = fmt::format("ASSUMED: {}, as no assignment could be read; {}, only {} can work", queues,
                                   facts_.is_streams ? "if the input topics are joined" : "with the range assignor",
                                   replicas_of(facts_.tasks_if_inputs_joined(), per_replica_));
    } else if (today > useful) {
      out_.maximum_warning =
          fmt::format("the group has {} today, which is above the maximum of {}", plural(today, "replica"), useful);
    }
    if (maximum.value < out_.min_replicas.value) return out_.min_replicas;
    return maximum;
  }

  void add_cluster() {
    const ClusterAccess& access = request_.access;
    if (facts_.is_kafka) add("source", "kafka");
    add(facts_.is_kafka ? "bootstrapServers" : "nameServers", access.addresses, "the scaler's pods must reach these");
    if (!access.namespace_v2.empty()) add("namespaceV2", access.namespace_v2, "as this command connected");
    if (access.tls) add("tls", "enable", "as this command connected");
    if (!access.credentials.empty())
      add("credentials", access.credentials, "a Secret that the scaler mounts; --values names it");
    add("consumerGroup", facts_.group);
  }

  Topics uncounted_topics() const {
    Topics uncounted = facts_.consumed;
    for (const auto& [name, topic] : facts_.topics) uncounted.erase(name);
    return uncounted;
  }

  void warn_of_topics() {
    if (!facts_.has_commits) warn("the group has no committed offsets; unless it commits some, its lag never falls");
    if (const Topics uncounted = uncounted_topics(); !uncounted.empty())
      warn(fmt::format("the group also consumes {}, which is not counted", list_text(uncounted)));
  }

  // A list that the user gave is written as it is, and so is one that would have no other topic.
  bool follows_assignment() const {
    if (!facts_.is_kafka || request_.names_topics) return false;
    const auto is_generated = [](const auto& one) { return one.second.is_generated; };
    if (request_.omits_topics) return true;
    return (facts_.is_streams || std::ranges::any_of(facts_.topics, is_generated)) &&
           !std::ranges::all_of(facts_.topics, is_generated);
  }

  bool is_named(const TopicFacts& topic) const { return !topic.is_generated || !follows_assignment(); }

  void add_follow_assignment() {
    if (!follows_assignment()) return;
    add("followAssignment", "true",
        request_.omits_topics ? "a topic that the group has abandoned does not count"
                              : "the group's repartition and retry topics count, whatever a release names them");
  }

  void add_topics() {
    if (request_.omits_topics && !request_.names_topics)
      return add("topic", std::nullopt, "as for KEDA's trigger, all the group's topics count");
    Topics topics;
    for (const auto& [name, topic] : facts_.topics) {
      if (is_named(topic)) topics.insert(name);
    }
    const char* reason = facts_.is_kafka ? "assigned to the group's members" : "the group's subscription";
    if (!facts_.has_subscription) reason = "ASSUMED: the group has offsets here, but no consumer reports its topics";
    if (request_.names_topics) reason = "from --topic";
    add(facts_.is_kafka || topics.size() == 1 ? "topic" : "topics", fmt::format("{}", fmt::join(topics, ",")), reason);
  }

  void add_background_topics() {
    const auto is_background = [](const auto& one) { return one.second.background; };
    Topics background;
    for (const auto& [name, topic] : facts_.topics) {
      if (topic.background && is_named(topic)) background.insert(name);
    }
    if (background.empty() && follows_assignment() && std::ranges::any_of(facts_.topics, is_background)) {
      return add("backgroundTopics", std::nullopt,
                 "ASSUMED: retry and dead-letter records wait on purpose, so they only keep a replica running; set "
                 "\"none\" if they need more");
    }
    if (background.empty()) return;
    add("backgroundTopics", fmt::format("{}", fmt::join(background, ",")),
        fmt::format("ASSUMED: {}, so they only keep a replica running; set \"none\" if they need more",
                    facts_.is_streams ? "compacted topics beside a stream are tables, whose updates cost little"
                                      : "retry and dead-letter records wait on purpose"));
  }

  // With a consumer that keeps running, `earliest` can only overstate the lag, whereas `latest` would hide a backlog.
  // At zero replicas, only `latest` keeps a consumer until its first commit.
  void add_reset_policy() {
    if (!request_.offset_reset_policy.empty())
      return add("offsetResetPolicy", request_.offset_reset_policy, "from --offset-reset-policy");
    const std::string partitions = plural(std::ssize(facts_.passed_over), "partition");
    if (measured_.skips_old_records) {
      return add("offsetResetPolicy", "latest",
                 fmt::format("measured: the members keep up, and leave the old records of {} unread", partitions));
    }
    if (request_.min_replicas == 0 || request_.idles_at_zero)
      return add("offsetResetPolicy", "latest", "ASSUMED: a replica runs while a partition has no commit");
    if (!facts_.passed_over.empty()) {
      warn(
          fmt::format("the members commit, but not in {} with records; if they use auto.offset.reset=latest, set "
                      "--offset-reset-policy latest, or that lag never falls",
                      partitions));
    }
    add("offsetResetPolicy", "earliest",
        fmt::format("ASSUMED: {}; for a minimum of 0, it must equal auto.offset.reset",
                    facts_.is_streams ? "the default of Kafka Streams" : "it hides no backlog"));
  }

  void add_expected_brokers() {
    const auto is_listable = [](const std::string& name) { return name.find_first_of(",:; \n") == std::string::npos; };
    if (std::ranges::all_of(facts_.brokers, is_listable)) {
      return add("expectedBrokers", fmt::format("{}", fmt::join(facts_.brokers, ",")),
                 "they hold the topics now; if one is missing, replicas are kept for an hour");
    }
    add("expectedBrokers", std::nullopt, "a broker's name has a separator in it");
    warn("without expectedBrokers, a scaler that starts during a broker's outage misses that broker's backlog");
  }

  void add_commit_interval() {
    out_.commit_interval_s =
        std::min(kCommitIntervalSecondsMax, measured_.commit_interval_s.value_or(default_commit_interval_s(facts_)));
    if (facts_.is_kafka) {
      const char* reason = "measured";
      if (measured_.may_commit_sooner)
        reason = "at most: each reading showed a new commit; select fewer groups to measure it";
      if (!measured_.commit_interval_s) reason = "ASSUMED: no partition had two commits; try a longer --watch";
      return add("commitIntervalSeconds", std::to_string(out_.commit_interval_s), reason);
    }
    if (!measured_.may_commit_sooner && out_.commit_interval_s > 2 * default_commit_interval_s(facts_)) {
      warn(fmt::format("commits were {} s apart, but the scaler expects {} s; under load, it may add too many replicas",
                       out_.commit_interval_s, default_commit_interval_s(facts_)));
    }
  }

  void add_consumers_per_replica() {
    const std::string value = std::to_string(per_replica_);
    if (request_.consumers_per_replica) return add("consumersPerReplica", value, "from --consumers-per-replica");
    if (facts_.stream_threads) return add("consumersPerReplica", value, "the stream threads of one instance");
    if (facts_.members_per_pod) return add("consumersPerReplica", value, "each ready pod has this many members");
    if (facts_.is_streams) {
      warn("the stream threads cannot be counted; with num.stream.threads above 1, set --consumers-per-replica");
      return add("consumersPerReplica", value, "ASSUMED: the default of num.stream.threads");
    }
    if (per_replica_ > 1) return add("consumersPerReplica", value, "each pod's address has this many members");
    add("consumersPerReplica", value, "ASSUMED: one group member in each pod");
    if (facts_.members_share_a_host && !facts_.is_connect)
      warn(
          "several members share a host; if they run in one pod, set --consumers-per-replica, or the counts are too "
          "high");
  }

  double add_target() {
    const auto lowest_s = static_cast<double>(2 * out_.commit_interval_s);
    double target_s = std::max(kAssumedTargetSeconds, lowest_s);
    if (request_.target_delay_ms) target_s = static_cast<double>(*request_.target_delay_ms) / 1'000;
    add("targetDelaySeconds", fmt::format("{}", target_s),
        request_.target_delay_ms ? "from --target-delay" : "ASSUMED: how long a message may wait; set --target-delay");
    if (target_s < lowest_s) {
      warn(fmt::format("the target delay should be at least twice the {} commit interval of {} s",
                       measured_.commit_interval_s && !measured_.may_commit_sooner ? "measured" : "assumed",
                       out_.commit_interval_s));
    }
    return target_s;
  }

  void add_sizing() {
    const double target_s = add_target();
    const double known_rate = request_.capacity.value_or(measured_.capacity.value_or(measured_.capacity_at_least));
    for (std::string& limit : kafka_scaling_limits(facts_, target_s, known_rate / per_replica_)) warn(std::move(limit));
    if (facts_.is_streams) {
      add("rebalanceCostSeconds", std::nullopt, "the scaler measures the pause at each change of size");
      add("metricsUrls", std::nullopt,
          "with the pods' JMX exporters here, the scaler needs no backlog to measure them");
    }
    if (facts_.is_kafka && !facts_.is_streams && !facts_.is_connect && facts_.may_poll_batches) {
      add("metricsUrls", std::nullopt,
          "with the metrics of Spring or Java consumers here, the scaler needs no backlog to measure them");
    }
    const std::string doubt = why_offsets_overstate_records(facts_);
    out_.capacity = request_.capacity || !doubt.empty() ? request_.capacity : measured_.capacity;
    if (measured_.has_listeners && !request_.capacity) {
      add("replicaCapacity", std::nullopt,
          "the members read different topics, and the scaler measures each set of them");
    } else if (out_.capacity) {
      add("replicaCapacity", rate_value(*out_.capacity),
          request_.capacity ? "from --capacity" : "messages a second, measured while the group was behind");
    } else if (!doubt.empty()) {
      add("replicaCapacity", std::nullopt, doubt);
      if (measured_.capacity) warn(fmt::format("the capacity was not measured, because {}; set --capacity", doubt));
    } else if (measured_.reported_capacity) {
      add("replicaCapacity", std::nullopt,
          fmt::format("not needed: the scaler reads the consumers' reports, now {} messages a second",
                      rate_value(*measured_.reported_capacity)));
    } else if (measured_.unbatched_capacity) {
      add("replicaCapacity", std::nullopt,
          "a batch listener does not report how full its batches are; the scaler measures it at the next backlog");
    } else if (facts_.consumers || request_.replicas) {
      add("replicaCapacity", std::nullopt,
          "no lasting backlog to measure it by; the scaler measures it at the next one");
    } else {
      add("replicaCapacity", std::nullopt,
          "it cannot be measured, because the brokers do not list the group's members");
      warn("the group's members cannot be counted; set --replicas to measure the capacity, or set --capacity");
    }
    if (!out_.capacity) out_.capacity = measured_.reported_capacity;
    if (measured_.pulled_max) {
      warn(
          fmt::format("pullInterval limits the whole group to {} messages a second, whatever its size; set it to 0, or "
                      "raise pullBatchSize",
                      rate_value(*measured_.pulled_max)));
    }
    const double seen = doubt.empty() ? measured_.capacity_at_least : 0;
    const double rate = out_.capacity.value_or(std::max(seen, measured_.unbatched_capacity.value_or(0)));
    const auto threshold = scaling::lag_threshold_for(target_s, rate, out_.capacity.has_value());
    out_.lag_threshold = threshold.messages;
    const char* basis = rate > seen ? "of one replica with batches of one" : "that one replica was seen to handle";
    std::string reason = fmt::format("half the target at the {} messages a second {}", rate_value(rate),
                                     out_.capacity ? "of one replica" : basis);
    if (threshold.is_assumed) reason = "ASSUMED: messages per replica while the capacity is unknown";
    add("lagThreshold", std::to_string(out_.lag_threshold), std::move(reason));
  }

  const Request& request_;
  const GroupFacts& facts_;
  const Measurements& measured_;
  int per_replica_;
  Proposal out_;
};

}  // namespace

int consumers_per_replica(const Request& request, const GroupFacts& facts) {
  return request.consumers_per_replica.value_or(facts.stream_threads.value_or(members_per_pod(request, facts)));
}

Result<void> check_request(const Request& request, const GroupFacts& facts) {
  if (auto shared = facts.check_shares_queues(); !shared) return shared;
  if (request.min_replicas && request.max_replicas && request.min_replicas > request.max_replicas)
    return fail(Errc::invalid_argument, "--min-replicas is above --max-replicas");
  if (request.min_replicas == 0 && request.hpa)
    return fail(Errc::invalid_argument, "--hpa needs --min-replicas of at least 1; KEDA can scale to zero");
  if (!facts.has_commits && !facts.has_subscription) {
    return fail(Errc::not_found,
                "the group has no consumers and no committed offsets in these topics; check the names, or start a "
                "consumer");
  }
  if (facts.most_queues() == 0) return fail(Errc::not_found, "the group's topics have no queues to read");
  return {};
}

Result<Proposal> propose(const Request& request, const GroupFacts& facts, const Measurements& measured) {
  if (auto valid = check_request(request, facts); !valid) return std::unexpected(valid.error());
  return Proposer(request, facts, measured).run();
}

}  // namespace gantry::init
