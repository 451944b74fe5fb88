// Reads the pairs of topic and group whose lag the bulk requests do not show: lite groups, and pairs for which a bulk
// request has failed. It uses the reader of the scaler and `gantry lag`, so all three agree.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <memory>

#include "exporter/config.h"
#include "exporter/facts.h"
#include "lag/rocketmq_lag.h"

namespace gantry::exporter {

class PopPairReader {
 public:
  // `config` must outlive the reader.
  PopPairReader(const std::shared_ptr<rocketmq::Cluster>& cluster, const Config& config);

  // Fills in `facts.pop_pairs`, after the brokers have been read. No reading starts after Config::request_timeout,
  // or after Config::single_run_time if that is longer.
  boost::asio::awaitable<void> read(ClusterFacts& facts);

 private:
  boost::asio::awaitable<void> read_next(ClusterFacts& facts, rocketmq::Deadline deadline);

  boost::asio::io_context& io_;
  const Config& config_;
  lag::RocketmqLag lag_;
  PopPairs::key_type last_read_;  // A cycle continues after it.
};

}  // namespace gantry::exporter
