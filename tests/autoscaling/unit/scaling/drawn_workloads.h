// Draws an ordinary workload from a seed: a kind of consumer, its handling times, a load and an incident.
#pragma once

#include <fmt/format.h>

#include <cstdlib>
#include <sstream>
#include <stdexcept>

#include "closed_loop.h"

namespace gantry::scaling::loop {

// Each function draws one part of `drawn`, and returns its name.

inline std::string draw_consumer(Random& random, Scenario& drawn) {
  switch (random.below(8)) {
    case 0:
      drawn.threads = random.one_of({1, 4, 8});
      drawn.reported_threads = 20;
      return fmt::format("20 Java threads that share {} connections", drawn.threads);
    case 1: drawn.threads = random.one_of({1, 4, 20}); return fmt::format("{} threads and no reports", drawn.threads);
    case 2:
      drawn.threads = drawn.reported_threads = 20;
      drawn.shared = true;
      return "a Java POP consumer";
    case 3:
      drawn.in_turns = true;
      drawn.co_partitioned = random.chance(0.5);
      return drawn.co_partitioned ? "Kafka's range assignor" : "Kafka's sticky assignor";
    case 4:
      drawn.commit = drawn.target >= 120 ? 30 : 5;
      drawn.states_options = true;
      drawn.exports_busy_share = random.chance(0.5);
      return drawn.exports_busy_share ? "Kafka Streams with its busy share" : "Kafka Streams";
    default:
      drawn.threads = drawn.reported_threads = random.one_of({4, 20, 20, 64});
      return fmt::format("{} Java threads", drawn.threads);
  }
}

inline std::string draw_handling(Random& random, Scenario& drawn) {
  const double mean_s = std::min(drawn.target / 10.0, drawn.threads / random.log_uniform(2, 20));
  drawn.capacity = drawn.threads / mean_s;
  switch (random.below(4)) {
    case 0:
      drawn.handling = [=](double, const Pod&, Random&) { return mean_s; };
      return fmt::format("{:.2g} s", mean_s);
    case 1:
      drawn.handling = [=](double, const Pod&, Random& dice) { return dice.exponential(mean_s); };
      return fmt::format("exponential, {:.2g} s", mean_s);
    case 2:
      drawn.handling = [=, sigma = 0.5 + random.uniform()](double, const Pod&, Random& dice) {
        return dice.log_normal(mean_s, sigma);
      };
      return fmt::format("log-normal, {:.2g} s", mean_s);
    default:
      drawn.handling = [=](double, const Pod&, Random& dice) { return mean_s * (dice.chance(0.004) ? 25 : 0.9036); };
      return fmt::format("{:.2g} s with rare timeouts", mean_s);
  }
}

inline std::string draw_load(Random& random, Scenario& drawn) {
  const double base = std::min(30.0, drawn.capacity * random.log_uniform(0.1, drawn.slots() / 6.0));
  const int from = 900 + random.below(kHour);
  const auto named = [base](const char* shape) { return fmt::format("{} from {:.2g}/s", shape, base); };
  switch (random.below(5)) {
    case 0: drawn.rate = [=](int) { return base; }; return named("a steady load");
    case 1:
      drawn.rate = [=, period = random.log_uniform(kHour, 3 * kHour)](int t) {
        return base * (1.75 - 0.75 * std::cos(2 * M_PI * t / period));
      };
      return named("a wave");
    case 2:
      drawn.rate = [=, factor = 1.5 + random.uniform()](int t) {
        return t >= from && t < from + 2'400 ? base * factor : base;
      };
      return named("a step");
    case 3: drawn.rate = [=](int t) { return base * (2.5 - 2.0 * t / (2 * kHour)); }; return named("a decline");
    default:
      drawn.rate = [=](int) { return base / 2; };
      drawn.batch = [size = static_cast<int>(base * drawn.target), period = 900 + random.below(1'200)](int t) {
        return t % period == 500 ? size : 0;
      };
      return named("batches");
  }
}

inline std::string draw_incident(Random& random, Scenario& drawn) {
  const int at = 1'200 + random.below(4'000);
  switch (random.below(7)) {
    case 0:
      drawn.handling = [=, usual = drawn.handling, factor = 1.5 + random.uniform(), end = at + 200 + random.below(700)](
                           double t, const Pod& pod, Random& dice) {
        return usual(t, pod, dice) * (t >= at && t < end ? factor : 1);
      };
      return "a slowdown";
    case 1: drawn.deploy_at = at; return "a deployment";
    case 2: drawn.restart_at = at; return "a restart of the scaler";
    case 3: drawn.scalers = 2; return "two scalers";
    default: return "no incident";
  }
}

inline Scenario draw_workload(unsigned seed) {
  Random random(seed * 7'919);
  Scenario drawn{.duration = 2 * kHour, .ready_after = 20, .knows_workload = true, .states_options = false};
  drawn.target = random.one_of({30, 45, 60, 60, 120, 300});
  drawn.startup = static_cast<int>(random.log_uniform(8, 0.7 * drawn.target));
  drawn.topics = random.one_of({1, 1, 2, 4});
  drawn.queues = drawn.topics * random.one_of({8, 12, 16, drawn.topics == 1 ? 32 : 6});
  const std::string consumer = draw_consumer(random, drawn), handling = draw_handling(random, drawn);
  const std::string load = draw_load(random, drawn), incident = draw_incident(random, drawn);
  const int enough = static_cast<int>(std::ceil(1.3 * drawn.rate(0) / drawn.capacity));
  drawn.initial = std::min(drawn.slots(), random.one_of({1, 1, 4}) * enough);
  if (random.chance(0.2)) drawn.listeners = {random.log_uniform(0.02, 0.5), random.log_uniform(0.5, 5)};
  drawn.about =
      fmt::format("target {} s, start-up {} s; {}; {}; {:.2g}/s a pod; {}; {} x {} queues; {} pods; {}{}", drawn.target,
                  drawn.startup, consumer, handling, drawn.capacity, load, drawn.topics, drawn.queues_per_topic(),
                  drawn.initial, incident, drawn.listeners.empty() ? "" : "; two more groups");
  return drawn;
}

// The seeds of GANTRY_WORKLOADS=FIRST-LAST, or else the given ones.
inline std::pair<unsigned, unsigned> chosen_seeds(unsigned first, unsigned last) {
  const char* seeds = std::getenv("GANTRY_WORKLOADS");
  char dash = 0;
  if (seeds != nullptr && !(std::istringstream(seeds) >> first >> dash >> last))
    throw std::invalid_argument("GANTRY_WORKLOADS must be FIRST-LAST");
  return {first, last};
}

// Compares a delay target without replicaCapacity with a threshold that was derived from the true capacity. Where
// more replicas cannot help, a threshold runs away too, so the yardstick is a fixed size.
struct Comparison {
  Comparison(const Scenario& scenario, unsigned seed)
      : ours(Loop(scenario, Policy::learned, seed).run()), threshold(Loop(scenario, Policy::threshold, seed).run()) {
    if (scenario.fixed_size > 0) fixed = Loop(scenario, Policy::fixed, seed).run();
  }

  double cost() const { return ours.replica_hours / fixed.value_or(threshold).replica_hours; }
  // Being on time may cost more where the threshold is late.
  double cost_allowed() const { return fixed || threshold.late_share <= 0.01 ? 1.3 : 2; }
  double late_excess() const {
    return ours.late_share - std::max(0.01, fixed ? 1.1 * fixed->late_share : threshold.late_share);
  }
  bool is_far_off() const { return cost() > 1.5 * cost_allowed() || late_excess() > 0.03; }
  std::string text() const {
    return fmt::format("cost {:.2f}, {:.1f} % late, {} {:.1f} % late", cost(), 100 * ours.late_share,
                       fixed ? "fixed size" : "threshold", 100 * fixed.value_or(threshold).late_share);
  }

  Result ours;
  Result threshold;
  std::optional<Result> fixed;
};

// Means over paired runs. A single run proves little: a threshold often loses against itself with other dice.
struct Tally {
  struct Run {
    double cost = 0;
    double late_share = 0;
    double late_excess = 0;
    std::string text;
  };

  void add(unsigned seed, const Scenario& scenario, const Comparison& compared) {
    runs.push_back({compared.cost(), compared.ours.late_share, compared.late_excess(),
                    fmt::format("seed {}: {}; {}", seed, compared.text(), scenario.about)});
    far_off += compared.is_far_off() ? 1 : 0;
    log_cost += std::log(compared.cost());
    late += compared.ours.late_share;
    threshold_late += compared.threshold.late_share;
  }

  double mean(double sum) const { return sum / std::max(1.0, static_cast<double>(runs.size())); }
  double cost() const { return std::exp(mean(log_cost)); }
  std::string text() const {
    if (runs.empty()) return "no runs";
    return fmt::format(
        "{} runs, cost {:.3f}, {:.2f} % late, the threshold {:.2f} %, {:.1f} % far off\n  most late: {}\n  most "
        "costly: {}",
        runs.size(), cost(), 100 * mean(late), 100 * mean(threshold_late), 100 * mean(far_off),
        std::ranges::max_element(runs, {}, &Run::late_excess)->text,
        std::ranges::max_element(runs, {}, &Run::cost)->text);
  }

  std::vector<Run> runs;
  double far_off = 0, log_cost = 0, late = 0, threshold_late = 0;
};

}  // namespace gantry::scaling::loop
