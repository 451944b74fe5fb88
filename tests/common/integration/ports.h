// Ports for the servers of a test. They lie below the range from which the kernel gives ports to clients, in a block
// that no other test process uses. tests/support/ports.py reserves its blocks with the same lock files.
#pragma once

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <cstdint>
#include <filesystem>
#include <stdexcept>
#include <string>

namespace gantry::integration {

inline constexpr int kPortsInBlock = 250;

// Returns the block's first port. The lock lasts until this process ends.
inline int reserve_port_block() {
  constexpr int kFirstPort = 21'000;
  constexpr int kBlocks = 44;
  for (int index = 0; index < kBlocks; ++index) {
    const int first = kFirstPort + ((index + getpid()) % kBlocks * kPortsInBlock);
    const auto path = std::filesystem::temp_directory_path() / ("gantry-ports-" + std::to_string(first) + ".lock");
    const int lock = open(path.c_str(), O_RDONLY | O_CREAT | O_CLOEXEC, 0644);
    if (flock(lock, LOCK_EX | LOCK_NB) == 0) return first;
    close(lock);
  }
  throw std::runtime_error("all blocks of ports are reserved by other test processes");
}

// Never returns the same port twice in a process.
inline std::uint16_t free_port() {
  using boost::asio::ip::tcp;
  static const int first = reserve_port_block();
  static int next = first;
  boost::asio::io_context io;
  while (next < first + kPortsInBlock) {
    const auto port = static_cast<std::uint16_t>(next++);
    tcp::acceptor probe(io, tcp::v4());
    probe.set_option(tcp::acceptor::reuse_address(true));
    boost::system::error_code in_use;
    // NOLINTNEXTLINE(bugprone-unused-return-value): it sets `in_use`.
    probe.bind({boost::asio::ip::address_v4::loopback(), port}, in_use);
    if (!in_use) return port;
  }
  throw std::runtime_error("no free port is left in the block of this test process");
}

}  // namespace gantry::integration
