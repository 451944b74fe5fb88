// The client side of one bidirectional gRPC stream, on an HTTP/2 connection of its own. Lives on the thread of its
// io_context. rpc/client.h adds connecting and reconnecting.
#pragma once

#include <nghttp2/nghttp2.h>

#include <boost/asio/io_context.hpp>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "http/stream.h"
#include "net/alarm.h"
#include "net/scope.h"
#include "rpc/client.h"
#include "rpc/framing.h"

namespace gantry::rpc {

class ClientStream : public std::enable_shared_from_this<ClientStream> {
 public:
  ClientStream(boost::asio::io_context& io, boost::asio::ip::tcp::socket socket, net::Endpoint server,
               ClientConfig config, StreamEvents events);
  ~ClientStream();
  ClientStream(const ClientStream&) = delete;
  ClientStream& operator=(const ClientStream&) = delete;

  void start();
  void send(std::string_view message);
  void cancel();  // closes the connection; no event follows

  // Whether the server closed the connection because keepalive pings came too often.
  bool pinged_too_often() const { return pinged_too_often_; }

 private:
  struct Callbacks;
  using Clock = std::chrono::steady_clock;

  static boost::asio::awaitable<void> read_loop(std::shared_ptr<ClientStream> self);
  bool submit_request();
  void receive(const std::uint8_t* bytes, std::size_t size);
  void deliver_messages();
  Status final_status(std::uint32_t http2_error) const;
  std::string connection_error(const std::string& cause) const;
  void flush();
  void check_deadline();
  void close(const Status& status);
  void close_soon(Status status);

  boost::asio::io_context& io_;
  const net::Endpoint server_;
  const ClientConfig config_;
  const StreamEvents events_;
  http::Stream socket_;
  net::Alarm alarm_;
  nghttp2_session* session_ = nullptr;
  std::int32_t stream_id_ = 0;

  MessageReader reader_;
  std::string unsent_;   // framed messages that nghttp2 has not taken yet
  std::string writing_;  // the socket write in flight

  std::string http_status_, grpc_status_, grpc_message_;
  std::optional<Status> outcome_;  // set inside nghttp2's callbacks, and reported once they have returned
  Clock::time_point deadline_;     // of the handshake, the idle period or the ping
  bool settings_received_ = false;
  bool opened_ = false;
  bool ping_in_flight_ = false;
  bool pinged_too_often_ = false;
  net::Scope scope_{io_};  // cancelled when the stream closes
};

}  // namespace gantry::rpc
