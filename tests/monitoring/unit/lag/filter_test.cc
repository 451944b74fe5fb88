#include "backlog/filter.h"

#include <gtest/gtest.h>

#include "backlog/group_profile.h"
#include "queueing/subscription.h"

namespace gantry::lag {
namespace {

TEST(MessageFilter, AnOptionCanNameATagThatContainsAComma) {
  const auto filter = parse_filter(MessageFilter::Type::tag, "a,b ||");
  ASSERT_TRUE(filter);
  EXPECT_EQ(queueing::subscribe("t", filter->expression, 0).tags_set, queueing::subscribe("t", "a,b", 0).tags_set);
}

TEST(MessageFilter, AConsumersOwnSubscriptionIsNeverRejected) {
  EXPECT_EQ(filter_of(queueing::subscribe("t", "a,b", 0)).expression, "a,b");
}

}  // namespace
}  // namespace gantry::lag
