#include "net/endpoint.h"

#include <algorithm>

#include "base/parse_number.h"
#include "base/split.h"
#include "base/trim.h"
#include "net/address_list.h"

namespace gantry::net {

namespace {

constexpr std::size_t kHostBytesMax = 253;  // RFC 1035
constexpr std::string_view kAllAddresses = "::";  // Includes IPv4, also on a host without IPv6.

bool host_has_only_sane_characters(std::string_view host) {
  return std::ranges::none_of(host, [](unsigned char c) { return c <= ' ' || c == 0x7f || c == '/' || c == '@'; });
}

enum class Use { connect, listen };

std::unexpected<Error> unreadable(Use use, std::string_view text, std::string_view why) {
  constexpr std::size_t kShownMax = 80;
  return fail(Errc::invalid_argument, "expected an address such as {}, got \"{}\": {}",
              use == Use::connect ? "127.0.0.1:9876, name:9876 or [::1]:9876"
                                  : "127.0.0.1:8088, [::1]:8088 or :8088 (all addresses of this machine)",
              text.substr(0, kShownMax), why);
}

Result<Endpoint> parse(std::string_view whole, Use use) {
  std::string_view text = trimmed(whole);
  if (text.find("://") != std::string_view::npos)
    return unreadable(use, whole, "leave out what stands before the host");
  std::string_view host;
  std::string_view port_text;
  std::string mapped_v4;
  if (text.starts_with('[')) {
    const std::size_t end = text.find("]:");
    if (end == std::string_view::npos) return unreadable(use, whole, "no \"]:port\" after \"[\"");
    host = text.substr(1, end - 1);
    port_text = text.substr(end + 2);
    boost::system::error_code error;
    const auto address = boost::asio::ip::make_address_v6(std::string(host), error);
    if (error) return unreadable(use, whole, "what stands in brackets is no IPv6 address");
    if (address.is_v4_mapped()) host = mapped_v4 = unmapped({address, 0}).address().to_string();
  } else {
    const std::size_t colon = text.rfind(':');
    if (colon == std::string_view::npos) return unreadable(use, whole, "the port is missing");
    host = text.substr(0, colon);
    port_text = text.substr(colon + 1);
    if (host.find(':') != std::string_view::npos)
      return unreadable(use, whole, "an IPv6 address must stand in brackets");
    if (host.empty() && use == Use::listen) host = kAllAddresses;
    if (host.empty()) return unreadable(use, whole, "the host is missing");
    if (!host_has_only_sane_characters(host))
      return unreadable(use, whole, "the host has a character that no host has");
  }
  if (host.size() > kHostBytesMax) return unreadable(use, whole, "the host is longer than 253 characters");

  std::uint16_t port = 0;
  if (!parse_number(port_text, port)) return unreadable(use, whole, "the port must be a number from 0 to 65535");
  return Endpoint{std::string(host), port};
}

}  // namespace

Result<Endpoint> parse_endpoint(std::string_view text) { return parse(text, Use::connect); }

Result<Endpoint> parse_listen_endpoint(std::string_view text) { return parse(text, Use::listen); }

std::vector<std::string> split_address_list(std::string_view text) { return split_non_empty(text, ";, \t\r\n"); }

Result<std::string> rejoin_address_list(std::string_view text, char separator) {
  const auto endpoints = parse_endpoints(text);
  if (!endpoints) return std::unexpected(endpoints.error());
  std::string list;
  for (const Endpoint& endpoint : *endpoints) {
    if (!list.empty()) list += separator;
    list += to_string(endpoint);
  }
  return list;
}

Result<std::vector<Endpoint>> parse_endpoints(std::string_view text) {
  std::vector<Endpoint> all;
  for (const std::string& one : split_address_list(text)) {
    auto endpoint = parse_endpoint(one);
    if (!endpoint) return std::unexpected(endpoint.error());
    all.push_back(std::move(*endpoint));
  }
  if (all.empty()) return unreadable(Use::connect, text, "the list is empty");
  return all;
}

std::string to_string(const Endpoint& endpoint) {
  const bool v6 = endpoint.host.find(':') != std::string::npos;
  return v6 ? fmt::format("[{}]:{}", endpoint.host, endpoint.port) : fmt::format("{}:{}", endpoint.host, endpoint.port);
}

boost::asio::ip::tcp::endpoint unmapped(const boost::asio::ip::tcp::endpoint& endpoint) {
  const auto address = endpoint.address();
  if (!address.is_v6() || !address.to_v6().is_v4_mapped()) return endpoint;
  return {boost::asio::ip::make_address_v4(boost::asio::ip::v4_mapped, address.to_v6()), endpoint.port()};
}

std::string to_string(const boost::asio::ip::tcp::endpoint& endpoint) {
  const auto shown = unmapped(endpoint);
  return to_string(Endpoint{shown.address().to_string(), shown.port()});
}

}  // namespace gantry::net
