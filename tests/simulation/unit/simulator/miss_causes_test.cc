#include "simulator/miss_causes.h"

#include <gmock/gmock.h>

#include <tuple>

namespace gantry::simulator {
namespace {

TEST(MissCauses, BlameWhatHeldWhileTheBacklogGrew) {
  const std::tuple<Workload, MissCauses::Step, const char*> cases[] = {
      {{.incident = {.slowdown = 2}}, {.in_incident = true}, "messages are slow"},
      {{.shared_limit = 50}, {.rate = 60}, "above the shared limit"},
      {{.capacity = 100, .partitions = 2}, {.rate = 300, .ready = 2}, "one partition receives up to 150/s"},
      {{.capacity = 100}, {.rate = 500, .ready = 4}, "more than the maximum of 4 replicas"},
      {{.capacity = 100, .partitions = 2}, {.rate = 300}, "asks for replicas too late"},
      {{.capacity = 100}, {.rate = 500, .desired = 4}, "while replicas start"},
      {{}, {.ready = 2}, "during rebalances"},
      {{.partitions = 2}, {.consumers = {.lingering = 1}}, "removed replicas keep their partitions"},
      {{}, {.consumers = {.warming = 1}}, "warm up"},
      {{}, {.desired = 1}, "while replicas start"},
      {{}, {}, "asks for replicas too late"},
  };
  for (const auto& [workload, step, cause] : cases) {
    MissCauses causes(workload, 4);
    causes.add(step, 100, 0);
    causes.add({}, 0, 100);
    EXPECT_THAT(causes.main_cause(), testing::HasSubstr(cause));
  }
}

}  // namespace
}  // namespace gantry::simulator
