#include "controller/config/listen_address.h"

#include <fmt/format.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

#include "base/letter_case.h"

namespace gantry::controller {

bool is_local_address(const std::string& address) {
  boost::system::error_code error;
  const boost::asio::ip::tcp::endpoint any_port(boost::asio::ip::make_address(address, error), 0);
  boost::asio::io_context io;
  boost::asio::ip::tcp::socket probe(io);
  if (!error) (void)probe.open(any_port.protocol(), error);
  if (!error) (void)probe.bind(any_port, error);
  return !error;
}

bool may_change_address(const Config& config) {
  const Peer* own = config.own();
  if (own == nullptr) return false;
  boost::system::error_code not_literal;
  boost::asio::ip::make_address(own->endpoint.host, not_literal);
  return not_literal && lowered(own->endpoint.host) != "localhost";
}

ListenAddress choose_listen_address(const Config& config, const std::function<bool(const std::string&)>& is_local) {
  const net::Endpoint& own = config.own()->endpoint;
  if (!config.listen_host.empty()) return {{config.listen_host, own.port}, {}};

  const auto all_interfaces = [&](const std::string& reason) {
    // A listener on :: accepts IPv4 as well.
    return ListenAddress{
        {is_local("::1") ? "::" : "0.0.0.0", own.port},
        fmt::format("listening on all interfaces, because {}; use --listen-host to choose one", reason)};
  };
  const std::string& bind_address = config.java_bind_address;
  if (bind_address == "0.0.0.0" || bind_address == "::") return all_interfaces("bindAddress is " + bind_address);

  boost::system::error_code not_literal;
  boost::asio::ip::make_address(own.host, not_literal);
  // No other machine can use a controller that advertises localhost, so a wider listener would only expose it.
  if (not_literal ? lowered(own.host) == "localhost" : is_local(own.host)) return {own, {}};
  if (!bind_address.empty()) return {{bind_address, own.port}, "listening on bindAddress " + bind_address};
  return all_interfaces(own.host + (not_literal ? " is a host name" : " is not an address of this machine"));
}

}  // namespace gantry::controller
