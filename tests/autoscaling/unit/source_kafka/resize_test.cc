// What the trigger makes of a change of size: the pause, and members that stay listed.
#include <gmock/gmock.h>

#include <array>
#include <functional>
#include <random>

#include "source_kafka/pause_meter.h"
#include "source_kafka/stall_cause.h"

namespace gantry::source_kafka {
namespace {

using std::chrono::seconds;

// Six partitions each get a record a second. A partition that is not stopped commits all of them at every interval.
class ResizedGroup {
 public:
  static constexpr int kPartitions = 6;

  void resize(int size) { members = replicas = size; }

  void run(int duration_s, const std::function<bool(int)>& is_stopped = [](int) { return false; }) {
    for (const int end = now_ + duration_s; now_ < end;) {
      ++now_;
      for (int id = 0; id < kPartitions; ++id) {
        if (now_ % commit_s == 0 && !is_stopped(id)) committed_.at(id) = std::max(0, now_ - backlog);
      }
      if (now_ % step_s == 0) read();
    }
  }

  std::optional<double> pause_s() const {
    if (!last_->resize_gap) return std::nullopt;
    return pause_s_of(*last_->resize_gap, seconds(commit_s));
  }
  bool has_measured_a_scale_in() const { return meter_.scale_in_gap().has_value(); }
  std::string departed() const { return describe_departed_members(*last_, seconds(commit_s)); }

  int members = 3;   // 0: they are not visible
  int replicas = 3;  // 0: the workload is unknown
  int commit_s = 3;
  int step_s = 2;
  int backlog = 0;
  bool are_static = false;
  bool has_open_transaction = false;

 private:
  void read() {
    kafka::GroupLag group;
    for (int i = 0; i < members; ++i) {
      const std::string name = fmt::format("app-{}", i);
      group.description->members.push_back({name, "", are_static, {}, are_static ? name : ""});
    }
    if (members == 0) group.description = fail(Errc::not_found, "KIP-1071");
    for (int id = 0; id < kPartitions; ++id) {
      if (members > 0) group.description->members[id % members].assignment.push_back({"t", id});
      group.partitions.push_back({.partition = {"t", id}, .committed = committed_.at(id), .log_end = now_ + 1});
      kafka::compute_lag(group.partitions.back());
      group.partitions.back().open_transaction = has_open_transaction;
      group.partitions.back().age_ms = 1'000 * (now_ - committed_.at(id));
    }
    TrackedLag now =
        track_commits(last_ ? &*last_ : nullptr, false, std::move(group), kafka::Clock::time_point(seconds(now_)));
    if (replicas > 0) now.workload = scaling::WorkloadSize{.desired = replicas, .ready = replicas, .max = 6};
    if (last_) now.resize_gap = meter_.update(*last_, now, false);
    last_ = std::move(now);
  }

  int now_ = 1'000;
  std::array<int, kPartitions> committed_{};
  std::optional<TrackedLag> last_;
  PauseMeter meter_;
};

bool is_odd_partition(int id) { return id % 2 == 1; }

TEST(PauseMeter, MeasuresRandomPausesWithinACommitIntervalAndTwoReadings) {
  for (unsigned seed = 0; seed < 200; ++seed) {
    std::mt19937 random(seed);
    const auto draw = [&](unsigned below) { return static_cast<int>(random() % below); };
    ResizedGroup group;
    group.commit_s = 1 + draw(30);
    group.step_s = 1 + draw(15);
    const int pause_s = draw(2) == 0 ? 0 : draw(300), size = draw(2) == 0 ? 2 : 6, visible = draw(3);
    const auto resize = [&](int to) {
      group.members = visible == 0 ? 0 : to;
      group.replicas = visible == 1 ? 0 : to;
    };
    resize(3);
    group.run(200 + draw(60));
    EXPECT_EQ(group.pause_s(), std::nullopt) << seed;
    resize(size);
    group.run(pause_s, is_odd_partition);
    group.run(200);
    ASSERT_TRUE(group.pause_s()) << seed;
    EXPECT_NEAR(*group.pause_s(), pause_s, pause_s == 0 ? 0 : group.commit_s + 2 * group.step_s) << seed;
  }
}

TEST(PauseMeter, KeepsTheLongerOfTheLastScaleOutAndScaleInForADay) {
  ResizedGroup group;
  const auto change = [&](int size, int pause_s) {
    group.resize(size);
    group.run(pause_s, is_odd_partition);
    group.run(300);
    return group.pause_s().value_or(-1);
  };
  group.run(60);
  EXPECT_FALSE(group.has_measured_a_scale_in());
  EXPECT_NEAR(change(2, 60), 60, 5);
  EXPECT_TRUE(group.has_measured_a_scale_in());
  EXPECT_NEAR(change(6, 20), 60, 5);
  EXPECT_NEAR(change(3, 0), 20, 5);
  group.step_s = 30;
  group.run(86'400);
  EXPECT_EQ(group.pause_s(), std::nullopt);
}

TEST(PauseMeter, OtherStallsAreNoPause) {
  ResizedGroup group;
  group.run(60);
  group.run(100, is_odd_partition);
  group.run(300);
  EXPECT_EQ(group.pause_s(), std::nullopt) << "the size did not change";

  group.backlog = 100;
  group.resize(2);
  group.run(100, [](int id) { return id > 1; });
  group.run(300);
  EXPECT_EQ(group.pause_s(), 0) << "each member worked off one partition first";

  group.backlog = 0;
  group.run(100, is_odd_partition);
  group.run(300);
  EXPECT_EQ(group.pause_s(), 0) << "the group had settled";
}

TEST(PauseMeter, AnOutageThatCausesAScaleOutIsNoPause) {
  for (const bool knows_workload : {true, false}) {
    ResizedGroup group;
    group.replicas = knows_workload ? 3 : 0;
    group.run(60);
    for (const int size : {3, 4, 6}) {
      group.members = size;
      group.replicas = knows_workload ? size : 0;
      group.run(80, [](int) { return true; });
    }
    group.run(300);
    EXPECT_EQ(group.pause_s(), 0);
  }
}

TEST(PauseMeter, AnOpenTransactionAfterAChangeIsNoPause) {
  ResizedGroup group;
  group.run(60);
  group.resize(6);
  group.has_open_transaction = true;
  group.run(240, [](int) { return true; });
  group.has_open_transaction = false;
  group.run(300);
  EXPECT_EQ(group.pause_s(), 0);
}

TEST(PauseMeter, WaitsUntilTheNewReplicasHaveJoined) {
  ResizedGroup group;
  group.run(60);
  group.replicas = 6;
  group.run(600);
  EXPECT_EQ(group.pause_s(), std::nullopt);
  group.members = 6;
  group.run(40, is_odd_partition);
  group.run(200);
  EXPECT_NEAR(group.pause_s().value_or(-1), 40, 5);
}

TEST(DepartedMembers, AreNamedUntilTheirSessionEndsAndCountAsAPause) {
  for (const bool knows_workload : {true, false}) {
    ResizedGroup group;
    group.are_static = true;
    group.replicas = knows_workload ? 3 : 0;
    group.run(60);
    EXPECT_EQ(group.departed(), "");
    group.replicas = knows_workload ? 1 : 0;
    group.run(180, [](int id) { return id % 3 != 0; });
    EXPECT_THAT(group.departed(), testing::AllOf(testing::HasSubstr("2 static members without commits (app-1, app-2)"),
                                                 testing::HasSubstr("here 4, until session.timeout.ms")));
    group.members = 1;
    group.run(200);
    EXPECT_EQ(group.departed(), "");
    EXPECT_NEAR(group.pause_s().value_or(-1), 180, 5);
  }
}

TEST(DepartedMembers, AStuckMemberWhosePodRunsHasNotDeparted) {
  ResizedGroup group;
  group.are_static = true;
  group.run(180, [](int id) { return id % 3 != 0; });
  EXPECT_EQ(group.departed(), "");
}

}  // namespace
}  // namespace gantry::source_kafka
