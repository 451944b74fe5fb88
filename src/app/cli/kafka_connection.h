// The options that point `lag`, `doctor` and `exporter` at a Kafka cluster instead of RocketMQ.
#pragma once

#include <CLI/App.hpp>
#include <string>

#include "cli/connection.h"
#include "kafka/reader/lag_reader.h"

namespace gantry::cli {

struct KafkaOptions {
  CLI::Option* selector = nullptr;  // --bootstrap-server
  std::string bootstrap_servers;
  std::string command_config;
  std::string sasl;
  std::string password_file;
  std::string key_password_file;
  std::string oauth_ca_file;
  std::string keytab_file;
  std::string kerberos_config_file;
  std::string kerberos_service_name;
  kafka::ConnectionSettings settings;  // the options that need no conversion

  bool selected() const { return selector->count() > 0; }
};

// Call after add_connection_options, whose --tls options also apply to Kafka.
void add_kafka_options(CLI::App& command, KafkaOptions& options);

// Makes `option`, which must be declared after --bootstrap-server, select Kafka as that does.
CLI::Option* selects_kafka(CLI::Option* option, const KafkaOptions& options);

// Reads the files that the options name. The options override --command-config. Errors: invalid_argument.
Result<kafka::ConnectionSettings> kafka_settings(const KafkaOptions& options, const ConnectionOptions& connection);

// The query for --group and --topic, which may be empty. Errors: invalid_argument.
Result<kafka::LagQuery> kafka_query(const std::string& group, const std::string& topic);

}  // namespace gantry::cli
