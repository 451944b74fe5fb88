#include "init/proposal.h"

#include <gtest/gtest.h>

namespace gantry::init {
namespace {

TEST(ConsumersPerReplica, AddressesCountAsPodsOnlyWhereNothingContradictsIt) {
  const struct {
    std::int32_t even_hosts;
    std::optional<std::int32_t> replicas, flag;
    int expected;
  } cases[] = {{2, {}, {}, 3}, {2, 2, {}, 3}, {1, 1, {}, 6}, {2, 6, {}, 1},
               {1, {}, {}, 1}, {0, 2, {}, 1}, {0, 0, {}, 1}, {2, 2, 2, 2}};
  for (const auto& [even_hosts, replicas, flag, expected] : cases) {
    GroupFacts facts;
    facts.consumers = 6;
    facts.even_hosts = even_hosts;
    facts.members_per_host = even_hosts > 0 ? 6 / even_hosts : 1;
    Request request;
    request.replicas = replicas;
    request.consumers_per_replica = flag;
    EXPECT_EQ(consumers_per_replica(request, facts), expected) << even_hosts << " " << replicas.value_or(-1);
  }
}

TEST(ConsumersPerReplica, JavasDefaultClientIdsShowThatOneAddressIsOneProcess) {
  GroupFacts facts;
  facts.even_hosts = 1;
  facts.members_per_host = 3;
  facts.has_default_client_ids = true;
  Request request;
  EXPECT_EQ(consumers_per_replica(request, facts), 3);
  request.replicas = 3;
  EXPECT_EQ(consumers_per_replica(request, facts), 1);
}

}  // namespace
}  // namespace gantry::init
