// Judges whether consumers would get every message from a slave if it became the master. Pure.
//
// Crash elections, `explain` and the dashboard pass the leader's last survey, and a planned switch its own comparison.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "controller/metadata/queue_comparison.h"

namespace gantry::controller {

struct Fitness {
  enum class Verdict : std::uint8_t { unknown, fit, unfit };

  Verdict verdict = Verdict::unknown;
  std::vector<std::string> reasons{};  // Empty if it is fit. Those of an unfit slave name their remedies.

  bool is_unfit() const { return verdict == Verdict::unfit; }
};

Fitness judge_fitness(const QueueComparison& slave);

std::string_view to_string(Fitness::Verdict verdict);

}  // namespace gantry::controller
