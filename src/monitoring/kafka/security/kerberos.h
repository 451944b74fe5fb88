// Gives a keytab and a configuration to the GSSAPI library under librdkafka, which gets and renews the tickets.
#pragma once

#include <string>
#include <string_view>

#include "kafka/config/connection_settings.h"

namespace gantry::kafka {

inline constexpr std::string_view kNoGssapiPlugin =
    "Kerberos needs the GSSAPI plugin of Cyrus SASL. The portable release and the container image cannot load it: use "
    "the Debian package or a build from source, and install libsasl2-modules-gssapi-mit";

struct PrincipalKeys {
  std::string principal;  // with its realm
  std::string keytab;
};

// The entries of one principal, because the library logs in as the first principal of a keytab. A principal without
// "@REALM" matches the first realm that has its name. Pure. Errors: invalid_argument.
Result<PrincipalKeys> select_principal(std::string_view keytab, std::string_view principal);

// The library takes its identity from the environment, so a process has only one. Later calls may bring a new keytab
// or configuration for the same principal; another principal fails with invalid_argument. From any thread.
Result<void> use_kerberos_identity(const ConnectionSettings& settings);

}  // namespace gantry::kafka
