#include "cli/kafka_connection.h"

#include <cstdlib>

#include "base/text_encoding.h"
#include "cli/values.h"
#include "kafka/config/client_properties.h"
#include "kafka/security/tls_material.h"
#include "net/text_file.h"

namespace gantry::cli {
namespace {

Result<kafka::ConnectionSettings> command_config_settings(const std::string& path) {
  if (path.empty()) return kafka::ConnectionSettings();
  auto properties = kafka::read_client_properties(path);
  if (!properties) return std::unexpected(properties.error());
  kafka::log_ignored_properties(path, *properties);
  return std::move(properties->settings);
}

void apply_plain_options(const KafkaOptions& options, kafka::ConnectionSettings& settings) {
  const kafka::ConnectionSettings& given = options.settings;
  for (const auto& [option, setting] : {std::pair(&given.username, &settings.username),
                                        {&given.password, &settings.password},
                                        {&given.token_file, &settings.token_file},
                                        {&given.token_endpoint, &settings.token_endpoint},
                                        {&given.server_name, &settings.server_name},
                                        {&given.aws.region, &settings.aws.region},
                                        {&given.aws.role_arn, &settings.aws.role_arn},
                                        {&given.kerberos.realm, &settings.kerberos.realm},
                                        {&options.kerberos_service_name, &settings.kerberos.service_name}}) {
    if (!option->empty()) *setting = *option;
  }
  if (!given.scopes.empty()) settings.scopes = given.scopes;
  for (const auto& [variable, setting] : {std::pair("GANTRY_KAFKA_PASSWORD", &settings.password),
                                          {"GANTRY_KAFKA_KEY_PASSWORD", &settings.key_password}}) {
    const char* value = std::getenv(variable);
    if (value == nullptr || !setting->empty()) continue;
    *setting = value;
    setting->erase(setting->find_last_not_of("\r\n") + 1);
  }
}

Result<void> read_option_files(const KafkaOptions& options, const ConnectionOptions& connection,
                               kafka::ConnectionSettings& settings) {
  if (!options.oauth_ca_file.empty()) settings.token_endpoint_ca = {options.oauth_ca_file, "", ""};
  std::vector<std::pair<std::string, std::string*>> files{{options.password_file, &settings.password},
                                                          {options.key_password_file, &settings.key_password},
                                                          {options.oauth_ca_file, &settings.token_endpoint_ca.bytes},
                                                          {options.kerberos_config_file, &settings.kerberos.config},
                                                          {options.keytab_file, &settings.kerberos.keytab}};
  if (connection.tls) {
    files.emplace_back(connection.ca_file, &settings.ca_pem);
    files.emplace_back(connection.certificate_file, &settings.certificate_pem);
    files.emplace_back(connection.key_file, &settings.key_pem);
  }
  for (const auto& [path, content] : files) {
    if (path.empty()) continue;
    const auto text = net::read_text_file(path);
    if (!text) return std::unexpected(text.error());
    const std::string decoded = decode_text(*text);
    *content = content == &settings.kerberos.keytab ? *text : decoded.substr(0, decoded.find_last_not_of("\r\n") + 1);
    if (content->empty()) return fail(Errc::invalid_argument, "{} is empty", path);
    const bool is_pem =
        content == &settings.ca_pem || content == &settings.certificate_pem || content == &settings.key_pem;
    if (is_pem && !content->contains("-----BEGIN "))
      return fail(Errc::invalid_argument,
                  "{}: expected PEM; name a PKCS12 or JKS store in the file of --command-config", path);
  }
  return {};
}

}  // namespace

CLI::Option* selects_kafka(CLI::Option* option, const KafkaOptions& options) {
  // The selector must be set before CLI11 checks needs() and excludes(). Newer versions check those first by default.
#if CLI11_VERSION_MAJOR > 2 || CLI11_VERSION_MINOR >= 6
  option->callback_priority(CLI::CallbackPriority::PreRequirementsCheck);
#endif
  return option->each([selector = options.selector](const std::string&) {
    if (selector->count() == 0) selector->add_result(std::string());
  });
}

void add_kafka_options(CLI::App& command, KafkaOptions& options) {
  options.selector = command.add_option("--bootstrap-server", options.bootstrap_servers,
                                        "Kafka brokers, host:port,host:port; selects Kafka instead of RocketMQ");
  options.selector->group("Kafka")->excludes("--namesrv", "--access-key", "--secret-key");
  kafka::ConnectionSettings& settings = options.settings;
  const auto for_kafka = [&](CLI::Option* option) { option->group("Kafka")->needs(options.selector); };
  selects_kafka(add_file(command, "--command-config", options.command_config,
                         "client.properties, as for Kafka's own tools; selects Kafka"),
                options)
      ->group("Kafka");
  for_kafka(command.add_option("--sasl", options.sasl, fmt::format("SASL mechanism: {}", kafka::kSaslMechanisms)));
  for_kafka(
      command.add_option("--username", settings.username, "SASL user name, OAuth client id or Kerberos principal"));
  for_kafka(add_file(command, "--password-file", options.password_file,
                     "file with the SASL password or OAuth client secret (default: env GANTRY_KAFKA_PASSWORD)"));
  for_kafka(add_file(command, "--oauth-token-file", settings.token_file, "file with the OAUTHBEARER token"));
  for_kafka(command.add_option("--oauth-token-endpoint", settings.token_endpoint,
                               "URL that issues tokens for client credentials"));
  for_kafka(command.add_option("--oauth-scope", settings.scopes, "scope to request; may be repeated"));
  for_kafka(add_file(command, "--oauth-ca", options.oauth_ca_file, "CA certificate of the token endpoint (PEM)"));
  for_kafka(add_file(command, "--tls-key-password-file", options.key_password_file,
                     "file with the password of --tls-key (default: env GANTRY_KAFKA_KEY_PASSWORD)"));
  for_kafka(command.add_option("--aws-region", settings.aws.region,
                               "region of the MSK cluster (default: from the broker's name, or env AWS_REGION)"));
  for_kafka(command.add_option("--aws-role-arn", settings.aws.role_arn, "IAM role to assume"));
  for_kafka(add_file(command, "--keytab", options.keytab_file, "Kerberos keytab (default: the ticket cache)"));
  for_kafka(add_file(command, "--kerberos-config", options.kerberos_config_file, "krb5.conf (default: the system's)"));
  for_kafka(command.add_option("--kerberos-service-name", options.kerberos_service_name,
                               "the brokers' service name (default: kafka)"));
}

Result<kafka::ConnectionSettings> kafka_settings(const KafkaOptions& options, const ConnectionOptions& connection) {
  auto from_file = command_config_settings(options.command_config);
  if (!from_file) return from_file;
  kafka::ConnectionSettings settings = std::move(*from_file);
  if (!options.bootstrap_servers.empty() || options.command_config.empty()) {
    const auto servers = kafka::parse_bootstrap_servers(options.bootstrap_servers);
    if (!servers) return std::unexpected(in_context("--bootstrap-server", servers.error()));
    settings.bootstrap_servers = *servers;
  } else if (settings.bootstrap_servers.empty()) {
    return fail(Errc::invalid_argument, "{} has no bootstrap.servers; add --bootstrap-server", options.command_config);
  }

  const auto sasl = options.sasl.empty() ? settings.sasl : kafka::parse_sasl(options.sasl);
  if (!sasl) return fail(Errc::invalid_argument, "--sasl: expected {}", kafka::kSaslMechanisms);
  settings.sasl = *sasl;
  const kafka::ConnectionSettings& given = options.settings;
  const bool has_credentials = !given.username.empty() || !given.token_file.empty() || !given.aws.role_arn.empty() ||
                               !options.keytab_file.empty();
  if (sasl == kafka::Sasl::none && has_credentials)
    return fail(Errc::invalid_argument, "credentials need --sasl to name the mechanism");
  settings.tls |= connection.tls;
  settings.verify_server = !connection.insecure;
  apply_plain_options(options, settings);
  if (const auto read = read_option_files(options, connection, settings); !read) return std::unexpected(read.error());
  if (const auto checked = kafka::check_settings(settings); !checked) {
    if (options.command_config.empty()) return std::unexpected(checked.error());
    return fail(Errc::invalid_argument, "{}: {}; check sasl.jaas.config and the other security settings",
                options.command_config, checked.error().message);
  }
  // A server would otherwise start with a store that it can never use.
  if (const auto material = kafka::tls_material(settings); !material) return std::unexpected(material.error());
  return settings;
}

Result<kafka::LagQuery> kafka_query(const std::string& group, const std::string& topic) {
  if (const auto valid = kafka::check_group_name(group); !valid)
    return std::unexpected(in_context("--group", valid.error()));
  kafka::LagQuery query{group};
  if (topic.empty()) return query;
  if (const auto valid = kafka::check_topic_name(topic); !valid)
    return std::unexpected(in_context("--topic", valid.error()));
  query.topics = {topic};
  return query;
}

}  // namespace gantry::cli
