// The hosts of the last few clients that have used something. Pure.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace gantry::proxy {

class RecentClients {
 public:
  static constexpr std::size_t kHostsMax = 3;

  // `address` is "host:port".
  void add(std::string_view address) { add_host(address.substr(0, address.rfind(':'))); }
  void add_all(const RecentClients& others) {
    for (const std::string& host : others.hosts_) add_host(host);
  }
  const std::vector<std::string>& hosts() const { return hosts_; }

 private:
  void add_host(std::string_view host) {
    if (std::ranges::contains(hosts_, host)) return;
    if (hosts_.size() == kHostsMax) hosts_.erase(hosts_.begin());
    hosts_.emplace_back(host);
  }

  std::vector<std::string> hosts_;
};

}  // namespace gantry::proxy
