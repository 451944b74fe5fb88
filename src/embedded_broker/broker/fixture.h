// Runs the broker for a test suite (--fixture): in a temporary directory, and no longer than the process that started it.
#pragma once

#include <array>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <string>

#include "base/error.h"
#include "broker/broker.h"

namespace gantry::broker {

class Fixture {
 public:
  explicit Fixture(boost::asio::io_context& io) : input_(io) {}
  ~Fixture();  // Removes what the broker wrote after stop(), so it must outlive the broker.
  Fixture(const Fixture&) = delete;
  Fixture& operator=(const Fixture&) = delete;

  // Gives `config` a temporary data directory, unless it has one.
  Result<void> prepare(Config& config);
  // Prints the addresses as one line of JSON. If standard input is a pipe, its end raises SIGTERM.
  void announce(const Broker& broker);
  void stop();

 private:
  void read_input();
  void remove_directory() const;

  std::string directory_;  // Empty if it is the user's.
  boost::asio::posix::stream_descriptor input_;
  std::array<char, 256> discarded_{};
};

}  // namespace gantry::broker
