#include "pull_via_pop/group.h"

#include <gmock/gmock.h>

#include "unit/pull_via_pop/consumer_fixture.h"

namespace gantry::pull_via_pop {
namespace {

TEST(Group, ConsumersShareOneGroupAndOneGateForEachTopic) {
  Groups groups;
  const std::shared_ptr<Group> group = groups.at("g");
  ASSERT_NE(group, nullptr);
  EXPECT_EQ(groups.at("g"), group);
  const auto gate = group->gate({"b", 0, "t"}, false, 0);
  EXPECT_EQ(group->gate({"b", 1, "t"}, false, 0), gate);
  EXPECT_NE(group->gate({"b", 0, "t"}, true, 0), gate);
}

// Its long poll could still move the position from which a POP starts.
TEST(Group, APlainPullKeepsLaterGatesClosedForLonger) {
  for (const bool has_plain_pull : {false, true}) {
    Group group("g");
    group.gate({"b", 0, "first"}, false, 0);
    if (has_plain_pull) group.admit_plain_pull("t", "b", 20'000);
    const auto gate = group.gate({"b", 0, "t"}, false, 35'000);
    gate->admit(0, {}, 35'000);
    for (int denied = 0; denied < 2; ++denied) {
      ASSERT_TRUE(gate->take_request(35'000));
      ASSERT_TRUE(gate->on_response(failure(wire::response_code::kNoPermission), 35'000));
    }
    EXPECT_EQ(gate->take_request(40'000).value().code,
              has_plain_pull ? wire::request_code::kGetConsumeStats : wire::request_code::kQueryConsumerOffset);
  }
}

TEST(Group, CountsARefusedConsumerOnceAndKeepsTheNewestWarnings) {
  Group group("g");
  group.on_refusal("first", true);
  group.on_refusal("second", false);
  for (std::size_t number = 0; number <= Group::kWarningsMax; ++number)
    EXPECT_TRUE(group.add_warning(std::to_string(number)));
  EXPECT_FALSE(group.add_warning("1"));
  const GroupStats stats = group.stats(0);
  EXPECT_EQ(stats.refused_consumers, 1U);
  EXPECT_EQ(stats.warnings.size(), Group::kWarningsMax);
  EXPECT_EQ(stats.warnings.front(), "1");
}

}  // namespace
}  // namespace gantry::pull_via_pop
