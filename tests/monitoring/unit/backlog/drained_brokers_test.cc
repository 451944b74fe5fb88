#include "backlog/drained_brokers.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace gantry::lag {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class DrainedBrokersTest : public testing::Test {
 protected:
  // Broker a stays writable.
  static PairFacts with_b(Inflow inflow) {
    PairFacts facts;
    facts.brokers.resize(2);
    facts.brokers[0].name = "a";
    facts.brokers[0].inflow = Inflow::open;
    facts.brokers[1].name = "b";
    facts.brokers[1].inflow = inflow;
    return facts;
  }

  void read(Inflow inflow, std::int64_t lag_at_b) {
    LagReading reading;
    reading.queues.emplace_back().broker = "b";
    reading.queues.back().lag = lag_at_b;
    memory_.learn(with_b(inflow), reading, 0);
  }

  std::vector<std::string> left_out_once_b_stops(std::int64_t now_ms = 1, bool is_the_only_one = false) const {
    PairFacts facts = with_b(Inflow::unknown);
    facts.brokers[1].failed = Error{Errc::unavailable, "stopped"};
    if (is_the_only_one) facts.brokers.erase(facts.brokers.begin());
    memory_.leave_out(facts, now_ms);
    return facts.drained;
  }

 private:
  DrainedBrokers memory_;
};

TEST_F(DrainedBrokersTest, AReadOnlyBrokerWithoutBacklogIsLeftOutForAnHour) {
  read(Inflow::closed, 0);
  EXPECT_THAT(left_out_once_b_stops(DrainedBrokers::kKeptForMs), ElementsAre("b"));
  EXPECT_THAT(left_out_once_b_stops(DrainedBrokers::kKeptForMs + 1), IsEmpty());
}

TEST_F(DrainedBrokersTest, ABacklogOrAWritableTopicEndsThat) {
  for (const auto& [inflow, lag] : {std::pair{Inflow::closed, 1}, {Inflow::open, 0}}) {
    read(Inflow::closed, 0);
    read(inflow, lag);
    EXPECT_THAT(left_out_once_b_stops(), IsEmpty()) << lag;
  }
}

TEST_F(DrainedBrokersTest, AReadingThatProvesNothingKeepsTheLastState) {
  read(Inflow::unknown, 0);
  EXPECT_THAT(left_out_once_b_stops(), IsEmpty());
  read(Inflow::closed, 0);
  read(Inflow::unknown, 0);
  EXPECT_THAT(left_out_once_b_stops(), ElementsAre("b"));
}

TEST_F(DrainedBrokersTest, ATopicsLastBrokerIsNeverLeftOut) {
  read(Inflow::closed, 0);
  EXPECT_THAT(left_out_once_b_stops(1, true), IsEmpty());
}

}  // namespace
}  // namespace gantry::lag
