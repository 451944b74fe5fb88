#include "triggers/source.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "kube/scalar.h"
#include "triggers/delay_options.h"
#include "triggers/group_share.h"

namespace gantry::triggers {

boost::asio::awaitable<Result<lag::HeldLag>> Trigger::read_per_consumer(std::chrono::milliseconds) {
  co_return fail(Errc::unimplemented, "the source {} has no per-pod values: use an External or an Object metric",
                 info_.source);
}

boost::asio::awaitable<Arrival> Trigger::wait_for_arrival(std::chrono::milliseconds) { co_return Arrival::impossible; }

void SourceTable::put(SourceType type) {
  const auto found = std::ranges::find(types_, type.name, &SourceType::name);
  if (found == types_.end()) return types_.push_back(std::move(type));
  *found = std::move(type);
}

const SourceType* SourceTable::find(std::string_view name) const {
  const auto found = std::ranges::find(types_, name, &SourceType::name);
  return found == types_.end() ? nullptr : &*found;
}

std::vector<std::string> SourceTable::names() const {
  std::vector<std::string> names;
  names.reserve(types_.size());
  for (const SourceType& type : types_) names.push_back(type.name);
  return names;
}

Parsed<TriggerInfo> SourceTable::describe(const TriggerDefinition& definition) const {
  if (has_group_share(definition)) return describe_group_share(definition, describe(without_group_share(definition)));
  if (const SourceType* type = find(definition.source)) return describe_with_delay_options(*type, definition);
  const OptionProblem problem{
      "source", fmt::format("expected one of {}, got {}", fmt::join(names(), ", "), kube::quoted(definition.source))};
  return std::unexpected(std::vector{problem});
}

}  // namespace gantry::triggers
