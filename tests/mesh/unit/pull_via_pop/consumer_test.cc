#include "pull_via_pop/consumer.h"

#include <gmock/gmock.h>

#include "unit/pull_via_pop/consumer_fixture.h"

namespace gantry::pull_via_pop {
namespace {

class ConsumerFailoverTest : public ConsumerTest {
 protected:
  // Pops two messages and commits `count` of them. The broker then forgets that, and fails the next POP if `fails`.
  void lose_offsets(std::int64_t count, bool fails) {
    serve(pull(kStart));
    settle(commit(kStart + count));
    broker_ = FakeBroker(1, 10);
    if (!fails) return;
    ASSERT_EQ(pull(kStart + 2).pops.size(), 1U);
    consumer_.on_pop_response(queue_, unavailable(), now_);
    consumer_.advance(now_);
  }
  static wire::Command unavailable() { return failure(wire::response_code::kServiceNotAvailable); }
  static std::vector<std::int64_t> delivered(const Actions& actions) {
    std::vector<std::int64_t> offsets;
    wire::for_each_message(actions.responses.at(0).records, [&](const wire::MessageView& record) {
      offsets.push_back(record.physical_offset);
    }).value();
    return offsets;
  }
};

TEST_F(ConsumerFailoverTest, AcknowledgesReplayedMessagesWithoutDeliveringThem) {
  lose_offsets(2, true);
  const Actions skipping = serve(pull(kStart + 2));
  EXPECT_TRUE(skipping.responses.empty());
  settle(skipping);
  EXPECT_TRUE(message(0).acknowledged && message(1).acknowledged);
  EXPECT_THAT(delivered(serve(skipping)), testing::ElementsAre(2, 3));
  EXPECT_EQ(stats().skipped, 2U);
}

TEST_F(ConsumerFailoverTest, DeliversWhatWasNotCommitted) {
  lose_offsets(1, true);
  const Actions actions = serve(pull(kStart + 2));
  EXPECT_THAT(delivered(actions), testing::ElementsAre(1));
  settle(actions);
  EXPECT_FALSE(message(1).acknowledged);
}

TEST_F(ConsumerFailoverTest, DeliversAnOffsetReset) {
  lose_offsets(2, false);
  EXPECT_THAT(delivered(serve(pull(kStart + 2))), testing::ElementsAre(0, 1));
}

TEST_F(ConsumerFailoverTest, DeliversAnOffsetResetOnceTheQueueHasBeenEmptyAfterAnOutage) {
  lose_offsets(2, true);
  ASSERT_EQ(pull(kStart + 2).pops.size(), 1U);
  consumer_.on_pop_response(queue_, failure(wire::response_code::kPollingTimeout), now_);
  consumer_.advance(now_);
  now_ += 2'000;
  EXPECT_THAT(delivered(serve(pull(kStart + 2))), testing::ElementsAre(0, 1));
}

TEST_F(ConsumerFailoverTest, SkipsNothingOfAnOrderlyConsumer) {
  consumer_.profile().is_orderly = consumer_.profile().is_lite = true;
  serve(pull(kStart));
  for (std::int64_t offset = 2; offset < 10; offset += 2) pull(kStart + offset);
  settle(commit(kStart + 10));
  broker_ = FakeBroker(1, 10);
  ASSERT_EQ(pull(kStart + 10).pops.size(), 1U);
  consumer_.on_pop_response(queue_, unavailable(), now_);
  consumer_.advance(now_);
  EXPECT_THAT(delivered(serve(pull(kStart + 10))), testing::ElementsAre(0, 1));
}

TEST_F(ConsumerFailoverTest, OnlyALeaseThatTheNewMasterLacksOutlastsItsExpiry) {
  for (const bool is_lost : {false, true}) {
    Leases leases("g", 1'000);
    Receipt receipt{.topic = "t", .handle = {}, .is_lost_on_failover = is_lost};
    receipt.handle.queue_offset = 0;
    leases.add(receipt, 0);
    std::int64_t now_ms = 0;
    for (; leases.size() > 0; now_ms += 500) {
      for (const LeaseRequest& request : leases.take_due(now_ms)) leases.on_response(request.id, unavailable(), now_ms);
    }
    EXPECT_EQ(now_ms, 1'500 + (is_lost ? Leases::kOutageMsMax : 0));
  }
}

TEST(Leases, SendOnlyAnAcknowledgementWithAnExpiredReceipt) {
  const struct {
    void (Leases::*finish)(LeaseId);  // Null for a renewal.
    std::int64_t now_ms;
    std::size_t requests;
  } cases[] = {
      {nullptr, 999, 1},
      {nullptr, 1'000, 0},
      {&Leases::release, 999, 1},
      {&Leases::release, 1'000, 0},
      {&Leases::acknowledge, 1'000, 1},
  };
  for (const auto& one : cases) {
    Leases leases("g", 1'000);
    Receipt receipt{.topic = "t", .handle = {}};
    receipt.handle.queue_offset = 0;
    const LeaseId id = leases.add(receipt, 0);
    if (one.finish != nullptr) (leases.*one.finish)(id);
    EXPECT_EQ(leases.take_due(one.now_ms).size(), one.requests) << &one - cases;
    EXPECT_EQ(leases.size(), one.requests) << &one - cases;
  }
}

class ConsumerResetTest : public ConsumerTest, public testing::WithParamInterface<bool> {};

TEST_P(ConsumerResetTest, OnlyAnOrderlyAcknowledgementWouldUndoAReset) {
  const bool orderly = GetParam();
  const std::int64_t start = first_virtual_offset(1, orderly);
  broker_.config = "brokerPermission=6";  // Apache's broker, which leaves the reset to its clients.
  serve(pull(start));
  ASSERT_TRUE(consumer_.on_reset(queue_, 0, now_));
  settle(consumer_.advance(now_));
  settle(commit(start + 1));
  EXPECT_EQ(message(0).acknowledged, !orderly);
}

INSTANTIATE_TEST_SUITE_P(Orderly, ConsumerResetTest, testing::Bool());

TEST_F(ConsumerTest, AHandOverDeliversThePopInFlightAndTakesCommitsFromReports) {
  const Actions popping = pull(kStart);
  consumer_.stop_delivering(now_);
  EXPECT_TRUE(consumer_.holds_messages());
  const Actions delivering = serve(popping);
  EXPECT_EQ(delivering.responses.at(0).next_offset, kStart + 2);
  EXPECT_TRUE(pull(kStart + 2).pops.empty());
  EXPECT_EQ(consumer_.advance(now_ += Consumer::kStoppingPullMs).responses.size(), 1u);

  wire::ConsumerRunningInfo info;
  info.mq_table[queue_].commit_offset = kStart + 2;
  consumer_.on_report(info, now_);
  const Actions acknowledging = consumer_.advance(now_);
  EXPECT_TRUE(consumer_.holds_messages());
  settle(acknowledging);
  EXPECT_FALSE(consumer_.holds_messages());
  EXPECT_TRUE(message(0).acknowledged && message(1).acknowledged);
}

TEST_F(ConsumerTest, PollsABrokerThatRejectsNotifications) {
  pull_flags_ = wire::pull_flag::kSuspend;
  broker_ = FakeBroker(1, 0);
  ASSERT_EQ(serve(pull(kStart)).notifications.size(), 1u);
  consumer_.on_notification_response(queue_, wire::make_response({}, wire::response_code::kNoPermission), now_);
  const Actions pausing = serve(consumer_.advance(now_));
  EXPECT_TRUE(pausing.pops.empty() && pausing.notifications.empty());
  EXPECT_EQ(pausing.wake_at_ms, now_ + 500);
}

TEST_F(ConsumerTest, AsksForAReportAgainUnderANewClientId) {
  consumer_.on_report(fail(Errc::unimplemented, "unknown client"), now_);
  consumer_.on_client_id();
  const Actions actions = pull(kStart);
  EXPECT_TRUE(actions.request_report);
  EXPECT_TRUE(actions.pops.empty());
}

TEST_F(ConsumerTest, ReplaysARepeatedPull) {
  const Actions first = serve(pull(kStart)), second = pull(kStart);
  EXPECT_EQ(second.responses.at(0).records, first.responses.at(0).records);
  EXPECT_EQ(second.responses.at(0).next_offset, kStart + 2);
  EXPECT_TRUE(second.pops.empty());
}

TEST_F(ConsumerTest, AcknowledgesWithTheReceiptOfARenewalInFlight) {
  serve(pull(kStart));
  const Actions renewals = consumer_.advance(now_ += 15'000);
  EXPECT_TRUE(commit(kStart + 1).lease_requests.empty());
  settle(settle(renewals));
  EXPECT_TRUE(message(0).acknowledged);
  EXPECT_FALSE(message(1).acknowledged);
}

TEST_F(ConsumerTest, DoesNotApplyAnotherProxysOffsets) {
  serve(pull(kStart));
  EXPECT_TRUE(commit(kStart + 5).lease_requests.empty());
  settle(pull(kStart + 5));
  EXPECT_TRUE(commit(kStart + 5).lease_requests.empty());
  EXPECT_LT(message(0).visible_at_ms, 1'000);
}

TEST_F(ConsumerTest, ReleasesDiscardedMessagesAndDoesNotReuseTheirOffsets) {
  serve(pull(kStart));
  serve(pull(kStart + 2));
  const Actions actions = pull(consumer_.committed_offset(queue_, 99));
  EXPECT_EQ(actions.lease_requests.size(), 4u);
  EXPECT_EQ(serve(actions).responses.at(0).next_offset, kStart + 6);
  EXPECT_TRUE(commit(kStart + 4).lease_requests.empty());
}

TEST_F(ConsumerTest, GivesAQueueOneStartUntilItIsPulled) {
  EXPECT_EQ(consumer_.committed_offset(queue_, 1), kStart);
  EXPECT_EQ(consumer_.committed_offset(queue_, 50), kStart);
  serve(pull(kStart));
  wait(5'000, kStart + 2);
  now_ += 60'000;
  consumer_.advance(now_);
  EXPECT_EQ(consumer_.committed_offset(queue_, 70'000), first_virtual_offset(70'000, false));
}

TEST_F(ConsumerTest, NumbersMessagesAboveACommitThatIsAheadOfThePull) {
  pull_flags_ = wire::pull_flag::kCommitOffset;
  commit_in_pulls_ = kStart + 1'000;
  EXPECT_EQ(serve(pull(kStart)).responses.at(0).next_offset, kStart + 1'002);
  settle(pull(kStart + 1'002));
  EXPECT_FALSE(message(0).acknowledged);
}

TEST_F(ConsumerTest, LeavesNoCheckpointForTheRetryTopic) {
  EXPECT_EQ(pull(kStart).pops.at(0).command.fields.get("order"), "false");
  wire::PullMessageRequestHeader header;
  header.topic = "%RETRY%g";
  header.queue_offset = kStart;
  header.max_messages = 2;
  consumer_.on_pull(++pulls_, {"b", 0, header.topic}, header, now_);
  const wire::Command pop = pass_gates().pops.at(0).command;
  EXPECT_EQ(pop.fields.get("order"), "true");
  EXPECT_EQ(pop.fields.get("maxMsgNums"), "2");
}

TEST_F(ConsumerTest, RejectsSeeks) {
  serve(pull(kStart));
  serve(pull(kStart + 2));
  commit(kStart + 2);
  const Actions back = pull(kStart);
  EXPECT_THAT(back.responses.at(0).error, testing::HasSubstr("cannot seek"));
  EXPECT_EQ(back.lease_requests.size(), 2u);
  EXPECT_THAT(pull(INT64_MAX).responses.at(0).error, testing::HasSubstr("cannot seek"));
}

TEST_F(ConsumerTest, NeverPopsWithAnOutdatedFilter) {
  const Actions actions = pull(kStart, 8);
  EXPECT_TRUE(actions.pops.empty());
  EXPECT_TRUE(actions.request_report);
  consumer_.profile().subscriptions["t"] = {"TAG", "c", 8};
  EXPECT_EQ(consumer_.advance(now_).pops.at(0).command.fields.get("exp"), "c");
}

TEST_F(ConsumerTest, ReleasesTheMessagesOfAnUnresponsiveClient) {
  serve(pull(kStart));
  settle(consumer_.advance(now_ += 15'000));
  settle(consumer_.advance(now_ += 5'000));
  EXPECT_LT(message(0).visible_at_ms, now_ + 1'000);
  EXPECT_TRUE(commit(kStart + 2).lease_requests.empty());
}

TEST_F(ConsumerTest, ReleasesWhatASuspendedClientDoesNotPullAndKeepsWhatItIsProcessing) {
  serve(pull(kStart));
  const Actions waiting = pull(kStart + 2);
  EXPECT_EQ(consumer_.advance(now_ += 2'000).responses.size(), 1u);
  serve(waiting);
  wait(60'000, kStart);
  EXPECT_EQ(stats().releases, 2u);
  EXPECT_EQ(stats().held_messages, 2u);
  EXPECT_EQ(stats().oldest_held_ms, 62'000);
  EXPECT_GT(message(1).visible_at_ms, now_);
  EXPECT_LT(message(2).visible_at_ms, 10'000);
}

TEST_F(ConsumerTest, ReleasesUnpolledMessagesAndGivesASlowClientMoreTime) {
  pull_flags_ = wire::pull_flag::kLitePull;
  serve(pull(kStart));
  report(kStart + 1, kStart + 2);
  wait(30'000, kStart);
  settle(report(kStart + 1, kStart + 2));
  EXPECT_EQ(stats().releases, 1u);
  EXPECT_TRUE(pull(kStart + 2).pops.empty());

  serve(report(kStart + 2, kStart + 2));
  report(kStart + 2, kStart + 4);
  wait(45'000, kStart + 2);
  settle(report(kStart + 2, kStart + 4));
  EXPECT_EQ(stats().releases, 1u);
}

TEST_F(ConsumerTest, ASeekBringsBackAcknowledgedAndUncommittedMessages) {
  pull_flags_ = wire::pull_flag::kLitePull;
  report(0, 0);
  serve(pull(kStart));
  serve(pull(kStart + 2));
  settle(commit(kStart + 2));
  EXPECT_EQ(consumer_.seek_limit(queue_), kStart + 4);
  const Actions first = pull(kStart + 1);
  EXPECT_EQ(first.lease_requests.size(), 2u);
  EXPECT_EQ(first.responses.at(0).next_offset, kStart + 5);
  serve(pull(kStart + 5));
  std::vector<std::int64_t> again;
  ASSERT_TRUE(wire::for_each_message(pull(kStart + 4).responses.at(0).records,
                                     [&](const wire::MessageView& one) { again.push_back(one.physical_offset); }));
  EXPECT_THAT(again, testing::ElementsAre(1));
  EXPECT_TRUE(pull(kStart - 1).responses.at(0).is_refusal);
}

TEST_F(ConsumerTest, ReportsAPopThatHasExpiredAtTheBroker) {
  pull(kStart);
  consumer_.on_pop_response(queue_, wire::make_response({}, wire::response_code::kPollingTimeout, "timeout too much"),
                            now_);
  EXPECT_THAT(consumer_.advance(now_).responses.at(0).error, testing::HasSubstr("the broker is slow"));
}

TEST_F(ConsumerTest, GivesAnApplicationThatPullsByItselfWhatItAsksFor) {
  consumer_.on_report(wire::ConsumerRunningInfo(), now_);
  wire::PullMessageRequestHeader header;
  header.topic = "t";
  header.queue_offset = kStart;
  header.max_messages = 32;
  consumer_.on_pull(++pulls_, queue_, header, now_);
  EXPECT_EQ(pass_gates().pops.at(0).command.fields.get("maxMsgNums"), "32");
}

TEST_F(ConsumerTest, UnlocksAQueueWhosePopResponseWasLostInTheDisconnect) {
  wire::Command response = broker_.handle(pull(first_virtual_offset(1, true)).pops.at(0).command, now_);
  consumer_.close();
  response.code = wire::response_code::kSystemError;
  consumer_.on_pop_response(queue_, response, now_);
  settle(serve(consumer_.advance(now_)));
  EXPECT_EQ(message(0).visible_at_ms, now_);
  EXPECT_TRUE(consumer_.is_done());
}

TEST_F(ConsumerTest, PopsAnOrderlyQueueAgainOnlyWhenItsLastMessageIsAcknowledged) {
  wire::ConsumerRunningInfo orderly;
  orderly.properties["PROP_CONSUMEORDERLY"] = "true";
  consumer_.profile().apply(orderly);
  const Actions first = pull(kStart);
  EXPECT_EQ(first.pops.at(0).command.fields.get("order"), "true");
  serve(first);
  EXPECT_TRUE(pull(kStart + 1).pops.empty());
  const Actions acknowledging = commit(kStart + 1);
  EXPECT_TRUE(acknowledging.pops.empty());
  const Actions second = settle(acknowledging);
  // The broker would return the same message to the same attempt.
  EXPECT_NE(second.pops.at(0).command.fields.get("attemptId"), first.pops.at(0).command.fields.get("attemptId"));
}

TEST_F(ConsumerTest, ReturnsAPullSoonWhileAnOrderedQueueWaitsForItsCommit) {
  const std::int64_t start = first_virtual_offset(1, true);
  pull_flags_ = wire::pull_flag::kSuspend | wire::pull_flag::kCommitOffset;
  commit_in_pulls_ = start;
  const std::int64_t next = serve(pull(start)).responses.at(0).next_offset;
  commit_in_pulls_ = next - 1;
  EXPECT_EQ(pull(next).wake_at_ms, now_ + 1);
  now_ += 2'000;
  EXPECT_EQ(pull(next).wake_at_ms, now_ + 250);
}

TEST_F(ConsumerTest, HoldsAPullForUpToASecondWhileHandlersAreFreeButNotInADrain) {
  pull_flags_ = wire::pull_flag::kSuspend | wire::pull_flag::kCommitOffset;
  commit_in_pulls_ = kStart;
  serve(pull(kStart));
  now_ += 8'000;
  EXPECT_EQ(pull(kStart + 2).wake_at_ms, now_ + 1'000);
  consumer_.stop_delivering(now_);
  EXPECT_EQ(consumer_.advance(now_).wake_at_ms, now_ + Consumer::kStoppingPullMs);
}

TEST_F(ConsumerTest, ReturnsAPullSoonWhileEveryHandlerWaitsForACommit) {
  pull_flags_ = wire::pull_flag::kSuspend | wire::pull_flag::kCommitOffset;
  commit_in_pulls_ = kStart;
  now_ = 10'000;
  broker_ = FakeBroker(1, 20);
  for (std::int64_t offset = 0; offset < 10; offset += 2) serve(pull(kStart + offset));
  EXPECT_EQ(pull(kStart + 10).wake_at_ms, now_ + 25);
  now_ += 8'000;
  EXPECT_EQ(pull(kStart + 10).wake_at_ms, now_ + 250);
  commit_in_pulls_ = kStart + 1;
  serve(pull(kStart + 10));
  EXPECT_EQ(pull(kStart + 11).wake_at_ms, now_ + 25);
}

TEST_F(ConsumerTest, AsksOnlyALitePullConsumerWhetherItStillPolls) {
  serve(pull(kStart));
  now_ += 15'000;
  EXPECT_FALSE(commit(kStart).request_report);
  consumer_.profile().is_lite = true;
  EXPECT_TRUE(consumer_.advance(now_).request_report);
  report(0, 0);
  now_ += 1'000;
  EXPECT_FALSE(commit(kStart + 2).request_report);
}

TEST_F(ConsumerTest, AHandOverAsksForTheCommitOfAClientThatCanReport) {
  serve(pull(kStart));
  now_ += 1'000;
  consumer_.stop_delivering(now_);
  EXPECT_TRUE(consumer_.advance(now_).request_report);
  consumer_.on_report(wire::ConsumerRunningInfo(), now_);
  now_ += 1'000;
  EXPECT_FALSE(consumer_.advance(now_).request_report);
}

TEST_F(ConsumerTest, ANewClientIdDoesNotDelayAClientThatHasReported) {
  consumer_.on_client_id();
  EXPECT_EQ(pull(kStart).pops.size(), 1U);
}

TEST_F(ConsumerTest, GivesBufferedMessagesTheirFullTimeToBePulled) {
  const Actions popping = pull(kStart);
  now_ += 4'000;
  consumer_.advance(now_);  // The pull returns empty.
  now_ += 4'000;
  serve(popping);
  now_ += 4'000;
  EXPECT_TRUE(consumer_.advance(now_).lease_requests.empty());
}

}  // namespace
}  // namespace gantry::pull_via_pop
