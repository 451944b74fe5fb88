// The options of a Prometheus trigger, parsed into the request that it sends. Pure.
#pragma once

#include <chrono>
#include <compare>
#include <optional>
#include <string>

#include "triggers/definition.h"

namespace gantry::source_prometheus {

inline constexpr const char* kValueMetric = "value";

struct TlsOptions {
  std::string ca, certificate, key;  // PEM texts
  bool verify = true;

  auto operator<=>(const TlsOptions&) const = default;
};

struct Options {
  std::string address;  // "host:port"
  std::string query;
  std::string url;                // of the instant query, with all parameters
  triggers::Parameters headers;   // names in lower case; includes authentication
  std::optional<TlsOptions> tls;  // set for https
  std::optional<std::chrono::milliseconds> timeout;
  double threshold = 1;
  double activation_threshold = 0;
  bool ignore_null_values = true;
  bool holds_after_activity = false;   // An empty result that follows an active value is unknown, not 0.
  bool bounds_partial_values = false;  // KEDA's own trigger takes a partial response for the whole.
  std::string credentials;             // the name of credentials that still have to be applied; empty: none
};

triggers::Parsed<Options> parse_options(const triggers::TriggerDefinition& definition);

// The definition with the parameters of its named credentials in place of their name.
triggers::TriggerDefinition with_credentials(triggers::TriggerDefinition definition, triggers::Parameters parameters);

}  // namespace gantry::source_prometheus
