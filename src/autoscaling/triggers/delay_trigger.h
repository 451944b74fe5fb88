// Applies scaling/delay/delay_target.h to the readings of any lag trigger.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "scaling/delay/delay_target.h"
#include "triggers/guard_records.h"
#include "triggers/listener_split.h"
#include "triggers/source.h"

namespace gantry::triggers {

// The history of each trigger, which has to outlive it: the scaler binds a trigger again for each request.
class FlowHistories {
 public:
  static constexpr std::size_t kTriggersMax = 20'000;  // then the least recently read history is dropped
  static constexpr std::int64_t kKeptMs = 86'400'000;  // without a reading, as while a ScaledObject is paused

  struct History {
    scaling::DelayTarget target;
    FlowSampler sampler{};
    ListenerSplit listeners{};
    std::int64_t read_at_ms = 0;
    std::string record_key{};  // of its group in records()
  };

  // Valid until the next call.
  History& find_or_add(const std::string& key, const scaling::DelayOptions& options, std::int64_t now_ms);
  // Drops the histories of triggers that were deleted or edited. Times are those of the steady clock.
  void forget_idle(std::int64_t now_ms);

  // An edit of a trigger starts a new history, which continues from its group's record.
  GuardRecords& records() { return records_; }

 private:
  GuardRecords records_;
  std::map<std::string, History> histories_;
};

// `info` is that of `definition`, with the delay options. `lag` is bound to the definition without them.
std::shared_ptr<Trigger> with_delay_target(std::shared_ptr<Trigger> lag, const TriggerDefinition& definition,
                                           TriggerInfo info, std::shared_ptr<FlowHistories> histories);

}  // namespace gantry::triggers
