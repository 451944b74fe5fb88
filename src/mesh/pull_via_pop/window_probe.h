// Tests whether a consumer has free handlers although its window is full. That happens if the assumed concurrency is too
// low, or if messages stay in the client's cache without a handler, as they do in the Go client after a panic.
//
// A window that stays full while nothing finishes admits one more message, the probe. A busy consumer finishes an earlier
// message before it starts the probe. A probe can get stuck like the messages before it, so another one follows once the
// consumer has been idle for much longer than it usually is.
#pragma once

#include <cstdint>
#include <optional>

namespace gantry::pull_via_pop {

class WindowProbe {
 public:
  static constexpr std::int64_t kFullMs = 2'000;  // Before the first probe.
  static constexpr std::int64_t kProbesMax =
      20;  // Until a message finishes. A hung consumer holds so many more at most.

  // `is_full` includes room(). Returns whether a probe starts now.
  bool advance(std::int64_t unfinished, bool is_full, std::int64_t now_ms);
  // Returns whether that ends a probe, which may or may not be among them.
  bool on_finished(std::int64_t count, std::int64_t now_ms);
  // The probe has finished before all earlier messages, so the pause before it says nothing about the length of a job.
  void on_overtaken();

  // 1 while a probe is yet to be popped, and otherwise 0 or less.
  std::int64_t room(std::int64_t unfinished) const { return limit_ - unfinished; }

 private:
  std::int64_t limit_ = 0;   // How many unfinished messages the consumer may hold with its probes.
  std::int64_t probes_ = 0;  // Since a message has finished.
  std::int64_t full_since_ms_ = 0, pause_since_ms_ = 0;
  std::int64_t last_probe_ms_ = 0;  // From the last probe to the next finished message.
  // The longest recent time in which the consumer held messages and finished none. Empty until it has finished one.
  std::optional<double> longest_pause_ms_;
};

}  // namespace gantry::pull_via_pop
