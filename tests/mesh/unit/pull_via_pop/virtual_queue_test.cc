#include "pull_via_pop/virtual_queue.h"

#include <gmock/gmock.h>

#include "wire/headers/pop.h"
#include "wire/message.h"

namespace gantry::pull_via_pop {
namespace {

class VirtualQueueTest : public testing::Test {
 protected:
  void buffer(int count, bool is_orderly = false) {
    PoppedBatch batch;
    for (int i = 0; i < count; ++i) {
      wire::encode_record(wire::MessageView{.topic = "t"}, batch.records).value();
      batch.receipts.push_back(
          {"t", {.revive_queue_id = is_orderly ? wire::kPopOrderReviveQueue : 0, .queue_offset = real_offset_++}});
    }
    queue_.add(std::move(batch), 0);
  }
  // The client receives these messages, and pulls again.
  void deliver(std::size_t count) {
    queue_.deliver(queue_.next_offset(), count);
    queue_.on_pull(queue_.next_offset());
  }

  Leases leases_{"g", 1'000};
  VirtualQueue queue_{leases_, 100};
  std::int64_t real_offset_ = 0;
};

TEST_F(VirtualQueueTest, BufferedMessagesDoNotOvertakeReleasedOnesOfAnOrderlyQueue) {
  for (const bool is_orderly : {true, false}) {
    buffer(2, is_orderly);
    deliver(1);
    queue_.release_from(0);
    EXPECT_EQ(queue_.has_buffered(), !is_orderly);
  }
}

TEST_F(VirtualQueueTest, KeepsNoCopiesUnlessItIsToldTo) {
  buffer(2);
  deliver(2);
  queue_.commit(102);
  queue_.on_pull(100);
  EXPECT_FALSE(queue_.has_records());
}

// The broker would not bring back a message that was delivered again from its copy.
TEST_F(VirtualQueueTest, CannotRewindToAReplayedMessageWhoseCopyIsGone) {
  queue_.keep_history();
  buffer(1);
  deliver(1);
  queue_.commit(101);
  queue_.on_pull(100);
  deliver(1);
  EXPECT_TRUE(queue_.can_rewind_to(101));
  buffer(VirtualQueue::kHistoryMessagesMax);
  deliver(VirtualQueue::kHistoryMessagesMax);
  EXPECT_FALSE(queue_.can_rewind_to(101));
  EXPECT_TRUE(queue_.can_rewind_to(102));
}

TEST_F(VirtualQueueTest, HoldsOnlyWhatIsNotAcknowledged) {
  EXPECT_EQ(leases_.oldest_ms(), std::nullopt);
  buffer(1);
  deliver(1);
  EXPECT_EQ(leases_.held(10).size(), 1U);
  queue_.commit(101);
  EXPECT_TRUE(leases_.held(10).empty());
}

TEST_F(VirtualQueueTest, AcknowledgesARenewedOrderlyMessageWithItsFirstReceipt) {
  buffer(1, true);
  deliver(1);
  const LeaseRequest renewal = leases_.take_due(500).at(0);
  wire::Command response;
  wire::encode_header(wire::ChangeInvisibleTimeResponseHeader{500, 1'000, 0}, response.fields);
  leases_.on_response(renewal.id, response, 500);
  queue_.commit(101);
  EXPECT_EQ(leases_.take_due(500).at(0).command.fields.get("extraInfo"), renewal.command.fields.get("extraInfo"));
}

}  // namespace
}  // namespace gantry::pull_via_pop
