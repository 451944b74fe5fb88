#include "doctor/failover_advice.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cmath>

#include "base/parse_number.h"
#include "base/split.h"
#include "controller/elections/broker_settings.h"

namespace gantry::doctor {

std::vector<std::string> advise_on_broker(std::string_view what, const wire::BrokerConfig& settings,
                                          std::int32_t version, Findings& findings) {
  if (!settings.uses_controller()) return {};
  const std::string check = fmt::format("{} failover", what);
  const controller::BrokerSettings parsed = controller::broker_settings_of(settings);
  const auto risks = controller::durability_risks({version, parsed});
  for (const auto& risk : risks) findings.add(Findings::State::warning, check, risk.found, risk.advice);
  if (risks.empty()) {
    findings.add(Findings::State::ok, check,
                 "acknowledged messages survive the loss of the master; topics, groups and offsets of its last 13 s "
                 "may not");
  }
  if (settings.find("haSendHeartbeatInterval") && parsed.ha_heartbeat_ms > 1'000) {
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
  return split_non_empty(settings.value("controllerAddr"), ";");
}

void advise_on_disk(std::string_view what, const wire::BrokerConfig& settings,
                    const std::map<std::string, std::string>& runtime_info, Findings& findings) {
  if (!settings.find("diskSpaceWarningLevelRatio")) return;  // Other brokers have other limits.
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
    return std::clamp(parse_number<int>(settings.value(name)).value_or(high), low, high);
  };
  const double full = percent("diskSpaceWarningLevelRatio", 35, 90);
  const double forced = percent("diskSpaceCleanForciblyRatio", 30, 85);
  const std::string check = fmt::format("{} disk", what);
  const std::string used = fmt::format("{:.0f}% used", *used_percent);
  if (*used_percent > full) {
    const bool master = settings.value("brokerRole") != "SLAVE";
    const bool movable = master && settings.uses_controller();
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
  const auto unclean = settings.find("enableElectUncleanMaster");
  if (unclean != settings.end() && controller::parse_boolean(unclean->second) == true) {
    findings.add(Findings::State::warning, std::string(what),
                 "enableElectUncleanMaster=true: a member that is not in sync may become master",
                 "what only the others have is lost then; set enableElectUncleanMaster=false");
  } else {
    findings.add(Findings::State::ok, std::string(what), "only members in sync become master");
  }
}

}  // namespace gantry::doctor
