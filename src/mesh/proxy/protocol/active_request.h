// A request on its way through the pipeline: downstream, filters, router, upstream.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "proxy/protocol/request_table.h"
#include "remoting/server.h"

namespace gantry::proxy {

class UpstreamSession;

// Each stage either responds through `reply` or moves the request to a later stage.
struct ActiveRequest : remoting::Request {
  // The client's broker connections. Never null, but closed once the client has disconnected.
  std::shared_ptr<UpstreamSession> session;
  // The broker named by the request, or else by the port that it arrived on.
  std::optional<std::string> broker;
  // The router can move a send to another broker. If a filter sets this, the router stores that broker's name here.
  std::shared_ptr<std::string> chosen_broker;
  // The brokers that do not have the client's user. The router avoids them. Null if there are none.
  std::shared_ptr<const std::set<std::string, std::less<>>> barred_brokers;
  std::int64_t received_us = 0;    // On net::steady_now_us().
  bool is_on_broker_port = false;  // Arrived on a port dedicated to one broker.
  bool is_recorded = false;        // Already counted in the metrics and the access log.
  bool is_internal = false;        // Issued by a filter, not by the client.
  bool is_shared = false;          // Sent over the proxy's own connection, which does not register the client.
  bool is_copied = false;          // The proxy keeps its body until the response, so that stays counted as memory.

  const RequestKind& kind() const { return kind_of(command.code); }
  // The topic in the header, or empty. Valid until the header changes.
  std::string_view topic() const { return command.fields.get(kind().topic_field); }
  bool is_barred_from(std::string_view name) const { return barred_brokers && barred_brokers->contains(name); }
  std::string_view broker_name() const { return broker ? std::string_view(*broker) : std::string_view(); }
};

}  // namespace gantry::proxy
