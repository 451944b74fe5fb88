// The memory limit that all connections of an event loop share.
#include <deque>
#include <filesystem>
#include <fstream>

#include "net/buffer_memory.h"
#include "unit/remoting/support.h"

namespace gantry::remoting {
namespace {

class MemoryLimit : public RemotingTest {
 protected:
  static constexpr std::int64_t kLimitBytes = 16'000'000;

  void SetUp() override {
    ServerConfig config;
    config.limits.memory_bytes_max = kLimitBytes;
    start(config);
  }
  void connect_and_send(int count, const std::string& bytes) {
    for (int i = 0; i < count; ++i) peers.emplace_back(io, server->port()).send(bytes);
  }
  std::ptrdiff_t closed_peers() const { return std::ranges::count_if(peers, &RawPeer::closed); }

  const std::string body = std::string(1'000'000, 'x');
  const std::string frame = frame_of(echo_request(body));
  const net::BufferStats& stats = net::buffer_stats();
  const std::int64_t earlier_pauses = stats.pauses;
  std::deque<RawPeer> peers;
};

TEST_F(MemoryLimit, ABurstOfHealthySendersTakesTurns) {
  connect_and_send(40, frame);
  std::int64_t most = 0;
  EXPECT_TRUE(until([&] {
    most = std::max(most, stats.bytes.load());
    return std::ranges::all_of(peers, [&](RawPeer& peer) { return peer.received().size() > body.size(); });
  }));
  EXPECT_GT(stats.pauses, earlier_pauses);
  EXPECT_LT(most, kLimitBytes * 3 / 4);
  EXPECT_EQ(closed_peers(), 0);
  EXPECT_TRUE(until([&] { return stats.bytes == 0; }));
}

TEST_F(MemoryLimit, SmallRequestsPassStalledSendersAndLargeOnesReplaceThem) {
  connect_and_send(9, frame.substr(0, 900'000));
  ASSERT_TRUE(until([&] { return stats.pauses > earlier_pauses; }));
  Client client(io, {});
  EXPECT_TRUE(call(client, echo_request(std::string(100'000, 'x'))));
  EXPECT_EQ(closed_peers(), 0);
  EXPECT_TRUE(call(client, echo_request(body)));
  EXPECT_TRUE(until([&] { return closed_peers() > 0; }));
  EXPECT_LT(closed_peers(), 9);
}

TEST_F(MemoryLimit, AResponseIsReadWhileRequestsHoldTheMemory) {
  std::vector<Request> held;
  server->handle(kEcho, [&](Request request) { held.push_back(std::move(request)); });
  Client client(io, {});
  std::optional<Result<wire::Command>> result;
  client.call(address, echo_request(body), 60s, [&](Result<wire::Command> response) { result = std::move(response); });
  ASSERT_TRUE(until([&] { return held.size() == 1; }));
  connect_and_send(16, frame);
  ASSERT_TRUE(until([&] { return held.size() >= 10; }));
  echo(std::move(held.front()));
  ASSERT_TRUE(until([&] { return result.has_value(); }));
  EXPECT_TRUE(*result);
  EXPECT_EQ(closed_peers(), 0);
}

TEST(ContainerLimit, IsTheLowestOfTheCgroupAndItsAncestors) {
  struct Case {
    std::string cgroups;
    std::map<std::string, std::string> files;
    std::optional<std::size_t> limit;
  };
  const Case cases[] = {
      {"0::/\n", {{"memory.max", "512\n"}}, 512},
      {"0::/\n", {{"memory.max", "max\n"}}, std::nullopt},
      {"0::/a/b/c\n", {{"a/memory.max", "300"}, {"a/b/memory.max", "400"}, {"a/b/c/memory.max", "max"}}, 300},
      {"5:cpu:/x\n4:memory:/docker/id\n0::/\n", {{"memory/memory.limit_in_bytes", "200\n"}}, 200},
      {"garbage\n\n0::\n", {{"memory.max", "512"}}, std::nullopt},
  };
  const std::filesystem::path root = fmt::format("{}cgroup-{}", testing::TempDir(), getpid());
  const auto create = [](const std::filesystem::path& file, const std::string& text) {
    std::filesystem::create_directories(file.parent_path());
    std::ofstream(file) << text;
  };
  for (const Case& one : cases) {
    create(root / "proc/self/cgroup", one.cgroups);
    for (const auto& [name, text] : one.files) create(root / "sys/fs/cgroup" / name, text);
    EXPECT_EQ(net::cgroup_memory_limit(root), one.limit) << one.cgroups;
    std::filesystem::remove_all(root);
  }
}

}  // namespace
}  // namespace gantry::remoting
