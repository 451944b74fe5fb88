// Sends that wait in the proxy, for an unresponsive broker or for a replica set's new master. If they failed at once,
// their producers would use up their retries at once. Runs on the thread of its io_context.
//
// A message has one deadline, however often it is held and its producer retries it. Otherwise it could be stored after
// the producer has reported it as failed.
#pragma once

#include <boost/asio/io_context.hpp>
#include <chrono>
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <unordered_map>

#include "net/alarm.h"

namespace gantry::proxy {

class HeldMessages {
 public:
  using Clock = std::chrono::steady_clock;

  // Producers wait for 3 s, and then close their only connection.
  static constexpr std::chrono::milliseconds kDefaultHold{2'400};
  static constexpr std::size_t kMax = 65'536;
  static constexpr std::size_t kIdBytesMax = 64;  // No client makes a longer ID, and it is not remembered.
  // An application that sends a message again this long after its deadline has a new timeout.
  static constexpr std::chrono::seconds kDeadlineKept{10};

  HeldMessages(boost::asio::io_context& io, std::chrono::milliseconds hold)
      : hold_(hold), alarm_(io, [this] { expire(); }) {}

  struct Message {
    std::string waits_for;  // as given to release()
    std::string id;         // the same in each retry; may be empty
    Clock::time_point arrived = Clock::now();
    bool is_oneway = false;
    // The argument is false if the deadline has passed, or too many messages wait and this is the oldest.
    std::move_only_function<void(bool is_released)> resume;
  };
  void hold(Message message);
  bool is_empty() const { return held_.empty(); }
  bool has_expired(const std::string& id) const;

  // Messages resume in the order of their first arrival.
  void release(std::string_view waited_for);
  // Releases the oldest message that will get a response. Returns false if there is none.
  bool release_one(std::string_view waited_for);

 private:
  const Clock::time_point* deadline_of(const std::string& id) const;
  void remember(const std::string& id, Clock::time_point deadline);
  void expire();
  void expire_oldest();

  const std::chrono::milliseconds hold_;
  std::multimap<Clock::time_point, Message> held_;  // by deadline
  std::unordered_map<std::string, Clock::time_point> deadlines_;
  std::deque<std::string> remembered_;  // the keys of `deadlines_`, oldest first
  net::Alarm alarm_;
};

}  // namespace gantry::proxy
