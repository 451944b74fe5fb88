// Makes a librdkafka client trust CA certificates that all clients share in memory.
//
// librdkafka takes them only as text, which it parses for each client, and it does not expose its TLS context. OpenSSL
// does report each new context, so the certificates are added to the one that rd_kafka_new() creates.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "kafka/config/connection_settings.h"
#include "net/shared_certificates.h"

namespace gantry::kafka {

using TrustedBundles = std::vector<std::shared_ptr<const net::SharedCertificates>>;

// Selects `ca_pem`, which may be empty, and the system's certificates as the settings say. It sets the properties that
// keep librdkafka from loading any others. Errors: invalid_argument.
Result<TrustedBundles> select_trust(const ConnectionSettings& settings, const std::string& ca_pem,
                                    Properties& properties);

// The first TLS context that `create` makes on this thread trusts the bundles.
void with_trust(const TrustedBundles& bundles, const std::function<void()>& create);

}  // namespace gantry::kafka
