// Resolves host names with getaddrinfo, so that /etc/hosts, search domains and nsswitch.conf apply. Lookups of
// different names run concurrently, on threads that do not delay the exit. Every lookup queries the system, so a name
// that moves is followed. While DNS is slow or failing, a name resolves to its last known addresses.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/ip/address.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/error.h"

namespace gantry::net {

// Never empty, in the system's order of preference. IPv4 addresses are not mapped into IPv6.
using Addresses = std::vector<boost::asio::ip::address>;

// A getaddrinfo call cannot be cancelled, so it holds its thread until DNS responds or libc gives up. Names therefore
// have separate thread limits, by the duration of their previous lookup. A lookup over its limit waits in a queue.
struct ResolverLimits {
  std::size_t fast_threads_max = 64;
  std::size_t new_threads_max = 128;  // for names without a previous lookup
  std::size_t slow_threads_max = 32;
  std::chrono::milliseconds slow_after{2'000};
  // How long a query may take before its callers get the last known addresses. It then continues in the background.
  std::chrono::milliseconds last_known_after{200};
  std::size_t remembered_names_max = 4'096;  // beyond this, the name that was looked up longest ago counts as new
};

// The threads, and the lookups in flight: one for each name, however many callers wait for it. Thread-safe.
class Resolver;

// Tests pass their own blocking function in place of getaddrinfo.
std::shared_ptr<Resolver> make_resolver(ResolverLimits limits,
                                        std::function<Result<Addresses>(const std::string&)> resolve);
const std::shared_ptr<Resolver>& system_resolver();

// One caller's wait for a name. Use it only on its executor. Destroying it cancels it.
class Lookup {
 public:
  // `host` can also be an IP address, which needs no thread.
  static std::shared_ptr<Lookup> start(const boost::asio::any_io_executor& executor, std::string host,
                                       std::chrono::milliseconds timeout,
                                       const std::shared_ptr<Resolver>& resolver = system_resolver());

  // Completes when result() is final. Ignore the error code that it passes.
  template <class Token>
  auto async_wait(Token&& token) {
    return timer_.async_wait(std::forward<Token>(token));
  }
  // Errors name the host: unavailable if DNS says that it does not exist, timeout if DNS is slow or failing, cancelled,
  // or resource_exhausted for a shortage on this machine.
  Result<Addresses> result() const;
  void cancel();

  // Use start().
  Lookup(const boost::asio::any_io_executor& executor, std::string host, std::chrono::milliseconds timeout);
  ~Lookup();
  Lookup(const Lookup&) = delete;
  Lookup& operator=(const Lookup&) = delete;

 private:
  friend class Resolver;
  void finish(Result<Addresses> result);

  boost::asio::steady_timer timer_;
  const std::string host_;
  const std::chrono::milliseconds timeout_;
  std::shared_ptr<Resolver> resolver_;  // null for an IP address
  std::optional<Result<Addresses>> result_;
  Addresses last_known_;  // as of the start; may be empty
};

// Blocks the calling thread for at most 30 s. For start-up, when there is nothing to serve yet.
Result<Addresses> resolve_blocking(const std::string& host);

}  // namespace gantry::net
