#include "messaging_server/client.h"

#include <utility>

#include "messaging/lite.h"
#include "messaging/strict_limits.h"
#include "net/clock.h"
#include "queueing/topic_names.h"

namespace gantry::messaging_server {
namespace {

// Ignoring a namespace would give its messages to the others, and mapping it would strand the existing backlog.
Outcome<std::string> name_at_brokers(const ClientPeer& peer, const v2::Resource& resource) {
  const Config& config = peer.context().config;
  const std::string& stated = resource.resource_namespace();
  const std::string& name_space = stated.empty() ? peer.identity().name_space : stated;
  if (name_space.empty() || resource.name().empty()) return resource.name();
  if (config.maps_namespaces) return queueing::with_namespace(name_space, resource.name());
  if (config.ignores_namespaces || !config.is_proxy) return resource.name();
  return reject(v2::FORBIDDEN,
                "the client has the namespace {:?}: start the proxy with --grpc-namespaces to give each namespace its "
                "own topics and groups, or with --grpc-namespaces=false to let all share them, as Apache's proxy does",
                name_space.substr(0, 100));
}

}  // namespace

// Clients that each send one message must not all choose the first queue.
Client::Client(const std::shared_ptr<ClientPeer>& its_peer, std::shared_ptr<Leases> its_leases)
    : peer(its_peer),
      metadata(std::make_shared<Metadata>(its_peer)),
      watches(std::make_shared<Watches>(its_peer)),
      leases(std::move(its_leases)),
      registration(its_peer, leases->member_id()),
      turn(its_peer->id()) {
  peer->on_abandoned = [weak_metadata = std::weak_ptr(metadata), weak_leases = std::weak_ptr(leases)] {
    if (const auto waiting = weak_metadata.lock()) waiting->abandon();
    if (const auto waiting = weak_leases.lock()) waiting->stop();
  };
}

Outcome<std::string> Client::topic_name(const v2::Resource& topic) const {
  auto mapped = name_at_brokers(*peer, topic);
  if (!mapped) return mapped;
  std::string name = std::move(*mapped);
  if (peer->context().config.is_strict) {
    if (auto valid = messaging::check_topic_strictly(name); !valid) return std::unexpected(valid.error());
  }
  if (queueing::is_valid_topic(name)) return name;
  return reject(v2::ILLEGAL_TOPIC, "topic {:?}: expected 1 to 127 letters, digits, %, |, - or _", name.substr(0, 140));
}

Outcome<std::string> Client::group_name(const v2::Resource& group) const {
  auto mapped = name_at_brokers(*peer, group);
  if (!mapped) return mapped;
  std::string name = std::move(*mapped);
  if (peer->context().config.is_strict) {
    if (auto valid = messaging::check_group_strictly(name); !valid) return std::unexpected(valid.error());
  }
  if (queueing::is_valid_group(name)) return name;
  return reject(v2::ILLEGAL_CONSUMER_GROUP, "group {:?}: expected 1 to 255 letters, digits, %, |, - or _",
                name.substr(0, 270));
}

Outcome<queueing::Subscription> Client::subscription(const v2::Resource& topic,
                                                     const v2::FilterExpression& filter) const {
  auto name = topic_name(topic);
  if (!name) return std::unexpected(name.error());
  if (const std::size_t bytes_max = wire::HeartbeatLimits{}.expression_bytes_max;
      filter.expression().size() > bytes_max)
    return reject(v2::ILLEGAL_FILTER_EXPRESSION, "a filter expression has at most {} bytes", bytes_max);
  if (filter.type() != v2::SQL) return queueing::subscribe(*name, filter.expression(), 0);
  return queueing::Subscription{.expression_type = std::string(wire::kExpressionSql92),
                                .sub_string = filter.expression(),
                                .topic = std::move(*name)};
}

bool Client::reads_lite_topics(const wire::SubscriptionGroupConfig& group) const {
  return is_lite.value_or(!messaging::lite_parent_of(group).empty());
}

void Client::hear() {
  last_call = Clock::now();
  leases->hear(net::to_ms(last_call));
}

void Client::end_receives() {
  for (const auto& [call, end] : std::exchange(receives, {})) end();
}

void Client::close() {
  end_receives();
  peer->close_when_idle();
}

void respond(rpc::Call& call, const google::protobuf::MessageLite& response) {
  call.send(response.SerializeAsString());
  call.finish({});
}

void respond_with_status(rpc::Call& call, const Outcome<void>& outcome) {
  v2::StatusResponse response;
  if (outcome) {
    messaging::set_ok(*response.mutable_status());
  } else {
    messaging::set_failure(*response.mutable_status(), outcome.error());
  }
  respond(call, response);
}

}  // namespace gantry::messaging_server
