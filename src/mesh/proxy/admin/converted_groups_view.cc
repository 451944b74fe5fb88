#include "proxy/admin/converted_groups_view.h"

#include <boost/json/object.hpp>
#include <functional>

#include "base/json_members.h"
#include "base/utf8.h"

namespace gantry::proxy {

void write_converted_group_metrics(prometheus::TextWriter& out, std::span<const pull_via_pop::GroupStats> groups) {
  using pull_via_pop::GroupStats;
  constexpr auto kGauge = prometheus::SeriesType::gauge, kCounter = prometheus::SeriesType::counter;
  const auto write = [&](const char* name, prometheus::SeriesType type, const char* help, auto value) {
    out.family(name, type, help);
    for (const GroupStats& group : groups)
      out.sample(prometheus::labels({{"group", group.name}}), std::invoke(value, group));
  };
  write("gantry_proxy_pop_consumers", kGauge, "Converted consumers.", &GroupStats::consumers);
  write("gantry_proxy_pop_held_messages", kGauge,
        "Messages popped, and neither acknowledged nor released. The broker's offsets may not show them as lag.",
        &GroupStats::held_messages);
  write("gantry_proxy_pop_oldest_held_seconds", kGauge,
        "Time since the oldest held message was popped; 0 if none is held.",
        [](const GroupStats& group) { return static_cast<double>(group.oldest_held_ms.value_or(0)) / 1'000; });
  write("gantry_proxy_pop_paused_queues", kGauge,
        "Queues from which a consumer has got nothing for 5 s, because too many finished messages are uncommitted.",
        &GroupStats::paused_queues);
  write("gantry_proxy_pop_messages_total", kCounter, "Messages popped for converted consumers.", &GroupStats::popped);
  write("gantry_proxy_pop_redeliveries_total", kCounter, "Popped messages that had been popped or sent back before.",
        &GroupStats::redeliveries);
  write("gantry_proxy_pop_skipped_total", kCounter,
        "Acknowledged messages that a broker failover replayed, and that were not delivered again.",
        &GroupStats::skipped);
  write("gantry_proxy_pop_renewals_total", kCounter, "Extensions of a held message's invisible time.",
        &GroupStats::renewals);
  write("gantry_proxy_pop_releases_total", kCounter, "Held messages given back to the group.", &GroupStats::releases);
  write("gantry_proxy_pop_widened_windows_total", kCounter,
        "Times that a consumer had free handlers although its window of assumed size was full.",
        &GroupStats::widened_windows);
  write("gantry_proxy_pop_refused_consumers_total", kCounter,
        "Consumer connections that were refused for their behaviour or credentials.", &GroupStats::refused_consumers);
  out.family("gantry_proxy_pop_objections", kGauge,
             "1 for each reason for which a connected consumer keeps pulling, or is refused by a converted group.");
  for (const GroupStats& group : groups) {
    for (const std::string& reason : group.objections)
      out.sample(prometheus::labels({{"group", group.name}, {"reason", reason}}), std::uint64_t{1});
  }
}

boost::json::array converted_groups_json(std::span<const pull_via_pop::GroupStats> groups) {
  namespace json = boost::json;
  json::array rows;
  for (const pull_via_pop::GroupStats& group : groups) {
    json::array warnings;
    for (const std::string& warning : group.warnings) warnings.emplace_back(as_utf8(warning));
    rows.push_back(json::object{
        {"group", group.name},
        {"consumers", group.consumers},
        {"held_messages", group.held_messages},
        {"oldest_held_ms", group.oldest_held_ms ? json::value(*group.oldest_held_ms) : json::value(nullptr)},
        {"messages", group.popped},
        {"redeliveries", group.redeliveries},
        {"renewals", group.renewals},
        {"releases", group.releases},
        {"refused_consumers", group.refused_consumers},
        {"last_refusal", text_or_null(as_utf8(group.last_refusal))},
        {"warnings", std::move(warnings)}});
  }
  return rows;
}

}  // namespace gantry::proxy
