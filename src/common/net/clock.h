// The clocks as numbers, for code that passes times to pure functions.
#pragma once

#include <chrono>
#include <cstdint>

namespace gantry::net {

// Milliseconds since the epoch of the time's own clock.
template <class Clock, class Duration>
std::int64_t to_ms(std::chrono::time_point<Clock, Duration> time) {
  return std::chrono::floor<std::chrono::milliseconds>(time.time_since_epoch()).count();
}

// For timestamps that other programs read. This clock can be set back.
inline std::int64_t unix_now_ms() { return to_ms(std::chrono::system_clock::now()); }

// For timeouts and rates. These never decrease, and have no meaning in another process.
inline std::int64_t steady_now_ms() { return to_ms(std::chrono::steady_clock::now()); }
inline std::int64_t steady_now_us() {
  return std::chrono::steady_clock::now().time_since_epoch() / std::chrono::microseconds(1);
}

}  // namespace gantry::net
