#include "xds_client/ads_session.h"

#include <utility>

#include "base/utf8.h"
#include "xds/codec.h"
#include "xds_discovery.pb.h"

namespace gantry::xds_client {

namespace {

constexpr std::size_t kNackBytesMax = 4'096;  // further reasons are left out
constexpr int kGrpcInvalidArgument = 3;

template <class T>
Result<Resource::Value> as_value(Result<T> decoded) {
  if (!decoded) return std::unexpected(decoded.error());
  return Resource::Value(std::move(*decoded));
}

Result<Resource::Value> decode(xds::Type type, const std::string& name, const xds::pb::Any& any) {
  if (any.type_url() != xds::type_url(type))
    return fail(Errc::invalid_argument, "{} {}: expected type {}", xds::to_string(type), name, xds::type_url(type));
  if (type == xds::Type::route) return as_value(xds::decode_route_configuration(any.value()));
  if (type == xds::Type::cluster) return as_value(xds::decode_cluster(any.value()));
  return as_value(xds::decode_load_assignment(any.value()));
}

void add_nack_reason(Update& update, std::string_view reason) {
  if (update.nack.size() >= kNackBytesMax) return;
  if (!update.nack.empty()) update.nack += "; ";
  update.nack += as_utf8(reason.substr(0, kNackBytesMax));
}

// Adds the fields that both kinds of request share.
template <class Request>
std::string finish_request(Request& request, xds::Type type, const Node& node, const std::string& nack) {
  request.set_type_url(std::string(xds::type_url(type)));
  request.mutable_node()->set_id(as_utf8(node.id));
  request.mutable_node()->set_cluster(as_utf8(node.cluster));
  request.mutable_node()->set_user_agent_name("gantry");
  if (!nack.empty()) {
    request.mutable_error_detail()->set_code(kGrpcInvalidArgument);
    request.mutable_error_detail()->set_message(nack);
  }
  return request.SerializeAsString();
}

}  // namespace

// A response of either protocol, in the delta form.
struct AdsSession::Response {
  xds::pb::DeltaDiscoveryResponse message;

  bool parse(Protocol protocol, std::string_view bytes) {
    if (protocol == Protocol::delta) return message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
    xds::pb::DiscoveryResponse whole;
    if (!whole.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return false;
    message.set_type_url(whole.type_url());
    message.set_nonce(whole.nonce());
    message.set_system_version_info(whole.version_info());
    *message.mutable_control_plane() = whole.control_plane();
    for (xds::pb::Any& any : *whole.mutable_resources()) {
      xds::pb::Resource& resource = *message.add_resources();
      resource.set_name(xds::resource_name(any.value()));
      resource.set_version(whole.version_info());
      *resource.mutable_resource() = std::move(any);
    }
    return true;
  }

  // Marks the resources that were received earlier and are now left out as removed. A resource that was never
  // received may have been requested after the server wrote this response.
  void remove_omitted(const Resources& subscribed) {
    std::set<std::string_view> listed;
    for (const xds::pb::Resource& resource : message.resources()) listed.insert(resource.name());
    for (const auto& [name, resource] : subscribed) {
      if (resource.has_value() && !listed.contains(name)) message.add_removed_resources(name);
    }
  }
};

std::string_view to_string(Protocol protocol) { return protocol == Protocol::delta ? "delta" : "sotw"; }

const Resource& AdsSession::subscribe(xds::Type type, const std::string& name) {
  const auto [entry, is_new] = state_of(type).resources.try_emplace(name);
  if (is_new) request_again(type, name);
  return entry->second;
}

void AdsSession::request_again(xds::Type type, const std::string& name) {
  state_of(type).stream.to_subscribe.insert(name);
}

void AdsSession::unsubscribe(xds::Type type, const std::string& name) {
  auto& [resources, stream] = state_of(type);
  if (resources.erase(name) == 0) return;
  stream.to_subscribe.erase(name);
  if (protocol_ && stream.started) stream.to_unsubscribe.insert(name);
}

void AdsSession::resubscribe_awaited() {
  if (protocol_ != Protocol::state_of_the_world) return;
  for (auto& [resources, stream] : types_) {
    for (const auto& [name, resource] : resources) {
      if (resource.is_awaited() && stream.to_subscribe.insert(name).second) stream.to_unsubscribe.insert(name);
    }
  }
}

void AdsSession::probe() {
  const std::string name(xds::kAllBrokersCluster);
  const bool is_delta = protocol_ == Protocol::delta;
  // In state of the world, a response with one cluster must repeat all of them.
  const bool uses_endpoints = !is_delta && resources(xds::Type::endpoints).contains(name);
  auto& [subscribed, stream] = state_of(uses_endpoints ? xds::Type::endpoints : xds::Type::cluster);
  if (!subscribed.contains(name)) return;
  stream.to_subscribe.insert(name);
  if (!is_delta && stream.started) stream.to_unsubscribe.insert(name);
}

void AdsSession::stream_opened(Protocol protocol) {
  protocol_ = protocol;
  for (auto& [resources, stream] : types_) {
    stream = {};
    for (const auto& [name, resource] : resources) stream.to_subscribe.insert(name);
  }
}

Result<Update> AdsSession::receive(std::string_view bytes) {
  Response response;
  if (!protocol_ || !response.parse(*protocol_, bytes)) return fail(Errc::corrupt, "the response is malformed");
  const auto type = xds::type_of(response.message.type_url());
  if (!type || !state_of(*type).stream.started) return fail(Errc::corrupt, "the response's type was not requested");
  server_reports_missing_ = response.message.control_plane().identifier() == xds::kControlPlaneIdentifier;
  claims_versions_ = true;

  auto& [resources, stream] = state_of(*type);
  // In state of the world, only cluster responses are complete lists.
  if (protocol_ == Protocol::state_of_the_world && type == xds::Type::cluster) response.remove_omitted(resources);
  Update update = apply(*type, response);
  stream.ack_due = true;
  stream.nonce = response.message.nonce();
  stream.nack = update.nack;
  if (update.nack.empty()) stream.accepted_version = response.message.system_version_info();
  return update;
}

Update AdsSession::apply(xds::Type type, const Response& response) {
  Resources& resources = state_of(type).resources;
  Update update{.type = type};
  for (const xds::pb::Resource& received : response.message.resources()) {
    if (received.name().empty()) add_nack_reason(update, "a resource has no readable name");
    const auto entry = resources.find(received.name());
    if (entry == resources.end()) continue;
    Resource& resource = entry->second;
    if (is_probed(entry->first) && resource.has_value() && resource.error.empty() &&
        resource.version == received.version()) {
      update.is_unchanged = response.message.resources_size() == 1 && response.message.removed_resources().empty();
      continue;
    }
    if (!received.has_resource()) {
      if (resource.has_value()) continue;  // a TTL heartbeat
      resource = {.removed = true};
    } else if (auto value = decode(type, entry->first, received.resource())) {
      resource = {.value = std::move(*value), .version = received.version()};
    } else {
      resource.error = value.error().message;
      resource.removed = false;
      add_nack_reason(update, resource.error);
    }
    update.names.push_back(entry->first);
  }
  for (const std::string& name : response.message.removed_resources()) {
    const auto entry = resources.find(name);
    if (entry == resources.end()) continue;
    entry->second = {.removed = true};
    update.names.push_back(name);
  }
  return update;
}

// The first request of a type always names a resource, because an empty one would subscribe to all of them.
std::vector<std::string> AdsSession::take_requests() {
  std::vector<std::string> requests;
  if (!protocol_) return requests;
  for (const xds::Type type : xds::kTypes) {
    StreamState& stream = state_of(type).stream;
    // Removals get their own request, so that the server resends a resource that was dropped and is needed again.
    if (!stream.to_unsubscribe.empty())
      requests.push_back(encode_request(type, {}, std::exchange(stream.to_unsubscribe, {})));
    if (!stream.to_subscribe.empty() || stream.ack_due)
      requests.push_back(encode_request(type, std::exchange(stream.to_subscribe, {}), {}));
  }
  return requests;
}

std::string AdsSession::encode_request(xds::Type type, const Names& subscribe, const Names& unsubscribe) {
  auto& [resources, stream] = state_of(type);
  const bool is_first = !std::exchange(stream.started, true);
  const bool acknowledges = std::exchange(stream.ack_due, false);
  const std::string nack = std::exchange(stream.nack, {});

  if (protocol_ == Protocol::state_of_the_world) {
    xds::pb::DiscoveryRequest request;
    request.set_version_info(stream.accepted_version);
    request.set_response_nonce(stream.nonce);
    for (const auto& [name, resource] : resources) {
      if (!unsubscribe.contains(name)) request.add_resource_names(name);
    }
    return finish_request(request, type, node_, nack);
  }

  xds::pb::DeltaDiscoveryRequest request;
  if (acknowledges) request.set_response_nonce(stream.nonce);
  for (const std::string& name : unsubscribe) request.add_resource_names_unsubscribe(name);
  for (const std::string& name : subscribe) {
    request.add_resource_names_subscribe(name);
    const Resource& resource = resources.at(name);
    if (!is_first || !resource.has_value()) continue;
    auto& entry = *request.add_initial_resource_versions();
    entry.set_key(name);
    // After a NACK the resource must be sent again even if it was rolled back, to clear the error.
    const bool needs_response = !claims_versions_ || (type == xds::Type::cluster && is_probed(name));
    if (resource.error.empty() && !needs_response) entry.set_value(resource.version);
  }
  return finish_request(request, type, node_, nack);
}

}  // namespace gantry::xds_client
