#include "lag/held_count.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>

#include "lag/reading_rhythm.h"
#include "rocketmq/report_turns.h"

namespace gantry::lag {
namespace {

using std::chrono::seconds;
using ReportCause = rocketmq::NoReport::Cause;

rocketmq::ReceivedReport report_holding(std::int32_t messages, ReportTime at) {
  auto info = std::make_shared<wire::ConsumerRunningInfo>();
  info->mq_pop_table[{"a", -1, "t"}].wait_ack_count = messages;
  return {std::move(info), at};
}

// A group that is read every 15 s.
class HeldCountTest : public testing::Test {
 protected:
  HeldCountTest() { read(0); }

  void report(const std::string& member, std::int32_t messages) {
    group_.members[member] = {.report = report_holding(messages, now_ + seconds(1))};
  }
  void fail_with(const std::string& member, ReportCause cause) {
    group_.members[member].failure = rocketmq::NoReport{cause, "why", "Topic:config"};
    group_.members[member].failing_since = now_;
  }
  Held read(std::uint64_t delivered, seconds after = seconds(15)) {
    group_.previous_read_at = std::exchange(now_, now_ + after);
    deliveries_.add({{"a", offset_ += delivered}}, 1, now_);
    return count_held("t", "g", group_, deliveries_, now_);
  }

  GroupReports group_;
  Deliveries deliveries_;
  ReportTime now_;
  std::uint64_t offset_ = 0;
};

TEST_F(HeldCountTest, AFrozenMemberCountsWithItsLastReportThenIsAGapAndAtLastAGuess) {
  report("frozen", 20);
  fail_with("frozen", ReportCause::unresponsive);
  EXPECT_EQ(read(0).messages(), 20);
  EXPECT_EQ(read(0, seconds(60)).gap.value().kind, Gap::Kind::reports);
  const Held never = read(3, seconds(240));
  EXPECT_FALSE(never.gap);
  EXPECT_EQ(guess_missing(never), 1);
  EXPECT_EQ(nominal_guess(never), 1);
  EXPECT_EQ(guess_missing(read(0, seconds(285))), 1);
  const Held idle = read(0);
  EXPECT_FALSE(idle.gap);
  EXPECT_EQ(guess_missing(idle), 0) << "the broker has taken back whatever it held";
}

TEST_F(HeldCountTest, AMemberThatLeavesAfterTheBrokerListedItIsNotTakenToHoldNothing) {
  report("replaced", 40);
  fail_with("replaced", ReportCause::disconnected);
  EXPECT_EQ(read(100).messages(), 40);

  group_.members.clear();
  fail_with("never reported", ReportCause::disconnected);
  EXPECT_EQ(read(100).gap.value().kind, Gap::Kind::reports);

  group_.members.clear();
  EXPECT_FALSE(read(0).gap) << "the gap ends when the broker no longer lists the member";
}

TEST_F(HeldCountTest, ASilentMemberOfABusyGroupHoldsAsManyAsTheOthers) {
  fail_with("silent", ReportCause::unresponsive);
  for (int i = 1; i <= 40; ++i) {
    report("busy", 20);
    const Held held = read(100);
    ASSERT_EQ(held.gap.has_value(), i < 20) << i;
    ASSERT_EQ(guess_missing(held), i < 20 ? 0 : 20);
    ASSERT_EQ(nominal_guess(held), 0);
  }
}

TEST_F(HeldCountTest, ARollingUpdateOfSilentMembersIsAwaitedOnlyOnce) {
  for (int i = 0; i < 3; ++i) fail_with(std::to_string(i), ReportCause::unresponsive);
  for (int i = 1; i <= 60; ++i) {
    group_.members.erase(std::to_string(i - 1));
    fail_with(std::to_string(i + 1), ReportCause::unresponsive);
    group_.members[std::to_string(i + 2)].absent_at = now_;
    group_.track_silence();
    const Held held = read(100);
    ASSERT_EQ(held.gap.has_value(), i < 20) << i;
    ASSERT_EQ(guess_missing(held), 0);
  }
}

TEST_F(HeldCountTest, AMemberThatFreezesBesideASilentOneIsStillAwaited) {
  fail_with("silent", ReportCause::unresponsive);
  group_.track_silence();
  read(100, seconds(600));
  report("frozen", 20);
  fail_with("frozen", ReportCause::unresponsive);
  EXPECT_TRUE(read(100, seconds(90)).gap);
}

TEST_F(HeldCountTest, ANewSilenceIsAwaitedAgainOnceAllHaveReported) {
  fail_with("slow", ReportCause::unsafe);
  group_.track_silence();
  read(100, seconds(600));
  report("slow", 20);
  group_.track_silence();
  fail_with("new", ReportCause::unresponsive);
  group_.track_silence();
  EXPECT_TRUE(read(100).gap);
}

TEST_F(HeldCountTest, AMemberThatCannotReportLeavesNoGap) {
  for (const ReportCause cause :
       {ReportCause::switched_off, ReportCause::pulls, ReportCause::unsupported, ReportCause::failed}) {
    fail_with("one", cause);
    const Held held = read(500);
    EXPECT_FALSE(held.gap);
    EXPECT_EQ(held.uncounted, 1);
    EXPECT_EQ(guess_missing(held) + held.unusual_since, 0);
  }
}

TEST_F(HeldCountTest, AMissingPermissionIsAGapUntilNothingCanBeHeld) {
  fail_with("one", ReportCause::denied);
  EXPECT_THAT(read(9, seconds(600)).gap.value().reason, testing::HasSubstr("Get on Topic:config"));
  for (int i = 0; i < 19; ++i) EXPECT_EQ(read(0).gap.value().kind, Gap::Kind::permission);
  EXPECT_FALSE(read(0).gap);
}

TEST_F(HeldCountTest, ZeroNeedsReportsThatAreNewerThanTheOffsets) {
  report("one", 0);
  EXPECT_EQ(guess_missing(read(1)), 1);
  report("one", 0);
  EXPECT_EQ(guess_missing(read(0)), 0);
  fail_with("one", ReportCause::suspended);
  EXPECT_FALSE(read(0, seconds(120)).gap) << "nothing was delivered since";
  EXPECT_TRUE(read(1).gap);
}

TEST_F(HeldCountTest, NewMembersAreExtrapolatedUnlessTheyAreTheMajority) {
  report("old", 20);
  group_.members["new1"].absent_at = now_;
  EXPECT_EQ(guess_missing(read(5)), 20);
  group_.members["new2"].absent_at = now_;
  EXPECT_TRUE(read(5).gap);
}

TEST_F(HeldCountTest, QueuedMembersOfAnIdleGroupOnlyKeepItActive) {
  for (int i = 0; i < 6; ++i) report(std::to_string(i), 0);
  for (int i = 6; i < 11; ++i) group_.members[std::to_string(i)].absent_at = now_;
  const Held idle = read(5);
  EXPECT_EQ(guess_missing(idle), 1);
  EXPECT_EQ(nominal_guess(idle), 1);
  report("0", 1);
  EXPECT_EQ(guess_missing(read(5)), 5) << "each may have one long job";
}

TEST_F(HeldCountTest, MembersThatJoinedWhileTheBrokerWasUnreachableMayHoldItsDeliveries) {
  deliveries_.add({}, 1, now_ += seconds(15));
  group_.members["new"].absent_at = now_;
  EXPECT_TRUE(read(500).gap);
}

TEST(HeldCount, ANewMemberHoldsNothingOnlyIfItsFilterIsKnownToHaveMatchedNothing) {
  for (const std::optional<double> own_share : {std::optional(0.0), std::optional<double>()}) {
    const ReportTime joined, now = joined + seconds(15);
    Deliveries deliveries;
    deliveries.add({{"a", 0}}, own_share, joined);
    deliveries.add({{"a", 500}}, own_share, now);
    GroupReports group;
    group.members["new"].absent_at = joined;
    EXPECT_EQ(count_held("t", "g", group, deliveries, now).gap.has_value(), !own_share);
  }
}

TEST(HeldCount, WhileAFiltersShareIsUnknownANewMemberHoldsAsManyAsTheOthers) {
  for (const std::int32_t messages : {0, 20}) {
    const ReportTime joined, now = joined + seconds(15);
    Deliveries deliveries;
    deliveries.add({{"a", 0}}, std::nullopt, joined);
    deliveries.add({{"a", 500}}, std::nullopt, now);
    GroupReports group;
    group.members["new"].absent_at = joined;
    group.members["old"].report = report_holding(messages, now);
    const Held held = count_held("t", "g", group, deliveries, now);
    EXPECT_FALSE(held.gap);
    EXPECT_EQ(guess_missing(held), messages);
  }
}

TEST_F(HeldCountTest, ABurstIsUnusualUntilTheGroupHasFinishedThree) {
  for (const std::int64_t unusual : {900, 900, 900, 0, 0}) {
    for (int i = 0; i < 16; ++i) {
      report("fast", 0);
      EXPECT_EQ(read(i == 0 ? 900 : 0).unusual_since, i == 0 ? unusual : 0);
    }
  }
}

TEST_F(HeldCountTest, SteadyTrafficIsUsualFromTheSecondInterval) {
  for (const std::int64_t unusual : {900, 0, 0}) {
    report("fast", 3);
    EXPECT_EQ(read(900).unusual_since, unusual);
  }
}

TEST_F(HeldCountTest, AReportFromBeforeABurstNeverShowsThatItWasFinished) {
  report("queued", 0);
  for (const std::uint64_t delivered : {480U, 0U, 0U}) EXPECT_EQ(read(delivered).unusual_since, 480);
}

TEST_F(HeldCountTest, ThreeQuartersOfTheReportsShowTheUsualRate) {
  for (int i = 0; i < 8; ++i) report(std::to_string(i), 3);
  EXPECT_EQ(read(900).unusual_since, 900);
  for (int i = 0; i < 5; ++i) report(std::to_string(i), 3);
  EXPECT_EQ(read(900).unusual_since, 1'800);
  report("5", 3);
  const Held held = read(900);
  EXPECT_EQ(held.unusual_since, 0);
  EXPECT_EQ(held.delivered_since, 2'700) << "since the oldest report";
}

TEST_F(HeldCountTest, SteadyTrafficIsUsualAlthoughReportsAreRare) {
  for (int i = 0; i < 12; ++i) {
    if (i % 3 == 0) report("slow", 480);
    EXPECT_EQ(read(500).unusual_since > 0, i < 3) << i;
  }
}

TEST(ReadingRhythmTest, FindsTheIntervalOfEachOfTwoPollers) {
  ReadingRhythm rhythm;
  std::vector<std::int64_t> intervals;
  for (const int at : {0, 4, 15, 30, 34, 45, 60, 64, 71})
    intervals.push_back(rhythm.add(ReportTime(seconds(at))).value_or(seconds(0)) / seconds(1));
  EXPECT_THAT(intervals, testing::ElementsAre(0, 0, 0, 15, 0, 15, 15, 30, 0));
}

// The real gate, turns and rules on a supplied clock. Every member holds 20 messages.
class DrawnReports {
 public:
  struct Group {
    GroupReports reports;
    Deliveries deliveries;
    bool is_healthy = true;
  };

  explicit DrawnReports(unsigned seed) {
    std::mt19937 random(seed);
    round_trip_ = std::chrono::milliseconds(1 + (random() % 80));
    for (auto count = 1U << (random() % 4); count > 0; --count) brokers_.push_back(std::to_string(count));
    groups.resize(1 + (random() % 200));
    for (std::size_t group = 0; group < groups.size(); ++group) {
      for (auto count = 1U << (random() % 7); count > 0; --count) {
        MemberState& state = groups[group].reports.members[std::to_string(members_.size())];
        members_.push_back({group, &state});
      }
    }
    for (auto count = random() % 21; count > 0; --count) {
      Member& member = members_[random() % members_.size()];
      member.is_frozen = true;
      groups[member.group].is_healthy = false;
    }
  }

  void collect_until(ReportTime end) {
    for (std::size_t id = 0; id < members_.size(); ++id) {
      if (std::exchange(members_[id].state->is_wanted, true)) continue;
      turns_.add(id, {std::to_string(members_[id].group), brokers_, std::to_string(id), Gate::Retry::with_backoff});
    }
    for (send(); !responses_.empty() && responses_.begin()->first <= end; send()) {
      const auto response = responses_.extract(responses_.begin());
      now_ = response.key();
      const Member& member = members_[response.mapped()];
      const auto ending = member.is_frozen ? Gate::Ending::client_timed_out : Gate::Ending::responded;
      gate_.finish(std::to_string(response.mapped()), ending, now_);
      member.state->is_wanted = false;
      if (!member.is_frozen) member.state->report = rocketmq::ReceivedReport{twenty_.info, now_ - round_trip_};
    }
    now_ = end;
  }

  std::vector<Group> groups;

 private:
  using Gate = rocketmq::ReportGate;
  struct Member {
    std::size_t group = 0;
    MemberState* state = nullptr;
    bool is_frozen = false;
  };

  void send() {
    while (const auto turn = turns_.next(gate_, now_)) {
      const Member& member = members_[turn->id];
      member.state->is_wanted = turn->broker.has_value();
      if (turn->broker) responses_.emplace(now_ + round_trip_ + seconds(member.is_frozen ? 10 : 0), turn->id);
    }
  }

  std::chrono::milliseconds round_trip_{};
  std::vector<std::string> brokers_;
  std::vector<Member> members_;
  Gate gate_;
  rocketmq::ReportTurns turns_;
  std::multimap<ReportTime, std::size_t> responses_;
  ReportTime now_;
  rocketmq::ReceivedReport twenty_ = report_holding(20, {});
};

TEST(ReportsOfManyGroups, AHealthyGroupIsRightOrALowerBoundAndNoneStaysOne) {
  for (unsigned seed = 1; seed <= 20; ++seed) {
    DrawnReports cluster(seed);
    for (std::uint64_t second = 15; second <= 300; second += 15) {
      const ReportTime now{seconds(second)};
      cluster.collect_until(now);
      for (DrawnReports::Group& group : cluster.groups) {
        if (!group.is_healthy) continue;
        group.reports.previous_read_at = now - seconds(15);
        group.deliveries.add({{"a", second}}, 1, now);
        const Held held = count_held("t", "g", group.reports, group.deliveries, now);
        const std::int64_t value = held.messages() + guess_missing(held),
                           truth = 20 * std::ssize(group.reports.members);
        ASSERT_TRUE(held.gap ? value <= truth && second < 240 : value == truth)
            << "seed " << seed << ", " << second << " s: " << value << " of " << truth;
      }
    }
  }
}

}  // namespace
}  // namespace gantry::lag
