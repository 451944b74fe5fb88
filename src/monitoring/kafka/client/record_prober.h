// Fetches the first record at or after a position. That gives the age of a backlog, and shows when an offset difference
// consists only of transaction markers, aborted records or compacted gaps. It joins no group and commits nothing.
#pragma once

#include <memory>
#include <set>

#include "kafka/client/client_context.h"
#include "kafka/client/client_memory.h"
#include "kafka/model/cluster_state.h"

namespace gantry::kafka {

class RecordProber {
 public:
  explicit RecordProber(ClientContext& context);  // connects on first use; `context` must outlive the prober
  ~RecordProber();

  // `log_ends` has the positions to probe, each with its partition's high watermark. Blocks for about
  // `time_limit` at most, after waiting for memory; positions that were not reached by then have no entry.
  NextRecords probe(const std::map<Position, std::int64_t>& log_ends, std::chrono::milliseconds time_limit);

  // These enclose the probes of one reading. A change of the brokers drops the connections. The clients stay open
  // afterwards only if they are needed regularly, and there is memory to spare.
  void begin(std::shared_ptr<const ClusterMetadata> cluster, ClientMemory::Use use);
  void end();

  void maintain();  // see LagReader::maintain
  void close();

 private:
  class Fetcher;

  bool reserve_memory();

  ClientContext& context_;
  std::shared_ptr<const ClusterMetadata> cluster_;
  std::string brokers_;
  ClientMemory::Use use_ = ClientMemory::Use::reading;
  std::optional<Clock::time_point> first_probe_at_;  // of this reading
  std::optional<Clock::time_point> last_needed_at_;  // by an earlier one
  std::unique_ptr<ClientMemory::Reservation> fetch_memory_;
  std::unique_ptr<ClientMemory::Reservation> idle_memory_;
  std::unique_ptr<Fetcher> committed_;
  std::unique_ptr<Fetcher> uncommitted_;  // only for records that an open transaction hides from the other
};

}  // namespace gantry::kafka
