#include "proxy/downstream/port_claims.h"

#include <gtest/gtest.h>

namespace gantry::proxy {
namespace {

using BrokerNames = std::vector<std::string>;

TEST(PortClaims, EndOnlyWhenTheirBrokerHasBeenMissingForLong) {
  constexpr std::int64_t kLongMs = PortClaims::kRetirementMs;
  PortClaims claims;
  EXPECT_EQ(claims.claim(1, "old", 0).rivals, BrokerNames{});
  claims.on_brokers({}, 0);
  claims.claim(1, "old", 1);  // It has only restarted.
  claims.on_brokers({"old"}, 1);
  EXPECT_EQ(claims.claim(1, "new", 2 * kLongMs).rivals, BrokerNames{"old"});

  claims.on_brokers({"new"}, 2 * kLongMs);
  claims.on_brokers({"new"}, 3 * kLongMs - 1);
  EXPECT_EQ(claims.claim(1, "new", 3 * kLongMs - 1).rivals, BrokerNames{"old"});
  EXPECT_EQ(claims.claim(1, "new", 3 * kLongMs).retired, BrokerNames{"old"});
  EXPECT_EQ(claims.claim(1, "new", 3 * kLongMs).rivals, BrokerNames{});
}

}  // namespace
}  // namespace gantry::proxy
