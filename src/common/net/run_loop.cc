#include "net/run_loop.h"

#include <spdlog/spdlog.h>
#include <sys/prctl.h>

#include <algorithm>
#include <thread>

#include "base/invariant.h"

namespace gantry::net {

void WaitHistory::add(bool short_wait) {
  score_ = short_wait ? std::min(score_ + 1, kScoreMax) : std::max(score_ - kLongWaitCosts, 0);
}

namespace {

template <class Run>
void run_despite_faults(std::string_view who, Run&& run) {
  while (true) {
    try {
      return run();
    } catch (const std::exception& error) {
      report_internal_error(fmt::format("{}: a handler threw: {}", who, error.what()));
    }
  }
}

}  // namespace

void run_loop(boost::asio::io_context& io, std::string_view who, IdleLoop idle) {
  if (idle == IdleLoop::looks) return run_loop(io, who, std::chrono::microseconds::zero);
  run_despite_faults(who, [&] { io.run(); });
}

void run_loop(boost::asio::io_context& io, std::string_view who, const Pause& pause) {
  const auto paused = [&pause] {
    const auto time = pause();
    std::this_thread::sleep_for(time);
    return time.count() > 0;
  };
  run_despite_faults(who, [&] { run_turns(io, [] { return std::chrono::steady_clock::now(); }, paused); });
}

void run_gathering_loop(boost::asio::io_context& io, std::string_view who, const Pause& pause) {
  // else the kernel adds up to 50 us to each pause, to wake several threads at once
  constexpr unsigned long kTimerSlackNs = 1'000;
  prctl(PR_SET_TIMERSLACK, kTimerSlackNs, 0, 0, 0);
  run_despite_faults(who, [&] { run_gathering(io, pause, [](auto time) { std::this_thread::sleep_for(time); }); });
}

}  // namespace gantry::net
