#include "messaging/retry_policy.h"

#include <algorithm>
#include <array>
#include <cmath>

namespace gantry::messaging {
namespace {

// These take the seconds of a delay for milliseconds. Add a version only after testing it: a corrected client would
// wait a thousand times too long.
constexpr std::array<std::string_view, 1> kNodeVersionsWithWrongUnit{"1.0.8"};

// Python ignores an exponential policy together with its number of attempts. It also drops the fraction of a second from
// each delay, so these are rounded up.
void make_delay_list(v2::RetryPolicy& policy) {
  constexpr int kDelaysMax = 64;  // Clients repeat the last one.
  if (!policy.has_exponential_backoff()) return;
  const v2::ExponentialBackoff backoff = policy.exponential_backoff();
  const auto max_ms = static_cast<double>(to_ms(backoff.max()));
  double delay_ms = std::min(static_cast<double>(to_ms(backoff.initial())), max_ms);
  v2::CustomizedBackoff& delays = *policy.mutable_customized_backoff();
  while (delays.next_size() < kDelaysMax) {
    delays.add_next()->set_seconds(static_cast<std::int64_t>(std::ceil(delay_ms / 1'000)));
    const double next_ms = std::min(delay_ms * backoff.multiplier(), max_ms);
    if (next_ms <= delay_ms) return;
    delay_ms = next_ms;
  }
}

// Node ignores a list of delays together with its number of attempts, and would give a FIFO message up at its first
// failure.
void make_exponential(v2::RetryPolicy& policy, const v2::Time& max, float multiplier) {
  v2::ExponentialBackoff backoff;
  *backoff.mutable_initial() = policy.customized_backoff().next(0);
  *backoff.mutable_max() = max;
  backoff.set_multiplier(multiplier);
  *policy.mutable_exponential_backoff() = std::move(backoff);
}

// The backoff starts at the list's first delay, and reaches its longest at the same attempt as the list.
void fit_exponential(v2::RetryPolicy& policy) {
  const auto& delays = policy.customized_backoff().next();
  const auto longest = std::ranges::max_element(delays, {}, to_ms);
  const auto steps = static_cast<double>(std::max<std::ptrdiff_t>(longest - delays.begin(), 1));
  const auto first_ms = static_cast<double>(std::max<std::int64_t>(to_ms(delays[0]), 1));
  const double growth = std::max(static_cast<double>(to_ms(*longest)) / first_ms, 1.0);
  make_exponential(policy, *longest, static_cast<float>(std::pow(growth, 1 / steps)));
}

void write_ms_as_seconds(v2::Time& delay) {
  delay.set_seconds(std::max<std::int64_t>(to_ms(delay), 1));  // A backoff from 0 would never grow.
  delay.set_nanos(0);
}

void adapt_for_node(v2::RetryPolicy& policy, std::string_view version) {
  const int listed = policy.customized_backoff().next_size();
  if (std::ranges::count(kNodeVersionsWithWrongUnit, version) == 0) {
    if (listed > 0) make_exponential(policy, policy.customized_backoff().next(listed - 1), 2);
    return;
  }
  if (listed > 0) fit_exponential(policy);
  write_ms_as_seconds(*policy.mutable_exponential_backoff()->mutable_initial());
  write_ms_as_seconds(*policy.mutable_exponential_backoff()->mutable_max());
}

}  // namespace

void adapt_retry_policy(v2::RetryPolicy& policy, std::string_view language, std::string_view version) {
  if (language == "PYTHON") make_delay_list(policy);
  if (language == kNodeLanguage) adapt_for_node(policy, version);
}

}  // namespace gantry::messaging
