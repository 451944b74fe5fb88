#include "kafka/groups/copartitioning.h"

#include <gmock/gmock.h>

#include "kafka/groups/group_lag.h"

namespace gantry::kafka {
namespace {

// Each member is a list such as "a0 a1 b0".
GroupDescription assigned_by(std::string assignor, const std::vector<std::string>& members) {
  GroupDescription group{.rebalancing = false, .members = {}, .assignor = std::move(assignor)};
  for (const std::string& list : members) {
    GroupMember& member = group.members.emplace_back();
    for (std::size_t i = 0; i < list.size(); i += 3) member.assignment.push_back({{list[i]}, list[i + 1] - '0'});
  }
  return group;
}

TEST(Copartitioning, OnlyTheRangeAssignorKeepsTopicsTogether) {
  const std::vector<std::string> members{"a0 b0", "a1 b1"};
  EXPECT_EQ(task_groups_by_assignment(assigned_by("range", members)), (TaskGroups{{"a", 0}, {"b", 0}}));
  for (const char* other : {"roundrobin", "sticky", "cooperative-sticky", "uniform", "custom", ""})
    EXPECT_EQ(task_groups_by_assignment(assigned_by(other, members)), (TaskGroups{{"a", 0}, {"b", 1}})) << other;
}

TEST(Copartitioning, ASmallerTopicGoesWithALargerOneOfTheSameSubscribers) {
  EXPECT_EQ(task_groups_by_assignment(assigned_by("range", {"a0 b0", "b1", "b2", ""})),
            (TaskGroups{{"a", 0}, {"b", 0}}));
}

TEST(Copartitioning, ListenersWithTheirOwnSubscriptionsAreSeparate) {
  EXPECT_EQ(task_groups_by_assignment(assigned_by("range", {"a0 c0", "a1 c1", "b0", "b1"})),
            (TaskGroups{{"a", 0}, {"b", 1}, {"c", 0}}));
}

TEST(Listeners, AreFoundOnlyWhereOneSubscriptionCannotExplainTheAssignment) {
  const auto members_of = [](const char* assignor, const std::vector<std::string>& members) {
    std::vector<std::int32_t> counts;
    for (const Listener& one : listeners_by_assignment(assigned_by(assignor, members))) counts.push_back(one.members);
    return counts;
  };
  using testing::ElementsAre;
  EXPECT_THAT(members_of("range", {"b0", "a0 c0", "a1", "c1", ""}), ElementsAre(3, 1));
  EXPECT_THAT(members_of("range", {"a0 b0", "b1"}), ElementsAre(2));
  EXPECT_THAT(members_of("roundrobin", {"a0", "a1", "b0", "b1"}), ElementsAre(4));
  EXPECT_THAT(members_of("uniform", {"a0 a1 a2", "a3 a4 a5", "b0", "b1"}), ElementsAre(2, 2));
}

TEST(Copartitioning, ATopicWithoutAnAssignmentSharesNothing) {
  GroupLag group{"billing", {{{"a", 0}}, {{"b", 0}}, {{"c", 0}}}, {}};
  EXPECT_EQ(task_groups_of(group), (TaskGroups{{"a", 0}, {"b", 1}, {"c", 2}}));
  group.assigned_together = {{"b", 0}, {"c", 0}};
  EXPECT_EQ(task_groups_of(group), (TaskGroups{{"a", 1}, {"b", 0}, {"c", 0}}));
}

TEST(Copartitioning, AnImbalanceShowsAnAssignorThatDividesEachTopicByItself) {
  EXPECT_TRUE(balances_each_topic(assigned_by("roundrobin", {"a0 a2 b0 b2", "a1 b1"})));
  EXPECT_TRUE(balances_each_topic(assigned_by("roundrobin", {"a0 b0", "a1 b1", ""})));
  EXPECT_FALSE(balances_each_topic(assigned_by("cooperative-sticky", {"a0 b0", "a1 b1", ""})));
  EXPECT_FALSE(balances_each_topic(assigned_by("roundrobin", {"a0 a2 b0 b2", "a1 a3 b1 b3", "c0"})));
  EXPECT_EQ(task_groups_by_assignment(assigned_by("roundrobin", {"a0 b0", "a1 b1"}), true),
            (TaskGroups{{"a", 0}, {"b", 0}}));
}

}  // namespace
}  // namespace gantry::kafka
