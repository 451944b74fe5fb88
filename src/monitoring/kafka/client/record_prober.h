// Fetches the first record at or after a position. That gives the age of a backlog, and shows when an offset difference
// consists only of transaction markers, aborted records or compacted gaps. It joins no group and commits nothing.
#pragma once

#include <memory>
#include <set>

#include "kafka/client/client_context.h"
#include "kafka/model/cluster_state.h"

namespace gantry::kafka {

class RecordProber {
 public:
  explicit RecordProber(ClientContext& context);  // connects on first use; `context` must outlive the prober
  ~RecordProber();

  // `log_ends` has the positions to probe, each with its partition's high watermark. Blocks for about
  // `time_limit` at most; positions that were not reached by then have no entry.
  NextRecords probe(const std::map<Position, std::int64_t>& log_ends, std::chrono::milliseconds time_limit);

  // Connects through these brokers ("host:port,host:port") from now on. A change drops the connections.
  void use_brokers(const std::string& addresses);

  void maintain_logins();  // see LagReader::maintain_logins

 private:
  class Fetcher;

  std::string brokers_;
  std::unique_ptr<Fetcher> committed_;
  std::unique_ptr<Fetcher> uncommitted_;  // only for records that an open transaction hides from the other
};

}  // namespace gantry::kafka
