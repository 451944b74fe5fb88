// The scaler in whose pod a command runs, so that `init` and `doctor` use its credentials and check its limits.
//
// The chart describes it in environment variables, which `kubectl exec` passes on.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "cli/connection.h"
#include "doctor/manifest_doctor.h"
#include "kafka/config/connection_settings.h"
#include "scaler/config.h"

namespace gantry::cli {

class InstalledScaler {
 public:
  // Empty unless GANTRY_SCALER_CONFIG is set. Errors: invalid_argument, if that file is.
  static Result<std::optional<InstalledScaler>> find();

  // Adds the scaler's TLS files, and its keys of the name `credentials`, unless that is empty.
  Result<void> complete(ConnectionOptions& connection, const std::string& credentials,
                        const std::string& object_namespace) const;
  // As the scaler would connect for this trigger.
  Result<kafka::ConnectionSettings> kafka_connection(const triggers::TriggerDefinition& definition) const;

  // Each of these returns a problem with its remedy, or nothing.
  std::string refusal_of(const triggers::TriggerInfo& trigger) const;
  std::string need_of_certificates() const;  // for a trigger without an authenticationRef
  static std::string closed_ports(const std::set<std::string>& addresses, bool is_kafka);
  static std::string closed_api_port();  // for an API server that does not respond
  static std::string exposure_to_lost_node();
  // What the running scaler knows about the ScaledObject: its errors, or that KEDA does not poll it. Blocks.
  static doctor::ScalerProblem problem_of(const std::string& namespace_name, const std::string& name);

  bool requires_client_certificate() const { return !settings_.grpc_tls.client_ca_file.empty(); }
  const lag::Retired& retired() const { return settings_.sources.at("rocketmq").retired; }

 private:
  explicit InstalledScaler(scaler::Settings settings) : settings_(std::move(settings)) {}
  triggers::Credentials credentials() const { return {settings_.credentials, settings_.credentials_directory}; }

  scaler::Settings settings_;
};

// The start of a command line that runs gantry in the scaler with this address, such as "gantry-scaler.tools:6000".
std::string exec_in_scaler(const std::string& scaler_address);

}  // namespace gantry::cli
