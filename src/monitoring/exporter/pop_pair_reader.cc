#include "exporter/pop_pair_reader.h"

#include <algorithm>
#include <utility>

#include "exporter/readings.h"
#include "rocketmq/for_each.h"

namespace gantry::exporter {
namespace {

PopPairs find_pop_pairs(const ClusterFacts& facts) {
  PopPairs pairs;
  for (const BrokerFacts& broker : facts.brokers) {
    for (const auto& [name, group] : broker.groups) {
      if (broker.topics.contains(group.lite_parent)) pairs[{group.lite_parent, name}].is_lite = true;
    }
  }
  if (facts.errors.empty()) return pairs;
  for_each_pair(facts, [&](std::string_view topic, std::string_view group) {
    const std::pair<std::string, std::string> names(topic, group);
    const auto is_lacking = [&](const auto& broker) { return lacks_offsets(facts, broker, names.first, names.second); };
    if (!is_own_topic(topic) && std::ranges::any_of(facts.brokers, is_lacking)) pairs.try_emplace(names);
  });
  return pairs;
}

bool is_on_unresponsive_broker(const ClusterFacts& facts, const std::string& topic) {
  return std::ranges::any_of(facts.unread_topics, [&](const auto& unread) {
    const auto broker = std::ranges::find(facts.brokers, unread.first, &BrokerFacts::name);
    return unread.second.contains(topic) && (broker == facts.brokers.end() || !broker->fails_only_in_bulk);
  });
}

}  // namespace

PopPairReader::PopPairReader(const std::shared_ptr<rocketmq::Cluster>& cluster, const Config& config)
    : io_(cluster->io()),
      config_(config),
      lag_(cluster, {.remember_broker = config.remember_broker,
                     .timeout = config.request_timeout,
                     .is_server = config.single_run_time.count() == 0,
                     .retired_brokers = config.retired_brokers}) {}

boost::asio::awaitable<void> PopPairReader::read(ClusterFacts& facts) {
  constexpr std::size_t kPairsAtOnce = 8;  // Each sends a broker several requests at once.
  facts.pop_pairs = find_pop_pairs(facts);
  if (facts.is_at_endpoint) {
    for (const auto& pair : config_.named_pairs) facts.pop_pairs.try_emplace(pair);
  }
  const rocketmq::Deadline deadline =
      std::chrono::steady_clock::now() + std::max(config_.request_timeout, config_.single_run_time);
  rocketmq::IndexedWork<void> read_one = [&](std::size_t) { return read_next(facts, deadline); };
  co_await rocketmq::for_each(io_, facts.pop_pairs.size(), kPairsAtOnce, std::move(read_one));
}

boost::asio::awaitable<void> PopPairReader::read_next(ClusterFacts& facts, rocketmq::Deadline deadline) {
  if (std::chrono::steady_clock::now() >= deadline) co_return;
  auto pair = facts.pop_pairs.upper_bound(last_read_);
  if (pair == facts.pop_pairs.end()) pair = facts.pop_pairs.begin();
  last_read_ = pair->first;
  lag::LagQuery query{.topic = pair->first.first, .group = pair->first.second, .policy = config_.policy};
  // Its lag is unknown anyway, and the reading would wait for the unresponsive broker.
  if (is_on_unresponsive_broker(facts, query.topic)) co_return;
  query.needs.dead_letter = false;
  if (const auto given = config_.filters.find(pair->first); given != config_.filters.end()) {
    query.filter = given->second;
  }
  auto reading = co_await lag_.read(std::move(query));
  if (reading) {
    reading->queues = {};
    pair->second.reading = std::move(*reading);
  } else {
    ++facts.errors["pop_group"];
  }
}

}  // namespace gantry::exporter
