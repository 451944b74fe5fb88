#include "triggers/lower_bound.h"

#include <gtest/gtest.h>

#include "scaling/delay/flow_estimator.h"
#include "triggers/flow_sampler.h"
#include "triggers/known_parts.h"

namespace gantry::triggers {
namespace {

struct BoundCase {
  const char* name;
  lag::Gap gap;
  double bound;
  Scale scale;
  std::int64_t members;
  LastResponse last;
  std::optional<double> value;  // Empty: an error.
  std::optional<bool> active;
};

TEST(LowerBound, GrowsAWorkloadAndNeverShrinksIt) {
  using enum Scale::Kind;
  const lag::Gap broker{lag::Gap::Kind::broker, "b"}, reports{lag::Gap::Kind::reports, "r"};
  const lag::Gap few{lag::Gap::Kind::reports, "r", 7};
  const Scale four{per_replica, 4}, zero{per_replica, 0}, unknown;
  const std::vector<BoundCase> cases{
      {"grows", broker, 41, four, 4, {}, 41, true},
      {"an outage fails, for the fallback", broker, 40, four, 2, {}, {}, true},
      {"and does not deactivate", broker, 0, four, 4, {}, {}, {}},
      {"activates", broker, 1, zero, 0, {}, 1, true},
      {"a late report keeps the size", reports, 0, four, 9, {}, 40, true},
      {"also at zero", reports, 0, zero, 1, {}, 0, false},
      {"unless it has just started", reports, 0, zero, 1, {{5}, true}, 0, true},
      {"a small gap lets it shrink", few, 2, four, 4, {}, 9, true},
      {"members show the size", reports, 3, unknown, 4, {}, 40, true},
      {"starting pods are not lost", broker, 50, unknown, 2, {{80}}, 80, true},
      {"growth is repeated", broker, 80, unknown, 2, {{80}}, 80, true},
      {"until it has happened", broker, 80, unknown, 8, {{80}}, {}, true},
      {"a held size does not run away", reports, 3, unknown, 16, {{40}, true, true}, 40, true},
      {"crashed pods are no size of zero", broker, 5, unknown, 0, {}, {}, true},
      {"a Value target is held at itself", reports, 3, {total, 4}, 4, {}, 10, true},
      {"a formula keeps its input", reports, 3, {opaque, 4}, 4, {{77}}, 77, true},
      {"the HPA's target applies", broker, 90, {per_replica, 4, 100}, 4, {}, {}, true},
      {"a new HPA gets one replica for one address", reports, 0, {.awaits_hpa = true}, 3, {}, 10, true},
      {"a surge that the HPA has adopted is not requested", reports, 0, {per_replica, 13}, 14, {{120}}, 120, true},
      {"unless it would shrink the workload", reports, 0, {per_replica, 13, {}, 0.05}, 14, {{120}}, 130, true},
      {"jobs start for the known part", broker, 3, {jobs}, 4, {{50}}, 3, true},
      {"and for nothing else", reports, 0, {jobs}, 4, {{50}, true}, 0, false},
  };
  const TriggerInfo info{.metrics = {{"lag", scaling::TargetType::average_value, 10}}};
  for (const BoundCase& one : cases) {
    TriggerRead read{.value = {.metrics = {{"lag", one.bound}}, .active = one.bound > 0}, .gap = one.gap};
    read.readings.emplace_back()->consumers = one.members;
    read.readings.back()->consumer_hosts = 1;
    settle_lower_bound(info, one.scale, one.last, read);
    const auto& value = read.value.metrics.front().value;
    EXPECT_EQ(value ? std::optional(*value) : std::nullopt, one.value) << one.name;
    EXPECT_EQ(read.value.active, one.active) << one.name;
    EXPECT_EQ(read.notice, "the lag is a lower bound: " + one.gap.reason);
  }
}

TEST(LowerBound, TheQuietTriggerOfAFormulaFailsOnlyWhileNoOtherGrows) {
  const TriggerInfo info{.metrics = {{"lag", scaling::TargetType::average_value, 10}}};
  const auto read_of = [](double bound) {
    return TriggerRead{.value = {.metrics = {{"lag", bound}}, .active = bound > 0},
                       .gap = lag::Gap{lag::Gap::Kind::broker, "b"}};
  };
  for (const std::int32_t replicas : {0, 1}) {
    const Scale formula{Scale::Kind::opaque, replicas};
    TriggerRead busy = read_of(400), quiet = read_of(0), alone = read_of(0);
    EXPECT_TRUE(settle_lower_bound(info, formula, {{0}}, busy).grows);
    EXPECT_FALSE(settle_lower_bound(info, formula, {{0}}, quiet, true).grows);
    EXPECT_EQ(quiet.value.metrics.front().value, 0);
    EXPECT_TRUE(quiet.value.active.has_value());
    settle_lower_bound(info, formula, {{0}}, alone);
    EXPECT_FALSE(alone.value.metrics.front().value) << "the object's fallback needs an error";
  }
}

TEST(LowerBound, OnlyTheOutageOrLossOfOneOfSeveralTopicsGivesOne) {
  const Result<lag::LagReading> read = lag::LagReading{.lag = 5}, lost = fail(Errc::timeout, "no response");
  EXPECT_TRUE(gap_in({read, lost}));
  EXPECT_FALSE(gap_in({read, read}));
  EXPECT_FALSE(gap_in({lost}));
  const Result<lag::LagReading> missing = fail(Errc::not_found, "a misspelt topic");
  EXPECT_EQ(gap_in({read, missing}).value().kind, lag::Gap::Kind::topic);
  EXPECT_FALSE(gap_in({missing}));
  EXPECT_FALSE(gap_in({read, fail(Errc::invalid_argument, "a broadcasting group")}));
}

TEST(LowerBound, ALostBrokersQueuesKeepTheirPlacesAndReturnWithoutABurst) {
  const auto queue = [](const char* broker, std::int64_t end) {
    return lag::QueueReading{.broker = broker, .broker_offset = end, .lag = 2};
  };
  FlowSampler sampler;
  ASSERT_TRUE(sampler.sample({lag::LagReading{.lag = 4, .queues = {queue("a", 100), queue("b", 10)}}}, false, 0));
  const FlowSampler::Readings partial{
      lag::LagReading{.queues = {queue("b", 30)},
                      .gaps = {{lag::Gap::Kind::broker, "a is down"}},
                      .known_part = std::make_shared<lag::LagReading>(lag::LagReading{.lag = 2})}};
  EXPECT_FALSE(sampler.sample(partial, false, 1));
  const auto during = sampler.sample(sampler.with_lost_queues(partial), false, 1).value();
  EXPECT_EQ(during.incomplete, "a is down");
  EXPECT_EQ(during.partitions.at(0).lag, 0);
  EXPECT_EQ(during.partitions.at(1).produced, 20);
  const auto after =
      sampler.sample({lag::LagReading{.lag = 4, .queues = {queue("a", 900), queue("b", 30)}}}, false, 2).value();
  EXPECT_EQ(after.partitions.at(0).produced, 0);
  EXPECT_EQ(after.partitions.at(0).lag, 2);
}

// Two brokers get ten messages a second each, and one of them cannot be read for a while.
TEST(LowerBound, TheArrivalRateIsRightAsSoonAsALostBrokerReturns) {
  struct Outage {
    const char* name;
    std::int64_t from_s, until_s;
    bool producers_move;
  };
  for (const Outage& outage : {Outage{"only the scaler cannot reach it", 300, 360, false},
                               {"the same for an hour", 300, 3'900, false},
                               {"it is down", 300, 600, true},
                               {"it is down at the first reading", 0, 300, true}}) {
    FlowSampler sampler;
    scaling::FlowEstimator estimator({.target_s = 60});
    lag::QueueReading a{.broker = "a", .broker_offset = 1'000'000, .lag = 0}, b = a;
    b.broker = "b";
    for (std::int64_t at_s = 0; at_s < outage.until_s + 300; at_s += 15) {
      const bool is_lost = at_s >= outage.from_s && at_s < outage.until_s;
      // Producers return to a broker only with their next route.
      const bool has_moved = outage.producers_move && at_s >= outage.from_s && at_s <= outage.until_s;
      *(has_moved ? b : a).broker_offset += 150;
      *b.broker_offset += 150;
      lag::LagReading reading{.lag = 0, .queues = {a, b}};
      if (is_lost) reading.queues.front() = {.broker = "a", .broker_offset = 0, .lag = 0, .is_lost = true};
      const scaling::Flow flow = estimator.update(sampler.sample({reading}, false, at_s * 1'000).value());
      if (at_s < outage.until_s) continue;
      EXPECT_NEAR(flow.arrival_rate, 20, 0.01) << outage.name << " at " << at_s;
      EXPECT_NEAR(flow.average_rate, 20, 0.01) << outage.name << " at " << at_s;
    }
  }
}

}  // namespace
}  // namespace gantry::triggers
