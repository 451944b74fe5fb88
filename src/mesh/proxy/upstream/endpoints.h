// The brokers' addresses, and what all clients together have under way there. Lives on the proxy's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "proxy/config/sections.h"
#include "routing/endpoint_health.h"
#include "routing/storing_health.h"

namespace gantry::proxy {

std::string no_answers(std::string_view address);  // what clients are told of such a broker

class Endpoints;

class Endpoint {
 public:
  // What a request costs while it is under way.
  struct Load {
    std::size_t bytes = 0;
    bool waits = false;   // for messages: it may be under way for long, and there are many
    bool stores = false;  // a message
  };
  enum class Outcome {
    answered,
    unanswered,
    abandoned
  };  // abandoned: it says nothing of the broker: the client has gone, or we had no means to ask
  // Errors: unavailable (it gives no answers), resource_exhausted (a limit). Each begin that succeeds has its end.
  // of_client: requests that the client has under way here.
  Result<void> begin(const Load& load, std::size_t of_client = 0);
  Result<void> may_be_asked();  // as begin, of its health alone
  void end(const Load& load, Outcome outcome);

  const std::string& address() const { return address_; }
  void connected();  // by another client
  // Since when there have been connections without a break: it has not been restarted since. nullopt: there is none.
  std::optional<std::int64_t> up_since_ms() const {
    return connections == 0 ? std::nullopt : std::optional(connected_ms_);
  }

  std::uint64_t requests = 0, failures = 0, refused = 0;  // failures: without an answer
  std::uint64_t rejected_sends = 0;
  std::optional<std::int64_t> responded_ms;  // by the steady clock
  std::size_t connections = 0, active = 0, active_bytes = 0, waiting = 0;
  routing::EndpointHealth health;
  bool refuses_connections = false;  // when it was probed last: it has stopped, and does not only hang
  // It has closed a connection. A proxy in between would still accept new ones, so sends first wait for a probe.
  bool is_suspect = false;
  routing::StoringHealth storing;

 private:
  friend class Endpoints;
  Endpoint(std::string address, Endpoints& all) : address_(std::move(address)), all_(all) {}
  std::string address_;
  Endpoints& all_;
  std::int64_t connected_ms_ = 0;  // the first, when there was none
};

class Endpoints {
 public:
  explicit Endpoints(EndpointLimits limits) : limits_(limits) {}

  std::vector<std::string> in_doubt(std::int64_t now_ms) const;  // addresses of those that want a probe
  std::vector<std::string> hanging(std::int64_t now_ms);         // of those whose messages should be given up now
  // Valid while it has connections or requests.
  Endpoint& at(std::string_view address);
  const std::map<std::string, Endpoint, std::less<>>& all() const { return all_; }
  bool gives_no_answers(std::string_view address, bool to_messages, std::int64_t now_ms) const;  // as far as is known
  std::size_t under_way() const { return under_way_; }  // without those that wait for messages
  std::uint64_t ended() const { return ended_; }        // of these, since the start

 private:
  friend class Endpoint;
  static constexpr std::size_t kRememberedMax = 1'000;

  EndpointLimits limits_;
  std::size_t under_way_ = 0;
  std::uint64_t ended_ = 0;
  std::map<std::string, Endpoint, std::less<>> all_;
};

}  // namespace gantry::proxy
