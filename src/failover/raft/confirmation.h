// Asks the node at a member's address whether it has opened a connection that arrived here in its name. The source
// address of that connection proves nothing behind NAT or a service mesh, but only the member knows its ticket.
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <functional>
#include <memory>
#include <string>

#include "net/connector.h"
#include "raft/frames.h"

namespace gantry::raft {

// Only connecting has a time limit, so the owner must cancel a request that has no response.
class Confirmation : public std::enable_shared_from_this<Confirmation> {
 public:
  using Done = std::function<void(const Result<void>&)>;

  // `hello` is from this node to the member. `done` is called once unless it is cancelled, and not from within.
  static std::shared_ptr<Confirmation> start(boost::asio::io_context& io, const net::Endpoint& member,
                                             std::chrono::milliseconds connect_timeout, const Hello& hello,
                                             std::string_view ticket, Done done);
  void cancel();

  Confirmation(boost::asio::io_context& io, std::string address, std::string request, Done done);  // Use start().

 private:
  void ask(boost::asio::ip::tcp::socket socket);
  void finish(const Result<void>& result);

  std::string address_;
  std::string request_;
  Done done_;
  std::shared_ptr<net::Connector> connector_;
  boost::asio::ip::tcp::socket socket_;
  char response_ = 0;
};

}  // namespace gantry::raft
