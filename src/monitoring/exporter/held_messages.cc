#include "exporter/held_messages.h"

#include <algorithm>

#include "backlog/combine.h"
#include "exporter/readings.h"
#include "rocketmq/gather.h"
#include "rocketmq/member_reports.h"

namespace gantry::exporter {

boost::asio::awaitable<void> HeldMessagesReader::read(ClusterFacts& facts, lag::ReportWait wait) {
  if (rocketmq::are_reports_off()) co_return;
  std::map<std::pair<std::string, std::string>, Pair> pairs;
  for (const BrokerFacts& broker : facts.brokers) {
    for (const auto& [name, group] : broker.groups) {
      if (broker.failed || !group.clients || group.clients->empty() || !group.lite_parent.empty()) continue;
      for (const auto& [topic, queues] : group.stats) {
        if (is_own_topic(topic) || !broker.topics.contains(topic)) continue;
        const lag::FactsAtBroker at_broker = facts_at(broker, topic, name);
        if (at_broker.queues.empty() || !lag::lacks_held(at_broker)) continue;
        Pair& pair = pairs.try_emplace({topic, name}, Pair{{.topic = topic, .group = name}}).first->second;
        pair.query.add(at_broker, {broker.name, broker.address, group.listed});
        pair.query.offsets_at = std::max(pair.query.offsets_at, broker.ended_at);
        pair.is_set_to_pop = at_broker.profile.is_set_to_pop;
      }
    }
  }
  std::vector<boost::asio::awaitable<void>> reads;
  reads.reserve(pairs.size());
  for (auto& [names, pair] : pairs) reads.push_back(read_pair(pair, wait, facts.reported[names]));
  co_await rocketmq::gather(io_, std::move(reads));
}

boost::asio::awaitable<void> HeldMessagesReader::read_pair(Pair& pair, lag::ReportWait wait, ReportedPair& result) {
  lag::HeldQuery& query = pair.query;
  if (!pair.is_set_to_pop) result.mode = co_await modes_.read(query.topic, query.group, query.lists.front(), wait);
  if (result.mode != lag::MemberMode::classic) result.held = co_await held_.read(std::move(query), wait);
}

}  // namespace gantry::exporter
