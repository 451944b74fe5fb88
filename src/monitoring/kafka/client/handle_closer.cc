#include "kafka/client/handle_closer.h"

#include <thread>

#include "kafka/client/handle.h"

namespace gantry::kafka {

HandleCloser::~HandleCloser() {
  const auto deadline = Clock::now() + kFinalWait;
  for (const auto& closed : closing_) closed.wait_until(deadline);
}

void HandleCloser::close(std::unique_ptr<Handle> handle) {
  std::erase_if(closing_, [](const std::future<void>& closed) {
    return closed.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
  });
  if (!handle || closing_.size() >= kClosingMax) return;
  std::packaged_task<void()> destroy([owned = std::move(handle)]() mutable { owned.reset(); });
  closing_.push_back(destroy.get_future());
  std::thread(std::move(destroy)).detach();
}

}  // namespace gantry::kafka
