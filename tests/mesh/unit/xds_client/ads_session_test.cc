#include "xds_client/ads_session.h"

#include <gmock/gmock.h>

#include "unit/xds_client/responses.h"

namespace gantry::xds_client {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class AdsSessionTest : public testing::Test {
 protected:
  // The pending requests as text: "route +added -removed name@version nonce NACK".
  Strings requests() {
    Strings all;
    for (const std::string& bytes : session.take_requests())
      all.push_back(session.protocol() == Protocol::delta ? delta_text(bytes) : sotw_text(bytes));
    return all;
  }
  void open(Protocol protocol, Type type, const Strings& names) {
    for (const std::string& name : names) session.subscribe(type, name);
    session.stream_opened(protocol);
    session.take_requests();
  }
  Update receive(Type type, const std::string& version, const Strings& resources) {
    const auto delta = delta_response(type, version, resources);
    if (session.protocol() == Protocol::delta) return session.receive(delta.SerializeAsString()).value();
    xds::pb::DiscoveryResponse response;
    response.set_type_url(delta.type_url());
    response.set_nonce(delta.nonce());
    response.set_version_info(version);
    for (const auto& resource : delta.resources()) *response.add_resources() = resource.resource();
    return session.receive(response.SerializeAsString()).value();
  }

  AdsSession session{{.id = "pod-1", .cluster = "shop"}};

 private:
  static std::string text_of(const auto& request, const std::string& names) {
    EXPECT_EQ(request.node().id(), "pod-1");
    return fmt::format("{}{}{}{}{}", xds::to_string(*xds::type_of(request.type_url())), names,
                       request.response_nonce().empty() ? "" : " ", request.response_nonce(),
                       request.has_error_detail() ? " NACK" : "");
  }
  static std::string delta_text(const std::string& bytes) {
    xds::pb::DeltaDiscoveryRequest request;
    EXPECT_TRUE(request.ParseFromString(bytes));
    std::string names;
    for (const auto& name : request.resource_names_subscribe()) names += " +" + name;
    for (const auto& name : request.resource_names_unsubscribe()) names += " -" + name;
    for (const auto& entry : request.initial_resource_versions()) names += " " + entry.key() + "@" + entry.value();
    return text_of(request, names);
  }
  static std::string sotw_text(const std::string& bytes) {
    xds::pb::DiscoveryRequest request;
    EXPECT_TRUE(request.ParseFromString(bytes));
    return text_of(request, fmt::format(" [{}]@{}", fmt::join(request.resource_names(), " "), request.version_info()));
  }
};

TEST_F(AdsSessionTest, ProbesGantrysControlPlaneWithTheBrokerList) {
  const std::string list(xds::kAllBrokersCluster);
  auto response = delta_response(Type::cluster, "1", {eds_cluster("c"), eds_cluster(list)});
  response.mutable_control_plane()->set_identifier(std::string(xds::kControlPlaneIdentifier));
  open(Protocol::delta, Type::cluster, {"c", list});
  ASSERT_FALSE(session.receive(response.SerializeAsString()).value().is_unchanged);
  session.take_requests();

  session.probe();
  EXPECT_THAT(requests(), ElementsAre("cluster +rocketmq-brokers"));
  response.mutable_resources()->DeleteSubrange(0, 1);
  EXPECT_TRUE(session.receive(response.SerializeAsString()).value().is_unchanged);

  session.stream_opened(Protocol::delta);
  EXPECT_THAT(requests(), ElementsAre("cluster +c +rocketmq-brokers c@1 rocketmq-brokers@"));
  session.request_everything();
  session.stream_opened(Protocol::delta);
  EXPECT_THAT(requests(), ElementsAre("cluster +c +rocketmq-brokers c@ rocketmq-brokers@"));
}

TEST_F(AdsSessionTest, AProbeInStateOfTheWorldRenewsOneSubscription) {
  open(Protocol::state_of_the_world, Type::endpoints, {"c", std::string(xds::kAllBrokersCluster)});
  session.probe();
  EXPECT_THAT(requests(), ElementsAre("endpoints [c]@", "endpoints [c rocketmq-brokers]@"));
}

TEST_F(AdsSessionTest, NeverSendsAWildcardSubscription) {
  for (const Protocol protocol : {Protocol::delta, Protocol::state_of_the_world}) {
    session.stream_opened(protocol);
    session.subscribe(Type::route, "a");
    session.unsubscribe(Type::route, "a");
    EXPECT_THAT(requests(), IsEmpty());
  }
}

TEST_F(AdsSessionTest, DeltaSendsOnlyChanges) {
  open(Protocol::delta, Type::route, {"a"});
  EXPECT_THAT(receive(Type::route, "1", {route_to("a", "c"), route_to("unwanted", "c")}).names, ElementsAre("a"));
  EXPECT_THAT(requests(), ElementsAre("route n1"));
  for (const char* name : {"a", "b", "c"}) session.subscribe(Type::route, name);
  EXPECT_THAT(requests(), ElementsAre("route +b +c"));
  session.unsubscribe(Type::route, "a");
  session.subscribe(Type::route, "a");
  EXPECT_THAT(requests(), ElementsAre("route -a", "route +a"));
}

TEST_F(AdsSessionTest, NackKeepsTheLastGoodVersionAndAppliesValidResources) {
  open(Protocol::delta, Type::route, {"a", "b"});
  receive(Type::route, "1", {route_to("a", "c")});
  EXPECT_THAT(receive(Type::route, "2", {route_to("a", ""), route_to("b", "c")}).nack, HasSubstr("route.cluster"));
  EXPECT_THAT(requests(), ElementsAre("route n2 NACK"));
  EXPECT_EQ(session.resources(Type::route).at("a").version, "1");
  EXPECT_EQ(session.resources(Type::route).at("b").version, "2");

  session.stream_closed();
  session.subscribe(Type::route, "new");
  EXPECT_THAT(requests(), IsEmpty());
  session.stream_opened(Protocol::delta);
  EXPECT_THAT(requests(), ElementsAre("route +a +b +new a@ b@2"));
}

TEST_F(AdsSessionTest, StateOfTheWorldRepeatsNamesAndTheAcceptedVersion) {
  open(Protocol::state_of_the_world, Type::route, {"a", "b"});
  receive(Type::route, "1", {route_to("a", "c")});
  EXPECT_THAT(requests(), ElementsAre("route [a b]@1 n1"));
  receive(Type::route, "2", {route_to("a", "")});
  EXPECT_THAT(requests(), ElementsAre("route [a b]@1 n2 NACK"));
  session.resubscribe_awaited();
  EXPECT_THAT(requests(), ElementsAre("route [a]@1 n2", "route [a b]@1 n2"));
  receive(Type::route, "3", {route_to("b", "c")});
  EXPECT_TRUE(session.resources(Type::route).at("a").has_value());
  session.stream_opened(Protocol::state_of_the_world);
  EXPECT_THAT(requests(), ElementsAre("route [a b]@"));
}

TEST_F(AdsSessionTest, StateOfTheWorldRemovesOnlyClustersThatItDelivered) {
  open(Protocol::state_of_the_world, Type::cluster, {"old", "new"});
  receive(Type::cluster, "1", {eds_cluster("old")});
  receive(Type::cluster, "2", {});
  EXPECT_TRUE(session.resources(Type::cluster).at("old").removed);
  EXPECT_TRUE(session.resources(Type::cluster).at("new").is_awaited());
}

TEST_F(AdsSessionTest, RejectsMalformedAndUnrequestedResponses) {
  open(Protocol::delta, Type::route, {"a"});
  EXPECT_FALSE(session.receive("\xff\xff"));
  EXPECT_FALSE(session.receive(delta_response(Type::cluster, "1", {}).SerializeAsString()));
  EXPECT_THAT(requests(), IsEmpty());
}

}  // namespace
}  // namespace gantry::xds_client
