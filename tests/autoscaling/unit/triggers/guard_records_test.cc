#include "triggers/guard_records.h"

#include <gmock/gmock.h>

namespace gantry::triggers {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::Key;

constexpr std::int64_t kRecordedAtMs = 1'800'000'000'000;

scaling::GuardRecord limited_at(std::int64_t after_ms) {
  const scaling::Throughput measured{3, 4};
  return {kRecordedAtMs + after_ms,
          std::nullopt,
          {.phase = scaling::GuardPhase::limited, .last = measured, .tried = measured, .best = 2}};
}

std::string stored_at(std::int64_t after_ms) { return scaling::encode_guard_record(limited_at(after_ms)); }

TEST(GuardRecords, WritesAChangeOnceAndOnlyAfterLoading) {
  GuardRecords records;
  records.put("a", limited_at(1));
  EXPECT_THAT(records.unsaved(kRecordedAtMs), IsEmpty());
  records.load({{"b", stored_at(0)}}, kRecordedAtMs);
  const auto first = records.unsaved(kRecordedAtMs);
  records.put("a", limited_at(2));
  records.on_saved(first);
  const auto second = records.unsaved(kRecordedAtMs);
  EXPECT_THAT(second, ElementsAre(Key("a"))) << "it changed during the write";
  records.on_saved(second);
  EXPECT_THAT(records.unsaved(kRecordedAtMs), IsEmpty());
}

TEST(GuardRecords, TheNewerRecordWinsUnlessItWasMadeWithoutTheStoredOne) {
  GuardRecords records;
  records.put("a", limited_at(5));
  for (const auto& [stored_ms, kept_ms] : {std::pair{2, 2}, {1, 2}, {9, 9}}) {
    records.load({{"a", stored_at(stored_ms)}}, kRecordedAtMs);
    EXPECT_EQ(records.find("a")->saved_unix_ms, kRecordedAtMs + kept_ms);
  }
}

TEST(GuardRecords, RemovesExpiredRecordsButNotThoseOfANewerRelease) {
  GuardRecords records;
  const GuardRecords::Stored stored{{"expired", stored_at(-90'000'000)}, {"newer", R"({"version":2})"}};
  EXPECT_THAT(records.load(stored, kRecordedAtMs), ElementsAre(testing::HasSubstr("version 2")));
  EXPECT_THAT(records.load(stored, kRecordedAtMs), IsEmpty());
  records.put("a", limited_at(0));
  EXPECT_EQ(records.unsaved(kRecordedAtMs), (GuardRecords::Changes{{"a", stored_at(0)}, {"expired", std::nullopt}}));
}

TEST(GuardRecords, DropsTheOldestAtItsLimit) {
  GuardRecords records;
  GuardRecords::Stored stored;
  for (std::size_t i = 0; i < GuardRecords::kRecordsMax; ++i) stored[std::to_string(i)] = stored_at(i);
  records.load(stored, kRecordedAtMs);
  records.put("a", limited_at(5'000));
  EXPECT_EQ(records.unsaved(kRecordedAtMs), (GuardRecords::Changes{{"0", std::nullopt}, {"a", stored_at(5'000)}}));
}

TEST(GuardRecords, AKeyFitsAConfigMapAndFollowsTheFilter) {
  const TriggerInfo info{.consumer_group = "%RETRY%|\xff" + std::string(300, 'g')};
  const std::string key = guard_record_key({}, info, "");
  EXPECT_THAT(key, testing::MatchesRegex("[-_a-zA-Z0-9]{100}[.][0-9a-f]{32}"));
  EXPECT_EQ(guard_record_key({.metadata = {{"lagThreshold", "5"}}}, info, ""), key);
  EXPECT_NE(guard_record_key({.metadata = {{"tagFilter", "paid"}}}, info, ""), key);
}

TEST(GuardRecords, ProvenRatesTakeNoRoomFromALimit) {
  GuardRecords records;
  records.load({{"limit", stored_at(0)}}, kRecordedAtMs);
  for (std::int64_t i = 1; i <= 2'000; ++i) {
    records.put(std::to_string(i), {.saved_unix_ms = kRecordedAtMs + i,
                                    .state = {.phase = scaling::GuardPhase::free, .last = {{1, 4}}, .best = 4},
                                    .proof = {{4}}});
  }
  const GuardRecords::Changes changes = records.unsaved(kRecordedAtMs);
  EXPECT_NE(records.find("limit"), nullptr);
  EXPECT_FALSE(changes.contains("limit"));
  EXPECT_EQ(changes.size(), GuardRecords::kRecordsMax - 1);
}

}  // namespace
}  // namespace gantry::triggers
