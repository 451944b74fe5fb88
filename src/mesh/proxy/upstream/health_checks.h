// Looks a few times a second which brokers give no answers, and asks them something cheap. Lives on the thread of its io_context.
#pragma once

#include <boost/asio/io_context.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <set>
#include <string>

#include "net/log_limit.h"
#include "net/scope.h"
#include "proxy/upstream/endpoints.h"
#include "remoting/client.h"

namespace gantry::proxy {

class HealthChecks {
 public:
  // on_gone: a broker has stopped to answer; what waits for it should hear that now. on_back: it answers again. on_hanging: it answers, but stores nothing: so should who sends.
  using Told = std::function<void(const std::string& address)>;
  // Returns the oldest connection that a client has to the address, or null.
  using FindConnection = std::function<std::shared_ptr<remoting::Peer>(const std::string& address)>;
  // The checks end when `scope` is cancelled.
  HealthChecks(boost::asio::io_context& io, net::Scope& scope, Endpoints& endpoints, remoting::Client& client,
               Told on_gone, Told on_back, Told on_hanging, FindConnection find_connection);

  // Probes a suspect broker now, and ejects it if its connections are accepted and then closed. Whatever the result,
  // it is then no longer suspect, and `on_back` is called.
  void verify(const std::string& address);

  void start();

 private:
  static constexpr std::chrono::milliseconds kEvery{250};
  enum class Verdict { responds, refuses, closes, silent, unknown };
  void look();
  void send_probe(const std::string& address, std::function<void(Verdict)> done);
  boost::asio::awaitable<void> resolve_and_probe(std::string address, std::function<void(Verdict)> done);
  void probe_new_connection(const std::string& address, std::function<void(Verdict)> done);
  // `otherwise` is the verdict if no client has a connection, or that does not respond.
  void probe_older_connection(const std::string& address, Verdict otherwise, std::function<void(Verdict)> done);
  void probed(const std::string& address, bool answered);

  boost::asio::io_context& io_;
  net::Scope& scope_;
  Endpoints& endpoints_;
  remoting::Client& client_;
  Told on_gone_, on_back_, on_hanging_;
  FindConnection find_connection_;
  std::set<std::string> verifying_;
  net::LogLimit hanging_log_;
  net::LogLimit dns_log_{std::chrono::seconds(30)};
};

}  // namespace gantry::proxy
