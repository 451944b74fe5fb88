// Read-only queries of a Kafka cluster. Every call blocks, so the client belongs on a worker thread or in a command.
//
// After a failed request the librdkafka handle is replaced; see cluster_connection.h.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "kafka/client/cluster_connection.h"

struct rd_kafka_AdminOptions_s;
struct rd_kafka_op_s;

namespace gantry::kafka {

struct CommitsRequest {
  std::string group;
  std::vector<TopicPartition> partitions;  // empty: all in which the group has committed
};

enum class LogEdge { start, end };  // the end is the high watermark

// How long a request may take: Timeouts::request, or only as long as a healthy broker needs.
enum class Wait { until_timeout, briefly };

struct GroupNames {
  std::set<std::string> names;
  bool complete = true;           // otherwise a broker failed or did not respond, and its groups are missing
  std::set<std::string> empty{};  // those of `names` that are known to have no members
};

// Whether a new connection may cure the failure.
bool is_retryable(const Error& error);

class AdminClient {
 public:
  // Connects on first use. `context` must outlive the client.
  AdminClient(ClientContext& context, std::shared_ptr<KnownBrokers> known)
      : context_(context), connection_(context, std::move(known)) {}

  Wait wait() const { return wait_; }
  void set_wait(Wait wait) { wait_ = wait; }

  Result<std::shared_ptr<const ClusterMetadata>> metadata();  // see ClusterConnection::fresh_metadata

  // One result for each request. A partition without a commit has no entry.
  std::vector<Result<Offsets>> committed_offsets(const std::vector<CommitsRequest>& requests);

  // One entry for each partition. An unavailable leader affects only its own partitions.
  Offsets log_offsets(const std::vector<TopicPartition>& partitions, LogEdge edge);

  // The last stable offsets: where the first open transaction starts, or else the end. One that fails has no entry.
  Offsets stable_ends(const std::vector<TopicPartition>& partitions);

  // The first offsets whose records are no older than a Unix time. One that fails, or has no such record, has no entry.
  Offsets offsets_since(const std::vector<TopicPartition>& partitions, std::int64_t unix_ms);

  // One result for each group. not_found: there is no such group, or librdkafka cannot describe its protocol.
  std::vector<Result<GroupDescription>> describe_groups(const std::vector<std::string>& groups);

  // The undecoded assignment of each member, for those of the classic groups that are stable and respond in time.
  std::map<std::string, std::vector<std::string>> member_assignments(const std::set<std::string>& groups);

  Result<GroupNames> list_groups();                      // of every protocol
  Result<std::set<std::string>> list_consumer_groups();  // classic and KIP-848; fails unless all brokers respond
  std::vector<Result<Properties>> topic_configs(const std::vector<std::string>& topics);  // one result for each
  Result<Properties> broker_config(std::int32_t id);

  void maintain_login() { connection_.maintain_login(); }
  void disconnect() { connection_.disconnect(); }  // until the next request
  Clock::time_point connected_at() const { return connection_.connected_at(); }

  // From any thread. Grows with every request that ends, successfully or not.
  std::uint64_t progress() const { return progress_; }

 private:
  using Send = std::function<void(std::size_t index, rd_kafka_AdminOptions_s* options)>;
  using Receive = std::function<Result<void>(std::size_t index, rd_kafka_op_s* response)>;

  // A leader whose last ListOffsets timed out. It gets requests of its own, and none before `retry_at`.
  struct UnresponsiveLeader {
    Error error;
    Clock::time_point retry_at;
  };

  Handle& handle() { return connection_.handle(); }
  std::chrono::milliseconds request_timeout() const;
  void note_failure(const Error& error);
  std::unexpected<Error> failed(int code);
  // Pipelines `count` admin requests and returns the outcome of each.
  std::vector<Result<void>> run_requests(std::size_t count, const Send& send, const Receive& receive);
  // `type` is an rd_kafka_ResourceType_t.
  std::vector<Result<Properties>> describe_configs(int type, const std::vector<std::string>& names);
  // `which` is a Unix time in milliseconds, or an rd_kafka_OffsetSpec_t.
  Offsets list_committed(const std::vector<TopicPartition>& partitions, std::int64_t which);
  Result<void> read_offsets(std::span<const TopicPartition> partitions, LogEdge edge, Offsets& offsets);
  void read_offsets_by_leader(std::span<const TopicPartition> partitions, LogEdge edge, Offsets& offsets);

  ClientContext& context_;
  ClusterConnection connection_;
  Wait wait_ = Wait::until_timeout;
  std::map<std::int32_t, UnresponsiveLeader> unresponsive_;  // by broker id
  std::atomic<std::uint64_t> progress_{0};
};

}  // namespace gantry::kafka
