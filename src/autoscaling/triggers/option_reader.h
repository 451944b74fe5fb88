// Reads typed options from a trigger definition and collects every problem, in the same words for all sources. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "triggers/definition.h"

namespace gantry::triggers {

// Each getter looks for NAME in the authentication parameters, then for NAME or NAMEFromEnv in the metadata. It returns
// nothing when the option is absent, blank or invalid. Values are trimmed, as in KEDA.
class OptionReader {
 public:
  static constexpr std::size_t kValueBytesMax = 65'536;  // large enough for a certificate chain

  explicit OptionReader(const TriggerDefinition& definition, std::size_t value_bytes_max = kValueBytesMax)
      : definition_(definition), value_bytes_max_(value_bytes_max) {}

  bool is_blank(const std::string& name) const { return find(name) == nullptr; }  // or absent

  std::optional<std::string> text(const std::string& name);
  // Rejects a value written in the metadata itself. Spaces may belong to a password, so it is trimmed only when it
  // begins or ends with a line break.
  std::optional<std::string> secret(const std::string& name);
  std::optional<std::string> binary_secret(const std::string& name);  // the same, and never trimmed
  // These two also take a duration, such as 2m or 1m30s, for an option whose name contains "Seconds".
  std::optional<std::int64_t> integer(const std::string& name, std::int64_t min);
  std::optional<double> number(const std::string& name);  // finite
  std::optional<bool> boolean(const std::string& name);   // the spellings of Go's strconv.ParseBool
  std::optional<std::string> choice(const std::string& name, const std::vector<std::string>& allowed);
  std::vector<std::string> list(const std::string& name);  // separated by commas; items are trimmed
  Parameters pairs(const std::string& name);               // "a=1,b=2"

  void require(const std::string& name);
  void problem(const std::string& name, std::string message);
  // Adds "expected WHAT, got VALUE". The value is shown only when it is written in the metadata.
  void expected(const std::string& name, std::string_view what);

  // All problems, with one for each metadata key that no getter asked for. KEDA's keys for the connection to an
  // external scaler, such as scalerAddress, are always accepted.
  std::vector<OptionProblem> finish();

 private:
  const std::string* find(const std::string& name) const;
  std::optional<std::string> untrimmed(const std::string& name);

  const TriggerDefinition& definition_;
  std::size_t value_bytes_max_;
  std::set<std::string> known_;
  std::vector<OptionProblem> problems_;
};

}  // namespace gantry::triggers
