#include <gtest/gtest.h>

#include "broker_fixture.h"
#include "wire/lite.h"

namespace gantry::broker {
namespace {

struct LiteLimits : ::testing::Test, BrokerFixture {
  static Config small_limits() {
    Config limited;
    limited.lite_topics_max = 2;
    limited.lite_subscriptions_max = 3;  // The subscriber counts too.
    return limited;
  }
  LiteLimits() : BrokerFixture(small_limits()) {}

  std::int32_t send_to(const std::string& lite_topic) {
    return try_send("t", 0, "x", {{std::string(wire::property::kLiteTopic), lite_topic}}).code;
  }
  std::int32_t change(std::string action, std::vector<std::string> lite_topics) {
    wire::Command command = wire::make_request(wire::request_code::kLiteSubscriptionCtl);
    command.body = wire::encode_body(wire::LiteSubscriptionCtlRequestBody{{{.action = std::move(action),
                                                                            .client_id = "c",
                                                                            .group = "g",
                                                                            .lite_topics = std::move(lite_topics),
                                                                            .topic = "t"}}});
    return call(std::move(command)).code;
  }
};

TEST_F(LiteLimits, ExistingLiteTopicsStayWritableAtTheLimit) {
  EXPECT_EQ(send_to("a b"), code::kMessageIllegal);
  EXPECT_EQ(send_to("a"), code::kSuccess);
  EXPECT_EQ(send_to("b"), code::kSuccess);
  restart();
  EXPECT_EQ(send_to("c"), code::kLmqQuotaExceeded);
  EXPECT_EQ(send_to("a"), code::kSuccess);
  EXPECT_EQ(bodies("t", 0).size(), 3);
}

TEST_F(LiteLimits, ExistingSubscriptionsCanBeRepeatedAtTheLimit) {
  EXPECT_EQ(change("PARTIAL_ADD", {"a", "b"}), code::kSuccess);
  EXPECT_EQ(change("PARTIAL_ADD", {"c"}), code::kLiteSubscriptionQuotaExceeded);
  EXPECT_EQ(change("COMPLETE_ADD", {"a", "b"}), code::kSuccess);
  EXPECT_EQ(change("PARTIAL_REMOVE", {"a"}), code::kSuccess);
  EXPECT_EQ(change("PARTIAL_ADD", {"c"}), code::kSuccess);
  EXPECT_EQ(change("PARTIAL_ADD", {""}), code::kIllegalOperation);
}

}  // namespace
}  // namespace gantry::broker
