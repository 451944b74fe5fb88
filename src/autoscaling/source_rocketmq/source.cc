#include "source_rocketmq/source.h"

#include "lag/group_clients.h"
#include "lag/rocketmq_lag.h"
#include "rocketmq/gather.h"
#include "source_rocketmq/cluster_pool.h"
#include "source_rocketmq/rocketmq_trigger.h"
#include "source_rocketmq/trigger_value.h"
#include "source_rocketmq/visit_facts.h"
#include "triggers/known_parts.h"
#include "triggers/lost_parts.h"
#include "triggers/named_topics.h"
#include "triggers/topic_owners.h"

namespace gantry::source_rocketmq {
namespace {

using boost::asio::awaitable;
using std::chrono::milliseconds;
using triggers::Arrival;
using triggers::Parsed;
using triggers::TriggerDefinition;

constexpr const char* kSourceName = "rocketmq";

Parsed<RocketmqTriggerMetadata> options_of(const TriggerDefinition& definition) {
  auto options = parse_rocketmq_trigger(definition);
  if (!options) return options;
  options->object_namespace = definition.object_namespace;
  if (definition.target_in_hpa && !definition.metadata.contains("lagThreshold") && !options->limit_to_queues_with_lag) {
    options->allow_idle_consumers = true;
  }
  return options;
}

triggers::TriggerInfo info_of(const RocketmqTriggerMetadata& options) {
  triggers::TriggerInfo info;
  info.source = kSourceName;
  info.metrics = metric_specs(options);
  info.activation_threshold = static_cast<double>(options.activation_lag_threshold);
  info.addresses = options.name_servers;
  info.topics = options.topics;
  info.consumer_group = options.consumer_group;
  for (lag::LagQuery& query : lag_queries(options)) {
    info.subscriptions.push_back({std::move(query.topic), std::move(query.group)});
  }
  info.shared_queues = options.mode == ConsumeMode::pop;
  return info;
}

Parsed<triggers::TriggerInfo> describe(const TriggerDefinition& definition) {
  const auto options = options_of(definition);
  if (!options) return std::unexpected(options.error());
  return info_of(*options);
}

// A source that knows which cluster a trigger reads.
class RocketmqSource : public triggers::Source, public std::enable_shared_from_this<RocketmqSource> {
 public:
  explicit RocketmqSource(const triggers::SourceContext& context)
      : io_(context.io), retired_topics_(context.settings.retired.topics) {}

  Parsed<std::shared_ptr<triggers::Trigger>> bind(const TriggerDefinition& definition) override;
  // Called for every reading, so that rotated credentials take effect.
  virtual Result<PooledCluster> cluster_of(const RocketmqTriggerMetadata& options) = 0;
  // Only `gantry up` shows them, and the scaler's user may lack the permission to read them.
  virtual bool reads_dead_letters() const { return false; }
  boost::asio::io_context& io() const { return io_; }
  const std::set<std::string>& retired_topics() const { return retired_topics_; }
  triggers::NamedTopics& named_topics() { return named_topics_; }
  triggers::TopicOwners& topic_owners() { return topic_owners_; }
  triggers::LostParts& lost_parts() { return lost_parts_; }

 private:
  boost::asio::io_context& io_;
  std::set<std::string> retired_topics_;
  triggers::NamedTopics named_topics_;
  triggers::TopicOwners topic_owners_;
  triggers::LostParts lost_parts_;
};

class RocketmqTrigger : public triggers::Trigger {
 public:
  RocketmqTrigger(std::shared_ptr<RocketmqSource> source, RocketmqTriggerMetadata options,
                  const TriggerDefinition& definition)
      : Trigger(info_of(options)),
        source_(std::move(source)),
        options_(std::move(options)),
        key_(triggers::hash_of(definition)),
        with_details_(definition.with_details),
        is_observed_(definition.is_observed),
        is_read_once_(definition.is_read_once) {}

  awaitable<Result<triggers::TriggerRead>> read(milliseconds max_age) override {
    auto cluster = source_->cluster_of(options_);
    if (!cluster) co_return std::unexpected(cluster.error());
    std::vector<awaitable<Result<lag::LagReading>>> reads;
    for (lag::LagQuery& query : lag_queries(options_)) {
      if (!with_details_) query.needs = needs_of(options_);
      query.needs.own_share = query.needs.reports = with_details_;
      query.needs.dead_letter = with_details_ && source_->reads_dead_letters();
      query.needs.waits_for_reports = is_read_once_;
      reads.push_back(cluster->lag->read(std::move(query), max_age));
    }
    triggers::TriggerRead result;
    if (reads.size() == 1) {  // The usual case needs no coroutine of its own.
      result.readings.push_back(co_await std::move(reads.front()));
    } else {
      result.readings = co_await rocketmq::gather(source_->io(), std::move(reads));
    }
    settle_missing_topics(result.readings);
    options_.starts_jobs =
        awaits_first_commit(options_, result.readings) && scale().kind == triggers::Scale::Kind::jobs;
    result.value = trigger_value(options_, result.readings);
    result.gap = gap_of(options_, result.readings);
    if (source_->lost_parts().expire(key_, result, std::chrono::steady_clock::now())) {
      result.value = trigger_value(options_, result.readings);
      result.gap = gap_of(options_, result.readings);
    }
    if (result.gap && result.gap->is_outage()) {
      scaling::TriggerReading known = trigger_value(options_, triggers::known_parts(result.readings));
      if (known.metrics.front().value) result.value = std::move(known);
    }
    for (const auto& reading : result.readings) {
      if (result.notice.empty() && reading) result.notice = trigger_notice(options_, *reading);
      if (reading && reading->may_hold_messages && options_.include_in_flight)
        result.keeps_replica = "POP consumers that report nothing may be at work";
    }
    if (!is_read_once_) triggers::keep_replica_for(unnamed_backlogs(*cluster->lag, result), info(), result);
    if (options_.daily_visit) result.visits = visit_facts_of(result, cluster->cluster, info().subscriptions.front());
    co_return result;
  }

  awaitable<Result<lag::HeldLag>> read_per_consumer(milliseconds max_age) override {
    auto total = co_await read(max_age);
    if (!total) co_return std::unexpected(total.error());
    std::vector<lag::LagReading> readings;
    std::vector<std::string> topics;
    for (auto& reading : total->readings) {
      if (!reading) co_return std::unexpected(reading.error());
      topics.push_back(reading->topic);
      readings.push_back(std::move(*reading));
    }
    if (readings.empty()) co_return fail(Errc::not_found, "all the topics of the trigger are retired");
    auto cluster = source_->cluster_of(options_);
    if (!cluster) co_return std::unexpected(cluster.error());
    const lag::GroupClientsConfig config{.asks_consumers = options_.consumer_reports, .history = cluster->assignments};
    auto clients =
        co_await lag::read_group_clients(cluster->cluster, readings.front().group, std::move(topics), config);
    if (!clients) co_return std::unexpected(clients.error());
    co_return lag::hold(readings, *clients);
  }

  awaitable<Arrival> wait_for_arrival(milliseconds at_most) override {
    const auto cluster = source_->cluster_of(options_);
    if (!cluster) co_return Arrival::impossible;
    std::vector<triggers::Subscription> subscriptions;
    for (std::size_t i = 0; i < options_.topics.size(); ++i) {
      if (!is_retired(i)) subscriptions.push_back(info().subscriptions[i]);
    }
    if (subscriptions.empty()) co_return Arrival::impossible;
    co_return co_await cluster->arrivals->wait(std::move(subscriptions), at_most);
  }

  void set_scale(const std::function<triggers::Scale()>& find) override { find_scale_ = find; }

 private:
  triggers::Scale scale() const { return find_scale_ ? find_scale_() : triggers::Scale(); }

  // The topics that the workload consumes beside the trigger's, and that would activate it.
  std::set<std::string> unnamed_backlogs(triggers::LagCache& cache, const triggers::TriggerRead& read) const {
    std::set<std::string> counted, consumed, backlogs;
    for (const triggers::Subscription& subscription : info().subscriptions) counted.insert(subscription.topic);
    for (const auto& reading : read.readings) {
      if (reading) consumed.insert(reading->subscribed_topics.begin(), reading->subscribed_topics.end());
    }
    const triggers::NamedTopics::Reader reader{info(), options_.object_namespace, is_observed_};
    const auto now = std::chrono::steady_clock::now();
    for (const std::string& topic : source_->named_topics().unnamed(reader, counted, std::move(consumed), now)) {
      const auto reading = cache.poll(unnamed_topic_query(options_, topic), triggers::kUnnamedTopicMaxAge);
      if (!reading || !*reading) continue;
      const bool has_replicas = scale().replicas > 0 || std::ranges::any_of(read.readings, has_members);
      if (!source_->topic_owners().update(key_, topic, {has_replicas, has_members(*reading)}, now).needs_replica)
        continue;
      if ((*reading)->may_hold_messages || trigger_value(options_, {*reading}).active == true) backlogs.insert(topic);
    }
    return backlogs;
  }

  // A topic can be retired with or without its namespace.
  bool is_retired(std::size_t topic) const {
    const auto retired = lag::retired_names(source_->retired_topics(), options_.name_servers);
    return retired.contains(options_.topics[topic]) || retired.contains(info().subscriptions[topic].topic);
  }

  // Removes the readings of the missing topics that are retired, and names the remedy for the others.
  void settle_missing_topics(std::vector<Result<lag::LagReading>>& readings) const {
    for (std::size_t i = readings.size(); i-- > 0;) {
      if (readings[i] || readings[i].error().code != Errc::not_found) continue;
      readings[i].error().message += fmt::format("; {}", lag::kRetireTopicAdvice);
      if (is_retired(i)) readings.erase(readings.begin() + static_cast<std::ptrdiff_t>(i));
    }
  }

  std::shared_ptr<RocketmqSource> source_;
  RocketmqTriggerMetadata options_;
  std::size_t key_;
  std::function<triggers::Scale()> find_scale_;
  bool with_details_;
  bool is_observed_;
  bool is_read_once_;
};

Parsed<std::shared_ptr<triggers::Trigger>> RocketmqSource::bind(const TriggerDefinition& definition) {
  auto options = options_of(definition);
  if (!options) return std::unexpected(options.error());
  return std::make_shared<RocketmqTrigger>(shared_from_this(), std::move(*options), definition);
}

ClusterPoolConfig pool_config(const triggers::SourceSettings& settings, const net::TlsFiles& tls) {
  ClusterPoolConfig config;
  // The scaler checks these files at its start. Without a context, the pool rejects triggers that ask for TLS.
  config.tls = net::TlsContext::client(tls).value_or(nullptr);
  config.reading_max_age = settings.reading_max_age;
  config.request_timeout = config.connect_timeout = settings.request_timeout;
  config.reading_timeout = settings.reading_timeout;
  config.persistent_after = settings.persistent_after.value_or(config.persistent_after);
  config.retired_brokers = settings.retired.brokers;
  return config;
}

class PooledSource : public RocketmqSource {
 public:
  PooledSource(const triggers::SourceContext& context, const net::TlsFiles& tls)
      : RocketmqSource(context),
        pool_(context.io, pool_config(context.settings, tls)),
        credentials_(context.credentials),
        allowed_addresses_(context.settings.allowed_addresses) {}

  Result<PooledCluster> cluster_of(const RocketmqTriggerMetadata& options) override {
    ClusterAddress address{triggers::normal_addresses(options.name_servers),
                           options.tls,
                           options.credentials,
                           options.access_key,
                           options.secret_key,
                           options.namespace_v2};
    if (!options.credentials.empty()) {
      auto keys =
          credentials_->find(options.credentials, {options.object_namespace, options.name_servers, allowed_addresses_});
      if (!keys) return std::unexpected(keys.error());
      address.access_key = std::move(keys->access_key);
      address.secret_key = std::move(keys->secret_key);
    }
    return pool_.get(address);
  }

  std::size_t clusters() const override { return pool_.size(); }
  void close_idle() override { pool_.close_idle(); }
  void stop() override { pool_.stop(); }

 private:
  ClusterPool pool_;
  std::shared_ptr<const triggers::Credentials> credentials_;
  std::set<std::string> allowed_addresses_;
};

class SingleClusterSource : public RocketmqSource {
 public:
  SingleClusterSource(const triggers::SourceContext& context, const std::shared_ptr<rocketmq::Cluster>& cluster)
      : RocketmqSource(context) {
    const lag::RocketmqLagConfig config{
        .is_server = true, .retired_brokers = context.settings.retired.brokers, .for_triggers = true};
    auto lag = std::make_shared<triggers::MarkedLag>(std::make_shared<lag::RocketmqLag>(cluster, config));
    cluster_.assignments = std::make_shared<lag::LatestReports>(cluster);
    cluster_.cluster = cluster;
    cluster_.lag = std::make_shared<triggers::LagCache>(context.io, std::move(lag), context.settings.reading_max_age);
    cluster_.arrivals = std::make_shared<ArrivalPolls>(context.io, cluster);
  }

  Result<PooledCluster> cluster_of(const RocketmqTriggerMetadata&) override { return cluster_; }
  bool reads_dead_letters() const override { return true; }
  std::size_t clusters() const override { return 1; }
  void stop() override {
    cluster_.lag->stop();
    cluster_.arrivals->stop();
  }

 private:
  PooledCluster cluster_;
};

}  // namespace

triggers::SourceType source_type(net::TlsFiles tls) {
  return {kSourceName, describe, [tls = std::move(tls)](const triggers::SourceContext& context) {
            return std::make_shared<PooledSource>(context, tls);
          }};
}

triggers::SourceType source_type_on(std::shared_ptr<rocketmq::Cluster> cluster) {
  return {kSourceName, describe, [cluster = std::move(cluster)](const triggers::SourceContext& context) {
            return std::make_shared<SingleClusterSource>(context, cluster);
          }};
}

}  // namespace gantry::source_rocketmq
