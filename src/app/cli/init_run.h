// What `gantry init` does with its options: inspects and watches the groups, and prints their manifest.
#pragma once

#include "cli/kafka_connection.h"
#include "cli/prometheus_load.h"
#include "init/proposal.h"

namespace gantry::cli {

struct InitOptions {
  ConnectionOptions connection;
  KafkaOptions kafka;
  std::vector<std::string> groups;
  std::vector<std::string> excluded_groups;
  bool all = false;
  std::string workloads_file;
  std::vector<std::string> names;  // patterns for the workloads that `all` selects
  bool take_over = false;
  std::string output_directory;
  std::string hpa_file;
  std::string scaled_object_file;
  std::vector<std::string> topics;
  std::chrono::microseconds watch = std::chrono::seconds(30);
  std::string in_cluster_address;
  std::string credentials;
  std::string cluster_authentication;
  std::string values_file;
  PrometheusOptions prometheus;
  init::Request request;  // without `access`

  // For printed commands. Each text is ready for a shell, and starts with a space.
  std::map<std::string, std::string> given;  // the options on the command line, by their long flag
  std::string connection_arguments;          // those that reach the cluster and the scaler
};

Result<void> run_init(const InitOptions& options);

}  // namespace gantry::cli
