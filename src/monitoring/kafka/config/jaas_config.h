// Parses the value of sasl.jaas.config: `LoginModule required name="value" ...;`. Pure.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "base/error.h"

namespace gantry::kafka {

struct JaasConfig {
  std::string login_module;  // the class name without its package
  std::map<std::string, std::string> options;
};

// Errors: invalid_argument; they repeat nothing of the text, which holds a password.
Result<JaasConfig> parse_jaas_config(std::string_view text);

}  // namespace gantry::kafka
