#include <gmock/gmock.h>

#include "kafka/groups/group_lag.h"
#include "kafka/reader/probe_cache.h"
#include "kafka/security/token_provider.h"

namespace gantry::kafka {
namespace {

using namespace std::chrono_literals;
using Number = std::optional<std::int64_t>;

PartitionLag partition_at(std::int32_t id, Number committed, Number start, Number end,
                          ResetPolicy policy = ResetPolicy::earliest) {
  PartitionLag one{{"t", id}, 1, policy, !committed, committed, start, end};
  compute_lag(one);
  return one;
}

TEST(KafkaLag, FollowsFromTheOffsets) {
  struct Case {
    const char* what;
    Number committed, start, end, lag;
    ResetPolicy policy = ResetPolicy::earliest;
  };
  const std::vector<Case> cases{
      {"behind", 4, 0, 10, 6},          {"drained", 10, {}, 10, 0},
      {"deleted records", 4, 7, 10, 3}, {"the start passed the end between two requests", 4, 12, 10, 0},
      {"no commit", {}, 3, 10, 7},      {"no commit, latest", {}, 3, 10, 0, ResetPolicy::latest},
      {"empty", {}, {}, 0, 0},          {"beyond the end", 11, {}, 10, {}},
      {"end unknown", 4, {}, {}, {}},
  };
  for (const Case& c : cases) EXPECT_EQ(partition_at(0, c.committed, c.start, c.end, c.policy).lag, c.lag) << c.what;
}

TEST(KafkaLag, IsRefinedByAProbe) {
  struct Case {
    const char* what;
    Result<NextRecord> record;
    Number lag, age_ms;
  };
  using enum NextRecord::Kind;
  constexpr std::int64_t kNowMs = 1'800'000'000'000;
  const std::vector<Case> cases{
      {"a record", NextRecord{committed, 4, kNowMs - 300}, 6, 300},
      {"a clock that is slightly ahead", NextRecord{committed, 4, kNowMs + 5'000}, 6, 0},
      {"a timestamp in the future", NextRecord{committed, 4, kNowMs + 1'800'000}, 6, {}},
      {"a timestamp in seconds", NextRecord{committed, 4, kNowMs / 1'000}, 6, {}},
      {"no timestamp", NextRecord{committed, 4}, 6, {}},
      {"only markers", NextRecord{none, 10}, 0, 0},
      {"the fetch ended early", NextRecord{none, 9}, 6, {}},
      {"denied", fail(Errc::permission_denied, "no"), 6, {}},
  };
  for (const Case& c : cases) {
    PartitionLag one = partition_at(0, 4, 0, 10);
    apply_probe(one, c.record, kNowMs);
    EXPECT_EQ(one.lag, c.lag) << c.what;
    EXPECT_EQ(one.age_ms, c.age_ms) << c.what;
  }
}

TEST(KafkaLag, IsSplitAmongMembersByTheirAssignments) {
  GroupLag group{"g", {partition_at(0, 4, 0, 10), partition_at(1, 11, 0, 10), partition_at(2, 0, 0, 1)}};
  group.description->members = {{"a", "10.0.0.1", false, {{"t", 0}}}, {"b", "fd00:0:0:0:0:0:0:1", false, {{"t", 1}}}};
  const lag::HeldLag held = lag_per_member(group).value();
  EXPECT_EQ(held.clients.at(0).lag, 6);
  EXPECT_EQ(held.clients.at(0).addresses.at(0), "10.0.0.1");
  EXPECT_FALSE(held.clients.at(1).lag);
  EXPECT_EQ(held.clients.at(1).addresses.at(0), "fd00::1");
  EXPECT_EQ(held.waiting_without_client, 1U);
  group.description->rebalancing = true;
  EXPECT_FALSE(lag_per_member(group));
}

TEST(KafkaProbeCache, ForgetsResultsThatNoLongerHold) {
  const Position position{{"t", 0}, 5};
  const Clock::time_point now{};
  ProbeCache cache;
  cache.observe_end(position.partition, 10, now);
  cache.store({{position, NextRecord{NextRecord::Kind::none, 10}}}, now);
  EXPECT_TRUE(cache.find(position, 10, now));
  EXPECT_FALSE(cache.find(position, 11, now)) << "the log grew";
  cache.store({{position, NextRecord{NextRecord::Kind::committed, 5, 1}}}, now);
  EXPECT_TRUE(cache.find(position, 11, now));
  EXPECT_FALSE(cache.find(position, 11, now + ProbeCache::kKeepRecords));
  cache.observe_end(position.partition, 8, now);
  EXPECT_FALSE(cache.find(position, 8, now)) << "the topic was recreated";
}

TEST(KafkaProbeCache, SparesBusyPartitions) {
  const TopicPartition partition{"t", 0};
  const Clock::time_point now{};
  ProbeCache cache;
  cache.observe_end(partition, 10, now);
  EXPECT_TRUE(cache.may_be_empty({partition, 0}, 10, now));
  cache.observe_end(partition, 20, now);
  EXPECT_FALSE(cache.may_be_empty({partition, 0}, 20, now));
  EXPECT_TRUE(cache.may_be_empty({partition, 19}, 20, now));
  EXPECT_TRUE(cache.may_be_empty({partition, 0}, 20, now + ProbeCache::kQuietAfter));
}

TEST(KafkaToken, ResponsesAreValidated) {
  EXPECT_EQ(parse_token_response(R"({"access_token": "t", "expires_in": 60})", {}).value().lifetime, 60s);
  EXPECT_EQ(parse_token_response(R"({"access_token": "t", "expires_in": 9223372036854775807})", {}).value().lifetime,
            24h);
  for (const char* body : {"", "<html>", "[]", "{}", R"({"access_token": 1})", R"({"access_token": ""})"})
    EXPECT_FALSE(parse_token_response(body, {})) << body;
}

}  // namespace

}  // namespace gantry::kafka
