#include "kafka/config/client_properties.h"

#include <absl/strings/str_split.h>
#include <fmt/ranges.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <filesystem>
#include <mutex>
#include <set>

#include "base/java_properties.h"
#include "base/letter_case.h"
#include "base/near_name.h"
#include "base/trim.h"
#include "base/utf8.h"
#include "kafka/config/jaas_config.h"
#include "net/address_list.h"
#include "net/text_file.h"

namespace gantry::kafka {
namespace {

constexpr std::size_t kClientFileBytesMax = 1 << 20;
constexpr std::size_t kLoggedFilesMax = 1'024;  // further lists of ignored settings are not logged

// Security settings that tune the Java client, or belong to brokers or to another mechanism.
constexpr std::string_view kHarmlessSettings[] = {"sasl.enabled.mechanisms",
                                                  "sasl.kerberos.service.name",
                                                  "sasl.mechanism.inter.broker.protocol",
                                                  "security.inter.broker.protocol",
                                                  "ssl.client.auth",
                                                  "sasl.kerberos.kinit.cmd",
                                                  "sasl.kerberos.min.time.before.relogin",
                                                  "sasl.kerberos.ticket.renew.jitter",
                                                  "sasl.kerberos.ticket.renew.window.factor",
                                                  "sasl.login.connect.timeout.ms",
                                                  "sasl.login.read.timeout.ms",
                                                  "sasl.login.refresh.buffer.seconds",
                                                  "sasl.login.refresh.min.period.seconds",
                                                  "sasl.login.refresh.window.factor",
                                                  "sasl.login.refresh.window.jitter",
                                                  "sasl.login.retry.backoff.max.ms",
                                                  "sasl.login.retry.backoff.ms",
                                                  "sasl.oauthbearer.header.urlencode",
                                                  "sasl.oauthbearer.method",
                                                  "sasl.oauthbearer.scope.claim.name",
                                                  "sasl.oauthbearer.sub.claim.name",
                                                  "ssl.keymanager.algorithm",
                                                  "ssl.protocol",
                                                  "ssl.secure.random.implementation",
                                                  "ssl.trustmanager.algorithm"};
// The claims among these only name the principal in the Java client's own log.
constexpr std::string_view kHarmlessJaasOptions[] = {"awsAddDefaultProviders",
                                                     "awsDebugCreds",
                                                     "awsMaxBackOffTimeMs",
                                                     "awsMaxRetries",
                                                     "client",
                                                     "debug",
                                                     "doNotPrompt",
                                                     "oauth.access.token.is.jwt",
                                                     "oauth.connect.timeout.seconds",
                                                     "oauth.enable.metrics",
                                                     "oauth.fallback.username.claim",
                                                     "oauth.fallback.username.prefix",
                                                     "oauth.http.retries",
                                                     "oauth.http.retry.pause.millis",
                                                     "oauth.include.accept.header",
                                                     "oauth.max.token.expiry.seconds",
                                                     "oauth.read.timeout.seconds",
                                                     "oauth.username.claim",
                                                     "oauth.username.prefix",
                                                     "refreshKrb5Config",
                                                     "renewTGT",
                                                     "renewTicket",
                                                     "storeKey"};
// Callback handlers whose work Gantry does itself.
constexpr std::string_view kOAuthHandlers[] = {"OAuthBearerLoginCallbackHandler",
                                               "JaasClientOauthLoginCallbackHandler"};
constexpr std::string_view kIamHandlers[] = {"IAMClientCallbackHandler", "IAMOAuthBearerLoginCallbackHandler"};

bool is_among(std::span<const std::string_view> names, std::string_view name) {
  return std::ranges::find(names, name) != names.end();
}

// A line that lost its backslash becomes a name, and may be part of a secret.
bool looks_like_setting(std::string_view name) {
  return name.contains('.') && name.size() <= 80 && std::ranges::all_of(name, [](char c) {
           return (lower(c) >= 'a' && lower(c) <= 'z') || (c >= '0' && c <= '9') || c == '.' || c == '_' || c == '-';
         });
}

// Also with other separators or stray characters, so that a misspelled line cannot silently turn TLS off.
bool is_security_setting(const std::string& name) {
  std::string plain = lowered(name);
  plain.erase(plain.begin(), std::ranges::find_if(plain, [](char c) { return c >= 'a' && c <= 'z'; }));
  for (const std::string_view prefix : {"security", "sasl", "ssl"}) {
    if (plain.starts_with(prefix)) return true;
  }
  return false;
}

// PEM in a property has lost its line breaks, which Java does not need but OpenSSL does.
std::string restore_pem_lines(std::string_view text) {
  constexpr std::string_view kDashes = "-----";
  std::string pem;
  for (bool is_label = false; !text.empty(); is_label = !is_label) {
    const std::size_t end = std::min(text.find(kDashes), text.size());
    std::string part(text.substr(0, end));
    text.remove_prefix(std::min(end + kDashes.size(), text.size()));
    if (is_label) {
      pem += fmt::format("{0}{1}{0}\n", kDashes, part);
      continue;
    }
    std::erase_if(part, [](unsigned char c) { return c <= ' '; });
    for (std::size_t first = 0; first < part.size(); first += 64) pem += part.substr(first, 64) + "\n";
  }
  return pem;
}

// Takes each setting that it knows out of the file, and keeps the first problem.
class ClientPropertiesReader {
 public:
  ClientPropertiesReader(std::string_view text, std::string_view file, const ReadNamedFile& read)
      : all_(parse_numbered_properties(text)), file_(file), read_(read) {}

  Result<ClientProperties> run() {
    has_providers_ = all_.contains("config.providers");
    read_bootstrap_servers();
    const std::string protocol = lowered(take("security.protocol"));
    const bool sasl = protocol == "sasl_plaintext" || protocol == "sasl_ssl";
    settings_.tls = protocol == "ssl" || protocol == "sasl_ssl";
    if (!sasl && !settings_.tls && !protocol.empty() && protocol != "plaintext")
      problem("security.protocol", "expected PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL");
    if (settings_.tls) read_tls();
    if (sasl) read_sasl();
    check_the_rest(!protocol.empty(), sasl);
    if (problem_) return std::unexpected(*problem_);
    return ClientProperties{std::move(settings_), std::move(ignored_)};
  }

 private:
  void problem(std::string_view name, std::string_view message) {
    if (problem_) return;
    const auto found = all_.find(name);
    const std::string line = found == all_.end() ? "" : fmt::format(":{}", found->second.line);
    const std::string label = looks_like_setting(name) ? fmt::format("{}: ", name) : "";
    problem_ = Error{Errc::invalid_argument, fmt::format("{}{}: {}{}", file_, line, label, message)};
  }

  // Kafka trims values, passwords included.
  std::string take(std::string_view name) {
    taken_.emplace(name);
    const auto found = all_.find(name);
    if (found == all_.end()) return {};
    if (has_providers_ && found->second.value.contains("${"))
      problem(name, "variables of config.providers are not supported; write the value itself");
    return std::string(trimmed(found->second.value));
  }

  std::string take_option(const std::string& name) {
    auto option = jaas_.options.extract(name);
    return option ? std::move(option.mapped()) : std::string();
  }

  static std::string first_given(std::initializer_list<std::string> values) {
    const auto* found = std::ranges::find_if(values, [](const std::string& value) { return !value.empty(); });
    return found == values.end() ? "" : *found;
  }

  std::string content_of(std::string_view setting, const std::string& path) {
    if (path.empty()) return {};
    auto content = read_(path);
    if (!content) problem(setting, content.error().message);
    if (content && content->empty()) problem(setting, path + " is empty");
    return std::move(content).value_or("");
  }

  void read_bootstrap_servers() {
    std::string servers;
    for (const std::string& server : net::split_address_list(take("bootstrap.servers"))) {
      const std::size_t scheme = server.find("://");  // Kafka ignores it
      servers += server.substr(scheme == std::string::npos ? 0 : scheme + 3) + ",";
    }
    if (servers.empty()) return;
    const auto parsed = parse_bootstrap_servers(servers);
    if (!parsed) return problem("bootstrap.servers", "expected up to 32 servers as host:port,host:port");
    settings_.bootstrap_servers = *parsed;
  }

  KeyStore read_key_store(const std::string& prefix) {
    const std::string type = lowered(take(prefix + ".type"));
    if (!type.empty() && type != "pem" && type != "pkcs12" && type != "jks" && type != "jceks")
      problem(prefix + ".type", "expected PEM, PKCS12 or JKS");
    const std::string path = take(prefix + ".location");
    return {path, content_of(prefix + ".location", path), take(prefix + ".password")};
  }

  // From a setting with the text, which Java and librdkafka each have, or else librdkafka's with a path.
  std::string read_pem(std::string_view java_setting, const std::string& librdkafka_prefix) {
    const std::string location = librdkafka_prefix + ".location";
    const std::string text = first_given({take(java_setting), take(librdkafka_prefix + ".pem")});
    const std::string path = take(location);
    if (location == "ssl.ca.location") {
      std::error_code ignored;
      if (std::filesystem::is_directory(path, ignored)) settings_.ca_directory = path;
      if (path == "probe" || !settings_.ca_directory.empty()) return restore_pem_lines(text);
    }
    return first_given({restore_pem_lines(text), content_of(location, path)});
  }

  void read_tls() {
    settings_.truststore = read_key_store("ssl.truststore");
    settings_.keystore = read_key_store("ssl.keystore");
    settings_.ca_pem = read_pem("ssl.truststore.certificates", "ssl.ca");
    settings_.certificate_pem = read_pem("ssl.keystore.certificate.chain", "ssl.certificate");
    settings_.key_pem = read_pem("ssl.keystore.key", "ssl.key");
    settings_.key_password = take("ssl.key.password");
    constexpr std::string_view kHostCheck = "ssl.endpoint.identification.algorithm";
    const std::string check = lowered(take(kHostCheck));
    if (!check.empty() && check != "https" && check != "none") problem(kHostCheck, "expected https, or an empty value");
    settings_.verify_host_name = check == "https" || !all_.contains(kHostCheck);
    const std::string versions = take("ssl.enabled.protocols");
    settings_.tls13_only = !versions.empty() && !versions.contains("TLSv1.2");
    if (settings_.tls13_only && !versions.contains("TLSv1.3"))
      problem("ssl.enabled.protocols", "expected TLSv1.2 or TLSv1.3; older versions are not supported");
  }

  void read_sasl() {
    const std::string mechanism = first_given({take("sasl.mechanism"), take("sasl.mechanisms")});
    const auto sasl = mechanism.empty() ? Sasl::gssapi : parse_sasl(mechanism);  // Kafka's default
    if (!sasl || sasl == Sasl::none) return problem("sasl.mechanism", fmt::format("expected {}", kSaslMechanisms));
    settings_.sasl = *sasl;
    if (const std::string text = take("sasl.jaas.config"); !text.empty()) {
      auto parsed = parse_jaas_config(text);
      if (!parsed) return problem("sasl.jaas.config", parsed.error().message);
      jaas_ = std::move(*parsed);
    }
    read_callback_handlers();
    check_login_module();
    switch (settings_.sasl) {
      case Sasl::oauthbearer: read_oauth(); break;
      case Sasl::aws_msk_iam: read_msk(); break;
      case Sasl::gssapi: read_kerberos(); break;
      default:
        settings_.username = first_given({take_option("username"), take("sasl.username")});
        settings_.password = first_given({take_option("password"), take("sasl.password")});
    }
    for (const auto& [name, value] : jaas_.options) {
      if (!is_among(kHarmlessJaasOptions, name))
        return problem("sasl.jaas.config", fmt::format("the option {:.80} is not supported", name));
      ignored_.push_back(name + " in sasl.jaas.config");
    }
  }

  void read_callback_handlers() {
    for (const char* name : {"sasl.login.callback.handler.class", "sasl.client.callback.handler.class"}) {
      const std::string value = take(name);
      const std::string handler = value.substr(value.rfind('.') + 1);
      if (settings_.uses_token() && is_among(kIamHandlers, handler)) {
        settings_.sasl = Sasl::aws_msk_iam;
      } else if (!value.empty() && !is_among(kOAuthHandlers, handler)) {
        problem(name,
                "Gantry cannot run this Java class; have it write its token to a file, and name that in "
                "sasl.oauthbearer.token.endpoint.url=file:PATH");
      }
    }
  }

  void check_login_module() {
    const std::string& module = jaas_.login_module;
    const bool takes_password = module == "PlainLoginModule" || module == "ScramLoginModule";
    const bool takes_token = module == "OAuthBearerLoginModule" || module == "IAMLoginModule";
    const bool fits = settings_.sasl == Sasl::gssapi ? module == "Krb5LoginModule"
                      : settings_.uses_token()       ? takes_token
                                                     : takes_password;
    if (!module.empty() && !fits)
      problem("sasl.jaas.config",
              "the login module is unknown or does not fit sasl.mechanism, whose default is GSSAPI");
  }

  // The options that begin with "oauth." are those of Strimzi's handler.
  void read_oauth() {
    settings_.username =
        first_given({take("sasl.oauthbearer.client.credentials.client.id"), take("sasl.oauthbearer.client.id"),
                     take_option("clientId"), take_option("oauth.client.id")});
    settings_.password =
        first_given({take("sasl.oauthbearer.client.credentials.client.secret"), take("sasl.oauthbearer.client.secret"),
                     take_option("clientSecret"), take_option("oauth.client.secret")});
    const std::string scope =
        first_given({take("sasl.oauthbearer.scope"), take_option("scope"), take_option("oauth.scope")});
    if (!scope.empty()) settings_.scopes = {scope};
    settings_.audience = take_option("oauth.audience");
    settings_.token_file = take_option("oauth.access.token.location");
    const std::string url =
        first_given({take("sasl.oauthbearer.token.endpoint.url"), take_option("oauth.token.endpoint.uri")});
    if (url.starts_with("file:")) {
      settings_.token_file = url.substr(url.starts_with("file://") ? 7 : 5);
    } else {
      settings_.token_endpoint = url;
    }
    for (const std::string prefix : {"ssl.truststore", "oauth.ssl.truststore"}) {
      const std::string path = take_option(prefix + ".location");
      if (path.empty()) continue;
      take_option(prefix + ".type");
      settings_.token_endpoint_ca = {path, content_of("sasl.jaas.config", path), take_option(prefix + ".password")};
    }
    read_oauth_extensions();
  }

  void read_oauth_extensions() {
    const std::string list = take("sasl.oauthbearer.extensions");
    for (const std::string& pair : std::vector<std::string>(absl::StrSplit(list, ',', absl::SkipWhitespace()))) {
      const std::size_t equals = pair.find('=');
      if (equals == std::string_view::npos)
        return problem("sasl.oauthbearer.extensions", "expected name=value,name=value");
      const std::string_view text = pair;
      settings_.oauth_extensions[std::string(trimmed(text.substr(0, equals)))] = trimmed(text.substr(equals + 1));
    }
    for (const std::string_view prefix : {"extension_", "oauth.sasl.extension."}) {
      std::erase_if(jaas_.options, [&](const auto& option) {
        if (!option.first.starts_with(prefix)) return false;
        settings_.oauth_extensions[option.first.substr(prefix.size())] = option.second;
        return true;
      });
    }
  }

  void read_msk() {
    AwsSettings& aws = settings_.aws;
    aws.role_arn = take_option("awsRoleArn");
    aws.external_id = take_option("awsRoleExternalId");
    aws.session_name = take_option("awsRoleSessionName");
    aws.sts_region = take_option("awsStsRegion");
    aws.keys = {take_option("awsRoleAccessKeyId"), take_option("awsRoleSecretAccessKey"),
                take_option("awsRoleSessionToken")};
  }

  void read_kerberos() {
    KerberosSettings& kerberos = settings_.kerberos;
    kerberos.service_name = first_given({take("sasl.kerberos.service.name"), take_option("serviceName"), "kafka"});
    settings_.username = take_option("principal");
    const bool use_keytab = lowered(take_option("useKeyTab")) == "true";
    const bool use_cache = lowered(take_option("useTicketCache")) == "true";
    const std::string path = take_option("keyTab");
    if (use_keytab) kerberos.keytab = content_of("sasl.jaas.config", path);
    if (kerberos.keytab.empty() && !use_cache) {
      problem("sasl.jaas.config",
              "the mechanism GSSAPI, which is the default, needs useKeyTab=true and keyTab, or useTicketCache=true");
    }
  }

  void check_the_rest(bool has_protocol, bool sasl) {
    const std::vector<std::string_view> known(taken_.begin(), taken_.end());
    for (const auto& [name, property] : all_) {
      if (taken_.contains(name)) continue;
      const std::string_view meant = nearest_name(name, known);
      const bool is_unused = (name.starts_with("ssl.") && !settings_.tls) || (name.starts_with("sasl.") && !sasl);
      if (is_unused && !has_protocol) {
        // Reported last, because the cause may be a misspelled security.protocol.
        needs_protocol_ = name;
      } else if (is_unused || is_among(kHarmlessSettings, name) || (meant.empty() && !is_security_setting(name))) {
        ignored_.push_back(looks_like_setting(name) || name == "acks" || name == "retries"
                               ? name
                               : fmt::format("line {}", property.line));
      } else if (meant.empty()) {
        problem(name, "this security setting is unknown, or not supported with this protocol and mechanism");
      } else {
        problem(name, fmt::format("unknown setting; did you mean {}?", meant));
      }
    }
    if (!needs_protocol_.empty()) problem(needs_protocol_, "has no effect without security.protocol");
  }

  NumberedProperties all_;
  std::string_view file_;
  const ReadNamedFile& read_;
  bool has_providers_ = false;
  std::set<std::string, std::less<>> taken_;
  JaasConfig jaas_;
  std::string needs_protocol_;
  ConnectionSettings settings_;
  std::vector<std::string> ignored_;
  std::optional<Error> problem_;
};

}  // namespace

Result<ClientProperties> parse_client_properties(std::string_view text, std::string_view file,
                                                 const ReadNamedFile& read) {
  text = without_byte_order_marks(text);
  if (text.contains('\0'))
    return fail(Errc::invalid_argument, "{}: is binary or UTF-16; expected a properties file in UTF-8", file);
  return ClientPropertiesReader(text, file, read).run();
}

Result<std::string> read_client_file(const std::string& path) { return net::read_text_file(path, kClientFileBytesMax); }

Result<ClientProperties> read_client_properties(const std::string& path) {
  const auto text = read_client_file(path);
  if (!text) return std::unexpected(text.error());
  return parse_client_properties(*text, path, [&](const std::string& named) {
    std::error_code ignored;
    const std::string beside = std::filesystem::path(path).parent_path() / named;
    return read_client_file(
        std::filesystem::exists(named, ignored) || !std::filesystem::exists(beside, ignored) ? named : beside);
  });
}

void log_ignored_properties(std::string_view file, const ClientProperties& properties) {
  if (properties.ignored.empty()) return;
  static std::mutex mutex;
  static std::set<std::string> logged;
  const std::string line = fmt::format("{}: ignored: {}", file, fmt::join(properties.ignored, ", "));
  const std::lock_guard lock(mutex);
  if (logged.size() < kLoggedFilesMax && logged.insert(line).second) spdlog::info("{}", line);
}

}  // namespace gantry::kafka
