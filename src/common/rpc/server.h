// A gRPC server on our own loop: HTTP/2 by nghttp2, messages as bytes (who serves them parses them). Every call, public or
// to a handler, is made on the one thread that runs the io_context. Why not gRPC's C++ library: docs/development/adr/0004.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/error.h"
#include "net/subnet.h"
#include "net/watched_tls.h"
#include "rpc/budget.h"
#include "rpc/call.h"

namespace gantry::rpc {

struct ServerLimits {
  std::size_t connections_max = 1'024;  // further ones are closed at once
  // Streams included; further ones end with RESOURCE_EXHAUSTED. KEDA keeps one connection for all ScaledObjects of an
  // address, with two streams for each external-push trigger. A caller is told what is the most of one connection.
  BudgetLimits calls{50'000, 20'000, 32};
  std::size_t message_bytes_max = 256 * 1024;
  // Of requests that are not whole yet; a call whose bytes find no room ends with RESOURCE_EXHAUSTED. Messages that exceed
  // the stream's window get half as much again, and wait until it has room for them. Meanwhile their window counts here.
  BudgetLimits unfinished_bytes{16 << 20, 4 << 20, 8 << 10};
  // Of answers that the caller does not take; a call whose answer finds no room is reset.
  BudgetLimits unsent_bytes{16 << 20, 4 << 20, 8 << 10};
  std::size_t header_bytes_max = 16 * 1024;             // of one call
  std::chrono::milliseconds handshake_timeout{10'000};  // TLS and the first frame
  // From the beginning of a call, or of a further message, until the message is there: else DEADLINE_EXCEEDED. From the
  // end of a call until its caller has taken the answer: else it is reset. Looked at once a second.
  std::chrono::milliseconds caller_timeout{10'000};
  std::chrono::milliseconds ping_after{30'000};    // nothing heard of a caller for so long: it is asked
  std::chrono::milliseconds ping_timeout{10'000};  // and then closed
  std::uint32_t stream_window_bytes = 65'535;      // what a caller may send on a stream before it is read
};

struct ServerConfig {
  std::string host = "127.0.0.1";
  std::uint16_t port = 0;                // 0: any
  std::shared_ptr<net::WatchedTls> tls;  // empty: plain HTTP/2
  ServerLimits limits;
  // If set, replaces `tls`: plain and TLS connections are told apart by their first byte. Called for each TLS
  // connection, which is closed if the result is null.
  std::function<std::shared_ptr<net::TlsContext>()> optional_tls{};
  // Load balancers that may start a connection with a PROXY protocol header.
  std::vector<net::Subnet> proxy_protocol_from{};
  // If positive, a drain first announces itself, and still serves the calls that begin within this time. That is for
  // clients that do not retry a call which crosses the GOAWAY (RFC 9113 6.8).
  std::chrono::milliseconds drain_notice{0};
  // If set, rpc/call_counts.h counts a call whose gRPC status is OK under the status of its last response.
  ResponseStatus response_status = nullptr;
};

struct MethodOptions {
  std::optional<std::size_t> message_bytes_max{};  // replaces that of ServerLimits
  bool keep_metadata = false;                      // it then counts towards ServerLimits::unfinished_bytes
  bool finishes_itself = false;                    // a drain waits for this stream instead of ending it
};

// One message in, one out. An error becomes its status.
using Unary = std::function<boost::asio::awaitable<Result<std::string>>(std::string request)>;
// A unary handler that sees its call. The coroutine is cancelled if the client cancels, disconnects or times out.
using CancellableUnary =
    std::function<boost::asio::awaitable<Result<std::string>>(std::shared_ptr<const Call> call, std::string request)>;
// One message in, any number out: the handler keeps the call.
using ServerStream = std::function<void(std::shared_ptr<Call> call, std::string request)>;
// Messages both ways: the handler sets the call's callbacks.
using BothWays = std::function<void(std::shared_ptr<Call> call)>;

class Server {
 public:
  Server(boost::asio::io_context& io, ServerConfig config);
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  // method: "/package.Service/Method". Register before start().
  void unary(std::string method, Unary handler, MethodOptions options = {});
  void cancellable_unary(std::string method, CancellableUnary handler, MethodOptions options = {});
  void server_stream(std::string method, ServerStream handler, MethodOptions options = {});
  void both_ways(std::string method, BothWays handler, MethodOptions options = {});

  // Called with Peer::connection when a connection has closed and its calls are gone. Not called after stop().
  void on_closed(std::function<void(std::uint64_t connection)> callback);

  Result<void> start();  // binds and accepts; a port in use is named in the error
  std::uint16_t port() const;
  std::size_t connections() const;
  std::size_t calls() const;

  // Callers are told to go elsewhere (GOAWAY), streams end with OK, unary calls that are under way are answered; then
  // connections are closed and `done` runs, at the latest after `bound`.
  void drain(std::chrono::milliseconds bound, std::function<void()> done);
  void stop();  // closes everything at once; idempotent

 private:
  class Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace gantry::rpc
