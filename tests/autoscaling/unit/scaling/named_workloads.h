// Workloads for the closed loop that each show one behaviour, with the cost and lateness that they allow.
#pragma once

#include "closed_loop.h"

namespace gantry::scaling::loop {

inline auto constant(double rate) {
  return [rate](int) { return rate; };
}
inline double rise(int t) { return t < 1'800 ? 33 : 70; }
inline double wave(int t) { return 60 - 40 * std::cos(t * M_PI / kHour); }

inline auto slow_between(int from, int to, double seconds) {
  return [=](double t, const Pod&, Random&) { return from <= t && t < to ? seconds : 0.1; };
}
inline double one_slow_queue(double, const Pod& pod, Random&) { return pod.queue == 3 ? 0.5 : 0.0826; }
inline bool one_blocked_queue(int t, int queue) { return queue == 5 && t >= 900; }

inline auto log_normal(double mean_s, double sigma) {
  return [=](double, const Pod&, Random& random) { return random.log_normal(mean_s, sigma); };
}
inline double tides(int t) { return 30 + 60 * std::max(0.0, std::sin(t * M_PI / 1'800)); }

// As the chart and `gantry init` set up a group whose consumers have this thread pool.
inline Scenario installed(Scenario scenario, int threads = 1, int reported_threads = 0) {
  scenario.threads = threads;
  scenario.reported_threads = reported_threads;
  scenario.states_options = false;
  return scenario;
}

inline const Scenario kPoolTimeouts{
    .capacity = 20, .duration = 2 * kHour, .rate = constant(50), .handling = [](double, const Pod&, Random& random) {
      return random.chance(0.002) ? 60 : 0.88;
    }};
inline const Scenario kPoolTail{.duration = 2 * kHour, .handling = log_normal(2, 1.5)};
inline const Scenario kPoolSlow{
    .capacity = 1, .duration = 3 * kHour, .rate = constant(3.3), .handling = log_normal(20, 0.5)};
inline const Scenario kQuiet{.duration = 4 * kHour, .initial = 12, .rate = constant(0.5)};
inline const Scenario kListeners{
    .duration = 3 * kHour, .initial = 12, .rate = constant(15), .listeners = {0.05, 1, 10}};
inline const Scenario kRestartInIncident{
    .duration = 2 * kHour,
    .handling = slow_between(1'800, 2'400, 0.3),
    .blocked = [](int t, int queue) { return queue == 7 && t > 1'500 && t < 2'600; },
    .lingering = 30,
    .deploy_at = 2'000,
    .ready_after = 20,
    .restart_at = 2'200};
// Messages of 2 ms flood the first topic for an hour. The second one gets six messages of 490 ms a second.
inline double flood(int t) { return t > 1'800 && t < 5'400 ? 108 : 9; }
inline const Scenario kCheapFlood{
    .queues = 32,
    .capacity = 3,
    .duration = 2 * kHour,
    .rate = flood,
    .handling = [](double, const Pod& pod, Random&) { return pod.queue >= 16 ? 0.49 : 0.002; },
    .topics = 2,
    .pick_topic = [](int t, Random& random) { return random.chance(6 / flood(t)) ? 1 : 0; }};

struct Case {
  const char* name;
  Scenario scenario;
  double cost_max = 1.15;  // as a multiple of the threshold's
  double late_max = 0.01;
};

inline const std::vector<Case> kCases = {
    {"steady", {}},
    {"wave", {.duration = 2 * kHour, .rate = wave}},
    {"wave_in_turns", {.duration = 2 * kHour, .rate = wave, .in_turns = true}},
    {"java_kafka_consumers_near_their_capacity", installed({.queues = 12,
                                                            .capacity = 5,
                                                            .duration = 2 * kHour,
                                                            .initial = 6,
                                                            .rate = constant(24),
                                                            .in_turns = true,
                                                            .commit_after = 500})},
    {"wave_with_rare_commits", {.duration = 2 * kHour, .commit = 30, .rate = wave}},
    {"wave_with_pop", {.duration = 2 * kHour, .rate = wave, .shared = true}},
    {"wave_with_two_scalers_that_restart", {.duration = 2 * kHour, .rate = wave, .restart_at = 2'000, .scalers = 2}},
    {"slowdown", {.duration = 4 * kHour, .handling = slow_between(1'800, 2'100, 0.5)}},
    {"slow_queue", {.duration = 2 * kHour, .handling = one_slow_queue}, 1.6},
    {"slow_replica",
     {.duration = 5'400,
      .handling = [](double t, const Pod& pod, Random&) { return pod.id == 1 && t > 1'800 ? 0.3 : 0.1; }},
     1.9},
    {"hourly_batch",
     {.target = 300,
      .duration = 3 * kHour,
      .initial = 1,
      .rate = constant(8),
      .batch = [](int t) { return t % kHour == 600 ? 20'000 : 0; }}},
    {"batch_every_five_minutes",
     {.target = 600, .rate = constant(0), .batch = [](int t) { return t % 300 == 7 ? 10'000 : 0; }}},
    {"backfill",
     {.target = 900,
      .duration = 4 * kHour,
      .initial = 1,
      .rate = constant(8),
      .batch = [](int t) { return t == kHour ? 100'000 : 0; }}},
    {"lingering_members", {.initial = 12, .rate = [](int t) { return t > 1'200 ? 70 : 110; }, .lingering = 45}},
    {"rolling_update", {.initial = 8, .rate = constant(70), .lingering = 45, .deploy_at = 1'800, .ready_after = 20}},
    {"three_members_in_a_pod", {.members_per_pod = 3}},
    {"blocked_queue", {.duration = 2 * kHour, .rate = wave, .blocked = one_blocked_queue}},
    {"warm_up",
     {.duration = 3 * kHour,
      .startup = 60,
      .rate = rise,
      .handling = [](double t, const Pod& pod,
                     Random&) { return pod.created_s > 0 && t - pod.joined_s < 120 ? 0.4 : 0.1; }},
     1.15,
     0.04},
    {"crashing_pods",
     {.duration = 5'400,
      .crashes = [](int t,
                    const Pod& pod) { return t >= 1'800 && t < 2'700 && pod.id % 2 == 1 && t - pod.joined_s > 20; }},
     1.15,
     0.04},
    {"pool_timeouts", installed(kPoolTimeouts, 20, 20)},
    {"pool_timeouts_unreported", installed(kPoolTimeouts, 20)},
    {"pool_timeouts_with_two_scalers",
     installed({.queues = 16,
                .duration = 2 * kHour,
                .rate = constant(17),
                .handling = [](double, const Pod&, Random& random) { return random.chance(0.004) ? 160 : 5.8; },
                .scalers = 2},
               64, 64)},
    {"pool_tail", installed(kPoolTail, 20, 20)},
    {"pool_tail_unreported", installed(kPoolTail, 20)},
    {"pool_tail_on_many_queues_unreported",
     installed({.queues = 32,
                .capacity = 6.7,
                .target = 30,
                .duration = 2 * kHour,
                .initial = 24,
                .rate = constant(27),
                .handling = log_normal(3, 1.2)},
               20),
     1.3},
    {"pool_slow", installed(kPoolSlow, 20, 20)},
    {"pool_slow_unreported", installed(kPoolSlow, 20), 1.3},
    {"connection_pool", installed({.duration = 2 * kHour, .rate = wave}, 4, 20)},
    {"connection_pool_with_batches",
     installed({.queues = 16,
                .duration = 2 * kHour,
                .startup = 10,
                .rate = constant(8),
                .batch = [](int t) { return t % 1'200 == 300 ? 960 : 0; }},
               1, 20),
     1.3},
    {"pool_slowdown", installed({.duration = 2 * kHour, .handling = slow_between(1'800, 2'400, 0.3)}, 1, 1), 1.25},
    {"pool_slow_replica",
     installed({.duration = 5'400,
                .handling = [](double t, const Pod& pod,
                               Random& random) { return random.exponential(pod.id == 1 && t > 1'800 ? 6 : 2); }},
               20, 20),
     1.9},
    {"pool_slow_replica_unreported",
     installed({.capacity = 5,
                .duration = 5'400,
                .rate = constant(16),
                .handling = [](double t, const Pod& pod,
                               Random& random) { return random.exponential(pod.id == 1 && t > 1'800 ? 12 : 4); }},
               20),
     2.4, 0.02},
    {"quiet", installed(kQuiet, 20, 20), 1.25},
    {"quiet_unreported", installed(kQuiet), 1.25},
    {"listeners", installed(kListeners, 20, 20), 1.25},
    {"listeners_unreported", installed(kListeners), 1.25},
    {"cheap_flood", installed(kCheapFlood, 1, 1)},
    {"commits_once_a_minute", installed({.target = 300, .duration = 2 * kHour, .commit = 60, .rate = wave})},
    {"pods_wait_for_a_node", installed({.target = 120, .duration = 3 * kHour, .startup = 240, .rate = tides}), 1.15,
     0.05},
    {"restart_in_an_incident", installed(kRestartInIncident), 1.5, 0.02},
    // A threshold is cheaper in these.
    {"short_slowdown", {.handling = slow_between(1'200, 1'290, 0.5)}, 1.5},
    {"oversized_start", {.duration = 2 * kHour, .initial = 24, .rate = constant(15)}, 1.7},
    {"faster_than_configured",
     {.duration = 2 * kHour, .initial = 8, .rate = constant(70), .handling = slow_between(1'800, 2 * kHour, 0.025)},
     1.45},
    {"blocked_queue_is_cleared",
     {.duration = 2 * kHour, .blocked = [](int t, int queue) { return queue == 5 && t >= 1'800 && t < 5'400; }},
     1.4},
    {"rare_slow_messages",
     {.duration = 5'400,
      .handling = [](double, const Pod&, Random& random) { return random.uniform() < 0.005 ? 10 : 0.05; }},
     2},
};

}  // namespace gantry::scaling::loop
