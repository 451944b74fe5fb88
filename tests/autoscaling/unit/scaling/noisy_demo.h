// The timeline of examples/delay-target on a busy machine, whose sender falls behind and whose workers stall.
#pragma once

#include "closed_loop.h"

namespace gantry::scaling::loop {

// The database stays slow for 45 s longer than in the demo, because the first step can come late.
inline constexpr int kDatabaseFrom = 120, kDatabaseUntil = 240;

// The load is then only a little above the database's limit of 45 a second, so the backlog grows slowly.
inline Scenario draw_noisy_demo(unsigned seed) {
  Random random(seed * 49'979'687);
  const double skipped_share = 0.17 * random.uniform(), stalled_share = 0.05 * random.uniform();
  std::vector<int> sent(kDatabaseUntil);
  std::vector<bool> is_stalled(kDatabaseUntil);
  for (int t = 0; t < kDatabaseUntil; ++t) {
    sent[t] = random.chance(skipped_share) ? 0 : (t < 15 ? 20 : 60);
    is_stalled[t] = random.chance(stalled_share);
  }
  Scenario drawn{.queues = 8, .capacity = 40, .target = 20, .duration = kDatabaseUntil, .startup = 0, .pause = 0};
  drawn.commit = drawn.initial = 1;
  drawn.rate = [](int) { return 0; };
  drawn.batch = [sent](int t) { return sent[t]; };
  drawn.handling = [](double t, const Pod&, Random&) { return t >= 45 && t < 85 ? 0.06 : 0.025; };
  drawn.shared_calls = [](int t) { return t < kDatabaseFrom ? 100 : 45 * 0.025; };
  drawn.is_paused = [is_stalled](int t, const Pod&) { return is_stalled[t]; };
  drawn.knows_workload = drawn.is_round_robin = true;
  drawn.states_options = false;
  drawn.sync = 2;
  drawn.window = 10;
  drawn.has_init_behavior = false;
  return drawn;
}

}  // namespace gantry::scaling::loop
