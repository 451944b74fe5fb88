#include "scaler/events/redaction.h"

#include <algorithm>
#include <array>

#include "base/trim.h"

namespace gantry::scaler {
namespace {

// Parameters of named credentials that only select a mode.
constexpr std::array<std::string_view, 4> kModeParameters = {"sasl", "tls", "unsafeSsl", "authModes"};

}  // namespace

triggers::Parameters secrets_of(const triggers::Parameters& metadata, const triggers::Credentials& credentials) {
  triggers::Parameters secrets;
  for (const auto& [option, value] : metadata) {
    if (option.ends_with("FromEnv") || option == "customHeaders" || option == "queryParameters")
      secrets[option] = value;
    if (option != "credentials" && option != "credentialsFromEnv") continue;
    const std::string name(trimmed(value));
    if (const auto keys = credentials.find(name, {})) {
      secrets["credentials.accessKey"] = keys->access_key;
      secrets["credentials.secretKey"] = keys->secret_key;
    }
    for (const auto& [key, parameter] : credentials.parameters(name, {}).value_or(triggers::Parameters())) {
      if (std::ranges::find(kModeParameters, key) == kModeParameters.end()) secrets["credentials." + key] = parameter;
    }
  }
  return secrets;
}

}  // namespace gantry::scaler
