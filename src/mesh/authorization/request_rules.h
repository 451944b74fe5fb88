// The permissions that each remoting request needs. They include all that Apache's proxy requires.
// Rule: org.apache.rocketmq.auth.authorization.builder.DefaultAuthorizationContextBuilder.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "authorization/policy.h"
#include "base/error.h"
#include "wire/codes.h"
#include "wire/command.h"

namespace gantry::authorization {

struct RequestNeeds {
  std::vector<Need> needs;
  // Set if the names are in the body. Brokers match a body's keys loosely, and could find other names in it. Forward
  // this one instead, which holds only what was checked.
  std::optional<std::string> body;
};

// Fails with permission_denied for a code without a rule, and for a request whose names cannot be read.
Result<RequestNeeds> needs_of(const wire::Command& request);

// A retry topic counts as its group. With `popping_group`, a POP retry topic of that group counts as its origin.
Need need_of_topic(std::string_view topic, Actions actions, std::string_view popping_group = {});

// Whether it acknowledges or delays a message in a POP retry topic of its own group.
bool settles_retried_message(const wire::Command& request);

// The header field with the topic of a send. Empty for other requests.
constexpr std::string_view topic_field_of_send(std::int32_t code) {
  namespace request = wire::request_code;
  if (code == request::kSendMessageV2 || code == request::kSendBatchMessage) return "b";
  return code == request::kSendMessage ? "topic" : "";
}

}  // namespace gantry::authorization
