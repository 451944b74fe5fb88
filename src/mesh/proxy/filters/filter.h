// The filter interface. Each client connection has its own filter instances, and all run on the proxy's thread.
// Requests pass the filters in the order of filters/registry.cc. Responses and broker requests pass them in reverse.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "proxy/protocol/active_request.h"

namespace gantry::proxy {

class FilterChain;

enum class FilterStatus {
  next,  // Pass the request on.
  stop,  // The filter has responded, or has taken the request to respond or resume later.
};

// Whether a stopping proxy may move the client. The highest value of a connection's filters applies.
enum class HandOver {
  not_needed,  // The filter keeps nothing for this client.
  ready,       // It has finished, and serves nothing more. The client should move now.
  waiting,     // Moving the client now would repeat messages.
};

// A filter's handle to the rest of the pipeline. Copies are cheap, and stay usable after the client has disconnected.
class FilterContext {
 public:
  using OnResponse = std::move_only_function<void(wire::Command&&)>;

  FilterContext(std::shared_ptr<FilterChain> chain, std::size_t position)
      : chain_(std::move(chain)), position_(position) {}

  // The client's connection, for its address and for sending it requests.
  const std::shared_ptr<remoting::Peer>& client() const;
  bool is_gateway() const;  // Whether it is a gRPC client.
  bool is_open() const;     // False once the filters were released.
  // Runs `step` on every request that leaves the chain, even after the client has disconnected.
  void set_last_step(std::function<void(ActiveRequest&)> step) const;
  // Takes a request out of the pipeline and counts it in the metrics. Respond through its `reply`, or resume() it.
  ActiveRequest take(ActiveRequest& request) const;
  // Passes a taken request to the next filter.
  void resume(ActiveRequest&& request) const;
  // Sends the filter's own request through the later filters and the router. It uses the client's broker connection,
  // or a shared one after the client has disconnected. Without `broker`, the router chooses as it does for clients.
  // `on_response` runs exactly once, possibly before call() returns or after the filter was destroyed. Transport
  // failures arrive as error responses; SYSTEM_ERROR means that the broker may have executed the request.
  // Use Via::shared for a broker that the client may not be using here: its own connection would register it there.
  enum class Via { client, shared };
  void call(wire::Command request, std::optional<std::string> broker, OnResponse on_response,
            Via via = Via::client) const;
  // The same for a coroutine. A response that takes longer than `timeout` counts as SYSTEM_ERROR.
  boost::asio::awaitable<wire::Command> call(wire::Command request, std::string broker,
                                             std::chrono::milliseconds timeout, Via via = Via::client) const;

 private:
  std::shared_ptr<FilterChain> chain_;
  std::size_t position_;
};

class Filter {
 public:
  virtual ~Filter() = default;

  // May change the request. Runs for every message, so check the request code first.
  virtual FilterStatus on_request(ActiveRequest& /*request*/) { return FilterStatus::next; }
  // A request from a broker to the client. `broker` is its name, or empty if discovery no longer knows it.
  virtual FilterStatus on_broker_request(remoting::Request& /*request*/, std::string_view /*broker*/) {
    return FilterStatus::next;
  }
  // The proxy is stopping. From the first call on, the filter starts no work that ties the client to this proxy.
  virtual HandOver hand_over() { return HandOver::not_needed; }
  // The client has disconnected and its long polls are being closed. The chain releases the filter afterwards, so
  // callbacks must hold a shared or weak pointer to it.
  virtual void on_close() {}
};

// Creates a filter for a new connection, or returns null if it needs none. State shared between connections lives in the
// factory's captures.
using FilterFactory = std::function<std::shared_ptr<Filter>(FilterContext context)>;

// Calls `rewrite(wire::Command&)` on the response, whatever its code. This can happen after Filter::on_close().
template <class Rewrite>
void on_response(remoting::Request& request, Rewrite rewrite) {
  request.reply = remoting::Reply(request.command, [reply = std::move(request.reply),
                                                    rewrite = std::move(rewrite)](wire::Command&& response) mutable {
    rewrite(response);
    reply.send(std::move(response));
  });
}

}  // namespace gantry::proxy
