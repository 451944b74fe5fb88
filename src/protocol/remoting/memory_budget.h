// Bounds the memory of all remoting connections on one event loop, those of servers and of clients together.
//
// - Up to a quarter of the limit, nothing is restricted.
// - Above that, a connection's share shrinks as the total nears half of the limit. A connection that needs more than
//   its share is not read, so the largest users wait first. A frame reserves its whole size, so it can always finish.
// - While any connection waits, those whose peers have stalled are closed, the largest first.
// - A small request can cause a large response, so the total can still reach the limit. The largest user is then closed.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/intrusive/list.hpp>
#include <chrono>
#include <cstddef>
#include <list>

#include "base/error.h"
#include "net/log_limit.h"

namespace gantry::remoting {

// A connection, as the budget sees it.
class MemoryUser : public boost::intrusive::list_base_hook<boost::intrusive::link_mode<boost::intrusive::auto_unlink>> {
 public:
  virtual ~MemoryUser() = default;

 protected:
  bool waits_for_memory() const { return is_waiting_; }
  void note_transfer(std::size_t bytes) { transferred_bytes_ += bytes; }

 private:
  friend class MemoryBudget;

  virtual std::size_t wanted_bytes() const = 0;  // What it would use with its next frame.
  virtual bool reads_responses() const = 0;
  virtual bool waits_for_peer() const = 0;  // To send the rest of a frame, or to read what is unsent.
  virtual void on_admitted() = 0;
  virtual void evict(const Error& why) = 0;  // Must lead to MemoryBudget::remove().

  std::size_t charged_bytes_ = 0;
  std::size_t transferred_bytes_ = 0;  // Since stalled_checks_ was last reset.
  int stalled_checks_ = 0;
  bool is_waiting_ = false;
};

// Get it with boost::asio::use_service(), and use it on that loop's thread.
class MemoryBudget final : public boost::asio::io_context::service {
 public:
  static inline boost::asio::execution_context::id id;

  explicit MemoryBudget(boost::asio::io_context& io);

  // The limit starts at net::default_buffer_limit().
  void lower_limit(std::size_t bytes);
  void add(MemoryUser& user) { users_.push_back(user); }
  void remove(MemoryUser& user);
  // Sets what the user holds. At the limit this evicts users, possibly this one.
  void charge(MemoryUser& user, std::size_t bytes);
  // Requests of closed connections count until they end.
  void add_orphaned(std::size_t bytes) { orphaned_bytes_ += bytes; }
  void remove_orphaned(std::size_t bytes);

  // Whether one connection may use this much now.
  bool allows(std::size_t bytes) const {
    return bytes <= kGuaranteedBytes || used() <= limit_bytes_ / 4 || used() + 2 * bytes <= limit_bytes_ / 2;
  }
  // Calls on_admitted() in a later turn, when there is room.
  void wait(MemoryUser& user);

 private:
  static constexpr std::size_t kGuaranteedBytes = 64 * 1024;
  // A peer has stalled if it transfers less than kGuaranteedBytes during this many checks. Counting checks instead of
  // time does not blame the peers when this process is short of CPU.
  static constexpr int kStalledChecks = 20;
  static constexpr std::chrono::milliseconds kCheckInterval{100};

  void shutdown() override { waiting_.clear(); }
  std::size_t used() const { return charged_bytes_ + orphaned_bytes_; }
  void publish();
  void enforce_limit();
  void admit(MemoryUser& user);
  void admit_waiting();
  void admit_waiting_soon();
  void admit_one();
  void schedule_check();
  void check();
  static void evict(MemoryUser& user, std::string_view reason);

  std::size_t limit_bytes_;
  std::size_t charged_bytes_ = 0, orphaned_bytes_ = 0, published_bytes_ = 0;
  boost::intrusive::list<MemoryUser, boost::intrusive::constant_time_size<false>> users_;
  std::list<MemoryUser*> waiting_;  // In order of arrival.
  boost::asio::steady_timer timer_;
  bool is_check_scheduled_ = false, is_admission_posted_ = false;
  net::LogLimit log_limit_{std::chrono::minutes(1)};
};

}  // namespace gantry::remoting
