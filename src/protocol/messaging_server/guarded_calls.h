// Presents calls to the backend's Guard. Every method needs an overload of resources_of(), so none goes unchecked.
// Rule: org.apache.rocketmq.auth.authorization.builder.DefaultAuthorizationContextBuilder.
#pragma once

#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "messaging_server/client.h"
#include "messaging_server/guard.h"

namespace gantry::messaging_server {

// Points into its request.
struct CallResources {
  std::int32_t code = 0;  // See GuardedCall.
  std::vector<std::pair<Use::Kind, const v2::Resource*>> resources;

  std::string_view topic() const;  // The first one, or empty.
};

CallResources resources_of(const v2::QueryRouteRequest& request);
CallResources resources_of(const v2::QueryAssignmentRequest& request);
CallResources resources_of(const v2::HeartbeatRequest& request);
CallResources resources_of(const v2::NotifyClientTerminationRequest& request);
CallResources resources_of(const v2::TelemetryCommand& command);
CallResources resources_of(const v2::SendMessageRequest& request);
CallResources resources_of(const v2::EndTransactionRequest& request);
CallResources resources_of(const v2::RecallMessageRequest& request);
CallResources resources_of(const v2::ReceiveMessageRequest& request);
CallResources resources_of(const v2::SyncLiteSubscriptionRequest& request);
CallResources resources_of(const v2::AckMessageRequest& request);
CallResources resources_of(const v2::ChangeInvisibleDurationRequest& request);
CallResources resources_of(const v2::ForwardMessageToDeadLetterQueueRequest& request);

class GuardedCalls {
 public:
  explicit GuardedCalls(Guard& guard) : guard_(guard) {}

  std::string_view user_of(const rpc::Call& call) const;  // Unverified.
  Outcome<void> authenticate(const rpc::Call& call, const GuardedCall& facts);
  Outcome<void> authorize(Client& client, const GuardedCall& facts, const CallResources& named);
  void on_connection_closed(std::uint64_t connection) { verified_.erase(connection); }

 private:
  struct Signature {
    std::string authorization, date, secret;
  };
  bool is_signed_with(const rpc::Call& call, const std::string& secret);

  Guard& guard_;
  std::unordered_map<std::uint64_t, Signature> verified_;  // The last of each connection. It changes once a second.
};

}  // namespace gantry::messaging_server
