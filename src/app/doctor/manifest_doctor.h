// `gantry doctor -f`: reads each trigger of a manifest as the scaler would, and compares it with its consumer group.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "doctor/findings.h"
#include "kafka/config/connection_settings.h"
#include "rocketmq/cluster.h"
#include "source_rocketmq/rocketmq_trigger.h"
#include "triggers/source.h"

namespace gantry::doctor {

struct ScalerProblem {
  std::string text{};  // empty: there is none
  bool stops_scaling = false;
  std::string advice{};
};

// The scaler in whose pod the check runs. Its functions that return text describe a problem, or return nothing.
struct ScalerChecks {
  std::function<Result<kafka::ConnectionSettings>(const triggers::TriggerDefinition&)> kafka;
  std::function<std::string(const triggers::TriggerInfo&)> refusal_of;
  std::function<std::string(const std::set<std::string>& addresses, bool is_kafka)> closed_ports;
  std::string need_of_certificates;
  bool requires_client_certificate = false;
  std::function<ScalerProblem(const std::string& namespace_name, const std::string& name)> problem_of{};
  std::string exposure_to_lost_node{};
  lag::Retired retired{};
};

struct ManifestDoctorOptions {
  std::string file;  // the name in messages
  triggers::SourceTable sources;
  std::optional<std::string> name_servers;  // replaces the triggers' name servers
  bool has_access_key = false;              // the caller has keys that stand in for named credentials
  // The connection for a RocketMQ trigger, with the caller's certificates and keys.
  std::function<Result<rocketmq::ClusterConfig>(const source_rocketmq::RocketmqTriggerMetadata&)> rocketmq;
  std::optional<kafka::ConnectionSettings> kafka;  // replaces the triggers' servers and named credentials
  std::optional<ScalerChecks> scaler;
};

// Checks the objects in the YAML `text`. Blocks. Errors: invalid_argument, if it has no autoscaler.
Result<Findings> diagnose_manifest(const std::string& text, const ManifestDoctorOptions& options);

}  // namespace gantry::doctor
