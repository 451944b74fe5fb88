#include <gmock/gmock.h>

#include "source_kafka/restoring.h"
#include "source_kafka/stall_cause.h"
#include "source_kafka/trigger_value.h"

namespace gantry::source_kafka {
namespace {

using triggers::Parameters;

triggers::TriggerDefinition scaled_object_with(Parameters metadata) {
  metadata.insert({{"bootstrapServers", "kafka:9092"}, {"consumerGroup", "g"}, {"topic", "t"}});
  return {.source = "kafka", .metadata = std::move(metadata), .object_namespace = "shop"};
}

// Feeds a trigger with readings of a group that has one member.
class TriggerRun {
 public:
  explicit TriggerRun(Parameters metadata)
      : options_(parse_trigger_options(scaled_object_with(std::move(metadata))).value()) {}

  double value(int second, std::int64_t committed, const std::vector<std::int64_t>& ends) {
    kafka::GroupLag group;
    group.description->members.resize(members);
    if (!describable) group.description = fail(Errc::not_found, "KIP-1071");
    for (int id = 0; id < std::ssize(ends); ++id) {
      group.partitions.push_back({.partition = {"t", id}, .committed = committed, .log_end = ends[id]});
      kafka::compute_lag(group.partitions.back());
    }
    last_ =
        track_commits(&last_, interrupted, std::move(group), kafka::Clock::time_point(std::chrono::seconds(second)));
    return trigger_value(options_, last_).metrics.at(0).value.value_or(-1);
  }
  std::optional<bool> active() const { return trigger_value(options_, last_).active; }

  std::size_t members = 1;
  bool describable = true;
  bool interrupted = false;

 private:
  TriggerOptions options_;
  TrackedLag last_;
};

TEST(KafkaTrigger, RejectsBadOptions) {
  const std::vector<std::pair<Parameters, std::string>> cases{
      {{{"bootstrapServers", "kafka"}}, "bootstrapServers"},
      {{{"bootstrapServers", "SSL://kafka:9093"}}, "bootstrapServers"},
      {{{"consumerGroup", ""}}, "consumerGroup"},
      {{{"topic", "^orders.*"}}, "topic"},
      {{{"topicPattern", "orders.*"}}, "cannot be combined with topic"},
      {{{"topicPattern", "*"}, {"topic", ""}}, "invalid regular expression"},
      {{{"lagThreshold", "0"}}, "lagThreshold"},
      {{{"lagTreshold", "5"}}, "lagThreshold"},
      {{{"commitIntervalSeconds", "30000"}}, "at most 3600"},
      {{{"partitionLimitation", "3-1"}}, "partitionLimitation"},
      {{{"partitionLimitation", "-1"}}, "partitionLimitation"},
      {{{"limitToPartitionsWithLag", "true"}, {"allowIdleConsumers", "true"}}, "cannot be combined"},
      {{{"ensureEvenDistributionOfPartitions", "true"}, {"topic", ""}}, "needs a topic"},
      {{{"backgroundTopics", "other"}}, "other is not in topic"},
      {{{"backgroundTopics", "t"}}, "names every topic"},
      {{{"metricsUrls", "app:9404"}}, "metricsUrls"},
      {{{"metricsUrls", "https://app:9404/metrics"}}, "metricsUrls"},
      {{{"sasl", "gssapi"}}, "sasl"},
      {{{"sasl", "plaintext"}}, "username and a password"},
      {{{"password", "p"}}, "passwordFromEnv"},
      {{{"sasl", "oauthbearer"}, {"oauthTokenFile", "token"}}, "may not name a file"},
      {{{"oauthTokenEndpointUri", "https://a@b/"}}, "oauthTokenEndpointUri"},
  };
  for (const auto& [metadata, message] : cases) {
    const auto options = parse_trigger_options(scaled_object_with(metadata));
    ASSERT_FALSE(options) << message;
    EXPECT_THAT(triggers::to_string(options.error()), testing::HasSubstr(message));
  }
}

TEST(KafkaTrigger, CannotRedirectOrWeakenNamedCredentials) {
  const triggers::NamedCredentials named{.name_servers = {"kafka:9092"}, .parameters = {{"tls", "enable"}}};
  const triggers::Credentials credentials({{"shop", named}}, "");
  const auto resolve = [&](Parameters metadata) {
    metadata["credentials"] = "shop";
    const auto definition = scaled_object_with(metadata);
    return resolve_connection(parse_trigger_options(definition).value().connection, definition, credentials);
  };
  const auto settings = resolve({{"tls", "disable"}, {"unsafeSsl", "true"}, {"ca", "other"}}).value();
  EXPECT_TRUE(settings.tls && settings.verify_server && settings.ca_pem.empty());
  EXPECT_FALSE(resolve({{"bootstrapServers", "other:9092"}}));
  EXPECT_FALSE(resolve({{"oauthTokenEndpointUri", "https://other/token"}}));
}

TEST(KafkaTrigger, AppliesTheOptionsOfKeda) {
  struct Case {
    Parameters metadata;
    std::vector<std::int64_t> lags;  // -1: unknown, also as the value
    double value;
    std::optional<bool> active;
  };
  const std::vector<Case> cases{
      {{}, {0, 0}, 0, false},
      {{}, {25, 0}, 20, true},
      {{}, {0, -1}, -1, {}},
      {{}, {5, -1}, -1, true},
      {{{"allowIdleConsumers", "true"}}, {25, 0}, 25, true},
      {{{"limitToPartitionsWithLag", "true"}}, {25, 0}, 10, true},
      {{{"activationLagThreshold", "25"}}, {25, 0}, 20, false},
      {{{"activationLagThreshold", "24"}}, {25, 0}, 20, true},
      {{{"ensureEvenDistributionOfPartitions", "true"}}, {21, 0, 0, 0}, 40, true},
      {{{"ensureEvenDistributionOfPartitions", "true"}}, {11, 0, 0, 0}, 20, true},
      {{{"partitionLimitation", "0, 2-3"}}, {1, -1, 4, 8}, 13, true},
      {{{"partitionLimitation", "7"}}, {1}, -1, {}},
      {{{"lagThreshold", "9223372036854775807"}}, {3, 4}, 7, true},
  };
  for (const Case& c : cases) {
    TriggerRun run(c.metadata);
    EXPECT_EQ(run.value(0, 0, c.lags), c.value) << "case " << &c - cases.data();
    EXPECT_EQ(run.active(), c.active) << "case " << &c - cases.data();
  }
}

TEST(KafkaTrigger, PassesTheToleranceOfTheHpaToReachOneConsumerPerPartition) {
  const auto value = [](std::size_t members, std::int64_t lag_per_partition) {
    TriggerRun run(Parameters{{"lagThreshold", "1000"}});
    run.members = members;
    return run.value(0, 0, std::vector<std::int64_t>(24, lag_per_partition));
  };
  EXPECT_EQ(value(22, 3'000), 24'201);
  EXPECT_EQ(value(21, 3'000), 24'000);
  EXPECT_EQ(value(24, 3'000), 24'000);
  EXPECT_EQ(value(22, 1'005), 24'000);  // the whole lag is within the tolerance
}

// Two partitions get 10 records a second. The second goes to `new_owner` after 30 s, and has no more commits.
std::int64_t restoring_after(int seconds, bool has_state, bool describable, const char* new_owner, int commits_per_s) {
  TrackedLag last;
  for (int second = 0; second <= seconds; ++second) {
    kafka::GroupLag group{.group = "g", .partitions = {}, .description = {}, .has_state = has_state};
    group.partitions = {{.partition = {"t", 0}, .committed = second / 3 * 3 * commits_per_s, .log_end = second * 10},
                        {.partition = {"t", 1}, .committed = std::min(second, 30) * 10, .log_end = second * 10}};
    std::ranges::for_each(group.partitions, kafka::compute_lag);
    group.description->members = {{"a", "", false, {{"t", 0}}},
                                  {second <= 30 ? "old" : new_owner, "", false, {{"t", 1}}}};
    if (!describable) group.description = fail(Errc::not_found, "KIP-1071");
    last = track_commits(&last, false, std::move(group), kafka::Clock::time_point(std::chrono::seconds(second)));
  }
  return restoring_partitions(last, std::chrono::seconds(3));
}

TEST(KafkaTrigger, TakesAMovedTaskWithoutCommitsForARestore) {
  EXPECT_EQ(restoring_after(40, true, true, "b", 10), 1);
  EXPECT_EQ(restoring_after(40, true, true, "b", 5), 1) << "another member is behind";
  EXPECT_EQ(restoring_after(40, true, true, "a", 10), 1) << "a scale-in";
  EXPECT_EQ(restoring_after(40, true, false, "b", 10), 1) << "KIP-1071";
  EXPECT_EQ(restoring_after(33, true, true, "b", 10), 0) << "no commit is overdue";
  EXPECT_EQ(restoring_after(40, true, true, "a", 5), 0) << "its member is overloaded";
  EXPECT_EQ(restoring_after(40, true, true, "old", 10), 0) << "it did not move";
  EXPECT_EQ(restoring_after(40, false, true, "b", 10), 0) << "there is no state";
  EXPECT_EQ(restoring_after(40, true, false, "b", 0), 0) << "nothing runs";
  EXPECT_EQ(restoring_after(1'900, true, true, "b", 10), 0) << "it takes too long";
}

TEST(KafkaTrigger, NamesARebalanceThatDoesNotEnd) {
  TrackedLag last;
  const auto cause_at = [&](int second, bool rebalancing) {
    kafka::GroupLag group;
    group.description->rebalancing = rebalancing;
    last = track_commits(&last, false, std::move(group), kafka::Clock::time_point(std::chrono::seconds(second)));
    return describe_stall(last, std::chrono::seconds(5));
  };
  EXPECT_EQ(cause_at(0, true), "");
  EXPECT_EQ(cause_at(15, true), "");
  EXPECT_THAT(cause_at(45, true), testing::HasSubstr("rebalancing for 45 s"));
  EXPECT_TRUE(last.is_rebalancing());
  cause_at(60, false);
  EXPECT_FALSE(last.is_rebalancing());
  EXPECT_THAT(cause_at(75, true), testing::HasSubstr("rebalancing for 75 s")) << "it was stable only for a moment";
  EXPECT_THAT(cause_at(400, true), testing::HasSubstr("rebalancing for 400 s"));
  EXPECT_FALSE(last.is_rebalancing()) << "it must not hold the size for ever";
  EXPECT_EQ(cause_at(430, false), "");
  EXPECT_EQ(cause_at(445, true), "");
}

TEST(KafkaTrigger, HidesTheSawtoothAtEveryPollingIntervalAndPhase) {
  for (int poll = 1; poll <= 30; ++poll) {
    for (int phase = 0; phase < 30; ++phase) {
      TriggerRun run({});
      for (int second = phase; second < 400; second += poll) {
        const double value = run.value(second, second / 30 * 30 * 85, {second * 85});
        ASSERT_TRUE(second < 30 || value <= 1) << "poll " << poll << ", second " << second;
      }
    }
  }
}

TEST(KafkaTrigger, CountsABacklogAtTheNextCommitOrWhenThatIsOverdue) {
  TriggerRun run(Parameters{{"allowIdleConsumers", "true"}});
  EXPECT_EQ(run.value(0, 0, {0}), 0);
  EXPECT_EQ(run.value(15, 0, {1'000}), 1);
  EXPECT_EQ(run.value(30, 300, {2'000}), 700);
  EXPECT_EQ(run.value(60, 300, {3'000}), 700);
  EXPECT_EQ(run.value(75, 300, {4'000}), 3'700);
}

TEST(KafkaTrigger, CountsEverythingWithoutMembersOrWithFrequentCommits) {
  TriggerRun run(Parameters{{"allowIdleConsumers", "true"}});
  run.members = 0;
  run.value(0, 0, {0});
  EXPECT_EQ(run.value(1, 0, {500}), 500);
  run.members = 1;
  EXPECT_EQ(run.value(2, 0, {500}), 500);
  for (int poll = 1; poll < 4; ++poll) run.value(15 * poll, 1'000 * poll, {1'000 * poll + 500});
  EXPECT_EQ(run.value(60, 4'000, {4'500}), 500);
}

TEST(KafkaTrigger, AssumesHiddenMembersOnlyWhileCommitsAdvance) {
  TriggerRun run(Parameters{{"allowIdleConsumers", "true"}});
  run.describable = false;
  run.value(0, 0, {100});
  EXPECT_EQ(run.value(15, 0, {200}), 200);
  run.value(30, 300, {300});
  EXPECT_EQ(run.value(45, 300, {400}), 1);
  run.value(60, 400, {400});
  run.value(63, 400, {400});
  EXPECT_EQ(run.value(64, 400, {5'400}), 5'000);
}

TEST(KafkaTrigger, DoesNotTakeTheLastCommitOfLeavingMembersForAConsumer) {
  TriggerRun run(Parameters{{"allowIdleConsumers", "true"}});
  run.value(0, 0, {100});
  run.value(30, 100, {200});
  run.members = 0;
  EXPECT_EQ(run.value(60, 200, {700}), 500);
}

TEST(KafkaTrigger, KeepsAConsumerRunningThatWouldSkipRecords) {
  struct Case {
    Parameters metadata;
    std::optional<std::int64_t> committed;  // in an empty log that starts at 10
    double value;
  };
  const std::vector<Case> cases{
      {{}, {}, 1},
      {{}, 5, 1},
      {{}, 10, 0},
      {{{"activationLagThreshold", "100"}}, {}, 1},
      {{{"scaleToZeroOnInvalidOffset", "true"}}, {}, 0},
      {{{"scaleToZeroOnInvalidOffset", "true"}}, 5, 0},
      {{{"offsetResetPolicy", "earliest"}}, {}, 0},
      {{{"offsetResetPolicy", "earliest"}}, 5, 0},
  };
  for (const Case& c : cases) {
    const TriggerOptions options = parse_trigger_options(scaled_object_with(c.metadata)).value();
    kafka::GroupLag group;
    group.partitions = {{{"t", 0}, 1, options.query.policy, false, 3, 0, 3},
                        {{"t", 1}, 1, options.query.policy, !c.committed, c.committed, 10, 10}};
    std::ranges::for_each(group.partitions, kafka::compute_lag);
    const auto reading = trigger_value(options, track_commits(nullptr, false, group, {}));
    EXPECT_EQ(reading.metrics.at(0).value, c.value) << "case " << &c - cases.data();
    EXPECT_EQ(reading.active, c.value > 0) << "case " << &c - cases.data();
  }
}

TEST(KafkaTrigger, ExcludesPersistentLagAfterThreeCommitIntervalsWithoutOutages) {
  TriggerRun run(Parameters{{"excludePersistentLag", "true"}});
  run.value(0, 0, {5});
  run.interrupted = true;
  run.value(100, 0, {5});
  run.interrupted = false;
  EXPECT_EQ(run.value(189, 0, {5}), 5);
  EXPECT_EQ(run.value(190, 0, {5}), 0);
  EXPECT_EQ(run.active(), true);
  EXPECT_EQ(run.value(191, 1, {5}), 4);
}

}  // namespace

}  // namespace gantry::source_kafka
