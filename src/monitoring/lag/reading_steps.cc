#include "lag/reading_steps.h"

#include "lag/stall_detector.h"

namespace gantry::lag {

boost::asio::awaitable<std::map<std::int32_t, std::int64_t>> read_min_offsets(rocketmq::AdminQueries admin,
                                                                              std::string address, std::string topic,
                                                                              FactsByQueue& facts) {
  std::map<std::int32_t, std::int64_t> offsets;
  for (auto& [id, queue] : facts) {
    if (!lacks_min_offset(queue)) continue;
    const auto offset = co_await admin.min_offset(address, topic, id);
    if (!offset) break;
    queue.min_offset = offsets[id] = *offset;
  }
  co_return offsets;
}

boost::asio::awaitable<bool> read_past_stall(boost::asio::io_context& io, std::chrono::milliseconds request_timeout,
                                             std::function<boost::asio::awaitable<void>()> read) {
  for (int attempt = 0; attempt < 2; ++attempt) {
    StallDetector detector(io, request_timeout);
    co_await read();
    if (!detector.has_stalled()) co_return true;
  }
  co_return false;
}

}  // namespace gantry::lag
