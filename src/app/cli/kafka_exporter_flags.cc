#include "cli/kafka_exporter_flags.h"

#include <fmt/ranges.h>
#include <spdlog/spdlog.h>

#include <cstdlib>
#include <filesystem>

#include "base/letter_case.h"
#include "cli/setting_options.h"

namespace gantry::cli {
namespace {

constexpr const char* kExporterFlagGroup = "Kafka, as in kafka_exporter";

struct ExporterFlag {
  enum class Kind { value, on_off };
  const char* name;
  Kind kind;
  const char* help;  // null: it has no effect and is not shown
};

constexpr auto kTakesValue = ExporterFlag::Kind::value;
constexpr auto kOnOff = ExporterFlag::Kind::on_off;
constexpr ExporterFlag kExporterFlags[] = {
    {"web.listen-address", kTakesValue, "address of /metrics (default with --kafka.server: :9308)"},
    {"web.telemetry-path", kTakesValue, "another path for /metrics"},
    {"topic.filter", kTakesValue, "export only topics that match this regular expression"},
    {"topic.exclude", kTakesValue, "leave out topics that match"},
    {"group.filter", kTakesValue, "export only groups that match"},
    {"group.exclude", kTakesValue, "leave out groups that match"},
    {"kafka.labels", kTakesValue, "labels for all series, such as cluster=shop,zone=a"},
    {"offset.show-all", kOnOff, "always on: groups without members are exported too"},
    {"sasl.enabled", kOnOff, "log in with SASL"},
    {"sasl.mechanism", kTakesValue, "plain, scram-sha256, scram-sha512, oauthbearer, awsiam or gssapi"},
    {"sasl.username", kTakesValue, "as --username"},
    {"sasl.password", kTakesValue, "SASL password (default: env SASL_USER_PASSWORD)"},
    {"sasl.aws-region", kTakesValue, "as --aws-region"},
    {"sasl.oauthbearer-token-url", kTakesValue, "as --oauth-token-endpoint (env SASL_OAUTHBEARER_TOKEN_URL)"},
    {"sasl.oauthbearer-scopes", kTakesValue, "scopes to request, separated by commas"},
    {"sasl.service-name", kTakesValue, "as --kerberos-service-name"},
    {"sasl.kerberos-config-path", kTakesValue, "as --kerberos-config"},
    {"sasl.realm", kTakesValue, "Kerberos realm"},
    {"sasl.kerberos-auth-type", kTakesValue, "keytabAuth"},
    {"sasl.keytab-path", kTakesValue, "as --keytab"},
    {"sasl.handshake", kOnOff, "always on"},
    {"tls.enabled", kOnOff, "as --tls"},
    {"tls.ca-file", kTakesValue, "as --tls-ca"},
    {"tls.cert-file", kTakesValue, "as --tls-cert"},
    {"tls.key-file", kTakesValue, "as --tls-key"},
    {"tls.server-name", kTakesValue, "name to verify in the brokers' certificates, in place of their own"},
    {"tls.insecure-skip-tls-verify", kOnOff, "as --tls-insecure"},
    {"server.tls.enabled", kOnOff, "serve HTTPS"},
    {"server.tls.cert-file", kTakesValue, "certificate for HTTPS (PEM)"},
    {"server.tls.key-file", kTakesValue, "its key (PEM)"},
    {"server.tls.mutual-auth-enabled", kOnOff, "require a client certificate"},
    {"server.tls.ca-file", kTakesValue, "CA certificate used to verify clients"},
    {"use.consumelag.zookeeper", kOnOff, "not supported"},
    {"concurrent.enable", kOnOff, nullptr},
    {"kafka.allow-auto-topic-creation", kOnOff, nullptr},
    {"kafka.version", kTakesValue, nullptr},
    {"log.enable-sarama", kOnOff, nullptr},
    {"log.format", kTakesValue, nullptr},
    {"log.level", kTakesValue, nullptr},
    {"refresh.metadata", kTakesValue, nullptr},
    {"sasl.disable-PA-FX-FAST", kOnOff, nullptr},
    {"topic.workers", kTakesValue, nullptr},
    {"verbosity", kTakesValue, nullptr},
    {"zookeeper.server", kTakesValue, nullptr},
};

class GivenFlags {
 public:
  explicit GivenFlags(const KafkaExporterFlags& flags) : flags_(flags) {}

  std::string value(const std::string& name, const std::string& otherwise = "") const {
    const auto found = flags_.values.find(name);
    return found == flags_.values.end() || found->second.empty() ? otherwise : found->second;
  }

  bool is(const std::string& name, bool state) const {
    const auto found = flags_.switches.find(name);
    return found != flags_.switches.end() && found->second == state;
  }

 private:
  const KafkaExporterFlags& flags_;
};

std::string variable_or(const char* name, const std::string& otherwise) {
  const char* value = std::getenv(name);
  return value == nullptr ? otherwise : value;
}

Result<void> apply_sasl_flags(const GivenFlags& given, KafkaOptions& kafka) {
  static const std::map<std::string, std::string> mechanisms{
      {"plain", "PLAIN"},        {"scram-sha256", "SCRAM-SHA-256"}, {"scram-sha512", "SCRAM-SHA-512"},
      {"awsiam", "AWS_MSK_IAM"}, {"oauthbearer", "OAUTHBEARER"},    {"gssapi", "GSSAPI"}};
  const auto mechanism = mechanisms.find(lowered(given.value("sasl.mechanism", "plain")));
  if (mechanism == mechanisms.end())
    return fail(Errc::invalid_argument,
                "--sasl.mechanism: expected plain, scram-sha256, scram-sha512, oauthbearer, awsiam or gssapi");
  if (given.is("sasl.handshake", false)) return fail(Errc::invalid_argument, "--no-sasl.handshake is not supported");
  kafka.sasl = mechanism->second;
  kafka::ConnectionSettings& settings = kafka.settings;
  settings.username = given.value("sasl.username", settings.username);
  settings.password = given.value("sasl.password", variable_or("SASL_USER_PASSWORD", ""));
  settings.token_endpoint =
      given.value("sasl.oauthbearer-token-url", variable_or("SASL_OAUTHBEARER_TOKEN_URL", settings.token_endpoint));
  if (std::string scopes = given.value("sasl.oauthbearer-scopes"); !scopes.empty()) {
    std::ranges::replace(scopes, ',', ' ');
    settings.scopes = {scopes};
  }
  settings.aws.region = given.value("sasl.aws-region", settings.aws.region);
  settings.kerberos.realm = given.value("sasl.realm");
  kafka.kerberos_service_name = given.value("sasl.service-name", kafka.kerberos_service_name);
  kafka.kerberos_config_file = given.value("sasl.kerberos-config-path", kafka.kerberos_config_file);
  kafka.keytab_file = given.value("sasl.keytab-path", kafka.keytab_file);
  return {};
}

bool is_missing_file(const std::string& path) {
  std::error_code error;
  return !std::filesystem::exists(path, error) && !error;
}

void apply_tls_flags(const GivenFlags& given, KafkaOptions& kafka, ConnectionOptions& connection) {
  kafka.settings.server_name = given.value("tls.server-name");
  connection.tls = true;
  connection.insecure |= given.is("tls.insecure-skip-tls-verify", true);
  connection.ca_file = given.value("tls.ca-file", connection.ca_file);
  // The prometheus-community chart names both files even if its Secret has only a CA certificate.
  if (is_missing_file(given.value("tls.cert-file")) && is_missing_file(given.value("tls.key-file"))) {
    if (const std::string file = given.value("tls.cert-file"); !file.empty())
      spdlog::info("exporter: {} and its key do not exist, so no client certificate is used", file);
    return;
  }
  connection.certificate_file = given.value("tls.cert-file", connection.certificate_file);
  connection.key_file = given.value("tls.key-file", connection.key_file);
}

Result<std::shared_ptr<net::WatchedTls>> exporter_server_tls(const GivenFlags& given) {
  if (!given.is("server.tls.enabled", true)) return nullptr;
  net::TlsFiles files;
  files.certificate_file = given.value("server.tls.cert-file");
  files.key_file = given.value("server.tls.key-file");
  if (given.is("server.tls.mutual-auth-enabled", true)) {
    files.ca_file = given.value("server.tls.ca-file");
    if (files.ca_file.empty())
      return fail(Errc::invalid_argument, "--server.tls.mutual-auth-enabled needs --server.tls.ca-file");
  }
  return net::WatchedTls::server(std::move(files));
}

Result<exporter::SeriesSelection> series_selection(const GivenFlags& given) {
  const auto topics = exporter::NameFilter::create(given.value("topic.filter"), given.value("topic.exclude"));
  if (!topics) return std::unexpected(in_context("--topic.filter or --topic.exclude", topics.error()));
  const auto groups = exporter::NameFilter::create(given.value("group.filter"), given.value("group.exclude"));
  if (!groups) return std::unexpected(in_context("--group.filter or --group.exclude", groups.error()));
  const auto labels = exporter::parse_constant_labels(given.value("kafka.labels"));
  if (!labels) return std::unexpected(in_context("--kafka.labels", labels.error()));
  return exporter::SeriesSelection{*topics, *groups, *labels};
}

void log_flags_without_effect(const KafkaExporterFlags& flags) {
  const GivenFlags given(flags);
  std::vector<std::string> names;
  for (const ExporterFlag& flag : kExporterFlags) {
    const std::string_view name = flag.name;
    const bool is_off = (name.starts_with("sasl.") && !given.is("sasl.enabled", true)) ||
                        (name.starts_with("tls.") && !given.is("tls.enabled", true)) ||
                        (name.starts_with("server.tls.") && !given.is("server.tls.enabled", true));
    if ((flag.help == nullptr || is_off) && (flags.values.contains(flag.name) || given.is(flag.name, true)))
      names.push_back(fmt::format("--{}", name));
  }
  if (given.is("offset.show-all", false)) names.emplace_back("--no-offset.show-all");
  if (!names.empty()) spdlog::info("exporter: these flags have no effect: {}", fmt::join(names, ", "));
}

}  // namespace

void add_kafka_exporter_flags(CLI::App& command, const KafkaOptions& kafka, KafkaExporterFlags& flags) {
  flags.own_listen = command.get_option("--listen");
  selects_kafka(command.add_option("--kafka.server", flags.servers, "as --bootstrap-server; may be repeated"), kafka)
      ->group(kExporterFlagGroup);
  for (const ExporterFlag& flag : kExporterFlags) {
    const std::string name = flag.name;
    const std::string help = flag.help == nullptr ? "" : flag.help;
    CLI::Option* option = nullptr;
    if (flag.kind == kOnOff) {
      const auto store = [&flags, name](bool is_on) { flags.switches[name] = is_on; };
      option = add_switch(command, fmt::format("--{0},!--no-{0}", name), store, help);
    } else {
      // Charts write an empty value as `--flag=`, which must not take the next argument.
      const auto store = [&flags, name](const std::string& value) { flags.values[name] = value; };
      option = command.add_option_function<std::string>("--" + name, store, help)->expected(0, 1)->take_last();
    }
    option->group(flag.help == nullptr ? "" : kExporterFlagGroup)->needs(kafka.selector);
  }
}

Result<KafkaExporterSetup> apply_kafka_exporter_flags(const KafkaExporterFlags& flags, const KafkaOptions& kafka,
                                                      const ConnectionOptions& connection) {
  const GivenFlags given(flags);
  if (given.is("use.consumelag.zookeeper", true))
    return fail(Errc::invalid_argument, "--use.consumelag.zookeeper: offsets in ZooKeeper are not supported");
  KafkaExporterSetup setup;
  setup.kafka = kafka;
  setup.connection = connection;
  for (const std::string& server : flags.servers) setup.kafka.bootstrap_servers += "," + server;
  if (given.is("sasl.enabled", true)) {
    if (auto applied = apply_sasl_flags(given, setup.kafka); !applied) return std::unexpected(applied.error());
  }
  if (given.is("tls.enabled", true)) apply_tls_flags(given, setup.kafka, setup.connection);

  auto selection = series_selection(given);
  if (!selection) return std::unexpected(selection.error());
  setup.selection = std::move(*selection);
  auto tls = exporter_server_tls(given);
  if (!tls) return std::unexpected(tls.error());
  setup.server_tls = std::move(*tls);

  const bool has_their_default = !flags.servers.empty() && flags.own_listen->count() == 0;
  if (std::string listen = given.value("web.listen-address", has_their_default ? ":9308" : ""); !listen.empty())
    setup.listen = std::move(listen);
  const std::string path = given.value("web.telemetry-path", "/metrics");
  if (!path.starts_with('/') || path == "/healthz" || path.contains('*'))
    return fail(Errc::invalid_argument, "--web.telemetry-path: expected a path such as /metrics");
  if (path != "/metrics") setup.metrics_path = path;
  log_flags_without_effect(flags);
  return setup;
}

}  // namespace gantry::cli
