// Finds the brokers that hold a group's records (queueing/mode_record.h), and builds the requests for those.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <cstdint>
#include <set>
#include <string>

#include "base/error.h"
#include "proxy/config/config.h"
#include "proxy/discovery/clusters.h"
#include "pull_via_pop/users.h"

namespace gantry::proxy {

// The names of the brokers that have any of the group's topics. The route of its retry topic counts only if those
// have none, because it can also name the cluster of another application's group with this name.
boost::asio::awaitable<std::set<std::string>> brokers_of_group(const Clusters& clusters, std::string group,
                                                               std::set<std::string> topics);

// `queue_id` is queueing::kModeQueueId or queueing::kTermsQueueId.
wire::Command record_query(const std::string& group, std::int32_t queue_id, const std::string& broker);
wire::Command record_update(const std::string& group, std::int32_t queue_id, std::int64_t value,
                            const std::string& broker);

// The key for the proxy's own requests in the name of the consumer that sent `request`. Fails if the proxy lacks it.
// A proxy that checks its clients needs none, because its filter chain signs.
Result<pull_via_pop::Signer> signer_for(const Config& config, const wire::Command& request);

}  // namespace gantry::proxy
