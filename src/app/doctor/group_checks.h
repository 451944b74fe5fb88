// What the checks of a cluster's consumer groups share: one reading of the masters, and one way to check many groups.
#pragma once

#include <vector>

#include "doctor/findings.h"
#include "rocketmq/cluster_groups.h"
#include "rocketmq/for_each.h"
#include "wire/bodies/consumer_offsets.h"

namespace gantry::doctor {

struct MasterGroups {
  std::string name;
  std::string address;
  bool has_slaves = false;
  wire::ConsumerOffsets offsets{};
  rocketmq::BrokerGroups groups{};

  // not_found if it has none, also if the master does not list the group.
  Result<wire::ConsumerConnection> members_of(const std::string& group) const;
};

boost::asio::awaitable<Result<wire::ConsumerOffsets>> stored_offsets(rocketmq::Cluster& cluster, std::string address);

// What a master does not give stays empty, and adds a finding as in check_groups().
boost::asio::awaitable<std::vector<MasterGroups>> read_master_groups(std::shared_ptr<rocketmq::Cluster> cluster,
                                                                     wire::ClusterInfo info, Findings& findings);

// Runs `check` for the index of each group, several at once, and adds its findings in that order. Each group extends the
// time, so a slow cluster runs out of it, but not a large one. Groups that stay unchecked add one finding about `subject`:
// a failure if the time ran out or a broker did not respond, and a warning if a permission is missing.
boost::asio::awaitable<void> check_groups(boost::asio::io_context& io, std::string subject,
                                          std::vector<std::string> groups,
                                          rocketmq::IndexedWork<Result<Findings>> check, Findings& findings);

}  // namespace gantry::doctor
