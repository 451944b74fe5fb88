// A gRPC client that keeps one bidirectional stream open. When the stream ends, the client waits for a jittered
// backoff and connects to the next server. Messages are bytes. Lives on the thread of its io_context.
#pragma once

#include <boost/asio/io_context.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <random>
#include <string>
#include <string_view>
#include <vector>

#include "net/alarm.h"
#include "net/connector.h"
#include "net/endpoint.h"
#include "net/watched_tls.h"
#include "rpc/status.h"

namespace gantry::rpc {

struct ClientConfig {
  std::vector<net::Endpoint> servers;                // at least one; tried in turn, starting with the first
  std::string method;                                // "/package.Service/Method"
  std::shared_ptr<net::WatchedTls> tls;              // null: plaintext
  std::chrono::milliseconds connect_timeout{5'000};  // for TCP, and again for the TLS and HTTP/2 handshakes
  // Silence after which the client pings. It doubles whenever a server objects with "too_many_pings".
  std::chrono::milliseconds keepalive_interval{10'000};
  std::chrono::milliseconds keepalive_timeout{5'000};
  std::chrono::milliseconds backoff_min{100};
  std::chrono::milliseconds backoff_max{3'000};
  // Exceeding either limit ends the stream.
  std::size_t message_bytes_max = 16 << 20;
  std::size_t unsent_bytes_max = 16 << 20;
};

// No event is raised from inside a call to the client.
struct StreamEvents {
  std::function<void()> on_open;  // the HTTP/2 handshake is complete, and messages can be sent
  std::function<void(std::string_view message)> on_message;
  std::function<void(const Status& status)> on_close;  // also for an attempt that never opened
};

// The wait after `failures` earlier consecutive failures. `jitter`, from 0 to 1, selects 50 % to 100 % of it.
std::chrono::milliseconds reconnect_delay(const ClientConfig& config, unsigned failures, double jitter);

class ClientStream;

class Client {
 public:
  Client(boost::asio::io_context& io, ClientConfig config, StreamEvents events);
  ~Client() { stop(); }

  void start() { connect(); }
  void stop();  // final; no event follows

  void send(std::string_view message);                                         // dropped unless a stream is open
  void set_method(std::string method) { config_.method = std::move(method); }  // applies to the next stream
  // Call from on_close to try the same server again after the shortest delay, for example with another method.
  void retry_same_server() { retry_same_server_ = true; }
  // Ends the open stream as if it had failed with `status`. Unlike the other calls, it raises on_close.
  void abandon(const Status& status);
  const net::Endpoint& server() const { return config_.servers[server_index_]; }

 private:
  void connect();
  void open_stream(boost::asio::ip::tcp::socket socket);
  void schedule_reconnect(const Status& status);

  boost::asio::io_context& io_;
  ClientConfig config_;
  const StreamEvents events_;
  net::Alarm reconnect_;
  std::shared_ptr<net::Connector> connector_;
  std::shared_ptr<ClientStream> stream_;
  std::chrono::steady_clock::time_point attempt_started_;
  std::size_t server_index_ = 0;
  unsigned failures_ = 0;
  bool retry_same_server_ = false;
  std::minstd_rand random_{std::random_device{}()};
};

}  // namespace gantry::rpc
