// A leader whose set has the master "a:1" and the slave "a:2". Their topic has a live queue 0, and an idle queue 1.
#include "controller/elections/queue_survey.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "unit/controller/log_of_one.h"

namespace gantry::controller {
namespace {

class QueueSurveyTest : public testing::Test {
 protected:
  struct Range {
    int first = 0;
    int end = 0;
  };

  void SetUp() override {
    log.lead(replica);
    replica.request(replication::ImportReplicaSet{"c", "set", 3, 1, 1, 1, {1, 2}, {{1, "a:1", ""}, {2, "a:2", ""}}},
                    [](const auto&) {});
  }

  // Returns the kinds of mismatch that are reported afterwards.
  std::string after(MonotonicMs ms) {
    for (const MonotonicMs until = now + ms; now < until; now += 20) {
      replica.heartbeat({.cluster_name = "c", .broker_name = "set", .broker_id = 1, .address = "a:1"});
      replica.heartbeat({.cluster_name = "c", .broker_name = "set", .broker_id = 2, .address = "a:2"});
      for (const auto& send : std::exchange(responses, {})) send();
      replica.tick();
      log.commit(replica);
      survey.tick();
    }
    std::string kinds;
    for (const auto& [address, slave] : survey.comparisons("set")) {
      if (slave.other_messages_at) kinds += fmt::format("other at {}", *slave.other_messages_at);
      kinds += fmt::format("{}{}{}", slave.short_queues.empty() ? "" : "short",
                           slave.renumbered.empty() ? "" : "renumbered", slave.differing.empty() ? "" : "differing");
    }
    return kinds;
  }

  Result<wire::Command> respond(const std::string& address, std::int32_t code) {
    const bool is_slave = address == "a:2";
    if (is_slave && !slave_responds) return fail(Errc::timeout, "no response");
    wire::Command response;
    response.code = wire::response_code::kSuccess;
    response.body = R"({"topicConfigTable":{"t":{}},"table":{"dispatchBehindBytes":"0"}})";
    if (code == wire::request_code::kGetBrokerEpochCache)
      response.body = R"({"maxOffset":900,"epochList":[{"startOffset":0},{"startOffset":500},{"startOffset":900}]})";
    if (code == wire::request_code::kViewMessageById) response.body = is_slave ? slave_message : "new";
    if (is_slave && response.body.empty()) response.code = wire::response_code::kSystemError;
    if (code != wire::request_code::kGetTopicStatsInfo) return response;
    ++queue_requests;
    if (is_slave && !slave_has_topic) response.code = wire::response_code::kTopicNotExist;
    const auto queue = [](int id, Range range) {
      return fmt::format(R"({{"brokerName":"set","queueId":{},"topic":"t"}}:{{"minOffset":{},"maxOffset":{}}})", id,
                         range.first, range.end);
    };
    const Range live = is_slave ? Range{10, 45} : Range{0, 50};
    response.body = fmt::format(R"({{"offsetTable":{{{},{}}}}})", queue(0, live), queue(1, is_slave ? slave : master));
    return response;
  }

  void set_in_sync(std::vector<std::int64_t> ids) {
    const replication::ReplicaSet& set = *replica.state().find("set");
    replica.request(
        replication::AlterSyncStateSet{"set", 1, set.master_epoch, set.sync_state_set_epoch, std::move(ids)},
        [](const auto&) {});
  }

  MonotonicMs now = 1'000;
  Range master{100, 100};
  Range slave{100, 100};
  std::string slave_message = "new";  // At the start of the epoch. Empty: it has none there.
  bool slave_has_topic = true;
  bool slave_responds = true;
  int queue_requests = 0;
  std::vector<std::function<void()>> responses;
  LogOfOne log;
  Replica replica{{}, log, {[this] { return now; }, [] { return std::int64_t{1}; }, [] {}}};
  QueueSurvey survey{replica, [this](const std::string& address, const wire::Command& request, MonotonicMs,
                                     const BrokerResponse& done) {
                       responses.emplace_back([done, response = respond(address, request.code)] { done(response); });
                     }};
};

TEST_F(QueueSurveyTest, ASlaveThatTrailsAndHasExpiredOtherFilesIsHealthyAndRarelyRead) {
  EXPECT_EQ(after(QueueSurvey::kAllTopicsMs), "");
  EXPECT_EQ(queue_requests, 2);
}

TEST_F(QueueSurveyTest, ASlaveThatJoinsEmptyIsReportedUntilAMessageRepairsItsQueue) {
  EXPECT_EQ(after(20'000), "");
  set_in_sync({1});
  EXPECT_EQ(after(20'000), "");
  slave = {0, 0};
  slave_has_topic = false;
  set_in_sync({1, 2});
  EXPECT_EQ(after(13'000), "") << "before its first copy of the topics";
  slave_has_topic = true;
  EXPECT_EQ(after(25'000), "short");
  slave_responds = false;
  EXPECT_EQ(after(100'000), "short");
  slave_responds = true;
  master = slave = {100, 101};
  EXPECT_EQ(after(QueueSurvey::kRetryMs + 2'000), "");
}

TEST_F(QueueSurveyTest, AQueueThatBeganAgainOnTheMasterIsReportedBeforeAndAfterItsNextMessage) {
  master = {0, 0};
  EXPECT_EQ(after(20'000), "renumbered");
  master = {0, 30};
  slave = {100, 101};
  EXPECT_EQ(after(12'000), "differing");
  set_in_sync({1});
  EXPECT_EQ(after(8'000), "");
}

TEST_F(QueueSurveyTest, ASlaveIsUnknownUntilItIsFitOrDiffersTwice) {
  const auto verdict = [&] { return judge_fitness(survey.comparisons("set").at("a:2")).verdict; };
  slave = {0, 0};
  after(10'000);
  EXPECT_EQ(verdict(), Fitness::Verdict::unknown);
  after(12'000);
  EXPECT_EQ(verdict(), Fitness::Verdict::unfit);
  slave = master;
  after(12'000);
  EXPECT_EQ(verdict(), Fitness::Verdict::fit);
}

TEST_F(QueueSurveyTest, ASlaveWithAnotherMessageAtTheStartOfAnEpochIsReportedButNotOneThatLacksIt) {
  slave_message = "discarded";
  slave_has_topic = false;
  EXPECT_EQ(after(8'000), "other at 500");
  EXPECT_EQ(after(30'000), "other at 500") << "a recheck of its topics keeps that";
  slave_message.clear();
  EXPECT_EQ(after(QueueSurvey::kAllTopicsMs), "");
}

TEST_F(QueueSurveyTest, OneReadingIsNoEvidence) {
  slave = {0, 0};
  EXPECT_EQ(after(10'000), "");
  slave = master;
  EXPECT_EQ(after(30'000), "");
}

}  // namespace
}  // namespace gantry::controller
