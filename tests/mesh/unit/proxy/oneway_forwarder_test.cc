// One-way messages through the proxy while their broker is paused.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <numeric>

#include "proxy/proxy.h"
#include "unit/remoting/support.h"

namespace gantry::proxy {
namespace {

class PausedBrokerTest : public testing::Test {
 protected:
  using Milliseconds = std::chrono::milliseconds;
  static constexpr std::int32_t kSend = wire::request_code::kSendMessageV2, kOk = wire::response_code::kSuccess;
  static constexpr std::size_t kMiB = std::size_t{1} << 20, kBodyBytes = 100'000;
  // The proxy's buffer of 20 MiB holds the first number of messages. With the kernel's, it cannot hold the second.
  static constexpr int kFewMessages = 180, kManyMessages = 900;

  // While it is paused, it takes one request from each connection, and responds to none.
  struct Broker {
    explicit Broker(boost::asio::io_context& io) : server(io, {}) {
      server.handle_others([this](remoting::Request request) {
        if (!is_paused) return serve(std::move(request));
        request.from->pause_reading();
        waiting.push_back(std::move(request));
      });
      EXPECT_TRUE(server.start());
    }
    void serve(remoting::Request request) {
      if (request.command.is_oneway()) stored.push_back(std::stoi(std::string(request.command.fields.get("e"))));
      codes.push_back(request.command.code);
      request.reply.send(kOk);
    }
    void resume() {
      is_paused = false;
      for (remoting::Request& request : std::exchange(waiting, {})) {
        request.from->resume_reading();
        serve(std::move(request));
      }
    }

    remoting::Server server;
    bool is_paused = false;
    std::vector<remoting::Request> waiting;
    std::vector<int> stored;
    std::vector<std::int32_t> codes;
  };

  void start(bool has_broker_port, Milliseconds request_timeout = Milliseconds(15'000)) {
    names_.handle_others([this](remoting::Request request) {
      const auto entry = [](const char* name, const Broker& broker) {
        return fmt::format(R"("{0}":{{"brokerAddrs":{{"0":"127.0.0.1:{1}"}},"brokerName":"{0}","cluster":"c"}})", name,
                           broker.server.port());
      };
      auto response = request.reply.response(kOk);
      response.body = fmt::format(R"({{"brokerAddrTable":{{{},{}}},"clusterAddrTable":{{}}}})", entry("a", *master_),
                                  entry("b", other_));
      request.reply.send(std::move(response));
    });
    ASSERT_TRUE(names_.start());
    Config config;
    config.mesh.clusters = {{"default", fmt::format("127.0.0.1:{}", names_.port())}};
    config.listen.port = 0;
    config.limits.in_flight_bytes_max = 4 * kMiB;
    config.limits.frame.frame_bytes_max = 16 * kMiB;
    config.request_timeout = request_timeout;
    if (has_broker_port) config.broker_ports["a"] = 0;
    proxy_ = Proxy::start(io_, std::move(config)).value();
    shared_address_ = fmt::format("127.0.0.1:{}", proxy_->port());
    producer_ = client_.open(has_broker_port ? advertised_address() : shared_address_).value();
    ASSERT_EQ(call(*producer_, "a"), kOk);
  }
  void TearDown() override {
    client_.stop();
    proxy_.reset();
  }

  std::string advertised_address() {
    const auto listed = test::await(
        io_, client_.call(shared_address_, wire::make_request(wire::request_code::kGetBrokerClusterInfo), kTimeout));
    const std::string& body = listed.value().body;
    const std::size_t begin = body.find("127.0.0.1:");
    return body.substr(begin, body.find('"', begin) - begin);
  }

  std::int32_t call(remoting::Peer& peer, const char* broker) {
    auto request = wire::make_request(wire::request_code::kGetMaxOffset);
    request.fields.add("bname", broker);
    const auto code = std::make_shared<std::optional<std::int32_t>>();
    peer.send_request(std::move(request), kTimeout,
                      [code](const auto& response) { *code = response ? response->code : -1; });
    EXPECT_TRUE(test::run_until(io_, [&] { return code->has_value(); }));
    return code->value_or(-1);
  }

  // Each message carries its number as its queue.
  void send_oneway(int count) {
    for (int i = 0; i < count; ++i) {
      auto message = wire::make_request(kSend);
      message.fields.add("n", "a");
      message.fields.add("e", std::to_string(sent_++));
      message.body.assign(kBodyBytes, 'm');
      ASSERT_TRUE(producer_->send_oneway(std::move(message)));
      remoting::run_ready(io_);
    }
  }

  void pass(Milliseconds time) {
    test::run_until(io_, [] { return false; }, time);
  }

  void expect_all_in_order() {
    paused_.resume();
    test::run_until(io_, [this] { return std::ssize(paused_.stored) == sent_; });
    std::vector<int> all(static_cast<std::size_t>(sent_));
    std::ranges::iota(all, 0);
    EXPECT_EQ(paused_.stored, all);
  }

  static constexpr Milliseconds kTimeout{10'000};
  boost::asio::io_context io_{1};
  Broker paused_{io_}, other_{io_}, successor_{io_};
  const Broker* master_ = &paused_;
  remoting::Server names_{io_, {}};
  std::unique_ptr<Proxy> proxy_;
  remoting::Client client_{io_, {.unsent_bytes_max = 1'024 * kMiB}};
  std::string shared_address_;
  std::shared_ptr<remoting::Peer> producer_;
  int sent_ = 0;
};

TEST_F(PausedBrokerTest, AnEjectionFailsWaitingRequestsAndKeepsOnewayMessages) {
  start(false);
  paused_.is_paused = true;
  send_oneway(kFewMessages / 2);
  EXPECT_EQ(call(*producer_, "a"), wire::response_code::kSystemError);
  EXPECT_EQ(call(*producer_, "a"), wire::response_code::kServiceNotAvailable);
  send_oneway(kFewMessages / 2);
  expect_all_in_order();
}

TEST_F(PausedBrokerTest, ATimeoutKeepsOnewayMessages) {
  start(false, Milliseconds(100));
  paused_.is_paused = true;
  send_oneway(kFewMessages);
  EXPECT_EQ(call(*producer_, "a"), wire::response_code::kSystemError);
  expect_all_in_order();
}

TEST_F(PausedBrokerTest, OnewayMessagesOutlastTheirClient) {
  start(false);
  paused_.is_paused = true;
  send_oneway(kFewMessages);
  producer_->leave();
  pass(Milliseconds(5'500));  // Other connections are closed after 5 s.
  expect_all_in_order();
}

TEST_F(PausedBrokerTest, OnTheBrokersOwnPortTheClientWaitsBeyondTheBuffer) {
  start(true);
  paused_.is_paused = true;
  send_oneway(kManyMessages);
  pass(Milliseconds(200));
  EXPECT_EQ(call(*client_.open(shared_address_).value(), "b"), kOk);
  expect_all_in_order();
}

TEST_F(PausedBrokerTest, OnTheSharedPortTheExcessIsDroppedAndOtherBrokersAreServed) {
  start(false);
  paused_.is_paused = true;
  send_oneway(kManyMessages);
  EXPECT_EQ(call(*producer_, "b"), kOk);
  paused_.resume();
  EXPECT_EQ(call(*producer_, "a"), kOk);
  EXPECT_THAT(std::ssize(paused_.stored), testing::AllOf(testing::Gt(kFewMessages), testing::Lt(kManyMessages)));
}

TEST_F(PausedBrokerTest, AWaitingClientContinuesWithTheNewMaster) {
  start(true);
  paused_.is_paused = true;
  send_oneway(kManyMessages);
  master_ = &successor_;
  EXPECT_TRUE(test::run_until(io_, [this] { return std::ranges::contains(successor_.stored, sent_ - 1); }));
}

TEST_F(PausedBrokerTest, AKeptConnectionThatStaysSilentIsReplacedAndStillDelivers) {
  start(false);
  paused_.is_paused = true;
  send_oneway(kFewMessages);
  EXPECT_EQ(call(*producer_, "a"), wire::response_code::kSystemError);
  paused_.is_paused = false;  // Only new connections respond, as after a network fault.
  EXPECT_TRUE(test::run_until(io_, [this] { return paused_.codes.back() == wire::request_code::kCheckClientConfig; }));
  pass(Milliseconds(2'500));
  EXPECT_EQ(call(*producer_, "a"), kOk);
  expect_all_in_order();
}

TEST_F(PausedBrokerTest, AConnectionThatAloneIsSilentIsReplacedAfterATimeout) {
  start(false, Milliseconds(100));
  paused_.is_paused = true;
  send_oneway(1);
  ASSERT_TRUE(test::run_until(io_, [this] { return !paused_.waiting.empty(); }));
  paused_.is_paused = false;
  EXPECT_TRUE(test::run_until(io_, [this] { return call(*producer_, "a") == kOk; }));
  expect_all_in_order();
}

TEST_F(PausedBrokerTest, AKeptConnectionGetsAnUnregistrationDuringTheEjection) {
  start(false);
  paused_.is_paused = true;
  send_oneway(1);
  EXPECT_EQ(call(*producer_, "a"), wire::response_code::kSystemError);
  producer_->send_request(wire::make_request(wire::request_code::kUnregisterClient), kTimeout, [](const auto&) {});
  pass(Milliseconds(100));
  paused_.resume();
  EXPECT_TRUE(test::run_until(
      io_, [this] { return std::ranges::contains(paused_.codes, wire::request_code::kUnregisterClient); }));
}

}  // namespace
}  // namespace gantry::proxy
