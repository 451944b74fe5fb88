#include "exporter/held_messages.h"

#include <algorithm>

#include "exporter/readings.h"
#include "rocketmq/gather.h"
#include "rocketmq/member_reports.h"

namespace gantry::exporter {
namespace {

// Gantry's broker reports the messages in flight with the offsets.
bool lacks_held_messages(const BrokerFacts& broker, const std::string& topic, const std::string& group) {
  const GroupFacts& facts = broker.groups.at(group);
  const auto is_reported = [](const GroupQueue& queue) { return queue.pop_in_flight.has_value(); };
  return facts.clients && !facts.clients->empty() && facts.lite_parent.empty() &&
         std::ranges::none_of(facts.stats.at(topic), is_reported) && shows_pop(broker, topic, group);
}

}  // namespace

boost::asio::awaitable<void> HeldMessagesReader::read(ClusterFacts& facts, lag::ReportWait wait) {
  if (rocketmq::are_reports_off()) co_return;
  std::map<std::pair<std::string, std::string>, Pair> pairs;
  for (const BrokerFacts& broker : facts.brokers) {
    for (const auto& [name, group] : broker.groups) {
      for (const auto& [topic, queues] : group.stats) {
        if (broker.failed || is_own_topic(topic) || !lacks_held_messages(broker, topic, name)) continue;
        Pair& pair = pairs.try_emplace({topic, name}, Pair{{.topic = topic, .group = name}}).first->second;
        pair.query.lists.push_back({broker.name, broker.address, group.listed});
        pair.query.offsets_at = std::max(pair.query.offsets_at, broker.ended_at);
        for (const GroupQueue& queue : queues)
          pair.query.offsets[broker.name] += static_cast<std::uint64_t>(queue.consumer_offset);
        const auto details = group.details.find(topic);
        if (details == group.details.end()) continue;
        const lag::GroupProfile& profile = details->second.profile;
        pair.is_set_to_pop = profile.is_set_to_pop;
        if (profile.filter && !profile.filter->matches_everything()) pair.query.own_share.reset();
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
