// Draws a workload and the routine events of an ordinary month, and compares it with an undisturbed twin.
#pragma once

#include "drawn_families.h"

namespace gantry::scaling::loop {

enum class Event { rolling_update, pause, slow_minute, silent_member, restart };

inline constexpr std::array kEventNames{"rolling_update", "pause", "slow_minute", "silent_member", "restart"};
inline constexpr int kFirstEventSeconds = 3'000;  // The first size has settled by then.
inline constexpr int kRecoverySeconds = 1'800;
inline constexpr int kLowerBoundSeconds = 300;  // A silent member makes the lag a lower bound for this long.

// Within a tenth of its size, the HPA adopts the surge of a rolling update. Only large groups are affected.
inline Scenario draw_large_group(Random& random) {
  Scenario drawn{.queues = 64, .capacity = random.log_uniform(0.5, 2), .knows_workload = true, .states_options = false};
  drawn.initial = 10 + random.below(25);
  drawn.shared = random.chance(0.3);
  drawn.in_turns = !drawn.shared && random.chance(0.5);
  if (!drawn.in_turns && random.chance(0.5)) drawn.threads = drawn.reported_threads = 4;
  if (random.chance(0.5)) drawn.minimum = drawn.initial;
  drawn.rate = [rate = drawn.initial * drawn.capacity * random.log_uniform(0.4, 0.7)](int) { return rate; };
  const char* kind = drawn.shared ? "POP" : (drawn.in_turns ? "Kafka" : "push");
  drawn.about =
      fmt::format("{} {} pods{}, at least {}; {:.3g}/s for {:.3g}/s a pod", drawn.initial, kind,
                  drawn.reported_threads > 0 ? " that report" : "", drawn.minimum, drawn.rate(0), drawn.capacity);
  return drawn;
}

inline Scenario draw_ordinary_group(Random& random) {
  Scenario drawn{.knows_workload = true, .states_options = false};
  drawn.target = random.one_of({30, 60, 60, 120});
  drawn.startup = static_cast<int>(random.log_uniform(8, 0.7 * drawn.target));
  drawn.queues = random.one_of({8, 16, 24});
  const std::string consumer = draw_consumer(random, drawn), handling = draw_handling(random, drawn);
  const double rate = std::min(20.0, drawn.capacity * random.log_uniform(0.1, drawn.queues / 5.0));
  drawn.rate = [rate](int) { return rate; };
  drawn.initial = static_cast<int>(std::ceil(1.3 * rate / drawn.capacity));
  drawn.about = fmt::format("target {} s, start-up {} s; {}; {}; {:.3g}/s for {:.3g}/s a pod; {} queues", drawn.target,
                            drawn.startup, consumer, handling, rate, drawn.capacity, drawn.queues);
  return drawn;
}

// The events come at night, and the load rises afterwards. Fast members still keep up with it alone.
inline Scenario draw_streams_at_night(Random& random, int morning_s) {
  Scenario drawn = draw_cooperative(random, random.one_of({kFastHandlers, kBriskHandlers, kMediumHandlers}));
  if (drawn.commit_after == 0 && random.chance(0.5)) drawn.commit = 1;  // exactly-once
  drawn.startup = random.one_of({5, 23});
  drawn.measured_pause = drawn.lingering;
  const double night = random.log_uniform(3, 10),
               day = std::min(0.6 * drawn.capacity, night * random.log_uniform(3, 10));
  drawn.rate = even_rise(std::min(night, day), day, morning_s, 1'800);
  drawn.about += fmt::format(", commits every {} s, start-up {} s; from {:.3g}/s to {:.3g}/s", drawn.commit,
                             drawn.startup, drawn.rate(0), day);
  return drawn;
}

inline int event_seconds(Event event, const Scenario& scenario) {
  if (event == Event::silent_member) return kLowerBoundSeconds;
  if (event != Event::rolling_update) return 60;
  const int steps = scenario.surge == 0 ? 4 : most_partitions(scenario.initial, scenario.surge);
  return steps * (scenario.startup + 4 + scenario.ready_after);
}

inline void add_incomplete_time(Scenario& scenario, int from_s, int seconds) {
  scenario.is_incomplete = [=, earlier = scenario.is_incomplete](int t) {
    return (t >= from_s && t < from_s + seconds) || (earlier && earlier(t));
  };
}

inline std::string add_event(Random& random, Event event, int at, Scenario& scenario) {
  switch (event) {
    case Event::rolling_update: {
      scenario.deploys.push_back(at);
      // Silent new members make the lag a lower bound for the whole update.
      const bool is_silent = scenario.shared && random.chance(0.5);
      if (is_silent) add_incomplete_time(scenario, at, event_seconds(event, scenario));
      return fmt::format("an update with a surge of {}{}", scenario.surge, is_silent ? " and silent members" : "");
    }
    case Event::pause: {
      const int seconds = 15 + random.below(25), step = random.one_of({1, 3});
      scenario.is_paused = [=, earlier = scenario.is_paused](int t, const Pod& pod) {
        return (t >= at && t < at + seconds && pod.id % step == 1 % step) || (earlier && earlier(t, pod));
      };
      return fmt::format("{} pause for {} s", step == 1 ? "all pods" : "some pods", seconds);
    }
    case Event::slow_minute: {
      // The handlers fall behind, however much room they had.
      const double usual_s = scenario.threads / scenario.capacity;
      const double busy_s = scenario.threads * scenario.initial / scenario.rate(at);
      const double extra_s = std::min(scenario.target / 4.0, std::max(usual_s, busy_s) * random.log_uniform(1, 4));
      scenario.handling = [=, earlier = scenario.handling](double t, const Pod& pod, Random& dice) {
        return (earlier ? earlier(t, pod, dice) : usual_s) + (t >= at && t < at + 60 ? extra_s : 0);
      };
      return fmt::format("{:.2g} s more for a minute", extra_s);
    }
    case Event::silent_member: add_incomplete_time(scenario, at, kLowerBoundSeconds); return "a silent member";
    case Event::restart: scenario.restarts.push_back(at); return "a restart";
  }
  return {};
}

struct Twins {
  Scenario undisturbed;
  Scenario disturbed;
};

// The seed draws the workload. Both are judged for an hour, from thirty minutes after the last event has ended.
inline Twins draw_twins(unsigned seed, const std::vector<Event>& events) {
  constexpr int kBetweenEventsSeconds = 1'500;
  Random random(seed * 32'452'843);
  const int last_s = kFirstEventSeconds + (static_cast<int>(events.size()) - 1) * kBetweenEventsSeconds;
  Scenario drawn = seed % 3 == 0   ? draw_large_group(random)
                   : seed % 3 == 1 ? draw_ordinary_group(random)
                                   : draw_streams_at_night(random, last_s + 900);
  drawn.surge = random.one_of({0, 1, 1, 2, std::max(1, drawn.initial / 10)});
  drawn.ready_after = random.one_of({0, 10, 30});
  drawn.counts_from = last_s + 60 + event_seconds(events.back(), drawn) + kRecoverySeconds;
  drawn.duration = drawn.counts_from + kHour;
  Twins twins{drawn, drawn};
  for (size_t i = 0; i < events.size(); ++i) {
    const int at = kFirstEventSeconds + static_cast<int>(i) * kBetweenEventsSeconds + random.below(60);
    twins.disturbed.about += "; " + add_event(random, events[i], at, twins.disturbed);
  }
  return twins;
}

// Over the judged hour, so the replica-hours are the mean size.
struct Aftermath {
  Aftermath(const Twins& twins, Policy policy, unsigned seed)
      : twin(Loop(twins.undisturbed, policy, seed).run()), ours(Loop(twins.disturbed, policy, seed).run()) {}

  double allowed_size() const { return std::max(twin.replica_hours * 10 / 9, twin.replica_hours + 1) + 0.01; }
  bool is_dearer() const { return ours.replica_hours > allowed_size(); }
  // A target counts as met with up to 1 % of late messages.
  bool is_later() const { return ours.late_share > twin.late_share + 0.01; }
  std::string text() const {
    return fmt::format("{:.1f} replicas and {:.1f} % late; the twin {:.1f} and {:.1f} %", ours.replica_hours,
                       100 * ours.late_share, twin.replica_hours, 100 * twin.late_share);
  }

  Result twin;
  Result ours;
};

}  // namespace gantry::scaling::loop
