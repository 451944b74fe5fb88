#include "rpc/preamble.h"

#include <boost/asio/read.hpp>
#include <utility>

#include "net/proxy_protocol.h"

namespace gantry::rpc {

void Preamble::read(bool allows_proxy_header, std::chrono::milliseconds timeout, Done done) {
  timer_.expires_after(timeout);
  timer_.async_wait([weak = weak_from_this()](const boost::system::error_code& error) {
    if (const auto self = weak.lock(); self && !error) self->close();
  });
  peek(allows_proxy_header, std::move(done));
}

void Preamble::close() {
  boost::system::error_code ignored;
  socket_.close(ignored);  // NOLINT(bugprone-unused-return-value): there is nothing to do about a failed close.
  timer_.cancel();
}

void Preamble::complete(const Done& done, Result<bool> result) {
  timer_.cancel();
  done(std::move(result));
}

// HTTP/2's preface and a version 1 header both start with "PR", so one byte is not enough to tell them apart.
void Preamble::peek(bool allows_proxy_header, Done done) {
  constexpr char kTlsHandshake = 0x16;
  constexpr std::size_t kDistinctBytes = 3;
  bytes_.resize(kDistinctBytes);
  socket_.async_receive(boost::asio::buffer(bytes_), boost::asio::socket_base::message_peek,
                        [self = shared_from_this(), allows_proxy_header, done = std::move(done)](
                            const boost::system::error_code& error, std::size_t bytes) mutable {
                          if (error)
                            return self->complete(done, fail(Errc::unavailable, "closed before its first byte"));
                          self->bytes_.resize(bytes);
                          if (!allows_proxy_header || !net::starts_proxy_header(self->bytes_))
                            return self->complete(done, self->bytes_.starts_with(kTlsHandshake));
                          self->bytes_.clear();
                          self->read_proxy_header(std::move(done));
                        });
}

void Preamble::read_proxy_header(Done done) {
  const auto header = net::parse_proxy_header(bytes_);
  if (!header) return complete(done, std::unexpected(in_context("invalid PROXY protocol header", header.error())));
  if (header->missing_bytes == 0) {
    if (header->addresses) {
      peer_.remote = header->addresses->source;
      peer_.local = header->addresses->destination;
      peer_.workload = header->workload;
    }
    return peek(false, std::move(done));
  }
  const std::size_t received = bytes_.size();
  bytes_.resize(received + header->missing_bytes);
  boost::asio::async_read(
      socket_, boost::asio::buffer(bytes_) + received,
      [self = shared_from_this(), done = std::move(done)](const boost::system::error_code& error, std::size_t) mutable {
        if (error) return self->complete(done, fail(Errc::unavailable, "closed inside the PROXY protocol header"));
        self->read_proxy_header(std::move(done));
      });
}

}  // namespace gantry::rpc
