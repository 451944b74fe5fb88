#include <gtest/gtest.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_future.hpp>

#include "triggers/named_topics.h"
#include "triggers/one_replica_trigger.h"
#include "triggers/topic_owners.h"

namespace gantry::triggers {
namespace {

TriggerInfo info_of_group(std::string group) {
  TriggerInfo info;
  info.addresses = {"namesrv:9876"};
  info.consumer_group = std::move(group);
  return info;
}

class TriggerInDoubt : public Trigger {
 public:
  explicit TriggerInDoubt(double lag) : Trigger(info_of_group("billing")) {
    read_.value.metrics.push_back({std::string(kLagMetric), lag, {}, {}});
    read_.value.active = false;
    read_.keeps_replica = "a doubt";
  }

  boost::asio::awaitable<Result<TriggerRead>> read(std::chrono::milliseconds /*max_age*/) override { co_return read_; }

 private:
  TriggerRead read_;
};

TEST(OneReplica, StartsAWorkloadAndNeitherSizesItNorStartsAJob) {
  struct Case {
    Scale::Kind kind;
    double lag;
    double value;
    bool active;
  };
  using enum Scale::Kind;
  for (const Case& one : {Case{per_replica, 0, 1, true}, Case{per_replica, 40, 40, true}, Case{jobs, 0, 0, false}}) {
    const auto trigger =
        with_one_replica(std::make_shared<TriggerInDoubt>(one.lag), {}, std::make_shared<VisitsByTrigger>());
    trigger->set_scale([&] { return Scale{one.kind}; });
    boost::asio::io_context io;
    auto pending = boost::asio::co_spawn(io, trigger->read({}), boost::asio::use_future);
    io.run();
    const scaling::TriggerReading value = pending.get().value().value;
    EXPECT_EQ(value.metrics.front().value, one.value);
    EXPECT_EQ(value.active, one.active);
  }
}

TEST(OneReplica, ReportsWhatPassesAFormulasActivation) {
  for (const std::optional<double> activating : {std::optional(3.0), std::optional<double>()}) {
    const auto trigger = with_one_replica(std::make_shared<TriggerInDoubt>(0), {}, std::make_shared<VisitsByTrigger>());
    trigger->set_scale([&] { return Scale{.kind = Scale::Kind::opaque, .activating_value = activating}; });
    boost::asio::io_context io;
    auto pending = boost::asio::co_spawn(io, trigger->read({}), boost::asio::use_future);
    io.run();
    const scaling::MetricReading metric = pending.get().value().value.metrics.front();
    EXPECT_EQ(metric.value, activating.value_or(0));
    EXPECT_EQ(metric.why_short.empty(), !activating) << "no replica is claimed that does not start";
  }
}

TEST(TopicOwners, KeepAReplicaOnlyForTheWorkloadsOwnTopic) {
  struct Step {
    int minute;
    bool has_replicas, has_members, needs_replica;
  };
  const std::pair<const char*, std::vector<Step>> cases[] = {
      {"another workload reads it, also while it restarts",
       {{0, false, true, false}, {3, false, true, false}, {4, true, true, false}, {5, false, false, false}}},
      {"a stopped pod is still a member",
       {{0, true, true, true}, {1, false, true, false}, {2, false, false, true}, {3, true, true, true}}},
      {"a workload that never stops finds out after an hour",
       {{0, true, true, true}, {59, true, true, true}, {60, true, true, false}}},
      {"it does so only once", {{0, false, false, true}, {1, true, true, true}, {600, true, true, true}}},
      {"the topic moves to this workload",
       {{0, false, true, false}, {3, false, true, false}, {1'000, false, false, false}, {1'443, false, false, true}}},
  };
  for (const auto& [name, steps] : cases) {
    TopicOwners owners;
    for (const Step& step : steps) {
      const TopicOwners::TimePoint now{std::chrono::minutes(step.minute)};
      EXPECT_EQ(owners.update(1, "refunds", {step.has_replicas, step.has_members}, now).needs_replica,
                step.needs_replica)
          << name << ", minute " << step.minute;
    }
  }
}

TEST(NamedTopics, LeavesATopicToAnotherTriggerOfTheNamespaceWhileThatIsRead) {
  using Topics = NamedTopics::Topics;
  const TriggerInfo billing = info_of_group("billing"), audit = info_of_group("audit");
  const std::optional<std::string> shop = "shop", staging = "staging";
  const Topics both{"orders", "refunds"}, refunds{"refunds"};
  NamedTopics named;
  NamedTopics::TimePoint now{};
  const auto left_over = [&] { return named.unnamed({billing, shop}, {"orders"}, both, now); };

  named.unnamed({billing, staging}, refunds, both, now);
  named.unnamed({audit, shop}, refunds, both, now);
  named.unnamed({billing, shop, /*is_observed=*/true}, refunds, both, now);
  EXPECT_EQ(left_over(), refunds);
  named.unnamed({billing, shop}, refunds, both, now);
  EXPECT_EQ(left_over(), Topics());
  now += 2 * NamedTopics::kKeptFor;
  EXPECT_EQ(left_over(), refunds);
}

}  // namespace
}  // namespace gantry::triggers
