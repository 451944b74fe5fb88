// The reader against servers that the test controls: what is asked, what is unknown and why.
#include "lag/rocketmq_lag.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "unit/loop_clock.h"
#include "unit/rocketmq/fake_cluster.h"

namespace gantry::lag {
namespace {

using namespace rocketmq::fake;
using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;

class LagTest : public testing::Test {
 protected:
  void SetUp() override {
    a = &servers.add_broker("broker-a");
    b = &servers.add_broker("broker-b");
    servers.add_topic("t", 2);
    cluster = servers.connect();
    source = std::make_unique<RocketmqLag>(cluster);
    for (Broker* broker : {a, b}) {
      for (int queue = 0; queue < 2; ++queue) {
        for (int i = 0; i < 5; ++i) broker->store("t", queue, "x");
        broker->offsets[{"g", "t", queue}] = 3;
      }
      broker->delay_ms = 700;
    }
  }
  void TearDown() override { cluster->stop(); }

  LagReading read(OffsetResetPolicy policy = OffsetResetPolicy::earliest) {
    auto result = await(io, source->read(LagQuery{"t", "g", policy}));
    EXPECT_TRUE(result) << result.error().message;
    return result ? *result : LagReading{};
  }

  asio::io_context io{1};
  Servers servers{io};
  Broker* a = nullptr;
  Broker* b = nullptr;
  std::shared_ptr<rocketmq::Cluster> cluster;
  std::unique_ptr<RocketmqLag> source;
  std::vector<remoting::Request> held;  // questions that are not answered
};

TEST_F(LagTest, GivenTwoBrokersThenEverythingIsSummedUp) {
  b->delay_ms = 900;
  const LagReading reading = read();
  EXPECT_EQ(reading.lag, 8);
  EXPECT_EQ(reading.in_flight, 0);
  EXPECT_EQ(reading.ready, 8);
  EXPECT_EQ(reading.oldest_age_ms, 900);
  EXPECT_EQ(reading.retry, 0);
  EXPECT_EQ(reading.dead_letter, 0);
  EXPECT_EQ(reading.consumers, 0);
  EXPECT_THAT(reading.unknown, IsEmpty());
  ASSERT_EQ(reading.queues.size(), 4U);
  EXPECT_EQ(reading.queues[0].broker, "broker-a");
  EXPECT_EQ(reading.queues[3].queue_id, 1);
  EXPECT_EQ(a->calls[code::kGetConsumeStats], 1);
  EXPECT_EQ(a->calls[code::kQueryConsumerOffset], 0);
}

TEST_F(LagTest, GivenADeadBrokerThenSumsAreUnknownAndItIsNamed) {
  b->server.stop();
  const LagReading reading = read();
  EXPECT_EQ(reading.lag, std::nullopt);
  EXPECT_EQ(reading.oldest_age_ms, std::nullopt);
  EXPECT_EQ(reading.consumers, std::nullopt);
  EXPECT_EQ(reading.retry, std::nullopt);
  EXPECT_EQ(reading.queues.size(), 2U);
  EXPECT_THAT(reading.unknown, Contains(HasSubstr("broker-b")));
}

TEST_F(LagTest, GivenEveryBrokerDeadThenAnError) {
  a->server.stop();
  b->server.stop();
  auto reading = await(io, source->read(LagQuery{"t", "g"}));
  ASSERT_FALSE(reading);
  EXPECT_EQ(reading.error().code, Errc::unavailable);
}

TEST_F(LagTest, GivenOnlyASlaveLeftThenItsBacklogIsAnEstimateAndNeverZero) {
  servers.routes["t"].broker_datas[1].broker_addrs = {{1, b->address()}};
  EXPECT_EQ(read().lag, 8);
  EXPECT_THAT(read().estimates, ElementsAre(HasSubstr("slave")));
  for (Broker* broker : {a, b}) broker->offsets[{"g", "t", 0}] = broker->offsets[{"g", "t", 1}] = 5;
  EXPECT_EQ(read().lag, std::nullopt);
  EXPECT_THAT(read().unknown, ElementsAre(HasSubstr("slave")));
}

TEST_F(LagTest, GivenATopicDeletedFromAHealthyBrokerThenTheNextReadingFollows) {
  EXPECT_EQ(read().lag, 8);
  servers.routes["t"].broker_datas.pop_back();
  servers.routes["t"].queue_datas.pop_back();
  b->topics.clear();
  b->queues.clear();
  EXPECT_EQ(read().lag, 4);
  b->server.stop();
  EXPECT_EQ(read().lag, 4);
}

TEST_F(LagTest, GivenAMissingExpectedBrokerThenTheFirstReadingIsUnknown) {
  LagQuery query{"t", "g"};
  query.expected_brokers = {"broker-a", "broker-c"};
  const auto reading = await(io, source->read(query));
  ASSERT_TRUE(reading);
  EXPECT_EQ(reading->lag, std::nullopt);
  EXPECT_THAT(reading->unknown, ElementsAre(HasSubstr("broker-c: it is expected")));
  servers.add_broker("broker-c");
  EXPECT_EQ(await(io, source->read(query))->lag, 8);
}

TEST_F(LagTest, GivenASlaveThatIsInNoRouteThenTheFirstReadingIsUnknown) {
  servers.routes["t"].broker_datas.pop_back();
  servers.routes["t"].queue_datas.pop_back();
  servers.server.handle(code::kGetBrokerClusterInfo, [this](remoting::Request request) {
    wire::ClusterInfo info;
    info.broker_addr_table = {{a->name, Servers::data_of(*a)}, {b->name, Servers::data_of(*b, 1)}};
    Broker::answer_body(request, wire::encode_body(info));
  });
  EXPECT_THAT(read().unknown, ElementsAre(HasSubstr("broker-b: it is registered, but missing")));
}

TEST_F(LagTest, GivenAFilterThenScansKeepTheirBudgetAndReadEachMessageOnce) {
  for (Broker* broker : {a, b}) {
    broker->on(code::kQueryConsumeQueue, [](remoting::Request& request) {
      wire::QueryConsumeQueueResponseBody one_untagged_message;
      one_untagged_message.queue_data.resize(1);
      Broker::answer_body(request, wire::encode_body(one_untagged_message));
    });
  }
  RocketmqLag bounded(cluster, {.scan = {.requests = 2, .requests_per_queue = 1}});
  LagQuery query{"t", "g"};
  query.filter = MessageFilter{MessageFilter::Type::tag, "A"};
  auto reading = await(io, bounded.read(query));
  EXPECT_EQ(reading->lag, 4);
  EXPECT_THAT(reading->estimates, SizeIs(2));
  for (int i = 0; i < 2; ++i) {
    reading = await(io, bounded.read(query));
    EXPECT_EQ(reading->lag, 0);
    EXPECT_THAT(reading->estimates, IsEmpty());
    EXPECT_EQ(a->calls[code::kQueryConsumeQueue], 6) << "four messages, and a marker for each of two queues";
  }

  for (int i = 0; i < 3; ++i) a->store("t", 0, "x");
  a->refuse(code::kQueryConsumeQueue, rc::kNoPermission);
  for (int i = 0; i < 2; ++i) {
    reading = await(io, bounded.read(query));
    EXPECT_EQ(reading->lag, 3);
    EXPECT_THAT(reading->estimates, ElementsAre(HasSubstr("could not be applied")));
  }
}

TEST_F(LagTest, AFailedScanKeepsTheLastCountOfItsQueue) {
  for (Broker* broker : {a, b}) {
    broker->on(code::kQueryConsumeQueue, [](remoting::Request& request) {
      wire::QueryConsumeQueueResponseBody one_match;
      one_match.queue_data.emplace_back().tags_code = 'A';
      Broker::answer_body(request, wire::encode_body(one_match));
    });
  }
  LagQuery query{"t", "g"};
  query.filter = MessageFilter{MessageFilter::Type::tag, "A"};
  EXPECT_EQ(await(io, source->read(query))->lag, 8);
  RocketmqLag read_rarely(cluster, {.scan = {.count_kept_for = {}}});
  EXPECT_EQ(await(io, read_rarely.read(query))->lag, 8);

  for (int i = 0; i < 100; ++i) a->store("t", 0, "x");
  a->offsets[{"g", "t", 0}] = 5;
  a->on(code::kQueryConsumeQueue, [](remoting::Request& request) { request.reply.send(rc::kSystemBusy); });
  for (int i = 0; i < 2; ++i) EXPECT_EQ(await(io, source->read(query))->lag, 8);
  EXPECT_EQ(await(io, read_rarely.read(query))->lag, 8);
  EXPECT_EQ(await(io, read_rarely.read(query))->lag, 106) << "the failure has lasted";
  RocketmqLag without_history(cluster);
  EXPECT_EQ(await(io, without_history.read(query))->lag, 106);
}

TEST_F(LagTest, AFilterUsesPullsWhereTheIndexHasMovedToTieredStorage) {
  for (Broker* broker : {a, b}) {
    broker->on(code::kQueryConsumeQueue, [](remoting::Request& request) { request.reply.send(rc::kSuccess); });
    broker->on(code::kPullMessage, [](remoting::Request& request) {
      wire::PullMessageResponseHeader no_match;
      no_match.next_begin_offset = 5;
      Broker::answer_header(request, no_match);
    });
  }
  LagQuery query{"t", "g"};
  query.filter = MessageFilter{MessageFilter::Type::tag, "A"};
  const auto reading = await(io, source->read(query));
  EXPECT_EQ(reading->lag, 0);
  EXPECT_THAT(reading->estimates, IsEmpty());
}

TEST_F(LagTest, GivenABrokerThatLeftTheRouteThenItIsRememberedAsUnknown) {
  EXPECT_EQ(read().lag, 8);
  servers.routes["t"].broker_datas.pop_back();
  servers.routes["t"].queue_datas.pop_back();
  cluster->forget_route("t");
  EXPECT_EQ(read().lag, std::nullopt);
  servers.routes.erase("t");
  cluster->forget_route("t");
  const LagReading reading = read();
  EXPECT_EQ(reading.lag, std::nullopt);
  EXPECT_EQ(reading.unknown.size(), 2U);
}

TEST_F(LagTest, GivenATopicThatNeverWasThenNotFound) {
  auto reading = await(io, source->read(LagQuery{"nope", "g"}));
  ASSERT_FALSE(reading);
  EXPECT_EQ(reading.error().code, Errc::not_found);
}

TEST_F(LagTest, GivenQueuesAtZeroThenTheyAreAskedAboutAndThePolicyDecides) {
  a->offsets.clear();
  b->offsets[{"g", "t", 0}] = 0;  // committed at 0
  LagReading reading = read();
  EXPECT_EQ(a->calls[code::kQueryConsumerOffset], 2);
  EXPECT_EQ(b->calls[code::kQueryConsumerOffset], 1);
  EXPECT_EQ(reading.lag, 5 + 5 + 5 + 2);
  EXPECT_TRUE(reading.queues[0].never_committed);
  EXPECT_FALSE(reading.queues[2].never_committed);
  EXPECT_EQ(reading.oldest_age_ms, std::nullopt);
  reading = read(OffsetResetPolicy::latest);
  EXPECT_EQ(reading.lag, 5 + 2);
  EXPECT_EQ(reading.oldest_age_ms, 700);
}

TEST_F(LagTest, GivenAReadingThatContradictsItselfThenItIsReadAgain) {
  int readings = 0;
  a->edit_consume_stats = [&](wire::ConsumeStats& stats) {
    if (++readings > 1) return;
    for (auto& [queue, offsets] : stats.offset_table) offsets.consumer_offset = offsets.broker_offset + 1;
  };
  EXPECT_EQ(read().lag, 8);
  EXPECT_EQ(a->calls[code::kGetConsumeStats], 2);
  EXPECT_EQ(b->calls[code::kGetConsumeStats], 1);
}

TEST_F(LagTest, GivenTrafficThatIsAlwaysFasterThanTheReadingThenItIsClamped) {
  int readings = 0;
  a->edit_consume_stats = [&](wire::ConsumeStats& stats) {
    ++readings;
    for (auto& [queue, offsets] : stats.offset_table) {
      offsets.broker_offset += readings;
      offsets.consumer_offset = offsets.broker_offset + 1;  // by the same amount, each time
    }
  };
  EXPECT_EQ(read().lag, 4);
  EXPECT_EQ(a->calls[code::kGetConsumeStats], 3);
}

TEST_F(LagTest, GivenAGroupBeyondTheEndOfAReplacedLogThenItsLagIsUnknownUntilItIsReset) {
  a->offsets[{"g", "t", 1}] = 1'000;
  const LagReading reading = read();
  EXPECT_EQ(reading.lag, std::nullopt);
  EXPECT_EQ(reading.queues[0].lag, 2);
  EXPECT_EQ(reading.queues[1].lag, std::nullopt);
  EXPECT_EQ(reading.queues[1].consumer_offset, 1'000);
  EXPECT_THAT(reading.unknown, ElementsAre(HasSubstr("broker-a: the group stands 995 beyond the end of queue 1")));
  EXPECT_EQ(a->calls[code::kGetConsumeStats], 2);
  a->offsets[{"g", "t", 1}] = 3;
  EXPECT_EQ(read().lag, 8);
}

TEST_F(LagTest, GivenNoTimeSpanThenOnlyTheAgeIsUnknown) {
  a->refuse(code::kQueryConsumeTimeSpan, rc::kSystemError);
  a->refuse(code::kPullMessage, rc::kNoPermission);
  const LagReading reading = read();
  EXPECT_EQ(reading.lag, 8);
  EXPECT_EQ(reading.oldest_age_ms, std::nullopt);
  EXPECT_THAT(reading.unknown, ElementsAre(HasSubstr("age")));
}

TEST_F(LagTest, GivenRetriesAndDeadLettersThenTheyAreCounted) {
  for (int i = 0; i < 3; ++i) a->store("%RETRY%g", 0, "again");
  a->offsets[{"g", "%RETRY%g", 0}] = 1;
  for (int i = 0; i < 4; ++i) b->store("%DLQ%g", 0, "dead");
  const LagReading reading = read();
  EXPECT_EQ(reading.retry, 2);
  EXPECT_EQ(reading.dead_letter, 4);
  EXPECT_EQ(reading.lag, 8);
}

TEST_F(LagTest, GivenConnectedConsumersThenTheyAreCountedOnceOverBrokers) {
  for (Broker* broker : {a, b}) {
    broker->members["g"]["client-1"] = nullptr;
    broker->consume_types["g"] = "CONSUME_PASSIVELY";
  }
  b->members["g"]["client-2"] = nullptr;
  EXPECT_EQ(read().consumers, 2);
}

TEST_F(LagTest, GivenAPopGroupOnAJavaBrokerThenInFlightIsUnknownFromThenOn) {
  a->members["g"]["client-1"] = nullptr;
  a->consume_types["g"] = "CONSUME_POP";
  LagReading reading = read();
  EXPECT_TRUE(reading.pop);
  EXPECT_EQ(reading.lag, 8);
  EXPECT_EQ(reading.in_flight, std::nullopt);
  EXPECT_EQ(reading.ready, std::nullopt);
  a->members.clear();
  EXPECT_EQ(read().in_flight, std::nullopt);
}

TEST_F(LagTest, GivenPopRetryTopicsThenTheyCountAndShowThatTheGroupPops) {
  a->store("%RETRY%g_t", 0, "again");
  a->offsets[{"g", "%RETRY%g_t", 0}] = 0;
  b->store("%RETRY%g+t", 0, "again");
  const LagReading reading = read();
  EXPECT_EQ(reading.retry, 2);
  EXPECT_TRUE(reading.pop);
}

TEST_F(LagTest, GivenTheRetryTopicOfAGroupWithALongerNameThenItsMessagesAreNotOurs) {
  a->store("%RETRY%g_t", 0, "again");
  a->offsets[{"g_t", "%RETRY%g_t", 0}] = 0;
  const LagReading reading = read();
  EXPECT_EQ(reading.retry, 0);
  EXPECT_FALSE(reading.pop);
}

TEST_F(LagTest, GivenARetryTopicThatWasNotThereThenItsFirstMessageCountsWithTheNextReading) {
  EXPECT_EQ(read().retry, 0);
  a->store("%RETRY%g_t", 0, "again");
  a->offsets[{"g", "%RETRY%g_t", 0}] = 0;
  b->store("%RETRY%g", 0, "again");
  const LagReading reading = read();
  EXPECT_EQ(reading.retry, 2);
  EXPECT_EQ(reading.group_retries.at("broker-b"), (GroupRetries{1, 1}));
  EXPECT_EQ(reading.retry_ready, std::nullopt) << "such a broker does not tell";
}

TEST_F(LagTest, GivenABrokerThatTellsRetriesThenTheyAreTakenAndNotAskedForAgain) {
  for (Broker* broker : {a, b}) {
    broker->edit_consume_stats = [](wire::ConsumeStats& stats) {
      stats.retry_messages = 3;
      stats.retry_ready = 1;
      stats.retry_of_pop = true;
      stats.group_retry_messages = 2;
      stats.group_retry_ready = 1;
    };
  }
  LagReading reading = read();
  EXPECT_EQ(reading.retry, 6);
  EXPECT_EQ(reading.retry_ready, 2);
  EXPECT_THAT(reading.group_retries, SizeIs(2));
  EXPECT_EQ(reading.group_retries.begin()->second, (GroupRetries{2, 1}));
  EXPECT_TRUE(reading.pop);
  EXPECT_THAT(reading.unknown, ElementsAre(HasSubstr("in flight"), HasSubstr("in flight")));
  const int asked = a->calls[code::kGetTopicStatsInfo];
  reading = read();
  EXPECT_EQ(reading.retry, 6);
  EXPECT_EQ(a->calls[code::kGetTopicStatsInfo] - asked, 2) << "of the topic and the dead letters";
  a->edit_consume_stats = nullptr;  // another broker is at its address
  a->store("%RETRY%g", 0, "again");
  reading = read();
  EXPECT_EQ(reading.retry, 4);
  EXPECT_EQ(reading.retry_ready, std::nullopt);
}

TEST_F(LagTest, AMessageThatBecomesARetryDuringAReadingCountsOnce) {
  a->offsets[{"g", "t", 0}] = 0;
  b->edit_consume_stats = [](wire::ConsumeStats& stats) { stats.retry_messages = 0; };
  // The queue's first message moves to the retry topic right after the first response.
  a->edit_consume_stats = [&](wire::ConsumeStats& stats) {
    stats.retry_messages = std::exchange(a->offsets[{"g", "t", 0}], 1);
  };
  const LagReading reading = read();
  ASSERT_TRUE(reading.lag && reading.retry);
  EXPECT_EQ(*reading.lag + *reading.retry, 5 + 2 + 2 + 2);
}

TEST_F(LagTest, GivenABrokerThatTellsPopCountsThenTheyAreTaken) {
  for (Broker* broker : {a, b}) {
    broker->edit_consume_stats_text = [](std::string text) {
      const std::string mark = "\"pullOffset\":";
      for (auto at = text.find(mark); at != std::string::npos; at = text.find(mark, at + 40)) {
        text.insert(at, "\"popInFlight\":2,\"popReady\":0,");
      }
      return text;
    };
  }
  const LagReading reading = read();
  EXPECT_TRUE(reading.pop);
  EXPECT_EQ(reading.in_flight, 8);
  EXPECT_EQ(reading.ready, 0);
}

TEST_F(LagTest, GivenReadQueuesThatTopicStatsDoNotListThenTheyAreUnknownUntilAllOfThemIsConsumed) {
  servers.routes["t"].queue_datas[1].read_queue_nums = 3;
  LagReading reading = read();
  EXPECT_EQ(reading.lag, std::nullopt);
  EXPECT_EQ(reading.in_flight, std::nullopt);
  EXPECT_EQ(reading.oldest_age_ms, std::nullopt);
  EXPECT_EQ(reading.queues.size(), 5U);
  EXPECT_THAT(reading.unknown, Contains("broker-b: the offsets of queue 2 are not known"));

  // 208 lists read queues
  const auto tells = [&](std::int64_t consumed) {
    b->edit_consume_stats = [consumed](wire::ConsumeStats& stats) {
      wire::OffsetWrapper& offsets = stats.offset_table[{"broker-b", 2, "t"}];
      offsets.broker_offset = 7;
      offsets.consumer_offset = consumed;
    };
  };
  tells(4);
  EXPECT_EQ(read().lag, 11);
  b->refuse(code::kGetMinOffset, rc::kSystemError);
  EXPECT_EQ(read().lag, std::nullopt) << "some of the three may have expired";
  tells(7);
  reading = read();
  EXPECT_EQ(reading.lag, 8);
  EXPECT_THAT(reading.unknown, IsEmpty());
}

TEST_F(LagTest, GivenARouteThatClaimsQueuesWithoutEndThenTheReadingEnds) {
  servers.routes["t"].queue_datas[0].read_queue_nums = std::numeric_limits<std::int32_t>::max();
  const LagReading reading = read();
  EXPECT_EQ(reading.lag, std::nullopt);
  EXPECT_LT(reading.queues.size(), 200U);
}

TEST_F(LagTest, GivenAGroupThatSubscribesToOtherTopicsNowThenItsOffsetsAreAskedOneByOne) {
  for (Broker* broker : {a, b}) {
    broker->edit_consume_stats = [](wire::ConsumeStats& stats) { stats.offset_table.clear(); };
  }
  const LagReading reading = read();
  EXPECT_EQ(reading.lag, 8);
  EXPECT_EQ(reading.oldest_age_ms, 700);
  EXPECT_EQ(a->calls[code::kQueryConsumerOffset], 2);
}

TEST_F(LagTest, GivenAGroupThatNeverCameAndLeftOutOf208ThenAllWaits) {
  a->offsets.clear();
  a->edit_consume_stats = [](wire::ConsumeStats& stats) { stats.offset_table.clear(); };
  a->refuse(code::kQueryConsumerOffset, rc::kSystemError);
  EXPECT_EQ(read().lag, std::nullopt);
  EXPECT_EQ(read().lag, 14);
}

TEST_F(LagTest, GivenPullOffsetsOfConsumersThatAreGoneThenNothingIsInFlight) {
  auto ahead = [](wire::ConsumeStats& stats) {
    for (auto& [queue, offsets] : stats.offset_table) offsets.pull_offset = offsets.broker_offset;
  };
  a->edit_consume_stats = b->edit_consume_stats = ahead;
  EXPECT_EQ(read().in_flight, 0);
  for (Broker* broker : {a, b}) broker->members["g"]["client-1"] = nullptr;
  EXPECT_EQ(read().in_flight, 8);
}

TEST_F(LagTest, GivenSilentNameServersBeforeAGoodOneThenTheFirstReadingSucceeds) {
  std::vector<asio::ip::tcp::acceptor> silent;  // they connect, and never answer
  std::string all;
  for (int i = 0; i < 6; ++i) {
    silent.emplace_back(io, asio::ip::tcp::endpoint(asio::ip::address_v4::loopback(), 0));
    all += fmt::format("127.0.0.1:{};", silent.back().local_endpoint().port());
  }
  cluster = servers.connect(all + servers.address(), 1min);
  source = std::make_unique<RocketmqLag>(cluster);
  EXPECT_EQ(read().lag, 8);
}

class TwoNameServersTest : public LagTest {
 protected:
  void SetUp() override {
    LagTest::SetUp();
    other.routes = servers.routes;
    cluster = servers.connect(other.address() + ";" + servers.address());
    source = std::make_unique<RocketmqLag>(cluster);
  }
  void consume_all() {
    for (Broker* broker : {a, b}) broker->offsets[{"g", "t", 0}] = broker->offsets[{"g", "t", 1}] = 5;
  }

  Servers other{io};
};

TEST_F(TwoNameServersTest, GivenOneLacksABrokerThenItsBacklogCounts) {
  other.routes["t"].broker_datas.pop_back();
  other.routes["t"].queue_datas.pop_back();
  const LagReading reading = read();
  EXPECT_EQ(reading.lag, 8);
  EXPECT_THAT(reading.warnings, ElementsAre(HasSubstr(other.address() + " does not list broker-b")));
}

TEST_F(TwoNameServersTest, GivenOneMissedTheDeletionOfATopicFromABrokerThenTheBrokerDecides) {
  servers.routes["t"].broker_datas.pop_back();
  servers.routes["t"].queue_datas.pop_back();
  b->topics.clear();
  b->queues.clear();
  EXPECT_EQ(read().lag, 4);
}

TEST_F(TwoNameServersTest, GivenDifferentMastersThenTheLagIsAnEstimateAndNeverZero) {
  servers.routes["t"].broker_datas[1].broker_addrs = {{0, "127.0.0.1:1"}};
  EXPECT_THAT(read().estimates, ElementsAre(HasSubstr("broker-b: the name servers list different masters")));
  consume_all();
  EXPECT_EQ(read().lag, std::nullopt);
  servers.routes = other.routes;
  EXPECT_EQ(read().lag, 0);
}

TEST_F(LagTest, GivenQueuesThatNoNameServerKnowsYetThenTheyCount) {
  a->store("t", 2, "x");
  EXPECT_EQ(read().lag, 9);
}

TEST_F(LagTest, GivenLatestThenEmptyQueuesWithoutAnOffsetAreMarked) {
  a->queues[{"t", 0}].clear();
  a->offsets.erase({"g", "t", 0});
  EXPECT_FALSE(read().queues[0].never_committed);
  EXPECT_TRUE(read(OffsetResetPolicy::latest).queues[0].never_committed);
}

TEST_F(LagTest, GivenConsumptionIsSwitchedOffThenTheLagStaysAndAWarningSaysSo) {
  a->disabled_groups = {"g"};
  b->disabled_groups = {"another"};
  servers.routes["t"].queue_datas[1].perm = wire::perm::kWrite;
  for (int i = 0; i < 2; ++i) {
    const LagReading reading = read();
    EXPECT_EQ(reading.lag, 8);
    EXPECT_THAT(reading.warnings,
                ElementsAre("broker-a: consumption is switched off: group g has consumeEnable=false",
                            "broker-b: consumption is switched off: topic t has no read permission"));
  }
  EXPECT_EQ(a->calls[code::kGetAllSubscriptiongroupConfig], 1);
}

TEST_F(LagTest, GivenABrokerThatDoesNotAnswerInTimeThenItsPartIsUnknownWithinTheDeadline) {
  auto slow = servers.connect({}, 600ms);
  RocketmqLag bounded(slow, {.timeout = 700ms});
  a->server.handle(code::kGetConsumeStats, [this](remoting::Request request) { held.push_back(std::move(request)); });
  servers.hold_routes();
  asio::steady_timer later(io, 400ms);
  later.async_wait([this](auto) { servers.answer_routes(); });
  const test::LoopClock clock(io);
  auto reading = await(io, bounded.read(LagQuery{"t", "g"}));
  EXPECT_LT(clock.elapsed(), 950ms) << "the route and one request would take 1 s";
  slow->stop();
  ASSERT_TRUE(reading);
  EXPECT_EQ(reading->lag, std::nullopt);
  EXPECT_THAT(reading->unknown, Contains(HasSubstr("broker-a")));
  EXPECT_EQ(reading->queues.size(), 2U);
}

TEST_F(LagTest, GivenPartsThatAreRefusedThenTheseAreUnknown) {
  read();
  a->refuse(code::kGetConsumerConnectionList, rc::kNoPermission);
  const LagReading reading = read();
  EXPECT_EQ(reading.lag, 8);
  EXPECT_EQ(reading.consumers, std::nullopt);
  EXPECT_THAT(reading.unknown, ElementsAre(HasSubstr("consumers")));
}

TEST_F(LagTest, GivenStatsThatAreRefusedThenTheBrokersPartIsUnknown) {
  a->refuse(code::kGetConsumeStats, rc::kSystemError);
  EXPECT_EQ(read().lag, std::nullopt);
}

}  // namespace
}  // namespace gantry::lag
