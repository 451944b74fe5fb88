// Families of workloads, each drawn from a seed. A rule that helps one family often hurts its opposite, so the same
// loads come with fast, medium and slow handlers.
#pragma once

#include "drawn_services.h"

namespace gantry::scaling::loop {

struct HandlingTimes {
  double low_s;
  double high_s;
};

inline constexpr HandlingTimes kFastHandlers{10e-6, 1e-3};
inline constexpr HandlingTimes kBriskHandlers{1e-3, 0.015};
inline constexpr HandlingTimes kMediumHandlers{0.015, 0.07};
inline constexpr HandlingTimes kSlowHandlers{0.07, 0.5};
inline constexpr HandlingTimes kSlowestHandlers{0.5, 5};
inline constexpr int kSessionSeconds = 45;  // A Streams member stays listed for this long after a plain close().

// Kafka Streams at its defaults, with the output of `gantry init`.
inline Scenario streams_application(double handling_s) {
  return {.queues = 12,
          .capacity = 1 / handling_s,
          .duration = 2'700,
          .startup = 5,
          .commit = 30,
          .initial = 1,
          .lingering = kSessionSeconds,
          .in_turns = true,
          .knows_workload = true,
          .co_partitioned = false,
          .cooperative_poll = 1'000,
          .is_from_init = true};
}

inline std::function<double(int)> even_rise(double low, double high, int from_s, int seconds) {
  return [=](int t) { return std::lerp(low, high, std::clamp(1.0 * (t - from_s) / seconds, 0.0, 1.0)); };
}

inline Scenario draw_cooperative(Random& random, HandlingTimes times) {
  Scenario drawn = streams_application(random.log_uniform(times.low_s, times.high_s));
  drawn.queues = random.one_of({6, 12, 24});
  const bool is_sticky = random.chance(0.25);
  if (is_sticky || random.chance(0.5)) drawn.lingering = 0;
  if (is_sticky) {
    drawn.commit = 1;
    drawn.commit_after = drawn.cooperative_poll = 500;
  }
  drawn.about = fmt::format("{}{}, {} partitions, {:.3g}/s a pod", is_sticky ? "cooperative sticky" : "Streams",
                            drawn.lingering > 0 ? " with a plain close()" : "", drawn.queues, drawn.capacity);
  return drawn;
}

// Each function below adds a load to a cooperative group. The rates stay low enough to model each record.

inline double draw_night_rate(Random& random, const Scenario& drawn) {
  return std::min(drawn.capacity, 50.0) * random.log_uniform(0.08, 0.7);
}

inline void add_smooth_rise(Random& random, Scenario& drawn) {
  const double low = draw_night_rate(random, drawn);
  const double high = std::min(drawn.capacity, 150.0) * random.log_uniform(1.5, 4);
  const int seconds = static_cast<int>(random.log_uniform(300, 1'800));
  drawn.rate = even_rise(low, high, 300 + random.below(300), seconds);
  drawn.about += fmt::format("; from {:.3g}/s to {:.3g}/s in {} s", low, high, seconds);
}

// The second surge meets whatever the first has taught.
inline void add_surges(Random& random, Scenario& drawn) {
  const double unit = std::min(drawn.capacity, 70.0);
  const double low = unit * random.log_uniform(0.2, 0.8), high = unit * random.log_uniform(1.3, 3);
  drawn.duration = kHour;
  drawn.rate = [=, from = 200 + random.below(200)](int t) {
    return t >= from && (t - from) % 2'400 < 600 ? high : low;
  };
  drawn.about += fmt::format("; surges from {:.3g}/s to {:.3g}/s", low, high);
}

inline void add_quiet_night(Random& random, Scenario& drawn) {
  const double mean = draw_night_rate(random, drawn);
  std::vector<double> rates(drawn.duration / 60 + 1);
  for (double& rate : rates) rate = random.log_normal(mean, 0.4);
  drawn.rate = [rates](int t) { return rates[t / 60]; };
  drawn.restart_at = 900 + random.below(900);
  drawn.about += fmt::format("; about {:.3g}/s, and the scaler restarts", mean);
}

inline void add_batches(Random& random, Scenario& drawn) {
  const double rate = draw_night_rate(random, drawn);
  const int size = static_cast<int>(std::min(drawn.capacity, 80.0) * random.log_uniform(8, 80));
  drawn.rate = [=](int) { return rate; };
  drawn.batch = [=, period = 500 + random.below(200)](int t) { return t % period == period - 1 ? size : 0; };
  drawn.restart_at = 1'500;
  drawn.about += fmt::format("; {:.3g}/s and batches of {}, and the scaler restarts", rate, size);
}

// Fast members are nearly idle at this load, whereas a trial with fewer of the others fails.
inline void add_steady_load(Random& random, Scenario& drawn) {
  drawn.initial = random.one_of({3, 4, 6});
  drawn.duration = 1'800;
  const double rate = drawn.initial * std::min(drawn.capacity, 180.0) * random.log_uniform(0.3, 0.75);
  drawn.rate = [=](int) { return rate; };
  drawn.knows_workload = random.chance(0.75);
  drawn.about += fmt::format("; {} pods for {:.3g}/s", drawn.initial, rate);
}

inline void add_release(Random& random, Scenario& drawn) {
  drawn.rate = [rate = random.log_uniform(10, 200)](int) { return rate; };
  drawn.duration = 1'800;
  drawn.deploy_at = 400 + random.below(200);
  drawn.about += fmt::format("; a rolling update at {:.3g}/s", drawn.rate(0));
}

// The old pods prove a speed at first, which their successors no longer have in a surge.
inline void add_slower_release(Random& random, Scenario& drawn) {
  drawn.deploy_at = 900;
  drawn.handling = [slow_s = 1 / drawn.capacity](double, const Pod& pod, Random&) {
    return pod.version > 0 ? slow_s : slow_s / 20;
  };
  drawn.rate = [capacity = drawn.capacity, from = 1'800 + random.below(60)](int t) {
    if (t < 300) return 8 * capacity;
    return t < from ? capacity / 2 : 2 * capacity;
  };
}

// These families are not cooperative.

inline Scenario draw_java_pool(Random& random) {
  Scenario drawn{.capacity = random.log_uniform(3, 8), .initial = 3, .knows_workload = true, .states_options = false};
  drawn.threads = drawn.reported_threads = 8;
  drawn.rate = [rate = drawn.capacity * random.log_uniform(1.5, 2.2)](int) { return rate; };
  drawn.about = fmt::format("{:.3g}/s for {:.3g}/s a pod", drawn.rate(0), drawn.capacity);
  return drawn;
}

inline Scenario draw_delivery_limit(Random& random) {
  Scenario drawn = draw_java_pool(random);
  const double rate = drawn.rate(0);
  drawn.capacity *= random.log_uniform(3, 20);
  drawn.initial = drawn.fixed_size = 2;
  drawn.delivery_rate = 1.6 * rate / drawn.queues;
  drawn.batch = [size = static_cast<int>(rate * random.log_uniform(500, 1'500))](int t) { return t == 600 ? size : 0; };
  drawn.about = fmt::format("{:.3g}/s for {:.3g}/s a pod", rate, drawn.capacity);
  return drawn;
}

// A slower release comes while a database limits the group.
inline Scenario draw_release_at_limit(Random& random, bool is_repaired) {
  Scenario drawn = draw_java_pool(random);
  const double handling_s = drawn.threads / drawn.capacity, calls = drawn.rate(0) * handling_s;
  drawn.deploy_at = 1'000 + random.below(400);
  drawn.contention = 0.1;
  drawn.shared_calls = [=, end = is_repaired ? drawn.deploy_at : 2'400](int t) {
    return t >= 450 && t < end ? 0.6 * calls : 100 * calls;
  };
  drawn.handling = [=](double, const Pod& pod, Random& dice) {
    return dice.log_normal(pod.version > 0 ? 1.3 * handling_s : handling_s, 0.2);
  };
  return drawn;
}

// Nobody can read for some minutes, and the load doubles later.
inline Scenario draw_outage(Random& random, bool is_transaction) {
  Scenario drawn = draw_java_pool(random);
  drawn.shows_transaction = is_transaction;
  drawn.in_turns = is_transaction || random.chance(0.5);
  if (drawn.in_turns) drawn.threads = 1;
  if (drawn.in_turns || random.chance(0.5)) drawn.reported_threads = 0;
  drawn.is_unreadable = [end = 1'260 + random.below(400)](int t) { return t >= 1'200 && t < end; };
  drawn.rate = even_rise(drawn.rate(0), 2 * drawn.rate(0), 2'400, 60);
  return drawn;
}

struct Family {
  std::string name;
  std::function<Scenario(unsigned)> draw;
  unsigned seeds = 20;
};

inline std::vector<Family> all_families() {
  std::vector<Family> families;
  const auto add = [&](std::string name, auto draw, unsigned seeds = 20) {
    const auto from_seed = [draw](unsigned seed) {
      Random random(seed * 15'485'863);
      return draw(random);
    };
    families.push_back({std::move(name), from_seed, seeds});
  };
  const auto add_cooperative = [&](std::string name, HandlingTimes times, void (*add_load)(Random&, Scenario&)) {
    const auto draw = [=](Random& random) {
      Scenario drawn = draw_cooperative(random, times);
      add_load(random, drawn);
      return drawn;
    };
    // One rebalance that times out by chance would decide the result of 30 slow surges.
    const unsigned seeds =
        name == "slow_surges" || name == "slowest_surges" ? 120 : (times.high_s <= kBriskHandlers.high_s ? 10 : 30);
    add(std::move(name), draw, seeds);
  };
  for (const auto& [speed, times] : {std::pair<std::string, HandlingTimes>{"fast", kFastHandlers},
                                     {"brisk", kBriskHandlers},
                                     {"medium", kMediumHandlers},
                                     {"slow", kSlowHandlers},
                                     {"slowest", kSlowestHandlers}}) {
    add_cooperative(speed + "_rise", times, add_smooth_rise);
    add_cooperative(speed + "_surges", times, add_surges);
    add_cooperative(speed + "_night", times, add_quiet_night);
    add_cooperative(speed + "_batches", times, add_batches);
    add_cooperative(speed + "_steady", times, add_steady_load);
  }
  add_cooperative("fast_release", kFastHandlers, add_release);
  add_cooperative("slower_release", kSlowHandlers, add_slower_release);
  add("delivery_limit", draw_delivery_limit);
  add("release_after_repair", [](Random& random) { return draw_release_at_limit(random, true); });
  add("release_before_repair", [](Random& random) { return draw_release_at_limit(random, false); });
  add("outage", [](Random& random) { return draw_outage(random, false); });
  add("open_transaction", [](Random& random) { return draw_outage(random, true); });
  return families;
}

}  // namespace gantry::scaling::loop
