// An HTTP server on a thread of its own, whose handlers ask another thread for what they tell: neither waits for the other.
#pragma once

#include <boost/asio/io_context.hpp>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "http/server.h"
#include "net/endpoint.h"
#include "net/io_thread.h"
#include "net/questions.h"
#include "net/scope.h"

namespace gantry::http {

class ServerThread {
 public:
  // asked: run by the thread that answers the questions, on which everything here is called.
  ServerThread(const char* name, boost::asio::io_context& asked) : thread_(name), questions_(thread_.io(), asked) {}
  ~ServerThread() { stop(); }
  ServerThread(const ServerThread&) = delete;
  ServerThread& operator=(const ServerThread&) = delete;

  // add_routes: called on the new thread, on which the handlers run. Errors: those of Server::start.
  Result<void> start(const net::Endpoint& listen, const std::function<void(Server&)>& add_routes) {
    thread_.start();
    return thread_.call([&]() -> Result<void> {
      server_.emplace(thread_.io(), ServerConfig{.host = listen.host, .port = listen.port});
      add_routes(*server_);
      return server_->start();
    });
  }
  std::string url() {
    return thread_.call([this] { return server_ ? server_->url() : std::string(); });
  }
  void stop() {
    if (scope_.is_cancelled()) return;
    questions_.close();
    thread_.stop();
    if (server_) server_->stop();
    scope_.cancel();
    net::join_cancelled_scopes(thread_.io());
  }

  boost::asio::io_context& io() { return thread_.io(); }
  net::Questions& questions() { return questions_; }
  // For background work on the server's thread. stop() cancels and joins it.
  net::Scope& scope() { return scope_; }

 private:
  net::IoThread thread_;
  std::optional<Server> server_;
  net::Questions questions_;
  net::Scope scope_{thread_.io()};
};

}  // namespace gantry::http
