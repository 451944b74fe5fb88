// Reads each broker in a task of its own. A broker that is too slow for a cycle is not given up: its task goes on, and
// later cycles use what it has read. Use it on the thread of its io_context.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <functional>
#include <map>
#include <memory>

#include "exporter/facts.h"
#include "net/scope.h"
#include "rocketmq/wakeup.h"

namespace gantry::exporter {

// Starts a task that keeps the exporter alive, and is cancelled when the exporter stops.
using Spawn = std::function<void(net::Scope::MakeCoroutine)>;

class BrokerRuns {
 public:
  // Fills in the one broker of its argument, and counts the requests there.
  using ReadBroker = std::function<boost::asio::awaitable<void>(ClusterFacts&)>;

  BrokerRuns(boost::asio::io_context& io, Spawn spawn, std::chrono::milliseconds stale_after)
      : spawn_(std::move(spawn)), stale_after_(stale_after), has_ended_(io) {}

  // Fills in the listed brokers. Once one has been read, it waits for the others until half of `stale_after` is over, and
  // not at all for those that needed longer before.
  boost::asio::awaitable<void> read(ClusterFacts& facts, ReadBroker read_broker);

 private:
  using Clock = std::chrono::steady_clock;

  struct Run {
    ClusterFacts facts;
    Clock::time_point started_at = Clock::now();
    std::optional<Clock::time_point> ended_at;
  };
  struct Broker {
    std::shared_ptr<Run> run;
    std::shared_ptr<Run> last;  // The last one that ended, kept only while the broker is slow.
    bool is_slow = false;
  };

  boost::asio::awaitable<void> run(std::shared_ptr<Run> run, ReadBroker read_broker);
  void collect(Broker& broker, ClusterFacts& facts) const;
  void fill_in(Broker& broker, BrokerFacts& listed) const;

  Spawn spawn_;
  std::chrono::milliseconds stale_after_;
  std::map<std::pair<std::string, std::string>, Broker> brokers_;  // By name and address.
  rocketmq::Wakeup has_ended_;
};

}  // namespace gantry::exporter
