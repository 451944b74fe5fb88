// Forwards one-way requests. Their client cannot retry them, so they wait in its connection to the broker, even if that
// broker is ejected. Runs on the thread of its io_context.
//
// When that buffer is full, the proxy stops reading from a client on the broker's own port. On the shared port, that
// would block the client's other brokers, so further requests are dropped.
#pragma once

#include <boost/asio/io_context.hpp>
#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "net/alarm.h"
#include "net/log_limit.h"
#include "proxy/protocol/active_request.h"
#include "proxy/upstream/upstream_session.h"

namespace gantry::proxy {

class OnewayForwarder {
 public:
  OnewayForwarder(boost::asio::io_context& io, const Clusters& clusters)
      : clusters_(clusters), alarm_(io, [this] { resume_clients(); }) {}

  void forward(const std::string& address, ActiveRequest&& request);

 private:
  struct PausedClient {
    std::weak_ptr<UpstreamSession> session;
    std::string address, broker;
    bool is_on_broker_port = false;
  };

  void pause(const std::string& address, const ActiveRequest& request);
  bool must_wait(const PausedClient& paused, const UpstreamSession& session) const;
  void resume_clients();

  const Clusters& clusters_;
  std::map<std::uint64_t, PausedClient> paused_;  // By the ID of the client's connection.
  net::Alarm alarm_;
  net::LogLimit dropped_log_;
};

}  // namespace gantry::proxy
