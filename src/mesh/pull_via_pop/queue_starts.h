// Follows each queue of a client from its offset query to its first pull at a virtual offset. In between, the client may
// choose a real offset, and has no offset stored. The proxy must not request a status report then: the Java client
// queries missing offsets for its report, on the threads that also handle responses. It has one for each CPU, and when
// all are blocked, it stalls for 5 s per queue and reconnects.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace gantry::pull_via_pop {

class QueueStarts {
 public:
  static constexpr std::size_t kQueuesMax = 4'096;
  static constexpr std::int64_t kFirstPullMs = 30'000;  // Longer than a long poll. A paused queue may never be pulled.
  static constexpr std::int64_t kStoreMs = 100;         // For the client to store an offset that it has received.

  void on_query(const std::string& queue, std::int64_t now_ms);
  void on_offset_found(const std::string& queue, std::int64_t now_ms);
  // The queue's next pull may have a real offset, which is then no seek.
  void expect_real_offset(const std::string& queue);
  bool expects_real_offset(const std::string& queue) const;
  // Returns the offset of the queue's first pull, if a real one was expected.
  std::optional<std::int64_t> on_real_pull(const std::string& queue, std::int64_t offset, std::int64_t now_ms);
  // True once for a queue whose query found no offset.
  bool take_second_query(const std::string& queue);
  // A pull response has given the client a virtual offset.
  void on_adopted(const std::string& queue);
  void on_virtual_pull(const std::string& queue) { starts_.erase(queue); }

  bool empty() const { return starts_.empty(); }
  void clear() { starts_.clear(); }
  // Until this time, the client may lack the offset of a queue.
  std::int64_t settled_at_ms() const;

 private:
  struct Start {
    std::int64_t settled_at_ms = 0;
    std::optional<std::int64_t> first_pull;
    bool expects_real_offset = false;
    bool has_offset = false;
    bool was_queried_again = false;
  };

  Start* find(const std::string& queue);

  std::map<std::string, Start> starts_;
};

}  // namespace gantry::pull_via_pop
