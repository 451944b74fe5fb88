// One gRPC call as its handler sees it. Lives on the thread of its server; handlers may keep it after the caller has gone,
// then what they send is dropped.
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "rpc/framing.h"
#include "rpc/metadata.h"
#include "rpc/status.h"

namespace gantry::rpc {

class Connection;

// For protocols that report errors inside their responses: the name of a response's status, with static storage. Empty
// if the response has none.
using ResponseStatus = std::string_view (*)(std::string_view response);

struct Peer {
  std::string address;      // "host:port"
  std::string common_name;  // of the verified client certificate; empty without one
  std::uint64_t connection = 0;  // unique in its server; see Server::on_closed()
  boost::asio::ip::tcp::endpoint remote{}, local{};
  bool is_secure = false;  // it speaks TLS
  std::string workload{};  // the SPIFFE ID in its PROXY protocol header; empty without one
};

class Call : public std::enable_shared_from_this<Call> {
 public:
  static constexpr std::size_t kUnsentBytesMax = 64 * 1024;  // see is_writable()

  Call(std::weak_ptr<Connection> connection, std::int32_t stream, std::size_t message_bytes_max)
      : connection_(std::move(connection)), stream_(stream), reader_(message_bytes_max) {}

  // To the caller, in order. Nothing happens once the call has ended.
  void send(std::string_view message);
  void finish(Status status);
  bool is_open() const { return !finished_ && !gone_; }

  // Backpressure. A writable call takes one more message of any size that ServerLimits::unsent_bytes allows. Sending to
  // a call that is not writable resets it, so wait for on_writable.
  bool is_writable() const { return is_open() && unsent_.size() - sent_ < kUnsentBytesMax; }
  // While paused, on_message and on_ended are not called, and HTTP/2 flow control stops the client's stream.
  void pause_reading() { paused_ = true; }
  void resume_reading();
  // Call it from on_message. If that message exceeds the stream's window, it keeps its room in LargeMessages until the
  // call ends, so that later large messages wait at their clients.
  void keep_room() { keeps_room_ = true; }

  const Peer& peer() const { return *peer_; }
  const Metadata& metadata() const { return metadata_; }  // empty without MethodOptions::keep_metadata
  void drop_metadata() { Metadata().swap(metadata_); }    // frees its memory
  // From the client's grpc-timeout. Within a second after it, the call ends with DEADLINE_EXCEEDED.
  std::optional<std::chrono::steady_clock::time_point> deadline() const { return deadline_; }

  // What comes from the caller. on_ended: no more messages will come. on_gone: the call is over, however it ended: by
  // finish(), by the caller, by a fault, with the connection; called once, and nothing else after it.
  std::function<void(std::string message)> on_message;
  std::function<void()> on_ended;
  std::function<void()> on_gone;
  std::function<void()> on_writable;  // the call was not writable, and is again

 private:
  friend class Connection;

  std::weak_ptr<Connection> connection_;
  std::int32_t stream_;
  MessageReader reader_;
  std::shared_ptr<const Peer> peer_;
  Metadata metadata_;
  std::optional<std::chrono::steady_clock::time_point> deadline_;
  std::string unsent_;    // framed messages
  std::size_t sent_ = 0;  // of them
  Status status_;
  ResponseStatus response_status_ = nullptr;
  std::string_view last_response_status_;
  bool answered_ = false;  // the response's headers were submitted
  bool finished_ = false;
  bool gone_ = false;
  bool paused_ = false;
  bool keeps_room_ = false;
  bool long_lived_ = false;  // a stream: ended with OK when the server drains
};

}  // namespace gantry::rpc
