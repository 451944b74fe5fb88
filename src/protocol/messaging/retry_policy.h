// Rewrites a consumer's retry policy into a form that its client library obeys.
#pragma once

#include <string_view>

#include "messaging/status.h"

namespace gantry::messaging {

// The Node client sends this as its x-mq-language.
inline constexpr std::string_view kNodeLanguage = "HTTP";

// `language` and `version` are the client's x-mq-language and x-mq-client-version. The number of attempts never changes.
void adapt_retry_policy(v2::RetryPolicy& policy, std::string_view language, std::string_view version);

}  // namespace gantry::messaging
