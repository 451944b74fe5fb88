// Draws a service from a seed. Each mechanism is drawn by itself, because faults come from their combinations: the
// client, its commits, the keys, the topics, failures, a shared limit, the load and an incident.
#pragma once

#include <fmt/ranges.h>

#include "drawn_workloads.h"

namespace gantry::scaling::loop {

// A circumstance that every service of a draw has.
enum class Twist {
  none,
  restart_in_incident,
  pause,
  hot_queue,
  large,
  poll_cost,
  slow_node,
  repeats,
  days,
  cooperative
};

class ServiceDraw {
 public:
  explicit ServiceDraw(unsigned seed, Twist twist = Twist::none) : random_(seed * 104'729 + 1), twist_(twist) {
    drawn_.target = random_.one_of({30, 60, 60, 120, 180});
    drawn_.startup = std::min(random_.one_of({10, 15, 30, 45}), drawn_.target / 2);
    drawn_.capacity = random_.log_uniform(2.5, 9);
    drawn_.topics = random_.one_of({1, 1, 1, 2, 3});
    drawn_.queues = drawn_.topics * random_.one_of({8, 12, 16, 24});
    base_ = drawn_.capacity * (1.2 + 1.3 * random_.uniform());
    resize_for_twist();
    start_ = 1'500 + random_.below(900);
    say("target {} s, start-up {} s, {} x {} queues, {:.1f}/s for {:.1f}/s a pod", drawn_.target, drawn_.startup,
        drawn_.topics, drawn_.queues_per_topic(), base_, drawn_.capacity);
    draw_client();
    draw_handling();
    draw_keys();
    if (!draw_limit()) {
      draw_load();
      draw_failures();
      draw_slowdown();
    }
    draw_disturbance();
    add_twist();
    drawn_.initial = size_for(1.3 * drawn_.rate(0));
    drawn_.about = fmt::format("{}", fmt::join(parts_, "; "));
  }

  const Scenario& scenario() const { return drawn_; }

 private:
  template <class... Args>
  void say(fmt::format_string<Args...> text, Args&&... args) {
    parts_.push_back(fmt::format(text, std::forward<Args>(args)...));
  }

  auto during(int seconds) const {
    return [from = start_, to = start_ + seconds](double t) { return from <= t && t < to; };
  }

  // The fewest pods of which the busiest handles its part of `rate`.
  int size_for(double rate) const {
    const int slots = drawn_.queues_per_topic();
    const auto before = [&](int slot) {
      const std::vector<double>& sums = drawn_.queue_weights;
      return sums.empty() || slot == 0 ? 1.0 * slot / slots : sums[slot - 1] / sums.back();
    };
    for (int size = 1; size < slots; ++size) {
      double busiest = 0;
      for (int i = 0, first = 0; i < size; ++i) {
        const int end = first + slots / size + (i < slots % size ? 1 : 0);
        busiest = std::max(busiest, before(end) - before(std::exchange(first, end)));
      }
      if (rate * (drawn_.shared ? 1.0 / size : busiest) <= drawn_.capacity) return size;
    }
    return slots;
  }

  void draw_serial_poller() {
    drawn_.threads = 1;
    drawn_.reported_threads = 0;
    drawn_.in_turns = true;
    drawn_.commit_after = random_.one_of({0, 0, 0, 5, 500});
    if (drawn_.commit_after == 0) drawn_.commit = std::min(random_.one_of({5, 5, 30, 60}), drawn_.target / 2);
    drawn_.states_options = drawn_.commit_after == 0 && random_.chance(0.5);
    say("a serial poller that commits after {}{}",
        drawn_.commit_after > 0 ? fmt::format("polls of {}", drawn_.commit_after) : fmt::format("{} s", drawn_.commit),
        drawn_.states_options ? " as stated" : "");
  }

  void draw_client() {
    const int threads_max = std::max(2, static_cast<int>(drawn_.capacity * drawn_.target / 12));
    drawn_.threads = drawn_.reported_threads = std::min(random_.one_of({8, 20, 20}), threads_max);
    const int threads = drawn_.threads;
    if (twist_ == Twist::poll_cost || twist_ == Twist::cooperative) return draw_serial_poller();
    // The last two kinds have a limit of their own, which would hide most twists.
    switch (random_.below(is_plain() ? 16 : 10)) {
      case 0:
      case 1:
      case 2: return draw_serial_poller();
      case 3:
      case 4: drawn_.reported_threads = 0; return say("{} threads without reports", threads);
      case 5:
      case 6: drawn_.hides_threads = true; return say("{} goroutines", threads);
      case 7: drawn_.batch_max = random_.one_of({10, 32}); return say("a batch listener with {} threads", threads);
      case 8: drawn_.shared = true; return say("{} POP threads", threads);
      case 9:
        drawn_.threads = std::min(threads, random_.one_of({1, 2, 4}));
        drawn_.reported_threads = 20;
        return say("20 Java threads of which {} can work", drawn_.threads);
      case 10:
        drawn_.is_ordered = true;
        drawn_.threads = drawn_.reported_threads = random_.chance(0.3) ? 2 : std::max(20, drawn_.queues);
        return say("an orderly listener with {} threads", drawn_.threads);
      case 11:
        drawn_.reported_threads = 0;
        drawn_.shared = true;
        drawn_.hidden_cache = 1'024;
        return say("gRPC consumers whose cache is not counted");
      default: return say("{} Java threads", threads);
    }
  }

  void draw_handling() {
    // If an orderly listener has a thread for each queue, one pod is all that can help.
    if (is_limited_by_order()) drawn_.capacity = 1.6 * base_;
    mean_s_ = (drawn_.is_ordered ? std::min(drawn_.threads, drawn_.queues) : drawn_.threads) / drawn_.capacity;
    const double sigma = random_.one_of({0.1, 0.5, 1.0});
    drawn_.handling = [mean_s = mean_s_, sigma](double, const Pod&, Random& dice) {
      return dice.log_normal(mean_s, sigma);
    };
    say("{:.2g} s with sigma {}", mean_s_, sigma);
  }

  // These draws have the same services, with and without a limit.
  bool is_plain() const { return twist_ == Twist::none || twist_ == Twist::restart_in_incident; }
  bool is_limited_by_order() const { return drawn_.is_ordered && drawn_.threads >= drawn_.queues; }

  void draw_keys() {
    if (!random_.chance(0.2) || drawn_.is_ordered || drawn_.shared) return;
    const double exponent = random_.one_of({0.5, 0.7});
    std::vector<double>& weights = drawn_.queue_weights;
    for (int rank = 0; rank < drawn_.queues_per_topic(); ++rank)
      weights.insert(weights.begin() + random_.below(rank + 1), std::pow(rank + 1, -exponent));
    std::partial_sum(weights.begin(), weights.end(), weights.begin());
    drawn_.pick_topic = [topics = drawn_.topics](int, Random& dice) { return dice.below(topics); };
    say("keys with a Zipf exponent of {}", exponent);
  }

  // Returns whether the service has a limit that more pods cannot raise.
  bool draw_limit() {
    drawn_.rate = [base = base_](int) { return base; };
    if (is_limited_by_order()) {
      drawn_.rate = [base = base_, is_high = during(600)](int t) { return is_high(t) ? 2 * base : base; };
      drawn_.fixed_size = 1;
      say("more load than one thread for each queue handles");
      return true;
    }
    if (!is_plain() || !random_.chance(0.25) || drawn_.hidden_cache > 0) return false;
    const double spare = random_.one_of({1.3, 1.5, 2.0}), calls = base_ * mean_s_;
    drawn_.fixed_size = size_for(spare * base_);
    drawn_.contention = random_.one_of({0.0, 0.1});
    if (random_.chance(0.33)) {
      drawn_.shared_calls = [=](int) { return spare * calls; };
      drawn_.batch = [at = start_, size = static_cast<int>(400 * base_)](int t) { return t == at ? size : 0; };
      say("a backfill into a database for {} times the load, contention {}", spare, drawn_.contention);
      return true;
    }
    const int seconds = random_.one_of({300, 600});
    drawn_.shared_calls = [=, is_slow = during(seconds)](int t) { return (is_slow(t) ? 0.6 : spare) * calls; };
    say("a database for {} times the load is slow for {} s, contention {}", spare, seconds, drawn_.contention);
    return true;
  }

  void draw_load() {
    const double base = base_;
    switch (random_.below(5)) {
      case 0:
        drawn_.rate = [=](int t) { return base * (1.3 - 0.6 * std::cos(2 * M_PI * t / kDuration)); };
        return say("a wave");
      case 1:
        drawn_.rate = [=, from = start_](int t) {
          return t < from + 1'800 ? base * (1 + std::clamp((t - from) / 300.0, 0.0, 1.0)) : base;
        };
        return say("a ramp");
      case 2:
        drawn_.rate = [=, period = 700 + random_.below(600), length = drawn_.target](int t) {
          return t % period >= period - length ? 2.5 * base : base;
        };
        return say("spikes");
      case 3:
        drawn_.batch = [size = static_cast<int>(base * drawn_.target), at = start_](int t) {
          return t == at ? size : 0;
        };
        return say("a batch");
      default: return say("a steady load");
    }
  }

  void draw_failures() {
    if (!random_.chance(0.25) || drawn_.in_turns || drawn_.is_ordered || drawn_.hidden_cache > 0) return;
    switch (random_.below(3)) {
      case 0:
        drawn_.failing_share = random_.one_of({0.05, 0.15, 0.3});
        return say("{:.0f} % of the calls fail", 100 * drawn_.failing_share);
      case 1: {
        const int seconds = random_.one_of({180, 600});
        drawn_.is_down = during(seconds);
        return say("an outage of {} s", seconds);
      }
      default: drawn_.rejects_beyond = 2.2 * base_; return say("an API that rejects a high load");
    }
  }

  // `factor_of` returns how many times longer a pod takes at a time.
  template <class Function>
  void slow_down(Function factor_of) {
    drawn_.handling = [=, usual = drawn_.handling](double t, const Pod& pod, Random& dice) {
      return usual(t, pod, dice) * factor_of(t, pod);
    };
  }

  // Each pod is slow by itself here, so more pods do help.
  void draw_slowdown() {
    if (random_.chance(0.2)) {
      const double factor = random_.one_of({1.5, 2.0, 3.0});
      const int seconds = random_.one_of({300, 900});
      slow_down([=, is_slow = during(seconds)](double t, const Pod&) { return is_slow(t) ? factor : 1; });
      say("handlers are {} times slower for {} s", factor, seconds);
    } else if (random_.chance(0.2)) {
      const double factor = random_.one_of({0.3, 2.0});
      drawn_.deploy_at = start_;
      slow_down([=](double, const Pod& pod) { return pod.version > 0 ? factor : 1; });
      say("a release takes {} times as long", factor);
    }
  }

  void draw_disturbance() {
    if (random_.chance(0.15)) {
      const double cold = random_.one_of({2, 4, 8}), fading_s = random_.one_of({30, 60});
      drawn_.coldness = [=](double t, const Pod& pod) {
        return pod.created_s > 0 ? (cold - 1) * std::exp((pod.joined_s - t) / fading_s) : 0;
      };
      say("new pods are {} times slower for about {} s", cold, fading_s);
    }
    const int at = start_ - 300 + random_.below(1'200);
    switch (random_.below(8)) {
      case 0:
        if (drawn_.deploy_at < 0) drawn_.deploy_at = at;
        return say("a deployment");
      case 1: drawn_.restart_at = at; return say("the scaler restarts at {} s", at);
      case 2: drawn_.scalers = 2; return say("two scalers");
      default: return;
    }
  }

  void resize_for_twist() {
    if (twist_ == Twist::large) base_ *= 6;
    if (twist_ == Twist::large || twist_ == Twist::hot_queue) drawn_.queues = drawn_.topics * 64;
    if (twist_ != Twist::cooperative) return;
    drawn_.queues /= std::exchange(drawn_.topics, 1);
    drawn_.target = std::max(60, drawn_.target);
  }

  // The producers stop, and then send within a minute what they had kept.
  void add_pause() {
    const int seconds = random_.one_of({120, 300, 900});
    drawn_.rate = [=, usual = drawn_.rate, end = start_ + seconds](int t) {
      if (t >= end - seconds && t < end) return 0.0;
      return usual(t) * (t >= end && t < end + 60 ? 1 + seconds / 60 : 1);
    };
    say("the producers pause for {} s", seconds);
  }

  void add_hot_queue() {
    const double rate = drawn_.capacity * (0.9 + 0.6 * random_.uniform());
    drawn_.hot_rate = [=, is_hot = during(900)](int t) { return is_hot(t) ? rate : 0; };
    say("one queue gets a further {:.1f}/s", rate);
  }

  void add_poll_cost() {
    const double cost_s = random_.one_of({0.5, 2.0});
    drawn_.handling = [=, usual = drawn_.handling](double t, const Pod& pod, Random& dice) {
      return usual(t, pod, dice) + (pod.fetched.empty() ? cost_s : 0);
    };
    drawn_.exports_busy_share = true;
    say("each poll costs {} s, and the busy share is exported", cost_s);
  }

  void add_days() {
    constexpr int kDay = 24 * kHour;
    drawn_.duration = 2 * kDay;
    drawn_.rate = [base = base_](int t) { return base * (1 - 0.7 * std::cos(2 * M_PI * t / kDay)); };
    say("two days with a daily wave instead");
  }

  void make_cooperative() {
    const bool is_streams = random_.chance(0.5);
    drawn_.cooperative_poll = is_streams ? 1'000 : 500;
    drawn_.commit = is_streams ? 30 : 1;
    drawn_.commit_after = is_streams ? 0 : 500;
    drawn_.states_options = true;
    drawn_.co_partitioned = false;
    say("as {}", is_streams ? "Kafka Streams" : "a cooperative sticky group");
  }

  void add_twist() {
    switch (twist_) {
      case Twist::restart_in_incident:
        // An edit of the trigger has the same effect: only the guard's record survives it.
        drawn_.restart_at = start_ + 120 + random_.below(420);
        return say("the scaler restarts {} s into the incident", drawn_.restart_at - start_);
      case Twist::pause: return add_pause();
      case Twist::hot_queue: return add_hot_queue();
      case Twist::poll_cost: return add_poll_cost();
      case Twist::slow_node:
        slow_down([from = start_](double t, const Pod& pod) { return t >= from && pod.id % 4 == 1 ? 2.5 : 1; });
        return say("every fourth pod becomes slow");
      case Twist::repeats: drawn_.repeats_uncommitted = true; return say("a rebalance repeats uncommitted messages");
      case Twist::days: return add_days();
      case Twist::cooperative: return make_cooperative();
      default: return;
    }
  }

  static constexpr int kDuration = 5'400;

  Random random_;
  Twist twist_;
  Scenario drawn_{.duration = kDuration, .ready_after = 20, .knows_workload = true, .states_options = false};
  double base_ = 0;    // the usual arrivals a second
  double mean_s_ = 0;  // the usual handling time
  int start_ = 0;      // of the rise or the incident
  std::vector<std::string> parts_;
};

// Judges the size, and whether the status was true. If nobody counts the held messages, no size can be promised.
struct Verdict {
  void add(unsigned seed, const Scenario& scenario) {
    const Comparison compared(scenario, seed);
    if (scenario.hidden_cache == 0) (scenario.fixed_size > 0 ? limited : helped).add(seed, scenario, compared);
    overdue_readings += compared.ours.overdue_readings;
    falsely_met += compared.ours.falsely_met;
    ++runs;
    false_misses += compared.ours.late_share < 0.005 && compared.ours.missed_share > 0 ? 1 : 0;
  }

  std::string text() const {
    return fmt::format(
        "replicas help: {}\nreplicas cannot help: {}\n\"met\" in {:.1f} % of {} readings with a wait over 1.5 times "
        "the target; a miss in {:.1f} % of the runs, although under 0.5 % were late\n",
        helped.text(), limited.text(), 100 * falsely_met / overdue_readings, overdue_readings,
        100 * false_misses / runs);
  }

  Tally helped, limited;
  double overdue_readings = 0, falsely_met = 0, runs = 0, false_misses = 0;
};

}  // namespace gantry::scaling::loop
