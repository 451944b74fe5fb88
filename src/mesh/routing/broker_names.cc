#include "routing/broker_names.h"

#include <algorithm>
#include <ranges>

namespace gantry::routing {

void BrokerNames::add(const std::string& cluster, const wire::BrokerData& broker) {
  const auto [found, is_new] = first_.try_emplace(broker.broker_name, First{cluster, broker});
  if (is_new || !result_) return;
  const auto addresses = broker.broker_addrs | std::views::values;
  if (std::ranges::find_first_of(addresses, found->second.broker.broker_addrs | std::views::values) != addresses.end())
    return;
  result_ = fail(Errc::invalid_argument,
                 "clusters {} and {} each have a broker named {:?}, and clients could reach only one of them: rename "
                 "one, or pass --allow-equal-broker-names to hide the second",
                 found->second.cluster, cluster, broker.broker_name);
}

}  // namespace gantry::routing
