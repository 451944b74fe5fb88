// What name servers and brokers answer, two clusters' answers with a line that is "--" between them: made into one answer, which is one
// again for another proxy, and in which no broker's own address is left.
#include <string>
#include <vector>

#include "fuzz.h"
#include "proxy/router/cluster_answers.h"

namespace proxy = gantry::proxy;

FUZZ_TARGET(input) {
  static constexpr std::string_view kBetween = "\n--\n";
  const std::size_t end = input.find(kBetween);
  std::vector<proxy::ClusterAnswer> answers{{"blue", std::string(input.substr(0, end))}};
  if (end != std::string_view::npos) answers.push_back({"green", std::string(input.substr(end + kBetween.size()))});
  const proxy::View view{
      [](std::string_view) { return std::string("proxy:8080"); },
      [](std::string_view broker, std::string_view cluster) { return broker.size() % 2 == 0 || cluster == "blue"; }};
  const gantry::routing::Route route{"r", {}, {{"blue", 90}, {"green", 10}}};
  for (const auto* sends : {static_cast<const gantry::routing::Route*>(nullptr), &route}) {
    const auto merged = proxy::merge_routes(answers, view, sends, sends);
    if (!merged) continue;
    const proxy::ClusterAnswer again[] = {{"blue", *merged}};
    FUZZ_CHECK(proxy::merge_routes(again, view, nullptr, nullptr));
    FUZZ_CHECK(proxy::queues_of(again, view));
  }
  (void)proxy::merge_cluster_infos(answers, view);
  (void)proxy::merge_assignments(answers, [](std::string_view, std::string_view broker) { return broker != "a"; });
  (void)proxy::merge_lists(answers);
}
