// The brokers that a cluster last reported. New connections start from them, because the bootstrap servers may be the
// ones that have failed. Shared by the readers of one cluster; thread-safe.
#pragma once

#include <memory>
#include <mutex>

#include "kafka/model/cluster_state.h"

namespace gantry::kafka {

class KnownBrokers {
 public:
  void update(std::shared_ptr<const ClusterMetadata> metadata) {
    const std::lock_guard lock(mutex_);
    metadata_.swap(metadata);
  }

  std::shared_ptr<const ClusterMetadata> last() const {  // null before the first connection
    const std::lock_guard lock(mutex_);
    return metadata_;
  }

 private:
  mutable std::mutex mutex_;
  std::shared_ptr<const ClusterMetadata> metadata_;
};

}  // namespace gantry::kafka
