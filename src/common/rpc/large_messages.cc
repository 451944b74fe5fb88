#include "rpc/large_messages.h"

namespace gantry::rpc {

LargeMessages::Claim::~Claim() {
  if (is_granted_) {
    room_.used_ -= bytes_;
    std::size_t& own = room_.used_by_connection_.at(connection_);
    own -= bytes_;
    if (own == 0) room_.used_by_connection_.erase(connection_);
  } else {
    room_.waiting_.remove(this);
  }
  room_.grant_waiting();
}

std::unique_ptr<LargeMessages::Claim> LargeMessages::claim(const void* connection, std::size_t bytes,
                                                           std::function<void()> on_granted) {
  std::unique_ptr<Claim> claim(new Claim(*this, connection, bytes, std::move(on_granted)));
  waiting_.push_back(claim.get());
  grant_waiting();
  return claim;
}

void LargeMessages::grant_waiting() {
  for (auto next = waiting_.begin(); next != waiting_.end();) {
    Claim& claim = **next;
    const auto own = used_by_connection_.find(claim.connection_);
    if (own != used_by_connection_.end() && own->second + claim.bytes_ > bytes_max_ / 2) {
      ++next;
      continue;
    }
    if (used_ > 0 && used_ + claim.bytes_ > bytes_max_) return;  // Smaller ones must not pass it for ever.
    used_ += claim.bytes_;
    used_by_connection_[claim.connection_] += claim.bytes_;
    claim.is_granted_ = true;
    next = waiting_.erase(next);
    claim.on_granted_();
  }
}

}  // namespace gantry::rpc
