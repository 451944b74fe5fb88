#include "net/subnet.h"

#include <algorithm>
#include <string_view>

#include "base/parse_number.h"
#include "net/endpoint.h"

namespace gantry::net {
namespace {

bool share_prefix(std::span<const unsigned char> a, std::span<const unsigned char> b, unsigned bits) {
  const unsigned bytes = bits / 8, rest = bits % 8;
  return std::ranges::equal(a.first(bytes), b.first(bytes)) && (rest == 0 || (a[bytes] ^ b[bytes]) >> (8 - rest) == 0);
}

}  // namespace

Result<std::vector<Subnet>> parse_subnets(std::span<const std::string> texts) {
  std::vector<Subnet> subnets;
  for (const std::string& text : texts) {
    const std::size_t slash = text.find('/');
    boost::system::error_code error;
    const auto address = boost::asio::ip::make_address(text.substr(0, slash), error);
    const unsigned bits_max = address.is_v4() ? 32 : 128;
    unsigned bits = bits_max;
    const bool bits_ok = slash == std::string::npos || parse_number(std::string_view(text).substr(slash + 1), bits);
    if (error || !bits_ok || bits > bits_max)
      return fail(Errc::invalid_argument, "expected an IP address or a range such as 10.0.0.0/8, got \"{}\"", text);
    constexpr unsigned kMappedPrefixBits = 96;
    if (address.is_v6() && address.to_v6().is_v4_mapped() && bits >= kMappedPrefixBits) {
      subnets.push_back({unmapped({address, 0}).address(), bits - kMappedPrefixBits});
    } else {
      subnets.push_back({address, bits});
    }
  }
  return subnets;
}

bool is_in_subnets(const boost::asio::ip::address& address, std::span<const Subnet> subnets) {
  const auto plain = unmapped({address, 0}).address();
  return std::ranges::any_of(subnets, [&](const Subnet& subnet) {
    if (plain.is_v4() != subnet.address.is_v4()) return false;
    if (plain.is_v4())
      return share_prefix(plain.to_v4().to_bytes(), subnet.address.to_v4().to_bytes(), subnet.prefix_bits);
    return share_prefix(plain.to_v6().to_bytes(), subnet.address.to_v6().to_bytes(), subnet.prefix_bits);
  });
}

}  // namespace gantry::net
