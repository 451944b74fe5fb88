// Looks for a replica set's new master as soon as its old one fails a send, because the next regular lookup can be
// seconds away. Runs on the proxy's thread.
#pragma once

#include <boost/asio/io_context.hpp>
#include <chrono>
#include <map>
#include <string>

#include "net/alarm.h"
#include "proxy/discovery/clusters.h"

namespace gantry::proxy {

class MasterSearch {
 public:
  using Clock = std::chrono::steady_clock;

  // An overloaded master fails sends in the same way, and for longer, so the lookups slow down.
  static constexpr std::chrono::milliseconds kQuickInterval{100};
  static constexpr std::chrono::seconds kQuickFor{3};
  static constexpr std::chrono::seconds kSlowInterval{1};
  static constexpr std::chrono::seconds kEndsAfter{5};  // without another failure

  MasterSearch(boost::asio::io_context& io, Clusters& clusters)
      : clusters_(clusters), alarm_(io, [this] { look_up(); }) {}

  void on_send_failed(const std::string& address);

 private:
  struct Search {
    std::string broker;
    Clock::time_point began, failed_at;
    Clock::time_point due{};
  };
  void look_up();

  Clusters& clusters_;
  std::map<std::string, Search> searches_;  // by the address that failed
  net::Alarm alarm_;
};

}  // namespace gantry::proxy
