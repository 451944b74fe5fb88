#include "lag/rocketmq_lag.h"

#include <algorithm>
#include <ranges>

#include "backlog/combine.h"
#include "backlog/retired.h"
#include "lag/client_facts.h"
#include "lag/pop_activity.h"
#include "lag/reading_steps.h"
#include "net/clock.h"
#include "rocketmq/client_endpoint.h"
#include "rocketmq/gather.h"
#include "rocketmq/member_reports.h"
#include "wire/bodies/heartbeat.h"

namespace gantry::lag {

namespace asio = boost::asio;
using rocketmq::AdminQueries;
using rocketmq::MessageQueue;

// What one broker contributes.
struct RocketmqLag::BrokerPart : FactsAtBroker {
  std::string address;
  bool stale_route = false;        // the broker has other queues than the route says
  bool lacks_topic = false;        // by the master's own response
  bool has_stale_retries = false;  // The group committed after the response that counted its retries.
  double delivery_rate = 0;        // Of the group's own messages, per second over the last minute.

  rocketmq::MemberList member_list() const {
    return {name, address, has_members() ? **members : std::make_shared<const wire::ConsumerConnection>()};
  }
};

namespace {

constexpr const char* kWithoutReports =
    "the consumers' reports are switched off, so their threads, their handling time and the messages that POP consumers "
    "hold on Apache brokers are unknown; a delay target measures the capacity from the offsets";
constexpr std::size_t kBrokersRememberedMax = 10'000;

bool any_racing(const FactsByQueue& facts) {
  return std::ranges::any_of(facts, [](const auto& entry) { return is_racing(entry.second); });
}

bool any_unconsumed(const FactsByQueue& facts) {
  return std::ranges::any_of(
      facts, [](const auto& entry) { return entry.second.consumer_offset != entry.second.broker_offset; });
}

bool is_behind(const FactsByQueue::value_type& entry) {
  const QueueFacts& queue = entry.second;
  return queue.committed != false && std::max(queue.consumer_offset, queue.min_offset) < queue.broker_offset;
}

// Puts the result where it belongs, so that requests of different kinds can be gathered.
template <class T, class Target>
asio::awaitable<void> into(asio::awaitable<Result<T>> request, Target& result) {
  result = co_await std::move(request);
}

asio::awaitable<void> read_members(AdminQueries admin, std::string address, const LagQuery& query,
                                   FactsAtBroker& part) {
  auto listed = co_await admin.consumer_connection(std::move(address), query.group);
  if (listed) {
    part.profile = profile_of(*listed, query.topic);
    if (part.is_behind_endpoint && has_grpc_members(*listed)) part.profile.pop = true;
    part.members.emplace(std::make_shared<const wire::ConsumerConnection>(std::move(*listed)));
  } else if (listed.error().code == Errc::not_found) {
    part.members.emplace();
  } else {
    part.members.emplace(std::unexpected(listed.error()));
  }
}

}  // namespace

RocketmqLag::RocketmqLag(std::shared_ptr<rocketmq::Cluster> cluster, RocketmqLagConfig config)
    : cluster_(cluster),
      config_(config),
      delayed_(cluster, config.delayed),
      brokers_(cluster, config.remember_broker, retired_names(config.retired_brokers, cluster->name_servers())),
      scanner_(cluster->io(), config.scan),
      member_modes_(cluster),
      held_(cluster),
      reports_(cluster),
      lite_(cluster) {
  config_.timeout = std::max(config_.timeout, cluster_->config().request_timeout);
}

asio::awaitable<Result<FactsByQueue>> RocketmqLag::read_facts(AdminQueries admin, TopicBroker broker, LagQuery query,
                                                              std::optional<Retries>* told, BrokerPart* part) {
  const std::string &name = broker.name, &address = broker.address;
  if (part->is_behind_endpoint) co_return co_await read_client_facts(cluster_->io(), admin, broker, query);
  Result<wire::TopicStatsTable> topic_stats;
  Result<wire::ConsumeStats> consume_stats;
  Result<wire::QueryConsumeTimeSpanBody> spans = fail(Errc::cancelled, "not asked for");
  std::vector<asio::awaitable<void>> requests;
  requests.push_back(into(admin.topic_stats(address, query.topic), topic_stats));
  requests.push_back(into(admin.consume_stats(address, query.group, query.topic), consume_stats));
  if (query.needs.age) requests.push_back(into(admin.time_span(address, query.topic, query.group), spans));
  co_await rocketmq::gather(cluster_->io(), std::move(requests));
  part->stale_route = !topic_stats && topic_stats.error().code == Errc::not_found;
  part->lacks_topic = part->stale_route && !broker.is_slave;
  if (!topic_stats) co_return std::unexpected(topic_stats.error());
  if (!consume_stats) co_return std::unexpected(consume_stats.error());
  part->delivery_rate = consume_stats->consume_tps;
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
  co_await read_min_offsets(admin, address, query.topic, facts);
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
                                                              RetryTopic topic, std::string group) {
  auto stats = co_await admin.topic_stats(address, topic.name);
  if (!stats) co_return std::unexpected(stats.error());
  // asked one by one: a group whose consumers pull does not subscribe to its retry topic, and 208 then leaves it out
  std::vector<asio::awaitable<Result<std::optional<std::int64_t>>>> questions;
  for (const auto& [queue, offsets] : stats->offset_table) questions.push_back(admin.committed(address, group, queue));
  auto answers = co_await rocketmq::gather(cluster_->io(), std::move(questions));
  std::vector<RetryQueue> queues;
  for (const auto& [queue, offsets] : stats->offset_table) {
    const auto& committed = answers[queues.size()];
    if (!committed) co_return std::unexpected(committed.error());
    queues.push_back({{queue.queue_id, offsets.min_offset, offsets.max_offset}, *committed});
  }
  if (const auto pending = pending_retries(topic, queues)) co_return *pending;
  co_return fail(Errc::not_found, "{} is not of group {}", topic.name, group);
}

asio::awaitable<Result<Retries>> RocketmqLag::retries_of(AdminQueries admin, std::string address, LagQuery query) {
  const auto topics = retry_topics(query.topic, query.group);
  std::vector<asio::awaitable<Result<std::int64_t>>> requests;
  requests.reserve(topics.size());
  for (const RetryTopic& topic : topics) requests.push_back(pending_in(admin, address, topic, query.group));
  auto answers = co_await rocketmq::gather(cluster_->io(), std::move(requests));
  Retries retries;
  for (const auto& [topic, pending] : std::views::zip(topics, answers)) {
    if (pending) {
      add_retries(retries, topic, *pending);
    } else if (pending.error().code == Errc::permission_denied && topic.is_of_pop() &&
               rocketmq::split_endpoint(address)) {
      continue;  // Only a user whose group uses POP has rights on these names.
    } else if (pending.error().code != Errc::not_found) {
      co_return std::unexpected(pending.error());
    }
  }
  co_return retries;
}

asio::awaitable<std::vector<RocketmqLag::BrokerPart>> RocketmqLag::read_brokers(AdminQueries admin,
                                                                                std::vector<TopicBroker> brokers,
                                                                                LagQuery query) {
  std::vector<asio::awaitable<BrokerPart>> requests;
  requests.reserve(brokers.size());
  for (TopicBroker& broker : brokers)
    requests.push_back(read_broker_either_way(admin, std::move(broker), query));
  co_return co_await rocketmq::gather(cluster_->io(), std::move(requests));
}

asio::awaitable<RocketmqLag::BrokerPart> RocketmqLag::read_broker_either_way(AdminQueries admin, TopicBroker broker,
                                                                             LagQuery query) {
  constexpr std::chrono::minutes kEndpointRememberedFor{5};
  const auto now = std::chrono::steady_clock::now();
  const std::string address = broker.address;
  std::erase_if(client_endpoints_, [&](const auto& entry) { return now >= entry.second; });
  std::optional<BrokerPart> direct;
  if (!client_endpoints_.contains(address)) {
    direct = co_await read_broker(admin, broker, query);
    if (!direct->failed || !rocketmq::is_refusal(*direct->failed)) co_return std::move(*direct);
  }
  broker.address = rocketmq::behind_endpoint(address, broker.name);
  // A denial can be about this group alone, and it is the better explanation if neither way works.
  const bool was_denied = direct && direct->failed->code == Errc::permission_denied;
  if (was_denied) {  // One request shows whether the user has a consumer's rights.
    const MessageQueue first{broker.name, 0, query.topic};
    const auto committed = co_await admin.committed(broker.address, query.group, first);
    if (!committed && committed.error().code == Errc::permission_denied) co_return std::move(*direct);
  }
  BrokerPart part = co_await read_broker(admin, broker, query);
  if (part.failed && was_denied) co_return std::move(*direct);
  if (direct && !was_denied && client_endpoints_.size() < kBrokersRememberedMax)
    client_endpoints_[address] = now + kEndpointRememberedFor;
  co_return part;
}

asio::awaitable<RocketmqLag::BrokerPart> RocketmqLag::read_broker(AdminQueries admin, TopicBroker broker,
                                                                  LagQuery query) {
  const std::string &name = broker.name, &address = broker.address;
  BrokerPart part;
  part.name = name;
  part.address = address;
  part.is_slave = broker.is_slave;
  part.is_disputed = broker.is_disputed;
  if (broker.is_writable == true) part.inflow = Inflow::open;
  part.is_behind_endpoint = rocketmq::split_endpoint(address).has_value();
  if (address.empty()) {
    part.failed = Error{Errc::unavailable, fmt::format("{}: {}", name, broker.why_missing)};
    co_return part;
  }
  // before the lag: what becomes due in between is in both, and never in none
  if (query.needs.delayed) {
    std::vector<std::string> topics{query.topic, rocketmq::retry_topic(query.group)};
    const auto delayed = co_await delayed_.read(address, std::move(topics));
    if (!delayed && delayed.error().code == Errc::timeout) {  // the rest would take as long
      part.failed = Error{Errc::timeout, fmt::format("{}: {}", name, delayed.error().message)};
      co_return part;
    }
    if (delayed) {
      part.delayed.emplace(DelayedCounts{delayed->at(0), delayed->at(1)});
    } else {
      part.delayed.emplace(std::unexpected(delayed.error()));
    }
  }
  Result<FactsByQueue> facts;
  std::optional<Retries> told;
  std::vector<asio::awaitable<void>> requests;
  requests.push_back(into(read_facts(admin, broker, query, &told, &part), facts));
  const LagNeeds& needs = query.needs;
  const bool expected = tell_retries_.contains(address);
  if (needs.retry && !expected) requests.push_back(into(retries_of(admin, address, query), part.retries));
  if (needs.dead_letter)
    requests.push_back(into(stored_in(admin, address, rocketmq::dead_letter_topic(query.group)), part.dead_letters));
  if (needs.consumers) requests.push_back(read_members(admin, address, query, part));
  co_await rocketmq::gather(cluster_->io(), std::move(requests));
  for (int attempt = 1; facts && attempt < kReadingAttempts; ++attempt) {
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
    part.is_embedded = true;
    if (needs.retry) part.retries.emplace(*told);
  } else if (expected) {  // another broker is at that address now
    tell_retries_.erase(address);
    if (needs.retry) part.retries = co_await retries_of(admin, address, query);
  }
  part.queues = std::move(*facts);
  // Only the consumers tell whether a backlog is real: they may broadcast, or filter it out.
  if (!needs.consumers && any_unconsumed(part.queues)) co_await read_members(admin, address, query, part);
  if (told && told->pop) part.profile.pop = true;
  co_await read_details(admin, broker, query, part);
  // Only a server has a later reading that could use this. An endpoint does not show whether the master is real.
  const bool may_be_drained = broker.is_writable == false && !broker.is_slave && !part.is_behind_endpoint;
  if (may_be_drained && config_.is_server) part.inflow = co_await read_inflow(admin, query, part);
  co_return part;
}

asio::awaitable<Inflow> RocketmqLag::read_inflow(AdminQueries admin, const LagQuery& query, const BrokerPart& part) {
  const bool is_filtered = part.profile.filter && !part.profile.filter->matches_everything();
  if (!is_filtered && !part.is_lite() && std::ranges::any_of(part.queues, is_behind)) co_return Inflow::open;
  Fact<Retries> retries = part.retries;
  if (!retries) retries = co_await retries_of(admin, part.address, query);
  if (const Inflow inflow = inflow_of(*retries); inflow != Inflow::closed) co_return inflow;
  std::vector<std::string> topics{query.topic, rocketmq::retry_topic(query.group)};
  const auto delayed = co_await delayed_.read(part.address, std::move(topics));
  if (delayed) co_return delayed->at(0) + delayed->at(1) > 0 ? Inflow::open : Inflow::closed;
  // A user who may not count them does not scale on them while the broker runs either.
  co_return rocketmq::is_refusal(delayed.error()) ? Inflow::closed : Inflow::unknown;
}

void RocketmqLag::leave_out_retired(const std::vector<TopicBroker>& brokers, std::vector<BrokerPart>& parts) const {
  std::erase_if(parts, [&](const BrokerPart& part) { return brokers_.is_retired(part.name) && part.lacks_master(); });
  for (BrokerPart& part : parts) {
    if (!brokers_.is_retired(part.name)) continue;
    if (std::ranges::find(brokers, part.name, &TopicBroker::name)->is_writable != true) continue;
    part.warnings.push_back(
        fmt::format("{} is in retired.brokers, but accepts messages, so its outage would hide a backlog; remove it "
                    "there, or limit the entry to its cluster with NAME@HOST:PORT",
                    part.name));
  }
}

std::optional<MessageFilter> RocketmqLag::choose_filter(const LagQuery& query, const BrokerPart& part) {
  const std::optional<MessageFilter>& shown = part.profile.filter;
  if (!config_.for_triggers) return query.filter ? query.filter : shown;
  if (part.has_members()) subscriptions_.learn(query.group, ***part.members, net::steady_now_ms());
  const auto subscribed = subscriptions_.filter_of(query.group, query.topic, shown, net::steady_now_ms());
  return filter_to_count(query.filter, subscribed, shown && part.profile.connected);
}

asio::awaitable<void> RocketmqLag::read_details(AdminQueries admin, const TopicBroker& broker, const LagQuery& query,
                                                BrokerPart& part) {
  const std::string &name = broker.name, &address = broker.address;
  const LagNeeds& needs = query.needs;
  GroupProfile& profile = part.profile;
  if (part.members) {
    // Our own broker reports POP with the offsets, so its busy groups need no frequent probes.
    const std::uint64_t progress = part.is_embedded ? 0 : progress_of(part.queues);
    profile = co_await probe_.complete(admin, address, query.topic, query.group, profile, progress);
  }
  profile.filter = choose_filter(query, part);
  if (!broker.is_readable) part.warnings.push_back(write_only_warning(name, query.topic));
  if (any_unconsumed(part.queues)) {
    if (disabled_.is_due(address)) co_await disabled_.refresh(admin, address);
    if (disabled_.contains(address, query.group)) part.warnings.push_back(disabled_group_warning(name, query.group));
  }
  if (may_be_lite(part.queues)) part.lite = co_await lite_.read(admin, broker, query, part.is_embedded);

  settle_mode(query.topic, query.group, part, memory_, net::steady_now_ms());
  if (part.is_lite() || profile.broadcasting) co_return;
  const bool can_ask_members = needs.consumers && query.asks_consumers && !part.is_behind_endpoint;
  if (profile.pop && !profile.is_set_to_pop && can_ask_members && part.knows_members()) {
    rocketmq::MemberList list = part.member_list();
    const ReportWait wait{is_command(query), query.reports_until};
    part.member_mode = co_await member_modes_.read(query.topic, query.group, std::move(list), wait);
    settle_mode(query.topic, query.group, part, memory_, net::steady_now_ms());
  }

  const ScanTarget target{address, query.topic, query.group, profile.filter.value_or(MessageFilter{})};
  if (!needs_scan(part.queues, target.filter, needs.age)) co_return;
  Reasons ignored;
  const auto queues = readings_of(part.queues, group_state(part, needs.age, needs.consumers), query.policy, ignored);
  const auto scanned = co_await scanner_.scan(admin, target, queues, needs.age);
  add_scanned(part.queues, scanned);
  // Only the group's own messages make its consumers' reports out of date.
  const bool has_earlier_reports = can_ask_members && !is_command(query) && part.has_members() && lacks_held(part);
  if (!(needs.own_share || has_earlier_reports) || target.filter.matches_everything()) co_return;
  const auto sample = co_await scanner_.sample(admin, target, queues, part.delivery_rate);
  part.sample = sample.value_or(FilterShare{});
}

asio::awaitable<LagReading> RocketmqLag::finish(const LagQuery& query, std::vector<BrokerPart> parts,
                                                const RouteNotes& notes) {
  const LagNeeds& needs = query.needs;
  const bool wants_reports = needs.reports && std::ranges::none_of(parts, &BrokerPart::is_behind_endpoint);
  PairFacts facts{query.topic, query.group, query.policy, needs.age, needs.consumers};
  facts.given_filter = query.filter;
  facts.without_topic = notes.without_topic;
  facts.brokers.reserve(parts.size());
  HeldQuery holders{query.topic, query.group};
  FilterShare sample;
  std::vector<rocketmq::MemberList> reporters;
  for (BrokerPart& part : parts) {
    if (part.has_members() && needs.consumers && lacks_held(part)) {
      holders.add(part, part.member_list());
      sample = {sample.matching + part.sample.matching, sample.all + part.sample.all};
    }
    if (part.has_members() && wants_reports) reporters.push_back(part.member_list());
    facts.brokers.push_back(std::move(static_cast<FactsAtBroker&>(part)));
  }
  if (sample.all > 0) holders.own_share = sample.matching / sample.all;
  const bool has_holders = !holders.lists.empty();
  const ReportWait wait{is_command(query), query.reports_until};
  if (query.asks_consumers && has_holders) facts.held = co_await held_.read(std::move(holders), wait);
  memory_.drained.leave_out(facts, net::steady_now_ms());
  LagReading reading = combine(std::move(facts), memory_, net::steady_now_ms());

  if (!query.asks_consumers) {
    if (wants_reports || has_holders) reading.warnings.emplace_back(kWithoutReports);
  } else if (wants_reports && (reading.consumers || reading.known_part) && !reading.broadcasting) {
    if (needs.waits_for_reports) {
      reading.reports = co_await reports_.read(reading, std::move(reporters));
    } else {
      reading.reports = reports_.poll(reading, std::move(reporters));
    }
    if (!reading.reports->denied.empty())
      reading.warnings.push_back(denied_reports_warning(reading.group, *reading.reports));
  }
  co_return reading;
}

asio::awaitable<Result<LagReading>> RocketmqLag::read(LagQuery query) {
  Result<LagReading> reading;
  const bool is_sound = co_await read_past_stall(cluster_->io(), cluster_->config().request_timeout,
                                                 [&] { return into(read_once(query), reading); });
  if (reading && !is_sound) reading->estimates.emplace_back("this process stalled during the reading");
  co_return reading;
}

asio::awaitable<Result<LagReading>> RocketmqLag::read_once(LagQuery query) {
  std::string topic = query.topic, group = query.group;
  query.topic = cluster_->full_name(query.topic);
  query.group = cluster_->full_name(query.group);
  query.asks_consumers = query.asks_consumers && !rocketmq::are_reports_off();

  const auto now = std::chrono::steady_clock::now();
  const auto deadline = now + config_.timeout;
  query.reports_until = is_command(query) ? deadline : now + ReportWait::kFirstReading;
  const AdminQueries admin(cluster_, deadline);
  RouteNotes notes;
  auto brokers = co_await brokers_.find(query, deadline, notes);
  if (!brokers) co_return std::unexpected(brokers.error());
  auto parts = co_await read_brokers(admin, *brokers, query);
  if (std::ranges::any_of(parts, &BrokerPart::stale_route)) {
    cluster_->forget_route(query.topic);
    auto current = co_await brokers_.find(query, deadline, notes);
    if (!current) co_return std::unexpected(current.error());
    if (*current != *brokers) parts = co_await read_brokers(admin, *current, query);
    brokers = std::move(current);
    // A name server that missed the topic's deletion from a broker keeps that entry until the broker stops.
    if (!std::ranges::all_of(parts, &BrokerPart::lacks_topic))
      std::erase_if(parts, [](const BrokerPart& part) { return part.lacks_topic; });
  }
  const auto is_in_doubt = [](const BrokerPart& part) { return part.failed || part.is_slave || part.is_disputed; };
  if (std::ranges::any_of(parts, is_in_doubt)) cluster_->forget_route(query.topic);
  leave_out_retired(*brokers, parts);
  if (parts.empty()) co_return fail(Errc::not_found, "only retired brokers have topic {}", query.topic);
  const bool any_routed = std::ranges::any_of(*brokers, [](const auto& broker) { return !broker.address.empty(); });
  if (any_routed && std::ranges::all_of(parts, [](const BrokerPart& part) { return part.failed.has_value(); }))
    co_return std::unexpected(*parts.front().failed);

  std::vector<PopBroker> pop_brokers;
  for (const BrokerPart& part : parts) {
    if (part.profile.pop) pop_brokers.push_back({part.address, part.delivery_rate > 0, part.has_pop_retries()});
  }
  LagReading reading = co_await finish(query, std::move(parts), notes);
  if (config_.for_triggers) {
    reading.subscribed_topics = subscriptions_.topics_of(query.group);
    // Members that have left look like unlisted ones for a while, and must not be started again for that.
    const bool have_left = !reading.consumers && subscriptions_.had_members_lately(query.group, net::steady_now_ms());
    if (reading.omits_held_messages() && reading.gaps.empty() && !have_left) {
      const bool have_moved = offset_moves_.update(query, reading, std::chrono::steady_clock::now());
      reading.may_hold_messages = co_await may_be_busy(cluster_->io(), admin, std::move(pop_brokers), query, have_moved);
    }
  }
  reading.topic = std::move(topic);
  reading.group = std::move(group);
  if (!notes.disagreement.empty()) reading.warnings.push_back("the name servers disagree: " + notes.disagreement);
  co_return reading;
}

}  // namespace gantry::lag
