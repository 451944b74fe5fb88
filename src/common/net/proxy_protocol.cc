#include "net/proxy_protocol.h"

#include <algorithm>
#include <cstdint>
#include <ranges>
#include <string>
#include <vector>

#include "base/parse_number.h"
#include "net/endpoint.h"

namespace gantry::net {
namespace {

namespace ip = boost::asio::ip;

constexpr std::string_view kV1Signature = "PROXY ";
constexpr std::size_t kV1BytesMax = 107;

// Version 2 starts with the signature, a byte of version and command, a byte of family and transport, and a length.
constexpr std::string_view kV2Signature{"\r\n\r\n\0\r\nQUIT\n", 12};
constexpr std::size_t kV2FixedBytes = 16;
constexpr unsigned kV2Local = 0x20, kV2Proxy = 0x21;
constexpr unsigned kV2Tcp4 = 0x11, kV2Tcp6 = 0x21;
constexpr unsigned kV2FamilyMax = 3, kV2TransportMax = 2;

std::optional<ip::tcp::endpoint> v1_endpoint(std::string_view family, std::string_view host, std::string_view port) {
  // make_address() would also accept a zone, and stop at a NUL.
  if (host.find_first_not_of("0123456789abcdefABCDEF.:") != std::string_view::npos) return std::nullopt;
  boost::system::error_code error;
  const auto address = ip::make_address(std::string(host), error);
  const auto number = parse_number<std::uint16_t>(port);
  if (error || !number || family != (address.is_v4() ? "TCP4" : "TCP6")) return std::nullopt;
  return unmapped({address, *number});
}

Result<ProxyHeader> parse_v1(std::string_view bytes) {
  const std::size_t end = bytes.substr(0, kV1BytesMax).find("\r\n");
  if (end == std::string_view::npos) {
    if (bytes.size() >= kV1BytesMax) return fail(Errc::invalid_argument, "no line end in {} bytes", kV1BytesMax);
    return ProxyHeader{.missing_bytes = bytes.ends_with('\r') ? 1U : 2U};
  }
  std::vector<std::string_view> words;
  for (const auto word : std::views::split(bytes.substr(0, end), ' ')) words.emplace_back(word.begin(), word.end());
  if (words.size() >= 2 && words[1] == "UNKNOWN") return ProxyHeader{};
  if (words.size() == 6) {
    const auto source = v1_endpoint(words[1], words[2], words[4]);
    const auto destination = v1_endpoint(words[1], words[3], words[5]);
    if (source && destination) return ProxyHeader{.addresses = ProxiedAddresses{*source, *destination}};
  }
  return fail(Errc::invalid_argument, "expected TCP4 or TCP6, two addresses of that family and two ports");
}

std::uint16_t big_endian_16(std::string_view bytes, std::size_t at) {
  return static_cast<std::uint16_t>(static_cast<unsigned char>(bytes[at]) << 8 |
                                    static_cast<unsigned char>(bytes[at + 1]));
}

// Envoy writes "-" for a client without a certificate. Two identities, or a damaged list, count as none.
std::string workload_in(std::string_view extensions) {
  constexpr char kWorkloadType = '\xD0';
  constexpr std::size_t kHeadBytes = 3, kIdBytesMax = 2'048;
  std::optional<std::string_view> found;
  while (!extensions.empty()) {
    if (extensions.size() < kHeadBytes || extensions.size() - kHeadBytes < big_endian_16(extensions, 1)) return {};
    const std::string_view value = extensions.substr(kHeadBytes, big_endian_16(extensions, 1));
    if (extensions.front() == kWorkloadType) {
      if (found) return {};
      found = value;
    }
    extensions.remove_prefix(kHeadBytes + value.size());
  }
  const std::string_view id = found.value_or("");
  const bool is_printable = std::ranges::all_of(id, [](char c) { return c > ' ' && c <= '~'; });
  return std::string(id.starts_with("spiffe://") && id.size() <= kIdBytesMax && is_printable ? id : "");
}

// `payload` holds both addresses, then both ports, then any extensions.
template <class Address>
Result<ProxyHeader> parse_v2_addresses(std::string_view payload) {
  typename Address::bytes_type raw{};
  const std::size_t size = raw.size();
  if (payload.size() < 2 * size + 4) return fail(Errc::invalid_argument, "too short for its address family");
  const auto endpoint = [&](std::size_t index) {
    std::ranges::copy(payload.substr(index * size, size), raw.begin());
    return unmapped({Address(raw), big_endian_16(payload, 2 * size + 2 * index)});
  };
  return ProxyHeader{.addresses = ProxiedAddresses{endpoint(0), endpoint(1)},
                     .workload = workload_in(payload.substr(2 * size + 4))};
}

Result<ProxyHeader> parse_v2(std::string_view bytes) {
  if (bytes.size() < kV2FixedBytes) return ProxyHeader{.missing_bytes = kV2FixedBytes - bytes.size()};
  const unsigned command = static_cast<unsigned char>(bytes[12]);
  const unsigned protocol = static_cast<unsigned char>(bytes[13]);
  const std::size_t size = kV2FixedBytes + big_endian_16(bytes, 14);
  if (command != kV2Local && command != kV2Proxy)
    return fail(Errc::invalid_argument, "unknown version or command {:#04x}", command);
  if (size > kProxyHeaderBytesMax)
    return fail(Errc::invalid_argument, "{} bytes, and the limit is {}", size, kProxyHeaderBytesMax);
  if (bytes.size() < size) return ProxyHeader{.missing_bytes = size - bytes.size()};
  if (command == kV2Local) return ProxyHeader{};
  const std::string_view payload = bytes.substr(kV2FixedBytes, size - kV2FixedBytes);
  if (protocol == kV2Tcp4) return parse_v2_addresses<ip::address_v4>(payload);
  if (protocol == kV2Tcp6) return parse_v2_addresses<ip::address_v6>(payload);
  if (protocol >> 4 > kV2FamilyMax || (protocol & 0xF) > kV2TransportMax)
    return fail(Errc::invalid_argument, "unknown address family or transport {:#04x}", protocol);
  return ProxyHeader{};
}

}  // namespace

bool starts_proxy_header(std::string_view bytes) {
  const auto agrees = [&](std::string_view signature) {
    return signature.starts_with(bytes.substr(0, signature.size()));
  };
  return !bytes.empty() && (agrees(kV1Signature) || agrees(kV2Signature));
}

Result<ProxyHeader> parse_proxy_header(std::string_view bytes) {
  if (bytes.empty()) return ProxyHeader{.missing_bytes = kV1Signature.size()};
  if (!starts_proxy_header(bytes)) return fail(Errc::invalid_argument, "unknown signature");
  return bytes.front() == kV1Signature.front() ? parse_v1(bytes) : parse_v2(bytes);
}

}  // namespace gantry::net
