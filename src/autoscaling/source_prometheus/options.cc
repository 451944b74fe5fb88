#include "source_prometheus/options.h"

#include <absl/strings/escaping.h>

#include <algorithm>
#include <cctype>

#include "base/letter_case.h"
#include "http/percent_encoding.h"
#include "http/url.h"
#include "kube/scalar.h"
#include "net/endpoint.h"
#include "scrape/gauge.h"
#include "triggers/option_reader.h"

namespace gantry::source_prometheus {
namespace {

using triggers::OptionReader;

constexpr std::size_t kHeaderBytesMax = 16'384;
constexpr std::int64_t kTimeoutMaxMs = 60'000;
constexpr double kThresholdMin = 0.001;  // The HPA counts in thousandths.

bool is_alphanumeric_or(std::string_view text, std::string_view others) {
  return !text.empty() && std::ranges::all_of(text, [&](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || others.contains(c);
  });
}

// "host:port" of "http[s]://host[:port][/prefix]". A URL with a user, a query or a fragment has none.
std::optional<std::string> address_of(std::string_view url) {
  const auto parsed = http::parse_url(url);
  const bool is_valid = parsed && !url.contains('?') && parsed->at.port != 0 &&
                        is_alphanumeric_or(parsed->host_header, "-._:[]") && scrape::is_endpoint_path(parsed->target);
  return is_valid ? std::optional(net::to_string(parsed->at)) : std::nullopt;
}

void read_url(OptionReader& reader, Options& options) {
  reader.require("serverAddress");
  reader.require("query");
  std::string server = reader.text("serverAddress").value_or("");
  if (const auto address = address_of(server)) {
    options.address = *address;
  } else if (server.contains('@')) {
    reader.problem("serverAddress", "expected a URL without a user and password; use authModes: basic");
  } else if (!server.empty()) {
    reader.expected("serverAddress", "a URL such as http://prometheus:9090");
  }
  server.erase(server.find_last_not_of('/') + 1);
  options.query = reader.text("query").value_or("");
  triggers::Parameters parameters = reader.pairs("queryParameters");
  parameters["query"] = options.query;
  if (const auto tenant = reader.text("namespace")) parameters["namespace"] = *tenant;
  options.url = server + "/api/v1/query";
  char separator = '?';
  for (const auto& [name, value] : parameters) {
    options.url += fmt::format("{}{}={}", separator, http::percent_encode(name), http::percent_encode(value));
    separator = '&';
  }
}

// Problems are reported under `option` and never show the value.
void add_header(OptionReader& reader, const std::string& option, const std::string& name, std::string value,
                Options& options) {
  static const std::set<std::string> reserved = {"connection", "content-length", "host", "transfer-encoding"};
  if (!is_alphanumeric_or(name, "-_.") || reserved.contains(lowered(name))) {
    return reader.problem(option,
                          "expected a header name other than Host, Connection, Content-Length and Transfer-Encoding");
  }
  const auto is_control = [](unsigned char c) { return std::iscntrl(c) != 0; };
  if (name.size() + value.size() > kHeaderBytesMax || std::ranges::any_of(value, is_control)) {
    return reader.problem(option,
                          fmt::format("expected a header value of one line and at most {} bytes", kHeaderBytesMax));
  }
  options.headers[lowered(name)] = std::move(value);
}

// Also checks that each mode has its parameters, unless named credentials may still provide them.
std::set<std::string> read_auth_modes(OptionReader& reader, const Options& options) {
  static const std::map<std::string, std::vector<std::string>> required = {
      {"basic", {"username"}},
      {"bearer", {"bearerToken"}},
      {"custom", {"customAuthHeader", "customAuthValue"}},
      {"tls", {"cert", "key"}}};
  std::set<std::string> modes;
  for (const char* option : {"authModes", "authMode"}) {
    for (const std::string& mode : reader.list(option)) {
      if (!required.contains(mode)) {
        reader.expected(option, "basic, bearer, custom or tls, separated by ','");
        return {};
      }
      modes.insert(mode);
    }
  }
  if (modes.contains("basic") && modes.contains("bearer"))
    reader.problem("authModes", "expected basic or bearer, got both");
  if (!options.credentials.empty()) return modes;
  for (const std::string& mode : modes) {
    if (mode == "bearer" && reader.text("token")) continue;  // KEDA's other name for bearerToken
    for (const std::string& parameter : required.at(mode)) reader.require(parameter);
  }
  return modes;
}

void read_headers(OptionReader& reader, const std::set<std::string>& modes, Options& options) {
  for (const auto& [name, value] : reader.pairs("customHeaders"))
    add_header(reader, "customHeaders", name, value, options);
  const std::string username = reader.text("username").value_or("");
  const std::string password = reader.secret("password").value_or("");
  if (modes.contains("basic")) {
    add_header(reader, "password", "Authorization", "Basic " + absl::Base64Escape(username + ":" + password), options);
  }
  const std::string token = reader.secret("bearerToken").value_or(reader.secret("token").value_or(""));
  if (modes.contains("bearer")) add_header(reader, "bearerToken", "Authorization", "Bearer " + token, options);
  const std::string header = reader.text("customAuthHeader").value_or("");
  const std::string value = reader.secret("customAuthValue").value_or("");
  if (modes.contains("custom") && !header.empty()) add_header(reader, "customAuthHeader", header, value, options);
}

// KEDA ignores `ca` for an http address. With `ca_needs_https`, that is an error.
void read_tls(OptionReader& reader, const std::set<std::string>& modes, bool ca_needs_https, Options& options) {
  TlsOptions tls{reader.text("ca").value_or(""), reader.text("cert").value_or(""), reader.secret("key").value_or(""),
                 !reader.boolean("unsafeSsl").value_or(false)};
  if (options.url.starts_with("https://")) {
    options.tls = std::move(tls);
  } else if (!options.address.empty() &&
             (modes.contains("tls") || (ca_needs_https && !tls.ca.empty()) || !tls.certificate.empty())) {
    reader.expected("serverAddress", "an https URL, because a certificate is configured");
  }
}

std::optional<std::chrono::milliseconds> read_timeout(OptionReader& reader) {
  const auto text = reader.text("timeout");
  if (!text) return std::nullopt;
  auto timeout_ms = kube::parse_integer(*text);
  if (!timeout_ms) timeout_ms = kube::parse_duration_ms(*text);
  if (!timeout_ms || *timeout_ms < 0 || *timeout_ms > kTimeoutMaxMs) {
    reader.expected("timeout", "milliseconds or a duration such as 5s, at most one minute");
    return std::nullopt;
  }
  if (*timeout_ms == 0) return std::nullopt;
  return std::chrono::milliseconds(*timeout_ms);
}

}  // namespace

triggers::Parsed<Options> parse_options(const triggers::TriggerDefinition& definition) {
  OptionReader reader(definition);
  Options options;
  read_url(reader, options);
  if (!definition.target_in_hpa) reader.require("threshold");
  options.threshold = reader.number("threshold").value_or(options.threshold);
  if (options.threshold < kThresholdMin)
    reader.expected("threshold", fmt::format("a number of at least {}", kThresholdMin));
  options.activation_threshold = reader.number("activationThreshold").value_or(0);
  // An HPA that reads the metrics API does not expect KEDA's rule that a missing series is zero.
  const std::optional<bool> ignores_nulls = reader.boolean("ignoreNullValues");
  options.ignore_null_values = ignores_nulls.value_or(!definition.target_in_hpa);
  options.holds_after_activity = !ignores_nulls.has_value() && !definition.target_in_hpa && !definition.is_kedas_type;
  options.bounds_partial_values = !definition.is_kedas_type;
  options.timeout = read_timeout(reader);
  options.credentials = reader.text("credentials").value_or("");
  const std::set<std::string> modes = read_auth_modes(reader, options);
  read_headers(reader, modes, options);
  // A ScaledObject must not have named credentials that are meant for TLS sent in the clear.
  read_tls(reader, modes, !definition.trusted() && definition.authentication.contains("ca"), options);
  reader.choice("identityOwner", {"pod", "operator"});  // It matters only with awsRegion.
  reader.text("metricName");                            // Older manifests have it, and KEDA ignores it.
  if (reader.text("awsRegion"))
    reader.problem("awsRegion", "AWS request signing is not supported; use a signing proxy");
  if (auto problems = reader.finish(); !problems.empty()) return std::unexpected(std::move(problems));
  return options;
}

triggers::TriggerDefinition with_credentials(triggers::TriggerDefinition definition, triggers::Parameters parameters) {
  const auto drop = [&](const std::string& option) {
    definition.metadata.erase(option);
    definition.metadata.erase(option + "FromEnv");
  };
  drop("credentials");
  if (!definition.trusted()) {
    // A ScaledObject must not weaken the check of the server that receives the operator's credentials, or replace a
    // header that they set, such as a tenant ID.
    for (const char* option : {"unsafeSsl", "ca", "customAuthHeader"}) drop(option);
  }
  parameters.merge(definition.authentication);
  definition.authentication = std::move(parameters);
  return definition;
}

}  // namespace gantry::source_prometheus
