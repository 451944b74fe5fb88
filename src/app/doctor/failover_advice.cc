#include <fmt/format.h>

#include "base/parse_number.h"
#include "base/temporary.h"
#include "doctor/failover_advice.h"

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
                                          Findings& findings) {
  if (!is_enabled(settings, "enableControllerMode")) return {};
  const std::string check = fmt::format("{} failover", what);
  bool safe = true;
  const auto warn = [&](std::string found, std::string advice) {
    safe = false;
    findings.add(Findings::State::warning, check, std::move(found), std::move(advice));
  };
  if (!is_enabled(settings, "allAckInSyncStateSet")) {
    warn("allAckInSyncStateSet=false: messages are acknowledged that a member in sync does not have yet",
         "it may become master and they are lost; set allAckInSyncStateSet=true");
  }
  const std::string_view in_sync = value_of(settings, "minInSyncReplicas", "1");
  if (const auto count = parse_number<std::int64_t>(in_sync); !count || *count < 2) {
    warn(fmt::format("minInSyncReplicas={}: messages are acknowledged that the master alone has", in_sync),
         "they are lost with its disk; set minInSyncReplicas=2");
  }
  if (safe) findings.add(Findings::State::ok, check, "acknowledged messages survive the loss of the master");

  std::vector<std::string> controllers;
  std::string_view rest = value_of(settings, "controllerAddr", "");
  while (!rest.empty()) {
    const auto end = rest.find(';');
    if (const std::string_view one = rest.substr(0, end); !one.empty()) controllers.emplace_back(one);
    rest = end == std::string_view::npos ? std::string_view{} : rest.substr(end + 1);
  }
  return controllers;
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
