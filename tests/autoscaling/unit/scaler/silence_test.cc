#include "scaler/silence.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "scaler/explanation_json.h"
#include "scaler/state_json.h"

namespace gantry::scaler {
namespace {

class Silence : public testing::Test {
 protected:
  Silence() {
    replicas.set_unknown({});
    replicas.set_own_address("lag.tools:6000");
  }

  void apply(std::string_view address, int polling_s = 30, std::string_view paused = "False") {
    const std::string text = fmt::format(R"({{"metadata": {{"namespace": "shop", "name": "orders"}},
        "spec": {{"pollingInterval": {}, "triggers": [{{"metadata": {{"scalerAddress": "{}"}}}}]}},
        "status": {{"conditions": [{{"type": "Paused", "status": "{}"}}]}}}})",
                                         polling_s, address, paused);
    replicas.put_scaled_object(boost::json::parse(text).as_object());
  }
  static void poll(ScaledObjects& at, std::int64_t at_s, bool observed = false) {
    at.record({"orders", "shop", {}, observed}, nullptr, nullptr, "invalid", at_s * 1'000);
  }
  bool is_silent(std::int64_t at_s) {
    tracker.update(replicas, objects, at_s * 1'000);
    objects.forget_old(at_s * 1'000);
    return tracker.series().contains(R"(object_silent{namespace="shop",name="orders"} 1)");
  }

  Replicas replicas;
  ScaledObjects objects;
  SilenceTracker tracker;
};

TEST_F(Silence, OnlyObjectsWithThisScalersServiceCount) {
  for (const auto& [address, counts] : {std::pair("lag.tools:6000", true),
                                        {"lag.tools.svc.cluster.local:6000", true},
                                        {"dns:///lag.tools:6001", true},
                                        {"lag:6000", true},
                                        {"lag.tools2:6000", false},
                                        {"gantry-scaler.gantry-system:6000", false},
                                        {"", false}}) {
    apply(address);
    EXPECT_EQ(replicas.naming_objects().size(), counts ? 1 : 0) << address;
  }
}

TEST_F(Silence, AnObjectIsSilentAfterTwoPollingIntervalsWithoutKeda) {
  apply("lag.tools:6000", 3'600);
  EXPECT_FALSE(is_silent(1'000));
  poll(objects, 4'000);
  for (const int at_s : {4'010, 6'000, 11'000}) EXPECT_FALSE(is_silent(at_s)) << at_s;
  poll(objects, 11'250, true);
  EXPECT_TRUE(is_silent(11'300));
  poll(objects, 11'400);
  EXPECT_FALSE(is_silent(11'401));
}

TEST_F(Silence, APausedObjectIsNotSilent) {
  apply("lag.tools:6000", 30, "True");
  for (const int at_s : {1'000, 9'000}) EXPECT_FALSE(is_silent(at_s));
  apply("lag.tools:6000");
  EXPECT_FALSE(is_silent(9'030));
  EXPECT_TRUE(is_silent(9'100));
}

TEST_F(Silence, TheListAndExplainShowAnObjectThatNoReplicaKnows) {
  constexpr std::int64_t kNowMs = 1'000'000;
  apply("lag.tools:6000");
  const auto alone = list_json(objects, replicas, {}, kNowMs);
  EXPECT_EQ(alone.at("silent"), 1);
  EXPECT_EQ(alone.at("triggers").at(0).at("state"), "not_asked");
  EXPECT_THAT(boost::json::serialize(*explanations_json(objects, replicas, "orders", kNowMs)),
              testing::HasSubstr("KEDA does not poll"));

  ScaledObjects other;
  poll(other, 999);
  const auto response = triggers_json(other, replicas, kNowMs);
  const auto merged = list_json(objects, replicas, {}, kNowMs, {response, response, fail(Errc::timeout, "timed out")});
  EXPECT_EQ(merged.at("silent"), 0);
  EXPECT_EQ(merged.at("matched"), 1);
  EXPECT_EQ(merged.at("problems").at(0).at("error"), "invalid");
  EXPECT_EQ(merged.at("peer_error"), "timed out");
}

}  // namespace
}  // namespace gantry::scaler
