#include "controller/metadata/log_comparison.h"

#include <gtest/gtest.h>

#include <deque>

#include "wire/codes.h"

namespace gantry::controller {
namespace {

// Two brokers with the topics a, b and c, whose last epoch begins at offset 500.
struct ComparedLogs {
  struct Message {
    std::string topic;
    std::string bytes;
  };

  wire::Command respond(const std::string& address, const wire::Command& request) {
    wire::Command response;
    response.code = wire::response_code::kSuccess;
    response.body = R"({"maxOffset":900,"epochList":[{"startOffset":500}],"topicConfigTable":{"a":{},"b":{},"c":{}}})";
    if (request.code != wire::request_code::kViewMessageById) return response;
    ++views;
    const Message& message = address == "master" ? on_master : on_slave;
    const std::string_view topic = request.fields.get("topic");
    if (topic.empty() ? requires_topic : topic != message.topic) response.code = wire::response_code::kNoPermission;
    response.body = message.bytes;
    return response;
  }

  std::optional<std::int64_t> compare() {
    std::deque<std::function<void()>> responses;
    const auto call = [&](const std::string& address, const wire::Command& request, std::int64_t,
                          const BrokerResponse& done) {
      responses.emplace_back([done, response = respond(address, request)] { done(response); });
    };
    std::optional<std::int64_t> found = -1;
    find_other_messages(call, "master", "slave", [&](std::optional<std::int64_t> offset) { found = offset; });
    for (; !responses.empty(); responses.pop_front()) responses.front()();
    return found;
  }

  Message on_master;
  Message on_slave;
  bool requires_topic = false;
  int views = 0;
};

TEST(LogComparison, FindsAnotherMessageWhetherOrNotTheBrokersRequireItsTopic) {
  const std::pair<ComparedLogs::Message, std::optional<std::int64_t>> slaves[] = {
      {{"b", "same"}, std::nullopt}, {{"b", "other"}, 500}, {{"c", "other"}, 500}};
  for (const bool requires_topic : {false, true}) {
    for (const auto& [on_slave, expected] : slaves) {
      ComparedLogs logs{{"b", "same"}, on_slave, requires_topic};
      EXPECT_EQ(logs.compare(), expected) << on_slave.topic << " " << on_slave.bytes << " " << requires_topic;
      EXPECT_TRUE(requires_topic || logs.views == 2);
    }
  }
}

TEST(LogComparison, AMessageThatIsDeniedUnderEveryTopicIsNoEvidence) {
  EXPECT_EQ((ComparedLogs{{"b", "same"}, {"deleted", "other"}, true}).compare(), std::nullopt);
  EXPECT_EQ((ComparedLogs{{"deleted", "same"}, {"b", "other"}, true}).compare(), std::nullopt);
}

}  // namespace
}  // namespace gantry::controller
