#include "rocketmq/client_endpoint.h"

#include <gtest/gtest.h>

#include "backlog/group_profile.h"
#include "backlog/unlisted_members.h"

namespace gantry::lag {
namespace {

TEST(ClientEndpointTest, TakesTheInstanceFromTheHostAsTheJavaClientDoes) {
  for (const auto& [address, instance] :
       std::vector<std::pair<std::string, std::string>>{{"http://MQ_INST_1_a.example:8080", "MQ_INST_1_a"},
                                                        {"MQ_INST_12_ab_c.mq.example:80", "MQ_INST_12_ab_c"},
                                                        {"MQ_INST_1a.example:8080", ""},
                                                        {"MQ_INST_1_.example:8080", ""},
                                                        {"MQ_INST_1_a:8080", ""},
                                                        {"MQ_INST_1-x_a.example:8080", ""},
                                                        {"http://ns.example:9876", ""}})
    EXPECT_EQ(rocketmq::instance_of(address), instance) << address;
}

TEST(ClientEndpointTest, TellsGrpcMembersFromRemotingOnes) {
  struct Case {
    std::string type, id;
    bool reads_retries, is_grpc;
  };
  for (const Case& one : std::vector<Case>{{"CONSUME_PASSIVELY", "10.0.0.1@7#1", true, false},
                                           {"CONSUME_PASSIVELY", "pod@7@0@k3x", false, true},
                                           {"CONSUME_ACTIVELY", "pod@7@0@k3x", false, true},
                                           {"CONSUME_ACTIVELY", "10.0.0.1@7#1@STREAM", false, false},
                                           {"CONSUME_ACTIVELY", "10.0.0.1@7#1@unit@STREAM", false, false}}) {
    wire::ConsumerConnection group;
    group.consume_type = one.type;
    group.connection_set.push_back({{}, one.id});
    group.subscription_table["t"];
    if (one.reads_retries) group.subscription_table["%RETRY%g"];
    EXPECT_EQ(has_grpc_members(group), one.is_grpc) << one.type << " " << one.id;
  }
}

TEST(UnlistedMembersTest, NeedsTwoAdvancesWithoutAListedMember) {
  struct Step {
    int minute;
    bool is_listed;
    std::uint64_t progress;
    bool is_unlisted;
  };
  UnlistedMembers members;
  for (const Step& step : std::vector<Step>{{0, false, 10, false},
                                            {1, false, 20, false},  // An offset reset.
                                            {2, false, 5, false},
                                            {12, false, 6, false},
                                            {13, false, 7, true},
                                            {22, false, 7, true},
                                            {23, false, 7, false},
                                            {24, false, 8, false},
                                            {25, true, 9, false},
                                            {26, false, 10, false},
                                            {27, false, 11, false}}) {
    EXPECT_EQ(members.update("t", "g", step.is_listed, step.progress, step.minute * 60'000), step.is_unlisted)
        << step.minute;
  }
}

}  // namespace
}  // namespace gantry::lag
