// TLS records, as far as the servers handle them apart from Asio's stream.
#pragma once

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <cstddef>
#include <span>
#include <string_view>

namespace gantry::net {

// Whether `bytes` start with a TLS handshake record: content type 22, major version 3 (RFC 8446, section 5.1). It lets the
// log name the cause when a TLS client fails on a plaintext port.
constexpr bool starts_tls_handshake(std::string_view bytes) { return bytes.starts_with("\x16\x03"); }

// Asio returns one record for each read, so a server that flushes after each read would write once for each request.
// This decrypts the further records that Asio has already received, which are at most 17 KiB, and returns the number of
// bytes that it has put into `room`. Call it after a successful read. The next read reports any error again.
inline std::size_t read_received_records(SSL* tls, std::span<char> room) {
  std::size_t filled = 0;
  while (filled < room.size() && BIO_ctrl_pending(SSL_get_rbio(tls)) > 0) {
    std::size_t bytes = 0;
    if (SSL_read_ex(tls, room.data() + filled, room.size() - filled, &bytes) != 1) {
      ERR_clear_error();
      break;
    }
    filled += bytes;
  }
  return filled;
}

}  // namespace gantry::net
