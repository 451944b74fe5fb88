// Turns a SendMessage call into a remoting request, and the broker's response into the call's.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "messaging/status.h"
#include "messaging/topic_route.h"

namespace gantry::messaging {

// The validated messages of one call. They go to one queue in one request.
struct Publication {
  std::string topic;  // As the brokers name it. It is also the producer group.
  v2::MessageType type = v2::NORMAL;
  std::string message_group;
  std::string lite_topic;
  bool has_empty_body = false;
  std::vector<std::string> message_ids;
  std::int64_t born_ms = 0;
  std::string properties;  // Encoded.
  std::string body;        // Of several messages: the encoded batch.
};

// `request` has at least one message. Its bodies are moved out.
Outcome<Publication> publication_of(v2::SendMessageRequest& request, std::string topic, std::size_t body_bytes_max,
                                    std::int64_t now_ms);

// Moves the body and the properties out of `publication`.
wire::Command take_send_request(Publication& publication, const QueueChoice& queue);

Outcome<v2::SendMessageResponse> send_response(const Publication& publication, const std::string& broker,
                                               const wire::Command& response);

}  // namespace gantry::messaging
