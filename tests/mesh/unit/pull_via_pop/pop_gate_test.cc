#include "pull_via_pop/pop_gate.h"

#include <gmock/gmock.h>

#include "pull_via_pop/group.h"
#include "wire/bodies/stats.h"
#include "wire/codes.h"

namespace gantry::pull_via_pop {
namespace {

// A gate, and a broker with one queue.
class PopGateTest : public testing::Test {
 protected:
  // Returns whether the gate has opened by then.
  bool run_until(std::int64_t end_ms) {
    for (; now_ < end_ms; now_ += 10) {
      if (gate_.admit(0, reader_, now_)) return true;
      if (const auto request = gate_.take_request(now_)) (void)gate_.on_response(handle(*request), now_);
    }
    return false;
  }

  wire::Command handle(const wire::Command& request) {
    namespace code = wire::request_code;
    wire::Command response;
    const auto number = [&](const char* field) { return std::stoll(std::string(request.fields.get(field))); };
    if (const auto failure = failures_.find(request.code); failure != failures_.end()) {
      response.code = failure->second;
    } else if (request.code == code::kGetBrokerConfig) {
      response.body = config_;
    } else if (request.code == code::kGetConsumeStats) {
      wire::ConsumeStats stats;
      stats.offset_table[{"b", 0, "t"}] = offsets_;
      response.body = wire::encode_body(stats);
    } else if (request.code == code::kQueryConsumerOffset) {
      response.fields.set("offset", std::to_string(offsets_.consumer_offset));
    } else if (request.code == code::kUpdateConsumerOffset) {
      offsets_.consumer_offset = number("commitOffset");
    } else {
      offsets_.pull_offset = number("queueOffset") + number("maxMsgNums");
    }
    return response;
  }

  void use_offsets(std::int64_t committed, std::int64_t pulled, std::int64_t end) {
    offsets_.consumer_offset = committed;
    offsets_.pull_offset = pulled;
    offsets_.broker_offset = end;
  }

  PopGate gate_{{"g", "t", "b"}, 30'000};
  PopGate::Reader reader_;
  std::string config_ = "brokerPermission=6\npopConsumerKVServiceEnable=true\n";
  wire::OffsetWrapper offsets_;
  std::map<std::int32_t, std::int32_t> failures_;  // Response codes, by request code.
  std::int64_t now_ = 0;
};

TEST_F(PopGateTest, LeavesTheDefaultModeAlone) {
  config_ = "brokerPermission=6\npopConsumerKVServiceEnable=false\n";
  use_offsets(10, 50, 50);
  EXPECT_TRUE(run_until(100));
  EXPECT_EQ(offsets_.pull_offset, 50);
}

TEST_F(PopGateTest, RewindsToTheCommittedOffset) {
  use_offsets(10, 50, 90);
  EXPECT_TRUE(run_until(200));
  EXPECT_EQ(offsets_.pull_offset, 10);
  EXPECT_TRUE(gate_.is_open_for_all(1));
}

TEST_F(PopGateTest, WaitsUntilAMessageHasWokenOldLongPolls) {
  use_offsets(10, 50, 50);
  EXPECT_FALSE(run_until(5'000));
  EXPECT_TRUE(gate_.delays_backlog());
  use_offsets(10, 51, 51);
  EXPECT_TRUE(run_until(5'200));
  EXPECT_EQ(offsets_.pull_offset, 10);
}

TEST_F(PopGateTest, WaitsOutTheLongPollsOfAFilteringConsumer) {
  reader_.has_filter = true;
  use_offsets(10, 50, 90);
  EXPECT_FALSE(run_until(30'000));
  EXPECT_TRUE(run_until(30'200));
  EXPECT_EQ(offsets_.pull_offset, 10);
}

TEST_F(PopGateTest, AssumesTheWorstOfABrokerThatShowsNothing) {
  failures_[wire::request_code::kGetBrokerConfig] = wire::response_code::kNoPermission;
  failures_[wire::request_code::kGetConsumeStats] = wire::response_code::kNoPermission;
  use_offsets(10, 50, 90);
  EXPECT_FALSE(run_until(30'000));
  EXPECT_TRUE(run_until(32'000));
  EXPECT_EQ(offsets_.pull_offset, 10);
}

TEST_F(PopGateTest, StaysClosedUntilTheRewindSucceeds) {
  failures_[wire::request_code::kPullMessage] = wire::response_code::kSystemError;
  use_offsets(10, 50, 90);
  EXPECT_FALSE(run_until(60'000));
  failures_.clear();
  EXPECT_TRUE(run_until(62'000));
  EXPECT_EQ(offsets_.pull_offset, 10);
}

TEST_F(PopGateTest, ResetsBothOffsetsOnceThePopsHaveEnded) {
  use_offsets(50, 50, 90);
  ASSERT_TRUE(run_until(200));
  gate_.reset(0, 7, now_);
  EXPECT_FALSE(run_until(now_ + PopGate::kResetDelayMs));
  EXPECT_EQ(offsets_.consumer_offset, 50);
  EXPECT_TRUE(run_until(now_ + 2'000));
  EXPECT_EQ(offsets_.consumer_offset, 7);
  EXPECT_EQ(offsets_.pull_offset, 7);
}

TEST(PopGate, KnowsWhereAFailoverCanLoseMessages) {
  const std::string rocksdb = "popConsumerKVServiceEnable=true\n";
  const struct {
    std::string config;
    bool has_slaves, is_orderly, may_lose;
  } cases[] = {
      {rocksdb + "brokerRole=ASYNC_MASTER", false, false, false},
      {rocksdb + "brokerRole=ASYNC_MASTER", true, false, true},
      {rocksdb + "brokerRole=SYNC_MASTER", false, false, true},
      {rocksdb + "enableControllerMode=true", false, false, true},
      {rocksdb + "enableDLegerCommitLog=true", false, false, true},
      {rocksdb, true, true, false},
      {"enableControllerMode=true", true, false, false},
  };
  for (const auto& one : cases) {
    PopGate gate({"g", "t", "b", one.is_orderly}, 0);
    if (one.has_slaves) gate.on_slaves_seen();
    gate.admit(0, {}, 0);
    ASSERT_TRUE(gate.take_request(0));
    wire::Command config;
    config.body = one.config;
    ASSERT_TRUE(gate.on_response(config, 0));
    EXPECT_EQ(gate.may_lose_on_failover(), one.may_lose) << one.config;
  }
}

TEST(Group, RefusesPlainPullsOnlyWhereTheyWouldMovePops) {
  Group group("g");
  auto gate = group.gate({"b", 0, "t"}, false, 0);
  gate->admit(0, {}, 0);
  ASSERT_TRUE(gate->take_request(0));
  wire::Command config;
  config.body = "popConsumerKVServiceEnable=true";
  ASSERT_TRUE(gate->on_response(config, 0));
  EXPECT_FALSE(group.admit_plain_pull("t", "b", 0));
  EXPECT_TRUE(group.admit_plain_pull("t", "other", 0));
  gate.reset();
  EXPECT_TRUE(group.admit_plain_pull("t", "b", 0));
}

TEST_F(PopGateTest, OpensFurtherQueuesAtOnceInTheDefaultMode) {
  config_ = "brokerPermission=6\n";
  gate_.admit(0, reader_, now_);
  ASSERT_TRUE(gate_.on_response(handle(gate_.take_request(now_).value()), now_));
  EXPECT_FALSE(gate_.has_work());
  EXPECT_TRUE(gate_.admit(1, reader_, now_));
}

TEST_F(PopGateTest, LeavesAResetToABrokerThatCarriesItOut) {
  failures_[wire::request_code::kGetBrokerConfig] = wire::response_code::kNoPermission;
  gate_.admit(0, reader_, now_);
  ASSERT_TRUE(gate_.on_response(handle(gate_.take_request(now_).value()), now_));
  ASSERT_TRUE(gate_.take_request(now_));
  wire::ConsumeStats stats;
  stats.retry_messages = 0;  // Only `gantry broker` has this field.
  wire::Command response;
  response.body = wire::encode_body(stats);
  ASSERT_TRUE(gate_.on_response(response, now_));
  gate_.reset(0, 3, now_);
  EXPECT_TRUE(gate_.admit(0, reader_, now_));
}

TEST_F(PopGateTest, CarriesOutAResetOnceWhateverHappensMeanwhile) {
  use_offsets(10, 50, 90);
  ASSERT_TRUE(run_until(200));
  now_ = 1'000;
  gate_.reset(0, 3, now_);
  gate_.reset(0, 3, now_ + 5'000);  // Another consumer passes it on.
  gate_.recheck();
  EXPECT_FALSE(run_until(1'000 + PopGate::kResetDelayMs + 900));
  EXPECT_EQ(std::pair(offsets_.consumer_offset, offsets_.pull_offset), (std::pair<std::int64_t, std::int64_t>(3, 3)));
  EXPECT_TRUE(run_until(now_ + 200));
  EXPECT_FALSE(gate_.is_resetting());
}

TEST_F(PopGateTest, TheResponseToAnEarlierResetDoesNotEndTheNextOne) {
  config_ = "brokerPermission=6\n";
  ASSERT_TRUE(run_until(200));
  gate_.reset(0, 7, now_);
  now_ += PopGate::kResetDelayMs;
  const wire::Command earlier = gate_.take_request(now_).value();
  gate_.reset(0, 3, now_);
  ASSERT_TRUE(gate_.on_response(handle(earlier), now_));
  EXPECT_TRUE(run_until(20'000));
  EXPECT_EQ(offsets_.consumer_offset, 3);
}

TEST_F(PopGateTest, DoesNotRewindAnOpenQueueForAnotherOne) {
  use_offsets(10, 50, 90);
  ASSERT_TRUE(run_until(200));
  use_offsets(10, 50, 90);
  now_ = 40'000;
  gate_.admit(1, reader_, now_);
  ASSERT_TRUE(gate_.on_response(handle(gate_.take_request(now_).value()), now_));
  EXPECT_TRUE(gate_.admit(0, reader_, now_));
}

}  // namespace
}  // namespace gantry::pull_via_pop
