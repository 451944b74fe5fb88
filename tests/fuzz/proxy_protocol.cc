// The PROXY protocol header: reading only the bytes that the parser asks for gives the same result as having them all.
#include "net/proxy_protocol.h"

#include "fuzz.h"

namespace net = gantry::net;

FUZZ_TARGET(input) {
  std::size_t read = 0;
  auto header = net::parse_proxy_header({});
  while (header && header->missing_bytes > 0) {
    read += header->missing_bytes;
    FUZZ_CHECK(read <= net::kProxyHeaderBytesMax);
    if (read > input.size()) return;
    header = net::parse_proxy_header(input.substr(0, read));
  }
  const auto whole = net::parse_proxy_header(input);
  FUZZ_CHECK(header.has_value() == whole.has_value());
  if (!header) return;
  FUZZ_CHECK(header->addresses.has_value() == whole->addresses.has_value());
  if (header->addresses) FUZZ_CHECK(header->addresses->source == whole->addresses->source);
  // No byte behind the header was consumed.
  const auto shorter = net::parse_proxy_header(input.substr(0, read - 1));
  FUZZ_CHECK(shorter && shorter->missing_bytes == 1);
}
