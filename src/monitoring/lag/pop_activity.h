// Finds out whether POP consumers that report nothing, such as gRPC consumers behind Apache's proxy, are at work. Their
// offsets advance on delivery, but an Apache broker counts each acknowledgement and renewal in GROUP_ACK_NUMS.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <string>
#include <vector>

#include "lag/source.h"
#include "rocketmq/admin.h"

namespace gantry::lag {

struct PopBroker {
  std::string address;
  bool has_delivered = false;  // In the last minute.
  bool has_retries = false;    // Their acknowledgements are counted under the retry topic's name.
};

// False only if every broker shows that nothing was delivered, acknowledged or renewed in the last minute.
// Apache's proxy does not serve the counts, so there the deliveries alone decide.
boost::asio::awaitable<bool> may_be_busy(boost::asio::io_context& io, rocketmq::AdminQueries admin,
                                         std::vector<PopBroker> brokers, LagQuery query);

}  // namespace gantry::lag
