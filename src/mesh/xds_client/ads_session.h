// The client side of the aggregated discovery service (ADS) as a state machine: subscriptions, versions, nonces, ACKs
// and NACKs. Serialized responses go in, and serialized requests come out. The state outlives any one stream.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/error.h"
#include "xds/resources.h"

namespace gantry::xds_client {

enum class Protocol { delta, state_of_the_world };
std::string_view to_string(Protocol protocol);  // "delta" or "sotw"

// How this client identifies itself to the control plane.
struct Node {
  std::string id;
  std::string cluster;
};

// A subscribed resource.
struct Resource {
  using Value = std::variant<std::monostate, xds::RouteConfiguration, xds::Cluster, xds::LoadAssignment>;
  Value value;           // the last valid one
  std::string version;   // of `value`
  std::string error;     // why the latest update was rejected; empty if it was not
  bool removed = false;  // the server reported that it does not exist

  bool has_value() const { return !std::holds_alternative<std::monostate>(value); }
  bool is_awaited() const { return !has_value() && !removed && error.empty(); }
};

// The effect of one response.
struct Update {
  xds::Type type = xds::Type::route;
  std::vector<std::string> names;  // the subscribed resources that it delivered or removed, valid or not
  std::string nack;                // the reason sent to the server; empty for an ACK
  bool is_unchanged = false;       // it only answers a probe
};

class AdsSession {
 public:
  using Resources = std::map<std::string, Resource, std::less<>>;

  explicit AdsSession(Node node) : node_(std::move(node)) {}

  // Returns the resource, which stays valid until it is unsubscribed. Subscribing twice has no effect.
  const Resource& subscribe(xds::Type type, const std::string& name);
  void unsubscribe(xds::Type type, const std::string& name);
  // Repeats a subscription. A delta server then sends the resource again.
  void request_again(xds::Type type, const std::string& name);
  // Renews the subscriptions that have had no response. A state-of-the-world server ignores requests with an old nonce,
  // so it can miss that a resource was dropped and requested again.
  void resubscribe_awaited();
  // Requests the broker list again, which `gantry xds` always answers. An HTTP/2 proxy in between can answer pings for
  // a server that is dead, but not this. The first requests of a stream to `gantry xds` are a probe too.
  void probe();
  // Until the next response, new streams claim no versions. Any server then responds, which shows what kind it is.
  void request_everything() { claims_versions_ = false; }
  const Resources& resources(xds::Type type) const { return types_[static_cast<std::size_t>(type)].resources; }

  void stream_opened(Protocol protocol);
  void stream_closed() { protocol_.reset(); }
  std::optional<Protocol> protocol() const { return protocol_; }  // empty without a stream
  // Whether the server is known to respond for resources that do not exist. The protocol also allows silence.
  bool server_reports_missing() const { return server_reports_missing_; }

  // Applies the valid resources of a response, even if others cause a NACK. Fails if the response is malformed or of
  // an unknown type.
  Result<Update> receive(std::string_view response);
  // The requests to send now, in order. Call it after each receive(), so that every response is acknowledged.
  std::vector<std::string> take_requests();

 private:
  using Names = std::set<std::string, std::less<>>;
  // What the server has yet to be told about one type on the current stream.
  struct StreamState {
    Names to_subscribe, to_unsubscribe;
    std::string nonce;
    std::string accepted_version;  // state of the world only
    std::string nack;
    bool ack_due = false;
    bool started = false;  // a request has been sent
  };
  struct TypeState {
    Resources resources;
    StreamState stream;
  };
  struct Response;

  TypeState& state_of(xds::Type type) { return types_[static_cast<std::size_t>(type)]; }
  bool is_probed(std::string_view name) const { return server_reports_missing_ && name == xds::kAllBrokersCluster; }
  Update apply(xds::Type type, const Response& response);
  std::string encode_request(xds::Type type, const Names& subscribe, const Names& unsubscribe);

  Node node_;
  std::array<TypeState, xds::kTypes.size()> types_;
  std::optional<Protocol> protocol_;
  bool server_reports_missing_ = false;
  bool claims_versions_ = true;
};

}  // namespace gantry::xds_client
