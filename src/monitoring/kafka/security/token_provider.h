// Supplies the token for SASL OAUTHBEARER: from a file, by OAuth's client credentials grant, or signed for Amazon MSK.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "kafka/config/connection_settings.h"
#include "kafka/model/cluster_state.h"

namespace gantry::kafka {

struct IssuedToken {
  std::string value;
  std::chrono::seconds lifetime{};
};

// The time from `now` to the `exp` claim of a JWT, which may be negative. Empty for other tokens.
std::optional<std::chrono::seconds> jwt_lifetime(std::string_view token, std::chrono::system_clock::time_point now);

// Parses the body of a token endpoint's response (RFC 6749, section 5.1). An error repeats nothing of the body.
Result<IssuedToken> parse_token_response(std::string_view body, std::chrono::system_clock::time_point now);

class TokenProvider {
 public:
  // A token counts as expired this long before its end, which leaves time to close the connections that use it.
  static constexpr std::chrono::milliseconds kExpiryMargin{1'000};

  // Reads the file on every call, so a rotated token is used at once. Other tokens are renewed after half of their
  // lifetime, which blocks for up to `timeout`. Never returns an expired token. Errors: unauthenticated.
  Result<std::string> current(const ConnectionSettings& settings, std::chrono::milliseconds timeout);

 private:
  Result<IssuedToken> request_token(const ConnectionSettings& settings, std::chrono::milliseconds timeout);

  bool secret_in_body_ = false;  // how the endpoint last accepted the client secret
  Result<std::string> token_;
  Clock::time_point renew_at_{};
  Clock::time_point expires_at_{};
};

}  // namespace gantry::kafka
