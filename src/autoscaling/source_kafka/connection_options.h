// The options that say where a Kafka cluster is and how to authenticate, under the names of KEDA's Kafka trigger.
#pragma once

#include <string>
#include <vector>

#include "kafka/config/connection_settings.h"
#include "triggers/credentials.h"
#include "triggers/option_reader.h"

namespace gantry::source_kafka {

struct ConnectionOptions {
  kafka::ConnectionSettings settings;  // incomplete when `credentials` is set
  std::string credentials;             // a name from the scaler's configuration
  std::vector<std::string> addresses;  // "host:port" of the bootstrap servers and the token endpoint
};

// Problems are added to `reader`. Only a trusted trigger may name a token file or use the identity of this process.
ConnectionOptions read_connection_options(triggers::OptionReader& reader, bool trusted);

// The complete settings, with the current parameters of the named credentials in place of the trigger's own.
Result<kafka::ConnectionSettings> resolve_connection(const ConnectionOptions& options,
                                                     const triggers::TriggerDefinition& definition,
                                                     const triggers::Credentials& credentials);

}  // namespace gantry::source_kafka
