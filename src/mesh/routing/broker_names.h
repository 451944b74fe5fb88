// Finds brokers of different clusters that have the same name. Requests name only the broker, so one would be hidden.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/error.h"
#include "wire/bodies/route.h"

namespace gantry::routing {

class BrokerNames {
 public:
  void add(const std::string& cluster, const wire::BrokerData& broker);
  // Names the first two such brokers. One broker that registers with the name servers of two clusters is no error.
  const Result<void>& check() const { return result_; }

 private:
  struct First {
    std::string cluster;
    wire::BrokerData broker;
  };
  std::map<std::string, First> first_;  // By name.
  Result<void> result_;
};

}  // namespace gantry::routing
