// The permissions that each request needs. They include all that Apache's proxy requires. A gRPC call is checked by the
// rule of the remoting request that corresponds to it.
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

// The needs of the remoting request `code` with these names, for a call that is not a remoting request. Either name may
// be empty. `code` is that of a route lookup, a send or a POP.
std::vector<Need> needs_of_call(std::int32_t code, std::string_view topic, std::string_view group);

// What consuming `topic` in `group` needs.
std::vector<Need> needs_to_consume(std::string_view topic, std::string_view group);

// A retry topic counts as its group, and a lite queue as its parent topic. System topics and retry topics hold messages
// of other topics, so no wildcard lets a client consume them, except the retry topic of its own `group`.
Need need_of_topic(std::string_view topic, Actions actions, std::string_view group = {});

// Like need_of_topic(), but a POP retry topic of `group` counts as the topic that its messages came from.
Need need_of_origin(std::string_view topic, Actions actions, std::string_view group);

// Whether it acknowledges or delays a message in a POP retry topic of its own group.
bool settles_retried_message(const wire::Command& request);

// The header field with the topic of a send. Empty for other requests.
constexpr std::string_view topic_field_of_send(std::int32_t code) {
  namespace request = wire::request_code;
  if (code == request::kSendMessageV2 || code == request::kSendBatchMessage) return "b";
  return code == request::kSendMessage ? "topic" : "";
}

}  // namespace gantry::authorization
