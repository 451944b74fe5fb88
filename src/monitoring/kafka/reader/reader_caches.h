// What the readers of one cluster and one set of credentials share. Thread-safe. No other user's reader may get it.
#pragma once

#include <memory>

#include "kafka/model/known_brokers.h"
#include "kafka/reader/current_topics.h"
#include "kafka/reader/marker_sampler.h"
#include "kafka/reader/wait_reader.h"

namespace gantry::kafka {

struct ReaderCaches {
  std::shared_ptr<KnownBrokers> brokers = std::make_shared<KnownBrokers>();
  CurrentTopics current_topics;
  MarkerSampler markers;
  WaitReader waits;

  bool has_deferred_fetches() const { return markers.has_deferred_samples() || waits.has_deferred_probes(); }
};

}  // namespace gantry::kafka
