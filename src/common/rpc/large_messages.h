// The memory for a server's messages that exceed their stream's window. Each gets room for all of its bytes before it is
// read on, so that every message that has begun can finish. The others wait, in the order of their arrival. Pure.
#pragma once

#include <cstddef>
#include <functional>
#include <list>
#include <map>
#include <memory>

namespace gantry::rpc {

class LargeMessages {
 public:
  // Gives its room back when it is destroyed, or stops waiting. It must not outlive its LargeMessages.
  class Claim {
   public:
    Claim(const Claim&) = delete;
    Claim& operator=(const Claim&) = delete;
    ~Claim();

    bool is_granted() const { return is_granted_; }

   private:
    friend class LargeMessages;
    Claim(LargeMessages& room, const void* connection, std::size_t bytes, std::function<void()> on_granted)
        : room_(room), connection_(connection), bytes_(bytes), on_granted_(std::move(on_granted)) {}

    LargeMessages& room_;
    const void* connection_;
    std::size_t bytes_;
    std::function<void()> on_granted_;
    bool is_granted_ = false;
  };

  // One connection gets at most half of `bytes_max`. A message that is alone gets room whatever its size.
  explicit LargeMessages(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  // `on_granted` is called from here, or from another claim's destructor. It must not create or destroy a claim.
  std::unique_ptr<Claim> claim(const void* connection, std::size_t bytes, std::function<void()> on_granted);
  std::size_t used() const { return used_; }

 private:
  void grant_waiting();

  std::size_t bytes_max_;
  std::size_t used_ = 0;
  std::map<const void*, std::size_t> used_by_connection_;
  std::list<Claim*> waiting_;
};

}  // namespace gantry::rpc
