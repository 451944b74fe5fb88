// Finds out whether POP consumers that report nothing, such as gRPC consumers behind Apache's proxy, are at work. Their
// offsets advance on delivery, but an Apache broker counts each acknowledgement and renewal in GROUP_ACK_NUMS.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <chrono>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "lag/source.h"
#include "rocketmq/admin.h"

namespace gantry::lag {

struct PopBroker {
  std::string address;
  bool has_delivered = false;  // In the last minute.
  bool has_retries = false;    // Their acknowledgements are counted under the retry topic's name.
};

// Remembers when a group's offsets in a topic last changed. Pure.
class OffsetMoves {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  // Whether they have changed in the last minute. At the first reading that is unknown, so it counts as a change.
  bool update(const LagQuery& query, const LagReading& reading, TimePoint now);

 private:
  struct Last {
    std::int64_t offsets_sum = 0;
    TimePoint moved_at{};
    TimePoint read_at{};
  };

  std::map<std::pair<std::string, std::string>, Last> groups_;
};

// False only if every broker shows that nothing was delivered, acknowledged or renewed in the last minute. Apache's proxy
// serves neither count, so `have_offsets_moved` decides there.
boost::asio::awaitable<bool> may_be_busy(boost::asio::io_context& io, rocketmq::AdminQueries admin,
                                         std::vector<PopBroker> brokers, LagQuery query, bool have_offsets_moved);

}  // namespace gantry::lag
