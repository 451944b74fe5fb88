// How to reach a Kafka cluster and authenticate to it. Pure.
#pragma once

#include <compare>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"

namespace gantry::kafka {

// aws_msk_iam is OAUTHBEARER with a token that is signed with AWS credentials.
enum class Sasl { none, plain, scram_sha256, scram_sha512, oauthbearer, aws_msk_iam, gssapi };

// The content of a truststore or keystore, as PEM, PKCS12 or JKS.
struct KeyStore {
  std::string name;  // for errors
  std::string bytes;
  std::string password;

  auto operator<=>(const KeyStore&) const = default;
};

struct AwsKeys {
  std::string access_key_id;
  std::string secret_access_key;
  std::string session_token;

  auto operator<=>(const AwsKeys&) const = default;
};

struct AwsSettings {
  std::string region;  // empty: from the brokers' host names, or the environment
  AwsKeys keys;        // empty: the identity of this process
  std::string role_arn;
  std::string external_id;
  std::string session_name;
  std::string sts_region;  // empty: `region`

  auto operator<=>(const AwsSettings&) const = default;
};

struct KerberosSettings {
  std::string keytab;  // its content; empty: the ticket cache of this process
  std::string realm;   // empty: that of `username`, or else of the keytab
  std::string config;  // the text of krb5.conf; empty: the system's
  std::string service_name = "kafka";

  auto operator<=>(const KerberosSettings&) const = default;
};

struct ConnectionSettings {
  std::vector<std::string> bootstrap_servers;  // "host:port"

  bool tls = false;
  bool verify_server = true;
  bool verify_host_name = true;
  std::string server_name;  // that every broker's certificate must list; empty: the broker's own name
  bool tls13_only = false;
  std::string ca_directory;     // in OpenSSL's hashed layout; used without `ca_pem` and a truststore
  std::string ca_pem;           // empty, and no truststore: the system's CA certificates
  bool with_system_ca = false;  // trust those in addition to `ca_pem`, as KEDA does
  std::string certificate_pem;
  std::string key_pem;
  std::string key_password;
  KeyStore truststore;  // used when `ca_pem` is empty
  KeyStore keystore;    // used when `certificate_pem` is empty

  Sasl sasl = Sasl::none;
  std::string username;  // with a token endpoint: the OAuth client id; with Kerberos: the principal
  std::string password;  // with a token endpoint: the OAuth client secret
  std::string token_file;
  std::string token_endpoint;
  bool checks_token_endpoint = false;  // A ScaledObject has named it; see net/destinations.h.
  KeyStore token_endpoint_ca;          // empty: the system's CA certificates
  std::vector<std::string> scopes;
  std::string audience;
  std::map<std::string, std::string> oauth_extensions;
  AwsSettings aws;
  KerberosSettings kerberos;

  bool uses_token() const { return sasl == Sasl::oauthbearer || sasl == Sasl::aws_msk_iam; }
  auto operator<=>(const ConnectionSettings&) const = default;
};

// Accepts KEDA's names (plaintext, scram_sha256) and Kafka's (PLAIN, SCRAM-SHA-256).
std::optional<Sasl> parse_sasl(std::string_view name);
inline constexpr std::string_view kSaslMechanisms =
    "PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER, AWS_MSK_IAM or GSSAPI";

// Whether the name has the form of an AWS region. It becomes part of the host name that receives credentials.
bool is_aws_region(std::string_view name);

// Parses "host:port,host:port". Errors: invalid_argument.
Result<std::vector<std::string>> parse_bootstrap_servers(std::string_view text);

// These fail with invalid_argument for a name that no broker accepts.
Result<void> check_topic_name(std::string_view name);
Result<void> check_group_name(std::string_view name);

// Fails with invalid_argument when a setting lacks another that it needs.
Result<void> check_settings(const ConnectionSettings& settings);

// librdkafka's configuration properties, except for certificates and keys; see tls_material.h.
using Properties = std::map<std::string, std::string>;
Properties connection_properties(const ConnectionSettings& settings);

}  // namespace gantry::kafka
