// Divides the memory limit among the librdkafka clients of a process. Thread-safe.
//
// It counts estimates, because a client must be refused before it allocates, and because the allocator keeps freed
// memory, so that a measured size hardly falls when clients close.
#pragma once

#include <array>
#include <cstddef>
#include <memory>
#include <mutex>

#include "kafka/model/cluster_state.h"

namespace gantry::kafka {

// The estimated memory of one client with a connection to each broker, including the kernel's share.
std::size_t client_bytes(std::size_t brokers, std::size_t partitions, bool uses_tls);
std::size_t client_bytes(const ClusterMetadata& metadata, bool uses_tls);

class ClientMemory {
 public:
  enum class Use {
    user,        // The permanent client of a set of credentials. Together, these get 12/16 of the limit.
    successor,   // The same for a running trigger whose credentials have changed, up to 13/16.
    spare,       // A client that only saves time, while all clients need at most 12/16.
    background,  // A fetch that nobody waits for, up to 13/16.
    reading,     // A fetch that a reading waits for, up to 14/16.
  };

  // Returns its bytes when it is destroyed. It must not outlive its ClientMemory.
  class Reservation {
   public:
    Reservation(const Reservation&) = delete;
    Reservation& operator=(const Reservation&) = delete;
    ~Reservation() { resize(0); }

    void resize(std::size_t bytes);      // even beyond the limit, because the memory is already in use
    bool try_resize(std::size_t bytes);  // changes nothing if the bytes do not fit

   private:
    friend class ClientMemory;
    Reservation(ClientMemory& memory, Use use) : memory_(memory), use_(use) {}

    ClientMemory& memory_;
    Use use_;
    std::size_t bytes_ = 0;
  };

  explicit ClientMemory(std::size_t limit_bytes) : limit_bytes_(limit_bytes) {}
  static ClientMemory& of_process();

  // Null if there is no room. The first reservation of each use always succeeds, so one user works under any limit.
  std::unique_ptr<Reservation> reserve(Use use, std::size_t bytes);

  // Whether spare clients should close.
  bool is_crowded() const;

 private:
  std::size_t& held(Use use);
  bool fits(Use use, std::size_t more_bytes) const;

  std::size_t limit_bytes_;
  mutable std::mutex mutex_;
  std::array<std::size_t, 5> held_bytes_{};  // by Use; successors count as users
};

}  // namespace gantry::kafka
