#include "messaging/lease_table.h"

#include <gtest/gtest.h>

#include "messaging/replica_report.h"
#include "wire/codes.h"

namespace gantry::messaging {
namespace {

namespace code = wire::request_code;
namespace rc = wire::response_code;

class LeaseTableTest : public testing::Test {
 protected:
  static std::shared_ptr<Batch> batch(std::int64_t began_ms = 0) {
    return std::make_shared<Batch>(Batch{"group", "topic", began_ms, true, true});
  }

  LeaseKey add(std::int64_t offset, const std::shared_ptr<Batch>& of = batch(), bool is_fifo = false) {
    const auto receipt = decode_receipt(fmt::format("0 1000 60000 {} 0 a 2 {} 77", is_fifo ? 999 : 1, offset)).value();
    table.add(of, receipt, 500);
    return key_of({"group", "topic", receipt});
  }

  static wire::Command response(std::int32_t result = rc::kSuccess) {
    wire::Command command = wire::make_response({}, result);
    for (const char* name : {"popTime", "invisibleTime"}) command.fields.add(name, "60000");
    command.fields.add("reviveQid", "1");
    return command;
  }

  // Answers the requests that are due, and returns them as "OFFSET ack" or "OFFSET INVISIBLE_MS".
  std::vector<std::string> run(std::int64_t now_ms, std::int32_t result = rc::kSuccess) {
    std::vector<std::string> sent;
    for (const auto& [key, command] : table.take_due(now_ms, true)) {
      sent.push_back(fmt::format("{} {}", command.fields.get("offset"),
                                 command.code == code::kAckMessage ? "ack" : command.fields.get("invisibleTime")));
      table.on_response(key, response(result), now_ms);
    }
    std::ranges::sort(sent);
    return sent;
  }

  using Sent = std::vector<std::string>;
  LeaseTable table{60'000, 100'000};
};

TEST_F(LeaseTableTest, ReleasesOneTopicAndRenewsTheOthers) {
  add(5);
  add(6, std::make_shared<Batch>(Batch{"group", "revoked", 0, true, true}));
  const LeaseTable::Sources revoked{{"group", "revoked"}};
  EXPECT_EQ(table.renewed_sources().size(), 2U);
  table.release_all(&revoked);
  EXPECT_EQ(table.renewed_sources(), (LeaseTable::Sources{{"group", "topic"}}));
  EXPECT_EQ(run(40'000), (Sent{"5 60000", "6 1000"}));
}

TEST_F(LeaseTableTest, RenewsUpToTheLimit) {
  add(5);
  EXPECT_EQ(run(39'999), Sent{});
  EXPECT_EQ(run(40'000), Sent{"5 60000"});
  EXPECT_EQ(run(80'000), Sent{"5 60000"});
  EXPECT_EQ(run(120'000), Sent{});
  EXPECT_EQ(table.size(), 1);
  EXPECT_EQ(run(140'000), Sent{});
  EXPECT_EQ(table.size(), 0);
}

TEST_F(LeaseTableTest, AnAckWaitsForTheRenewalAndUsesItsReceipt) {
  const LeaseKey key = add(5);
  ASSERT_EQ(table.take_due(40'000, true).size(), 1);
  EXPECT_TRUE(table.is_busy(key));
  table.on_response(key, response(), 40'001);
  EXPECT_EQ(encode_receipt(table.claim(key).value()), "5 60000 60000 1 0 a 2 5 77");
  EXPECT_EQ(run(90'000), Sent{});
  table.unclaim(key, false);
  EXPECT_EQ(run(90'000), Sent{"5 60000"});
  table.claim(key);
  table.unclaim(key, true);
  EXPECT_EQ(table.size(), 0);
}

TEST_F(LeaseTableTest, RetriesARenewalButNeverAfterTheExpiry) {
  add(5);
  EXPECT_EQ(run(40'000, rc::kSystemError), Sent{"5 60000"});
  EXPECT_EQ(run(41'000, rc::kSystemError), Sent{"5 60000"});
  EXPECT_EQ(run(60'000), Sent{});
  EXPECT_EQ(table.size(), 0);
}

TEST_F(LeaseTableTest, RepeatsAnotherReplicasSettlementOnlyForAReplacedReceipt) {
  const LeaseKey done = add(1), failed = add(2), fifo = add(3, batch(), true), young = add(4, batch(30'000));
  run(40'000);
  for (const LeaseKey key : {done, fifo, young}) table.apply({key, std::nullopt});
  table.apply({failed, 7'000});
  table.release_all();
  EXPECT_EQ(run(40'001), (Sent{"1 ack", "2 7000"}));
  EXPECT_EQ(table.size(), 0);
}

TEST_F(LeaseTableTest, ASettlementThatCrossesARenewalFollowsIt) {
  const LeaseKey key = add(5);
  ASSERT_EQ(table.take_due(40'000, true).size(), 1);
  table.apply({key, std::nullopt});
  table.on_response(key, response(), 40'001);
  EXPECT_EQ(run(40'001), Sent{"5 ack"});
}

TEST_F(LeaseTableTest, ReleasesOnlyWhatMayBeReleased) {
  add(1);
  add(2, std::make_shared<Batch>(Batch{"group", "topic"}));
  table.release_all();
  EXPECT_EQ(run(1), Sent{"1 1000"});
  EXPECT_EQ(table.size(), 0);
}

TEST_F(LeaseTableTest, ALostBatchIsRenewedOnlyBehindOlderMessagesOrOnceItHasArrived) {
  const auto lost = batch(1), arrived = batch(2);
  lost->arrival = arrived->arrival = Arrival::lost;
  const LeaseKey older = add(1), first = add(3, arrived);
  add(2, lost);
  add(4, arrived);
  EXPECT_EQ(run(40'002).size(), 4);
  for (const LeaseKey key : {older, first}) {
    table.claim(key);
    table.unclaim(key, true);
  }
  EXPECT_EQ(run(80'002), Sent{"4 60000"});
}

TEST_F(LeaseTableTest, ADoubtfulBatchIsHeldForUpToFiveLeases) {
  LeaseTable patient(60'000, kNever);
  const auto doubtful = batch();
  doubtful->arrival = Arrival::doubtful;
  patient.add(doubtful, decode_receipt("0 1000 60000 1 0 a 2 5 77").value(), 0);
  std::int64_t now_ms = 0;
  while (patient.size() > 0 && now_ms < 600'000) {
    now_ms = patient.next_due_ms();
    for (const auto& request : patient.take_due(now_ms, true)) patient.on_response(request.key, response(), now_ms);
  }
  EXPECT_EQ(now_ms, 260'000);
}

TEST_F(LeaseTableTest, AfterAReplicaFailsOnlyMessagesAheadOfTheConsumerAreRenewed) {
  add(1);
  table.apply({add(2), std::nullopt});
  add(3, batch(1));
  table.suspect_all();
  EXPECT_EQ(run(40'001), Sent{"3 60000"});
}

TEST_F(LeaseTableTest, LeasesSurviveAHandover) {
  const LeaseKey key = add(5);
  run(40'000);
  const ReplicaReport report{7, false, true, 9, {{1, std::nullopt}, {~0ULL, 0}}, table.hand_over("group", 50'000)};
  EXPECT_EQ(table.size(), 0);
  Properties properties;
  encode_report(report, properties);
  ASSERT_EQ(decode_report(properties), report);
  table.adopt("group", report.leases.at(0), 0);
  EXPECT_EQ(table.next_due_ms(), 30'000);
  table.apply({key, std::nullopt});
  EXPECT_EQ(run(1), Sent{"5 ack"});

  for (const auto& [name, text] : properties) {
    Properties cut = properties;
    cut[name].pop_back();
    EXPECT_FALSE(decode_report(cut)) << name;
  }
  EXPECT_FALSE(decode_report({}));
}

TEST_F(LeaseTableTest, LimitsTheRequestsInFlight) {
  for (int offset = 0; offset < 100; ++offset) add(offset);
  EXPECT_EQ(table.count("group", 800).at({"a", 2, "topic"}), (queueing::HeldInQueue{100, 0, 0, 300}));
  EXPECT_EQ(table.take_due(40'000, true).size(), LeaseTable::kRequestsMax);
  EXPECT_EQ(table.next_due_ms(), kNever);
}

}  // namespace
}  // namespace gantry::messaging
