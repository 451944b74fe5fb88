// What name servers answer, as clients behind a proxy see it: several clusters as one, the brokers' names and queues as they are, and
// addresses of the proxy in place of theirs. Whatever else stands in the answers stays, so that a field that is new reaches newer clients.
// PURE: bytes in, bytes out.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "routing/announcement.h"

namespace gantry::proxy {

struct ClusterAnswer {
  std::string cluster;  // as routes call it
  std::string body;
};

struct View {
  // Where clients reach the broker.
  std::function<std::string(std::string_view broker)> address;
  // Whether the broker of that name is this cluster's: another may have one that is called the same.
  std::function<bool(std::string_view broker, std::string_view cluster)> is_reached;
  // Whether routes show a master for a broker that has none at the moment. Null: never.
  std::function<bool(std::string_view broker)> awaits_master{};
};

// Bodies of GET_ROUTEINFO_BY_TOPIC (105), at least one. Of each broker one id stays: the master's, or without one the lowest, so that
// consumers can go on reading from a slave and producers see that there is no master. sends, reads: as of routing::announce.
Result<std::string> merge_routes(std::span<const ClusterAnswer> answers, const View& view, const routing::Route* sends,
                                 const routing::Route* reads);
// What there is to announce of them.
Result<std::vector<routing::Queues>> queues_of(std::span<const ClusterAnswer> answers, const View& view);

// Bodies of GET_BROKER_CLUSTER_INFO (106); the same of brokers.
Result<std::string> merge_cluster_infos(std::span<const ClusterAnswer> answers, const View& view);

// Bodies of QUERY_ASSIGNMENT (400): the queues of brokers that the client may read from.
using MayRead = std::function<bool(std::string_view cluster, std::string_view broker)>;
Result<std::string> merge_assignments(std::span<const ClusterAnswer> answers, const MayRead& may_read);

// Bodies of GET_SYSTEM_TOPIC_LIST_FROM_NS (304). The broker to ask for further topics becomes the proxy's main port.
Result<std::string> merge_system_topics(std::span<const ClusterAnswer> answers, const View& view);

// Any others: the first, and what the others have more in their lists and maps.
Result<std::string> merge_lists(std::span<const ClusterAnswer> answers);

}  // namespace gantry::proxy
