// Collects acknowledgements for one BATCH_ACK_MESSAGE request. Apache's broker writes one record for all that come from
// the same POP of a queue, instead of one for each message.
#pragma once

#include <cstddef>
#include <string>

#include "pull_via_pop/popped_batch.h"
#include "wire/bodies/batch_ack.h"

namespace gantry::pull_via_pop {

class AckBatch {
 public:
  static bool can_contain(const Receipt& receipt);

  // All receipts are of one broker.
  void add(const std::string& group, const Receipt& receipt);
  bool is_full() const { return body_.acks.size() >= kRecordsMax; }
  wire::Command request() const;

 private:
  // The broker writes them one after another, and may wait for its replicas each time.
  static constexpr std::size_t kRecordsMax = 32;

  wire::BatchAckMessageRequestBody body_;
};

}  // namespace gantry::pull_via_pop
