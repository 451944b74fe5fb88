#include "exporter/cluster_reader.h"

#include <algorithm>
#include <set>

#include "backlog/arithmetic.h"
#include "exporter/client_details.h"
#include "exporter/readings.h"
#include "lag/member_names.h"
#include "lag/reading_steps.h"
#include "net/clock.h"
#include "queueing/lite_topics.h"
#include "queueing/topic_names.h"
#include "rocketmq/client_endpoint.h"
#include "rocketmq/for_each.h"
#include "rocketmq/gather.h"
#include "rocketmq/identity.h"
#include "wire/bodies/consumer.h"
#include "wire/bodies/consumer_offsets.h"
#include "wire/bodies/kv_table.h"
#include "wire/bodies/topic.h"
#include "wire/codes.h"
#include "wire/headers/admin.h"
#include "wire/headers/group.h"

namespace gantry::exporter {

namespace asio = boost::asio;
namespace code = wire::request_code;
namespace rc = wire::response_code;

// One request, or a few that belong together, of one broker.
struct ClusterReader::Job {
  using Does = asio::awaitable<void> (ClusterReader::*)(Cycle& cycle, Job job);
  Does does = nullptr;
  BrokerFacts* broker = nullptr;
  std::string topic;
  std::string group;
  rocketmq::Deadline until{};  // of pair details: then the remaining pairs are estimated
};

struct ClusterReader::Cycle {
  ClusterFacts& facts;
  std::set<std::string> own_topics{};  // brokers' and clusters' own, by their names
  std::size_t width = 1;               // requests in flight to its broker

  void failed(const char* request) { ++facts.errors[request]; }
};

namespace {

// Bodies that say everything of a broker are as large as a frame may be.
constexpr wire::JsonLimits kLargeBody{16 * 1024 * 1024, 32, 8 * 1024 * 1024};

void take_stats(const wire::ConsumeStats& stats, GroupFacts& group) {
  for (const auto& [queue, offset] : stats.offset_table) {
    group.stats[queue.topic].push_back(lag::group_queue(queue.queue_id, offset));
  }
}

bool is_listed(const ClusterFacts& facts, const std::string& broker) {
  return std::ranges::find(facts.brokers, broker, &BrokerFacts::name) != facts.brokers.end();
}

bool lags(const GroupQueue& queue) { return queue.consumer_offset < queue.broker_offset; }

// Whether 208 and 303, asked one after the other, contradict each other.
bool races(const GroupQueue& queue) {
  lag::QueueFacts facts;
  facts.broker_offset = queue.broker_offset;
  facts.consumer_offset = queue.consumer_offset;
  facts.delay_ms = queue.delay_ms;
  facts.consumer_offset_before = queue.consumer_offset_before;
  return lag::is_racing(facts);
}

// Filters and modes need about as many requests as the offsets did since `began`, so their time grows with the groups and
// the round trip, as far as the last cycle's series stay fresh.
rocketmq::Deadline details_deadline(const Config& config, rocketmq::Deadline began, rocketmq::Deadline now) {
  if (config.single_run_time.count() > 0) return now + config.single_run_time;
  const auto wanted = std::min<rocketmq::Deadline>(now + 2 * (now - began), began + stale_after(config) * 3 / 4);
  return std::max<rocketmq::Deadline>(wanted, now + config.request_timeout);
}

std::size_t requests_at_each_broker(const Config& config, const ClusterFacts& facts) {
  const auto brokers = std::ranges::count_if(facts.brokers, [](const BrokerFacts& one) { return !one.failed; });
  if (!config.shares_requests_in_flight || brokers == 0) return config.requests_in_flight_max;
  return std::max<std::size_t>(config.requests_in_flight_max / static_cast<std::size_t>(brokers), 1);
}

}  // namespace

ClusterReader::ClusterReader(std::shared_ptr<rocketmq::Cluster> cluster, Config config, Spawn spawn,
                             std::set<std::string> topics)
    : cluster_(cluster),
      config_(config),
      topics_(std::move(topics)),
      admin_(cluster),
      details_(cluster->io(), config_),
      pop_pairs_(cluster, config_),
      held_(cluster),
      client_reports_(cluster),
      runs_(cluster->io(), std::move(spawn), stale_after(config_)) {}

// Once a broker does not answer, it is asked nothing more in this cycle: each request would wait for its timeout.
// If the lag does not need the request, only that kind of request is given up.
asio::awaitable<Result<wire::Command>> ClusterReader::ask(Cycle& cycle, BrokerFacts& broker, const char* name,
                                                          wire::Command request) {
  if (broker.failed) co_return std::unexpected(*broker.failed);
  if (broker.unanswered.contains(name)) co_return fail(Errc::timeout, "an earlier request for {} timed out", name);
  const std::int32_t kind = request.code;
  const bool is_essential = kind == code::kGetTopicStatsInfo || kind == code::kGetConsumeStats;
  ++cycle.facts.requests;
  auto response = co_await cluster_->call_ok(broker.address, std::move(request), config_.request_timeout);
  if (!response) {
    const Errc why = response.error().code;
    if (why != Errc::not_found && cluster_->may_know(broker.address, kind)) cycle.failed(name);
    if (why == Errc::unavailable || why == Errc::timeout) {
      broker.unanswered.emplace(name);
      if (is_essential) broker.failed = response.error();
    }
  }
  co_return response;
}

template <class Body>
asio::awaitable<Result<Body>> ClusterReader::ask_for(Cycle& cycle, BrokerFacts& broker, const char* name,
                                                     wire::Command request) {
  const auto response = co_await ask(cycle, broker, name, std::move(request));
  if (!response) co_return std::unexpected(response.error());
  auto body = wire::decode_body<Body>(response->body, kLargeBody);
  if (!body) cycle.failed(name);
  co_return body;
}

asio::awaitable<Result<void>> ClusterReader::list_brokers(Cycle& cycle) {
  ClusterFacts& facts = cycle.facts;
  ++facts.requests;
  const auto merged = co_await cluster_->query_name_servers(wire::make_request(code::kGetBrokerClusterInfo));
  for (const std::string& address : std::set(cluster_->name_servers().begin(), cluster_->name_servers().end())) {
    NameServerFacts& server = facts.name_servers.emplace_back(address);
    if (!merged) continue;
    server.responded = merged->response.code == rc::kSuccess && !merged->unresponsive.contains(address);
    server.disagreements = static_cast<std::size_t>(
        std::ranges::count(merged->disagreements, address, &rocketmq::Disagreement::name_server));
  }
  if (!merged) co_return std::unexpected(merged.error());
  if (merged->response.code != rc::kSuccess)
    co_return std::unexpected(rocketmq::error_of_name_server(merged->response, merged->name_server));
  const auto info = wire::decode_body<wire::ClusterInfo>(merged->response.body);
  if (!info) co_return std::unexpected(in_context("name server " + merged->name_server, info.error()));
  cycle.own_topics = rocketmq::topics_of_brokers(*info);
  for (const auto& [name, data] : info->broker_addr_table) {
    BrokerFacts& broker = facts.brokers.emplace_back();
    broker.name = name;
    broker.cluster = data.cluster;
    broker.is_disputed = merged->disputed_masters.contains(name);
    if (const std::string* master = rocketmq::master_of(data)) {
      broker.address = *master;
    } else if (!data.broker_addrs.empty()) {
      broker.address = data.broker_addrs.begin()->second;
      broker.is_slave = true;
    } else {
      broker.failed = Error{Errc::unavailable, "it has no master now"};
    }
    for (const auto& [id, address] : data.broker_addrs) {
      if (address != broker.address) broker.replicas[address];
    }
  }
  for (const std::string& name : config_.expected_brokers) {
    if (facts.brokers.empty() || is_listed(facts, name)) continue;
    BrokerFacts& broker = facts.brokers.emplace_back();
    broker.name = name;
    broker.cluster = facts.brokers.front().cluster;
    broker.failed = Error{Errc::unavailable,
                          "it is expected, but not registered with the name servers; if it was removed on purpose, "
                          "add it to the exporter's --retired-brokers"};
  }
  co_return Result<void>();
}

asio::awaitable<void> ClusterReader::read(ClusterFacts& facts) {
  facts.started_ms = net::unix_now_ms();
  Cycle cycle{facts};
  const auto listed = co_await list_brokers(cycle);
  if (!listed && rocketmq::is_refusal(listed.error()) && !config_.named_pairs.empty()) {
    facts.is_at_endpoint = true;
    for (NameServerFacts& server : facts.name_servers) server.responded = true;
    co_return co_await pop_pairs_.read(facts);
  }
  if (!listed) {
    cycle.failed("cluster_info");
    facts.failed = listed.error();
    if (rocketmq::is_refusal(listed.error())) facts.failed->message += "; at a proxy, name each group with --group";
    co_return;
  }
  const std::size_t width = requests_at_each_broker(config_, facts);
  const std::optional<TopicSelection> selection = co_await select_groups(cluster_, topics_, facts);
  const BrokerRuns::ReadBroker read_one = [this, own_topics = cycle.own_topics, width, selection](ClusterFacts& one) {
    return read_broker_past_stall(one, own_topics, width, selection);
  };
  co_await runs_.read(facts, read_one);
  std::erase_if(facts.brokers, [&](const BrokerFacts& broker) {
    return config_.retired_brokers.contains(broker.name) && (broker.failed || broker.is_slave);
  });
  lag::ReportWait wait;
  if (config_.single_run_time.count() == 0)
    wait = {false, std::chrono::steady_clock::now() + lag::ReportWait::kFirstReading};
  std::vector<asio::awaitable<void>> reports;
  reports.push_back(held_.read(facts, wait));
  reports.push_back(read_client_details(*cluster_, config_, client_reports_, wait, facts));
  co_await rocketmq::gather(cluster_->io(), std::move(reports));
  for (const std::string& name : config_.retired_brokers) facts.unread_topics.erase(name);
  co_await find_unread_topics(cycle);
  co_await pop_pairs_.read(facts);
}

asio::awaitable<void> ClusterReader::find_unread_topics(Cycle& cycle) {
  std::set<std::string> failed;
  for (const BrokerFacts& broker : cycle.facts.brokers) {
    if (!broker.failed || broker.address.empty()) continue;
    failed.insert(broker.name);
    cycle.facts.unread_topics.try_emplace(broker.name);
  }
  if (failed.empty()) co_return;
  std::set<std::string> topics;
  for (const BrokerFacts& broker : cycle.facts.brokers) {
    for (const auto& [topic, topic_facts] : broker.topics) {
      if (!queueing::is_system_topic(topic)) topics.insert(topic);
    }
  }
  const rocketmq::Deadline deadline = std::chrono::steady_clock::now() + config_.request_timeout;
  const std::vector<std::string> names(topics.begin(), topics.end());
  rocketmq::IndexedWork<void> look_up = [&](std::size_t index) -> asio::awaitable<void> {
    const auto route = co_await cluster_->route(names[index], rocketmq::Freshness::cached, deadline);
    for (const std::string& broker : failed) {
      const bool may_hold = route ? route->find_queues(broker) != nullptr : route.error().code != Errc::not_found;
      if (may_hold) cycle.facts.unread_topics[broker].insert(names[index]);
    }
  };
  co_await rocketmq::for_each(cluster_->io(), names.size(), config_.requests_in_flight_max, std::move(look_up));
}

std::vector<ClusterReader::Job> ClusterReader::delay_jobs(BrokerFacts& broker) const {
  std::vector<Job> jobs;
  if (broker.failed) return jobs;
  for (auto& [topic, topic_facts] : broker.topics) {
    if (!config_.message_sizes || !topic_facts.queues) continue;
    jobs.push_back({&ClusterReader::read_topic_sizes, &broker, topic, {}});
  }
  for (auto& [group, group_facts] : broker.groups) {
    for (auto& [topic, queues] : group_facts.stats) {
      if (config_.message_sizes) jobs.push_back({&ClusterReader::read_pair_sizes, &broker, topic, group});
      if (std::ranges::any_of(queues, lags))
        jobs.push_back({&ClusterReader::read_delays, &broker, topic, group});
    }
  }
  return jobs;
}

asio::awaitable<void> ClusterReader::read_broker_past_stall(ClusterFacts& facts, std::set<std::string> own_topics,
                                                            std::size_t width,
                                                            std::optional<TopicSelection> selection) {
  const BrokerFacts listed = facts.brokers.front();
  co_await lag::read_past_stall(cluster_->io(), config_.request_timeout, [&] {
    facts.brokers.front() = listed;
    facts.dropped.clear();
    return read_broker(facts, own_topics, width, selection);
  });
}

asio::awaitable<void> ClusterReader::read_broker(ClusterFacts& facts, std::set<std::string> own_topics,
                                                 std::size_t width, std::optional<TopicSelection> selection) {
  Cycle cycle{facts, std::move(own_topics), width};
  BrokerFacts& broker = facts.brokers.front();
  const auto began = std::chrono::steady_clock::now();
  co_await read_lists(cycle, broker);
  if (selection) keep_selected(*selection, broker);
  co_await check_write_permission(broker);

  std::vector<Job> jobs;
  for (auto& [topic, topic_facts] : broker.topics) {
    if (queueing::is_system_topic(topic)) continue;
    jobs.push_back({&ClusterReader::read_topic_stats, &broker, topic, {}});
  }
  for (auto& [group, group_facts] : broker.groups) {
    jobs.push_back({&ClusterReader::read_group, &broker, {}, group});
  }
  co_await run(cycle, std::move(jobs));

  jobs = delay_jobs(broker);
  co_await run(cycle, std::move(jobs));

  for (int attempt = 1; attempt < lag::kReadingAttempts; ++attempt) {
    jobs.clear();
    for (auto& [group, group_facts] : broker.groups) {
      for (auto& [topic, queues] : group_facts.stats) {
        if (std::ranges::any_of(queues, races)) {
          jobs.push_back({&ClusterReader::read_pair_again, &broker, topic, group});
        }
      }
    }
    if (jobs.empty()) break;
    co_await run(cycle, std::move(jobs));
  }

  jobs.clear();
  const rocketmq::Deadline until = details_deadline(config_, began, std::chrono::steady_clock::now());
  for (auto& [group, group_facts] : broker.groups) {
    for (auto& [topic, queues] : group_facts.stats) {
      if (is_own_topic(topic)) continue;
      jobs.push_back({&ClusterReader::read_pair_details, &broker, topic, group, until});
    }
  }
  if (const auto cut_at = details_cut_at_.extract(broker.name))
    std::ranges::rotate(jobs, std::ranges::lower_bound(jobs, cut_at.mapped(), {}, &Job::group));
  co_await run(cycle, std::move(jobs));
}

asio::awaitable<void> ClusterReader::run(Cycle& cycle, std::vector<Job> jobs) {
  rocketmq::IndexedWork<void> run_job = [&](std::size_t index) -> asio::awaitable<void> {
    Job job = std::move(jobs[index]);
    if (job.broker->failed) co_return;
    const Job::Does does = job.does;
    co_await (this->*does)(cycle, std::move(job));
  };
  co_await rocketmq::for_each(cluster_->io(), jobs.size(), cycle.width, std::move(run_job));
}

asio::awaitable<void> ClusterReader::read_lists(Cycle& cycle, BrokerFacts& broker) {
  std::vector<asio::awaitable<void>> requests;
  requests.push_back(read_topics(cycle, broker));
  requests.push_back(read_group_names(cycle, broker));
  requests.push_back(read_committed(cycle, broker));
  requests.push_back(read_runtime(cycle, broker));
  requests.push_back(read_producers(cycle, broker));
  co_await rocketmq::gather(cluster_->io(), std::move(requests));
  broker.fails_only_in_bulk = broker.failed && (broker.committed || broker.lists_all_groups || broker.runtime);
  for (const auto& [pair, filter] : config_.filters) {
    if (broker.topics.contains(pair.first)) broker.groups[pair.second].subscriptions.push_back(pair.first);
  }
  if (!broker.committed) co_return;
  for (const auto& [key, queues] : *broker.committed) {
    const std::size_t at = key.rfind('@');
    if (at == std::string::npos || at + 1 == key.size()) continue;
    if (broker.groups.size() >= config_.groups_max && !broker.groups.contains(key.substr(at + 1))) {
      ++cycle.facts.dropped["groups"];
      continue;
    }
    broker.groups[key.substr(at + 1)];
  }
}

asio::awaitable<void> ClusterReader::read_topics(Cycle& cycle, BrokerFacts& broker) {
  auto body = co_await ask_for<wire::TopicConfigSerializeWrapper>(cycle, broker, "topic_configs",
                                                                  wire::make_request(code::kGetAllTopicConfig));
  if (!body) {
    // which topics it holds is what all else hangs on
    if (!broker.failed) broker.failed = body.error();
    co_return;
  }
  for (const auto& [name, config] : body->topic_config_table) {
    if (cycle.own_topics.contains(name)) continue;
    if (broker.topics.size() >= config_.topics_max) {
      ++cycle.facts.dropped["topics"];
      continue;
    }
    TopicFacts& topic = broker.topics[name];
    topic.read_queues = config.read_queue_nums;
    topic.write_queues = config.write_queue_nums;
    topic.is_read_only = (config.perm & wire::perm::kWrite) == 0 || config.write_queue_nums == 0;
  }
}

asio::awaitable<void> ClusterReader::check_write_permission(BrokerFacts& broker) {
  const auto sample = std::ranges::find_if(
      broker.topics, [](const auto& one) { return !one.second.is_read_only && !is_own_topic(one.first); });
  if (broker.failed || broker.is_slave || sample == broker.topics.end()) co_return;
  const rocketmq::Deadline deadline = std::chrono::steady_clock::now() + config_.client_timeout;
  const auto route = co_await cluster_->route(sample->first, rocketmq::Freshness::cached, deadline);
  const wire::QueueData* queues = route ? route->find_queues(broker.name) : nullptr;
  if (queues == nullptr || (queues->perm & wire::perm::kWrite) != 0) co_return;
  for (auto& [name, topic] : broker.topics) topic.is_read_only = true;
}

asio::awaitable<void> ClusterReader::read_group_names(Cycle& cycle, BrokerFacts& broker) {
  auto response = co_await ask(cycle, broker, "groups", wire::make_request(code::kGetAllSubscriptiongroupConfig));
  if (!response) co_return;
  auto names = lag::member_names(response->body, "subscriptionGroupTable", config_.groups_max + 1);
  if (!names) {
    cycle.failed("groups");
    co_return;
  }
  broker.lists_all_groups = names->size() <= config_.groups_max;
  for (const std::string& name : *names) {
    if (broker.groups.size() >= config_.groups_max && !broker.groups.contains(name)) {
      ++cycle.facts.dropped["groups"];
    } else {
      broker.groups[name].is_listed = true;
    }
  }
  if (!response->body.contains(queueing::attribute::kLiteParent)) co_return;  // Most clusters need no full decoding.
  const auto configs = wire::decode_body<wire::SubscriptionGroupWrapper>(response->body, kLargeBody);
  if (!configs) co_return cycle.failed("groups");
  for (const auto& [name, config] : configs->subscription_group_table) {
    const auto group = broker.groups.find(name);
    if (group == broker.groups.end()) continue;
    group->second.lite_parent = queueing::attribute_of(config.attributes, queueing::attribute::kLiteParent);
  }
}

asio::awaitable<void> ClusterReader::read_committed(Cycle& cycle, BrokerFacts& broker) {
  auto body = co_await ask_for<wire::ConsumerOffsets>(cycle, broker, "committed_offsets",
                                                      wire::make_request(code::kGetAllConsumerOffset));
  if (body) broker.committed = std::move(body->offset_table);
}

asio::awaitable<void> ClusterReader::read_runtime(Cycle& cycle, BrokerFacts& broker) {
  if (broker.is_slave) co_return;  // The runtime metrics describe the master.
  auto body = co_await ask_for<wire::KVTable>(cycle, broker, "runtime", wire::make_request(code::kGetBrokerRuntimeInfo));
  if (body) broker.runtime = std::move(body->entries);
  for (auto& [address, runtime] : broker.replicas) {
    ++cycle.facts.requests;
    auto answer = co_await admin_.runtime_info(address);
    if (answer) {
      runtime = std::move(*answer);
    } else {
      cycle.failed("runtime");
    }
  }
}

asio::awaitable<void> ClusterReader::read_producers(Cycle& cycle, BrokerFacts& broker) {
  auto body = co_await ask_for<wire::ProducerTableInfo>(cycle, broker, "producers",
                                                        wire::make_request(code::kGetAllProducerInfo));
  if (!body) co_return;
  auto& producers = broker.producers.emplace();
  for (const auto& [group, clients] : body->data) {
    if (producers.size() >= config_.groups_max) {
      ++cycle.facts.dropped["groups"];
    } else {
      producers[group] = static_cast<std::int64_t>(clients.size());
    }
  }
}

asio::awaitable<void> ClusterReader::read_topic_stats(Cycle& cycle, Job job) {
  wire::GetTopicStatsInfoRequestHeader header;
  header.topic = job.topic;
  auto body = co_await ask_for<wire::TopicStatsTable>(cycle, *job.broker, "topic_stats",
                                                      wire::make_request(code::kGetTopicStatsInfo, header));
  if (!body) {
    if (body.error().code == Errc::not_found) job.broker->topics.erase(job.topic);  // deleted since the list
    co_return;
  }
  const auto found = job.broker->topics.find(job.topic);
  if (found == job.broker->topics.end()) co_return;
  found->second.queues = lag::topic_queues(*body, job.topic);
  for (const auto& [queue, offsets] : body->offset_table) {
    found->second.last_store_ms = std::max(found->second.last_store_ms, offsets.last_update_timestamp_ms);
  }
}

asio::awaitable<void> ClusterReader::read_group(Cycle& cycle, Job job) {
  GroupFacts& group = job.broker->groups[job.group];
  wire::GetConsumerConnectionListRequestHeader header;
  header.consumer_group = job.group;
  auto body = co_await ask_for<wire::ConsumerConnection>(cycle, *job.broker, "connections",
                                                         wire::make_request(code::kGetConsumerConnectionList, header));
  if (body) {
    for (const auto& [topic, subscription] : body->subscription_table) group.subscriptions.push_back(topic);
    auto& clients = group.clients.emplace();
    for (const wire::Connection& client : body->connection_set) {
      clients.push_back({client.client_id, client.client_addr, {}});
    }
    group.message_model = body->message_model;
    group.listed = std::make_shared<wire::ConsumerConnection>(std::move(*body));
  } else if (body.error().code == Errc::not_found) {
    group.clients.emplace();
  }
  // topics that the group has committed in come without being named, those that it only subscribes to do not
  Job stats = job;
  stats.topic.clear();
  co_await read_group_stats(cycle, std::move(stats));
  for (std::size_t i = 0; i < group.subscriptions.size(); ++i) {
    const std::string topic = group.subscriptions[i];
    if (group.stats.contains(topic) || !job.broker->topics.contains(topic)) continue;
    Job more = job;
    more.topic = topic;
    co_await read_group_stats(cycle, std::move(more));
  }
}

asio::awaitable<void> ClusterReader::read_group_stats(Cycle& cycle, Job job) {
  GroupFacts& group = job.broker->groups[job.group];
  wire::GetConsumeStatsRequestHeader header;
  header.consumer_group = job.group;
  if (!job.topic.empty()) header.topic = job.topic;
  auto body = co_await ask_for<wire::ConsumeStats>(cycle, *job.broker, "consume_stats",
                                                   wire::make_request(code::kGetConsumeStats, header));
  group.stats_read = body.has_value();
  if (body) take_stats(*body, group);
}

asio::awaitable<void> ClusterReader::read_delays(Cycle& cycle, Job job) {
  wire::QueryConsumeTimeSpanRequestHeader header;
  header.topic = job.topic;
  header.group = job.group;
  auto body = co_await ask_for<wire::QueryConsumeTimeSpanBody>(cycle, *job.broker, "delays",
                                                               wire::make_request(code::kQueryConsumeTimeSpan, header));
  if (!body) co_return;
  auto& queues = job.broker->groups[job.group].stats[job.topic];
  for (const wire::QueueTimeSpan& span : body->consume_time_span_set) {
    const auto queue = std::ranges::find(queues, span.message_queue.queue_id, &GroupQueue::queue_id);
    if (queue == queues.end()) continue;
    queue->delay_ms = span.delay_time_ms;
    queue->min_time_ms = span.min_timestamp_ms;
  }
}

asio::awaitable<void> ClusterReader::read_pair_again(Cycle& cycle, Job job) {
  GroupFacts& group = job.broker->groups[job.group];
  const auto before = group.stats[job.topic];
  group.stats.erase(job.topic);
  co_await read_group_stats(cycle, job);
  if (!group.stats.contains(job.topic)) {  // no longer told: what was read first has to do
    group.stats[job.topic] = before;
    co_return;
  }
  for (GroupQueue& queue : group.stats[job.topic]) {
    const auto was = std::ranges::find(before, queue.queue_id, &GroupQueue::queue_id);
    if (was != before.end()) queue.consumer_offset_before = was->consumer_offset;
  }
  co_await read_delays(cycle, std::move(job));
}

asio::awaitable<void> ClusterReader::read_pair_details(Cycle& cycle, Job job) {
  const rocketmq::AdminQueries admin(cluster_, job.until, &cycle.facts.requests);
  if (admin.out_of_time()) details_cut_at_.try_emplace(job.broker->name, job.group);
  co_await details_.read(admin, *job.broker, job.topic, job.group);
}

asio::awaitable<std::optional<wire::BrokerStatsItem>> ClusterReader::last_minute(Cycle& cycle, BrokerFacts& broker,
                                                                                 const char* stats, std::string key) {
  const auto deadline = std::chrono::steady_clock::now() + config_.request_timeout;
  rocketmq::AdminQueries admin(cluster_, deadline, &cycle.facts.requests);
  const auto item = co_await admin.last_minute(broker.address, stats, std::move(key));
  if (item) co_return *item;
  if (item.error().code == Errc::corrupt) cycle.failed("message_sizes");
  co_return std::nullopt;
}

asio::awaitable<void> ClusterReader::read_topic_sizes(Cycle& cycle, Job job) {
  const auto size = co_await last_minute(cycle, *job.broker, "TOPIC_PUT_SIZE", job.topic);
  const auto topic = job.broker->topics.find(job.topic);
  if (size && topic != job.broker->topics.end()) topic->second.put_bytes_per_second = size->tps;
}

asio::awaitable<void> ClusterReader::read_pair_sizes(Cycle& cycle, Job job) {
  const std::string key = job.topic + "@" + job.group;
  const auto got = co_await last_minute(cycle, *job.broker, "GROUP_GET_SIZE", key);
  const auto sent_back = co_await last_minute(cycle, *job.broker, "SNDBCK_PUT_NUMS", key);
  PairSizes& sizes = job.broker->groups[job.group].sizes[job.topic];
  if (got) sizes.got_bytes_per_second = got->tps;
  if (sent_back) sizes.sent_back = sent_back->sum;
}

}  // namespace gantry::exporter
