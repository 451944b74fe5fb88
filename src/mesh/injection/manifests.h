// Injects the sidecar into the labelled pods and pod templates of a YAML or JSON file.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "injection/settings.h"
#include "yaml/problem.h"

namespace gantry::injection {

struct Injected {
  std::string text;
  std::size_t labelled_pods = 0;  // With either value of the label.
  std::vector<yaml::Problem> warnings;
};

// A pod is any mapping with spec.containers, so custom resources work too. Documents without a labelled pod are copied.
// Errors: invalid_argument, with a line for each problem.
Result<Injected> inject_manifests(std::string_view text, std::string_view file, const Options& options);

}  // namespace gantry::injection
