#include "proxy/discovery/master_search.h"

#include <utility>

namespace gantry::proxy {

void MasterSearch::on_send_failed(const std::string& address) {
  const auto now = Clock::now();
  if (const auto found = searches_.find(address); found != searches_.end()) {
    found->second.failed_at = now;
    return;
  }
  std::string broker = clusters_.locate(address).broker;
  if (!clusters_.has_slaves(broker)) return;
  searches_.emplace(address, Search{.broker = std::move(broker), .began = now, .failed_at = now});
  alarm_.ring_at(now);
}

void MasterSearch::look_up() {
  const auto now = Clock::now();
  std::erase_if(searches_, [&](const auto& entry) {
    const auto& [address, search] = entry;
    const std::string* master = clusters_.master(search.broker);
    return (master != nullptr && *master != address) || now - search.failed_at > kEndsAfter;
  });
  for (auto& [address, search] : searches_) {
    if (search.due <= now) {
      search.due = now + (now - search.began < kQuickFor ? kQuickInterval : kSlowInterval);
      if (const Cluster* owner = clusters_.owner(search.broker)) owner->discovery->seek_masters();
    }
    alarm_.ring_at(search.due);
  }
}

}  // namespace gantry::proxy
