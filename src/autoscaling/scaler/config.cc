#include "scaler/config.h"

#include <fmt/ranges.h>

#include "kube/schema.h"
#include "metrics_api/settings.h"
#include "triggers/default_settings.h"

namespace gantry::scaler {
namespace {

using kube::Schema;
using triggers::NamedCredentials;

kube::Reader<std::int64_t> duration_of_at_least(std::int64_t min_ms) {
  return [min_ms, read = kube::duration_ms()](kube::Reading& reading, const kube::Node& node, std::int64_t& out) {
    std::int64_t value = out;
    const std::size_t problems = reading.problems().size();
    read(reading, node, value);
    if (reading.problems().size() > problems) return;
    if (value < min_ms) return reading.expected(node, fmt::format("a duration of at least {}ms", min_ms));
    out = value;
  };
}

const Schema<GrpcTls>& grpc_tls_schema() {
  static const Schema<GrpcTls> schema = Schema<GrpcTls>()
                                            .required("certificate", &GrpcTls::certificate_file, kube::word())
                                            .required("key", &GrpcTls::key_file, kube::word())
                                            .optional("clientCa", &GrpcTls::client_ca_file, kube::word());
  return schema;
}

struct GrpcPart {
  GrpcTls tls;
};

const Schema<GrpcPart>& grpc_schema() {
  static const Schema<GrpcPart> schema = Schema<GrpcPart>().optional("tls", &GrpcPart::tls, grpc_tls_schema().reader());
  return schema;
}

const Schema<net::TlsFiles>& cluster_tls_schema() {
  static const Schema<net::TlsFiles> schema =
      Schema<net::TlsFiles>()
          .optional("ca", &net::TlsFiles::ca_file, kube::word())
          .optional("certificate", &net::TlsFiles::certificate_file, kube::word())
          .optional("key", &net::TlsFiles::key_file, kube::word())
          .optional("verify", &net::TlsFiles::verify_peer, kube::boolean());
  return schema;
}

const Schema<Settings::Rocketmq>& rocketmq_schema() {
  using Rocketmq = Settings::Rocketmq;
  static const Schema<Rocketmq> schema =
      Schema<Rocketmq>()
          .optional("tls", &Rocketmq::tls, cluster_tls_schema().reader())
          .optional("readingMaxAge", &Rocketmq::reading_max_age_ms, duration_of_at_least(100))
          .optional("requestTimeout", &Rocketmq::request_timeout_ms, duration_of_at_least(100))
          .optional("readingTimeout", &Rocketmq::reading_timeout_ms, duration_of_at_least(100))
          .optional("persistentLagAfter", &Rocketmq::persistent_lag_after_ms, duration_of_at_least(1'000));
  return schema;
}

// The keys are members of a member.
kube::Reader<wire::Credentials> key(std::string wire::Credentials::* member) {
  return [member, read = kube::word()](kube::Reading& reading, const kube::Node& node, wire::Credentials& out) {
    read(reading, node, out.*member);
  };
}

void require_keys_or_parameters(kube::Reading& reading, const kube::Node& node, NamedCredentials& credentials) {
  const auto given = [&](std::string_view name) {
    const kube::Node* value = node.find(name);
    return value != nullptr && value->kind != kube::Node::Kind::null;
  };
  if (!credentials.parameters.empty() && !given("accessKey") && !given("secretKey")) return;
  for (const std::string_view name : {"accessKey", "secretKey"}) {
    if (given(name)) continue;
    kube::Reading::Scope scope(reading, name);
    reading.problem(node.line, "expected a value, got nothing");
  }
}

const Schema<NamedCredentials>& named_credentials_schema() {
  static const Schema<NamedCredentials> schema =
      Schema<NamedCredentials>()
          .optional("accessKey", &NamedCredentials::keys, key(&wire::Credentials::access_key))
          .optional("secretKey", &NamedCredentials::keys, key(&wire::Credentials::secret_key))
          .optional("namespaces", &NamedCredentials::namespaces, kube::set_of(kube::dns_label()))
          .optional("nameServers", &NamedCredentials::name_servers, kube::set_of(kube::word()))
          .optional("addresses", &NamedCredentials::name_servers, kube::set_of(kube::word()))
          .optional("parameters", &NamedCredentials::parameters, kube::string_map())
          .rule(require_keys_or_parameters);
  return schema;
}

struct CredentialsPart {
  std::string directory;
  std::map<std::string, NamedCredentials> clusters;
};

void read_clusters(kube::Reading& reading, const kube::Node& node, std::map<std::string, NamedCredentials>& out) {
  if (node.kind != kube::Node::Kind::mapping) return reading.expected(node, "a mapping of names to credentials");
  for (const kube::Entry& entry : node.entries) {
    kube::Reading::Scope scope(reading, entry.key);
    kube::Reading::Secrecy secret(reading);
    named_credentials_schema().read(reading, entry.value, out[entry.key]);
  }
}

const Schema<CredentialsPart>& credentials_schema() {
  static const Schema<CredentialsPart> schema =
      Schema<CredentialsPart>()
          .optional("directory", &CredentialsPart::directory, kube::word())
          .optional("clusters", &CredentialsPart::clusters,
                    kube::Reader<std::map<std::string, NamedCredentials>>(read_clusters));
  return schema;
}

enum class ExportedNames { all, clean, well_known };

struct ExporterPart {
  std::string name_servers, credentials;
  bool tls = false, client_details = true, message_sizes = false;
  std::int64_t interval_ms = 15'000;
  ExportedNames names = ExportedNames::all;
  lag::OffsetResetPolicy policy = lag::OffsetResetPolicy::earliest;
};

const Schema<ExporterPart>& exporter_schema() {
  using Policy = lag::OffsetResetPolicy;
  static const Schema<ExporterPart> schema =
      Schema<ExporterPart>()
          .required("nameServers", &ExporterPart::name_servers, kube::word())
          .optional("tls", &ExporterPart::tls, kube::boolean())
          .optional("credentials", &ExporterPart::credentials, kube::word())
          .optional("interval", &ExporterPart::interval_ms, duration_of_at_least(1'000))
          .optional("names", &ExporterPart::names,
                    kube::choice<ExportedNames>({{"all", ExportedNames::all},
                                                 {"gantry", ExportedNames::clean},
                                                 {"well-known", ExportedNames::well_known}}))
          .optional("offsetResetPolicy", &ExporterPart::policy,
                    kube::choice<Policy>({{"earliest", Policy::earliest}, {"latest", Policy::latest}}))
          .optional("clientDetails", &ExporterPart::client_details, kube::boolean())
          .optional("messageSizes", &ExporterPart::message_sizes, kube::boolean())
          .rule([](kube::Reading& reading, const kube::Node& node, ExporterPart& part) {
            if (auto parsed = net::parse_endpoints(part.name_servers); !part.name_servers.empty() && !parsed) {
              kube::Reading::Scope scope(reading, "nameServers");
              reading.problem(kube::line_of(node, {"nameServers"}), parsed.error().message);
            }
          });
  return schema;
}

Settings::Exported to_exported(const ExporterPart& part) {
  Settings::Exported exported;
  exported.name_servers = part.name_servers;
  exported.tls = part.tls;
  exported.credentials = part.credentials;
  exported.config.interval = std::chrono::milliseconds(part.interval_ms);
  exported.config.clean_names = part.names != ExportedNames::well_known;
  exported.config.well_known_names = part.names != ExportedNames::clean;
  exported.config.policy = part.policy;
  exported.config.client_details = part.client_details;
  exported.config.message_sizes = part.message_sizes;
  return exported;
}

// The section `sources.NAME`.
struct SourcePart {
  std::optional<std::int64_t> reading_max_age_ms, request_timeout_ms, reading_timeout_ms, persistent_lag_after_ms;
  std::vector<std::string> allowed_addresses{};
  std::optional<triggers::Parameters> exporter{};

  void apply_to(triggers::SourceSettings& settings) const {
    using std::chrono::milliseconds;
    if (reading_max_age_ms) settings.reading_max_age = milliseconds(*reading_max_age_ms);
    if (request_timeout_ms) settings.request_timeout = milliseconds(*request_timeout_ms);
    if (reading_timeout_ms) settings.reading_timeout = milliseconds(*reading_timeout_ms);
    if (persistent_lag_after_ms) settings.persistent_after = milliseconds(*persistent_lag_after_ms);
    settings.allowed_addresses.insert(allowed_addresses.begin(), allowed_addresses.end());
  }
};

void read_allowed_address(kube::Reading& reading, const kube::Node& node, std::string& out) {
  if (!net::parse_endpoint(node.text)) return reading.expected(node, "an address host:port");
  out = node.text;
}

const Schema<SourcePart>& source_schema() {
  static const Schema<SourcePart> schema =
      Schema<SourcePart>()
          .optional("readingMaxAge", &SourcePart::reading_max_age_ms, duration_of_at_least(100))
          .optional("requestTimeout", &SourcePart::request_timeout_ms, duration_of_at_least(100))
          .optional("readingTimeout", &SourcePart::reading_timeout_ms, duration_of_at_least(100))
          .optional("persistentLagAfter", &SourcePart::persistent_lag_after_ms, duration_of_at_least(1'000))
          .optional("allowedAddresses", &SourcePart::allowed_addresses,
                    kube::list_of<std::string>(read_allowed_address, 1))
          .optional("exporter", &SourcePart::exporter, kube::string_map());
  return schema;
}

kube::Reader<std::map<std::string, SourcePart>> sources_reader(const triggers::SourceTable& table) {
  return [&table](kube::Reading& reading, const kube::Node& node, std::map<std::string, SourcePart>& out) {
    if (node.kind != kube::Node::Kind::mapping) return reading.expected(node, "a mapping of source names to settings");
    for (const kube::Entry& entry : node.entries) {
      kube::Reading::Scope scope(reading, entry.key);
      const triggers::SourceType* type = table.find(entry.key);
      if (type == nullptr) {
        reading.problem(entry.line, fmt::format("expected one of {}", fmt::join(table.names(), ", ")));
      } else if (entry.value.kind != kube::Node::Kind::null) {
        source_schema().read(reading, entry.value, out[entry.key]);
        if (out[entry.key].exporter && !type->create_collector)
          reading.problem(kube::line_of(entry.value, {"exporter"}), "this source has no section exporter");
      }
    }
  };
}

const Schema<Settings::Events>& events_schema() {
  static const Schema<Settings::Events> schema =
      Schema<Settings::Events>().optional("enabled", &Settings::Events::enabled, kube::boolean());
  return schema;
}

void read_retired_entry(kube::Reading& reading, const kube::Node& node, std::string& out) {
  if (!lag::is_valid_retired_entry(node.text)) return reading.expected(node, "NAME or NAME@HOST:PORT");
  out = node.text;
}

const Schema<lag::Retired>& retired_schema() {
  static const Schema<lag::Retired> schema =
      Schema<lag::Retired>()
          .optional("brokers", &lag::Retired::brokers, kube::set_of(kube::Reader<std::string>(read_retired_entry)))
          .optional("topics", &lag::Retired::topics, kube::set_of(kube::Reader<std::string>(read_retired_entry)));
  return schema;
}

void read_observed(kube::Reading& configuration, const kube::Node& node, ObservedEntry& out) {
  kube::Reading reading(configuration.file());
  out.object.file = reading.file();
  out.object.line = node.line;
  const kube::Node* kind = node.find("kind");
  if (kind != nullptr && kind->text == "ScaledObject") {
    kube::scaled_object_schema().read(reading, node, out.object);
  } else {
    reading.problem(node.line, "expected a ScaledObject");
  }
  if (!reading.problems().empty()) out.error = kube::to_error(reading.problems()).message;
  if (out.object.metadata.name.empty()) out.object.metadata.name = fmt::format("line-{}", node.line);
}

struct Document {
  std::vector<ObservedEntry> observed;
  Settings::Events events;
  std::map<std::string, SourcePart> sources;
  std::optional<ExporterPart> exporter;
  GrpcPart grpc;
  Settings::Rocketmq rocketmq;
  CredentialsPart credentials;
  lag::Retired retired;
  std::optional<metrics_api::Config> metrics_api;
};

Schema<Document> document_schema(const triggers::SourceTable& sources) {
  return Schema<Document>()
      .optional("grpc", &Document::grpc, grpc_schema().reader())
      .optional("events", &Document::events, events_schema().reader())
      .optional("observe", &Document::observed, kube::list_of<ObservedEntry>(read_observed))
      .optional("exporter", &Document::exporter, exporter_schema().reader())
      .optional("rocketmq", &Document::rocketmq, rocketmq_schema().reader())
      .optional("credentials", &Document::credentials, credentials_schema().reader())
      .optional("retired", &Document::retired, retired_schema().reader())
      .optional("metricsApi", &Document::metrics_api, metrics_api::config_reader(sources))
      .optional("sources", &Document::sources, sources_reader(sources));
}

}  // namespace

Result<Settings> parse_settings(std::string_view text, std::string_view file, const triggers::SourceTable& sources) {
  auto documents = kube::read_documents(text, file);
  kube::Reading reading(file);
  Document document;
  if (documents.documents.size() > 1) reading.problem(documents.documents[1].line, "expected one document, got more");
  if (!documents.documents.empty()) document_schema(sources).read(reading, documents.documents.front(), document);
  std::vector<kube::Problem> problems = std::move(documents.problems);
  std::ranges::move(reading.problems(), std::back_inserter(problems));
  if (!problems.empty()) return std::unexpected(kube::to_error(problems));
  Settings settings;
  settings.events = document.events;
  settings.observed = std::move(document.observed);
  settings.grpc_tls = std::move(document.grpc.tls);
  settings.rocketmq = std::move(document.rocketmq);
  const SourcePart rocketmq{settings.rocketmq.reading_max_age_ms, settings.rocketmq.request_timeout_ms,
                            settings.rocketmq.reading_timeout_ms, settings.rocketmq.persistent_lag_after_ms};
  rocketmq.apply_to(settings.sources["rocketmq"]);
  for (const auto& [name, part] : document.sources) {
    part.apply_to(settings.sources.try_emplace(name, triggers::default_settings(name)).first->second);
    if (part.exporter) settings.source_exporters[name] = *part.exporter;
  }
  settings.sources["rocketmq"].retired = document.retired;
  if (!document.retired.topics.empty()) settings.sources["kafka"].retired = document.retired;
  settings.credentials = std::move(document.credentials.clusters);
  settings.credentials_directory = std::move(document.credentials.directory);
  settings.metrics_api = std::move(document.metrics_api);
  if (document.exporter) {
    settings.exporter = to_exported(*document.exporter);
    settings.exporter->config.retired_brokers = document.retired.brokers;
  }
  return settings;
}

}  // namespace gantry::scaler
