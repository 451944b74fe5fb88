#include "triggers/trigger_reader.h"

#include "net/clock.h"
#include "triggers/default_settings.h"
#include "triggers/delay_options.h"
#include "triggers/delay_trigger.h"
#include "triggers/group_share.h"
#include "triggers/lower_bound_trigger.h"
#include "triggers/one_replica_trigger.h"

namespace gantry::triggers {

TriggerReader::TriggerReader(boost::asio::io_context& io, SourceTable table,
                             std::map<std::string, SourceSettings> settings, Credentials credentials)
    : table_(std::move(table)),
      histories_(std::make_shared<FlowHistories>()),
      responses_(std::make_shared<LastResponses>()),
      visits_(std::make_shared<VisitsByTrigger>()) {
  const auto shared_credentials = std::make_shared<const Credentials>(std::move(credentials));
  for (const std::string& name : table_.names()) {
    const SourceContext context{io, settings.try_emplace(name, default_settings(name)).first->second, shared_credentials};
    sources_.emplace(name, Running{table_.find(name)->create(context), context.settings});
  }
}

Parsed<std::shared_ptr<Trigger>> TriggerReader::bind_to(Source& source, const TriggerDefinition& definition) {
  if (has_group_share(definition)) {
    auto info = table_.describe(definition);
    if (!info) return std::unexpected(info.error());
    auto whole = bind_to(source, without_group_share(definition));
    if (!whole) return whole;
    return with_group_share(std::move(*whole), std::move(*info));
  }
  if (!has_delay_options(definition)) return source.bind(definition);
  auto info = table_.describe(definition);
  if (!info) return std::unexpected(info.error());
  auto lag = source.bind(without_delay_options(definition));
  if (!lag) return lag;
  return with_delay_target(std::move(*lag), definition, std::move(*info), histories_);
}

Parsed<std::shared_ptr<Trigger>> TriggerReader::bind(const TriggerDefinition& definition) {
  const auto running = sources_.find(definition.source);
  if (running == sources_.end()) return std::unexpected(table_.describe(definition).error());
  auto trigger = bind_to(*running->second.source, definition);
  if (trigger) trigger = with_lower_bounds(std::move(*trigger), definition, responses_);
  if (trigger) trigger = with_one_replica(std::move(*trigger), definition, visits_);
  const std::set<std::string>& allowed = running->second.settings.allowed_addresses;
  if (!trigger || definition.trusted() || allowed.empty()) return trigger;
  for (const std::string& address : (*trigger)->info().addresses) {
    if (allowed.contains(address)) continue;
    const OptionProblem problem{
        "", fmt::format("{} is not in sources.{}.allowedAddresses of the scaler's configuration", address,
                        definition.source)};
    return std::unexpected(std::vector{problem});
  }
  return trigger;
}

std::chrono::milliseconds TriggerReader::reading_max_age(const Trigger& trigger) const {
  return sources_.at(trigger.info().source).settings.reading_max_age;
}

std::shared_ptr<GuardRecords> TriggerReader::guard_records() const { return {histories_, &histories_->records()}; }

std::size_t TriggerReader::clusters() const {
  std::size_t clusters = 0;
  for (const auto& [name, running] : sources_) clusters += running.source->clusters();
  return clusters;
}

void TriggerReader::close_idle() {
  histories_->forget_idle(net::steady_now_ms());
  for (const auto& [name, running] : sources_) running.source->close_idle();
}

void TriggerReader::stop() {
  for (const auto& [name, running] : sources_) running.source->stop();
}

}  // namespace gantry::triggers
