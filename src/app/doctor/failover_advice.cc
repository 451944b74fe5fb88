#include "doctor/failover_advice.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cmath>

#include "base/parse_number.h"
#include "base/split.h"
#include "base/temporary.h"
#include "controller/elections/broker_settings.h"

namespace gantry::doctor {

namespace {

std::string_view value_of(const controller::Properties& settings, std::string_view name, std::string_view otherwise) {
  const auto found = settings.find(name);
  return found == settings.end() ? otherwise : std::string_view(found->second);
}
void value_of(Temporary<controller::Properties> auto&& settings, std::string_view name,
              std::string_view otherwise) = delete;

bool is_enabled(const controller::Properties& settings, std::string_view name) {
  return controller::parse_boolean(value_of(settings, name, "false")).value_or(false);
}

}  // namespace

std::vector<std::string> advise_on_broker(std::string_view what, const controller::Properties& settings,
                                          std::int32_t version, Findings& findings) {
  if (!is_enabled(settings, "enableControllerMode")) return {};
  const std::string check = fmt::format("{} failover", what);
  const controller::BrokerSettings parsed = controller::broker_settings_of(settings);
  const auto risks = controller::durability_risks({version, parsed});
  for (const auto& risk : risks) findings.add(Findings::State::warning, check, risk.found, risk.advice);
  if (risks.empty()) {
    findings.add(Findings::State::ok, check,
                 "acknowledged messages survive the loss of the master; topics, groups and offsets of its last 13 s "
                 "may not");
  }
  if (settings.contains("haSendHeartbeatInterval") && parsed.ha_heartbeat_ms > 1'000) {
    findings.add(Findings::State::warning, check,
                 fmt::format("haSendHeartbeatInterval={}: every change of master pauses sends for that many ms",
                             parsed.ha_heartbeat_ms),
                 fmt::format("set haSendHeartbeatInterval={}, or start the controllers with --tune-brokers",
                             controller::recommended_settings().ha_heartbeat_ms));
  }
  if (parsed.async_learner && parsed.acts_as_master) {
    findings.add(Findings::State::warning, check, "it is the master although it has asyncLearner=true",
                 "it was the first of its set to start; move mastership away with gantry controller drain");
  }
  return split_non_empty(value_of(settings, "controllerAddr", ""), ";");
}

void advise_on_disk(std::string_view what, const controller::Properties& settings,
                    const std::map<std::string, std::string>& runtime_info, Findings& findings) {
  if (!settings.contains("diskSpaceWarningLevelRatio")) return;  // Other brokers have other limits.
  std::optional<double> used_percent;
  for (const char* name : {"commitLogDiskRatio", "consumeQueueDiskRatio"}) {
    const auto found = runtime_info.find(name);
    if (found == runtime_info.end()) continue;
    double ratio = -1;  // Also what a broker sends if it cannot tell.
    std::from_chars(found->second.data(), found->second.data() + found->second.size(), ratio);
    if (ratio >= 0) used_percent = std::max(used_percent.value_or(0), std::round(ratio * 100));
  }
  if (!used_percent) return;
  // DefaultMessageStore limits both settings to these ranges.
  const auto percent = [&](std::string_view name, int low, int high) {
    return std::clamp(parse_number<int>(value_of(settings, name, "")).value_or(high), low, high);
  };
  const double full = percent("diskSpaceWarningLevelRatio", 35, 90);
  const double forced = percent("diskSpaceCleanForciblyRatio", 30, 85);
  const std::string check = fmt::format("{} disk", what);
  const std::string used = fmt::format("{:.0f}% used", *used_percent);
  if (*used_percent > full) {
    const bool master = value_of(settings, "brokerRole", "") != "SLAVE";
    const bool movable = master && is_enabled(settings, "enableControllerMode");
    findings.add(master ? Findings::State::failed : Findings::State::warning, check,
                 fmt::format("{}: above {:.0f}%, {}", used, full,
                             master ? "the broker rejects every send" : "it would reject every send as the master"),
                 movable ? "free space, or move mastership away with: gantry controller elect SET --broker-id N"
                         : "free space, or enlarge the volume");
  } else if (*used_percent > forced) {
    findings.add(Findings::State::warning, check,
                 fmt::format("{}: above {:.0f}%, the broker deletes messages before they expire", used, forced),
                 fmt::format("free space, or enlarge the volume: sends fail above {:.0f}%", full));
  } else {
    findings.add(Findings::State::ok, check, used);
  }
}

void advise_on_controller(std::string_view what, const controller::Properties& settings, Findings& findings) {
  if (is_enabled(settings, "enableElectUncleanMaster")) {
    findings.add(Findings::State::warning, std::string(what),
                 "enableElectUncleanMaster=true: a member that is not in sync may become master",
                 "what only the others have is lost then; set enableElectUncleanMaster=false");
  } else {
    findings.add(Findings::State::ok, std::string(what), "only members in sync become master");
  }
}

}  // namespace gantry::doctor
