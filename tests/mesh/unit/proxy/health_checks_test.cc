#include "proxy/upstream/health_checks.h"

#include <gtest/gtest.h>

#include <boost/asio/ip/tcp.hpp>

#include "net/clock.h"
#include "net/endpoint.h"
#include "remoting/server.h"
#include "unit/drive.h"

namespace gantry::proxy {
namespace {

namespace asio = boost::asio;
using asio::ip::tcp;

class HealthChecksTest : public testing::Test {
 protected:
  // Whether a broker there is held for gone, after so many failures that it is probed, and the first probe.
  bool is_ejected_after_probe(const std::string& address) {
    Endpoint& endpoint = endpoints.at(address);
    for (std::uint32_t i = 0; i < routing::EndpointHealth::kFailuresMax; ++i) {
      EXPECT_TRUE(endpoint.begin({}));
      endpoint.end({}, Endpoint::Outcome::unanswered);
    }
    checks.start();
    EXPECT_TRUE(
        test::run_until(io, [&] { return !endpoint.health.wants_probe(net::steady_now_ms()); }));  // it is under way
    test::run_until(io, [&] { return gone; }, std::chrono::milliseconds(300));
    scope.cancel();
    client.stop();
    net::join_cancelled_scopes(io);
    return endpoint.health.is_ejected();
  }

  asio::io_context io{1};
  net::Scope scope{io};
  Endpoints endpoints{{}};
  remoting::Client client{io, {}};
  bool gone = false;
  std::shared_ptr<remoting::Peer> older;
  HealthChecks checks{io,
                      scope,
                      endpoints,
                      client,
                      [this](const std::string&) { gone = true; },
                      [](const std::string&) {},
                      [](const std::string&) {},
                      [this](const std::string&) { return older; }};
};

TEST_F(HealthChecksTest, GivenNobodyThereThenTheBrokerIsGone) {
  tcp::acceptor acceptor(io, {asio::ip::address_v4::loopback(), 0});
  const std::string address = net::to_string(acceptor.local_endpoint());
  acceptor.close();
  EXPECT_TRUE(is_ejected_after_probe(address));
}

class ClosingBrokerTest : public HealthChecksTest {
 protected:
  ClosingBrokerTest() { accept(); }
  void accept() {
    acceptor.async_accept([this](boost::system::error_code error, tcp::socket) {
      if (error) return;
      ++closed;
      accept();
    });
  }

  tcp::acceptor acceptor{io, {asio::ip::address_v4::loopback(), 0}};
  const std::string address = net::to_string(acceptor.local_endpoint());
  std::size_t closed = 0;
};

// As one that has as many connections as it takes: those that it has go on.
TEST_F(ClosingBrokerTest, GivenAnOlderConnectionThatRespondsThenItIsThere) {
  remoting::Server server(io, {});
  ASSERT_TRUE(server.start());
  older = client.open(fmt::format("127.0.0.1:{}", server.port())).value();
  ASSERT_TRUE(test::run_until(io, [&] { return older->is_connected(); }));
  EXPECT_FALSE(is_ejected_after_probe(address));
  EXPECT_GT(closed, 0u);
}

// As behind a proxy that accepts every connection.
TEST_F(ClosingBrokerTest, GivenNoOtherConnectionThenOneVerificationEjectsIt) {
  Endpoint& endpoint = endpoints.at(address);
  endpoint.is_suspect = true;
  checks.verify(address);
  checks.verify(address);
  EXPECT_TRUE(test::run_until(io, [&] { return !endpoint.is_suspect; }));
  EXPECT_TRUE(gone && endpoint.refuses_connections);
  EXPECT_EQ(closed, 1u);
}

}  // namespace
}  // namespace gantry::proxy
