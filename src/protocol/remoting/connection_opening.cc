// How a connection comes to be open: what it speaks, and over what.
#include <boost/asio/ip/address.hpp>
#include <boost/asio/read.hpp>

#include "net/endpoint.h"
#include "net/handshake_queue.h"
#include "net/proxy_protocol.h"
#include "remoting/connection.h"
#include "remoting/first_byte.h"

namespace gantry::remoting {

namespace asio = boost::asio;
using boost::system::error_code;

namespace {
constexpr char kTlsHandshake = 0x16;  // RFC 8446 5.1: ContentType of the first record; no frame is that long
}  // namespace

void Connection::adopt(Tcp::socket socket) {
  socket_ = std::move(socket);
  active_ = Clock::now();
  hub_->wake_by(active_ + hub_->limits().idle_timeout);
}

void Connection::serve(Tcp::socket socket, const ServerConfig& config) {
  adopt(std::move(socket));
  proxy_header_allowed_ = net::is_in_subnets(endpoint_.address(), config.limits.proxy_protocol_from);
  if (!config.tls && !config.other && !proxy_header_allowed_) return open();
  tls_context_ = config.tls;
  tls_required_ = config.tls_required;
  sniff(config.other);
}

void Connection::connected(Tcp::socket socket, std::shared_ptr<net::TlsContext> tls, const std::string& host) {
  if (state_ == State::closed) return;
  adopt(std::move(socket));
  if (carries_oneway_messages_) extend_tcp_timeout();
  heard_ = Clock::time_point::min();  // requests waited for this moment; that it came is not yet a word of the server
  error_code ignored;
  endpoint_ = socket_.remote_endpoint(ignored);
  if (!tls) return open();
  tls_context_ = std::move(tls);
  tls_ = std::make_unique<Tls>(socket_, tls_context_->native());
  asio::ip::make_address(host, ignored);
  if (ignored) SSL_set_tlsext_host_name(tls_->native_handle(), host.c_str());  // RFC 6066: names only, no addresses
  const net::CertificateCheck check(host);
  if (tls_context_->verifies_peer()) tls_->set_verify_callback(check);
  handshake(asio::ssl::stream_base::client, check);
}

void Connection::sniff(std::shared_ptr<const OtherProtocol> other) {
  state_ = State::handshaking;
  wait_for_first_byte(socket_, [self = shared_from_this(), other = std::move(other)](error_code error, char first) {
    if (self->state_ == State::closed) return;
    if (error) return self->shut({Errc::unavailable, "closed before the first byte"});
    // Only one header counts: a second one would be the client's own.
    if (std::exchange(self->proxy_header_allowed_, false) && net::starts_proxy_header({&first, 1})) {
      self->frame_begun_ = Clock::now();  // the header has the time of one frame
      self->hub_->wake_by(*self->frame_begun_ + self->hub_->limits().frame_timeout);
      return self->read_proxy_header(std::make_unique<std::string>(), other);
    }
    if (other && first == other->first_byte) {
      Tcp::socket socket = std::move(self->socket_);
      self->shut({Errc::cancelled, "it speaks another protocol"});
      return other->take(std::move(socket), self->endpoint_);
    }
    if (!self->tls_context_ || first != kTlsHandshake) {
      if (self->tls_required_)
        return self->shut({Errc::unauthenticated, "a plain connection, and this port wants TLS; see --tls-required"});
      return self->open();
    }
    net::queue_handshake(self->socket_.get_executor(), [self] {
      if (self->state_ == State::closed) return;
      self->tls_ = std::make_unique<Tls>(self->socket_, self->tls_context_->native());
      self->handshake(asio::ssl::stream_base::server, {});
    });
  });
}

void Connection::read_proxy_header(std::unique_ptr<std::string> bytes, std::shared_ptr<const OtherProtocol> other) {
  const auto header = net::parse_proxy_header(*bytes);
  if (!header) return shut(in_context("invalid PROXY protocol header", header.error()));
  if (header->missing_bytes == 0) {
    if (header->addresses) {
      endpoint_ = header->addresses->source;
      address_ = net::to_string(endpoint_);
      proxied_destination_ = header->addresses->destination;
      workload_ = header->workload;
    }
    frame_begun_.reset();
    return sniff(std::move(other));
  }
  const std::size_t received = bytes->size();
  bytes->resize(received + header->missing_bytes);
  const auto room = asio::buffer(*bytes) + received;
  asio::async_read(socket_, room,
                   [self = shared_from_this(), bytes = std::move(bytes), other = std::move(other)](
                       error_code error, std::size_t) mutable {
                     if (self->state_ == State::closed) return;
                     if (error) return self->shut({Errc::unavailable, "closed inside the PROXY protocol header"});
                     self->read_proxy_header(std::move(bytes), std::move(other));
                   });
}

void Connection::handshake(asio::ssl::stream_base::handshake_type side, const net::CertificateCheck& check) {
  state_ = State::handshaking;
  frame_begun_ = Clock::now();  // the handshake has the time of one frame
  hub_->wake_by(*frame_begun_ + hub_->limits().frame_timeout);
  tls_->async_handshake(side, [self = shared_from_this(), check](error_code error) {
    if (self->state_ == State::closed) return;
    if (error) return self->shut({Errc::unauthenticated, check.failure(error, self->tls_context_->advice())});
    self->frame_begun_.reset();
    // where a certificate is optional, "verified" is also said of none
    self->certified_ = SSL_get0_peer_certificate(self->tls_->native_handle()) != nullptr &&
                       SSL_get_verify_result(self->tls_->native_handle()) == X509_V_OK;
    self->open();
  });
}

void Connection::open() {
  state_ = State::open;
  read();
  flush_soon();
  end_stream();
}

}  // namespace gantry::remoting
