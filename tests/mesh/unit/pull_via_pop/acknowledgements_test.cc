// What a report proves finished, and how acknowledgements are batched.
#include "unit/pull_via_pop/consumer_fixture.h"

namespace gantry::pull_via_pop {
namespace {

using Offsets = std::vector<std::int64_t>;

Offsets offsets_acknowledged_by(const std::vector<LeaseRequest>& requests) {
  Offsets offsets;
  for (const LeaseRequest& request : requests) {
    for (const wire::PopReceipt& receipt : acknowledged_by(request.command)) offsets.push_back(*receipt.queue_offset);
  }
  return offsets;
}

Receipt batchable(std::int64_t offset) {
  Receipt receipt{"t", {0, 1, 30'000, 0, wire::RetryKind::normal, "b", 0, offset}};
  receipt.allows_batch = true;
  return receipt;
}

PoppedBatch batch_of_offsets(std::int64_t first, std::int64_t end, const std::string& body = {}) {
  PoppedBatch batch;
  wire::MessageView record;
  record.topic = "t";
  record.body = body;
  for (std::int64_t offset = first; offset < end; ++offset) {
    wire::encode_record(record, batch.records).value();
    batch.receipts.push_back(batchable(offset));
  }
  return batch;
}

TEST(Proof, CoversOnlyReceivedMessagesThatTheReportExcludes) {
  // Offsets 10 to 15 have arrived, and 16 and 17 are on their way.
  const struct {
    const char* what;
    std::int32_t count;
    std::int64_t lowest, highest;
    Offsets finished{};
    std::optional<std::int64_t> commit = 10;
    bool is_dropped = false, is_taken_again = false;
  } cases[] = {
      {"one slow message", 1, 10, 10, {11, 12, 13, 14, 15}},
      {"two", 2, 10, 13, {11, 12, 14, 15}},
      {"the middle one of three is unknown", 3, 10, 13, {14, 15}},
      {"a busy queue", 3, 10, 17},
      {"a slow message of an earlier connection", 1, 5, 5, {10, 11, 12, 13, 14, 15}, 5},
      {"a cache that another proxy has filled", 1, 5, 5},
      {"a client that has moved to another proxy", 1, 10, 10, {}, std::nullopt},
      {"a queue that was taken again", 1, 10, 10, {}, 10, false, true},
      {"a new cache", 0, 10, 10},
      {"a dropped queue", 1, 10, 10, {}, 10, true},
      {"no offsets", 1, 0, 0, {}, 0},
      {"no highest offset", 2, 10, 0},
      {"more messages than offsets", 2, 10, 10},
  };
  for (const auto& one : cases) {
    Leases leases("g", 30'000);
    VirtualQueue queue(leases, 10);
    queue.add(batch_of_offsets(10, 18), 0);
    queue.deliver(10, 6);
    queue.on_pull(16);
    queue.commit(one.commit.value_or(10));
    if (one.is_taken_again) queue.on_offset_query();
    queue.deliver(16, 2);
    queue.on_report({.cached_msg_count = one.count,
                     .cached_msg_max_offset = one.highest,
                     .cached_msg_min_offset = one.lowest,
                     .dropped = one.is_dropped},
                    queue.received_offset());
    if (one.commit) queue.commit(*one.commit);
    leases.flush();
    EXPECT_EQ(offsets_acknowledged_by(leases.take_due(0)), one.finished) << one.what;
  }
}

TEST(Proof, NeedsAJavaOrGoPushConsumer) {
  const auto is_trusted = [](std::string_view type, const std::string& property, const std::string& value) {
    wire::ConsumerRunningInfo report;
    report.properties["PROP_CONSUME_TYPE"] = type;
    report.properties[property] = value;
    ClientProfile profile;
    profile.apply(report);
    return profile.reports_unfinished;
  };
  EXPECT_TRUE(is_trusted(wire::kConsumePassively, "consumeConcurrentlyMaxSpan", "2000"));
  EXPECT_TRUE(is_trusted(wire::kConsumePassively, "PROP_THREADPOOL_CORE_SIZE", "-1"));
  EXPECT_FALSE(is_trusted(wire::kConsumeActively, "PROP_THREADPOOL_CORE_SIZE", "-1"));
  EXPECT_FALSE(is_trusted(wire::kConsumePassively, "PROP_THREADPOOL_CORE_SIZE", "20"));
}

TEST(LargeMessages, ComeInResponsesThatAJavaClientCanRead) {
  Leases leases("g", 30'000);
  VirtualQueue queue(leases, 0);
  queue.add(batch_of_offsets(0, 5, std::string(3'000'000, 'x')), 0);
  for (const std::int64_t end : {2, 4, 5}) {
    queue.on_pull(queue.next_offset());
    queue.deliver(queue.next_offset(), 32);
    EXPECT_EQ(queue.next_offset(), end);
  }
}

TEST(AckBatches, KeepEveryReceiptAsItIs) {
  std::vector<Receipt> receipts(8, batchable(5));
  receipts[1].handle.queue_offset = 7;
  receipts[2].handle.queue_id = 1;
  receipts[3].handle.pop_time_ms = 2;
  receipts[4].handle.start_offset = 5;
  receipts[5].handle.broker_name = "other";
  receipts[6].handle.queue_offset = 1'000'000;  // A filter has skipped the messages between.
  receipts[7].handle.retry = wire::RetryKind::retry_v1;
  Leases leases("g", 30'000);
  std::vector<wire::PopReceipt> expected, sent;
  for (const Receipt& receipt : receipts) {
    leases.acknowledge(leases.add(receipt, 0));
    expected.push_back(receipt.handle);
  }
  for (const std::int64_t now_ms : {std::int64_t{0}, Leases::kBatchDelayMs}) {
    EXPECT_EQ(leases.next_due_ms(), now_ms);
    const std::vector<LeaseRequest> requests = leases.take_due(now_ms);
    EXPECT_EQ(requests.size(), 2u);
    for (const LeaseRequest& request : requests) {
      std::ranges::copy(acknowledged_by(request.command), std::back_inserter(sent));
      leases.on_response(request.id, {}, now_ms);
    }
  }
  EXPECT_THAT(sent, testing::UnorderedElementsAreArray(expected));
  EXPECT_EQ(leases.size(), 0u);
}

TEST(AckBatches, FallBackToSingleRequests) {
  namespace rc = wire::response_code;
  for (const auto& [code, later_requests] :
       {std::pair{rc::kNoPermission, 2u}, {rc::kRequestCodeNotSupported, 2u}, {rc::kSystemBusy, 1u}}) {
    Leases leases("g", 30'000);
    const auto acknowledge_two = [&](std::int64_t now_ms) {
      for (const int offset : {0, 1}) leases.acknowledge(leases.add(batchable(offset), now_ms));
      leases.flush();
      return leases.take_due(now_ms);
    };
    leases.on_response(acknowledge_two(0).at(0).id, failure(code), 0);
    EXPECT_EQ(leases.take_due(0).size(), 2u);
    EXPECT_EQ(acknowledge_two(1).size(), later_requests);
    EXPECT_EQ(acknowledge_two(Leases::kBatchRefusalMs).size(), 1u);
  }
}

class WaitingAckBatch : public ConsumerTest {
 protected:
  void SetUp() override {
    broker_.version = wire::kVersion;
    serve(pull(kStart));
    ASSERT_TRUE(commit(kStart + 2).lease_requests.empty());
    ASSERT_TRUE(consumer_.holds_messages());
  }
};

TEST_F(WaitingAckBatch, IsSentAtOnceInAHandOver) {
  consumer_.stop_delivering(now_);
  EXPECT_EQ(offsets_acknowledged_by(consumer_.advance(now_).lease_requests), (Offsets{0, 1}));
}

TEST_F(WaitingAckBatch, IsSentAtOnceWhenTheClientDisconnects) {
  consumer_.on_disconnect();
  EXPECT_EQ(offsets_acknowledged_by(consumer_.advance(now_).lease_requests), (Offsets{0, 1}));
}

TEST_F(ConsumerTest, KeepsServingAPullConsumerThatCommitsSeldom) {
  consumer_.on_report(wire::ConsumerRunningInfo(), now_);
  broker_.queues[0].resize(10'100);
  const std::int64_t end = kStart + 10'010;
  for (std::int64_t offset = kStart; offset < end; offset += 2) serve(pull(offset));
  wait(70'000, kStart);
  EXPECT_EQ(pull(end).pops.size(), 1u);
  EXPECT_EQ(stats().paused_queues, 0u);
}

TEST_F(ConsumerTest, PausesAQueueOfAPushConsumerThatStopsCommitting) {
  consumer_.on_report(wire::ConsumerRunningInfo(), now_);
  broker_.queues[0].resize(10'100);
  const std::int64_t end = kStart + 10'010;
  for (std::int64_t offset = kStart; offset < end; offset += 2) serve(pull(offset));
  consumer_.profile().is_push = true;
  wait(70'000, kStart);
  EXPECT_TRUE(pull(end).pops.empty());
  EXPECT_EQ(stats().paused_queues, 1u);
  EXPECT_EQ(commit(kStart + 1).pops.size(), 1u);
  EXPECT_EQ(stats().paused_queues, 0u);
}

}  // namespace
}  // namespace gantry::pull_via_pop
