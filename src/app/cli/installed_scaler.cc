#include "cli/installed_scaler.h"

#include <boost/json/parse.hpp>
#include <cstdlib>
#include <thread>

#include "base/json_members.h"
#include "cli/sources.h"
#include "http/client.h"
#include "init/blocking.h"
#include "net/address_list.h"
#include "net/text_file.h"
#include "scaler/silence.h"
#include "source_kafka/trigger_options.h"
#include "triggers/group_share.h"

namespace gantry::cli {
namespace {

std::string chart_variable(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

doctor::ScalerProblem read_problem(const std::string& url) {
  boost::asio::io_context io(1);
  const auto response = init::run_blocking(io, http::get(url));
  if (!response) return {"the running scaler could not be queried: " + response.error().message};
  boost::system::error_code error;
  const boost::json::value body = boost::json::parse(response->body, error);
  if (error) return {"the running scaler could not be queried: its response is not JSON"};
  doctor::ScalerProblem problem;
  for (const boost::json::value& object : items_in(body, "scaled_objects")) {  // None if it has not been applied yet.
    for (const boost::json::value& line : items_in(object, "explanation")) {
      const std::string_view key = text_in(line, "key");
      const std::string_view text = text_in(line, "text");
      if (text.starts_with(scaler::kNotPolledNotice)) return {std::string(text), true};
      if (key == "invalid" || key == "unknown" || key == "problem") problem.text = text;
    }
  }
  return problem;
}

}  // namespace

Result<std::optional<InstalledScaler>> InstalledScaler::find() {
  const char* file = std::getenv("GANTRY_SCALER_CONFIG");
  if (file == nullptr || *file == '\0') return std::nullopt;
  const auto text = net::read_text_file(file);
  auto settings = text ? scaler::parse_settings(*text, file, trigger_sources()) : std::unexpected(text.error());
  if (!settings) return std::unexpected(in_context("GANTRY_SCALER_CONFIG", settings.error()));
  return InstalledScaler(std::move(*settings));
}

Result<void> InstalledScaler::complete(ConnectionOptions& connection, const std::string& credentials,
                                       const std::string& object_namespace) const {
  if (const auto& tls = settings_.rocketmq.tls; tls && connection.tls && connection.ca_file.empty()) {
    connection.ca_file = tls->ca_file;
    connection.certificate_file = tls->certificate_file;
    connection.key_file = tls->key_file;
    connection.insecure = !tls->verify_peer;
  }
  if (credentials.empty()) return {};
  const triggers::CredentialsUse use{object_namespace, net::split_address_list(connection.name_servers),
                                     settings_.sources.at("rocketmq").allowed_addresses};
  const auto keys = this->credentials().find(credentials, use);
  if (!keys) return std::unexpected(keys.error());
  connection.access_key = keys->access_key;
  connection.secret_key = keys->secret_key;
  return {};
}

Result<kafka::ConnectionSettings> InstalledScaler::kafka_connection(
    const triggers::TriggerDefinition& definition) const {
  const triggers::TriggerDefinition plain = triggers::source_definition(definition);
  const auto options = source_kafka::parse_trigger_options(plain);
  if (!options) return fail(Errc::invalid_argument, "{}", triggers::to_string(options.error()));
  return source_kafka::resolve_connection(options->connection, plain, credentials());
}

std::string InstalledScaler::refusal_of(const triggers::TriggerInfo& trigger) const {
  const auto source = settings_.sources.find(trigger.source);
  if (source == settings_.sources.end() || source->second.allowed_addresses.empty()) return {};
  for (const std::string& address : trigger.addresses) {
    if (source->second.allowed_addresses.contains(address)) continue;
    return fmt::format("the scaler refuses {}; add it to the chart value config.sources.{}.allowedAddresses", address,
                       trigger.source);
  }
  return {};
}

std::string InstalledScaler::need_of_certificates() const {
  if (settings_.grpc_tls.certificate_file.empty()) return {};
  return fmt::format(
      "KEDA needs {} to call the scaler, and the trigger has no authenticationRef; set the chart value "
      "kedaAuthentication.enabled, and run gantry init in the scaler again",
      requires_client_certificate() ? "a client certificate" : "the scaler's CA certificate");
}

std::string InstalledScaler::closed_ports(const std::set<std::string>& addresses, bool is_kafka) {
  const char* listed = std::getenv(is_kafka ? "GANTRY_SCALER_SOURCE_PORTS" : "GANTRY_SCALER_ROCKETMQ_PORTS");
  if (listed == nullptr) return {};  // There is no network policy.
  std::vector<std::string> ports = net::split_address_list(listed);
  const std::size_t open = ports.size();
  for (const std::string& address : addresses) {
    const auto endpoint = net::parse_endpoint(address);
    if (endpoint && std::ranges::count(ports, std::to_string(endpoint->port)) == 0)
      ports.push_back(std::to_string(endpoint->port));
  }
  if (ports.size() == open) return {};
  return fmt::format(
      "the scaler's network policy does not allow port {}; run helm upgrade with --reuse-values --set "
      "'networkPolicy.{}={{{}}}'",
      fmt::join(std::span(ports).subspan(open), ", "), is_kafka ? "sourcePorts" : "rocketmqPorts",
      fmt::join(ports, ","));
}

std::string InstalledScaler::closed_api_port() {
  const std::string ports = chart_variable("GANTRY_SCALER_API_PORTS");
  if (ports.empty()) return {};
  return fmt::format(
      "the scaler's network policy allows the API server only on port {}; add the port that `kubectl get "
      "endpointslice kubernetes -n default` shows to the chart value networkPolicy.apiServerPorts",
      ports);
}

std::string InstalledScaler::exposure_to_lost_node() {
  if (chart_variable("GANTRY_SCALER_NODE_LOCAL") != "false") return {};
  return "if the node of the scaler that KEDA polls is lost, all scaling stops for about 16 minutes";
}

doctor::ScalerProblem InstalledScaler::problem_of(const std::string& namespace_name, const std::string& name) {
  constexpr int kTries = 10;  // KEDA needs a moment for an object that has just been applied.
  const std::string page = chart_variable("GANTRY_SCALER_PAGE");
  if (page.empty()) return {};
  const std::string url = fmt::format("http://{}/api/explanations?name={}%2F{}", page, namespace_name, name);
  doctor::ScalerProblem problem = read_problem(url);
  for (int tries = 1; problem.stops_scaling && tries < kTries; ++tries) {
    std::this_thread::sleep_for(std::chrono::seconds(1));
    problem = read_problem(url);
  }
  const std::string admitted = chart_variable("GANTRY_SCALER_KEDA_NAMESPACE");
  if (problem.stops_scaling && !admitted.empty()) {
    problem.advice = fmt::format(
        "the network policy admits only the namespace {}; if KEDA runs in another, set networkPolicy.kedaNamespace",
        admitted);
  }
  return problem;
}

std::string exec_in_scaler(const std::string& scaler_address) {
  const std::string host = scaler_address.substr(0, scaler_address.rfind(':'));
  const std::size_t dot = host.find('.');
  const std::string rest = dot == std::string::npos ? "gantry-system" : host.substr(dot + 1);
  return fmt::format("kubectl -n {} exec -i deploy/{} -- gantry", rest.substr(0, rest.find('.')), host.substr(0, dot));
}

}  // namespace gantry::cli
