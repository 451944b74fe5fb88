// A sidecar's settings, from a pod's annotations and the operator's defaults. They are declared in
// deploy/helm/gantry-sidecar/annotations.yaml.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/error.h"

namespace gantry::injection {

inline constexpr std::string_view kKeyPrefix = "gantry-sidecar/";
inline constexpr std::string_view kLabel = "gantry-sidecar/inject";

// Values by the name that follows kKeyPrefix.
using Values = std::map<std::string, std::string, std::less<>>;

// What the chart's values are to the admission policy.
struct Options {
  std::string image;
  std::string pull_policy = "IfNotPresent";
  Values defaults;
  std::vector<std::string> extra_args;
};

// The text of annotations.yaml. Defined by cmake/embedded_files.cmake.
std::string_view annotations_yaml();

// Errors: invalid_argument, with the setting's name first.
Result<void> check_defaults(const Values& defaults);

// Every value has its setting's form, so none contains a space or $(VARIABLE).
class Settings {
 public:
  // `defaults` must have passed check_defaults(). Errors: invalid_argument, which names the annotation.
  static Result<Settings> resolve(const Values& annotations, const Values& defaults);

  // `name` must be in the table. Empty means off.
  const std::string& operator[](const std::string& name) const { return values_.at(name); }
  bool has(const std::string& name) const { return !values_.at(name).empty(); }
  bool is_on(const std::string& name) const { return values_.at(name) == "true"; }
  std::vector<std::string> list(const std::string& name, char separator = ',') const;

  void set(const std::string& name, std::string value) { values_.at(name) = std::move(value); }

  // Where the application finds the sidecar.
  std::string address() const { return "127.0.0.1:" + values_.at("port"); }

 private:
  Values values_;
};

}  // namespace gantry::injection
