// The proxy: clients find brokers and name servers behind one address. It hands their requests to the broker that each is for, over
// connections that belong to the client alone (upstream/upstream_session.h), and the brokers' requests back.
#pragma once

#include <boost/asio/io_context.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "base/error.h"
#include "proxy/config/config.h"

namespace gantry::proxy {

class Proxy {
 public:
  // Listens. `io` is run by one thread, on which everything here is called; it must outlive the proxy. That no name server answers
  // yet is no error: clients hear of it. Errors name the setting or the port.
  static Result<std::unique_ptr<Proxy>> start(boost::asio::io_context& io, Config config);
  // Stops, and runs `io` until all work that refers to the proxy has ended. So no handler of `io` may destroy it.
  ~Proxy();
  Proxy(const Proxy&) = delete;
  Proxy& operator=(const Proxy&) = delete;

  // Called if the first brokers need --acl, which the proxy lacks, or share a name. The process should exit with the error.
  void on_unsafe_start(std::function<void(const Error&)> callback);

  std::uint16_t port() const;
  std::string admin_url() const;  // "http://127.0.0.1:9901/"; empty: there is none
  // Takes no new clients, and lets those that are here go, as proxy/downstream/draining.h says. `done` is called, maybe at once, when none is left or it takes too
  // long. others_go_on: while Config::keep_places says so.
  void drain(std::function<void()> done, bool others_go_on);
  // Closes every connection; idempotent.
  void stop();
  // How long its thread may pause before it looks for more to do. Zero: not at all.
  std::chrono::microseconds pause();

 private:
  class Impl;
  explicit Proxy(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace gantry::proxy
