// Adds to a cycle's facts what the consumers of POP groups have reported: their mode, and the messages that they hold.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <memory>

#include "exporter/facts.h"
#include "lag/held_reader.h"
#include "lag/member_mode.h"

namespace gantry::exporter {

class HeldMessagesReader {
 public:
  explicit HeldMessagesReader(const std::shared_ptr<rocketmq::Cluster>& cluster)
      : io_(cluster->io()), modes_(cluster), held_(cluster) {}

  // Fills in `facts.reported`, after the brokers have been read.
  boost::asio::awaitable<void> read(ClusterFacts& facts, lag::ReportWait wait);

 private:
  struct Pair {
    lag::HeldQuery query;
    bool is_set_to_pop = false;
  };

  boost::asio::awaitable<void> read_pair(Pair& pair, lag::ReportWait wait, ReportedPair& result);

  boost::asio::io_context& io_;
  lag::MemberModeReader modes_;
  lag::HeldReader held_;
};

}  // namespace gantry::exporter
