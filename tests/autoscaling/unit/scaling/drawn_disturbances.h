// Draws a busy workload, and an event that gives its HPA a wrong reading or none. With a short scale-down window, the
// HPA acts on such a reading at once.
#pragma once

#include "drawn_events.h"

namespace gantry::scaling::loop {

enum class Disturbance {
  restart,  // The same holds for an edit of the trigger, which also starts a new history.
  scaler_update,
  two_scalers,
  unpausing,
  lower_bound,
  failed_readings,
  lost_kubernetes,
  wake,
  rollout,
  rollout_without_kubernetes
};

inline constexpr std::array kDisturbanceNames{
    "restart",         "scaler_update",   "two_scalers", "unpausing", "lower_bound",
    "failed_readings", "lost_kubernetes", "wake",        "rollout",   "rollout_without_kubernetes"};

struct Disturbed {
  Scenario scenario;
  Scenario twin;  // without the event
  Policy policy;
  int from_s;   // The event starts,
  int until_s;  // and five minutes have passed since its end.
};

// The load needs all of the replicas.
inline Scenario draw_busy_group(Random& random, bool is_large) {
  Scenario drawn{.capacity = random.log_uniform(0.7, 3), .knows_workload = true, .states_options = false};
  drawn.initial = is_large ? 11 + random.below(20) : 3 + random.below(10);
  drawn.shared = random.chance(0.3);
  drawn.queues = drawn.shared ? 64 : 2 * drawn.initial;
  drawn.is_round_robin = true;
  drawn.in_turns = !drawn.shared && random.chance(0.4);
  drawn.threads = drawn.in_turns ? 1 : 4;
  drawn.reported_threads = drawn.in_turns || random.chance(0.3) ? 0 : 4;
  drawn.target = random.one_of({30, 60, 120});
  drawn.startup = random.one_of({5, 10, 20});
  drawn.lingering = random.one_of({0, 0, 10});
  drawn.rate = [rate = (drawn.shared ? 0.98 : 0.8) * drawn.initial * drawn.capacity](int) { return rate; };
  drawn.about = fmt::format("{} pods of {} threads{}, {:.3g}/s each, target {} s", drawn.initial, drawn.threads,
                            drawn.shared ? " with POP" : "", drawn.capacity, drawn.target);
  return drawn;
}

inline Disturbed draw_disturbed(Disturbance kind, unsigned seed) {
  Random random(seed * 86'028'121);
  Scenario drawn = draw_busy_group(random, kind >= Disturbance::rollout);
  Scenario twin = drawn;
  const int from_s = 1'500 + random.below(60);
  int seconds = random.one_of({20, 60, 200, 400});
  const auto during = [from_s, seconds](int t) { return t >= from_s && t < from_s + seconds; };
  switch (kind) {
    case Disturbance::restart: drawn.restart_at = from_s; break;
    case Disturbance::scaler_update:
      drawn.scalers = 2;
      drawn.restarts = {from_s, from_s + seconds};
      break;
    case Disturbance::two_scalers: drawn.scalers = 2; break;
    case Disturbance::unpausing:
      drawn.is_object_paused = during;
      drawn.pods_per_address = random.one_of({1, 4});
      break;
    case Disturbance::lower_bound: drawn.is_incomplete = during; break;
    case Disturbance::failed_readings: drawn.reading_fails = during; break;
    case Disturbance::lost_kubernetes:
      drawn.lacks_kubernetes = during;
      drawn.scalers = random.one_of({1, 2});
      break;
    case Disturbance::wake:
      drawn.minimum = 0;
      drawn.rate = [from_s, rate = drawn.rate(0)](int t) { return t < 400 || t >= from_s ? rate : 0; };
      seconds = 0;
      break;
    case Disturbance::rollout_without_kubernetes:
      drawn.lacks_kubernetes = [](int t) { return t > 1'200; };
      [[fallthrough]];
    case Disturbance::rollout:
      drawn.deploy_at = from_s;
      drawn.missing_s = random.one_of({1, 2, 3});
      seconds = drawn.initial * (drawn.missing_s + drawn.startup + 4);
      break;
  }
  const int until_s = from_s + seconds + 300;
  drawn.counts_from = from_s;
  drawn.duration = twin.duration = until_s + 600;
  return {drawn, twin, drawn.reported_threads > 0 ? Policy::learned : Policy::configured, from_s, until_s};
}

// Whether the workload lost a replica that its load needs, from the event until five minutes after it. A group that may
// lag goes below its load at times, so only a size that its twin never has counts.
inline bool has_shrunk(const Disturbed& one, const Result& result, unsigned seed) {
  int needed = one.scenario.initial, before = needed;
  for (const auto& [at_s, size] : Loop(one.twin, one.policy, seed).run().sizes) needed = std::min(needed, size);
  for (const auto& [at_s, size] : result.sizes) {
    if (at_s >= one.from_s && at_s < one.until_s && size < std::min(before, needed)) return true;
    before = size;
  }
  return false;
}

}  // namespace gantry::scaling::loop
