#include "wire/broker_config.h"

#include <gtest/gtest.h>

namespace gantry::wire {
namespace {

TEST(BrokerConfig, FindsASettingOnlyByItsWholeName) {
  const BrokerConfig config("first=1\nmyName=other\nNameOfIt=other\nlist=Name=other\nName=own=value\r\nempty=\nlast=9");
  EXPECT_EQ(config.find("first"), "1");
  EXPECT_EQ(config.find("Name"), "own=value");
  EXPECT_EQ(config.find("empty"), "");
  EXPECT_EQ(config.find("last"), "9");
  EXPECT_EQ(config.find("other"), std::nullopt);
  EXPECT_EQ(config.value("other"), "");
}

TEST(BrokerConfig, AnUnlistedSettingIsNeitherTrueNorFalse) {
  const BrokerConfig none("");
  EXPECT_FALSE(none.is_apache() || none.has_replicas() || none.has_rocksdb_pop() || none.stores_users());
  EXPECT_FALSE(none.lacks_light_queues() || none.lacks_timer_wheel());
  EXPECT_TRUE(BrokerConfig("enableLmq=true\nenableMultiDispatch=false").lacks_light_queues());
  EXPECT_TRUE(BrokerConfig("enableLmq=false\nenableMultiDispatch=true").lacks_light_queues());
  EXPECT_TRUE(BrokerConfig("authenticationEnabled=TRUE").authenticates());
}

TEST(BrokerConfig, KnowsEachKindOfReplication) {
  for (const char* body : {"enableControllerMode=true", "enableDLegerCommitLog=true", "brokerRole=SYNC_MASTER"})
    EXPECT_TRUE(BrokerConfig(body).has_replicas()) << body;
  EXPECT_FALSE(BrokerConfig("enableControllerMode=false\nbrokerRole=ASYNC_MASTER").has_replicas());
}

}  // namespace
}  // namespace gantry::wire
