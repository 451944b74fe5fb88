// Drains of the host h1, with a modelled leader and clock. Broker N of each set is on the host hN.
#include "controller/maintenance/drain.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>

namespace gantry::controller {
namespace {

class MasterDrainTest : public testing::Test, public DrainEnvironment {
 protected:
  using Response = boost::asio::awaitable<Result<boost::json::value>>;

  void SetUp() override {
    for (const char* name : {"a", "b"}) {
      sets[name] = {name, "c"};
      for (std::int64_t id = 1; id <= 3; ++id)
        sets[name].replicas.push_back({id, fmt::format("h{}:1", id), true, true, id == 1});
    }
  }

  boost::asio::awaitable<Result<SetStatus>> read_set(std::string name) override { co_return sets.at(name); }
  Response switch_master(std::string set, std::int64_t broker_id, std::vector<std::int64_t> alternatives) override {
    elapsed += switch_time;
    offered.push_back(alternatives);
    switches.push_back(fmt::format("{}{}", set, broker_id));
    if (set == lossy_set) co_return fail(Errc::cancelled, "it could lose messages");
    if (broker_id == refused_successor) co_return fail(Errc::invalid_argument, "refused");
    for (ReplicaStatus& replica : sets.at(set).replicas) replica.master = replica.id == broker_id;
    co_return boost::json::value();
  }
  Response claim(std::string body) override {
    claimed = conflict.is_null() && body.contains(R"("release":false)");
    boost::json::object response;
    response["conflict"] = conflict;
    co_return boost::json::value(response);
  }
  boost::asio::awaitable<void> sleep(std::chrono::milliseconds time) override {
    elapsed += time;
    for (ReplicaStatus& replica : sets["a"].replicas) {
      if (elapsed > std::chrono::seconds(65) && std::exchange(replica.blocked, false)) replica.in_sync = true;
    }
    co_await boost::asio::post(io, boost::asio::use_awaitable);
  }
  std::chrono::steady_clock::time_point now() const override { return std::chrono::steady_clock::time_point(elapsed); }
  void show(const std::string& progress) override { shown += progress; }
  void show_drained(const boost::json::array& rows) override { drained = rows.size(); }

  // Returns the error's message, or "done".
  std::string drain(const std::string& host = "h1") {
    std::string outcome;
    boost::asio::co_spawn(io, drain_masters({.host = host}, {sets["a"], sets["b"]}, *this),
                          [&](const std::exception_ptr& thrown, const Result<void>& result) {
                            if (!thrown) outcome = result ? "done" : result.error().message;
                          });
    io.run();
    return outcome;
  }

  boost::asio::io_context io;
  std::map<std::string, SetStatus> sets;
  std::int64_t refused_successor = 0;
  std::string lossy_set;
  boost::json::value conflict;
  std::chrono::milliseconds elapsed{}, switch_time{};
  std::vector<std::vector<std::int64_t>> offered;
  std::vector<std::string> switches;
  std::string shown;
  std::size_t drained = 0;
  bool claimed = false;
};

TEST_F(MasterDrainTest, ASwitchMayTakeLongerThanTheTimeoutAndIsOfferedTheOtherSlave) {
  switch_time = std::chrono::minutes(5);
  EXPECT_EQ(drain(), "done");
  EXPECT_THAT(offered, testing::ElementsAre(testing::ElementsAre(3), testing::ElementsAre(2)));
}

TEST_F(MasterDrainTest, OnlyAnAbsentIdThatIsNotSupersededIsNamed) {
  SetStatus& set = sets["a"];
  set.replicas[2].alive = set.replicas[2].in_sync = false;
  set.replicas.push_back({4, "h4:1", true, true});
  EXPECT_THAT(absent_broker_advice(set, "c:1"), testing::EndsWith("cleanBrokerMetadata -a c:1 -c c -bn a -b 3"));
  set.replicas[3].address = "h3:1";
  EXPECT_EQ(absent_broker_advice(set, "c:1") + what_is_stuck(set), "");
}

TEST_F(MasterDrainTest, ABrokerIsReadyOnlyWhileItFollowsInSync) {
  SetStatus& set = sets["a"];
  set.replicas[2].in_sync = false;
  EXPECT_TRUE(check_in_sync(set, "h2:1"));
  EXPECT_THAT(check_in_sync(set, "h3:1").error().message, testing::HasSubstr("has not caught up"));
  EXPECT_EQ(check_in_sync(set, "h9:1").error().code, Errc::not_found);
  set.step = "reconnect";
  EXPECT_FALSE(check_in_sync(set, "h2:1"));
}

TEST_F(MasterDrainTest, MastersAreSpreadOverTheOtherHostsAndTheClaimStays) {
  EXPECT_EQ(drain(), "done");
  EXPECT_THAT(switches, testing::ElementsAre("a2", "b3"));
  EXPECT_TRUE(claimed);
}

TEST_F(MasterDrainTest, ARefusedSuccessorIsFollowedByAnother) {
  refused_successor = 2;
  EXPECT_EQ(drain(), "done");
  EXPECT_THAT(switches, testing::ElementsAre("a2", "b2", "a3", "b3"));
}

TEST_F(MasterDrainTest, ASwitchThatIsAbortedForALossIsNotRepeated) {
  lossy_set = "a";
  EXPECT_THAT(drain(), testing::HasSubstr("do not stop the broker: 1 of 2"));
  EXPECT_THAT(switches, testing::ElementsAre("a2", "b2"));
  EXPECT_THAT(shown, testing::HasSubstr("it could lose messages"));
  EXPECT_FALSE(claimed);
}

TEST_F(MasterDrainTest, ASetThatIsNotReadyFailsAloneAndReleasesTheClaim) {
  sets["a"].replicas[2].alive = false;
  EXPECT_THAT(drain(), testing::HasSubstr("do not stop the broker: 1 of 2"));
  EXPECT_THAT(switches, testing::ElementsAre("b2"));
  EXPECT_THAT(shown, testing::HasSubstr("cleanBrokerMetadata"));
  EXPECT_EQ(drained, 1U);
  EXPECT_FALSE(claimed);
}

TEST_F(MasterDrainTest, ABlockedBrokerDoesNotUseUpTheTimeout) {
  sets["a"].replicas[2].in_sync = false;
  sets["a"].replicas[2].blocked = true;
  EXPECT_TRUE(is_serving(sets["a"]));
  EXPECT_EQ(drain(), "done");
}

TEST_F(MasterDrainTest, NothingChangesWhileAnotherDrainHasAClaim) {
  conflict = {{"address", "h2:1"}, {"set", "a"}, {"left_ms", 5'000}};
  EXPECT_THAT(drain(), testing::HasSubstr("--cancel --broker h2:1"));
  EXPECT_THAT(switches, testing::IsEmpty());
}

TEST_F(MasterDrainTest, AnUnknownHostIsAnError) {
  EXPECT_THAT(drain("h9"), testing::HasSubstr("no broker is registered"));
}

}  // namespace
}  // namespace gantry::controller
