#include "lag/rocketmq_lag.h"

#include <algorithm>

#include "base/invariant.h"
#include "lag/client_facts.h"
#include "queueing/member_id.h"
#include "rocketmq/client_endpoint.h"
#include "rocketmq/gather.h"
#include "rocketmq/member_reports.h"
#include "wire/bodies/heartbeat.h"
#include "wire/pop_receipt.h"

namespace gantry::lag {

namespace asio = boost::asio;
using rocketmq::AdminQueries;
using rocketmq::MessageQueue;

// What one broker contributes.
struct RocketmqLag::BrokerPart {
  std::string name, address;
  std::optional<Error> failed;  // nothing of it is known
  std::vector<QueueReading> queues;
  std::optional<Retries> retry;
  std::optional<std::int64_t> dead_letter;
  std::optional<std::int64_t> delayed, delayed_retry;
  std::optional<std::set<std::string>> clients;
  std::shared_ptr<const wire::ConsumerConnection> listed = std::make_shared<wire::ConsumerConnection>();
  std::vector<std::string> unknown;
  std::set<std::string> estimates;
  GroupProfile profile;
  bool stale_route = false;  // the broker has other queues than the route says
  bool lacks_topic = false;  // by the master's own response
  bool lacks_held = false;   // its figures leave out the messages that POP consumers hold
  bool is_behind_endpoint = false;
  bool has_stale_retries = false;  // The group committed after the response that counted its retries.
  std::uint64_t progress = 0;
  bool keeps_order = false;  // the group consumes by orderly POP
  std::vector<std::string> warnings;
  std::optional<FilterShare> sample;
};

namespace {

constexpr std::size_t kTopicsRememberedMax = 50'000;
// A group of POP consumers is one for so long after the last one left: between two of them nothing else tells.
constexpr std::chrono::hours kPopRememberedFor{1};
constexpr std::chrono::minutes kBroadcastRememberedFor{10};
constexpr std::size_t kBrokersRememberedMax = 10'000;

bool any_racing(const FactsByQueue& facts) {
  return std::ranges::any_of(facts, [](const auto& entry) { return is_racing(entry.second); });
}

bool any_unconsumed(const FactsByQueue& facts) {
  return std::ranges::any_of(
      facts, [](const auto& entry) { return entry.second.consumer_offset != entry.second.broker_offset; });
}

// An awaitable<bool> that puts its result where it belongs, so that requests of different kinds can be gathered.
template <class T>
asio::awaitable<bool> into(asio::awaitable<Result<T>> request, Result<T>& result) {
  result = co_await std::move(request);
  co_return result.has_value();
}

}  // namespace

RocketmqLag::RocketmqLag(std::shared_ptr<rocketmq::Cluster> cluster, RocketmqLagConfig config)
    : cluster_(cluster),
      config_(config),
      delayed_(cluster, config.delayed),
      brokers_(cluster, config.remember_broker),
      scanner_(cluster->io(), config.scan),
      member_modes_(cluster),
      reports_(cluster),
      lite_(cluster) {
  config_.timeout = std::max(config_.timeout, cluster_->config().request_timeout);
}

void RocketmqLag::remember_mode(const LagQuery& query, GroupProfile& profile) {
  const auto now = std::chrono::steady_clock::now();
  const auto key = std::pair(query.topic, query.group);
  if (profile.broadcasting || profile.pop) {
    if (recent_modes_.size() >= kTopicsRememberedMax) recent_modes_.clear();
    recent_modes_[key] = {profile.broadcasting,
                          profile.broadcasting ? now + kBroadcastRememberedFor : now + kPopRememberedFor};
    return;
  }
  const auto found = recent_modes_.find(key);
  if (found == recent_modes_.end()) return;
  if (now >= found->second.until || (found->second.broadcasting && profile.connected)) {
    recent_modes_.erase(found);
    return;
  }
  profile.broadcasting = found->second.broadcasting;
  profile.pop = !profile.broadcasting;
}

asio::awaitable<Result<FactsByQueue>> RocketmqLag::read_facts(AdminQueries admin, TopicBroker broker, LagQuery query,
                                                              std::optional<Retries>* told, BrokerPart* part) {
  const std::string &name = broker.name, &address = broker.address;
  if (part->is_behind_endpoint) co_return co_await read_client_facts(cluster_->io(), admin, broker, query);
  Result<wire::TopicStatsTable> topic_stats;
  Result<wire::ConsumeStats> consume_stats;
  Result<wire::QueryConsumeTimeSpanBody> spans = fail(Errc::cancelled, "not asked for");
  std::vector<asio::awaitable<bool>> requests;
  requests.push_back(into(admin.topic_stats(address, query.topic), topic_stats));
  requests.push_back(into(admin.consume_stats(address, query.group, query.topic), consume_stats));
  if (query.needs.age) requests.push_back(into(admin.time_span(address, query.topic, query.group), spans));
  co_await rocketmq::gather(cluster_->io(), std::move(requests));
  part->stale_route = !topic_stats && topic_stats.error().code == Errc::not_found;
  part->lacks_topic = part->stale_route && !broker.is_slave;
  if (!topic_stats) co_return std::unexpected(topic_stats.error());
  if (!consume_stats) co_return std::unexpected(consume_stats.error());
  told->reset();
  if (consume_stats->retry_messages) {
    *told = Retries{*consume_stats->retry_messages,
                    consume_stats->retry_ready,
                    consume_stats->retry_of_pop.value_or(false),
                    {consume_stats->group_retry_messages.value_or(0), consume_stats->group_retry_ready.value_or(0)}};
  }

  // The broker lists its read queues, and may have more than the name servers know yet.
  const auto listed = static_cast<std::int32_t>(std::ranges::count_if(
      consume_stats->offset_table, [&](const auto& entry) { return entry.first.topic == query.topic; }));
  part->stale_route = listed > 0 && listed != broker.read_queues;
  FactsByQueue facts = facts_of(name, std::max(broker.read_queues, listed), topic_queues(*topic_stats, query.topic));
  for (const auto& [queue, offsets] : consume_stats->offset_table) {
    if (queue.topic == query.topic) add_group(facts, group_queue(queue.queue_id, offsets));
  }
  for (auto& [id, queue] : facts) {
    if (!lacks_min_offset(queue)) continue;
    const auto offset = co_await admin.min_offset(address, query.topic, id);
    if (!offset) break;
    queue.min_offset = *offset;
  }
  if (spans) {
    for (const wire::QueueTimeSpan& span : spans->consume_time_span_set) {
      add_delay(facts, span.message_queue.queue_id, span.delay_time_ms, span.min_timestamp_ms);
    }
  }
  const std::uint64_t progress = progress_of(facts);
  co_await ask_committed(admin, name, address, query, facts);
  part->has_stale_retries = told->has_value() && progress_of(facts) != progress;
  co_return facts;
}

asio::awaitable<void> RocketmqLag::ask_committed(AdminQueries admin, std::string name, std::string address,
                                                 LagQuery query, FactsByQueue& facts) {
  std::vector<QueueFacts*> asked;
  std::vector<asio::awaitable<Result<std::optional<std::int64_t>>>> questions;
  for (auto& [id, fact] : facts) {
    // Under `latest` an empty queue needs an offset too, or its first messages would be skipped.
    const bool awaits_first = query.policy == OffsetResetPolicy::latest && fact.broker_offset == 0;
    if (!must_ask_committed(fact) && !awaits_first) continue;
    MessageQueue queue;
    queue.topic = query.topic;
    queue.broker_name = name;
    queue.queue_id = id;
    asked.push_back(&fact);
    questions.push_back(admin.committed(address, query.group, std::move(queue)));
  }
  auto answers = co_await rocketmq::gather(cluster_->io(), std::move(questions));
  for (std::size_t i = 0; i < answers.size(); ++i) {
    if (answers[i]) add_committed(*asked[i], *answers[i]);
  }
}

asio::awaitable<Result<std::int64_t>> RocketmqLag::stored_in(AdminQueries admin, std::string address,
                                                             std::string topic) {
  auto stats = co_await admin.topic_stats(address, topic);
  if (!stats) {
    if (stats.error().code == Errc::not_found) co_return std::int64_t{0};
    co_return std::unexpected(stats.error());
  }
  co_return lag::stored_in(topic_queues(*stats, topic));
}

asio::awaitable<Result<std::int64_t>> RocketmqLag::pending_in(AdminQueries admin, std::string address,
                                                              std::string topic, std::string group, RetryTopic kind) {
  auto stats = co_await admin.topic_stats(address, topic);
  if (!stats) co_return std::unexpected(stats.error());
  // asked one by one: a group whose consumers pull does not subscribe to its retry topic, and 208 then leaves it out
  std::vector<asio::awaitable<Result<std::optional<std::int64_t>>>> questions;
  for (const auto& [queue, offsets] : stats->offset_table) questions.push_back(admin.committed(address, group, queue));
  auto answers = co_await rocketmq::gather(cluster_->io(), std::move(questions));
  std::int64_t total = 0;
  std::size_t i = 0;
  bool any = kind == RetryTopic::own;
  for (const auto& [queue, offsets] : stats->offset_table) {
    const auto& committed = answers[i++];
    if (!committed) co_return std::unexpected(committed.error());
    if (kind == RetryTopic::own_if_committed && !*committed) continue;
    any = true;
    total += lag::pending_in({queue.queue_id, offsets.min_offset, offsets.max_offset}, *committed);
  }
  if (!any) co_return fail(Errc::not_found, "{} is not of group {}", topic, group);
  co_return total;
}

// The retry topic of classic consumers, and those of POP in both namings. That the group has one of the latter shows that
// it consumes by POP.
asio::awaitable<Result<RocketmqLag::Retries>> RocketmqLag::retries_of(AdminQueries admin, std::string address,
                                                                      LagQuery query) {
  std::vector<asio::awaitable<Result<std::int64_t>>> requests;
  const std::string v1 = wire::pop_retry_topic_v1(query.topic, query.group);
  const std::string v2 = wire::pop_retry_topic_v2(query.topic, query.group);
  requests.push_back(pending_in(admin, address, rocketmq::retry_topic(query.group), query.group, RetryTopic::own));
  requests.push_back(pending_in(admin, address, v1, query.group, RetryTopic::own_if_committed));
  requests.push_back(pending_in(admin, address, v2, query.group, RetryTopic::own));
  auto answers = co_await rocketmq::gather(cluster_->io(), std::move(requests));
  Retries retries;
  for (std::size_t i = 0; i < answers.size(); ++i) {
    if (answers[i]) {
      retries.messages += *answers[i];
      if (i == 0) retries.group = {*answers[i], *answers[i]};
      if (i > 0) retries.pop = true;
    } else if (answers[i].error().code == Errc::permission_denied && i > 0 && rocketmq::split_endpoint(address)) {
      continue;  // Only a user whose group uses POP has rights on these names.
    } else if (answers[i].error().code != Errc::not_found) {
      co_return std::unexpected(answers[i].error());
    }
  }
  co_return retries;
}

asio::awaitable<Result<std::set<std::string>>> RocketmqLag::connected(AdminQueries admin, std::string address,
                                                                      LagQuery query, BrokerPart* part) {
  GroupProfile* profile = &part->profile;
  auto connection = co_await admin.consumer_connection(address, query.group);
  std::set<std::string> clients;
  if (!connection) {
    if (connection.error().code == Errc::not_found) co_return clients;
    co_return std::unexpected(connection.error());
  }
  for (const wire::Connection& client : connection->connection_set) clients.insert(client.client_id);
  *profile = profile_of(*connection, query.topic);
  if (rocketmq::split_endpoint(address)) profile->pop = profile->pop || has_grpc_members(*connection);
  part->listed = std::make_shared<wire::ConsumerConnection>(std::move(*connection));
  co_return clients;
}

asio::awaitable<void> RocketmqLag::read_queues(AdminQueries admin, std::string address, LagQuery query,
                                               FactsByQueue facts, GroupState group, BrokerPart& part) {
  part.queues = readings_of(facts, group, query.policy, part.unknown);
  const ScanTarget target{address, query.topic, query.group, part.profile.filter.value_or(MessageFilter{})};
  if (part.profile.broadcasting || !needs_scan(facts, target.filter, query.needs.age)) co_return;
  const auto scanned = co_await scanner_.scan(admin, target, part.queues, query.needs.age);
  if (query.needs.own_share && !target.filter.matches_everything())
    part.sample = co_await scanner_.sample(admin, target, part.queues);
  for (const auto& [id, backlog] : scanned) {
    if (!backlog.estimate.empty()) part.estimates.insert(fmt::format("{}: {}", part.name, backlog.estimate));
  }
  add_scanned(facts, scanned);
  part.unknown.clear();
  part.queues = readings_of(std::move(facts), group, query.policy, part.unknown);
}

asio::awaitable<std::vector<RocketmqLag::BrokerPart>> RocketmqLag::read_brokers(AdminQueries admin,
                                                                                std::vector<TopicBroker> brokers,
                                                                                LagQuery query,
                                                                                rocketmq::Deadline deadline) {
  std::vector<asio::awaitable<BrokerPart>> requests;
  requests.reserve(brokers.size());
  for (TopicBroker& broker : brokers)
    requests.push_back(read_broker_either_way(admin, std::move(broker), query, deadline));
  co_return co_await rocketmq::gather(cluster_->io(), std::move(requests));
}

asio::awaitable<RocketmqLag::BrokerPart> RocketmqLag::read_broker_either_way(AdminQueries admin, TopicBroker broker,
                                                                             LagQuery query,
                                                                             rocketmq::Deadline deadline) {
  constexpr std::chrono::minutes kEndpointRememberedFor{5};
  const auto now = std::chrono::steady_clock::now();
  const std::string address = broker.address;
  std::erase_if(client_endpoints_, [&](const auto& entry) { return now >= entry.second; });
  std::optional<BrokerPart> direct;
  if (!client_endpoints_.contains(address)) {
    direct = co_await read_broker(admin, broker, query, deadline);
    if (!direct->failed || !rocketmq::is_refusal(*direct->failed)) co_return std::move(*direct);
  }
  broker.address = rocketmq::behind_endpoint(address, broker.name);
  BrokerPart part = co_await read_broker(admin, broker, query, deadline);
  // A denial can be about this group alone, and it is the better explanation if neither way works.
  const bool was_denied = direct && direct->failed->code == Errc::permission_denied;
  if (part.failed && was_denied) co_return std::move(*direct);
  if (direct && !was_denied && client_endpoints_.size() < kBrokersRememberedMax)
    client_endpoints_[address] = now + kEndpointRememberedFor;
  co_return part;
}

asio::awaitable<RocketmqLag::BrokerPart> RocketmqLag::read_broker(AdminQueries admin, TopicBroker broker,
                                                                  LagQuery query, rocketmq::Deadline deadline) {
  const std::string &name = broker.name, &address = broker.address;
  BrokerPart part;
  part.name = name;
  part.address = address;
  part.is_behind_endpoint = rocketmq::split_endpoint(address).has_value();
  if (address.empty()) {
    part.failed = Error{Errc::unavailable, fmt::format("{}: {}", name, broker.why_missing)};
    co_return part;
  }
  // before the lag: what becomes due in between is in both, and never in none
  Result<std::vector<std::int64_t>> delayed;
  if (query.needs.delayed) {
    std::vector<std::string> topics{query.topic, rocketmq::retry_topic(query.group)};
    delayed = co_await delayed_.read(address, std::move(topics));
    if (!delayed && delayed.error().code == Errc::timeout) {  // the rest would take as long
      part.failed = Error{Errc::timeout, fmt::format("{}: {}", name, delayed.error().message)};
      co_return part;
    }
  }
  Result<FactsByQueue> facts;
  std::optional<Retries> told;
  Result<Retries> retries;
  Result<std::int64_t> dead_letters;
  Result<std::set<std::string>> clients;
  GroupProfile& profile = part.profile;
  std::vector<asio::awaitable<bool>> requests;
  requests.push_back(into(read_facts(admin, broker, query, &told, &part), facts));
  const LagNeeds& needs = query.needs;
  const bool expected = tell_retries_.contains(address);
  if (needs.retry && !expected) requests.push_back(into(retries_of(admin, address, query), retries));
  if (needs.dead_letter)
    requests.push_back(into(stored_in(admin, address, rocketmq::dead_letter_topic(query.group)), dead_letters));
  if (needs.consumers) requests.push_back(into(connected(admin, address, query, &part), clients));
  co_await rocketmq::gather(cluster_->io(), std::move(requests));
  for (int attempt = 1; facts && attempt < config_.attempts; ++attempt) {
    if (!(any_racing(*facts) || part.has_stale_retries) || admin.out_of_time()) break;
    const FactsByQueue before = std::move(*facts);
    facts = co_await read_facts(admin, broker, query, &told, &part);
    if (facts) add_before(*facts, before);
  }
  if (!facts) {
    part.failed = Error{facts.error().code, fmt::format("{}: {}", name, facts.error().message)};
    co_return part;
  }
  if (told) {
    if (tell_retries_.size() >= kBrokersRememberedMax) tell_retries_.clear();
    tell_retries_.insert(address);
    retries = *told;
  } else if (expected) {  // another broker is at that address now
    tell_retries_.erase(address);
    if (needs.retry) retries = co_await retries_of(admin, address, query);
  }
  // Only the consumers tell whether a backlog is real: they may broadcast, or filter it out.
  const bool inspect = needs.consumers || any_unconsumed(*facts);
  if (inspect && !needs.consumers) clients = co_await connected(admin, address, query, &part);
  if (inspect) {
    // Our own broker reports POP with the offsets, so its busy groups need no frequent probes.
    const std::uint64_t progress = told ? 0 : progress_of(*facts);
    profile = co_await probe_.complete(admin, address, query.topic, query.group, profile, progress);
  }
  if (!broker.is_readable) part.warnings.push_back(write_only_warning(name, query.topic));
  if (any_unconsumed(*facts)) {
    if (disabled_.is_due(address)) co_await disabled_.refresh(admin, address);
    if (disabled_.contains(address, query.group)) part.warnings.push_back(disabled_group_warning(name, query.group));
  }
  std::optional<LiteLag> lite;
  if (may_be_lite(*facts)) lite = co_await lite_.read(admin, broker, query, told.has_value());
  profile.pop = profile.pop || lite || tells_pop(*facts) || (retries && retries->pop);
  remember_mode(query, profile);
  part.progress = progress_of(*facts);
  const bool can_reach_members = needs.consumers && query.asks_consumers && !part.is_behind_endpoint;
  if (profile.pop && !profile.is_set_to_pop && !lite && can_reach_members && clients && !profile.unlisted_consumers) {
    rocketmq::MemberList list{name, address, part.listed};
    const MemberMode mode = co_await member_modes_.read(query.topic, query.group, std::move(list), deadline);
    part.keeps_order = mode == MemberMode::orderly_pop;
    if (mode == MemberMode::classic) {
      profile.pop = false;
      for (auto& [id, queue] : *facts) queue.pop_in_flight = queue.pop_ready = std::nullopt;
    }
  }
  part.lacks_held = profile.pop && !lite && !told && !tells_pop(*facts) && can_reach_members;
  if (query.filter) profile.filter = query.filter;
  if (profile.unlisted_consumers && clients) clients = fail(Errc::unavailable, "{}", kPopNotTold);
  const GroupState group{profile.pop, needs.consumers && clients && clients->empty(), needs.age, needs.consumers};
  if (lite) {
    part.queues = {std::move(lite->queue)};
    part.unknown = std::move(lite->unknown);
    if (!lite->estimate.empty()) part.estimates.insert(std::move(lite->estimate));
  } else {
    co_await read_queues(admin, address, query, std::move(*facts), group, part);
  }
  if (part.is_behind_endpoint && !group.nobody) forget_in_flight(part.queues, part.unknown);
  auto take = [&](const char* what, const auto& result, auto& to) {
    if (result) {
      to = *result;
    } else {
      part.unknown.push_back(fmt::format("{}: {}: {}", name, what, result.error().message));
    }
  };
  if (needs.retry) take("retry", retries, part.retry);
  if (needs.dead_letter) take("dead letters", dead_letters, part.dead_letter);
  if (needs.consumers) take("consumers", clients, part.clients);
  if (needs.delayed && delayed) {
    part.delayed = delayed->at(0);
    part.delayed_retry = delayed->at(1);
  } else if (needs.delayed) {
    part.unknown.push_back(fmt::format("{}{}{}", name, kOfDelayed, delayed.error().message));
  }
  co_return part;
}

asio::awaitable<void> RocketmqLag::add_held_messages(LagQuery query, std::vector<BrokerPart>& parts,
                                                     rocketmq::Deadline deadline) {
  std::vector<rocketmq::MemberList> members;
  bool is_listed = true;
  for (const BrokerPart& part : parts) {
    if (!part.lacks_held) continue;
    is_listed = is_listed && part.clients;
    if (!part.clients) continue;
    if (!part.clients->empty()) members.push_back({part.name, part.address, part.listed});
  }
  if (members.empty()) co_return;
  const Held held = co_await read_held(cluster_, query.topic, query.group, std::move(members), deadline);
  // Without any response, there is nothing to extrapolate from.
  const bool is_complete = is_listed && held.uncounted == 0 && (held.counted > 0 || held.missing == 0);
  std::int64_t guessed = guess_missing(held);
  for (BrokerPart& part : parts) {
    if (!part.lacks_held || part.queues.empty()) continue;
    if (guessed > 0)
      part.estimates.insert(
          fmt::format("the messages in flight at {} of the consumers are extrapolated", held.missing));
    const std::int64_t retried = add_held(held, std::exchange(guessed, 0), is_complete, part.queues);
    if (part.retry) {
      part.retry->ready = part.retry->messages;
      part.retry->messages += retried;
    }
    if (is_complete)
      std::erase_if(part.unknown, [](const std::string& reason) { return reason.ends_with(kPopNotTold); });
  }
}

asio::awaitable<void> RocketmqLag::add_reports(const std::vector<BrokerPart>& parts, bool waits, LagReading& reading) {
  std::vector<rocketmq::MemberList> members;
  for (const BrokerPart& part : parts) {
    members.push_back({part.name, part.address, part.listed});
  }
  if (waits) {
    reading.reports = co_await reports_.read(reading, std::move(members));
  } else {
    reading.reports = reports_.poll(reading, members);
  }
  if (!reading.reports->denied.empty())
    reading.warnings.push_back(denied_reports_warning(reading.group, *reading.reports));
}

asio::awaitable<Result<LagReading>> RocketmqLag::read(LagQuery query) {
  LagReading reading;
  reading.topic = query.topic;
  reading.group = query.group;
  query.topic = cluster_->full_name(query.topic);
  query.group = cluster_->full_name(query.group);
  query.asks_consumers = query.asks_consumers && !rocketmq::are_reports_off();

  const auto deadline = std::chrono::steady_clock::now() + config_.timeout;
  const AdminQueries admin(cluster_, deadline);
  std::string disagreement;
  auto brokers = co_await brokers_.find(query, deadline, disagreement);
  if (!brokers) co_return std::unexpected(brokers.error());
  auto parts = co_await read_brokers(admin, *brokers, query, deadline);
  if (std::ranges::any_of(parts, &BrokerPart::stale_route)) {
    cluster_->forget_route(query.topic);
    auto current = co_await brokers_.find(query, deadline, disagreement);
    if (!current) co_return std::unexpected(current.error());
    if (*current != *brokers) parts = co_await read_brokers(admin, *current, query, deadline);
    brokers = std::move(current);
    // A name server that missed the topic's deletion from a broker keeps that entry until the broker stops.
    if (!std::ranges::all_of(parts, &BrokerPart::lacks_topic))
      std::erase_if(parts, [](const BrokerPart& part) { return part.lacks_topic; });
  }
  if (std::ranges::any_of(parts, &BrokerPart::lacks_held)) co_await add_held_messages(query, parts, deadline);

  bool complete = true;
  std::int64_t retry = 0, retry_ready = 0, dead_letter = 0, delayed = 0, delayed_retry = 0;
  bool delayed_known = query.needs.delayed, retry_ready_known = true;
  bool retry_known = true, dead_letter_known = true, clients_known = true;
  std::set<std::string> clients;
  std::optional<Error> failed;
  std::size_t answered = 0;
  FilterShare sample;
  for (BrokerPart& part : parts) {
    if (part.failed) {
      complete = retry_known = dead_letter_known = clients_known = delayed_known = false;
      reading.unknown.push_back(part.failed->message);
      if (!failed) failed = part.failed;
      continue;
    }
    ++answered;
    sample.matching += part.sample.value_or(FilterShare{}).matching;
    sample.all += part.sample.value_or(FilterShare{}).all;
    reading.pop = reading.pop || part.profile.pop;
    if (part.keeps_order && !query.needs.reports) reading.reports = orderly_reports();
    reading.broadcasting = reading.broadcasting || part.profile.broadcasting;
    if (part.profile.filter && !part.profile.filter->matches_everything()) reading.filter = part.profile.filter;
    std::ranges::copy(part.estimates, std::back_inserter(reading.estimates));
    std::ranges::move(part.warnings, std::back_inserter(reading.warnings));
    std::ranges::move(part.queues, std::back_inserter(reading.queues));
    std::ranges::move(part.unknown, std::back_inserter(reading.unknown));
    if (part.retry) {
      retry += part.retry->messages;
      retry_ready += part.retry->ready.value_or(0);
      retry_ready_known = retry_ready_known && part.retry->ready;
      reading.group_retries[part.name] = part.retry->group;
    }
    dead_letter += part.dead_letter.value_or(0);
    delayed += part.delayed.value_or(0);
    delayed_retry += part.delayed_retry.value_or(0);
    delayed_known = delayed_known && part.delayed;
    if (part.delayed_retry) reading.group_delayed[part.name] = *part.delayed_retry;
    retry_known = retry_known && part.retry;
    dead_letter_known = dead_letter_known && part.dead_letter;
    clients_known = clients_known && part.clients;
    if (!part.clients) continue;
    for (const std::string& member : *part.clients) clients.emplace(queueing::client_of_member(member));
  }
  const auto is_in_doubt = [](const TopicBroker& broker) { return broker.is_slave || broker.is_disputed; };
  if (failed || std::ranges::any_of(*brokers, is_in_doubt)) cluster_->forget_route(query.topic);
  const bool any_routed = std::ranges::any_of(*brokers, [](const auto& broker) { return !broker.address.empty(); });
  if (answered == 0 && any_routed) co_return std::unexpected(*failed);
  if (brokers->empty()) {
    complete = false;
    reading.unknown.push_back("no broker holds the topic");
  }
  sum_up(reading, complete);
  if (retry_known && complete) {
    reading.retry = retry;
    if (retry_ready_known) reading.retry_ready = retry_ready;
  }
  if (dead_letter_known && complete) reading.dead_letter = dead_letter;
  if (delayed_known && complete) {
    reading.delayed = delayed;
    reading.delayed_retry = delayed_retry;
  }
  if (sample.all > 0) reading.own_share = sample.matching / sample.all;
  std::uint64_t progress = 0;
  for (const BrokerPart& part : parts) progress += part.progress;
  const bool is_unlisted =
      clients_known && reading.lag && !reading.pop &&  // An offset that becomes known has not advanced.
      unlisted_.update(query.topic, query.group, !clients.empty(), progress, std::chrono::steady_clock::now());
  if (is_unlisted) {
    reading.unknown.push_back(fmt::format("consumers: {}", kMembersUnlisted));
    reading.in_flight = reading.ready = std::nullopt;
    for (QueueReading& queue : reading.queues) queue.in_flight = queue.ready = std::nullopt;
  } else if (clients_known && complete) {
    reading.consumers = static_cast<std::int64_t>(clients.size());
    std::set<std::string_view> hosts;
    for (const std::string_view client : clients) hosts.insert(client.substr(0, client.find('@')));
    reading.consumer_hosts = static_cast<std::int64_t>(hosts.size());
    const bool has_reports = !reading.broadcasting && std::ranges::none_of(parts, &BrokerPart::is_behind_endpoint);
    if (query.needs.reports && query.asks_consumers && has_reports)
      co_await add_reports(parts, query.needs.waits_for_reports, reading);
  }
  for (const TopicBroker& broker : *brokers) {
    if (broker.is_slave && complete) mark_read_from_slave(reading, broker.name);
    if (broker.is_disputed && complete) mark_disputed_master(reading, broker.name);
  }
  if (reading.broadcasting) mark_broadcasting(reading);
  if (!disagreement.empty()) reading.warnings.push_back("the name servers disagree: " + disagreement);
  invariant(!reading.lag || (answered == parts.size() && *reading.lag >= 0), "a lag counts every broker of the topic");
  invariant(reading.lag || !reading.unknown.empty(), "an unknown lag has a reason");
  // Callers show the first reason, so failures come first.
  std::ranges::stable_partition(reading.unknown, [](const std::string& reason) { return !is_normal_state(reason); });
  co_return reading;
}

}  // namespace gantry::lag
