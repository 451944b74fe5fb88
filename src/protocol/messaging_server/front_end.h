// Serves RocketMQ's gRPC clients (apache.rocketmq.v2). Each client becomes a remoting::GatewayPeer that issues ordinary
// remoting requests to a backend: the broker's handlers or the proxy's pipeline. Lives on the thread of its io_context.
#pragma once

#include <boost/asio/io_context.hpp>
#include <cstdint>
#include <functional>
#include <memory>

#include "base/error.h"
#include "messaging_server/config.h"
#include "remoting/gateway_peer.h"

namespace gantry::messaging_server {

class Guard;

// Neither function is called after FrontEnd::stop(), or from within a Reply or a call to the peer.
struct Backend {
  // `request.from` is a GatewayPeer. One-way requests can still follow its close.
  std::function<void(remoting::Request&& request)> dispatch;
  std::function<void(std::uint64_t peer_id)> closed;
  std::shared_ptr<Guard> guard{};  // Null: Config::users decides who may call.
};

class FrontEnd {
 public:
  // Listens on `config.listen`. Of `limits`, it applies those on connections, memory and the PROXY protocol. Returns
  // null if there is nothing to listen on, or if the default port is taken.
  static Result<std::unique_ptr<FrontEnd>> start(boost::asio::io_context& io, Config config,
                                                 const remoting::ServerLimits& limits, Backend backend);
  ~FrontEnd();
  FrontEnd(const FrontEnd&) = delete;
  FrontEnd& operator=(const FrontEnd&) = delete;

  net::Endpoint address() const;
  std::size_t connections() const;
  void use_users(decltype(Config::users) users);  // Applies to connected clients too.

  // Sends the clients elsewhere, and calls `done` within 5 s, once their calls have ended. It can be called again.
  void drain(std::function<void()> done);
  void stop();  // Idempotent.

 private:
  class Impl;
  explicit FrontEnd(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace gantry::messaging_server
