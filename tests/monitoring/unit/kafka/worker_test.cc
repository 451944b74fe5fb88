#include <gmock/gmock.h>

#include <future>

#include "kafka/reader/slow_queries.h"
#include "kafka/reader/supervised_reader.h"

namespace gantry::kafka {
namespace {

using namespace std::chrono_literals;

TEST(KafkaSupervisedReader, ReplacesAReaderThatMakesNoProgress) {
  int created = 0;
  const auto create = [&] {
    ++created;
    return std::make_unique<LagReader>(ConnectionSettings{}, Timeouts{});
  };
  SupervisedReader supervised(create, 1s);
  const auto quick = [](LagReader&) { return 7; };
  EXPECT_EQ(supervised.run(quick, {}), 7);
  EXPECT_EQ(supervised.run(quick, {}), 7);
  EXPECT_EQ(created, 1);

  std::promise<void> release;
  const auto blocked = [released = release.get_future().share()](LagReader&) { return released.wait_for(60s); };
  const auto stuck = supervised.run(blocked, {});
  ASSERT_FALSE(stuck);
  EXPECT_THAT(stuck.error().message, testing::HasSubstr("no progress"));
  EXPECT_EQ(supervised.run(quick, {}), 7);
  EXPECT_EQ(created, 2);
  release.set_value();
}

TEST(KafkaSlowQueries, StayLongerEachTimeUntilTheyAreQuickAgain) {
  const LagQuery query{"g"};
  SlowQueries slow;
  Clock::time_point now{};
  for (const auto stay : {0s, 10s, 20s, 40s, 60s, 60s}) {
    slow.was_slow(query, now);
    slow.was_read(query, now + stay - 1ms);
    EXPECT_TRUE(slow.contains(query));
    now += stay;
    slow.was_read(query, now);
    EXPECT_FALSE(slow.contains(query));
  }
  slow.was_quick(query);
  slow.was_slow(query, now);
  slow.was_read(query, now);
  EXPECT_FALSE(slow.contains(query));
}

}  // namespace
}  // namespace gantry::kafka
