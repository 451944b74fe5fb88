#include "exporter/readings.h"

#include <fmt/format.h>

#include <algorithm>

#include "backlog/combine.h"
#include "backlog/retry_topics.h"
#include "base/temporary.h"
#include "queueing/client_id.h"
#include "queueing/member_id.h"
#include "queueing/topic_names.h"
#include "wire/bodies/heartbeat.h"

namespace gantry::exporter {
namespace {

constexpr std::size_t kBrokersRememberedMax = 1'024;

// What only a broker that is not asked about its queues by 202 could say.
using Committed = std::map<std::int32_t, std::int64_t>;

const Committed* committed_of(const BrokerFacts& broker, std::string_view topic, std::string_view group) {
  const auto found = broker.committed->find(fmt::format("{}@{}", topic, group));
  return found == broker.committed->end() ? nullptr : &found->second;
}

const GroupFacts* group_of(const BrokerFacts& broker, std::string_view group) {
  const auto found = broker.groups.find(std::string(group));
  return found == broker.groups.end() ? nullptr : &found->second;
}

// `mqadmin deleteSubGroup` leaves a group's offsets and retry topic behind.
bool is_deleted(const ClusterFacts& facts, std::string_view name) {
  return std::ranges::all_of(facts.brokers, [&](const BrokerFacts& broker) {
    if (broker.failed) return true;
    const GroupFacts* group = group_of(broker, name);
    if (group == nullptr) return broker.lists_all_groups;
    const bool is_in_use = !group->subscriptions.empty() || !group->clients || !group->clients->empty();
    return broker.lists_all_groups && !group->is_listed && !is_in_use;
  });
}

std::optional<std::int64_t> offset_in(const Committed* committed, std::int32_t queue_id) {
  if (committed == nullptr) return std::nullopt;
  const auto at = committed->find(queue_id);
  return at == committed->end() ? std::nullopt : std::optional(at->second);
}

// Messages that the group has still to take. Errors: not_found if the topic does not exist, or is another group's.
std::expected<std::int64_t, Errc> pending_in(const BrokerFacts& broker, const lag::RetryTopic& topic,
                                             std::string_view group) {
  const auto found = broker.topics.find(topic.name);
  if (found == broker.topics.end()) return std::unexpected(Errc::not_found);
  if (!found->second.queues || !broker.committed) return std::unexpected(Errc::unavailable);
  const Committed* committed = committed_of(broker, topic.name, group);
  std::vector<lag::RetryQueue> queues;
  for (const TopicQueue& queue : *found->second.queues) queues.push_back({queue, offset_in(committed, queue.queue_id)});
  if (const auto pending = lag::pending_retries(topic, queues)) return *pending;
  return std::unexpected(Errc::not_found);
}

// Empty if it is unknown.
std::optional<std::int64_t> count_of(std::expected<std::int64_t, Errc> pending) {
  if (pending || pending.error() == Errc::not_found) return pending.value_or(0);
  return std::nullopt;
}

// It needs no offsets, so it also holds in a cycle in which their requests have failed.
bool has_pop_retry_topic(const BrokerFacts& broker, const std::string& topic, const std::string& group) {
  return std::ranges::any_of(lag::retry_topics(topic, group), [&](const lag::RetryTopic& one) {
    if (!one.is_of_pop() || !broker.topics.contains(one.name)) return false;
    return !one.needs_commit() || (broker.committed && committed_of(broker, one.name, group) != nullptr);
  });
}

Result<lag::Retries> retries_at(const BrokerFacts& broker, const std::string& topic, const std::string& group) {
  lag::Retries retries;
  for (const lag::RetryTopic& one : lag::retry_topics(topic, group)) {
    const auto pending = pending_in(broker, one, group);
    if (!count_of(pending)) return fail(pending.error(), "the offsets of {} were not read", one.name);
    if (pending) lag::add_retries(retries, one, *pending);
  }
  return retries;
}

std::optional<std::int64_t> stored_in(const BrokerFacts& broker, const std::string& topic) {
  const auto found = broker.topics.find(topic);
  if (found == broker.topics.end()) return 0;
  if (!found->second.queues) return std::nullopt;
  return lag::stored_in(*found->second.queues);
}

// An empty one makes the sum empty.
void add(std::optional<std::int64_t>& sum, std::optional<std::int64_t> part) {
  if (sum && part && !__builtin_add_overflow(*sum, *part, &*sum)) return;
  sum.reset();
}

// "topic@group": names of topics and groups have no '@'.
std::pair<std::string_view, std::string_view> split_key(std::string_view key) {
  const std::size_t at = key.rfind('@');
  if (at == std::string_view::npos) return {};
  return {key.substr(0, at), key.substr(at + 1)};
}
void split_key(Temporary<std::string> auto&& key) = delete;

lag::FactsAtBroker unread_broker(const std::string& name) {
  return {.name = name, .failed = Error{Errc::unavailable, "a broker's offsets were not read"}};
}

bool has_unread_mode(const BrokerFacts& broker, const std::string& topic, const std::string& group) {
  const GroupFacts* known = group_of(broker, group);
  if (known == nullptr) return false;
  const auto details = known->details.find(topic);
  return details != known->details.end() && details->second.is_mode_unread;
}

void fill_share(const PairReading& pair, BrokerShare& share) {
  if (const GroupFacts* group = group_of(*share.broker, pair.group)) {
    const auto sizes = group->sizes.find(pair.lag.topic);
    if (sizes != group->sizes.end()) share.sizes = &sizes->second;
  }
  share.age_ms = 0;
  for (const auto& queue : std::ranges::equal_range(pair.lag.queues, share.broker->name, {}, &lag::QueueReading::broker)) {
    share.consumer_offset += queue.consumer_offset.value_or(0);
    if (queue.oldest_age_ms && share.age_ms) {
      share.age_ms = std::max(*share.age_ms, *queue.oldest_age_ms);
    } else {
      share.age_ms.reset();
    }
  }
}

}  // namespace

bool is_own_topic(std::string_view topic) {
  return queueing::is_retry_topic(topic) || queueing::is_dead_letter_topic(topic) || queueing::is_system_topic(topic);
}

lag::FactsByQueue queue_facts(const BrokerFacts& broker, const std::string& topic, const std::string& group) {
  const TopicFacts& stored = broker.topics.at(topic);
  lag::FactsByQueue all = lag::facts_of(broker.name, stored.read_queues, *stored.queues);
  if (const GroupFacts* facts = group_of(broker, group)) {
    if (const auto stats = facts->stats.find(topic); stats != facts->stats.end()) {
      for (const GroupQueue& queue : stats->second) lag::add_group(all, queue);
    }
    if (const auto details = facts->details.find(topic); details != facts->details.end()) {
      for (const auto& [id, offset] : details->second.min_offsets) all[id].min_offset = offset;
      lag::add_scanned(all, details->second.scanned);
    }
  }
  if (broker.committed) {
    const Committed* committed = committed_of(broker, topic, group);
    for (auto& [id, facts] : all) {
      if (lag::must_ask_committed(facts)) lag::add_committed(facts, offset_in(committed, id));
    }
  }
  return all;
}

lag::FactsAtBroker facts_at(const BrokerFacts& broker, const std::string& topic, const std::string& group) {
  lag::FactsAtBroker facts{.name = broker.name, .is_slave = broker.is_slave, .is_disputed = broker.is_disputed};
  const TopicFacts& stored = broker.topics.at(topic);
  if (stored.queues) facts.queues = queue_facts(broker, topic, group);
  facts.members.emplace();
  if (const GroupFacts* known = group_of(broker, group)) {
    if (const auto details = known->details.find(topic); details != known->details.end()) {
      facts.profile = details->second.profile;
    } else if (known->listed) {
      facts.profile = lag::profile_of(*known->listed, topic);
    }
    facts.members.emplace(known->listed);
    if (!known->clients) facts.members.emplace(fail(Errc::unavailable, "the request failed"));
  }
  facts.profile.pop = lag::shows_pop(facts) || has_pop_retry_topic(broker, topic, group);
  if (!broker.is_slave)
    facts.inflow = stored.is_read_only ? lag::inflow_of(retries_at(broker, topic, group)) : lag::Inflow::open;
  return facts;
}

bool lacks_offsets(const ClusterFacts& facts, const BrokerFacts& broker, const std::string& topic,
                   const std::string& group) {
  const auto stored = broker.topics.find(topic);
  if (stored == broker.topics.end()) {
    const auto unread = facts.unread_topics.find(broker.name);
    return unread != facts.unread_topics.end() && unread->second.contains(topic);
  }
  if (!stored->second.queues) return true;
  const GroupFacts* known = group_of(broker, group);
  if (known != nullptr && !known->stats_read) return true;
  if (broker.committed) return false;
  const auto is_unclear = [](const auto& entry) { return lag::must_ask_committed(entry.second); };
  return std::ranges::any_of(queue_facts(broker, topic, group), is_unclear);
}

void for_each_pair(const ClusterFacts& facts, const std::function<void(std::string_view, std::string_view)>& visit) {
  for (const BrokerFacts& broker : facts.brokers) {
    if (broker.committed) {
      for (const auto& [key, queues] : *broker.committed) {
        const auto [topic, group] = split_key(key);
        visit(topic, group);
      }
    }
    for (const auto& [group, group_facts] : broker.groups) {
      for (const auto& [topic, queues] : group_facts.stats) visit(topic, group);
      for (const std::string& topic : group_facts.subscriptions) visit(topic, group);
      visit(group_facts.lite_parent, group);
    }
  }
}

void Memory::learn(const ClusterFacts& facts, std::int64_t now_ms, const Config& config) {
  now_ms_ = now_ms;
  std::set<std::string_view> answered, reachable, registered;
  for (const std::string& retired : config.retired_brokers) brokers_.erase(retired);
  for (const BrokerFacts& broker : facts.brokers) {
    if (!broker.address.empty() && !broker.is_slave) registered.insert(broker.name);
    if (!broker.failed || broker.fails_only_in_bulk) reachable.insert(broker.name);
    if (broker.failed) continue;
    answered.insert(broker.name);
    if (!brokers_.contains(broker.name) && brokers_.size() >= kBrokersRememberedMax) continue;
    Held& held = brokers_[broker.name];
    held.seen_ms = now_ms;
    held.topics.clear();
    for (const auto& [topic, topic_facts] : broker.topics) held.topics.insert(held.topics.end(), topic);
  }
  for (const auto& [broker, topics] : facts.unread_topics) {
    if (!brokers_.contains(broker) && brokers_.size() >= kBrokersRememberedMax) continue;
    Held& held = brokers_[broker];
    held.seen_ms = now_ms;
    held.topics.insert(topics.begin(), topics.end());
  }
  unread_broker_ = false;
  for (const std::string& expected : config.expected_brokers) {
    if (const auto held = brokers_.find(expected); held != brokers_.end()) {
      held->second.seen_ms = now_ms;
    } else {
      unread_broker_ = true;
    }
  }
  const std::int64_t remember_ms = std::chrono::milliseconds(config.remember_broker).count();
  std::erase_if(brokers_, [&](const auto& entry) { return now_ms - entry.second.seen_ms > remember_ms; });
  missing_.clear();
  unreachable_.clear();
  for (const auto& [broker, held] : brokers_) {
    if (answered.contains(broker)) continue;
    for (const std::string& topic : held.topics) missing_[topic].insert(registered.contains(broker) ? "" : broker);
    if (!reachable.contains(broker)) unreachable_.insert(held.topics.begin(), held.topics.end());
  }
}

std::set<std::string> Memory::missing_holders(std::string_view topic) const {
  const auto found = missing_.find(topic);
  std::set<std::string> names = found == missing_.end() ? std::set<std::string>() : found->second;
  if (unread_broker_) names.emplace();
  return names;
}

Readings::Readings(const ClusterFacts& facts, Memory& memory, const Config& config)
    : facts_(facts), memory_(memory), config_(config) {
  for (const BrokerFacts& broker : facts.brokers) {
    for (const auto& [topic, topic_facts] : broker.topics) holders_[topic].emplace_back(&broker, &topic_facts);
  }
  find_pairs();
}

void Readings::find_pairs() {
  std::set<std::pair<std::string_view, std::string_view>> found, unusable;
  const auto note = [&](std::string_view topic, std::string_view group) {
    if (topic.empty() || group.empty() || is_own_topic(topic)) return;
    // offsets outlive their topic; one that a silent broker held is unknown, not gone
    if (!holders_.contains(topic) && !memory_.held_elsewhere(topic)) return;
    if (topic.size() > config_.label_bytes_max || group.size() > config_.label_bytes_max ||
        !queueing::is_valid_group(group) || !queueing::is_valid_topic(topic)) {
      unusable.emplace(topic, group);
      return;
    }
    found.emplace(topic, group);
  };
  for_each_pair(facts_, note);
  std::erase_if(found, [&](const auto& pair) { return is_deleted(facts_, pair.second); });
  for (const auto& [names, pair] : facts_.pop_pairs) {
    if (facts_.is_at_endpoint && pair.reading) found.emplace(names.first, names.second);
  }
  unusable_names_ = unusable.size();
  names_.assign(found.begin(), found.end());
  if (names_.size() > config_.pairs_max) {
    dropped_pairs_ = names_.size() - config_.pairs_max;
    names_.resize(config_.pairs_max);
  }
  pairs_.reserve(names_.size());
}

void Readings::read_next_pair() {
  const auto [topic, group] = names_[pairs_.size()];
  PairReading& pair = pairs_.emplace_back();
  pair.topic = topic;
  pair.group = group;
  lag::PairFacts facts{std::string(topic), std::string(group), config_.policy};
  std::set<std::string> unread = memory_.missing_holders(topic);
  bool is_earlier = false, is_mode_unread = false;
  if (const auto holders = holders_.find(topic); holders != holders_.end()) {
    facts.brokers.reserve(holders->second.size());
    for (const auto& [broker, topic_facts] : holders->second) {
      if (pair.cluster.empty()) pair.cluster = broker->cluster;
      // A broker that failed halfway has offsets but no filter scans, so it would count other tags as lag.
      if (broker->failed || lacks_offsets(facts_, *broker, facts.topic, facts.group)) {
        unread.emplace();
        continue;
      }
      facts.brokers.push_back(facts_at(*broker, facts.topic, facts.group));
      is_earlier = is_earlier || broker->is_being_read;
      is_mode_unread = is_mode_unread || has_unread_mode(*broker, facts.topic, facts.group);
      // A slave's offsets are behind, and Prometheus would take the step back for a counter reset.
      if (!broker->is_slave) pair.shares.push_back({broker});
    }
  }
  for (const std::string& name : unread) facts.brokers.push_back(unread_broker(name));
  memory_.groups().drained.leave_out(facts, memory_.now_ms());
  for (const std::string& name : facts.drained) drained_[group].insert(name);
  const bool complete = std::ranges::none_of(facts.brokers, [](const auto& one) { return one.failed.has_value(); });
  pair.offsets_known = complete && !facts_.is_at_endpoint;
  add_reports(group, facts);
  pair.lag = lag::combine(std::move(facts), memory_.groups(), memory_.now_ms());
  if (is_earlier) pair.lag.estimates.emplace_back("a slow broker's offsets are from an earlier cycle");
  if (is_mode_unread && pair.lag.lag == 0)
    pair.lag.gaps.push_back({lag::Gap::Kind::reports, "the consumers may use POP, and hold messages"});
  if (!pair.lag.consumers) groups_with_unknown_members_.insert(group);
  if (pair.lag.broadcasting) pair.shares.clear();
  for (BrokerShare& share : pair.shares) fill_share(pair, share);
  pair.lag.queues = std::vector<lag::QueueReading>();  // not kept: ten thousand pairs have many
  const auto pop = facts_.pop_pairs.find({pair.lag.topic, pair.lag.group});
  if (pop != facts_.pop_pairs.end() && !memory_.is_out_of_reach(topic)) use_pop_reading(pair, pop->second);
  auto [known, first] = group_complete_.try_emplace(group, complete);
  if (!first) known->second = known->second && complete;
}

void Readings::add_reports(std::string_view group, lag::PairFacts& facts) {
  if (facts_.reported.empty()) return;
  const auto reported = facts_.reported.find({facts.topic, facts.group});
  if (reported == facts_.reported.end()) return;
  for (lag::FactsAtBroker& broker : facts.brokers) broker.member_mode = reported->second.mode;
  facts.held = reported->second.held;
  if (!facts.held || facts_.pop_pairs.contains(reported->first)) return;
  for (const auto& [queue, held] : facts.held->queues) held_retries_[group] += held.retried;
}

void Readings::use_pop_reading(PairReading& pair, const PopPair& pop) {
  if (pop.is_lite) {  // Its offsets in the parent topic mean nothing.
    pair.shares.clear();
    pair.offsets_known = false;
    pair.lag = pop.reading.value_or(lag::LagReading{});
  } else if (pop.reading) {
    pair.lag = *pop.reading;
    if (pair.lag.retry && pair.lag.retry_ready) held_retries_[pair.group] += *pair.lag.retry - *pair.lag.retry_ready;
  }
}

void Readings::finish() {
  if (facts_.is_at_endpoint) {  // The retry topics are those of the group's first pair.
    for (const PairReading& pair : pairs_) {
      if (std::ranges::find(groups_, pair.group, &GroupReading::group) != groups_.end()) continue;
      GroupReading& group = groups_.emplace_back();
      group.group = pair.group;
      group.retry = pair.lag.retry;
      group.consumers = pair.lag.consumers;
    }
    return;
  }
  std::set<std::string_view> all;
  for (const BrokerFacts& broker : facts_.brokers) {
    for (const auto& [group, group_facts] : broker.groups) all.insert(group);
  }
  for (const PairReading& pair : pairs_) all.insert(pair.group);
  for (const std::string_view group : all) read_group(group);
}

bool Readings::may_hide_retries(std::string_view topic, std::string_view group) const {
  const auto drained = drained_.find(group);
  if (drained == drained_.end()) return memory_.held_elsewhere(topic);
  return !std::ranges::includes(drained->second, memory_.missing_holders(topic));
}

void Readings::read_group(std::string_view name) {
  if (name.size() > config_.label_bytes_max || !queueing::is_valid_group(name) || is_deleted(facts_, name)) return;
  GroupReading group;
  group.group = name;
  const auto complete = group_complete_.find(name);
  bool clients_known = complete == group_complete_.end() || complete->second;
  bool exists = complete != group_complete_.end();
  std::set<std::string_view> clients;
  const std::string own(name);
  const std::string retry = queueing::retry_topic(own), dead_letters = queueing::dead_letter_topic(own);
  group.retry = group.classic_retry = group.dead_letter = clients_known ? std::optional<std::int64_t>(0) : std::nullopt;
  if (may_hide_retries(retry, name)) group.retry = group.classic_retry = std::nullopt;
  if (memory_.held_elsewhere(dead_letters)) group.dead_letter = std::nullopt;
  for (const BrokerFacts& broker : facts_.brokers) {
    if (broker.failed) continue;
    if (group.cluster.empty()) group.cluster = broker.cluster;
    exists = exists || broker.topics.contains(retry) || broker.topics.contains(dead_letters);
    const auto classic = count_of(pending_in(broker, lag::classic_retry_topic(name), name));
    add(group.classic_retry, classic);
    add(group.retry, classic);
    // those of POP, in both namings: %RETRY%group_topic and %RETRY%group+topic; another group may begin with this name
    for (auto it = broker.topics.lower_bound(retry); it != broker.topics.end() && it->first.starts_with(retry); ++it) {
      if (it->first.size() < retry.size() + 2) continue;
      const std::string topic = it->first.substr(retry.size() + 1);
      if (!broker.topics.contains(topic)) continue;
      const auto candidates = lag::retry_topics(topic, own);
      const auto named = std::ranges::find(candidates, it->first, &lag::RetryTopic::name);
      if (named == candidates.end()) continue;
      const auto found = pending_in(broker, *named, name);
      if (!found && found.error() == Errc::not_found) continue;
      const auto pending = count_of(found);
      add(group.retry, pending);
      add(group.pop_retry.try_emplace(it->first, 0).first->second, pending);
    }
    add(group.dead_letter, stored_in(broker, dead_letters));
    const GroupFacts* facts = group_of(broker, name);
    if (facts == nullptr) continue;
    if (!facts->clients) {
      clients_known = false;
      continue;
    }
    if (facts->message_model == wire::kBroadcasting) group.broadcasting = true;
    for (const ClientFacts& client : *facts->clients) {
      exists = true;
      clients.insert(queueing::client_of_member(client.client_id));
      // Only one of the brokers that list a client has its status.
      const auto known = group.clients.try_emplace(queueing::shown_client_id(client.client_id), &client).first;
      if (!client.status.empty()) known->second = &client;
    }
  }
  if (const auto held = held_retries_.find(name); held != held_retries_.end()) add(group.retry, held->second);
  for (auto& [topic, messages] : group.pop_retry) {
    if (!group.retry || may_hide_retries(topic, name)) messages.reset();
  }
  if (clients_known && !groups_with_unknown_members_.contains(name)) group.consumers = std::ssize(clients);
  if (exists) groups_.push_back(std::move(group));
}

}  // namespace gantry::exporter
