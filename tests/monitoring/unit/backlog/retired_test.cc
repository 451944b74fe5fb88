#include "backlog/retired.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace gantry::lag {
namespace {

TEST(Retired, AnEntryWithAnAddressAppliesOnlyToThatCluster) {
  EXPECT_THAT(retired_names({"a", "b@ns1:9876", "c@other:9876", "d@e"}, {"ns0:9876", "ns1:9876"}),
              testing::ElementsAre("a", "b", "d@e"));
}

}  // namespace
}  // namespace gantry::lag
