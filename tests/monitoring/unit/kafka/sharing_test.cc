#include <gtest/gtest.h>

#include <latch>
#include <list>

#include "kafka/client/client_memory.h"
#include "kafka/client/connect_turn.h"
#include "kafka/client/worker_pool.h"

namespace gantry::kafka {
namespace {

TEST(KafkaClientMemory, KeepsRoomForFetchesWhenUsersHaveTakenTheirShare) {
  using enum ClientMemory::Use;
  ClientMemory memory(1'600);
  std::vector<std::unique_ptr<ClientMemory::Reservation>> held;
  const auto fill = [&](ClientMemory::Use use) {
    const std::size_t before = held.size();
    while (auto one = memory.reserve(use, 10)) held.push_back(std::move(one));
    return held.size() - before;
  };
  EXPECT_EQ(fill(user), 120U);
  EXPECT_FALSE(memory.is_crowded());
  EXPECT_EQ(fill(background), 10U);
  EXPECT_EQ(fill(reading), 10U);
  EXPECT_TRUE(memory.is_crowded());
  EXPECT_EQ(fill(successor), 10U);
  held.clear();
  EXPECT_EQ(fill(spare), 120U);
  EXPECT_EQ(fill(user), 120U);  // Spare clients give way.
}

TEST(KafkaClientMemory, ServesOneUserUnderAnyLimit) {
  ClientMemory memory(16);
  const auto first = memory.reserve(ClientMemory::Use::user, 1'000);
  ASSERT_TRUE(first);
  EXPECT_TRUE(first->try_resize(2'000));
  EXPECT_TRUE(memory.reserve(ClientMemory::Use::reading, 1'000));
  EXPECT_FALSE(memory.reserve(ClientMemory::Use::user, 1));
}

TEST(KafkaConnectTurn, LimitsOnlyTheClientsOfOneListener) {
  const Timeouts impatient{.connect = std::chrono::milliseconds(0)};
  const ClientContext one{{.bootstrap_servers = {"one:9092"}}, impatient};
  const ClientContext other{{.bootstrap_servers = {"other:9092"}}, impatient};
  std::list<ConnectTurn> turns;
  for (int turn = 0; turn < ConnectTurn::kAtOnce; ++turn) EXPECT_TRUE(turns.emplace_back(one).has_come());
  EXPECT_FALSE(ConnectTurn(one).has_come());
  EXPECT_TRUE(ConnectTurn(other).has_come());
  turns.pop_back();
  EXPECT_TRUE(ConnectTurn(one).has_come());
}

TEST(KafkaWorkerPool, StartsEveryTaskWhileTheOthersAreBlocked) {
  constexpr int kTasks = 50;
  const auto all_started = std::make_shared<std::latch>(kTasks);
  for (int task = 0; task < kTasks; ++task)
    (task % 2 == 0 ? run_on_worker : run_at_next_tick)([all_started] { all_started->arrive_and_wait(); });
  all_started->wait();
  EXPECT_TRUE(all_started->try_wait());
}

}  // namespace
}  // namespace gantry::kafka
