#include "triggers/option_reader.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>
#include <cmath>

#include "base/trim.h"
#include "kube/scalar.h"
#include "kube/schema.h"

namespace gantry::triggers {
namespace {

constexpr const char* kFromEnvSuffix = "FromEnv";

std::string without_outer_space(std::string_view text) { return std::string(trimmed(text)); }

const std::string* non_empty_value(const Parameters& parameters, const std::string& key) {
  const auto found = parameters.find(key);
  return found == parameters.end() || trimmed(found->second).empty() ? nullptr : &found->second;
}

bool takes_seconds(const std::string& name) { return name.contains("Seconds"); }

std::optional<double> duration_s(const std::string& name, std::string_view text) {
  if (!takes_seconds(name)) return std::nullopt;
  const auto ms = kube::parse_duration_ms(text);
  return ms ? std::optional(static_cast<double>(*ms) / 1'000) : std::nullopt;
}

std::string with_duration_form(const std::string& name, std::string form) {
  return takes_seconds(name) ? form + " or a duration such as 2m" : std::move(form);
}

}  // namespace

const std::string* OptionReader::find(const std::string& name) const {
  if (const std::string* value = non_empty_value(definition_.authentication, name)) return value;
  if (const std::string* value = non_empty_value(definition_.metadata, name)) return value;
  return non_empty_value(definition_.metadata, name + kFromEnvSuffix);
}

std::optional<std::string> OptionReader::untrimmed(const std::string& name) {
  known_.insert(name);
  const std::string* value = find(name);
  if (value == nullptr) return std::nullopt;
  if (value->size() <= value_bytes_max_) return *value;
  problem(name, fmt::format("expected at most {} bytes, got {}", value_bytes_max_, value->size()));
  return std::nullopt;
}

std::optional<std::string> OptionReader::text(const std::string& name) {
  const auto value = untrimmed(name);
  if (!value) return std::nullopt;
  return without_outer_space(*value);
}

std::optional<std::string> OptionReader::secret(const std::string& name) {
  auto value = binary_secret(name);
  const auto is_line_break = [](char c) { return c == '\n' || c == '\r'; };
  if (value && (is_line_break(value->front()) || is_line_break(value->back()))) return without_outer_space(*value);
  return value;
}

std::optional<std::string> OptionReader::binary_secret(const std::string& name) {
  if (non_empty_value(definition_.metadata, name) == nullptr) return untrimmed(name);
  known_.insert(name);
  problem(name, fmt::format("expected {}FromEnv or credentials, got the credential itself", name));
  return std::nullopt;
}

std::optional<std::int64_t> OptionReader::integer(const std::string& name, std::int64_t min) {
  const auto given = text(name);
  if (!given) return std::nullopt;
  if (const auto value = kube::parse_integer(*given); value && *value >= min) return *value;
  if (const auto value = duration_s(name, *given); value && *value == std::floor(*value) && *value >= min)
    return static_cast<std::int64_t>(*value);
  expected(name,
           with_duration_form(name, min == 1 ? "a positive integer" : fmt::format("an integer of at least {}", min)));
  return std::nullopt;
}

std::optional<double> OptionReader::number(const std::string& name) {
  const auto given = text(name);
  if (!given) return std::nullopt;
  const std::string& digits = *given;
  double value = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), value);
  if (error == std::errc{} && end == digits.data() + digits.size() && std::isfinite(value)) return value;
  if (const auto seconds = duration_s(name, digits)) return seconds;
  expected(name, with_duration_form(name, "a number"));
  return std::nullopt;
}

std::optional<bool> OptionReader::boolean(const std::string& name) {
  static const std::set<std::string> yes = {"1", "t", "T", "true", "True", "TRUE"};
  static const std::set<std::string> no = {"0", "f", "F", "false", "False", "FALSE"};
  const auto given = text(name);
  if (!given) return std::nullopt;
  const std::string& word = *given;
  if (yes.contains(word) || no.contains(word)) return yes.contains(word);
  expected(name, "true or false");
  return std::nullopt;
}

std::optional<std::string> OptionReader::choice(const std::string& name, const std::vector<std::string>& allowed) {
  const auto given = text(name);
  if (!given) return std::nullopt;
  if (const auto found = std::ranges::find(allowed, *given); found != allowed.end()) return *found;
  expected(name, fmt::format("one of {}", fmt::join(allowed, ", ")));
  return std::nullopt;
}

std::vector<std::string> OptionReader::list(const std::string& name) {
  const std::string given = text(name).value_or("");
  std::vector<std::string> items;
  for (std::string_view rest = given; !rest.empty();) {
    const std::size_t end = std::min(rest.find(','), rest.size());
    if (std::string item = without_outer_space(rest.substr(0, end)); !item.empty()) items.push_back(std::move(item));
    rest.remove_prefix(std::min(end + 1, rest.size()));
  }
  return items;
}

Parameters OptionReader::pairs(const std::string& name) {
  Parameters pairs;
  for (const std::string& item : list(name)) {
    const std::size_t equals = item.find('=');
    if (equals == std::string::npos || equals == 0) {
      problem(name, "expected NAME=VALUE pairs, separated by ','");  // a value may be a token, so none is shown
      return {};
    }
    pairs[without_outer_space(item.substr(0, equals))] = without_outer_space(item.substr(equals + 1));
  }
  return pairs;
}

void OptionReader::require(const std::string& name) {
  known_.insert(name);
  if (find(name) != nullptr) return;
  if (definition_.unresolved.contains(name + kFromEnvSuffix)) {
    return problem(name + kFromEnvSuffix, "expected a variable that the scale target sets, got one without a value");
  }
  problem(name, "expected a value, got nothing");
}

void OptionReader::problem(const std::string& name, std::string message) {
  const bool from_env = !definition_.metadata.contains(name) && definition_.metadata.contains(name + kFromEnvSuffix);
  problems_.push_back({from_env ? name + kFromEnvSuffix : name, std::move(message)});
}

void OptionReader::expected(const std::string& name, std::string_view what) {
  const std::string* value = find(name);
  std::string got = "nothing";
  if (value != nullptr)
    got = value == non_empty_value(definition_.metadata, name) ? kube::quoted(*value) : "another value";
  problem(name, fmt::format("expected {}, got {}", what, got));
}

std::vector<OptionProblem> OptionReader::finish() {
  known_.insert({"scalerAddress", "tlsCertFile", "unsafeSsl", "enableTLS"});
  const std::vector<std::string_view> known(known_.begin(), known_.end());
  for (const auto& [key, value] : definition_.metadata) {
    const std::string name = key.ends_with(kFromEnvSuffix) ? key.substr(0, key.rfind(kFromEnvSuffix)) : key;
    if (!known_.contains(name)) problems_.push_back({key, kube::unknown_field_message(key, known)});
  }
  return std::move(problems_);
}

}  // namespace gantry::triggers
