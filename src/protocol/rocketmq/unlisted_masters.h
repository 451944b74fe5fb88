// The masters that the name servers no longer list, but that still respond. A restarted name server knows no broker until
// each has registered again, so such a master stays in use for a while. Pure.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "rocketmq/route.h"

namespace gantry::rocketmq {

// A name server's list of brokers. It refers to `listed`, which maps names to wire::BrokerData.
class BrokerListing {
 public:
  template <class Listed>
  explicit BrokerListing(const Listed& listed) {
    for (const auto& [name, broker] : listed) {
      if (master_of(broker) != nullptr) with_master_.insert(name);
      for (const auto& [id, address] : broker.broker_addrs) addresses_.insert(address);
    }
  }

  bool has_address(std::string_view address) const { return addresses_.contains(address); }

  // Whether the master of `known` is missing, and worth a probe. If its address is listed, it has become a slave, or
  // another broker has taken the address.
  bool has_dropped_master(std::string_view name, const wire::BrokerData& known) const {
    const std::string* master = master_of(known);
    return master != nullptr && !with_master_.contains(name) && !has_address(*master);
  }

 private:
  std::set<std::string_view> with_master_, addresses_;
};

class UnlistedMasters {
 public:
  using Clock = std::chrono::steady_clock;
  static constexpr std::chrono::minutes kKeptFor{2};  // Brokers register at least once a minute.

  bool empty() const { return since_.empty(); }
  bool contains(std::string_view name) const { return since_.contains(name); }
  bool has_expired(std::string_view name, Clock::time_point now) const {
    const auto since = since_.find(name);
    return since != since_.end() && now - since->second > kKeptFor;
  }

  // After each listing: the names of the dropped masters that have responded.
  template <class Names>
  void keep_only(const Names& responding, Clock::time_point now) {
    auto before = std::exchange(since_, {});
    for (const std::string& name : responding) since_[name] = before.try_emplace(name, now).first->second;
  }

 private:
  std::map<std::string, Clock::time_point, std::less<>> since_;
};

}  // namespace gantry::rocketmq
