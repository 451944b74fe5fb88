#include "proxy/admin/page_json.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/json/parse.hpp>

#include "wire/codes.h"

namespace gantry::proxy {
namespace {

namespace json = boost::json;
namespace code = wire::request_code;
using testing::ElementsAre;
using testing::HasSubstr;

Traffic::Series series(std::int32_t code, std::string topic, std::string cluster, std::uint64_t succeeded,
                       std::uint64_t failed = 0, std::int64_t took_us = 240) {
  Traffic::Series one{.code = code,
                      .topic = std::move(topic),
                      .cluster = std::move(cluster),
                      .requests = succeeded + failed,
                      .succeeded = succeeded,
                      .failed = failed};
  for (std::uint64_t i = 0; i < succeeded + failed; ++i) one.latency.record(took_us);
  return one;
}

ProxyView view(std::vector<Traffic::Series> traffic) {
  ProxyView view{.traffic = std::move(traffic), .routes = std::make_shared<routing::RouteTable>()};
  view.clusters = {
      {"blue", "ns1:9876", true, {{"broker-a", "10.0.0.1:10911", 1, false, "10.0.0.1:10911"}, {"broker-b", ""}}}};
  return view;
}

std::vector<std::string> names(const json::object& list) {
  std::vector<std::string> names;
  for (const json::value& topic : list.at("topics").as_array()) names.emplace_back(topic.at("topic").as_string());
  return names;
}

class PageOfTheProxy : public testing::Test {
 protected:
  PageOfTheProxy() {
    recent_.add(0, view({series(code::kSendMessageV2, "orders", "blue", 100),
                         series(code::kPullMessage, "orders", "blue", 10)}));
  }
  void two_seconds_later() {
    recent_.add(2'000, view({series(code::kSendMessageV2, "orders", "blue", 300, 20),
                             series(code::kPullMessage, "orders", "blue", 14), series(code::kHeartBeat, "", "", 2),
                             series(code::kPopMessage, "Bills", "green", 500)}));
  }
  json::object topics(const http::Parameters& parameters = {}) {
    const auto query = parse_topic_query(parameters);
    return query ? topics_json(recent_.span(), *query) : json::object{{"error", query.error().message}};
  }

  RecentViews recent_;
};

TEST_F(PageOfTheProxy, GivenOneLookThenRatesAreUnknownAndNotZero) {
  const json::object proxy = proxy_json(recent_.span(), 7);
  EXPECT_TRUE(proxy.at("requests_rate").is_null());
  EXPECT_TRUE(proxy.at("rates_over_ms").is_null());
  const json::value row = topics().at("topics").at(0);
  EXPECT_TRUE(row.at("sends_rate").is_null());
  EXPECT_TRUE(row.at("failures_rate").is_null());
  EXPECT_TRUE(row.at("send_mean_us").is_null());
  EXPECT_EQ(row.at("requests"), 110);
}

TEST_F(PageOfTheProxy, GivenTwoLooksThenRatesAreWhatCameBetweenThem) {
  two_seconds_later();
  const json::object proxy = proxy_json(recent_.span(), 7);
  EXPECT_EQ(proxy.at("rates_over_ms"), 2'000);
  EXPECT_EQ(proxy.at("requests_rate"), (220 + 4 + 2 + 500) / 2.0);
  EXPECT_EQ(proxy.at("failures_rate"), 10.0);
  const json::value orders = topic_json(recent_.span(), "orders").value();
  EXPECT_EQ(orders.at("sends_rate"), 110.0);
  EXPECT_EQ(orders.at("reads_rate"), 2.0);
  EXPECT_EQ(orders.at("send_mean_us"), 240.0);
  EXPECT_EQ(orders.at("send_p99_within_us"), 300);
  EXPECT_EQ(orders.at("by_request").at(0).at("request"), "SEND_MESSAGE_V2");
  EXPECT_EQ(orders.at("by_request").at(1).at("rate"), 2.0);
}

TEST_F(PageOfTheProxy, GivenNoLookForAWhileThenOldCountsMakeNoRates) {
  recent_.add(60'000, view({series(code::kSendMessageV2, "orders", "blue", 100'000)}));
  EXPECT_TRUE(topics().at("topics").at(0).at("sends_rate").is_null());
}

TEST_F(PageOfTheProxy, GivenABrokerThatIsNewThenItsRatesAreNotThoseOfAnother) {
  ProxyView later = view({});
  later.endpoints = {{.address = "10.0.0.1:10911", .connections = 3, .requests = 40, .ejected = true}};
  recent_.add(1'000, std::move(later));
  const json::object proxy = proxy_json(recent_.span(), 7);
  const json::value& brokers = proxy.at("clusters").at(0).at("brokers");
  EXPECT_EQ(brokers.at(0).at("requests_rate"), 40.0);
  EXPECT_EQ(brokers.at(0).at("ejected"), true);
  EXPECT_TRUE(brokers.at(1).at("master").is_null());
}

TEST_F(PageOfTheProxy, GivenAQueryThenTopicsAreChosenAndOrdered) {
  two_seconds_later();
  EXPECT_THAT(names(topics()), ElementsAre("Bills", "orders", "(none)"));
  EXPECT_THAT(names(topics({{"sort", "name"}})), ElementsAre("(none)", "Bills", "orders"));
  EXPECT_THAT(names(topics({{"sort", "failures"}, {"limit", "1"}})), ElementsAre("orders"));
  EXPECT_THAT(names(topics({{"search", "BILL"}})), ElementsAre("Bills"));
  EXPECT_THAT(names(topics({{"search", "green"}})), ElementsAre("Bills"));
  const json::object failing = topics({{"state", "failing"}});
  EXPECT_THAT(names(failing), ElementsAre("orders"));
  EXPECT_EQ(failing.at("failing"), 1);
  EXPECT_EQ(failing.at("total"), 3);
  EXPECT_THAT(std::string(topics({{"sort", "size"}}).at("error").as_string()),
              HasSubstr("sort: expected one of rate, failures, name"));
  EXPECT_EQ(topic_json(recent_.span(), "unheard").error().code, Errc::not_found);
}

TEST_F(PageOfTheProxy, AThirdOfSendsThatFailIsAnOutageWithEachCodeAndItsClients) {
  ProxyView later = view({series(code::kSendMessageV2, "orders", "blue", 300, 100),
                          series(code::kPullMessage, "orders", "blue", 20, 5),
                          series(code::kSendMessageV2, "rare", "blue", 1'000, 1)});
  later.traffic[0].failures = {{2, 10}, {14, 90}};
  later.traffic[0].clients.add("10.1.0.7:5000");
  later.missing_topics = {{.name = "payments", .lookups = 4}};
  recent_.add(2'000, std::move(later));
  EXPECT_EQ(proxy_json(recent_.span(), 7).at("outages"), json::parse(R"([
      {"topic": "orders", "requests": "sends", "failed": 100, "completed": 300, "clients": ["10.1.0.7"],
       "by_code": [{"code": 14, "count": 90}, {"code": 2, "count": 10}]},
      {"topic": "payments", "requests": "lookups", "failed": 4, "completed": 4, "clients": [],
       "by_code": [{"code": 17, "count": 4}]}])"));
}

TEST_F(PageOfTheProxy, GivenRoutesThenTheirMatchesAreWords) {
  const auto routes = std::make_shared<routing::RouteTable>();
  routes->push_back({"canary",
                     {.topic = *routing::StringMatch::create(routing::StringMatch::Kind::prefix, "orders-"),
                      .codes = {routing::kSends},
                      .source = {{"address", *routing::StringMatch::create(routing::StringMatch::Kind::exact, "a")}}},
                     {{"green", 10, {{"zone", "b"}}}}});
  routes->push_back({"rest", {}, {{"blue"}}});
  ProxyView later = view({});
  later.routes = routes;
  recent_.add(1'000, std::move(later));
  const json::object proxy = proxy_json(recent_.span(), 7);
  EXPECT_EQ(proxy.at("routes").at(0).at("match"), "topic prefix orders-, who sends, from address a");
  EXPECT_EQ(proxy.at("routes").at(0).at("to").at(0).at("subset"), "zone b");
  EXPECT_EQ(proxy.at("routes").at(1).at("match"), "everything");
}

}  // namespace
}  // namespace gantry::proxy
