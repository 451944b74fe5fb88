// Turns PEM texts and key stores into the PEM that librdkafka takes. A PKCS12 store takes milliseconds to decrypt.
#pragma once

#include <string>
#include <string_view>

#include "kafka/config/connection_settings.h"

namespace gantry::kafka {

struct TlsMaterial {
  std::string ca_pem;           // empty: none was given
  std::string certificate_pem;  // the client's certificate first
  std::string key_pem;          // not encrypted
};

// Both fail with invalid_argument. The error for a store that is not supported has the command that converts it.
Result<TlsMaterial> tls_material(const ConnectionSettings& settings);
Result<std::string> trusted_certificates(const KeyStore& truststore);

// Whether a DER certificate is valid for the host name or IP address.
bool certificate_names(std::string_view der, const std::string& name);

}  // namespace gantry::kafka
