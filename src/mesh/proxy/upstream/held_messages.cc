#include "proxy/upstream/held_messages.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace gantry::proxy {

void HeldMessages::hold(Message message) {
  if (held_.size() >= kMax) expire_oldest();
  const Clock::time_point* earlier = deadline_of(message.id);
  const Clock::time_point deadline = earlier != nullptr ? *earlier : message.arrived + hold_;
  remember(message.id, deadline);
  held_.emplace(deadline, std::move(message));
  alarm_.ring_at(deadline);
}

bool HeldMessages::has_expired(const std::string& id) const {
  const Clock::time_point* deadline = deadline_of(id);
  return deadline != nullptr && *deadline <= Clock::now();
}

void HeldMessages::release(std::string_view waited_for) {
  std::vector<Message> released;  // They may be held again at once.
  for (auto next = held_.begin(); next != held_.end();) {
    const auto entry = next++;
    if (entry->second.waits_for == waited_for) released.push_back(std::move(held_.extract(entry).mapped()));
  }
  for (Message& message : released) message.resume(true);
}

bool HeldMessages::release_one(std::string_view waited_for) {
  const auto oldest = std::ranges::find_if(
      held_, [&](const auto& entry) { return entry.second.waits_for == waited_for && !entry.second.is_oneway; });
  if (oldest == held_.end()) return false;
  held_.extract(oldest).mapped().resume(true);
  return true;
}

const HeldMessages::Clock::time_point* HeldMessages::deadline_of(const std::string& id) const {
  const auto found = deadlines_.find(id);
  return found == deadlines_.end() || Clock::now() - found->second > kDeadlineKept ? nullptr : &found->second;
}

void HeldMessages::remember(const std::string& id, Clock::time_point deadline) {
  if (id.empty() || id.size() > kIdBytesMax) return;
  if (deadlines_.insert_or_assign(id, deadline).second) remembered_.push_back(id);
  if (remembered_.size() <= kMax) return;
  deadlines_.erase(remembered_.front());
  remembered_.pop_front();
}

void HeldMessages::expire() {
  const auto now = Clock::now();
  while (!held_.empty() && held_.begin()->first <= now) expire_oldest();
  if (!held_.empty()) alarm_.ring_at(held_.begin()->first);
}

void HeldMessages::expire_oldest() {
  auto oldest = held_.extract(held_.begin());
  remember(oldest.mapped().id, std::min(oldest.key(), Clock::now()));
  oldest.mapped().resume(false);
}

}  // namespace gantry::proxy
