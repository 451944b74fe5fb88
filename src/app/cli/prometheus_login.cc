#include "cli/prometheus_login.h"

#include <algorithm>
#include <cctype>
#include <cstdlib>

#include "base/letter_case.h"
#include "base/text_encoding.h"
#include "base/trim.h"
#include "net/text_file.h"
#include "triggers/manifest_trigger.h"
#include "triggers/option_reader.h"

namespace gantry::cli {
namespace {

Result<triggers::TriggerDefinition> definition_from(const PrometheusOptions& options) {
  kube::Trigger trigger;
  triggers::Parameters environment;
  for (const std::string& option : options.request_options) {
    const std::size_t equals = option.find('=');
    if (equals == std::string::npos) return fail(Errc::invalid_argument, "--prometheus-option: expected NAME=VALUE");
    const std::string name = option.substr(0, equals), value = option.substr(equals + 1);
    trigger.metadata[name] = value;
    if (const char* set = name.ends_with("FromEnv") ? std::getenv(value.c_str()) : nullptr) environment[value] = set;
  }
  trigger.metadata["serverAddress"] = options.url;
  triggers::TriggerDefinition definition = triggers::definition_of(trigger, environment, {});
  definition.target_in_hpa = true;  // No threshold is needed.
  if (!definition.unresolved.empty())
    return fail(Errc::invalid_argument, "--prometheus-option {}: the variable is not set",
                *definition.unresolved.begin());
  if (definition.metadata.contains("credentials"))
    return fail(Errc::invalid_argument, "--prometheus-option credentials: only the scaler has named credentials");
  return definition;
}

bool has_parameter(const triggers::TriggerDefinition& definition, const std::string& name) {
  return definition.authentication.contains(name) || definition.metadata.contains(name) ||
         definition.metadata.contains(name + "FromEnv");
}

Result<void> add_login_files(const PrometheusLogin& login, triggers::TriggerDefinition& definition) {
  struct File {
    const char* flag;
    std::string parameter;
    std::string name;
  };
  for (File file :
       {File{"--prometheus-token-file", "bearerToken", login.token_file},
        File{"--prometheus-password-file", "password", login.password_file},
        File{"--prometheus-tls-ca", "ca", login.ca_file}, File{"--prometheus-tls-cert", "cert", login.certificate_file},
        File{"--prometheus-tls-key", "key", login.key_file}}) {
    if (!file.name.empty() && has_parameter(definition, file.parameter))
      return fail(Errc::invalid_argument, "{}: --prometheus-option sets {} too", file.flag, file.parameter);
    // The trigger's option takes a certificate's text, which a command also finds by its file's name.
    const auto option = definition.metadata.find(file.parameter);
    const bool is_certificate = file.parameter == "ca" || file.parameter == "cert";
    if (is_certificate && option != definition.metadata.end() && !option->second.contains("-----BEGIN")) {
      file.name = option->second;
      definition.metadata.erase(option);
    }
    if (file.name.empty()) continue;
    auto text = net::read_text_file(file.name).transform(decode_text);
    if (!text) return fail(Errc::invalid_argument, "{}: {}", file.flag, text.error().message);
    if (trimmed(*text).empty()) return fail(Errc::invalid_argument, "{}: {} is empty", file.flag, file.name);
    definition.authentication[file.parameter] = std::move(*text);
  }
  if (!login.user.empty()) definition.authentication["username"] = login.user;
  return {};
}

// KEDA ignores a credential that authModes does not name. A command takes the credential as the wish to use it.
Result<void> add_auth_modes(triggers::TriggerDefinition& definition) {
  const auto has = [&](const char* name) { return has_parameter(definition, name); };
  const bool has_token = has("bearerToken") || has("token");
  if (has_token && (has("username") || has("password")))
    return fail(Errc::invalid_argument, "--prometheus: expected a token or a user, got both");
  if (has("password") && !has("username"))
    return fail(Errc::invalid_argument, "--prometheus: a password needs --prometheus-user");
  std::vector<std::string> modes = triggers::OptionReader(definition).list("authModes");
  if (has_token) modes.emplace_back("bearer");
  if (has("username")) modes.emplace_back("basic");
  if (has("customAuthHeader") || has("customAuthValue")) modes.emplace_back("custom");
  if (has("cert") || has("key")) modes.emplace_back("tls");
  if (!modes.empty()) definition.metadata["authModes"] = fmt::format("{}", fmt::join(modes, ","));
  return {};
}

// An error never shows the value.
Result<void> add_request_header(std::string_view text, triggers::Parameters& headers) {
  const std::size_t colon = text.find(':');
  const std::string name = lowered(std::string(text.substr(0, colon)));
  const auto is_name_character = [](unsigned char c) { return std::isalnum(c) != 0 || c == '-' || c == '_'; };
  if (colon == std::string_view::npos || name.empty() || !std::ranges::all_of(name, is_name_character) ||
      std::ranges::any_of(text, [](unsigned char c) { return std::iscntrl(c) != 0; }))
    return fail(Errc::invalid_argument, "--prometheus-header: expected 'NAME: VALUE' on one line");
  if (name == "connection" || name == "content-length" || name == "host" || name == "transfer-encoding")
    return fail(Errc::invalid_argument, "--prometheus-header: {} cannot be set", name);
  if (!headers.emplace(name, trimmed(text.substr(colon + 1))).second)
    return fail(Errc::invalid_argument, "--prometheus-header: {} is already set by another option", name);
  return {};
}

}  // namespace

Result<PrometheusRequests> PrometheusRequests::of(const PrometheusOptions& options) {
  auto definition = definition_from(options);
  if (!definition) return std::unexpected(definition.error());
  if (const auto read = add_login_files(options.login, *definition); !read) return std::unexpected(read.error());
  if (const auto added = add_auth_modes(*definition); !added) return std::unexpected(added.error());
  PrometheusRequests requests;
  requests.definition_ = std::move(*definition);
  const auto request = requests.for_query("up");
  if (!request) return std::unexpected(request.error());
  if (!request->tls && !options.login.ca_file.empty())
    return fail(Errc::invalid_argument, "--prometheus-tls-ca: expected an https URL for --prometheus");
  requests.headers_ = request->headers;
  for (const std::string& header : options.login.headers) {
    if (const auto added = add_request_header(header, requests.headers_); !added) return std::unexpected(added.error());
  }
  return requests;
}

Result<source_prometheus::Options> PrometheusRequests::for_query(const std::string& query) const {
  triggers::TriggerDefinition definition = definition_;
  definition.metadata["query"] = query;
  auto request = source_prometheus::parse_options(definition);
  if (!request) {
    for (triggers::OptionProblem& problem : request.error()) {
      if (problem.key != "serverAddress") continue;
      problem.key = "URL";
      if (definition.metadata["serverAddress"].contains('@'))
        problem.message = "expected none with a user and password; use --prometheus-user";
    }
    return fail(Errc::invalid_argument, "--prometheus: {}", triggers::to_string(request.error()));
  }
  request->headers.insert(headers_.begin(), headers_.end());
  return std::move(*request);
}

}  // namespace gantry::cli
