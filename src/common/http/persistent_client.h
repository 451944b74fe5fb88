// Sends requests to one server over a connection that stays open, because a TLS handshake costs several milliseconds
// of CPU time. It shares its implementation with get(), in client.cc.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <memory>
#include <string>

#include "http/client.h"

namespace gantry::http {

class PersistentClient {
 public:
  // `method` is that of the requests that have a body.
  explicit PersistentClient(std::string method = "POST") : method_(std::move(method)) {}

  // As http::get(), one request at a time. The request must be safe to repeat: if the server has closed the connection,
  // it is sent again on a new one. A new `options.tls` also opens a new connection.
  boost::asio::awaitable<Result<GetResult>> request(std::string url, GetOptions options);

  void close();  // A request in flight ends with an error.

 private:
  struct Connection;
  std::string method_;
  std::shared_ptr<Connection> connection_;
};

}  // namespace gantry::http
