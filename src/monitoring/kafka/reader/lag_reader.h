// Reads the lag of many groups at once: members, commits, log ends, log starts and record probes, in that order.
// Groups share the requests for log offsets and records. Every call blocks; lag_worker.h runs it on a thread.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "kafka/client/admin_client.h"
#include "kafka/client/record_prober.h"
#include "kafka/groups/group_lag.h"
#include "kafka/reader/compaction_cache.h"
#include "kafka/reader/layout_cache.h"
#include "kafka/reader/offset_expiry.h"
#include "kafka/reader/probe_cache.h"
#include "kafka/reader/share_groups.h"

namespace gantry::kafka {

struct LagQuery {
  std::string group;
  std::set<std::string> topics{};  // empty: those with commits or assignments
  ResetPolicy policy = ResetPolicy::earliest;
  bool with_age = true;
  bool fresh_members = true;     // otherwise the description may be LagReader::kGroupsMaxAge old
  std::string topic_pattern{};   // instead of `topics`; see topic_pattern.h
  bool repeated = false;         // it will be read again, so its first reading may leave most probes for later
  bool with_tasks = false;       // which partitions are assigned together, and the state of a Streams application
  bool with_compaction = false;  // and the share of transaction markers: both leave offsets without a record
  bool offsets_only = false;     // No record is fetched, so the lag may be only markers.
  bool with_waits = false;       // instead of with_age, for a LagWorker: ages by earlier readings; see wait_tracker.h
  // Adds the group's current repartition and retry topics to `topics`. Without those, it leaves out abandoned topics.
  bool follows_assignment = false;
  // The last assignment is remembered. Missing topics, commits beyond the log's end and a group that does not exist are
  // no errors; see GroupLag::missing_topics and PartitionLag::invalid_commit.
  bool for_trigger = false;
  bool with_expiry = false;  // see offset_expiry.h

  auto operator<=>(const LagQuery&) const = default;
};

struct LagAttempt {
  Result<GroupLag> lag;         // an error means that nothing is known; a partly unknown lag is a value
  std::optional<Errc> failure;  // of one of its requests, if another attempt may succeed
};

struct ReaderCaches;

class LagReader {
 public:
  static constexpr std::chrono::seconds kGroupsMaxAge{20};

  LagReader(ConnectionSettings settings, Timeouts timeouts);
  LagReader(ConnectionSettings settings, Timeouts timeouts, std::shared_ptr<ReaderCaches> caches);

  // These return one result for each query.
  std::vector<LagAttempt> read_once(const std::vector<LagQuery>& queries);
  std::vector<LagAttempt> read_with_retries(const std::vector<LagQuery>& queries);
  std::vector<Result<GroupLag>> read(const std::vector<LagQuery>& queries);  // with retries

  // Makes the fetches that the readers with the same caches have left for later.
  void run_deferred_fetches();

  // librdkafka logs in again by itself, also while a handle is idle. This gives every handle the current token, and
  // closes those that cannot log in or are no longer needed. Call it twice a second between readings.
  void maintain();
  void disconnect();  // until the next reading

  AdminClient& admin() { return admin_; }

  // From any thread: makes the current call end after the request in flight, and all later calls fail.
  void cancel() { context_.cancelled = true; }

 private:
  std::vector<LagAttempt> read_commits(const std::vector<LagQuery>& queries, const ClusterMetadata& metadata);
  void refresh_descriptions(const std::vector<LagQuery>& queries);
  Result<std::set<std::string>> select_topics(const LagQuery& query, std::set<std::string> named, GroupLag& group,
                                              const Offsets& commits, const ClusterMetadata& metadata);
  Result<GroupLag> lay_out(const LagQuery& query, std::set<std::string> named, const Offsets& commits,
                           const ClusterMetadata& metadata);
  // Returns how many partitions are new.
  std::size_t read_log_offsets(const std::vector<LagQuery>& queries, std::vector<LagAttempt>& attempts);
  void probe_records(const std::vector<LagQuery>& queries, std::vector<LagAttempt>& attempts,
                     std::chrono::milliseconds time_limit);
  bool is_worth_probing(const LagAttempt& attempt) const;

  ClientContext context_;
  std::shared_ptr<ReaderCaches> caches_;
  AdminClient admin_;
  RecordProber prober_{context_};
  ProbeCache probes_;
  LayoutCache layouts_{admin_};
  CompactionCache compaction_{admin_};
  OffsetExpiry expiry_{admin_};
  ShareGroupCheck share_groups_{admin_};
  std::map<std::string, Result<GroupDescription>> descriptions_;
  Clock::time_point groups_expire_at_{};  // applies to the two above
};

}  // namespace gantry::kafka
