#include "rocketmq/report_turns.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace gantry::rocketmq {
namespace {

class ReportTurnsTest : public testing::Test {
 protected:
  void add(const std::string& group, const std::string& process, const std::vector<std::string>& brokers = {"a"}) {
    turns_.add(processes_.size(), {group, brokers, process, ReportGate::Retry::with_backoff});
    processes_.push_back(process);
  }
  // "PROCESS BROKER" for each request that can be sent now.
  std::vector<std::string> send() {
    std::vector<std::string> sent;
    while (const auto turn = turns_.next(gate_, now_))
      sent.push_back(processes_[turn->id] + " " + turn->broker.value_or("-"));
    return sent;
  }
  void respond(const std::string& process) { gate_.finish(process, ReportGate::Ending::responded, now_); }

  ReportGate gate_;
  ReportTurns turns_;
  ReportGate::Time now_;
  std::vector<std::string> processes_;
};

TEST_F(ReportTurnsTest, ALargeGroupDelaysAnotherByOneRequest) {
  for (const char* process : {"l1", "l2", "l3"}) add("large", process);
  add("small", "s1");
  EXPECT_THAT(send(), testing::ElementsAre("l1 a", "s1 a"));
  EXPECT_TRUE(turns_.remove(1));
  EXPECT_FALSE(turns_.remove(0)) << "it was sent";
  respond("s1");
  EXPECT_THAT(send(), testing::ElementsAre("l3 a"));
  EXPECT_TRUE(turns_.empty());
}

TEST_F(ReportTurnsTest, UrgentGroupsGetThreeTurnsOfFourHoweverManyOthersWait) {
  for (ReportTurns::Id id = 0; id < 100; ++id) turns_.add(id, {std::to_string(id), {"a"}, "process"});
  for (ReportTurns::Id id = 100; id < 106; ++id)
    turns_.add(id, {.group = "pop", .brokers = {"a"}, .process = "process", .is_urgent = true});
  std::vector<ReportTurns::Id> order;
  while (order.size() < 9) {
    order.push_back(turns_.next(gate_, now_).value().id);
    respond("process");
  }
  EXPECT_THAT(order, testing::ElementsAre(100, 101, 102, 0, 103, 104, 105, 1, 2));
}

TEST_F(ReportTurnsTest, RequestsThatCanWaitGiveWayUntilTheyAreDue) {
  const auto add_urgent = [&](ReportTurns::Id id, const char* group, int due_in_s) {
    const auto due_at = now_ + std::chrono::seconds(due_in_s);
    turns_.add(id, {.group = group, .brokers = {"a"}, .process = "process", .is_urgent = true, .due_at = due_at});
  };
  const auto next = [&] {
    respond("process");
    return turns_.next(gate_, now_).value().id;
  };
  add_urgent(0, "small", 5);
  add_urgent(1, "large", 20);
  for (const ReportTurns::Id id : {2U, 3U, 4U}) add_urgent(id, "large", 0);
  EXPECT_EQ(next(), 2U);
  EXPECT_EQ(next(), 3U);
  now_ += std::chrono::seconds(5);
  EXPECT_EQ(next(), 4U);
  EXPECT_EQ(next(), 0U);
  EXPECT_EQ(next(), 1U) << "a free slot is used at once";
}

TEST_F(ReportTurnsTest, TheOldestReportsGetOnlyEverySecondTurnFromTheOtherGroups) {
  const ReportGate::Time later = now_ + std::chrono::seconds(1);
  for (ReportTurns::Id id = 0; id < 3; ++id)
    turns_.add(id, {std::to_string(id), {"a"}, "process", ReportGate::Retry::with_backoff, true, later});
  for (ReportTurns::Id id = 100; id < 200; ++id)
    turns_.add(id, {"huge", {"a"}, "process", ReportGate::Retry::with_backoff, true, now_});
  now_ = later;
  std::vector<ReportTurns::Id> order;
  while (order.size() < 6) {
    order.push_back(turns_.next(gate_, now_).value().id);
    respond("process");
  }
  EXPECT_THAT(order, testing::ElementsAre(100, 0, 101, 1, 102, 2));
}

TEST_F(ReportTurnsTest, EveryBrokersPlacesAreUsedAndTheNearestFirst) {
  for (const char* process : {"1", "1", "2", "3", "4", "5"}) add("g", process, {"a", "b"});
  turns_.on_response("a", std::chrono::seconds(1));
  EXPECT_THAT(send(), testing::ElementsAre("1 b", "2 b", "3 a", "4 a"));
}

TEST_F(ReportTurnsTest, ProcessesThatHaveStalledLeaveAPlaceFree) {
  for (const char* process : {"frozen1", "frozen2"}) {
    gate_.admit("a", process, now_);
    gate_.finish(process, ReportGate::Ending::client_timed_out, now_);
  }
  add("g", "frozen1");
  EXPECT_THAT(send(), testing::ElementsAre("frozen1 -"));
  now_ += ReportGate::kFirstBackoff;
  for (const char* process : {"frozen1", "frozen2", "healthy"}) add("g", process);
  EXPECT_THAT(send(), testing::ElementsAre("frozen1 a", "healthy a"));
}

TEST_F(ReportTurnsTest, AGroupThatHasTimedOutComesLast) {
  turns_.on_timeout("lost", now_);
  add("lost", "frozen");
  for (const char* process : {"1", "2"}) add("healthy", process);
  EXPECT_THAT(send(), testing::ElementsAre("1 a", "2 a"));
  respond("1");
  EXPECT_THAT(send(), testing::ElementsAre("frozen a"));
}

TEST_F(ReportTurnsTest, AnotherQueueOfTheProcessGetsItsTurn) {
  for (const char* process : {"1", "2", "3"}) add("g", process);
  EXPECT_EQ(send().size(), 2U);
  ReportTurns other;
  other.add(0, {"h", {"a"}, "4"});
  EXPECT_FALSE(other.next(gate_, now_));
  respond("1");
  EXPECT_THAT(send(), testing::IsEmpty());
  EXPECT_TRUE(other.next(gate_, now_));
}

}  // namespace
}  // namespace gantry::rocketmq
