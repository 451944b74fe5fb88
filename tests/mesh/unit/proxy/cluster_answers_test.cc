#include "proxy/router/cluster_answers.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace gantry::proxy {
namespace {

View behind(const std::string& address) {
  return {[address](std::string_view) { return address; }, [](std::string_view, std::string_view) { return true; }};
}
Result<std::string> rewrite_route(std::string body, const std::string& address) {
  const ClusterAnswer answer{"default", std::move(body)};
  return merge_routes({&answer, 1}, behind(address), nullptr, nullptr);
}
Result<std::string> rewrite_cluster_info(std::string body, const std::string& address) {
  const ClusterAnswer answer{"default", std::move(body)};
  return merge_cluster_infos({&answer, 1}, behind(address));
}

TEST(ClusterAnswers, GivenARouteThenBrokersKeepTheirNamesAndQueuesAndHaveOurAddress) {
  const auto route = rewrite_route(
      R"({"brokerDatas":[{"brokerAddrs":{0:"10.0.0.1:10911",1:"10.0.0.2:10911"},"brokerName":"a","cluster":"c"},)"
      R"({"brokerAddrs":{2:"10.0.0.3:1",1:"10.0.0.4:1"},"brokerName":"b"}],"queueDatas":[{"brokerName":"a","perm":6}],)"
      R"("topicQueueMappingByBroker":{"a":{"x":1}}})",
      "proxy:8080");
  ASSERT_TRUE(route) << route.error().message;
  EXPECT_EQ(*route,
            R"({"brokerDatas":[{"brokerAddrs":{"0":"proxy:8080"},"brokerName":"a","cluster":"c"},)"
            R"({"brokerAddrs":{"1":"proxy:8080"},"brokerName":"b"}],"queueDatas":[{"brokerName":"a","perm":6}],)"
            R"("topicQueueMappingByBroker":{"a":{"x":1}}})")
      << "the second has no master, and producers see it";
}

TEST(ClusterAnswers, StrictOrderFollowsTheWeightsEvenWhileABrokerIsDown) {
  const ClusterAnswer without_b{"main",
                                R"({"brokerDatas":[{"brokerAddrs":{0:"x:1"},"brokerName":"a"}],)"
                                R"("queueDatas":[{"brokerName":"a","perm":6,"readQueueNums":4,"writeQueueNums":4}],)"
                                R"("filterServerTable":{"x:1":["x:2"]},"orderTopicConf":"b:4;a:4"})"};
  const std::tuple<std::uint32_t, std::uint32_t, std::string> cases[] = {
      {1, 1, "b:4;a:4"}, {0, 1, "b:4"}, {1, 0, "a:4"}, {1, 4, "b:4;a:1"}};
  for (const auto& [a, b, expected] : cases) {
    const routing::Route route{"r", {}, {{"main", a, {{"broker", "a"}}}, {"main", b, {{"broker", "b"}}}}};
    const std::string body = merge_routes({&without_b, 1}, behind("p:2"), &route, &route).value();
    EXPECT_TRUE(body.contains(fmt::format(R"("orderTopicConf":"{}")", expected))) << body;
    EXPECT_FALSE(body.contains("x:1")) << body;
  }
}

TEST(ClusterAnswers, GivenAClusterThenSo) {
  const auto info = rewrite_cluster_info(
      R"({"brokerAddrTable":{"a":{"brokerAddrs":{0:"x:1"},"brokerName":"a"}},"clusterAddrTable":{"c":["a"]}})", "p:2");
  ASSERT_TRUE(info);
  EXPECT_EQ(*info,
            R"({"brokerAddrTable":{"a":{"brokerAddrs":{"0":"p:2"},"brokerName":"a"}},"clusterAddrTable":{"c":["a"]}})");
}

TEST(ClusterAnswers, GivenSomethingElseThenItIsAnErrorAndNothingIsInvented) {
  for (const char* body : {"", "no json", "[]", "{}", R"({"brokerDatas":3})"})
    EXPECT_FALSE(rewrite_route(body, "p:1")) << body;
  for (const char* body : {"", "3", "{}", R"({"brokerAddrTable":[]})"}) EXPECT_FALSE(rewrite_cluster_info(body, "p:1"));
  EXPECT_TRUE(rewrite_route(R"({"brokerDatas":[3,{},{"brokerAddrs":7},{"brokerAddrs":{"x":"y"}}]})", "p:1"))
      << "what is odd in it stays";
}

std::string route_of(std::string_view broker, int queues, int perm = 6) {
  return fmt::format(R"({{"brokerDatas":[{{"brokerAddrs":{{"0":"x:1"}},"brokerName":"{0}","cluster":"c"}}],)"
                     R"("queueDatas":[{{"brokerName":"{0}","perm":{2},"readQueueNums":{1},"writeQueueNums":{1}}}]}})",
                     broker, queues, perm);
}

TEST(ClusterAnswers, GivenTwoClustersThenTheTopicIsInBoth) {
  const std::vector<ClusterAnswer> answers{{"blue", route_of("a", 4)}, {"green", route_of("b", 2)}};
  const auto route = merge_routes(answers, behind("p:1"), nullptr, nullptr);
  ASSERT_TRUE(route) << route.error().message;
  EXPECT_EQ(*route, R"({"brokerDatas":[{"brokerAddrs":{"0":"p:1"},"brokerName":"a","cluster":"c"},)"
                    R"({"brokerAddrs":{"0":"p:1"},"brokerName":"b","cluster":"c"}],)"
                    R"("queueDatas":[{"brokerName":"a","perm":6,"readQueueNums":4,"writeQueueNums":4},)"
                    R"({"brokerName":"b","perm":6,"readQueueNums":2,"writeQueueNums":2}]})");
}

TEST(ClusterAnswers, GivenAMoveThenTheOldClusterIsReadOnly) {
  const std::vector<ClusterAnswer> answers{{"blue", route_of("a", 4)}, {"green", route_of("b", 2)}};
  const routing::Route move{"move", {}, {{"blue", 0}, {"green", 1}}};
  const auto route = merge_routes(answers, behind("p:1"), &move, &move);
  ASSERT_TRUE(route) << route.error().message;
  EXPECT_NE(route->find(R"({"brokerName":"a","perm":4,"readQueueNums":4,"writeQueueNums":0})"), std::string::npos)
      << *route;
  EXPECT_NE(route->find(R"({"brokerName":"b","perm":6,"readQueueNums":2,"writeQueueNums":2})"), std::string::npos)
      << *route;
}

TEST(ClusterAnswers, GivenBrokersOfOneNameThenTheOneThatIsReachedIsTold) {
  const std::vector<ClusterAnswer> answers{{"blue", route_of("a", 4)}, {"green", route_of("a", 2)}};
  View view = behind("p:1");
  view.is_reached = [](std::string_view, std::string_view cluster) { return cluster == "blue"; };
  const auto route = merge_routes(answers, view, nullptr, nullptr);
  ASSERT_TRUE(route) << route.error().message;
  EXPECT_EQ(route->find(R"("readQueueNums":2)"), std::string::npos) << *route;
  EXPECT_NE(route->find(R"("readQueueNums":4)"), std::string::npos) << *route;
}

TEST(ClusterAnswers, LeavesOutEntriesWithoutABrokerName) {
  const std::vector<ClusterAnswer> answers{
      {"blue", route_of("a", 4)},
      {"green", R"({"brokerDatas":[{"brokerAddrs":{"0":"x:1"}},7],"queueDatas":[3,{"perm":4,"readQueueNums":4}]})"}};
  EXPECT_EQ(merge_routes(answers, behind("p:1"), nullptr, nullptr).value(),
            merge_routes({answers.data(), 1}, behind("p:1"), nullptr, nullptr).value());
}

TEST(ClusterAnswers, GivenListsOfTopicsThenEachNameComesOnce) {
  const std::vector<ClusterAnswer> answers{{"blue", R"({"brokerAddr":null,"topicList":["a","b"]})"},
                                           {"green", R"({"brokerAddr":null,"topicList":["b","c"]})"}};
  EXPECT_EQ(merge_lists(answers).value(), R"({"brokerAddr":null,"topicList":["a","b","c"]})");
}

TEST(ClusterAnswers, GivenABrokerWhoseNameIsAnotherClustersThenItIsNotAnnouncedAlthoughItAloneHasTheTopic) {
  const ClusterAnswer green{"green",
                            R"({"brokerDatas":[{"brokerAddrs":{"0":"x:1"},"brokerName":"a"}],)"
                            R"("queueDatas":[{"brokerName":"a","perm":6,"readQueueNums":4,"writeQueueNums":4}]})"};
  const View view{[](std::string_view) { return "p:1"; },
                  [](std::string_view, std::string_view cluster) { return cluster == "blue"; }};
  const auto route = merge_routes({&green, 1}, view, nullptr, nullptr);
  ASSERT_TRUE(route) << route.error().message;
  EXPECT_EQ(*route, R"({"brokerDatas":[],"queueDatas":[]})");
}

TEST(ClusterAnswers, GivenAssignmentsThenThoseOfBrokersThatTheClientMayNotReadAreLeftOut) {
  const auto queue = [](const char* broker) {
    return fmt::format(R"({{"messageQueue":{{"brokerName":"{}","queueId":0,"topic":"t"}},"mode":"POP"}})", broker);
  };
  const ClusterAnswer answers[] = {
      {"blue", fmt::format(R"({{"messageQueueAssignments":[{},{}]}})", queue("a"), queue("b"))},
      {"green", fmt::format(R"({{"messageQueueAssignments":[{}]}})", queue("a"))}};
  const auto all = merge_assignments(
      answers, [](std::string_view cluster, std::string_view broker) { return cluster == "green" || broker == "b"; });
  ASSERT_TRUE(all) << all.error().message;
  EXPECT_EQ(*all, fmt::format(R"({{"messageQueueAssignments":[{},{}]}})", queue("b"), queue("a")));
}

}  // namespace
}  // namespace gantry::proxy
