#include "doctor/failover_advice.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/json/serialize.hpp>

#include "controller/elections/recommended_broker.h"

namespace gantry::doctor {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr std::int32_t kV531 = 475, kV533 = 479, kV534 = 481, kV540 = 493, kV551 = 515;

std::string told(const Findings& findings) { return boost::json::serialize(findings.list()); }

// A broker's response to GET_BROKER_CONFIG.
struct Listed {
  explicit Listed(const controller::Properties& properties) {
    for (const auto& [name, value] : properties) body += fmt::format("{}={}\n", name, value);
  }
  wire::BrokerConfig config() const { return wire::BrokerConfig(body); }
  std::string body;
};

std::vector<std::string> broker_advice(std::string_view what, const controller::Properties& settings,
                                       std::int32_t version, Findings& findings) {
  return advise_on_broker(what, Listed(settings).config(), version, findings);
}

void disk_advice(std::string_view what, const controller::Properties& settings,
                 const std::map<std::string, std::string>& runtime_info, Findings& findings) {
  advise_on_disk(what, Listed(settings).config(), runtime_info, findings);
}

TEST(FailoverAdvice, GivenABrokerThatIsNotInControllerModeThenNothingIsSaid) {
  Findings findings;
  EXPECT_THAT(broker_advice("b", {{"enableControllerMode", "false"}, {"controllerAddr", "c:1"}}, kV533, findings),
              IsEmpty());
  EXPECT_THAT(broker_advice("b", {}, kV533, findings), IsEmpty());
  EXPECT_TRUE(findings.list().empty());
}

TEST(FailoverAdvice, GivenTheDefaultsThenEachThatLosesMessagesIsWarnedOfWithWhatToSet) {
  Findings findings;
  const auto controllers = broker_advice(
      "broker a", {{"enableControllerMode", "true"}, {"minInSyncReplicas", "1"}, {"controllerAddr", "c:1;d:2;"}},
      kV531, findings);
  EXPECT_THAT(controllers, ElementsAre("c:1", "d:2"));
  ASSERT_EQ(findings.list().size(), 2u);
  EXPECT_THAT(told(findings), HasSubstr("set allAckInSyncStateSet=true"));
  EXPECT_THAT(told(findings), HasSubstr("minInSyncReplicas=1: messages are acknowledged that the master alone has"));
  EXPECT_FALSE(findings.failed()) << "it works, until a master fails";
}

TEST(FailoverAdvice, GivenSafeSettingsThenSo) {
  Findings findings;
  broker_advice("broker a",
                {{"enableControllerMode", "true"}, {"allAckInSyncStateSet", "true"}, {"minInSyncReplicas", "2"}},
                kV531, findings);
  ASSERT_EQ(findings.list().size(), 1u);
  EXPECT_THAT(told(findings), HasSubstr("\"state\":\"ok\""));
}

TEST(FailoverAdvice, SurvivalIsPromisedOnlyBefore532) {
  controller::Properties safe{
      {"enableControllerMode", "true"}, {"allAckInSyncStateSet", "true"}, {"minInSyncReplicas", "2"}};
  const auto advice = [&](std::int32_t version) {
    Findings findings;
    broker_advice("b", safe, version, findings);
    return told(findings);
  };
  EXPECT_THAT(advice(kV531), HasSubstr("messages survive"));
  EXPECT_THAT(advice(kV533), testing::AllOf(HasSubstr("drop other topics"), testing::Not(HasSubstr("survive"))));
  EXPECT_THAT(advice(kV534), testing::AllOf(HasSubstr("use RocketMQ 5.5.1"), testing::Not(HasSubstr("survive"))));
  EXPECT_THAT(advice(kV551), testing::Not(HasSubstr("RocketMQ 5.3")));
  for (const std::int32_t version : {0, kV540, kV551}) {
    EXPECT_THAT(advice(version), testing::Not(HasSubstr("messages survive")));
    EXPECT_THAT(advice(version), testing::AllOf(HasSubstr("5.4.0"), HasSubstr("set haHousekeepingInterval=3600000")));
  }
  safe["haHousekeepingInterval"] = "3600000";
  EXPECT_THAT(advice(kV551), HasSubstr("a silent slave stops the set under Apache"));
  EXPECT_THAT(advice(kV551), testing::AllOf(HasSubstr("\"warning\""), HasSubstr("the sends in flight")));
}

TEST(FailoverAdvice, EveryRecommendedSettingIsAdvisedUnlessItIsSet) {
  const controller::Properties recommended = controller::parse_properties(controller::recommended_broker_conf());
  const controller::Properties defaults{{"allAckInSyncStateSet", "false"},
                                        {"minInSyncReplicas", "1"},
                                        {"haSendHeartbeatInterval", "5000"},
                                        {"haHousekeepingInterval", "20000"},
                                        {"timerEnableRetryUntilSuccess", "false"}};
  Findings as_recommended;
  broker_advice("b", recommended, kV551, as_recommended);
  for (const auto& [name, value] : recommended) {
    if (name == "enableControllerMode") continue;
    controller::Properties settings = recommended;
    settings[name] = defaults.at(name);
    Findings findings;
    broker_advice("b", settings, kV551, findings);
    EXPECT_THAT(told(findings), HasSubstr(fmt::format("set {}={}", name, value)));
    EXPECT_THAT(told(as_recommended), testing::Not(HasSubstr("set " + name)));
  }
}

TEST(FailoverAdvice, OnlyAMastersFullDiskFails) {
  const struct {
    const char *role, *limit, *commit_log, *queues, *state;
  } cases[] = {{"SYNC_MASTER", "90", "0.95", "0.1", "failed"},  {"ASYNC_MASTER", "90", "0.1", "0.91", "failed"},
               {"SYNC_MASTER", "99", "0.91", "0.91", "failed"}, {"SYNC_MASTER", "50", "0.6", "0.6", "failed"},
               {"SLAVE", "90", "0.95", "0.95", "warning"},      {"SYNC_MASTER", "90", "0.9", "0.9", "warning"},
               {"SYNC_MASTER", "90", "0.5", "-1.0", "ok"}};
  for (const auto& one : cases) {
    Findings findings;
    disk_advice("b", {{"brokerRole", one.role}, {"diskSpaceWarningLevelRatio", one.limit}},
                {{"commitLogDiskRatio", one.commit_log}, {"consumeQueueDiskRatio", one.queues}}, findings);
    EXPECT_EQ(findings.list().at(0).at("state"), one.state) << told(findings);
  }
  Findings unknown;
  disk_advice("b", {{"diskSpaceWarningLevelRatio", "90"}}, {{"commitLogDiskRatio", "-1.0"}}, unknown);
  EXPECT_TRUE(unknown.list().empty());
}

TEST(FailoverAdvice, GivenAControllerThenUncleanElectionIsWarnedOf) {
  Findings findings;
  advise_on_controller("controller c:1", {{"enableElectUncleanMaster", "true"}}, findings);
  advise_on_controller("controller d:2", {{"enableElectUncleanMaster", "false"}}, findings);
  ASSERT_EQ(findings.list().size(), 2u);
  EXPECT_THAT(boost::json::serialize(findings.list()[0]), HasSubstr("set enableElectUncleanMaster=false"));
  EXPECT_THAT(boost::json::serialize(findings.list()[1]), HasSubstr("\"state\":\"ok\""));
}

}  // namespace
}  // namespace gantry::doctor
