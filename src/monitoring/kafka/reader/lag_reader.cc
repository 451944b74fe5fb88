#include "kafka/reader/lag_reader.h"

#include <algorithm>
#include <thread>

#include "kafka/model/topic_pattern.h"
#include "kafka/reader/reader_caches.h"
#include "net/clock.h"

namespace gantry::kafka {
namespace {

constexpr std::chrono::milliseconds kRetryBackoff{100};
// Probing this many new partitions would keep the first reading's lag waiting for seconds.
constexpr std::size_t kManyNewPartitions = 2'500;
constexpr std::chrono::milliseconds kFirstProbesTime{200};

void note_if_retryable(LagAttempt& attempt, const Error& error) {
  if (is_retryable(error) && attempt.failure != Errc::timeout) attempt.failure = error.code;
}

LagAttempt failed_attempt(const Error& error) {
  LagAttempt attempt{std::unexpected(error), {}};
  note_if_retryable(attempt, error);
  return attempt;
}

// Topics that are not in the metadata are skipped.
std::vector<TopicPartition> partitions_of(const std::set<std::string>& topics, const ClusterMetadata& metadata) {
  std::vector<TopicPartition> partitions;
  for (const std::string& name : topics) {
    const auto topic = metadata.topics.find(name);
    if (topic == metadata.topics.end()) continue;
    for (std::int32_t id = 0; id < std::ssize(topic->second); ++id) partitions.push_back({name, id});
  }
  return partitions;
}

std::set<std::string> consumed_topics(const GroupLag& group, const Offsets& commits) {
  std::set<std::string> topics;
  for (const auto& commit : commits) topics.insert(commit.first.topic);
  if (group.description) {
    for (const GroupMember& member : group.description->members) {
      for (const TopicPartition& partition : member.assignment) topics.insert(partition.topic);
    }
  }
  return topics;
}

bool has_no_members(const GroupLag& group) {
  return group.description ? group.description->members.empty() : group.description.error().code == Errc::not_found;
}

struct PendingPartition {
  PartitionLag* lag;
  LagAttempt* attempt;
};

void fill_log_edge(AdminClient& admin, const std::vector<PendingPartition>& partitions, LogEdge edge) {
  std::set<TopicPartition> distinct;
  for (const PendingPartition& one : partitions) distinct.insert(distinct.end(), one.lag->partition);
  const Offsets offsets = admin.log_offsets({distinct.begin(), distinct.end()}, edge);
  for (const auto& [one, attempt] : partitions) {
    if (const auto& offset = offsets.at(one->partition)) {
      (edge == LogEdge::start ? one->log_start : one->log_end) = *offset;
    } else {
      one->unknown = offset.error().message;
      note_if_retryable(*attempt, offset.error());
    }
  }
}

// The metadata omits a forbidden topic as it does a deleted one, but a request for its commit is denied.
bool is_forbidden(AdminClient& admin, const std::string& group, const std::string& topic) {
  const auto commits = admin.committed_offsets({{group, {{topic, 0}}}}).front();
  return commits && std::ranges::any_of(*commits, [](const auto& one) {
           return !one.second && one.second.error().code == Errc::permission_denied;
         });
}

}  // namespace

LagReader::LagReader(ConnectionSettings settings, Timeouts timeouts)
    : LagReader(std::move(settings), timeouts, std::make_shared<ReaderCaches>()) {}

LagReader::LagReader(ConnectionSettings settings, Timeouts timeouts, std::shared_ptr<ReaderCaches> caches)
    : context_{std::move(settings), timeouts}, caches_(std::move(caches)), admin_(context_, caches_->brokers) {}

void LagReader::maintain() {
  if (context_.cancelled) return;
  if (context_.settings.sasl != Sasl::none) admin_.maintain_login();
  prober_.maintain();
}

void LagReader::disconnect() {
  admin_.disconnect();
  prober_.close();
}

void LagReader::run_deferred_fetches() {
  maintain();
  prober_.begin(caches_->brokers->last(), ClientMemory::Use::background);
  caches_->waits.run_deferred_probes(prober_, context_.timeouts.probes);
  caches_->markers.take_deferred_samples(prober_);
  prober_.end();
}

// A brief attempt that failed is repeated, and its probes would delay the others.
bool LagReader::is_worth_probing(const LagAttempt& attempt) const {
  return attempt.lag && !context_.cancelled && !(attempt.failure && admin_.wait() == Wait::briefly);
}

std::vector<LagAttempt> LagReader::read_once(const std::vector<LagQuery>& queries) {
  maintain();
  const auto metadata = admin_.metadata();
  // Connecting has had its full timeout, so another attempt would only delay the error.
  if (!metadata) return {queries.size(), LagAttempt{std::unexpected(metadata.error()), {}}};
  prober_.begin(*metadata, ClientMemory::Use::reading);
  std::vector<LagAttempt> attempts = read_commits(queries, **metadata);
  const bool postpone =
      read_log_offsets(queries, attempts) >= kManyNewPartitions && std::ranges::all_of(queries, &LagQuery::repeated);
  const auto ends_read_at = Clock::now();
  const auto probes_time = postpone ? kFirstProbesTime : context_.timeouts.probes;
  probe_records(queries, attempts, probes_time);
  std::vector<WaitReader::Reading> with_waits;
  std::vector<GroupLag*> with_tasks;
  std::vector<GroupLag*> with_compaction;
  std::vector<GroupLag*> with_expiry;
  for (std::size_t i = 0; i < queries.size(); ++i) {
    if (attempts[i].failure) descriptions_.erase(queries[i].group);
    if (attempts[i].lag && queries[i].with_tasks) with_tasks.push_back(&*attempts[i].lag);
    if (attempts[i].lag && queries[i].with_compaction) with_compaction.push_back(&*attempts[i].lag);
    if (queries[i].with_expiry && is_worth_probing(attempts[i])) with_expiry.push_back(&*attempts[i].lag);
    if (queries[i].with_waits && is_worth_probing(attempts[i])) with_waits.push_back({&queries[i], &*attempts[i].lag});
  }
  layouts_.fill(with_tasks, **metadata);
  compaction_.fill(with_compaction);
  expiry_.fill(with_expiry, **metadata);
  const auto renewal = with_waits.empty() ? MarkerSampler::Renewal::at_once : MarkerSampler::Renewal::deferred;
  if (std::ranges::none_of(attempts, [](const LagAttempt& one) { return one.failure.has_value(); }))
    caches_->markers.fill(with_compaction, prober_, renewal);
  caches_->waits.fill(with_waits, ends_read_at, admin_, prober_, probes_time);
  prober_.end();
  return attempts;
}

// One retry, on a new connection, hides a moved leader or coordinator and an expired SASL session. A coordinator that
// is still loading gets more, unless they would delay other groups.
std::vector<LagAttempt> LagReader::read_with_retries(const std::vector<LagQuery>& queries) {
  const auto started = Clock::now();
  // A timeout on a new connection would only repeat itself.
  const bool was_connected = admin_.metadata() && admin_.connected_at() < started;
  std::vector<LagAttempt> attempts = read_once(queries);
  for (int retry = 0;; ++retry) {
    std::vector<std::size_t> indexes;
    std::vector<LagQuery> again;
    for (std::size_t i = 0; i < queries.size(); ++i) {
      const auto failure = attempts[i].failure;
      if (!failure || (failure == Errc::timeout && (retry > 0 || !was_connected))) continue;
      indexes.push_back(i);
      again.push_back(queries[i]);
    }
    const bool all_loading = std::ranges::all_of(
        attempts, [](const LagAttempt& attempt) { return !attempt.lag && attempt.failure == Errc::unavailable; });
    const bool may_retry = retry == 0 || (all_loading && Clock::now() < started + context_.timeouts.request);
    if (again.empty() || !may_retry) return attempts;
    std::this_thread::sleep_for(retry * kRetryBackoff);
    std::vector<LagAttempt> repeated = read_once(again);
    for (std::size_t n = 0; n < indexes.size(); ++n) attempts[indexes[n]] = std::move(repeated[n]);
  }
}

std::vector<Result<GroupLag>> LagReader::read(const std::vector<LagQuery>& queries) {
  std::vector<Result<GroupLag>> groups;
  for (LagAttempt& attempt : read_with_retries(queries)) groups.push_back(std::move(attempt.lag));
  return groups;
}

std::vector<LagAttempt> LagReader::read_commits(const std::vector<LagQuery>& queries, const ClusterMetadata& metadata) {
  refresh_descriptions(queries);
  std::vector<LagAttempt> attempts(queries.size());
  const auto fail_query = [&](std::size_t i, const Error& error) {
    attempts[i] = failed_attempt(in_context("offsets of group " + queries[i].group, error));
  };
  std::vector<std::size_t> asked;
  std::vector<std::set<std::string>> topics;
  std::vector<CommitsRequest> requests;
  for (std::size_t i = 0; i < queries.size(); ++i) {
    const auto& description = descriptions_.at(queries[i].group);
    if (!description && description.error().code == Errc::timeout) {
      fail_query(i, description.error());  // the commits are at the same coordinator
      continue;
    }
    Result<std::set<std::string>> named = queries[i].topics;
    if (!queries[i].topic_pattern.empty()) named = matching_topics(queries[i].topic_pattern, metadata);
    if (!named) {
      attempts[i] = failed_attempt(named.error());
      continue;
    }
    asked.push_back(i);
    std::set<std::string> wanted = *named;
    if (queries[i].follows_assignment && !wanted.empty())
      wanted.merge(generated_topics(queries[i].group, *named, metadata));
    requests.push_back({queries[i].group, partitions_of(wanted, metadata)});
    topics.push_back(std::move(*named));
  }
  const auto commits = admin_.committed_offsets(requests);
  for (std::size_t n = 0; n < asked.size(); ++n) {
    const std::size_t i = asked[n];
    if (!commits[n]) {
      fail_query(i, commits[n].error());
    } else if (auto group = lay_out(queries[i], std::move(topics[n]), *commits[n], metadata); !group) {
      attempts[i] = failed_attempt(group.error());
      // Without commits, only the description shows the topics, and a coordinator that is starting gives none.
      if (const auto& description = descriptions_.at(queries[i].group); !description)
        note_if_retryable(attempts[i], description.error());
    } else {
      if (!group->description) note_if_retryable(attempts[i], group->description.error());
      attempts[i].lag = std::move(group);
    }
  }
  return attempts;
}

void LagReader::refresh_descriptions(const std::vector<LagQuery>& queries) {
  if (Clock::now() >= groups_expire_at_) {
    descriptions_.clear();
    share_groups_.forget();
    groups_expire_at_ = Clock::now() + kGroupsMaxAge;
  }
  std::vector<std::string> names;
  for (const LagQuery& query : queries) {
    if (query.fresh_members || !descriptions_.contains(query.group)) names.push_back(query.group);
  }
  auto described = admin_.describe_groups(names);
  for (std::size_t i = 0; i < names.size(); ++i) descriptions_[names[i]] = std::move(described[i]);
}

Result<std::set<std::string>> LagReader::select_topics(const LagQuery& query, std::set<std::string> named,
                                                       GroupLag& group, const Offsets& commits,
                                                       const ClusterMetadata& metadata) {
  std::optional<std::set<std::string>> current;
  if (query.follows_assignment || query.for_trigger)
    current = caches_->current_topics.update(query.group, group.description, Clock::now());
  // Commits and assignments can outlive their topic, or name one that is newer than the metadata.
  const auto is_missing = [&](const std::string& topic) { return !metadata.topics.contains(topic); };
  group.assigned_topics = current.value_or(std::set<std::string>());
  std::erase_if(group.assigned_topics, is_missing);
  if (!named.empty() && !query.follows_assignment) return named;
  if (!query.follows_assignment || group.assigned_topics.empty()) {
    current = consumed_topics(group, commits);
    current->insert(group.assigned_topics.begin(), group.assigned_topics.end());
  }
  if (named.empty()) {
    if (current->empty()) {
      if (query.for_trigger && has_no_members(group)) return named;
      return fail(Errc::not_found,
                  "group {} has no committed offsets or assigned partitions; check its name, or name a topic",
                  group.group);
    }
    if (std::ranges::all_of(*current, is_missing)) return std::unexpected(missing_topic_error(*current->begin()));
    std::erase_if(*current, is_missing);
    return std::move(*current);
  }
  for (const std::string& topic : generated_topics(query.group, named, metadata)) {
    if (current->contains(topic)) named.insert(topic);
  }
  return named;
}

// Lists the partitions that the query covers, each with its commit.
Result<GroupLag> LagReader::lay_out(const LagQuery& query, std::set<std::string> named, const Offsets& commits,
                                    const ClusterMetadata& metadata) {
  GroupLag group{query.group, {}, descriptions_.at(query.group)};
  if (commits.empty() && !group.description && group.description.error().code == Errc::not_found) {
    if (auto checked = share_groups_.refuse(query.group, metadata); !checked) return std::unexpected(checked.error());
  }
  const auto topics = select_topics(query, std::move(named), group, commits, metadata);
  if (!topics) return std::unexpected(topics.error());
  for (const std::string& topic : *topics) {
    if (metadata.topics.contains(topic)) continue;
    if (!query.for_trigger) return std::unexpected(missing_topic_error(topic));
    group.missing_topics.insert(topic);
    group.hides_topic = group.hides_topic || is_forbidden(admin_, query.group, topic);
  }
  const auto partitions = partitions_of(*topics, metadata);
  group.partitions.reserve(partitions.size());
  for (const TopicPartition& partition : partitions) {
    PartitionLag& one = group.partitions.emplace_back();
    one.partition = partition;
    one.leader = metadata.leader_of(partition);
    one.policy = is_repartition_topic(partition.topic, query.group) ? ResetPolicy::earliest : query.policy;
    const auto commit = commits.find(partition);
    if (commit == commits.end()) {
      one.never_committed = true;
    } else if (commit->second) {
      one.committed = *commit->second;
    } else {
      one.unknown = commit->second.error().message;
    }
  }
  return group;
}

std::size_t LagReader::read_log_offsets(const std::vector<LagQuery>& queries, std::vector<LagAttempt>& attempts) {
  std::vector<PendingPartition> all;
  for (LagAttempt& attempt : attempts) {
    if (!attempt.lag) continue;
    for (PartitionLag& one : attempt.lag->partitions) all.push_back({&one, &attempt});
  }
  fill_log_edge(admin_, all, LogEdge::end);
  const auto now = Clock::now();
  std::vector<PendingPartition> behind;
  std::size_t first_seen = 0;
  for (const PendingPartition& pending : all) {
    const PartitionLag& one = *pending.lag;
    if (!one.log_end) continue;
    if (probes_.observe_end(one.partition, *one.log_end, now)) ++first_seen;
    if (one.committed.value_or(0) < *one.log_end) behind.push_back(pending);
  }
  fill_log_edge(admin_, behind, LogEdge::start);
  for (const auto& [one, attempt] : all) {
    if (queries[attempt - attempts.data()].for_trigger) set_aside_invalid_commit(*one);
    compute_lag(*one);
  }
  return first_seen;
}

void LagReader::probe_records(const std::vector<LagQuery>& queries, std::vector<LagAttempt>& attempts,
                              std::chrono::milliseconds time_limit) {
  const auto now = Clock::now();
  const std::int64_t now_unix_ms = net::unix_now_ms();
  std::vector<PartitionLag*> waiting;
  std::map<Position, std::int64_t> log_ends;
  for (std::size_t i = 0; i < attempts.size(); ++i) {
    if (queries[i].offsets_only || queries[i].with_waits || !is_worth_probing(attempts[i])) continue;
    for (PartitionLag& one : attempts[i].lag->partitions) {
      if (one.lag.value_or(0) == 0) continue;
      const Position position = one.position();
      if (const auto* cached = probes_.find(position, *one.log_end, now)) {
        apply_probe(one, *cached, now_unix_ms);
      } else if (queries[i].with_age || probes_.may_be_empty(position, *one.log_end, now)) {
        waiting.push_back(&one);
        log_ends[position] = *one.log_end;
      }
    }
  }
  const NextRecords records = prober_.probe(log_ends, time_limit);
  probes_.store(records, now);
  const Result<NextRecord> postponed = fail(Errc::timeout, "there were too many records to fetch in one reading");
  for (PartitionLag* one : waiting) {
    const auto record = records.find(one->position());
    apply_probe(*one, record == records.end() ? postponed : record->second, now_unix_ms);
  }
}

}  // namespace gantry::kafka
