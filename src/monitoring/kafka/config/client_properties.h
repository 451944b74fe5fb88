// Reads the client.properties that Kafka's own tools take with --command-config.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "kafka/config/connection_settings.h"

namespace gantry::kafka {

struct ClientProperties {
  ConnectionSettings settings;       // not yet checked with check_settings, because options may complete them
  std::vector<std::string> ignored;  // the names of the settings that have no effect
};

// Returns the content of a store or keytab that the properties name.
using ReadNamedFile = std::function<Result<std::string>(const std::string& path)>;

// `file` names the text in errors. A security setting that is unknown or cannot be honoured fails with
// invalid_argument. No error contains a secret.
Result<ClientProperties> parse_client_properties(std::string_view text, std::string_view file,
                                                 const ReadNamedFile& read);

// Reads a store, keytab or properties file of at most 1 MiB.
Result<std::string> read_client_file(const std::string& path);

// A relative path in the file is looked up in the working directory, as Kafka does, and then beside the file.
Result<ClientProperties> read_client_properties(const std::string& path);

// Logs the ignored settings, once for each file and list. From any thread.
void log_ignored_properties(std::string_view file, const ClientProperties& properties);

}  // namespace gantry::kafka
