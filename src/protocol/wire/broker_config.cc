#include "wire/broker_config.h"

#include <string>

#include "base/letter_case.h"

namespace gantry::wire {

std::optional<std::string_view> BrokerConfig::find(std::string_view name) const {
  for (std::size_t at = body_.find(name); at != std::string_view::npos; at = body_.find(name, at + 1)) {
    const std::string_view rest = body_.substr(at + name.size());
    const bool begins_line = at == 0 || body_[at - 1] == '\n';
    if (begins_line && rest.starts_with('=')) return rest.substr(0, rest.find_first_of("\r\n")).substr(1);
  }
  return std::nullopt;
}

bool BrokerConfig::is_true(std::string_view name) const { return lowered(std::string(value(name))) == "true"; }

bool BrokerConfig::is_false(std::string_view name) const { return lowered(std::string(value(name))) == "false"; }

bool BrokerConfig::has_replicas() const {
  return uses_controller() || is_true("enableDLegerCommitLog") || value("brokerRole") == "SYNC_MASTER";
}

}  // namespace gantry::wire
