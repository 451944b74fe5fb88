#include "source_kafka/connection_options.h"

#include <filesystem>

#include "http/url.h"
#include "kafka/config/client_properties.h"
#include "net/endpoint.h"

namespace gantry::source_kafka {
namespace {

std::optional<std::string> address_of_url(std::string_view url) {
  const auto parsed = http::parse_url(url);
  if (!parsed || parsed->host_header.contains('#')) return std::nullopt;
  return net::to_string(parsed->at);
}

// Each of the readers leaves a setting as it is unless its option is given.
void replace_if_given(std::string& setting, std::optional<std::string> option) {
  if (option) setting = std::move(*option);
}

void read_tls_options(triggers::OptionReader& reader, kafka::ConnectionSettings& settings) {
  if (const auto tls = reader.choice("tls", {"enable", "disable"})) settings.tls = tls == "enable";
  if (const auto unsafe = reader.boolean("unsafeSsl")) settings.verify_server = !*unsafe;
  if (auto ca = reader.text("ca")) {
    settings.ca_pem = std::move(*ca);
    settings.with_system_ca = true;
  }
  replace_if_given(settings.certificate_pem, reader.text("cert"));
  replace_if_given(settings.key_pem, reader.secret("key"));
  replace_if_given(settings.key_password, reader.secret("keyPassword"));
}

void read_oauth_options(triggers::OptionReader& reader, kafka::ConnectionSettings& settings) {
  replace_if_given(settings.token_file, reader.text("oauthTokenFile"));
  replace_if_given(settings.token_endpoint, reader.text("oauthTokenEndpointUri"));
  if (auto ca = reader.text("oauthTokenEndpointCa"))
    settings.token_endpoint_ca = {"oauthTokenEndpointCa", std::move(*ca), ""};
  if (auto scopes = reader.list("scopes"); !scopes.empty()) settings.scopes = std::move(scopes);
  if (auto pairs = reader.pairs("oauthExtensions"); !pairs.empty()) settings.oauth_extensions = std::move(pairs);
}

void read_aws_options(triggers::OptionReader& reader, kafka::AwsSettings& aws) {
  replace_if_given(aws.region, reader.text("awsRegion"));
  replace_if_given(aws.keys.access_key_id, reader.text("awsAccessKeyId"));
  replace_if_given(aws.keys.access_key_id, reader.text("awsAccessKeyID"));
  replace_if_given(aws.keys.secret_access_key, reader.secret("awsSecretAccessKey"));
  replace_if_given(aws.keys.session_token, reader.secret("awsSessionToken"));
  replace_if_given(aws.role_arn, reader.text("awsRoleArn"));
  replace_if_given(aws.external_id, reader.text("awsExternalID"));
  reader.choice("identityOwner", {"pod", "operator"});  // The identity follows from whether keys are given.
}

void read_kerberos_options(triggers::OptionReader& reader, kafka::KerberosSettings& kerberos) {
  replace_if_given(kerberos.keytab, reader.binary_secret("keytab"));
  replace_if_given(kerberos.realm, reader.text("realm"));
  replace_if_given(kerberos.config, reader.text("kerberosConfig"));
  replace_if_given(kerberos.service_name, reader.text("kerberosServiceName"));
  reader.boolean("kerberosDisableFAST");  // It works around a limit of KEDA's Kerberos library.
}

void read_security_options(triggers::OptionReader& reader, kafka::ConnectionSettings& settings) {
  read_tls_options(reader, settings);
  if (const auto name = reader.text("sasl")) {
    const auto sasl = kafka::parse_sasl(*name);
    if (!sasl)
      reader.expected("sasl", "none, plaintext, scram_sha256, scram_sha512, oauthbearer, aws_msk_iam or gssapi");
    settings.sasl = sasl.value_or(kafka::Sasl::none);
  }
  const bool signs_tokens = reader.choice("saslTokenProvider", {"bearer", "aws_msk_iam"}) == "aws_msk_iam";
  if (signs_tokens && settings.sasl == kafka::Sasl::oauthbearer) settings.sasl = kafka::Sasl::aws_msk_iam;
  replace_if_given(settings.username, reader.text("username"));
  replace_if_given(settings.password, reader.secret("password"));
  read_oauth_options(reader, settings);
  read_aws_options(reader, settings.aws);
  read_kerberos_options(reader, settings.kerberos);
}

// Anyone who can create a ScaledObject chooses its servers, so it gets neither the scaler's files nor its identity.
void check_untrusted_options(const ConnectionOptions& options, triggers::OptionReader& reader) {
  const kafka::ConnectionSettings& settings = options.settings;
  const bool is_named = !options.credentials.empty();
  if (!settings.token_file.empty())
    reader.problem("oauthTokenFile", "a ScaledObject may not name a file of the scaler; put it into named credentials");
  if (!is_named && settings.sasl == kafka::Sasl::gssapi)
    reader.problem("sasl", "a ScaledObject can use Kerberos only through named credentials");
  if (!is_named && settings.sasl == kafka::Sasl::aws_msk_iam && settings.aws.keys.access_key_id.empty()) {
    reader.problem(
        "",
        "a ScaledObject can use the scaler's AWS identity only through named credentials; set `credentials`, or "
        "awsAccessKeyIDFromEnv and awsSecretAccessKeyFromEnv");
  }
  if (is_named && !settings.aws.role_arn.empty())
    reader.problem("awsRoleArn", "a ScaledObject may not choose the role of named credentials; put it into them");
}

// A Secret carries the properties and their stores itself. The scaler's configuration names a file instead.
Result<std::optional<kafka::ClientProperties>> client_properties_of(const triggers::Parameters& parameters) {
  const auto text = parameters.find("client.properties");
  const auto path = parameters.find("commandConfig");
  if (text == parameters.end() && path == parameters.end()) return std::nullopt;
  if (text == parameters.end()) return kafka::read_client_properties(path->second);
  return kafka::parse_client_properties(text->second, text->first,
                                        [&](const std::string& named) -> Result<std::string> {
                                          const auto beside = parameters.find(std::filesystem::path(named).filename());
                                          if (beside != parameters.end()) return beside->second;
                                          return kafka::read_client_file(named);
                                        });
}

// Applies the options of `definition`, whose authentication parameters are those of named credentials.
Result<kafka::ConnectionSettings> with_options(kafka::ConnectionSettings settings,
                                               const triggers::TriggerDefinition& definition) {
  triggers::OptionReader reader(definition);
  read_security_options(reader, settings);
  // The trigger's own options were checked when it was bound.
  auto problems = reader.finish();
  std::erase_if(problems, [&](const auto& problem) { return !definition.authentication.contains(problem.key); });
  if (!problems.empty()) return fail(Errc::invalid_argument, "{}", triggers::to_string(problems));
  return settings;
}

Result<kafka::ConnectionSettings> apply_named_credentials(const ConnectionOptions& options,
                                                          triggers::TriggerDefinition definition,
                                                          const triggers::Parameters& parameters) {
  const auto properties = client_properties_of(parameters);
  if (!properties) return std::unexpected(properties.error());
  if (*properties) kafka::log_ignored_properties("credentials " + options.credentials, **properties);
  kafka::ConnectionSettings base = *properties ? (*properties)->settings : kafka::ConnectionSettings();
  base.bootstrap_servers = options.settings.bootstrap_servers;
  base.aws.region = options.settings.aws.region;
  base.checks_token_endpoint = options.settings.checks_token_endpoint;
  auto of_operator = with_options(base, {.source = definition.source, .authentication = parameters});
  if (!of_operator || *properties) return of_operator;

  for (const auto& [name, value] : parameters) definition.authentication[name] = value;
  // A ScaledObject must not weaken the check of the server that receives the operator's credentials.
  if (!definition.trusted()) {
    for (const std::string name : {"unsafeSsl", "ca", "oauthTokenEndpointCa"}) {
      definition.metadata.erase(name);
      definition.metadata.erase(name + "FromEnv");
    }
  }
  auto merged = with_options(base, definition);
  if (!merged || definition.trusted()) return merged;
  if (merged->sasl != kafka::Sasl::aws_msk_iam && merged->sasl != kafka::Sasl::gssapi) return merged;
  // These two can log in as the scaler itself, so the ScaledObject has no say in them.
  if (of_operator->sasl == merged->sasl) return of_operator;
  return fail(Errc::permission_denied,
              "a ScaledObject can use MSK IAM or Kerberos only if the credentials select it with `sasl`");
}

}  // namespace

ConnectionOptions read_connection_options(triggers::OptionReader& reader, bool trusted) {
  ConnectionOptions options;
  kafka::ConnectionSettings& settings = options.settings;
  reader.require("bootstrapServers");
  if (const auto text = reader.text("bootstrapServers")) {
    if (const auto servers = kafka::parse_bootstrap_servers(*text)) {
      options.addresses = settings.bootstrap_servers = *servers;
    } else {
      reader.expected("bootstrapServers", "up to 32 servers as host:port,host:port");
    }
  }
  read_security_options(reader, settings);
  if (const auto address = address_of_url(settings.token_endpoint)) {
    options.addresses.push_back(*address);
    settings.checks_token_endpoint = !trusted;
  } else if (!settings.token_endpoint.empty()) {
    reader.expected("oauthTokenEndpointUri", "an http:// or https:// URL");
  }
  options.credentials = reader.text("credentials").value_or("");
  if (!trusted) check_untrusted_options(options, reader);
  if (options.credentials.empty()) {
    if (const auto checked = kafka::check_settings(settings); !checked) reader.problem("", checked.error().message);
  }
  return options;
}

Result<kafka::ConnectionSettings> resolve_connection(const ConnectionOptions& options,
                                                     const triggers::TriggerDefinition& definition,
                                                     const triggers::Credentials& credentials) {
  if (options.credentials.empty()) return options.settings;
  auto parameters = credentials.parameters(options.credentials, {definition.object_namespace, options.addresses});
  if (!parameters) return std::unexpected(parameters.error());
  auto settings = apply_named_credentials(options, definition, *parameters);
  const auto checked = settings ? kafka::check_settings(*settings) : std::unexpected(settings.error());
  if (!checked) return std::unexpected(in_context("credentials " + options.credentials, checked.error()));
  return settings;
}

}  // namespace gantry::source_kafka
