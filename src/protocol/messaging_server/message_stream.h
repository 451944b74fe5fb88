// Streams the messages of POP responses to a ReceiveMessage call, as fast as the client reads them.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "messaging_server/client.h"
#include "wire/bodies/subscription_group.h"

namespace gantry::messaging_server {

// A validated ReceiveMessage request.
struct ReceiveRequest {
  v2::Resource topic;  // As the client names it.
  std::string group;
  queueing::Subscription subscription;
  std::string broker;  // The assignment of a push consumer.
  std::int32_t queue_id = messaging::kAnyQueue;
  std::int32_t batch_size = 0;
  std::int64_t invisible_ms = 0;  // Zero until the group's settings are known, for a push consumer.
  std::string attempt_id;
  bool is_push = false;
  bool is_lite = false;
  std::shared_ptr<const wire::SubscriptionGroupConfig> settings;
};

// Ends the call. Messages that cannot be handed over, also because the call has ended, are released.
void stream_messages(const ClientPtr& client, const CallPtr& call, std::shared_ptr<const ReceiveRequest> request,
                     const std::string& broker, std::vector<wire::Command> responses);

// For a POP response that has come too late for its call.
void release_messages(const ClientPtr& client, const ReceiveRequest& request, const std::string& broker,
                      const wire::Command& response);

void respond_without_messages(rpc::Call& call);

}  // namespace gantry::messaging_server
