#include <gmock/gmock.h>

#include <cmath>

#include "lag/report_schedule.h"
#include "lag/running_info.h"

namespace gantry::lag {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

// A Java push consumer that handles 5 messages a second, each for 2 s.
wire::ConsumerRunningInfo java_running_info() {
  wire::ConsumerRunningInfo info;
  info.properties = {{"PROP_CONSUME_TYPE", "CONSUME_PASSIVELY"}, {"PROP_THREADPOOL_CORE_SIZE", "20"}};
  info.status_table["orders"] = {.consume_failed_tps = 1, .consume_ok_tps = 4, .consume_rt_ms = 2'000};
  info.mq_table[{}] = {.cached_msg_count = 3, .cached_msg_max_offset = 90, .commit_offset = 70};
  return info;
}

TEST(RunningInfo, GivesThreadsHandlingTimeAndPositions) {
  const ConsumerReport report = report_of(java_running_info()).value();
  EXPECT_EQ(report.threads, 20);
  EXPECT_EQ(report.topics.at(0).rate, 5);
  EXPECT_EQ(report.topics.at(0).handling_s, 2);
  EXPECT_EQ(report.queues.at(0).unfinished, 3);
  EXPECT_EQ(report.queues.at(0).fetched, 91);
}

TEST(RunningInfo, KeepsTheHandlingTimeOfAClientThatStatesNoThreads) {
  wire::ConsumerRunningInfo go = java_running_info();
  go.properties["PROP_THREADPOOL_CORE_SIZE"] = "-1";
  const ConsumerReport report = report_of(go).value();
  EXPECT_EQ(report.threads, 0);
  EXPECT_EQ(report.topics.at(0).handling_s, 2);
  EXPECT_EQ(report.queues.at(0).fetched, 91);
}

TEST(RunningInfo, ABatchIsAtMostOnePull) {
  for (const auto& [batch, pull, expected] :
       {std::tuple{"1000", "", 32}, {"1000", "64", 64}, {"4", "32", 4}, {"", "", 1}}) {
    wire::ConsumerRunningInfo info = java_running_info();
    info.properties["consumeMessageBatchMaxSize"] = batch;
    info.properties["pullBatchSize"] = pull;
    EXPECT_EQ(report_of(info)->batch_max, expected);
    EXPECT_EQ(report_of(info)->topics.at(0).handling_s, 2);
  }
}

TEST(RunningInfo, IgnoresWhatCannotBeTrue) {
  using Change = void (*)(wire::ConsumerRunningInfo&);
  for (const Change change : std::initializer_list<Change>{
           [](auto& info) { info.properties["PROP_CONSUME_TYPE"] = "CONSUME_ACTIVELY"; },
           [](auto& info) { info.properties["PROP_THREADPOOL_CORE_SIZE"] = "2000000000"; },
           [](auto& info) { info.status_table["orders"].consume_rt_ms = -1; },
           [](auto& info) { info.status_table["orders"].consume_rt_ms = 1e-300; },
           [](auto& info) { info.status_table["orders"].consume_rt_ms = std::nan(""); },
           [](auto& info) { info.status_table["orders"].consume_ok_tps = 1e9; },
           [](auto& info) { info.mq_table.begin()->second.cached_msg_count = -5; },
       }) {
    wire::ConsumerRunningInfo info = java_running_info();
    change(info);
    EXPECT_FALSE(report_of(info));
  }
}

struct ScheduledGroup {
  explicit ScheduledGroup(int count) {
    for (int i = 0; i < count; ++i) members.push_back("member-" + std::to_string(100 + i));
  }

  // 100 messages arrive each second.
  std::vector<std::string> due_at(std::int64_t seconds, std::int64_t lag = 0) {
    LagReading reading;
    reading.queues.resize(1);
    reading.queues[0].broker_offset = 10'000 + (100 * seconds);
    reading.queues[0].lag = lag;
    return schedule.take_due(reading, members, seconds * 1'000, budget);
  }

  ReportSchedule::Members members;
  ReportBudget budget;
  ReportSchedule schedule;
};

TEST(ReportSchedule, AsksOneMemberInTurnWhileNoOffsetTrails) {
  ScheduledGroup group(2);
  for (int round = 0; round < 4; ++round) {
    const std::string member = round % 2 == 0 ? "member-100" : "member-101";
    EXPECT_THAT(group.due_at(15L * round), ElementsAre(member));
    group.schedule.on_response(member, std::make_shared<ConsumerReport>(), 15'000L * round);
    EXPECT_THAT(group.due_at((15L * round) + 1), IsEmpty());
  }
  std::erase(group.members, "member-100");
  group.due_at(60);
  EXPECT_THAT(group.schedule.reports()->members, SizeIs(1));
}

TEST(ReportSchedule, AsksABoundedSampleWhileAnOffsetTrails) {
  ScheduledGroup group(100);
  group.due_at(0);
  EXPECT_THAT(group.due_at(15, 5'000), SizeIs(ReportBudget::kSampleMax));
}

TEST(ReportBudget, GivesEachTrailingGroupTheSameShare) {
  for (const auto& [groups, sample] : {std::pair{150, 16}, {550, 5}, {2'000, 2}, {20'000, 2}}) {
    ReportBudget budget;
    for (int reading = 0; reading < 40 * groups; ++reading) {
      const std::size_t taken = budget.take_round(15'000L * reading / groups);
      if (reading > 30 * groups) {
        ASSERT_EQ(taken, sample) << groups;
      }
    }
    EXPECT_EQ(budget.take_round(1'200'000), ReportBudget::kSampleMax) << "ten minutes after the outage";
  }
}

TEST(ReportSchedule, LeavesASilentMemberAlone) {
  ScheduledGroup group(1);
  EXPECT_THAT(group.due_at(0), SizeIs(1));
  EXPECT_THAT(group.due_at(10), IsEmpty()) << "its request is in flight";
  group.schedule.on_response("member-100", nullptr, 11'000);
  EXPECT_THAT(group.due_at(120), IsEmpty());
  EXPECT_THAT(group.due_at(135), SizeIs(1));
}

TEST(ReportSchedule, PausesAfterADenialAndKeepsItsReason) {
  ScheduledGroup group(5);
  group.schedule.on_denied(group.due_at(0).at(0), "no permission", 0);
  EXPECT_THAT(group.due_at(60, 50'000), IsEmpty());
  EXPECT_EQ(group.schedule.reports()->denied, "no permission");
  group.schedule.on_response(group.due_at(120).at(0), std::make_shared<ConsumerReport>(), 120'000);
  EXPECT_EQ(group.schedule.reports()->denied, "");
}

}  // namespace
}  // namespace gantry::lag
