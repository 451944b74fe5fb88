// A clock for upper bounds on time in tests whose parts all run on one io_context. It counts the ticks of a timer on
// that loop, so it stands still while the machine does not run the test.
#pragma once

#include <boost/asio/io_context.hpp>
#include <chrono>

#include "net/alarm.h"

namespace gantry::test {

class LoopClock {
 public:
  explicit LoopClock(boost::asio::io_context& io) : alarm_(io, [this] { tick(); }) { alarm_.ring_after(kTick); }

  // Since its construction. Never more than the real time.
  std::chrono::milliseconds elapsed() const { return elapsed_; }

 private:
  static constexpr std::chrono::milliseconds kTick{10};

  void tick() {
    elapsed_ += kTick;
    alarm_.ring_after(kTick);
  }

  std::chrono::milliseconds elapsed_{0};
  net::Alarm alarm_;
};

}  // namespace gantry::test
