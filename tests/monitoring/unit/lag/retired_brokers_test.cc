// What the reader makes of a broker that is gone, by the state in which it was last seen.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "backlog/retired.h"
#include "lag/rocketmq_lag.h"
#include "unit/rocketmq/fake_cluster.h"

namespace gantry::lag {
namespace {

namespace fake = rocketmq::fake;
using testing::Contains;
using testing::HasSubstr;

// The group has consumed all that broker-b holds, and is two messages behind at broker-a.
class GoneBrokerTest : public testing::Test {
 public:
  GoneBrokerTest() {
    servers.add_topic("t", 1);
    for (int i = 0; i < 5; ++i) {
      a.store("t", 0, "x");
      b.store("t", 0, "x");
    }
    a.offsets[{"g", "t", 0}] = 3;
    b.offsets[{"g", "t", 0}] = 5;
    query.expected_brokers = {"broker-a", "broker-b"};
    restart();
  }
  void TearDown() override { cluster->stop(); }

  void restart(std::set<std::string> retired = {}) {
    RocketmqLagConfig config{.is_server = true, .retired_brokers = std::move(retired)};
    config.delayed.share_for = config.delayed.indexing_time = {};
    source = std::make_unique<RocketmqLag>(cluster, config);
  }
  Result<LagReading> read() {
    cluster->forget_route(query.topic);
    return fake::await(io, source->read(query));
  }
  wire::TopicRouteData& route() { return servers.routes["t"]; }
  void make_read_only() { route().queue_datas[1].perm = wire::perm::kRead; }
  void list_as_slave() {
    servers.server.handle(fake::code::kGetBrokerClusterInfo, [this](remoting::Request request) {
      wire::ClusterInfo info;
      info.broker_addr_table = {{a.name, fake::Servers::data_of(a)}, {b.name, fake::Servers::data_of(b, 1)}};
      fake::Broker::answer_body(request, wire::encode_body(info));
    });
  }
  void leave_route() {
    route().broker_datas.resize(1);
    route().queue_datas.resize(1);
  }
  void unregister() {
    leave_route();
    servers.server.handle(fake::code::kGetBrokerClusterInfo, [this](remoting::Request request) {
      wire::ClusterInfo info;
      info.broker_addr_table = {{a.name, fake::Servers::data_of(a)}};
      fake::Broker::answer_body(request, wire::encode_body(info));
    });
  }
  Certainty certainty_once_gone() {
    EXPECT_TRUE(read());
    unregister();
    return read()->certainty();
  }

  boost::asio::io_context io{1};
  fake::Servers servers{io};
  fake::Broker &a = servers.add_broker("broker-a"), &b = servers.add_broker("broker-b");
  std::shared_ptr<rocketmq::Cluster> cluster = servers.connect();
  std::unique_ptr<RocketmqLag> source;
  LagQuery query{"t", "g"};
};

TEST_F(GoneBrokerTest, ADrainedBrokerHidesNothingUntilARestart) {
  make_read_only();
  EXPECT_EQ(certainty_once_gone(), Certainty::complete);
  EXPECT_EQ(read()->lag, 2);
  EXPECT_THAT(read()->estimates, Contains(HasSubstr("broker-b")));
  EXPECT_THAT(read()->warnings, Contains(HasSubstr("retired.brokers")));
  restart();
  EXPECT_EQ(read()->certainty(), Certainty::lower_bound);
  EXPECT_THAT(read()->gaps.front().reason, HasSubstr("retired.brokers"));
  restart({"broker-b"});
  EXPECT_EQ(read()->lag, 2);
  EXPECT_TRUE(read()->warnings.empty());
}

TEST_F(GoneBrokerTest, ADrainedBrokerThatStopsRespondingHidesNothing) {
  make_read_only();
  ASSERT_TRUE(read());
  b.server.stop();
  EXPECT_EQ(read()->lag, 2);
}

TEST_F(GoneBrokerTest, AWritableBrokerMayHideABacklog) { EXPECT_EQ(certainty_once_gone(), Certainty::lower_bound); }

TEST_F(GoneBrokerTest, AReadOnlyBrokerWithABacklogHidesIt) {
  make_read_only();
  b.store("t", 0, "x");
  EXPECT_EQ(certainty_once_gone(), Certainty::lower_bound);
}

TEST_F(GoneBrokerTest, RetriesCountAlsoIfTheTriggerLeavesThemOut) {
  make_read_only();
  query.needs.retry = false;
  servers.add_topic("%RETRY%g", 1);
  b.store("%RETRY%g", 0, "x");
  EXPECT_EQ(certainty_once_gone(), Certainty::lower_bound);
}

TEST_F(GoneBrokerTest, ARetryThatIsNotDueYetCounts) {
  make_read_only();
  b.timers["%RETRY%g"] = 1;
  EXPECT_EQ(certainty_once_gone(), Certainty::lower_bound);
}

TEST_F(GoneBrokerTest, OtherTopicsDelayedMessagesDoNotCount) {
  make_read_only();
  b.timers["other"] = 1;
  EXPECT_EQ(certainty_once_gone(), Certainty::complete);
}

TEST_F(GoneBrokerTest, ABrokerThatReturnsCountsAgain) {
  make_read_only();
  const wire::TopicRouteData whole = route();
  ASSERT_EQ(certainty_once_gone(), Certainty::complete);
  route() = whole;
  b.store("t", 0, "x");
  EXPECT_EQ(read()->lag, 3);
  EXPECT_EQ(certainty_once_gone(), Certainty::lower_bound);
}

TEST_F(GoneBrokerTest, ASlaveThatActsAsAReadOnlyMasterProvesNothing) {
  make_read_only();
  route().broker_datas[1].enable_acting_master = true;
  list_as_slave();
  a.offsets[{"g", "t", 0}] = 5;
  EXPECT_EQ(read()->lag, std::nullopt);
  EXPECT_EQ(certainty_once_gone(), Certainty::lower_bound);
}

TEST_F(GoneBrokerTest, TheSlaveOfADrainedMasterIsLeftOut) {
  make_read_only();
  route().broker_datas[1].enable_acting_master = true;
  a.offsets[{"g", "t", 0}] = 5;
  ASSERT_EQ(read()->lag, 0);
  list_as_slave();
  b.offsets[{"g", "t", 0}] = 4;  // Its copy of the offsets is late.
  EXPECT_EQ(read()->lag, 0);
  EXPECT_EQ(certainty_once_gone(), Certainty::complete);
}

TEST_F(GoneBrokerTest, AnExpectedBrokerWithoutTheTopicHidesNothing) {
  leave_route();
  b.topics.clear();
  b.queues.clear();
  EXPECT_EQ(certainty_once_gone(), Certainty::complete);
}

TEST_F(GoneBrokerTest, ADeletedTopicNeverCountsAsZero) {
  make_read_only();
  ASSERT_EQ(certainty_once_gone(), Certainty::complete);
  servers.routes.clear();
  a.topics.clear();
  a.queues.clear();
  EXPECT_EQ(read()->certainty(), Certainty::unknown);
  restart({"broker-b"});
  EXPECT_EQ(read().error().code, Errc::not_found);
}

TEST_F(GoneBrokerTest, ARetiredBrokerCountsWhileItRuns) {
  restart({"broker-b"});
  b.store("t", 0, "x");
  EXPECT_EQ(read()->lag, 3);
  EXPECT_THAT(read()->warnings, Contains(HasSubstr("is in retired.brokers, but accepts messages")));
  b.server.stop();
  EXPECT_EQ(read()->lag, 2);
}

TEST_F(GoneBrokerTest, AnEntryWithAnAddressRetiresOnlyThatClustersBroker) {
  unregister();
  restart({"broker-b@other:9876"});
  EXPECT_EQ(read()->certainty(), Certainty::lower_bound);
  restart({"broker-b@" + servers.address()});
  EXPECT_EQ(read()->lag, 2);
}

TEST(RetiredEntries, AreANameWithAnOptionalAddress) {
  for (const char* entry : {"b", "room@b", "room@b@ns:9876", "b@[::1]:9876"})
    EXPECT_TRUE(is_valid_retired_entry(entry));
  for (const char* entry : {"", "a,b", "a b", "ns:9876", "@ns:9876", "b@ns:"})
    EXPECT_FALSE(is_valid_retired_entry(entry)) << entry;
  EXPECT_THAT(retired_names({"room@a", "room@b@ns:9876", "c@other:9876"}, {"ns:9876"}),
              testing::ElementsAre("room@a", "room@b"));
}

}  // namespace
}  // namespace gantry::lag
