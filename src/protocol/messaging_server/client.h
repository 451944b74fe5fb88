// The state of one gRPC client at one source address. All but its leases can be rebuilt from the client's next calls.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "messaging_server/client_peer.h"
#include "messaging_server/leases.h"
#include "messaging_server/metadata.h"
#include "messaging_server/registration.h"
#include "messaging_server/watches.h"
#include "rpc/call.h"

namespace gantry::messaging_server {

using CallPtr = std::shared_ptr<rpc::Call>;

struct Client {
  Client(const std::shared_ptr<ClientPeer>& its_peer, std::shared_ptr<Leases> its_leases);

  // The names that the brokers use. They fail with ILLEGAL_TOPIC and ILLEGAL_CONSUMER_GROUP.
  Outcome<std::string> topic_name(const v2::Resource& topic) const;
  Outcome<std::string> group_name(const v2::Resource& group) const;
  Outcome<queueing::Subscription> subscription(const v2::Resource& topic, const v2::FilterExpression& filter) const;
  // Its group decides until it has told this replica its type.
  bool reads_lite_topics(const wire::SubscriptionGroupConfig& group) const;

  void hear();          // At every call that is allowed.
  void end_receives();  // With an empty result.
  void close();

  const std::shared_ptr<ClientPeer> peer;
  const std::shared_ptr<Metadata> metadata;
  const std::shared_ptr<Watches> watches;
  const std::shared_ptr<Leases> leases;
  Registration registration;
  std::function<void()> on_termination;

  std::weak_ptr<rpc::Call> telemetry;
  std::uint64_t telemetry_connection = 0;
  std::multiset<std::uint64_t> polls;                          // For each POP in flight, the connection of its receive.
  std::map<const rpc::Call*, std::function<void()>> receives;  // The open ones, and how to end each.
  std::optional<std::int64_t> wait_ms;                         // From its settings.
  std::optional<bool> is_lite;                                 // Empty until one of its calls has told its type.
  std::string lite_group, lite_parent;                         // Of its last lite subscription.
  std::set<std::pair<std::string, std::string>> unordered_readers;  // Groups and FIFO topics: see fifo_groups.h.
  std::uint64_t turn = 0;                                           // For the choice of a queue or a broker.
  std::string failed_broker;                                        // Sends avoid it for a while.
  Clock::time_point failed_until;
  Clock::time_point last_call;
  std::string verified_signature;  // With its date. It changes once a second.
  bool has_settings = false;
  bool has_warned_of_order = false;
};
using ClientPtr = std::shared_ptr<Client>;

// Each sends the call's only response, and ends it.
void respond(rpc::Call& call, const google::protobuf::MessageLite& response);
void respond_with_status(rpc::Call& call, const Outcome<void>& outcome);
inline void respond(rpc::Call& call, const Failure& failure) { respond_with_status(call, std::unexpected(failure)); }

}  // namespace gantry::messaging_server
