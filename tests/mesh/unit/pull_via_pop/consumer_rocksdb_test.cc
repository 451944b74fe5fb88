// A consumer on a broker in RocksDB POP mode.
#include "unit/pull_via_pop/consumer_fixture.h"

namespace gantry::pull_via_pop {
namespace {

class RocksdbConsumerTest : public ConsumerTest {
 protected:
  RocksdbConsumerTest() {
    broker_ = FakeBroker(2, 10);
    broker_.config = "brokerPermission=6\npopConsumerKVServiceEnable=true\n";
    pull_flags_ = wire::pull_flag::kSuspend;
  }

  // Pulls the first `queues` queues, and responds to the gate until a POP starts.
  Actions start(int queues) {
    for (queue_.queue_id = 0; queue_.queue_id < queues; ++queue_.queue_id) send_pull(kStart);
    queue_.queue_id = 0;
    for (const std::int64_t end_ms = now_ + 1'000; now_ < end_ms; now_ += 50) {
      Actions actions = consumer_.advance(now_);
      if (!actions.pops.empty()) return actions;
      pass(actions.gate_requests);
    }
    return {};
  }
};

TEST_F(RocksdbConsumerTest, OnePopServesAllQueuesOfTheTopic) {
  const Actions started = start(2);
  ASSERT_EQ(started.pops.size(), 1U);
  EXPECT_EQ(started.pops[0].command.fields.get("queueId"), "-1");
  EXPECT_EQ(started.pops[0].command.fields.get("pollTime"), "5000");
  EXPECT_TRUE(consumer_.advance(now_).pops.empty());
  const Actions served = serve(started);
  ASSERT_EQ(served.responses.size(), 2U);
  for (const PullResponse& response : served.responses) EXPECT_EQ(response.next_offset, kStart + 2);
  settle(commit(kStart + 2));
  EXPECT_TRUE(broker_.queues[0][1].acknowledged);
  EXPECT_FALSE(broker_.queues[1][0].acknowledged);
}

TEST_F(RocksdbConsumerTest, KeepsTheMessagesOfANewQueueUntilItIsPulled) {
  now_ = 100'000;
  const Actions started = start(2);
  broker_.queues.emplace_back(10);
  EXPECT_TRUE(serve(started).lease_requests.empty());
  queue_.queue_id = 2;
  EXPECT_EQ(pull(kStart).responses.at(0).next_offset, kStart + 1);
}

TEST_F(RocksdbConsumerTest, PopsOnlyItsOwnQueueIfItLacksAnother) {
  const Actions started = start(1);
  EXPECT_EQ(started.pops.at(0).command.fields.get("queueId"), "0");
  EXPECT_EQ(started.pops.at(0).command.fields.get("pollTime"), "120");
  consumer_.on_pop_response(queue_, failure(wire::response_code::kPollingTimeout), now_);
  EXPECT_EQ(consumer_.advance(now_).responses.at(0).code, wire::response_code::kPullNotFound);
}

TEST_F(RocksdbConsumerTest, KeepsAMessageThatANewMasterWouldLackThroughAnOutage) {
  broker_.config += "enableControllerMode=true\n";
  serve(start(1));
  EXPECT_THAT(stats().warnings, testing::ElementsAre(testing::HasSubstr("a failover can lose the messages")));
  for (; now_ < 200'000; now_ += 1'000) {
    for (const LeaseRequest& request : commit(kStart).lease_requests)
      consumer_.on_lease_response(request.id, failure(wire::response_code::kServiceNotAvailable), now_);
  }
  EXPECT_EQ(stats().held_messages, 2U);
}

TEST_F(RocksdbConsumerTest, SaysWhyItWaitsForABrokerThatHidesItsSettings) {
  send_pull(kStart);
  std::vector<std::string> logged;
  for (; now_ < 5'000; now_ += 100) {
    const Actions actions = consumer_.advance(now_);
    EXPECT_TRUE(actions.pops.empty());
    std::ranges::copy(actions.warnings, std::back_inserter(logged));
    for (const GateRequest& request : actions.gate_requests)
      consumer_.on_gate_response(*request.gate, failure(wire::response_code::kNoPermission), now_);
  }
  EXPECT_THAT(logged, testing::ElementsAre(testing::HasSubstr("waits up to 30 s")));
}

TEST_F(RocksdbConsumerTest, FailsThePullWhileTheGateCannotBePrepared) {
  send_pull(kStart);
  const auto gate = consumer_.advance(now_).gate_requests.at(0).gate;
  consumer_.on_gate_response(*gate, failure(wire::response_code::kServiceNotAvailable), now_);
  EXPECT_THAT(consumer_.advance(now_).responses.at(0).error, testing::HasSubstr("failed to prepare topic t"));
}

}  // namespace
}  // namespace gantry::pull_via_pop
