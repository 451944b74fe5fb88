// YAML as kubectl reads it, which is more lenient than Gantry is with its own configuration files.
#pragma once

#include "yaml/node.h"

namespace gantry::yaml {

// Of a file of Kubernetes objects that a user gives to a command, such as a rendered Helm release.
inline constexpr Limits kManifestLimits{.text_bytes_max = std::size_t{32} << 20,
                                        .documents_max = 20'000,
                                        .nodes_max = 1'000'000,
                                        .expanded_bytes_max = std::size_t{64} << 20};

// As read_documents(), but the last value of a duplicate key below the top level wins and adds a warning.
Documents read_kubectl_documents(std::string_view text, std::string_view file, const Limits& limits,
                                 std::vector<Problem>& warnings);

}  // namespace gantry::yaml
