// Draws a steady group whose capacity only a trial with fewer replicas can show.
#pragma once

#include "drawn_families.h"

namespace gantry::scaling::loop {

enum class Client { kafka, kafka_polls, silent_push, pop };

inline constexpr std::array kClientNames{"kafka", "kafka_polls", "silent_push", "pop"};

// The busiest replica works for a share of its time between `low` and `high`.
inline Scenario draw_steady_group(unsigned seed, Client client, double low, double high) {
  Random random(seed * 32'452'843);
  Scenario drawn{.capacity = random.log_uniform(0.5, 20), .knows_workload = true, .states_options = false};
  drawn.is_from_init = true;
  drawn.initial = random.one_of({3, 4, 6, 8, 12});
  if (high < 0.2) drawn.capacity = random.log_uniform(0.1, 50), drawn.initial = random.one_of({6, 12, 24});
  drawn.startup = random.one_of({5, 10, 20});
  drawn.in_turns = drawn.awaits_polls = client == Client::kafka || client == Client::kafka_polls;
  if (client == Client::kafka_polls) drawn.commit_after = 500;
  drawn.shared = client == Client::pop;
  drawn.threads = drawn.in_turns ? 1 : random.one_of({1, 4});
  drawn.handling = [mean_s = drawn.threads / drawn.capacity](double, const Pod&, Random& dice) {
    return dice.log_normal(mean_s, 0.2);
  };
  const double busy_share = std::lerp(low, high, random.uniform());
  drawn.rate = [rate = busy_share * drawn.initial * drawn.capacity](int) { return rate; };
  drawn.about = fmt::format("{} pods of {} threads at {:.0f} % of {:.3g}/s each, start-up {} s", drawn.initial,
                            drawn.threads, 100 * busy_share, drawn.capacity, drawn.startup);
  return drawn;
}

}  // namespace gantry::scaling::loop
