#include "rpc/client_stream.h"

#include <openssl/ssl.h>

#include <algorithm>
#include <array>
#include <boost/asio/post.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>
#include <charconv>
#include <utility>

#include "base/parse_number.h"

namespace gantry::rpc {

namespace asio = boost::asio;

namespace {

constexpr std::size_t kClientReadBytes = 16 * 1024;
constexpr std::size_t kClientWriteBytes = 64 * 1024;
constexpr std::int32_t kClientWindowBytes = 4 << 20;
constexpr std::size_t kStatusMessageBytesMax = 1'024;

// gRPC servers require "h2" in ALPN.
std::shared_ptr<net::TlsContext> context_offering_h2(const std::shared_ptr<net::WatchedTls>& tls) {
  if (!tls) return nullptr;
  static constexpr std::array<unsigned char, 3> kProtocols{2, 'h', '2'};
  auto context = tls->current();
  SSL_CTX_set_alpn_protos(context->native().native_handle(), kProtocols.data(), kProtocols.size());
  return context;
}

std::string_view as_text(const std::uint8_t* bytes, std::size_t size) {
  return {reinterpret_cast<const char*>(bytes), size};
}

// nghttp2 copies the header and does not change it.
nghttp2_nv request_header(std::string_view name, std::string_view value) {
  const auto bytes = [](std::string_view text) {
    return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));
  };
  return {bytes(name), bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE};
}

// Decodes a grpc-message header. Only printable ASCII is unescaped, because the text goes to logs.
std::string decode_status_message(std::string_view encoded) {
  std::string text;
  while (!encoded.empty()) {
    unsigned byte = 0;
    const bool is_escape = encoded.size() >= 3 && encoded.front() == '%' &&
                           std::from_chars(encoded.data() + 1, encoded.data() + 3, byte, 16).ec == std::errc() &&
                           byte >= ' ' && byte <= '~';
    text += is_escape ? static_cast<char>(byte) : encoded.front();
    encoded.remove_prefix(is_escape ? 3 : 1);
  }
  return text;
}

}  // namespace

// nghttp2 calls these from receive() and flush(). They only record what happened.
struct ClientStream::Callbacks {
  static ClientStream& stream_of(void* user) { return *static_cast<ClientStream*>(user); }

  static int header(nghttp2_session*, const nghttp2_frame*, const std::uint8_t* name, std::size_t name_size,
                    const std::uint8_t* value, std::size_t value_size, std::uint8_t, void* user) {
    const std::string_view key = as_text(name, name_size);
    const std::string_view text = as_text(value, std::min(value_size, kStatusMessageBytesMax));
    if (key == ":status") stream_of(user).http_status_ = text;
    if (key == "grpc-status") stream_of(user).grpc_status_ = text;
    if (key == "grpc-message") stream_of(user).grpc_message_ = decode_status_message(text);
    return 0;
  }

  static int frame(nghttp2_session* session, const nghttp2_frame* frame, void* user) {
    ClientStream& stream = stream_of(user);
    switch (frame->hd.type) {
      case NGHTTP2_SETTINGS: stream.settings_received_ = true; break;
      case NGHTTP2_GOAWAY:
        // A long-lived stream would keep a draining server waiting, so it moves to a new connection at once.
        stream.pinged_too_often_ =
            as_text(frame->goaway.opaque_data, frame->goaway.opaque_data_len) == "too_many_pings";
        if (!stream.outcome_) {
          stream.outcome_ = Status{Code::unavailable, fmt::format("the server sent GOAWAY ({})",
                                                                  nghttp2_http2_strerror(frame->goaway.error_code))};
        }
        break;
      case NGHTTP2_HEADERS:
      case NGHTTP2_DATA:
        if ((frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0) ended(session, 0, NGHTTP2_NO_ERROR, user);
        break;
      default: break;
    }
    return 0;
  }

  static int data(nghttp2_session*, std::uint8_t, std::int32_t, const std::uint8_t* bytes, std::size_t size,
                  void* user) {
    if (stream_of(user).http_status_ == "200") stream_of(user).reader_.add(as_text(bytes, size));
    return 0;
  }

  static int ended(nghttp2_session*, std::int32_t, std::uint32_t http2_error, void* user) {
    ClientStream& stream = stream_of(user);
    if (!stream.outcome_) stream.outcome_ = stream.final_status(http2_error);
    return 0;
  }

  static ssize_t request_body(nghttp2_session*, std::int32_t, std::uint8_t* to, std::size_t size, std::uint32_t*,
                              nghttp2_data_source*, void* user) {
    std::string& unsent = stream_of(user).unsent_;
    if (unsent.empty()) return NGHTTP2_ERR_DEFERRED;
    const std::size_t copied = unsent.copy(reinterpret_cast<char*>(to), size);
    unsent.erase(0, copied);
    return static_cast<ssize_t>(copied);
  }
};

ClientStream::ClientStream(asio::io_context& io, asio::ip::tcp::socket socket, net::Endpoint server,
                           ClientConfig config, StreamEvents events)
    : io_(io),
      server_(std::move(server)),
      config_(std::move(config)),
      events_(std::move(events)),
      socket_(std::move(socket), context_offering_h2(config_.tls)),
      alarm_(io, [this] { shared_from_this()->check_deadline(); }),
      reader_(config_.message_bytes_max) {}

ClientStream::~ClientStream() { nghttp2_session_del(session_); }

void ClientStream::start() {
  deadline_ = Clock::now() + config_.connect_timeout;
  alarm_.ring_at(deadline_);
  scope_.spawn("a gRPC client stream", [self = shared_from_this()] { return read_loop(self); });
}

asio::awaitable<void> ClientStream::read_loop(std::shared_ptr<ClientStream> self) {
  boost::system::error_code error = co_await self->socket_.connect_handshake(self->server_.host);
  if (error) co_return self->close({Code::unavailable, "the TLS handshake failed: " + error.message()});
  if (!self->submit_request()) co_return self->close({Code::internal, "cannot create an HTTP/2 session"});
  self->flush();
  std::array<std::uint8_t, kClientReadBytes> buffer{};
  while (!self->scope_.is_cancelled()) {
    const std::size_t size =
        co_await self->socket_.async_read_some(asio::buffer(buffer), asio::redirect_error(asio::use_awaitable, error));
    if (error) self->close({Code::unavailable, self->connection_error(error.message())});
    if (!self->scope_.is_cancelled()) self->receive(buffer.data(), size);
  }
}

bool ClientStream::submit_request() {
  nghttp2_session_callbacks* callbacks = nullptr;
  if (nghttp2_session_callbacks_new(&callbacks) != 0) return false;
  nghttp2_session_callbacks_set_on_header_callback(callbacks, Callbacks::header);
  nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, Callbacks::frame);
  nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, Callbacks::data);
  nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, Callbacks::ended);
  const int error = nghttp2_session_client_new(&session_, callbacks, this);
  nghttp2_session_callbacks_del(callbacks);
  if (error != 0) return false;

  const std::array<nghttp2_settings_entry, 2> settings{
      {{NGHTTP2_SETTINGS_ENABLE_PUSH, 0}, {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, kClientWindowBytes}}};
  nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, settings.data(), settings.size());
  nghttp2_session_set_local_window_size(session_, NGHTTP2_FLAG_NONE, 0, kClientWindowBytes);

  const std::string authority = net::to_string(server_);
  const std::array headers{request_header(":method", "POST"),
                           request_header(":scheme", config_.tls ? "https" : "http"),
                           request_header(":path", config_.method),
                           request_header(":authority", authority),
                           request_header("content-type", "application/grpc"),
                           request_header("te", "trailers"),
                           request_header("user-agent", "gantry")};
  const nghttp2_data_provider body{{}, Callbacks::request_body};
  stream_id_ = nghttp2_submit_request(session_, nullptr, headers.data(), headers.size(), &body, nullptr);
  return stream_id_ > 0;
}

void ClientStream::receive(const std::uint8_t* bytes, std::size_t size) {
  const bool is_valid = nghttp2_session_mem_recv(session_, bytes, size) >= 0;
  if (settings_received_) {
    ping_in_flight_ = false;
    deadline_ = Clock::now() + config_.keepalive_interval;
    alarm_.ring_at(deadline_);
    if (!std::exchange(opened_, true)) events_.on_open();
  }
  deliver_messages();
  if (is_valid) flush();
  if (outcome_) return close(*outcome_);
  if (!is_valid || nghttp2_session_want_read(session_) == 0)
    close({Code::unavailable, connection_error("invalid HTTP/2")});
}

void ClientStream::deliver_messages() {
  while (!scope_.is_cancelled()) {
    auto message = reader_.next();
    if (!message) return close({Code::internal, message.error().message});
    if (!*message) return;
    events_.on_message(**message);
  }
}

Status ClientStream::final_status(std::uint32_t http2_error) const {
  int code = 0;
  if (parse_number(grpc_status_, code) && code >= 0 && code <= static_cast<int>(Code::unauthenticated)) {
    return {static_cast<Code>(code), fmt::format("the server ended the stream with gRPC status {}{}{}", code,
                                                 grpc_message_.empty() ? "" : ": ", grpc_message_)};
  }
  if (!http_status_.empty() && http_status_ != "200") {
    return {http_status_ == "404" ? Code::unimplemented : Code::unavailable,
            fmt::format("the server responded with HTTP status {}", http_status_)};
  }
  return {Code::unavailable, fmt::format("the server reset the stream ({})", nghttp2_http2_strerror(http2_error))};
}

std::string ClientStream::connection_error(const std::string& cause) const {
  if (opened_) return "the connection was lost: " + cause;
  return fmt::format("the HTTP/2 handshake failed ({}); check that this is a gRPC port and whether it requires {}",
                     cause, config_.tls ? "a client certificate" : "TLS");
}

void ClientStream::send(std::string_view message) {
  if (scope_.is_cancelled() || !opened_) return;
  if (unsent_.size() + message.size() > config_.unsent_bytes_max)
    return close_soon({Code::resource_exhausted, "the server does not read its requests"});
  unsent_ += frame_message(message);
  nghttp2_session_resume_data(session_, stream_id_);
  flush();
}

void ClientStream::flush() {
  if (scope_.is_cancelled() || !writing_.empty()) return;
  while (writing_.size() < kClientWriteBytes) {
    const std::uint8_t* bytes = nullptr;
    const ssize_t size = nghttp2_session_mem_send(session_, &bytes);
    if (size < 0) return close_soon({Code::internal, nghttp2_strerror(static_cast<int>(size))});
    if (size == 0) break;
    writing_ += as_text(bytes, static_cast<std::size_t>(size));
  }
  if (writing_.empty()) return;
  asio::async_write(socket_, asio::buffer(writing_),
                    [self = shared_from_this()](boost::system::error_code error, std::size_t) {
                      // The read loop reports the failure: it may still find the server's reason in the socket.
                      if (error) return;
                      self->writing_.clear();
                      self->flush();
                    });
}

void ClientStream::check_deadline() {
  if (Clock::now() >= deadline_) {
    if (!opened_) return close({Code::unavailable, "the server accepted the connection but did not respond"});
    if (ping_in_flight_) return close({Code::unavailable, "the server did not respond to a keepalive ping"});
    ping_in_flight_ = true;
    deadline_ = Clock::now() + config_.keepalive_timeout;
    nghttp2_submit_ping(session_, NGHTTP2_FLAG_NONE, nullptr);
    flush();
  }
  alarm_.ring_at(deadline_);
}

void ClientStream::cancel() {
  scope_.cancel();
  alarm_.stop();
  socket_.close();
}

void ClientStream::close(const Status& status) {
  if (scope_.is_cancelled()) return;
  cancel();
  events_.on_close(status);
}

// Keeps on_close out of the caller's send(). Later messages are dropped, so that the server never sees a gap.
void ClientStream::close_soon(Status status) {
  asio::post(io_, [self = shared_from_this(), status = std::move(status)] { self->close(status); });
  socket_.close();
}

}  // namespace gantry::rpc
