// Sends through the proxy while a replica set of two brokers changes its master. A second set has the topic too.
#include "proxy/router/failover_hold.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <utility>

#include "proxy/discovery/master_search.h"
#include "proxy/proxy.h"
#include "remoting/client.h"
#include "unit/drive.h"
#include "wire/codes.h"

namespace gantry::proxy {
namespace {

class ReplicaSetTest : public testing::Test {
 protected:
  using Milliseconds = std::chrono::milliseconds;
  static constexpr std::int32_t kStored = wire::response_code::kSuccess, kBusy = wire::response_code::kSystemBusy;
  static constexpr Milliseconds kHold{600};

  struct Replica {
    explicit Replica(boost::asio::io_context& io) : server(io, {}) {
      server.handle_others([this](remoting::Request request) {
        if (request.command.code != wire::request_code::kSendMessageV2) return request.reply.send(kStored);
        ++sends;
        if (code == kStored) stored.push_back(request.command.body);
        if (std::exchange(delays_next, false)) return delayed.push_back(std::move(request.reply));
        request.reply.send(code, remark);
      });
      EXPECT_TRUE(server.start());
    }
    std::string address() const { return fmt::format("127.0.0.1:{}", server.port()); }
    void respond(std::int32_t response_code, std::string text = {}) {
      code = response_code;
      remark = std::move(text);
    }

    remoting::Server server;
    std::int32_t code = kStored;
    std::string remark;
    std::vector<std::string> stored;
    int sends = 0;
    bool delays_next = false;
    std::vector<remoting::Reply> delayed;
  };

  void start(std::optional<Milliseconds> hold) {
    names_.handle_others([this](remoting::Request request) {
      const bool lists_brokers = request.command.code == wire::request_code::kGetBrokerClusterInfo;
      lookups_ += lists_brokers ? 1 : 0;
      auto response = request.reply.response(kStored);
      response.body = lists_brokers ? cluster_info() : route(request.command.fields.get("topic") == "both");
      request.reply.send(std::move(response));
    });
    ASSERT_TRUE(names_.start());
    Config config;
    config.mesh.clusters = {{"default", fmt::format("127.0.0.1:{}", names_.port())}};
    config.listen.port = 0;
    config.failover_hold = hold;
    proxy_ = Proxy::start(io_, std::move(config)).value();
    ASSERT_EQ(result_of(send("first")), kStored);
    first_.stored.clear();
  }
  void TearDown() override {
    client_.stop();
    proxy_.reset();
  }

  std::string set_a() const {
    const auto id_of = [this](const Replica& one, int as_slave) { return &one == master_ ? 0 : as_slave; };
    return fmt::format(R"({{"brokerAddrs":{{"{}":"{}","{}":"{}"}},"brokerName":"a","cluster":"c"}})", id_of(first_, 1),
                       first_.address(), id_of(second_, 2), second_.address());
  }
  std::string set_b() const {
    return fmt::format(R"({{"brokerAddrs":{{"0":"{}"}},"brokerName":"b","cluster":"c"}})", other_.address());
  }
  std::string cluster_info() const {
    return fmt::format(R"({{"brokerAddrTable":{{"a":{},"b":{}}},"clusterAddrTable":{{}}}})", set_a(), set_b());
  }
  std::string route(bool has_both) const {
    const auto queues = [](const char* broker) {
      return fmt::format(R"({{"brokerName":"{}","perm":6,"readQueueNums":1,"writeQueueNums":1}})", broker);
    };
    return fmt::format(R"({{"brokerDatas":[{}],"queueDatas":[{}]}})", has_both ? set_a() + "," + set_b() : set_a(),
                       has_both ? queues("a") + "," + queues("b") : queues("a"));
  }

  void stop_master() {
    first_.respond(kBusy, "[REJECTREQUEST]system busy, start flow control for a while");
    master_ = nullptr;
  }

  using Pending = std::shared_ptr<std::optional<std::int32_t>>;
  // The body is also the message's ID. Without a broker, the topic is on the first set alone.
  static wire::Command message(const std::string& body, const char* broker = "a") {
    auto request = wire::make_request(wire::request_code::kSendMessageV2);
    request.fields.add("b", broker == nullptr ? "only-a" : "both");
    request.fields.add("e", "0");
    request.fields.add("f", "0");
    request.fields.add("i", "UNIQ_KEY\001" + body + "\002");
    if (broker != nullptr) request.fields.add("n", broker);
    request.body = body;
    return request;
  }
  std::string address() const { return fmt::format("127.0.0.1:{}", proxy_->port()); }
  Pending send(const std::string& body, const char* broker = "a") {
    auto code = std::make_shared<std::optional<std::int32_t>>();
    client_.call(address(), message(body, broker), std::chrono::seconds(20),
                 [code](Result<wire::Command>&& response) { *code = response ? response->code : -1; });
    return code;
  }
  std::int32_t result_of(const Pending& pending) {
    EXPECT_TRUE(test::run_until(io_, [&] { return pending->has_value(); }));
    return pending->value_or(-1);
  }
  bool route_shows_master() {
    auto request = wire::make_request(wire::request_code::kGetRouteinfoByTopic);
    request.fields.add("topic", "only-a");
    std::optional<std::string> body;
    client_.call(address(), std::move(request), std::chrono::seconds(20),
                 [&](Result<wire::Command>&& response) { body = response.value().body; });
    EXPECT_TRUE(test::run_until(io_, [&] { return body.has_value(); }));
    return body.value_or("").contains(fmt::format(R"("0":"{}")", address()));
  }
  void await_lookups(int count) {
    const int wanted = lookups_ + count;
    ASSERT_TRUE(test::run_until(io_, [&] { return lookups_ >= wanted; }));
  }

  boost::asio::io_context io_{1};
  Replica first_{io_}, second_{io_}, other_{io_};
  const Replica* master_ = &first_;
  remoting::Server names_{io_, {}};
  int lookups_ = 0;
  std::unique_ptr<Proxy> proxy_;
  remoting::Client client_{io_, {}};
};

TEST_F(ReplicaSetTest, ARefusedSendFindsTheNewMasterAndRedirectsNothing) {
  start(std::nullopt);
  stop_master();
  EXPECT_EQ(result_of(send("1")), kBusy);
  await_lookups(2);
  EXPECT_EQ(result_of(send("2")), kBusy);
  master_ = &second_;
  const int before = lookups_;
  await_lookups(1);
  EXPECT_TRUE(test::run_until(io_, [&] { return result_of(send("3")) == kStored; }));
  EXPECT_LE(lookups_ - before, 2);
  EXPECT_THAT(second_.stored, testing::ElementsAre("3"));
  EXPECT_EQ(other_.sends, 0);
}

TEST_F(ReplicaSetTest, WithoutTheHoldRoutesShowALostMasterAtOnce) {
  start(std::nullopt);
  ASSERT_TRUE(route_shows_master());
  stop_master();
  EXPECT_FALSE(route_shows_master());
}

TEST_F(ReplicaSetTest, WithTheHoldRoutesKeepAMasterThroughASwitchButNotAnOutage) {
  start(kHold);
  ASSERT_TRUE(route_shows_master());
  stop_master();
  EXPECT_TRUE(route_shows_master());
  await_lookups(1);
  EXPECT_TRUE(test::run_until(io_, [&] { return !route_shows_master(); }));
}

TEST_F(ReplicaSetTest, RefusedSendsCauseFewLookups) {
  start(std::nullopt);
  first_.respond(kBusy, "[REJECTREQUEST]system busy");
  const auto began = std::chrono::steady_clock::now();
  const int before = lookups_;
  for (int i = 0; i < 500; ++i) ASSERT_EQ(result_of(send("1")), kBusy);
  EXPECT_LE(lookups_ - before, 2 + (std::chrono::steady_clock::now() - began) / MasterSearch::kQuickInterval);
}

TEST_F(ReplicaSetTest, HeldSendsReachTheNewMasterInOrder) {
  start(Milliseconds(5'000));
  ASSERT_EQ(result_of(send("0", nullptr)), kStored);
  stop_master();
  std::vector<Pending> results{send("1"), send("2")};
  await_lookups(2);
  results.push_back(send("3", nullptr));
  client_.oneway(address(), message("one-way"));
  EXPECT_EQ(result_of(send("elsewhere", "b")), kStored);
  second_.respond(wire::response_code::kSystemError, "in-sync replicas not enough");
  master_ = &second_;
  ASSERT_TRUE(test::run_until(io_, [&] { return second_.sends >= 2; }));
  second_.respond(kStored);
  for (const Pending& result : results) EXPECT_EQ(result_of(result), kStored);
  ASSERT_TRUE(test::run_until(io_, [&] { return second_.stored.size() == 4; }));
  std::erase(second_.stored, "one-way");
  EXPECT_THAT(second_.stored, testing::ElementsAre("1", "2", "3"));
  EXPECT_THAT(other_.stored, testing::ElementsAre("elsewhere"));
}

TEST_F(ReplicaSetTest, ASendThatMayHaveBeenStoredIsNotRepeated) {
  start(kHold);
  for (const auto& [code, remark] : {std::pair{wire::response_code::kSystemError, "UNKNOWN_ERROR"},
                                     {wire::response_code::kFlushSlaveTimeout, ""},
                                     {kBusy, "[TIMEOUT_CLEAN_QUEUE]broker busy"}}) {
    first_.respond(code, remark);
    first_.sends = 0;
    EXPECT_EQ(result_of(send("1")), code);
    EXPECT_EQ(first_.sends, 1);
  }
}

TEST_F(ReplicaSetTest, ASendThatHasWaitedForAQuorumIsNotRepeated) {
  start(Milliseconds(2'000));
  first_.delays_next = true;
  const Pending result = send("1", nullptr);
  ASSERT_TRUE(test::run_until(io_, [&] { return !first_.delayed.empty(); }));
  io_.run_for(Milliseconds(2'500));  // DLedger's own wait.
  first_.delayed.front().send(wire::response_code::kSystemError, "in-sync replicas not enough");
  EXPECT_EQ(result_of(result), wire::response_code::kSystemError);
  EXPECT_THAT(first_.stored, testing::ElementsAre("1"));
}

TEST_F(ReplicaSetTest, TheRetryOfAnExpiredSendIsNotHeldAgain) {
  start(kHold);
  stop_master();
  EXPECT_EQ(result_of(send("1")), kBusy);
  const Pending fresh = send("2"), retry = send("1");
  EXPECT_EQ(result_of(retry), kBusy);
  EXPECT_FALSE(fresh->has_value());
  master_ = &second_;
  EXPECT_EQ(result_of(fresh), kStored);
  EXPECT_THAT(second_.stored, testing::ElementsAre("2"));
}

TEST_F(ReplicaSetTest, AnOverloadedMasterDelaysItsRefusalsOnlyOnce) {
  start(Milliseconds(10'000));
  first_.respond(kBusy, "[REJECTREQUEST]system busy");
  EXPECT_EQ(result_of(send("1")), kBusy);
  first_.sends = 0;
  EXPECT_EQ(result_of(send("2")), kBusy);
  EXPECT_EQ(first_.sends, 1);
}

TEST_F(ReplicaSetTest, ABrokerWithoutSlavesIsNotWaitedFor) {
  start(kHold);
  other_.respond(kBusy, "[REJECTREQUEST]system busy");
  EXPECT_EQ(result_of(send("1", "b")), kBusy);
  EXPECT_EQ(other_.sends, 1);
}

TEST_F(ReplicaSetTest, TheHeldSendOfADisconnectedClientIsDropped) {
  start(Milliseconds(5'000));
  stop_master();
  remoting::Client leaving(io_, {});
  leaving.call(address(), message("abandoned"), std::chrono::seconds(20), [](Result<wire::Command>&&) {});
  await_lookups(2);
  leaving.stop();
  await_lookups(2);
  const Pending next = send("2");
  master_ = &second_;
  EXPECT_EQ(result_of(next), kStored);
  EXPECT_THAT(second_.stored, testing::ElementsAre("2"));
}

TEST_F(ReplicaSetTest, TheProxyStopsWithHeldSends) {
  start(Milliseconds(5'000));
  stop_master();
  const Pending held = send("1");
  await_lookups(2);
  proxy_.reset();
  EXPECT_NE(result_of(held), kStored);
}

}  // namespace
}  // namespace gantry::proxy
