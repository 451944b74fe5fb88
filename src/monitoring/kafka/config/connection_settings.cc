#include "kafka/config/connection_settings.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <array>

#include "base/letter_case.h"
#include "kafka/config/aws_endpoints.h"
#include "net/endpoint.h"

namespace gantry::kafka {
namespace {

struct SaslName {
  Sasl sasl;
  const char* keda;
  const char* mechanism;
};

constexpr std::array<SaslName, 7> kSaslNames{{
    {Sasl::none, "none", "NONE"},
    {Sasl::plain, "plaintext", "PLAIN"},
    {Sasl::scram_sha256, "scram_sha256", "SCRAM-SHA-256"},
    {Sasl::scram_sha512, "scram_sha512", "SCRAM-SHA-512"},
    {Sasl::oauthbearer, "oauthbearer", "OAUTHBEARER"},
    {Sasl::aws_msk_iam, "aws_msk_iam", "OAUTHBEARER"},
    {Sasl::gssapi, "gssapi", "GSSAPI"},
}};

constexpr std::size_t kBootstrapServersMax = 32;  // librdkafka starts a thread for each
constexpr std::size_t kTopicBytesMax = 249;
constexpr std::size_t kGroupBytesMax = 1'024;

bool is_name_character(char c) {
  return (lower(c) >= 'a' && lower(c) <= 'z') || (c >= '0' && c <= '9') || c == '.' || c == '_' || c == '-';
}

Result<void> check_aws_settings(const ConnectionSettings& settings) {
  const AwsSettings& aws = settings.aws;
  if (!settings.tls) return fail(Errc::invalid_argument, "MSK IAM authentication needs TLS");
  if (!aws.region.empty() && !is_aws_region(aws.region))
    return fail(Errc::invalid_argument, "expected an AWS region such as eu-west-1");
  if (!aws.sts_region.empty() && aws.sts_region != kGlobalStsRegion && !is_aws_region(aws.sts_region))
    return fail(Errc::invalid_argument, "awsStsRegion: expected an AWS region such as eu-west-1");
  if (aws.keys.access_key_id.empty() != aws.keys.secret_access_key.empty())
    return fail(Errc::invalid_argument, "an AWS access key id and its secret access key must be given together");
  return {};
}

}  // namespace

bool is_aws_region(std::string_view name) {
  const std::size_t last_dash = name.rfind('-');
  if (last_dash == std::string_view::npos || last_dash == 0 || last_dash + 1 == name.size() || name.size() > 32)
    return false;
  return std::ranges::all_of(name.substr(0, last_dash), [](char c) { return (c >= 'a' && c <= 'z') || c == '-'; }) &&
         std::ranges::all_of(name.substr(last_dash + 1), [](char c) { return c >= '0' && c <= '9'; });
}

std::optional<Sasl> parse_sasl(std::string_view name) {
  const std::string wanted = lowered(std::string(name));
  for (const SaslName& known : kSaslNames) {
    if (wanted == known.keda || wanted == lowered(known.mechanism)) return known.sasl;
  }
  return std::nullopt;
}

Result<std::vector<std::string>> parse_bootstrap_servers(std::string_view text) {
  const auto endpoints = net::parse_endpoints(text);
  if (!endpoints) return std::unexpected(endpoints.error());
  if (endpoints->size() > kBootstrapServersMax)
    return fail(Errc::invalid_argument, "expected at most {} servers", kBootstrapServersMax);
  std::vector<std::string> servers;
  for (const net::Endpoint& endpoint : *endpoints) {
    const bool is_host = std::ranges::all_of(endpoint.host, [](char c) { return is_name_character(c) || c == ':'; });
    if (!is_host || endpoint.port == 0)
      return fail(Errc::invalid_argument, "expected host:port, without a scheme and with a port from 1 to 65535");
    servers.push_back(net::to_string(endpoint));
  }
  return servers;
}

Result<void> check_topic_name(std::string_view name) {
  if (!name.empty() && name.size() <= kTopicBytesMax && std::ranges::all_of(name, is_name_character)) return {};
  return fail(Errc::invalid_argument, "a Kafka topic name has 1 to {} letters, digits, '.', '_' or '-'",
              kTopicBytesMax);
}

Result<void> check_group_name(std::string_view name) {
  const bool printable = std::ranges::all_of(name, [](unsigned char c) { return c >= ' '; });
  if (!name.empty() && name.size() <= kGroupBytesMax && printable) return {};
  return fail(Errc::invalid_argument, "a Kafka group name has 1 to {} bytes and no control characters", kGroupBytesMax);
}

Result<void> check_settings(const ConnectionSettings& settings) {
  if (settings.certificate_pem.empty() != settings.key_pem.empty())
    return fail(Errc::invalid_argument, "a TLS client certificate and its key must be given together");
  if (settings.sasl == Sasl::none) return {};
  if (settings.sasl == Sasl::aws_msk_iam) return check_aws_settings(settings);
  if (settings.sasl == Sasl::gssapi) {
    if (settings.kerberos.keytab.empty() && !settings.password.empty())
      return fail(Errc::invalid_argument, "Kerberos needs a keytab instead of a password; create one with ktutil");
    if (!settings.kerberos.keytab.empty() && settings.username.empty())
      return fail(Errc::invalid_argument, "Kerberos needs the principal as the username");
    return {};
  }
  if (settings.sasl == Sasl::oauthbearer) {
    if (settings.token_file.empty() == settings.token_endpoint.empty())
      return fail(Errc::invalid_argument, "SASL OAUTHBEARER needs either a token file or a token endpoint");
    if (!settings.token_file.empty()) return {};
  }
  if (settings.username.empty() || settings.password.empty())
    return fail(Errc::invalid_argument, "SASL needs a username and a password");
  return {};
}

Properties connection_properties(const ConnectionSettings& settings) {
  Properties properties;
  const auto set_if_given = [&](const char* name, const std::string& value) {
    if (!value.empty()) properties[name] = value;
  };
  properties["bootstrap.servers"] = fmt::format("{}", fmt::join(settings.bootstrap_servers, ","));
  properties["security.protocol"] =
      fmt::format("{}{}", settings.sasl == Sasl::none ? "" : "sasl_", settings.tls ? "ssl" : "plaintext");
  if (settings.tls) {
    properties["enable.ssl.certificate.verification"] = settings.verify_server ? "true" : "false";
    properties["ssl.endpoint.identification.algorithm"] =
        settings.verify_server && settings.verify_host_name && settings.server_name.empty() ? "https" : "none";
    // librdkafka has no setting for the TLS version. This list applies up to TLS 1.2, and OpenSSL does not offer its
    // one cipher without a pre-shared key, which leaves only the ciphers of TLS 1.3.
    if (settings.tls13_only) properties["ssl.cipher.suites"] = "PSK-AES256-GCM-SHA384";
  }
  if (settings.sasl != Sasl::none)
    properties["sasl.mechanism"] = std::ranges::find(kSaslNames, settings.sasl, &SaslName::sasl)->mechanism;
  if (settings.sasl == Sasl::gssapi) {
    properties["sasl.kerberos.service.name"] = settings.kerberos.service_name;
    // Otherwise librdkafka would run kinit through a shell. The GSSAPI library gets the tickets itself.
    properties["sasl.kerberos.min.time.before.relogin"] = "0";
  } else if (settings.sasl != Sasl::none) {
    set_if_given("sasl.username", settings.username);
    set_if_given("sasl.password", settings.password);
  }
  return properties;
}

}  // namespace gantry::kafka
