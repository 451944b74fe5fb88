// No test here connects to a link-local address.
#include "net/destinations.h"

#include <gtest/gtest.h>

#include <boost/asio/ip/tcp.hpp>

#include "net/connector.h"

namespace gantry::net {
namespace {

using boost::asio::ip::make_address;

TEST(Destinations, LinkLocalAddressesAreRefusedUnlessTheirHostIsListed) {
  const DestinationRule rule = link_local_rule({"node-cache:9090", "169.254.1.2:9876", "[fe80::7]:9092"});
  struct Case {
    const char *host, *address;
    bool is_allowed;
  };
  const Case cases[] = {
      {"169.254.9.9", "169.254.9.9", false},
      {"harmless.example", "169.254.9.9", false},
      {"harmless.example", "::ffff:169.254.9.9", false},
      {"harmless.example", "fe80::1", false},
      {"harmless.example", "febf::1", false},
      {"harmless.example", "169.254.1.2", false},
      {"node-cache", "169.254.9.9", true},
      {"169.254.1.2", "169.254.1.2", true},
      {"fe80::7", "fe80::7", true},
      {"broker", "169.253.255.255", true},
      {"broker", "169.255.0.0", true},
      {"broker", "127.0.0.1", true},
      {"broker", "fec0::1", true},
  };
  for (const Case& one : cases)
    EXPECT_EQ(rule.check(one.host, make_address(one.address)).has_value(), one.is_allowed) << one.host << one.address;
}

TEST(Destinations, AConnectorChecksTheAddressOfAName) {
  boost::asio::io_context io;
  const boost::asio::ip::tcp::acceptor server(io, {make_address("127.0.0.1"), 0});
  const auto connects = [&](DestinationRule rule) {
    set_destination_rule(std::move(rule));
    bool is_connected = false;
    Connector::start(io, {"localhost", server.local_endpoint().port()}, std::chrono::seconds(30),
                     [&](const auto& socket) { is_connected = socket.has_value(); });
    io.restart();
    io.run();
    set_destination_rule({});
    return is_connected;
  };
  const std::vector<Subnet> loopback{{make_address("127.0.0.0"), 8}};
  EXPECT_FALSE(connects({loopback}));
  EXPECT_TRUE(connects({loopback, {"localhost"}}));
}

}  // namespace
}  // namespace gantry::net
