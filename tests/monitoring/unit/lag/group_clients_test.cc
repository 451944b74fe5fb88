// Who is asked for their queues, and for how long, against brokers that the test controls.
#include "lag/group_clients.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "unit/loop_clock.h"
#include "unit/rocketmq/fake_cluster.h"

namespace gantry::lag {
namespace {

using namespace rocketmq::fake;
using testing::HasSubstr;

TEST(GroupClients, GivenConsumersThatHangThenAllOfThemTogetherHaveOneDeadline) {
  asio::io_context io{1};
  Servers servers(io);
  Broker& broker = servers.add_broker("broker-a");
  servers.add_topic("t", 2);
  for (const char* id : {"c-1", "c-2", "c-3", "c-4", "c-5"}) broker.members["g"][id] = nullptr;
  std::vector<remoting::Request> held;
  broker.server.handle(code::kGetConsumerRunningInfo,
                       [&](remoting::Request request) { held.push_back(std::move(request)); });
  auto cluster = servers.connect();
  GroupClientsConfig config;
  config.client_timeout = 300ms;
  config.timeout = 1s;
  const test::LoopClock clock(io);
  auto clients = await(io, read_group_clients(cluster, "g", {"t"}, config));
  EXPECT_LT(clock.elapsed(), 1'400ms) << "five would take 1.5 s";
  ASSERT_TRUE(clients) << clients.error().message;
  ASSERT_EQ(clients->clients.size(), 5U);
  EXPECT_THAT(clients->clients.front().why, HasSubstr("c-1 does not tell its queues"));
  EXPECT_FALSE(clients->clients.back().queues);
  EXPECT_THAT(clients->clients.back().why, HasSubstr("c-5 has not reported its queues yet"));
  cluster->stop();
}

TEST(GroupClients, ConsumersThatAreNotAskedHaveTheirDefaultQueuesOfEachTopic) {
  asio::io_context io{1};
  Servers servers(io);
  Broker& a = servers.add_broker("a");
  Broker& b = servers.add_broker("b");
  servers.add_topic("t", 2);
  servers.add_topic("u", 1);
  for (const char* id : {"c-1", "c-2", "c-3"}) a.members["g"][id] = b.members["g"][id] = nullptr;
  auto cluster = servers.connect();
  const GroupClientsConfig config{.asks_consumers = false};
  const auto group = await(io, read_group_clients(cluster, "g", {"t", "u"}, config));
  ASSERT_TRUE(group) << group.error().message;
  std::vector<std::string> assigned;
  for (const GroupClient& client : group->clients) {
    for (const auto& [queue, pulled_ms] : client.queues.value())
      assigned.push_back(fmt::format("{} {}/{}/{}", client.client_id, queue.topic, queue.broker, queue.queue_id));
  }
  EXPECT_THAT(assigned,
              testing::ElementsAre("c-1 t/a/0", "c-1 t/a/1", "c-1 u/a/0", "c-2 t/b/0", "c-2 u/b/0", "c-3 t/b/1"));
  EXPECT_EQ(a.calls[code::kGetConsumerRunningInfo] + b.calls[code::kGetConsumerRunningInfo], 0);
  cluster->stop();
}

}  // namespace
}  // namespace gantry::lag
