#include "init/discovery/matching.h"

#include <gtest/gtest.h>

#include <random>

#include "init/discovery/gateways.h"

namespace gantry::init {
namespace {

ObjectId deployment(const std::string& name) { return {"shop", name, "Deployment"}; }

// Its pods have the addresses PREFIX1, PREFIX2 and so on.
void add_deployment(Inventory& inventory, const std::string& name, int pods, const std::string& prefix) {
  inventory.has_services = true;
  inventory.workloads[deployment(name)] = {"apps/v1", pods, ""};
  for (int number = 1; number <= pods; ++number) {
    // Two ReplicaSets, as in a rollout.
    const ObjectId replica_set{"shop", fmt::format("{}-{}", name, number % 2), "ReplicaSet"};
    inventory.replica_set_owners[replica_set] = deployment(name);
    RunningPod& pod = inventory.pods.emplace_back();
    pod.owner = replica_set;
    pod.name = pod.host_name = fmt::format("{}-pod{}", name, number);
    pod.addresses = {normal_host(prefix + std::to_string(number))};
    pod.labels = {std::hash<std::string>()(name)};
    pod.is_ready = true;
  }
}

GroupMatch match_of(const Inventory& inventory, const std::vector<std::string>& hosts, const std::string& group = "pay",
                    const std::string& client_id = "rdkafka", bool is_kafka = true) {
  std::vector<Member> members;
  members.reserve(hosts.size());
  for (const std::string& host : hosts) members.push_back({{host, ""}, client_id});
  return match_groups(inventory, {{group, members}}, is_kafka).at(group);
}

TEST(MatchGroups, EveryMemberMustMatchAndEveryReadyPodMustHaveEquallyMany) {
  Inventory inventory;
  add_deployment(inventory, "billing", 2, "10.0.0.");
  add_deployment(inventory, "six", 1, "fd00::");
  const struct {
    std::vector<std::string> hosts;
    int members_per_pod;
  } cases[] = {{{"10.0.0.1", "10.0.0.2"}, 1},
               {{"10.0.0.1", "10.0.0.2", "10.0.0.2", "::ffff:10.0.0.1"}, 2},
               {{"fd00:0:0:0:0:0:0:1%2"}, 1},
               {{}, 0},
               {{"10.0.0.1"}, 0},
               {{"10.0.0.1", "10.0.0.2", "10.0.0.2"}, 0},
               {{"10.0.0.1", "10.0.0.2", "192.168.0.1"}, 0},
               {{"10.0.0.1", "10.0.0.2", "fd00::1"}, 0},
               {{"127.0.0.6", "127.0.0.6"}, 0},
               {{"0:0:0:0:0:0:0:6"}, 0},
               {{"billing-pod1", "billing-pod2"}, 0}};
  for (const auto& [hosts, members_per_pod] : cases) {
    const GroupMatch match = match_of(inventory, hosts);
    EXPECT_EQ(match.members_per_pod, members_per_pod) << testing::PrintToString(hosts);
    EXPECT_EQ(match.doubt.empty(), members_per_pod > 0) << match.doubt;
  }
}

TEST(MatchGroups, RocketmqClientsMayGiveAHostName) {
  Inventory inventory;
  add_deployment(inventory, "billing", 1, "10.0.0.");
  for (const char* host : {"billing-pod1", "billing-pod1.billing.shop.svc.cluster.local", "10.0.0.1"})
    EXPECT_EQ(match_of(inventory, {host}, "pay", "", false).members_per_pod, 1) << host;
  for (const char* host : {"billing-pod1.billing.other.svc.cluster.local", "billing-pod1.example.com", ""})
    EXPECT_EQ(match_of(inventory, {host}, "pay", "", false).members_per_pod, 0) << host;
}

TEST(MatchGroups, PodsThatStartOrStopInARolloutMayHaveAnyNumberOfMembers) {
  Inventory inventory;
  add_deployment(inventory, "billing", 4, "10.0.0.");
  inventory.pods[2].is_ready = inventory.pods[3].is_ready = false;
  EXPECT_EQ(match_of(inventory, {"10.0.0.1", "10.0.0.1", "10.0.0.2", "10.0.0.2", "10.0.0.3"}).members_per_pod, 2);
  EXPECT_FALSE(match_of(inventory, {"10.0.0.3"}).doubt.empty());
}

TEST(MatchGroups, AGroupThatEndsWithItsProcessGetsNoTrigger) {
  Inventory inventory;
  add_deployment(inventory, "billing", 1, "10.0.0.");
  for (const char* group : {"cache-billing-pod1", "bus.3f2b8c1e-9a4d-4e6f-8b7a-1c2d3e4f5a6b", "console-consumer-7"}) {
    const GroupMatch match = match_of(inventory, {"10.0.0.1"}, group);
    EXPECT_TRUE(match.is_per_pod && !match.doubt.empty()) << group;
  }
}

TEST(MatchGroups, AKafkaGatewayIsNeverTheMatch) {
  const struct {
    const char* image;
    int port;  // of a Service; 0: there is none
    const char* port_name;
    const char* group;
    const char* client_id;
    bool matches;
  } cases[] = {{"shop/edge:1", 0, "", "pay", "rdkafka", true},
               {"shop/edge:envoy", 8080, "", "pay", "rdkafka", true},
               {"localhost:5000/edge", 9400, "kafka-metrics", "pay", "rdkafka", true},
               {"shop/edge", 7000, "rpc", "shop.edge", "rdkafka", true},
               {"shop/edge", 7000, "rpc", "pay", "edge-7d9f-1", true},
               {"shop/edge", 7000, "rpc", "ledger", "rdkafka", false},
               {"shop/edge", 443, "https", "pay", "rdkafka", false},
               {"shop/edge", 9092, "", "edge", "rdkafka", false},
               {"shop/edge", 6969, "tcp-bootstrap", "edge", "rdkafka", false},
               {"shop/edge", 0, "", "pay", "consumer-pay-1", false},
               {"quay.io/kroxylicious/kroxylicious:0.9", 0, "", "pay", "rdkafka", false},
               {"localhost:5000/istio/proxyv2@sha256:ab", 80, "http2", "pay", "rdkafka", false}};
  for (const auto& [image, port, port_name, group, client_id, matches] : cases) {
    Inventory inventory;
    add_deployment(inventory, "edge", 1, "10.0.0.");
    inventory.pods[0].has_only_proxies = is_proxy_image(image);
    if (port > 0)
      inventory.services.emplace("shop", KubeService{"s", inventory.pods[0].labels, port_use(port, port_name)});
    const GroupMatch match = match_of(inventory, {"10.0.0.1", "10.0.0.1"}, group, client_id);
    EXPECT_EQ(match.doubt.empty(), matches) << image << " " << port << " " << group << ": " << match.doubt;
  }
}

TEST(MatchGroups, BehindNatAKafkaClientIdMustNameExactlyOnePod) {
  Inventory inventory;
  add_deployment(inventory, "billing", 2, "10.0.0.");
  add_deployment(inventory, "other", 12, "10.0.1.");
  const auto members_per_pod = [&](const char* first, const char* second, const char* host = "192.0.2.1") {
    const GroupMembers groups{{"pay", {{{host, ""}, first}, {{host, ""}, second}}}};
    return match_groups(inventory, groups, true).at("pay").members_per_pod;
  };
  EXPECT_EQ(members_per_pod("billing-pod1", "app.billing-pod2-0"), 1);
  EXPECT_EQ(members_per_pod("billing-pod1", "billing-pod2", "127.0.0.6"), 1);
  EXPECT_EQ(members_per_pod("billing-pod1", "billing-pod1"), 0);
  EXPECT_EQ(members_per_pod("billing-pod1", "billing-pod22"), 0);
  EXPECT_EQ(members_per_pod("billing-pod1", "rebilling-pod2"), 0);
  EXPECT_EQ(members_per_pod("billing-pod1", "billing-pod2-to-other-pod1"), 0);

  // Another cluster can have a StatefulSet of the same name.
  const ObjectId stateful{"shop", "billing", "StatefulSet"};
  inventory.workloads[stateful] = {"apps/v1", 2, ""};
  inventory.pods[0].owner = inventory.pods[1].owner = stateful;
  EXPECT_EQ(members_per_pod("billing-pod1", "billing-pod2"), 0);
  inventory.pods[0].node_address = inventory.pods[1].node_address = "192.0.2.1";
  EXPECT_EQ(members_per_pod("billing-pod1", "billing-pod2"), 1);
}

TEST(IsMonitoringPort, EveryWordOfTheNameMustBeAboutMonitoringOrTheProtocol) {
  for (const char* name :
       {"metrics", "http-metrics", "tcp-prometheus", "jmx", "management", "http-envoy-prom", "metrics2"})
    EXPECT_TRUE(is_monitoring_port(name)) << name;
  for (const char* name : {"", "http", "web", "grpc", "admin", "api-metrics", "user-management", "grpc-health"})
    EXPECT_FALSE(is_monitoring_port(name)) << name;
}

TEST(MatchGroups, OneMemberThatMovesAnywhereEndsTheMatch) {
  for (unsigned seed = 0; seed < 200; ++seed) {
    std::mt19937 random(seed);
    const auto draw = [&](int low, int high) { return std::uniform_int_distribution(low, high)(random); };
    const int pods = draw(2, 9);
    const int threads = draw(1, 5);
    Inventory inventory;
    add_deployment(inventory, "billing", pods, "10.0.0.");
    add_deployment(inventory, "other", draw(1, 9), "10.0.1.");
    std::vector<std::string> hosts;
    hosts.reserve(static_cast<std::size_t>(pods) * threads);
    for (int i = 0; i < pods * threads; ++i) hosts.push_back(fmt::format("10.0.0.{}", (i % pods) + 1));
    std::ranges::shuffle(hosts, random);
    const GroupMatch match = match_of(inventory, hosts);
    EXPECT_TRUE(match.members_per_pod == threads && match.workloads == std::set{deployment("billing")}) << seed;
    const std::string moved = fmt::format("10.0.{}.{}", draw(0, 2), draw(1, 9));
    if (std::exchange(hosts.front(), moved) == moved) continue;
    EXPECT_FALSE(match_of(inventory, hosts).doubt.empty()) << seed;
  }
}

}  // namespace
}  // namespace gantry::init
