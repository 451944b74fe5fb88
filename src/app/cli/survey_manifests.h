// Reads the ScaledObjects that `gantry survey -f` predicts.
#pragma once

#include "survey/workloads.h"

namespace gantry::cli {

// Each path is a file, a directory of YAML and JSON files, or "-". The result has each directory's files in its place.
Result<std::vector<std::string>> survey_manifest_files(const std::vector<std::string>& paths);

struct SurveyManifests {
  std::vector<survey::ManifestWorkload> workloads;
  std::vector<std::string> warnings;  // on applied objects that are left out
};

// It takes the same paths. Errors: invalid_argument, also if no object has a Kafka or RocketMQ trigger.
Result<SurveyManifests> read_survey_manifests(const std::vector<std::string>& paths);

}  // namespace gantry::cli
