// Reads what bulk requests do not report about a topic and group: how the group consumes, and how much of its backlog
// matches its filter. Caches both between cycles.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <string>

#include "exporter/config.h"
#include "exporter/facts.h"
#include "lag/backlog_scanner.h"
#include "lag/group_probe.h"
#include "rocketmq/admin.h"

namespace gantry::exporter {

class PairDetailsReader {
 public:
  // `config` must outlive the reader.
  // A scan gets more time than in the scaler, because its requests wait behind those of the other pairs.
  PairDetailsReader(boost::asio::io_context& io, const Config& config)
      : config_(config), scanner_(io, {.time = std::chrono::seconds(2)}) {}

  // Fills in the pair's PairDetails in `broker`, whose offsets must have been read. The references must stay valid
  // until the call completes. After the deadline of `admin`, the results are estimates.
  boost::asio::awaitable<void> read(rocketmq::AdminQueries admin, BrokerFacts& broker, const std::string& topic_name,
                                    const std::string& group_name);

 private:
  const Config& config_;
  lag::GroupProbe probe_;
  lag::BacklogScanner scanner_;
};

}  // namespace gantry::exporter
