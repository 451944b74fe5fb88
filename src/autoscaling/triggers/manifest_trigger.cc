#include "triggers/manifest_trigger.h"

#include <set>

#include "base/trim.h"

namespace gantry::triggers {
namespace {

// OptionReader prefers the authentication parameters, so those that KEDA would not use are removed.
void apply_keda_precedence(TriggerDefinition& definition) {
  std::erase_if(definition.authentication, [&](const auto& parameter) {
    const auto& [name, value] = parameter;
    // Unlike KEDA, never send credentials in the clear when their TriggerAuthentication asks for TLS.
    if (is_authentication_parameter(name) || (name == "tls" && trimmed(value) == "enable")) return false;
    const auto written = definition.metadata.find(name);
    return written != definition.metadata.end() && !trimmed(written->second).empty();
  });
}

}  // namespace

bool is_authentication_parameter(const std::string& name) {
  static const std::set<std::string> names = {"awsAccessKeyID",
                                              "awsAccessKeyId",
                                              "awsRoleArn",
                                              "awsSecretAccessKey",
                                              "awsSessionToken",
                                              "bearerToken",
                                              "ca",
                                              "cert",
                                              "customAuthHeader",
                                              "customAuthValue",
                                              "kerberosConfig",
                                              "kerberosServiceName",
                                              "key",
                                              "keyPassword",
                                              "keytab",
                                              "oauthExtensions",
                                              "oauthTokenEndpointUri",
                                              "password",
                                              "realm",
                                              "scopes",
                                              "token",
                                              "username"};
  return names.contains(name);
}

TriggerDefinition definition_of(const kube::Trigger& trigger, const Parameters& environment,
                                Parameters authentication) {
  TriggerDefinition definition{.source = trigger.source, .authentication = std::move(authentication)};
  definition.is_kedas_type = trigger.type == trigger.source;
  for (const auto& [key, value] : trigger.metadata) {
    if (key == "source") continue;
    if (!key.ends_with("FromEnv")) {
      definition.metadata.emplace(key, value);
    } else if (const auto variable = environment.find(value);
               variable != environment.end() && !variable->second.empty()) {
      definition.metadata.emplace(key, variable->second);
    } else {
      definition.unresolved.insert(key);
    }
  }
  apply_keda_precedence(definition);
  return definition;
}

std::vector<kube::Problem> locate(const std::vector<OptionProblem>& problems, const kube::Trigger& trigger,
                                  std::size_t index, const std::string& file) {
  std::vector<kube::Problem> located;
  for (const OptionProblem& problem : problems) {
    const auto option = trigger.option_lines.find(problem.key);
    const int line = option == trigger.option_lines.end() ? trigger.metadata_line : option->second;
    std::string path =
        fmt::format("spec.triggers[{}].metadata{}{}", index, problem.key.empty() ? "" : ".", problem.key);
    located.push_back({file, line, std::move(path), problem.message});
  }
  return located;
}

}  // namespace gantry::triggers
