#include "proxy/admin/outages_view.h"

#include <algorithm>
#include <boost/json/object.hpp>
#include <map>
#include <ranges>
#include <vector>

#include "wire/codes.h"

namespace gantry::proxy {

namespace json = boost::json;

namespace {

constexpr std::size_t kShownMax = 20;

struct Outage {
  std::string_view topic, requests;
  std::uint64_t failed = 0, completed = 0;
  Traffic::Failures failures{};
  RecentClients clients{};

  void add(const Traffic::Series& now, const Traffic::Series& before) {
    failed += now.failed - before.failed;
    completed += now.failed + now.succeeded - before.failed - before.succeeded;
    for (const auto& [code, count] : now.failures) {
      const auto earlier = before.failures.find(code);
      const std::uint64_t more = count - (earlier == before.failures.end() ? 0 : earlier->second);
      if (more > 0) failures[code] += more;
    }
    if (now.failed > before.failed) clients.add_all(now.clients);
  }

  // A starting consumer's first reads often fail, and few long polls complete, so reads need a larger share.
  bool is_worth_showing() const { return failed > 0 && failed * (requests == "reads" ? 2 : 100) >= completed; }
};

// Empty for the requests whose failure stops no messages.
std::string_view outage_kind(std::int32_t code) {
  if (code == wire::request_code::kGetRouteinfoByTopic) return "lookups";
  if (routing::routed_as(code) == routing::kSends) return "sends";
  return routing::routed_as(code) == routing::kReads ? "reads" : "";
}

std::vector<Outage> outages_of(const RecentViews::Span& seen) {
  std::map<std::pair<std::string_view, std::string_view>, Outage> by_topic;
  const auto outage_of = [&](std::string_view topic, std::string_view requests) -> Outage& {
    return by_topic.try_emplace({topic, requests}, topic, requests).first->second;
  };
  for (std::size_t place = 0; place < seen.now->traffic.size(); ++place) {
    const Traffic::Series& series = seen.now->traffic[place];
    const Traffic::Series* before = seen.series_before(place);
    const std::string_view kind = outage_kind(series.code);
    if (before != nullptr && !kind.empty() && !series.topic.empty()) outage_of(series.topic, kind).add(series, *before);
  }
  for (const MissingTopics::Topic& missing : seen.now->missing_topics) {
    Outage& outage = outage_of(missing.name, "lookups");
    outage.failed += missing.lookups;
    outage.completed = std::max(outage.completed, outage.failed);
    outage.failures[wire::response_code::kTopicNotExist] += missing.lookups;
    outage.clients.add_all(missing.clients);
  }
  return by_topic | std::views::values | std::views::filter(&Outage::is_worth_showing) | std::ranges::to<std::vector>();
}

}  // namespace

json::array failures_json(const Traffic::Failures& failures) {
  std::vector<std::pair<std::int32_t, std::uint64_t>> sorted(failures.begin(), failures.end());
  std::ranges::stable_sort(sorted, std::greater(), [](const auto& entry) { return entry.second; });
  json::array list;
  for (const auto& [code, count] : sorted) list.push_back(json::object{{"code", code}, {"count", count}});
  return list;
}

json::array outages_json(const RecentViews::Span& seen) {
  std::vector<Outage> outages = outages_of(seen);
  std::ranges::stable_sort(outages, std::greater(), &Outage::failed);
  json::array list;
  for (const Outage& outage : outages | std::views::take(kShownMax)) {
    const std::vector<std::string>& hosts = outage.clients.hosts();
    list.push_back(json::object{{"topic", outage.topic},
                                {"requests", outage.requests},
                                {"failed", outage.failed},
                                {"completed", outage.completed},
                                {"by_code", failures_json(outage.failures)},
                                {"clients", json::array(hosts.begin(), hosts.end())}});
  }
  return list;
}

}  // namespace gantry::proxy
