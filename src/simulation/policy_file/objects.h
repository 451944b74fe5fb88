// Reads the autoscalers of a file that is meant for a cluster. Unlike kube::parse_manifest(), it does not require
// workloads that could run locally: they are read as far as possible, and their problems are ignored.
#pragma once

#include "kube/manifest.h"

namespace gantry::policy_file {

struct Objects {
  kube::Manifest manifest;                  // HPAs are among the `scaled_objects`, StatefulSets among the `deployments`
  std::vector<yaml::Problem> problems;      // of ScaledObjects and HPAs
  std::vector<yaml::Problem> job_problems;  // of ScaledJobs, without their pod templates
  std::set<std::string> other_kinds;        // in the file, beside ScaledObjects and HPAs
};

// Fails with invalid_argument if the text is not YAML.
Result<Objects> read_objects(std::string_view text, const std::string& file);

// The same for one document, or one item of a list.
Objects objects_in(const yaml::Node& document, const std::string& file);

}  // namespace gantry::policy_file
