#include "source_kafka/source.h"

#include "kafka/client/shared_heap.h"
#include "scrape/busy_watch.h"
#include "source_kafka/cluster_readings.h"
#include "source_kafka/collector.h"
#include "source_kafka/commit_timing.h"
#include "source_kafka/restoring.h"
#include "source_kafka/stall_cause.h"
#include "source_kafka/trigger_value.h"
#include "source_kafka/user_pool.h"
#include "triggers/known_parts.h"
#include "triggers/lost_parts.h"
#include "triggers/named_topics.h"
#include "triggers/topic_owners.h"
#include "triggers/visits.h"

namespace gantry::source_kafka {
namespace {

constexpr std::string_view kEndlessJobsNotice =
    "one job after another runs until every partition has a commit; set offsetResetPolicy and the consumers' "
    "auto.offset.reset to earliest";

class KafkaSource : public triggers::Source, public std::enable_shared_from_this<KafkaSource> {
 public:
  static constexpr std::size_t kBusyWatchesMax = 2'000;  // further applications are sized by their offsets

  explicit KafkaSource(triggers::SourceContext context, std::optional<kafka::ConnectionSettings> fixed = {})
      : context_(std::move(context)),
        fixed_connection_(std::move(fixed)),
        users_(context_.io, context_.settings),
        scraper_(context_.io) {}

  triggers::Parsed<std::shared_ptr<triggers::Trigger>> bind(const triggers::TriggerDefinition& definition) override;
  std::size_t clusters() const override { return users_.size(); }

  void close_idle() override {
    users_.close_idle();
    timing_->forget_idle();
    const auto idle_before = kafka::Clock::now() - ClusterReadings::kIdleAfter;
    std::erase_if(busy_watches_, [&](const auto& entry) { return entry.second->started_at() < idle_before; });
  }

  void stop() override {
    stopped_ = true;
    timing_->stop();
    users_.stop();
    for (const auto& entry : busy_watches_) entry.second->stop();
    busy_watches_.clear();
    scraper_.stop();
  }

  // The arguments are those of a trigger, which outlives its readings.
  boost::asio::awaitable<Result<std::shared_ptr<ClusterReadings>>> cluster_of(
      const TriggerOptions& options, const triggers::TriggerDefinition& definition) {
    auto connection = fixed_connection_ ? Result<kafka::ConnectionSettings>(*fixed_connection_)
                                        : resolve_connection(options.connection, definition, *context_.credentials);
    if (!connection) co_return std::unexpected(connection.error());
    UserPool::Application application{definition.object_namespace.value_or(""), connection->bootstrap_servers,
                                      options.query.group};
    co_return co_await users_.get(std::move(*connection), std::move(application));
  }

  // Null at the limit, and after stop().
  std::shared_ptr<scrape::BusyWatch> busy_watch_of(const std::string& group, const std::vector<std::string>& urls) {
    const auto key = std::pair(group, urls);
    if (const auto found = busy_watches_.find(key); found != busy_watches_.end()) return found->second;
    if (stopped_ || busy_watches_.size() >= kBusyWatchesMax) return nullptr;
    return busy_watches_[key] = std::make_shared<scrape::BusyWatch>(context_.io, scraper_, group);
  }

  triggers::NamedTopics& named_topics() { return named_topics_; }
  triggers::TopicOwners& topic_owners() { return topic_owners_; }
  triggers::LostParts& lost_parts() { return lost_parts_; }
  CommitTiming& timing() { return *timing_; }
  const triggers::SourceSettings& settings() const { return context_.settings; }

 private:
  triggers::SourceContext context_;
  std::optional<kafka::ConnectionSettings> fixed_connection_;
  UserPool users_;
  scrape::Scraper scraper_;
  std::map<std::pair<std::string, std::vector<std::string>>, std::shared_ptr<scrape::BusyWatch>> busy_watches_;
  std::shared_ptr<CommitTiming> timing_ = std::make_shared<CommitTiming>(context_.io);
  triggers::NamedTopics named_topics_;
  triggers::TopicOwners topic_owners_;
  triggers::LostParts lost_parts_;
  bool stopped_ = false;
};

// For consumers that commit one too low: the record at the committed offset has been handled.
void leave_out_committed_records(lag::LagReading& topic) {
  for (lag::QueueReading& queue : topic.queues) {
    if (!queue.consumer_offset || queue.lag.value_or(0) == 0) continue;
    --*queue.lag;
    if (topic.lag) --*topic.lag;
    queue.oldest_age_ms = queue.lag == 0 ? std::optional<std::int64_t>(0) : std::nullopt;
  }
  topic.oldest_age_ms = topic.lag == 0 ? std::optional<std::int64_t>(0) : std::nullopt;
}

// A member's ID also changes when it joins again, so its client ID and address stand for its pod.
std::vector<std::uint64_t> member_hashes_of(const kafka::GroupLag& group) {
  std::vector<std::uint64_t> hashes;
  if (!group.description) return hashes;
  hashes.reserve(group.description->members.size());
  for (const kafka::GroupMember& member : group.description->members)
    hashes.push_back(std::hash<std::string>()(member.client_id + "@" + member.host));
  return hashes;
}

void count_hosts(const kafka::GroupLag& group, triggers::TriggerRead& read) {
  if (!group.description) return;
  std::set<std::string_view> hosts;
  for (const kafka::GroupMember& member : group.description->members) hosts.insert(member.host);
  for (auto& topic : read.readings) {
    if (topic) topic->consumer_hosts = std::ssize(hosts);
  }
}

bool has_members_in(const kafka::GroupLag& group, const std::set<std::string>& topics) {
  const auto is_named = [&](const kafka::TopicPartition& partition) { return topics.contains(partition.topic); };
  return group.description && std::ranges::any_of(group.description->members, [&](const kafka::GroupMember& member) {
           return std::ranges::any_of(member.assignment, is_named);
         });
}

class KafkaTrigger : public triggers::Trigger {
 public:
  KafkaTrigger(std::shared_ptr<KafkaSource> source, triggers::TriggerDefinition definition, TriggerOptions options)
      : Trigger(to_trigger_info(options)),
        source_(std::move(source)),
        definition_(std::move(definition)),
        key_(triggers::hash_of(definition_)),
        options_(std::move(options)) {}

  boost::asio::awaitable<Result<triggers::TriggerRead>> read(std::chrono::milliseconds max_age) override {
    const auto cluster = co_await source_->cluster_of(options_, definition_);
    if (!cluster) co_return std::unexpected(cluster.error());
    if (workload_) (*cluster)->set_workload(options_.query, *workload_);
    const SharedReading reading = co_await (*cluster)->read(options_.query, max_age);
    options_.starts_jobs =
        reading && awaits_first_commit((*reading)->group) && scale().kind == triggers::Scale::Kind::jobs;
    triggers::TriggerRead read = to_trigger_read(reading);
    if (!reading) co_return read;
    if (const auto watch = definition_.with_details ? start_scrape() : nullptr) {
      if (definition_.is_read_once) co_await watch->wait_for_scrape();
      add_busy_share(*watch, **reading, read);
    }
    if (definition_.with_details && times_commits()) {
      const auto speeds = source_->timing().speeds_of(*cluster, options_.query, (*reading)->group);
      for (auto& topic : read.readings) {
        if (speeds.contains(topic->topic)) topic->commit_speed = speeds.at(topic->topic);
      }
    }
    add_missing_topics((*reading)->group, read);
    if (read.gap) read.gap->is_denied = (*reading)->group.hides_topic;
    source_->lost_parts().expire(key_, read, kafka::Clock::now());
    add_doubts(**cluster, (*reading)->group, read);
    // Nodes can hide their pods' addresses from the brokers, so these count only until a new HPA shows the size.
    const bool needs_size = read.gap || definition_.with_details;
    if (needs_size && scale().awaits_hpa) count_hosts((*reading)->group, read);
    co_return read;
  }

  boost::asio::awaitable<Result<lag::HeldLag>> read_per_consumer(std::chrono::milliseconds max_age) override {
    const auto cluster = co_await source_->cluster_of(options_, definition_);
    if (!cluster) co_return std::unexpected(cluster.error());
    kafka::LagQuery query = options_.query;
    query.fresh_members = true;
    const SharedReading reading = co_await (*cluster)->read(query, max_age);
    if (!reading) co_return std::unexpected(reading.error());
    if (const auto missing = missing_topics((*reading)->group); !missing.empty())
      co_return std::unexpected(missing.begin()->second);
    co_return kafka::lag_per_member(settled_lag(options_, **reading));
  }

  void set_workload(const scaling::WorkloadSize& size) override { workload_ = size; }
  void set_scale(const std::function<triggers::Scale()>& find) override { find_scale_ = find; }

 private:
  triggers::Scale scale() const { return find_scale_ ? find_scale_() : triggers::Scale(); }

  triggers::TriggerRead to_trigger_read(const SharedReading& reading) const {
    triggers::TriggerRead read;
    if (!reading) {
      read.value = unknown_value(options_, reading.error().message);
      read.readings.assign(std::max<std::size_t>(1, options_.query.topics.size()), std::unexpected(reading.error()));
      return read;
    }
    const kafka::GroupLag& group = (*reading)->group;
    read.value = trigger_value(options_, **reading, source_->settings().persistent_after);
    const std::int64_t restoring = restoring_partitions(**reading, options_.commit_interval);
    const std::string stall_cause = describe_stall(**reading, options_.commit_interval);
    const bool is_one_too_low = (*reading)->commits_one_too_low();
    const std::vector<std::uint64_t> member_hashes = member_hashes_of(group);
    auto progress = (*reading)->progress.begin();
    for (lag::LagReading& topic : kafka::to_topic_readings(group, restoring, options_.background_topics_in(group))) {
      if (is_one_too_low) leave_out_committed_records(topic);
      for (lag::QueueReading& queue : topic.queues)
        queue.uncommitted = (progress++)->uncommitted(queue.lag.value_or(0), options_.commit_interval);
      topic.is_serial = options_.is_serial;
      // A member with a thread pool polls all the time.
      if (!options_.is_serial) topic.cooperative_poll_records = 0;
      if (const auto& gap = (*reading)->resize_gap) topic.pause_s = pause_s_of(*gap, options_.commit_interval);
      if (const auto& gap = (*reading)->scale_in_gap)
        topic.scale_in_pause_s = pause_s_of(*gap, options_.commit_interval);
      topic.member_hashes = member_hashes;
      topic.stall_cause = stall_cause;
      topic.is_rebalancing = (*reading)->is_rebalancing();
      read.notice = stall_cause.empty() ? topic.warming_up : stall_cause;
      read.readings.emplace_back(std::move(topic));
    }
    if (!read.value.metrics.front().value) read.gap = triggers::gap_in(read.readings);
    if (read.gap)
      read.value = trigger_value(options_, **reading, source_->settings().persistent_after, Offline::left_out);
    if (is_one_too_low && read.notice.empty()) read.notice = kafka::kLowCommitAdvice;
    if (std::string notice = commit_notice(group); !notice.empty()) read.notice = std::move(notice);
    if (options_.starts_jobs) read.notice = kEndlessJobsNotice;
    return read;
  }

  // Adds the visits, and the doubts that keep a replica.
  void add_doubts(ClusterReadings& cluster, const kafka::GroupLag& group, triggers::TriggerRead& read) const {
    const bool has_members = has_members_in(group, group.topics());
    if (group.offsets_retention) {
      read.visits = {.period = std::min(triggers::kDailyVisit, *group.offsets_retention / 3),
                     .has_members = has_members,
                     .includes_jobs = true};
    }
    const OtherTopics others = other_topics(group, read.visits ? read.visits->period : triggers::kDailyVisit);
    read.keeps_replica = expiring_commit(options_, group, others.is_shared);
    // The members of another workload keep the offsets too, and a replica of a standby would take their records.
    if (!read.keeps_replica.empty() && has_members && scale().replicas == 0) read.keeps_replica.clear();
    if (read.notice.empty() && !read.keeps_replica.empty()) read.notice = expiry_notice(group);
    if (!definition_.is_read_once) keep_replica_for_unnamed(cluster, group, others.own, read);
  }

  // The topics that the group consumes beside the trigger's.
  struct OtherTopics {
    std::set<std::string> own;  // They may be this workload's.
    bool is_shared = false;     // One is another workload's.
  };

  OtherTopics other_topics(const kafka::GroupLag& group, std::chrono::milliseconds visit_period) const {
    using triggers::TopicOwners;
    const std::set<std::string> named = group.topics();
    // The owner must show between two visits.
    const auto patience = std::min<std::chrono::milliseconds>(TopicOwners::kMembershipEndsAfter, visit_period / 4);
    OtherTopics others;
    for (const std::string& topic : group.assigned_topics) {
      if (named.contains(topic)) continue;
      const bool has_replicas = scale().replicas > 0 || has_members_in(group, named);
      const TopicOwners::Reading seen{has_replicas, has_members_in(group, {topic}), patience};
      const auto verdict = source_->topic_owners().update(key_, topic, seen, kafka::Clock::now());
      others.is_shared |= verdict.is_foreign && seen.has_members;
      if (verdict.needs_replica) others.own.insert(topic);
    }
    return others;
  }

  // Empty if a member keeps the offsets. A job does not stay, and consumers that call assign() are no members.
  std::string expiry_notice(const kafka::GroupLag& group) const {
    const bool is_simple = group.description && group.description->is_simple;
    if (!is_simple && scale().kind != triggers::Scale::Kind::jobs) return {};
    return "only a commit renews this group's offsets, so they expire unless the consumers commit without a new "
           "record, "
           "as Java's automatic commit does; otherwise raise the brokers' offsets.retention.minutes";
  }

  void keep_replica_for_unnamed(ClusterReadings& cluster, const kafka::GroupLag& group,
                                const std::set<std::string>& own_topics, triggers::TriggerRead& read) const {
    const triggers::NamedTopics::Reader reader{info(), definition_.object_namespace, definition_.is_observed};
    const auto unnamed =
        source_->named_topics().unnamed(reader, group.topics(), group.assigned_topics, kafka::Clock::now());
    std::set<std::string> backlogs;
    bool lacks_commit = false;
    for (const std::string& topic : unnamed) {
      if (!own_topics.contains(topic)) continue;
      const TriggerOptions options = options_.for_unnamed_topic(topic);
      const auto reading = cluster.poll(options.query, triggers::kUnnamedTopicMaxAge);
      if (!reading) continue;
      if (trigger_value(options, *reading).active != true && expiring_commit(options, reading->group).empty()) continue;
      backlogs.insert(topic);
      lacks_commit |= awaits_first_commit(reading->group);
    }
    triggers::keep_replica_for(backlogs, info(), read,
                               lacks_commit ? " (without a commit, under offsetResetPolicy latest)" : "");
  }

  // Those that are not retired.
  std::map<std::string, Error> missing_topics(const kafka::GroupLag& group) const {
    std::map<std::string, Error> missing;
    for (const std::string& topic : group.missing_topics) {
      if (lag::retired_names(source_->settings().retired.topics, info().addresses).contains(topic)) continue;
      Error error = kafka::missing_topic_error(topic);
      error.message += fmt::format("; {}", lag::kRetireTopicAdvice);
      missing.emplace(topic, std::move(error));
    }
    return missing;
  }

  // The other topics then give a lower bound, unless their lag is unknown too.
  void add_missing_topics(const kafka::GroupLag& group, triggers::TriggerRead& read) const {
    const auto missing = missing_topics(group);
    if (missing.empty()) return;
    const std::set<std::string>& named = options_.query.topics;
    for (const auto& [topic, error] : missing) {
      const auto index = std::min(std::distance(named.begin(), named.find(topic)), std::ssize(read.readings));
      read.readings.emplace(read.readings.begin() + index, std::unexpected(error));
    }
    read.gap = triggers::gap_in(read.readings);
    if (read.gap) return;
    const bool has_work = read.value.active == true;
    read.value = unknown_value(options_, missing.begin()->second.message);
    if (has_work) read.value.active = true;
  }

  bool times_commits() const {
    constexpr std::chrono::seconds kEachPollIntervalMax{2};  // as `gantry init` measures it for such a client
    return definition_.learns_capacity && !definition_.is_read_once && options_.is_serial &&
           options_.commit_interval <= kEachPollIntervalMax;
  }

  // `gantry up` knows its replicas' addresses.
  bool has_local_urls() const { return workload_ && !workload_->metrics_urls.empty(); }

  // Null if there is nothing to scrape.
  std::shared_ptr<scrape::BusyWatch> start_scrape() const {
    std::vector<std::string> urls;
    urls.reserve(options_.metrics_urls.size());
    for (const http::Url& url : options_.metrics_urls) urls.push_back("http://" + net::to_string(url.at) + url.target);
    if (has_local_urls()) urls = workload_->metrics_urls;
    if (urls.empty() || !options_.is_serial) return nullptr;
    auto watch = source_->busy_watch_of(options_.query.group, urls);
    if (watch) watch->poll(urls);
    return watch;
  }

  void add_busy_share(const scrape::BusyWatch& watch, const TrackedLag& reading, triggers::TriggerRead& read) const {
    // A replica has at least one thread.
    std::int64_t threads = workload_ ? workload_->ready.value_or(workload_->desired) : 1;
    if (reading.group.description) threads = std::ssize(reading.group.description->members);
    const auto share = watch.busy_share(threads);
    for (auto& topic : read.readings) {
      topic->busy_share = share.value_or(std::nullopt);
      topic->busy_share_may_overcount = watch.may_overcount();
    }
    if (!share && read.notice.empty() && !has_local_urls() && threads > 0 && !reading.rebalances)
      read.notice = "metricsUrls gives no busy share, so offsets decide: " + share.error().message;
  }

  std::shared_ptr<KafkaSource> source_;
  triggers::TriggerDefinition definition_;
  std::size_t key_;
  TriggerOptions options_;
  std::optional<scaling::WorkloadSize> workload_;
  std::function<triggers::Scale()> find_scale_;
};

triggers::Parsed<std::shared_ptr<triggers::Trigger>> KafkaSource::bind(const triggers::TriggerDefinition& definition) {
  auto options = parse_trigger_options(definition);
  if (!options) return std::unexpected(options.error());
  const std::set<std::string>& allowed = context_.settings.allowed_addresses;
  for (const http::Url& url : options->metrics_urls) {
    const std::string address = net::to_string(url.at);
    if (definition.trusted() || allowed.empty() || allowed.contains(address)) continue;
    const triggers::OptionProblem problem{
        "metricsUrls", address + " is not in sources.kafka.allowedAddresses of the scaler's configuration"};
    return std::unexpected(std::vector{problem});
  }
  return std::make_shared<KafkaTrigger>(shared_from_this(), definition, std::move(*options));
}

triggers::Parsed<triggers::TriggerInfo> describe_trigger(const triggers::TriggerDefinition& definition) {
  const auto options = parse_trigger_options(definition);
  if (!options) return std::unexpected(options.error());
  return to_trigger_info(*options);
}

}  // namespace

triggers::SourceType source_type() {
  kafka::use_shared_heap_for_tls();  // A command lists its sources before it loads any certificate.
  const auto create = [](const triggers::SourceContext& context) { return std::make_shared<KafkaSource>(context); };
  return {"kafka", describe_trigger, create, create_collector};
}

triggers::SourceType source_type_on(kafka::ConnectionSettings settings) {
  return {"kafka", describe_trigger, [settings = std::move(settings)](const triggers::SourceContext& context) {
            return std::make_shared<KafkaSource>(context, settings);
          }};
}

}  // namespace gantry::source_kafka
