#include <gtest/gtest.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_future.hpp>

#include "triggers/named_topics.h"
#include "triggers/one_replica_trigger.h"

namespace gantry::triggers {
namespace {

TriggerInfo info_of_group(std::string group) {
  TriggerInfo info;
  info.addresses = {"namesrv:9876"};
  info.consumer_group = std::move(group);
  return info;
}

class TriggerInDoubt : public Trigger {
 public:
  explicit TriggerInDoubt(double lag) : Trigger(info_of_group("billing")) {
    read_.value.metrics.push_back({std::string(kLagMetric), lag, {}, {}});
    read_.value.active = false;
    read_.keeps_replica = "a doubt";
  }

  boost::asio::awaitable<Result<TriggerRead>> read(std::chrono::milliseconds /*max_age*/) override { co_return read_; }

 private:
  TriggerRead read_;
};

TEST(OneReplica, StartsAWorkloadAndNeitherSizesItNorStartsAJob) {
  struct Case {
    Scale::Kind kind;
    double lag;
    double value;
    bool active;
  };
  using enum Scale::Kind;
  for (const Case& one : {Case{per_replica, 0, 1, true}, Case{per_replica, 40, 40, true}, Case{jobs, 0, 0, false}}) {
    const auto trigger =
        with_one_replica(std::make_shared<TriggerInDoubt>(one.lag), {}, std::make_shared<VisitsByTrigger>());
    trigger->set_scale([&] { return Scale{one.kind}; });
    boost::asio::io_context io;
    auto pending = boost::asio::co_spawn(io, trigger->read({}), boost::asio::use_future);
    io.run();
    const scaling::TriggerReading value = pending.get().value().value;
    EXPECT_EQ(value.metrics.front().value, one.value);
    EXPECT_EQ(value.active, one.active);
  }
}

TEST(NamedTopics, LeavesATopicToAnotherTriggerOfTheNamespaceWhileThatIsRead) {
  using Topics = NamedTopics::Topics;
  const TriggerInfo billing = info_of_group("billing"), audit = info_of_group("audit");
  const std::optional<std::string> shop = "shop", staging = "staging";
  const Topics both{"orders", "refunds"}, refunds{"refunds"};
  NamedTopics named;
  NamedTopics::TimePoint now{};
  const auto left_over = [&] { return named.unnamed({billing, shop}, {"orders"}, both, now); };

  named.unnamed({billing, staging}, refunds, both, now);
  named.unnamed({audit, shop}, refunds, both, now);
  named.unnamed({billing, shop, /*is_observed=*/true}, refunds, both, now);
  EXPECT_EQ(left_over(), refunds);
  named.unnamed({billing, shop}, refunds, both, now);
  EXPECT_EQ(left_over(), Topics());
  now += 2 * NamedTopics::kKeptFor;
  EXPECT_EQ(left_over(), refunds);
}

}  // namespace
}  // namespace gantry::triggers
