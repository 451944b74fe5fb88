// Destroys librdkafka handles in the background. rd_kafka_destroy joins all of a handle's threads without a timeout, so
// it must not run on a thread that readings wait for.
#pragma once

#include <chrono>
#include <future>
#include <memory>
#include <vector>

namespace gantry::kafka {

class Handle;

class HandleCloser {
 public:
  static constexpr std::size_t kClosingMax = 32;  // then close() blocks
  static constexpr std::chrono::seconds kFinalWait{1};

  HandleCloser() = default;
  HandleCloser(const HandleCloser&) = delete;
  HandleCloser& operator=(const HandleCloser&) = delete;
  ~HandleCloser();  // waits for kFinalWait at most

  void close(std::unique_ptr<Handle> handle);  // which may be null

 private:
  std::vector<std::future<void>> closing_;
};

}  // namespace gantry::kafka
