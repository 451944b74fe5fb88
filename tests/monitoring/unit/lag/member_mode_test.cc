#include "lag/member_mode.h"

#include <gtest/gtest.h>

#include "queueing/held_messages.h"

namespace gantry::lag {
namespace {

TEST(MemberMode, ComesFromTheQueuesThatAMemberReports) {
  constexpr std::int64_t kVirtual = std::int64_t{1} << 60;
  const struct {
    const char* member;
    const char* pulled_topic;
    std::int64_t commit_offset;
    bool pops, is_held_by_proxy, is_orderly;
    MemberMode expected;
  } cases[] = {
      {"push consumer", "t", 7, false, false, false, MemberMode::classic},
      {"orderly push consumer", "t", 7, false, false, true, MemberMode::classic},
      {"consumer without a queue", "%RETRY%g", 7, false, false, false, MemberMode::unknown},
      {"native POP consumer", "%RETRY%g", 7, true, false, true, MemberMode::shared_pop},
      {"converted consumer", "", 0, false, true, false, MemberMode::shared_pop},
      {"converted orderly consumer", "", 0, false, true, true, MemberMode::orderly_pop},
      {"converted consumer that responds itself", "t", kVirtual, false, false, false, MemberMode::shared_pop},
  };
  for (const auto& one : cases) {
    wire::ConsumerRunningInfo info;
    info.mq_table[{"b", 0, one.pulled_topic}].commit_offset = one.commit_offset;
    if (one.pops) info.mq_pop_table[{"b", -1, "t"}] = {};
    if (one.is_held_by_proxy) info.properties[queueing::kHeldField] = "";
    info.properties["PROP_CONSUMEORDERLY"] = one.is_orderly ? "true" : "false";
    EXPECT_EQ(mode_in(info, "t"), one.expected) << one.member;
  }
}

}  // namespace
}  // namespace gantry::lag
