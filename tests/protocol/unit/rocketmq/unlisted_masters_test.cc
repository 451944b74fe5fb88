#include "rocketmq/unlisted_masters.h"

#include <gtest/gtest.h>

#include <vector>

namespace gantry::rocketmq {
namespace {

wire::BrokerData replica_at(std::int64_t id, const char* address) {
  wire::BrokerData broker;
  broker.broker_addrs[id] = address;
  return broker;
}

TEST(BrokerListing, AMasterIsDroppedOnlyIfNothingHasTakenItsPlace) {
  const std::map<std::string, wire::BrokerData> listed{{"a", replica_at(0, "a2:1")}, {"b", replica_at(1, "b2:1")}};
  const BrokerListing listing(listed);
  EXPECT_TRUE(listing.has_dropped_master("c", replica_at(0, "c1:1")));
  EXPECT_TRUE(listing.has_dropped_master("b", replica_at(0, "b1:1")));
  EXPECT_FALSE(listing.has_dropped_master("a", replica_at(0, "a1:1"))) << "another master";
  EXPECT_FALSE(listing.has_dropped_master("b", replica_at(0, "b2:1"))) << "now a slave";
  EXPECT_FALSE(listing.has_dropped_master("c", replica_at(0, "a2:1"))) << "a reused address";
  EXPECT_FALSE(listing.has_dropped_master("c", replica_at(1, "c2:1"))) << "it had no master";
}

TEST(UnlistedMasters, TheirTimeRunsFromTheFirstListingWithoutThem) {
  using Names = std::vector<std::string>;
  const UnlistedMasters::Clock::time_point start, end = start + UnlistedMasters::kKeptFor;
  UnlistedMasters masters;
  masters.keep_only(Names{"a", "b"}, start);
  masters.keep_only(Names{"a", "c"}, end);
  EXPECT_FALSE(masters.has_expired("a", end));
  EXPECT_TRUE(masters.has_expired("a", end + std::chrono::seconds(1)));
  EXPECT_FALSE(masters.has_expired("c", end + std::chrono::seconds(1)));
  EXPECT_FALSE(masters.contains("b"));
}

}  // namespace
}  // namespace gantry::rocketmq
