// The proxy between a client and two brokers, which a name server of the test's own tells of.
#include "proxy/proxy.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/json.hpp>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <set>

#include "http/client.h"
#include "proxy/discovery/broker_directory.h"
#include "proxy/downstream/draining.h"
#include "remoting/client.h"
#include "unit/drive.h"
#include "unit/loop_clock.h"
#include "unit/net/certificates.h"
#include "unit/remoting/support.h"
#include "wire/bodies/heartbeat.h"
#include "wire/codes.h"
#include "wire/signature.h"

namespace gantry::proxy {
namespace {

namespace asio = boost::asio;
namespace code = wire::request_code;
namespace rc = wire::response_code;
using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class FakeBroker {
 public:
  FakeBroker(asio::io_context& io, std::string name)
      : name_(std::move(name)), server_(io, {.limits = {.in_flight_bytes_max = 1024 * 1024}}) {
    server_.handle_others([this](remoting::Request request) {
      if (hangs || request.command.code == hangs_on) return unanswered.push_back(std::move(request));
      asked.push_back(request.command.code);
      queues.emplace_back(request.command.fields.get("e"));
      if (request.command.code == code::kHeartBeat) bodies.push_back(request.command.body);
      clients[request.from->id()] = request.from;
      auto answer = request.reply.response(answers, name_);
      answer.body = body;
      request.reply.send(std::move(answer));
    });
    server_.on_closed([this](const auto& peer, const auto&) { clients.erase(peer->id()); });
    EXPECT_TRUE(server_.start());
  }
  std::string address() const { return "127.0.0.1:" + std::to_string(server_.port()); }

  bool hangs = false;
  std::int32_t hangs_on = -1;  // this request alone
  std::int32_t answers = rc::kSuccess;
  std::string body = R"({"consumerIdList":[]})";
  std::vector<remoting::Request> unanswered;
  std::vector<std::int32_t> asked;
  std::vector<std::string> queues;  // of SEND_MESSAGE_V2
  std::vector<std::string> bodies;  // of heartbeats
  std::map<std::uint64_t, std::shared_ptr<remoting::Peer>> clients;

 private:
  std::string name_;
  remoting::Server server_;
};

class ProxyTest : public testing::Test {
 protected:
  void SetUp() override {
    names.handle(code::kGetBrokerClusterInfo, [this](remoting::Request request) {
      std::string brokers = R"("a":)" + data("a") + R"(,"b":)" + data("b");
      for (int i = 0; i < other_brokers; ++i)
        brokers += fmt::format(R"(,"{0}":{{"brokerAddrs":{{"0":"127.0.0.1:{1}"}},"brokerName":"{0}","cluster":"c"}})",
                               "other-" + std::to_string(i), i + 1);
      send(std::move(request),
           fmt::format(R"({{"brokerAddrTable":{{{}}},"clusterAddrTable":{{"c":["a","b"]}}}})", brokers));
    });
    names.handle(code::kGetRouteinfoByTopic, [this](remoting::Request request) {
      const std::string topic(request.command.fields.get("topic"));
      if (!topics.contains(topic)) return request.reply.send(rc::kTopicNotExist, "none");
      std::string brokers;
      for (const char broker : topics[topic]) brokers += (brokers.empty() ? "" : ",") + data(std::string(1, broker));
      send(std::move(request), fmt::format(R"({{"brokerDatas":[{}],"queueDatas":[]}})", brokers));
    });
    ASSERT_TRUE(names.start());
    Config config;
    config.mesh.clusters = {{"default", "127.0.0.1:" + std::to_string(names.port())}};
    config.listen.port = 0;
    config.limits.unsent_bytes_max = 1024 * 1024;
    config.members_known_after = kKnownAfter;
    auto started = Proxy::start(io, std::move(config));
    ASSERT_TRUE(started) << started.error().message;
    proxy = std::move(*started);
  }
  void TearDown() override {
    client.stop();
    proxy.reset();
  }

  std::string data(const std::string& name) {
    return fmt::format(R"({{"brokerAddrs":{{"0":"{}"}},"brokerName":"{}","cluster":"c"}})",
                       name == "a" ? a.address() : b.address(), name);
  }
  static void send(remoting::Request request, std::string body) {
    auto response = request.reply.response(rc::kSuccess);
    response.body = std::move(body);
    request.reply.send(std::move(response));
  }
  wire::Command call(std::int32_t request_code, std::vector<std::pair<std::string, std::string>> fields,
                     std::string body = {}) {
    auto request = wire::make_request(request_code);
    for (auto& [name, value] : fields) request.fields.add(name, value);
    request.body = std::move(body);
    std::optional<Result<wire::Command>> answer;
    client.call("127.0.0.1:" + std::to_string(proxy->port()), std::move(request), 5s,
                [&](Result<wire::Command>&& got) { answer = std::move(got); });
    EXPECT_TRUE(test::run_until(io, [&] { return answer.has_value(); }));
    EXPECT_TRUE(*answer) << answer->error().message;
    return answer && *answer ? std::move(**answer) : wire::Command{};
  }
  static std::string consumer(const std::string& group, const std::vector<std::string>& topics_of_it) {
    wire::HeartbeatData data{.client_id = "client"};
    wire::ConsumerData consumer;
    consumer.group_name = group;
    for (const std::string& topic : topics_of_it) consumer.subscription_data_set.emplace_back().topic = topic;
    data.consumer_data_set.push_back(consumer);
    return wire::encode_body(data);
  }

  static constexpr auto kKnownAfter = 300ms;
  asio::io_context io{1};
  FakeBroker a{io, "a"}, b{io, "b"};
  remoting::Server names{io, {}};
  std::map<std::string, std::string> topics{{"both", "ab"}, {"only-b", "b"}};
  int other_brokers = 0;  // that are away
  std::unique_ptr<Proxy> proxy;
  remoting::Client client{io, {}};
};

TEST_F(ProxyTest, GivenARequestThatNamesItsBrokerThenThatAnswers) {
  EXPECT_EQ(call(code::kSendMessageV2, {{"b", "both"}, {"n", "b"}}).remark, "b");
  EXPECT_EQ(call(code::kPullMessage, {{"topic", "both"}, {"bname", "a"}}).remark, "a");
  EXPECT_EQ(call(code::kPullMessage, {{"topic", "both"}, {"bname", "gone"}}).code, rc::kServiceNotAvailable);
}

TEST_F(ProxyTest, AnUnknownRequestWithAPollTimeOutlastsTheRequestTimeout) {
  Config config;
  config.mesh.clusters = {{"default", "127.0.0.1:" + std::to_string(names.port())}};
  config.listen.port = 0;
  config.request_timeout = 50ms;
  const auto impatient = Proxy::start(io, std::move(config)).value();
  a.hangs_on = 200099;
  auto poll = wire::make_request(a.hangs_on);
  poll.fields.add("bname", "a");
  poll.fields.add("pollTime", "20000");
  std::optional<std::int32_t> response;
  client.call("127.0.0.1:" + std::to_string(impatient->port()), poll, 30s,
              [&](Result<wire::Command>&& got) { response = got ? got->code : -1; });
  ASSERT_TRUE(test::run_until(io, [&] { return !a.unanswered.empty(); }));
  test::run_until(io, [] { return false; }, 400ms);
  a.unanswered.front().reply.send(rc::kPollingTimeout);
  EXPECT_TRUE(test::run_until(io, [&] { return response.has_value(); }));
  EXPECT_EQ(response, rc::kPollingTimeout);
  impatient->stop();
  test::run_until(io, [] { return false; }, 10ms);
}

TEST_F(ProxyTest, ARequesterIsRegisteredWithEveryBrokerBeforeItsFirstRequestMessage) {
  call(code::kSendMessageV2, {{"b", "both"}, {"n", "a"}});
  for (int i = 0; i < 2; ++i)
    call(code::kSendMessageV2, {{"a", "shop"}, {"b", "both"}, {"n", "a"}, {"i", "REPLY_TO_CLIENT\001me\002"}});
  EXPECT_THAT(a.asked, ElementsAre(code::kSendMessageV2, code::kHeartBeat, code::kSendMessageV2, code::kSendMessageV2));
  ASSERT_TRUE(test::run_until(io, [&] { return !b.bodies.empty(); }));
  EXPECT_THAT(b.bodies, ElementsAre(HasSubstr(R"("clientID":"me")")));
}

TEST_F(ProxyTest, EachProducerGroupIsRegisteredOnceBeforeItsFirstHalfMessage) {
  call(code::kSendMessageV2, {{"b", "both"}, {"n", "a"}});
  for (const char* group : {"shop", "shop", "bank"})
    call(code::kSendMessageV2, {{"a", group}, {"b", "both"}, {"n", "a"}, {"f", "4"}});
  constexpr auto kSend = code::kSendMessageV2;
  ASSERT_THAT(a.asked, ElementsAre(kSend, code::kHeartBeat, kSend, kSend, code::kHeartBeat, kSend));
  EXPECT_THAT(a.bodies.back(), testing::AllOf(HasSubstr("shop"), HasSubstr("bank")));
}

TEST_F(ProxyTest, ARouteIsDeletedOnlyAfterEveryBrokerHasDeletedTheTopic) {
  int deletions = 0;
  names.handle(code::kDeleteTopicInNamesrv, [&](remoting::Request request) {
    ++deletions;
    request.reply.send(rc::kSuccess);
  });
  const auto delete_route = [&] { return call(code::kDeleteTopicInNamesrv, {{"topic", "both"}}).code; };
  EXPECT_EQ(delete_route(), rc::kNoPermission);
  a.answers = rc::kTopicNotExist;
  b.answers = rc::kNoPermission;
  call(code::kDeleteTopicInBroker, {{"topic", "both"}, {"bname", "b"}});
  EXPECT_EQ(delete_route(), rc::kNoPermission) << "b has rejected the deletion";
  EXPECT_EQ(deletions, 0);

  b.answers = rc::kSuccess;
  call(code::kDeleteTopicInBroker, {{"topic", "both"}, {"bname", "b"}});
  b.answers = rc::kNoPermission;  // As with ACL, for the proxy's unsigned query.
  EXPECT_EQ(delete_route(), rc::kSuccess);
  EXPECT_EQ(deletions, 1);
}

// It would be the broker that the operator does not mean.
TEST_F(ProxyTest, GivenATopicOnOneBrokerWhenItIsMadeOnAnotherThenNobodyGuesses) {
  EXPECT_EQ(call(code::kUpdateAndCreateTopic, {{"topic", "only-b"}, {"writeQueueNums", "8"}}).code,
            rc::kVersionNotSupported);
  EXPECT_EQ(call(code::kDeleteTopicInBroker, {{"topic", "only-b"}}).code, rc::kVersionNotSupported);
}

TEST_F(ProxyTest, GivenARequestThatNamesNoneThenNobodyGuesses) {
  EXPECT_EQ(call(code::kPullMessage, {{"topic", "only-b"}}).remark, "b");
  EXPECT_EQ(call(code::kConsumerSendMsgBack, {{"originTopic", "only-b"}}).remark, "b");
  for (const auto& refused : {call(code::kPullMessage, {{"topic", "both"}}), call(code::kEndTransaction, {})}) {
    EXPECT_EQ(refused.code, rc::kVersionNotSupported);
    EXPECT_THAT(refused.remark, HasSubstr("--broker-port"));
  }
  EXPECT_THAT(a.asked, IsEmpty());
}

// All members must see the same list of members, wherever else they are known.
TEST_F(ProxyTest, GivenAGroupWhenItsMembersAreAskedForThenABrokerOfItsTopicAnswers) {
  EXPECT_EQ(call(code::kSendMessage, {{"topic", "both"}, {"bname", "a"}}).remark, "a");
  EXPECT_EQ(call(code::kHeartBeat, {}, consumer("g", {"only-b"})).code, rc::kSuccess);
  EXPECT_EQ(call(code::kGetConsumerListByGroup, {{"consumerGroup", "g"}}).remark, "b");
}

// As while a new version that subscribes one more topic replaces an older one, member by member.
TEST_F(ProxyTest, GivenTopicsWithoutACommonBrokerWhenMembersAreAskedForThenThoseOfEachAreNamed) {
  topics["only-a"] = "a";
  a.body = R"({"consumerIdList":["new"]})";
  b.body = R"({"consumerIdList":["new","old"]})";
  EXPECT_EQ(call(code::kHeartBeat, {}, consumer("g", {"only-a", "only-b"})).code, rc::kSuccess);
  EXPECT_EQ(call(code::kGetConsumerListByGroup, {{"consumerGroup", "g"}}).body, b.body);

  EXPECT_EQ(call(code::kHeartBeat, {}, consumer("g", {"both", "only-b"})).code, rc::kSuccess);
  EXPECT_EQ(call(code::kGetConsumerListByGroup, {{"consumerGroup", "g"}}).remark, "b")
      << "it knows those of both topics";
}

// As for two minutes after the machine of another proxy is gone, through which it was connected.
TEST_F(ProxyTest, GivenAMemberThatABrokerHasTwiceThenClientsHearOfItOnce) {
  b.body = R"({"consumerIdList":["2","1","2"]})";
  EXPECT_EQ(call(code::kHeartBeat, {}, consumer("g", {"only-b"})).code, rc::kSuccess);
  EXPECT_EQ(call(code::kGetConsumerListByGroup, {{"consumerGroup", "g"}}).body, R"({"consumerIdList":["1","2"]})");
}

// A client would open another connection to the proxy, beside the one that it has.
TEST_F(ProxyTest, GivenABrokerThatIsStoppingThenClientsAreNotToldToGoAway) {
  a.answers = rc::kGoAway;
  EXPECT_EQ(call(code::kSendMessageV2, {{"b", "both"}, {"n", "a"}}).code, rc::kServiceNotAvailable);
  EXPECT_EQ(call(code::kSendMessageV2, {{"b", "both"}, {"n", "b"}}).remark, "b");
}

// Its answer is a one-way request, which a broker before 5.1 gives no name to send it to.
TEST_F(ProxyTest, GivenACheckOfATransactionThenTheClientHearsWhoAsks) {
  std::string asks;
  client.handle(code::kCheckTransactionState,
                [&](remoting::Request request) { asks = request.command.fields.get("bname"); });
  EXPECT_EQ(call(code::kSendMessageV2, {{"b", "both"}, {"n", "b"}}).remark, "b");
  ASSERT_EQ(b.clients.size(), 1U);
  auto check = wire::make_request(code::kCheckTransactionState);
  b.clients.begin()->second->send_oneway(std::move(check));
  EXPECT_TRUE(test::run_until(io, [&] { return asks == "b"; }));
}

// It knows only those who have told it since: who hears that he is alone takes all queues.
TEST_F(ProxyTest, GivenABrokerThatWasRestartedWhenMembersAreAskedForThenAnotherAnswersUntilItKnowsAll) {
  const auto who_answers = [&] { return call(code::kGetConsumerListByGroup, {{"consumerGroup", "g"}}).remark; };
  EXPECT_EQ(call(code::kHeartBeat, {}, consumer("g", {"both"})).code, rc::kSuccess);
  test::run_until(io, [] { return false; }, kKnownAfter + 10ms);
  const std::string first = who_answers();
  FakeBroker& restarted = first == "a" ? a : b;
  for (const auto& [id, peer] : std::map(restarted.clients.begin(), restarted.clients.end())) peer->close();
  ASSERT_TRUE(test::run_until(io, [&] { return restarted.clients.empty(); }));
  EXPECT_EQ(call(code::kGetMaxOffset, {{"bname", first}}).remark, first) << "it is back";
  EXPECT_EQ(who_answers(), first == "a" ? "b" : "a");
  test::run_until(io, [] { return false; }, kKnownAfter + 10ms);
  EXPECT_EQ(who_answers(), first);
}

TEST_F(ProxyTest, GivenABrokerThatDoesNotSayItsMembersThenNobodyIsToldAPartOfThem) {
  a.hangs_on = code::kGetConsumerListByGroup;
  EXPECT_NE(call(code::kGetConsumerListByGroup, {{"consumerGroup", "g"}}).code, rc::kSuccess);
}

TEST_F(ProxyTest, GivenHeartbeatsThenEveryBrokerOfTheClientHearsEachOnceAndLaterOnesBeforeAllElse) {
  for (int i = 0; i < 3; ++i) EXPECT_EQ(call(code::kHeartBeat, {}, consumer("g", {"only-b"})).code, rc::kSuccess);
  EXPECT_THAT(b.asked, ElementsAre(code::kHeartBeat));
  EXPECT_EQ(call(code::kSendMessage, {{"topic", "both"}, {"bname", "a"}}).remark, "a");
  EXPECT_THAT(a.asked, ElementsAre(code::kHeartBeat, code::kSendMessage));
  EXPECT_EQ(call(code::kHeartBeat, {}, consumer("g2", {"only-b"})).code, rc::kSuccess);
  ASSERT_TRUE(test::run_until(io, [&] { return a.asked.size() == 3; }))
      << "it has a connection, which must not look idle";
  call(code::kUnregisterClient, {{"clientID", "client"}});
  EXPECT_EQ(a.asked.back(), code::kUnregisterClient);
  EXPECT_EQ(b.asked.back(), code::kUnregisterClient);
}

// Java's consumers have a producer, too, for what they send back.
TEST_F(ProxyTest, GivenAConsumerThenBrokersWithoutItsTopicsDoNotHearOfIt) {
  auto client_of_java = wire::decode_heartbeat(consumer("g", {"only-b"})).value();
  client_of_java.producer_data_set.emplace_back().group_name = "CLIENT_INNER_PRODUCER";
  EXPECT_EQ(call(code::kHeartBeat, {}, wire::encode_body(client_of_java)).code, rc::kSuccess);
  EXPECT_THAT(b.asked, ElementsAre(code::kHeartBeat));
  EXPECT_THAT(a.asked, IsEmpty()) << "it would make a topic for the group's retries, which all would read";
}

// A broker that does not know the successor of a producer that has died gives up the transactions that this has left open.
TEST_F(ProxyTest, GivenMoreBrokersThanEachProducerIsToldToWhenItAsksForATopicThenAllOfThatHearOfIt) {
  other_brokers = 40;
  wire::HeartbeatData producer{.client_id = "client"};
  producer.producer_data_set.emplace_back().group_name = "p";
  const std::string said = wire::encode_body(producer);
  call(code::kHeartBeat, {}, said);
  EXPECT_THAT(a.asked, IsEmpty());
  call(code::kGetRouteinfoByTopic, {{"topic", "both"}});
  call(code::kHeartBeat, {{"another", "one"}}, said);
  EXPECT_TRUE(test::run_until(io, [&] { return a.asked.size() == 1 && b.asked.size() == 1; }));

  a.clients.begin()->second->close();
  ASSERT_TRUE(test::run_until(io, [&] { return a.clients.empty(); }));
  call(code::kHeartBeat, {{"a", "third"}}, said);
  EXPECT_TRUE(test::run_until(io, [&] { return a.asked.size() == 2; }));
}

// A broker forgets the client's name when a connection of before ends, and knows it again when that comes on one where it was not.
TEST_F(ProxyTest, GivenAProducerThatWaitsForRepliesThenItsHeartbeatsTellItsNameAnew) {
  wire::HeartbeatData producer{.client_id = "client"};
  producer.producer_data_set.emplace_back().group_name = "p";
  const std::string said = wire::encode_body(producer);
  call(code::kHeartBeat, {}, said);
  call(code::kSendMessageV2, {{"b", "only-b"}, {"n", "b"}, {"i", fmt::format("A{}1{}", '\1', '\2')}});
  b.asked.clear();
  call(code::kHeartBeat, {{"a", "second"}}, said);
  EXPECT_THAT(b.asked, ElementsAre(code::kHeartBeat));
  call(code::kSendMessageV2, {{"b", "only-b"}, {"n", "b"}, {"i", fmt::format("REPLY_TO_CLIENT{}c{}", '\1', '\2')}});
  b.asked.clear();
  call(code::kHeartBeat, {{"a", "third"}}, said);
  EXPECT_THAT(b.asked, ElementsAre(code::kUnregisterClient, code::kHeartBeat));
}

TEST_F(ProxyTest, AHeartbeatUnregistersAWaitingRequesterOnlyAfterATimeout) {
  wire::HeartbeatData producer{.client_id = "c"};
  producer.producer_data_set.emplace_back().group_name = "p";
  call(code::kHeartBeat, {}, wire::encode_body(producer));
  const auto heartbeat_after_request = [&](const std::string& timeout_ms) {
    const auto properties = fmt::format("REPLY_TO_CLIENT\001c\2CORRELATION_ID\1{0}\2TTL\1{0}\2", timeout_ms);
    call(code::kSendMessageV2, {{"b", "only-b"}, {"n", "b"}, {"i", properties}});
    b.asked.clear();
    call(code::kHeartBeat, {{"distinct", timeout_ms}}, wire::encode_body(producer));
    return b.asked;
  };
  EXPECT_THAT(heartbeat_after_request("600000"), ElementsAre(code::kHeartBeat));
  EXPECT_THAT(heartbeat_after_request("0"), ElementsAre(code::kUnregisterClient, code::kHeartBeat));
}

// Java before 5 takes any refusal for "there is none", and begins the queue anew.
TEST_F(ProxyTest, GivenABrokerThatIsAwayWhenOldClientsAskForAnOffsetThenTheyAskAgain) {
  auto question = wire::make_request(code::kQueryConsumerOffset);
  question.fields.add("bname", "gone");
  question.language.code = 0;
  for (const std::int16_t version : {407, 480}) {
    question.version = version;
    std::optional<Result<wire::Command>> answer;
    client.call("127.0.0.1:" + std::to_string(proxy->port()), question, 5s,
                [&](Result<wire::Command>&& got) { answer = std::move(got); });
    ASSERT_TRUE(test::run_until(io, [&] { return answer.has_value(); }));
    ASSERT_TRUE(*answer);
    EXPECT_EQ((**answer).code, version == 407 ? rc::kSuccess : rc::kServiceNotAvailable);
    EXPECT_FALSE((**answer).fields.find("offset"));
  }
}

// Brokers judge expressions; lists of customers are long.
TEST_F(ProxyTest, GivenAFilterOfManyTagsThenBrokersHearOfIt) {
  auto client_of_many = wire::decode_heartbeat(consumer("g", {"only-b"})).value();
  auto& subscription = client_of_many.consumer_data_set.front().subscription_data_set.front();
  for (int i = 0; i < 3'000; ++i) {
    subscription.tags_set.push_back("customer-" + std::to_string(i));
    subscription.sub_string += (i > 0 ? "||" : "") + subscription.tags_set.back();
  }
  EXPECT_EQ(call(code::kHeartBeat, {}, wire::encode_body(client_of_many)).code, rc::kSuccess);
  EXPECT_THAT(b.asked, ElementsAre(code::kHeartBeat));
}

TEST_F(ProxyTest, GivenANameServerThatBrokersDoNotRegisterWithThenAnotherIsAsked) {
  remoting::Server knows_none(io, {});
  knows_none.handle(code::kGetBrokerClusterInfo, [](remoting::Request request) {
    send(std::move(request), R"({"brokerAddrTable":{},"clusterAddrTable":{}})");
  });
  knows_none.handle(code::kGetRouteinfoByTopic,
                    [](remoting::Request request) { request.reply.send(rc::kTopicNotExist, "none"); });
  ASSERT_TRUE(knows_none.start());
  proxy->stop();
  Config config;
  config.mesh.clusters = {{"default", fmt::format("127.0.0.1:{};127.0.0.1:{}", knows_none.port(), names.port())}};
  config.listen.port = 0;
  auto started = Proxy::start(io, std::move(config));
  ASSERT_TRUE(started) << started.error().message;
  proxy = std::move(*started);
  test::run_until(io, [] { return false; }, 300ms);
  EXPECT_EQ(call(code::kSendMessageV2, {{"b", "both"}, {"n", "a"}}).remark, "a");
}

TEST_F(ProxyTest, GivenAClientWhenOneOfItsGroupsLeavesThenLaterBrokersHearOfTheOthers) {
  auto client_of_two = wire::decode_heartbeat(consumer("g1", {"only-b"})).value();
  client_of_two.consumer_data_set.push_back(client_of_two.consumer_data_set.front());
  client_of_two.consumer_data_set.back().group_name = "g2";
  EXPECT_EQ(call(code::kHeartBeat, {}, wire::encode_body(client_of_two)).code, rc::kSuccess);
  call(code::kUnregisterClient, {{"clientID", "client"}, {"consumerGroup", "g1"}});
  EXPECT_EQ(call(code::kSendMessage, {{"topic", "both"}, {"bname", "a"}}).remark, "a");
  EXPECT_THAT(a.asked, ElementsAre(code::kHeartBeat, code::kSendMessage));
}

TEST_F(ProxyTest, GivenABrokersRequestThenTheRightClientAnswersAndItsEndIsTheirs) {
  remoting::Client other(io, {});
  other.handle_others([](remoting::Request request) { request.reply.send(rc::kSuccess, "other"); });
  client.handle_others([](remoting::Request request) { request.reply.send(rc::kSuccess, "client"); });
  call(code::kSendMessage, {{"topic", "only-b"}});
  ASSERT_EQ(b.clients.size(), 1u);
  const auto [id, ours] = *b.clients.begin();
  bool sent = false;
  auto request = wire::make_request(code::kSendMessage);
  request.fields.add("topic", "only-b");
  other.call("127.0.0.1:" + std::to_string(proxy->port()), std::move(request), 5s, [&](auto&&) { sent = true; });
  ASSERT_TRUE(test::run_until(io, [&] { return sent && b.clients.size() == 2; })) << "each has a connection of its own";
  std::string answered;
  ours->send_request(wire::make_request(code::kCheckTransactionState), 5s,
                     [&](Result<wire::Command>&& answer) { answered = answer ? answer->remark : "none"; });
  ASSERT_TRUE(test::run_until(io, [&] { return !answered.empty(); }));
  EXPECT_EQ(answered, "client");
  client.stop();
  EXPECT_TRUE(test::run_until(io, [&] { return b.clients.size() == 1; }));
  EXPECT_FALSE(b.clients.contains(id));
  other.stop();
}

TEST_F(ProxyTest, GivenOnewayMessagesWhenTheirClientLeavesAtOnceThenTheyArrive) {
  {
    remoting::Client other(io, {});
    auto peer = other.open("127.0.0.1:" + std::to_string(proxy->port()));
    ASSERT_TRUE(peer);
    for (int i = 0; i < 20; ++i) {
      auto request = wire::make_request(code::kSendMessage);
      request.fields.add("bname", "a");
      (*peer)->send_oneway(std::move(request));
    }
    (*peer)->leave();
    ASSERT_TRUE(test::run_until(io, [&] { return !(*peer)->is_open(); }));
  }
  EXPECT_TRUE(test::run_until(io, [&] { return a.asked.size() == 20; })) << a.asked.size();
}

// One connection has the answers of all brokers: without us each would wait until its own were taken.
TEST_F(ProxyTest, GivenAClientThatIsSlowerThanItsBrokersThenTheyWaitAndItGetsAll) {
  constexpr std::size_t kPulls = 300;
  a.body = b.body = std::string(64 * 1024, 'm');
  remoting::RawPeer slow(io, proxy->port());
  slow.pause_reading();
  for (std::size_t i = 0; i < kPulls; ++i) {
    auto pull = wire::make_request(code::kPullMessage);
    pull.opaque = static_cast<std::int32_t>(i);
    pull.fields.add("bname", i % 2 == 0 ? "a" : "b");
    slow.send(remoting::frame_of(pull));
  }
  ASSERT_TRUE(test::run_until(io, [&] { return a.asked.size() + b.asked.size() == kPulls; }));
  test::run_until(io, [] { return false; }, 50ms);
  EXPECT_FALSE(slow.closed());
  slow.resume_reading();
  std::size_t got = 0;
  EXPECT_TRUE(test::run_until(io, [&] { return (got += slow.take_frames().size()) == kPulls || slow.closed(); }));
  EXPECT_EQ(got, kPulls);
}

// As over a link that is slower than the client's own. Asynchronous sends are not tried again.
TEST_F(ProxyTest, GivenABrokerThatReadsSlowlyWhenManyLargeMessagesComeAtOnceThenItGetsAll) {
  constexpr int kMessages = 60;
  remoting::Client producer(io, {.unsent_bytes_max = 1024 * 1024 * 1024});
  a.hangs = true;
  int taken = 0, answered = 0;
  for (int i = 0; i < kMessages; ++i) {
    auto message = wire::make_request(code::kSendMessageV2);
    message.fields.add("b", "both");
    message.fields.add("n", "a");
    message.body = std::string(1024 * 1024, 'm');
    producer.call("127.0.0.1:" + std::to_string(proxy->port()), std::move(message), 5s,
                  [&](Result<wire::Command>&& answer) {
                    ++answered;
                    taken += answer && answer->remark == "a";
                  });
  }
  test::run_until(io, [&] { return answered > 0; }, 300ms);
  EXPECT_EQ(answered, 0) << "they wait";
  a.hangs = false;
  for (auto& waiting : a.unanswered) waiting.reply.send(rc::kSuccess, "a");
  EXPECT_TRUE(test::run_until(io, [&] { return answered == kMessages; }));
  EXPECT_EQ(taken, kMessages);
  producer.stop();
}

// A client that misses one answer for 3 s closes its connection, which is its only one, to all brokers.
TEST_F(ProxyTest, GivenABrokerThatHangsThenClientsHearItInTimeAndAtOnceUntilItAnswersAgain) {
  EXPECT_EQ(call(code::kPullMessage, {{"bname", "a"}}).remark, "a");
  EXPECT_EQ(call(code::kGetRouteinfoByTopic, {{"topic", "both"}}).code, rc::kSuccess);
  const auto send_to_a = [&] { return call(code::kSendMessage, {{"bname", "a"}, {"topic", "both"}}); };
  a.hangs = true;
  const test::LoopClock clock(io);
  EXPECT_EQ(send_to_a().code, rc::kSystemError) << "whether it was done is not known";
  const auto heard = clock.elapsed();
  EXPECT_LT(heard, 2'900ms);
  EXPECT_EQ(send_to_a().code, rc::kServiceNotAvailable) << "b would have it before what waits at a";
  EXPECT_LT(clock.elapsed() - heard, 500ms);
  EXPECT_EQ(call(code::kSendMessage, {{"bname", "b"}}).remark, "b");
  a.unanswered.clear();
  auto oneway = wire::make_request(code::kSendMessage);
  oneway.fields.add("bname", "a");
  client.oneway("127.0.0.1:" + std::to_string(proxy->port()), std::move(oneway));
  EXPECT_TRUE(test::run_until(io, [&] {
    return std::ranges::any_of(a.unanswered, [](const auto& one) { return one.command.is_oneway(); });
  })) << "it waits there until the broker goes on";
  a.hangs = false;
  EXPECT_TRUE(test::run_until(io, [&] { return call(code::kSendMessage, {{"bname", "a"}}).remark == "a"; }, 3s));
}

// Refused at once they would come again at once, and all of them would fail.
TEST_F(ProxyTest, GivenABrokerThatHangsWhenNoOtherHasTheTopicThenFurtherMessagesWaitForItAndAreStoredInTheirOrder) {
  a.hangs = true;
  EXPECT_EQ(call(code::kPullMessage, {{"bname", "a"}}).code, rc::kSystemError);  // then it is known to hang
  a.unanswered.clear();
  std::vector<std::string> stored;
  const auto send = [&](const char* queue) {
    auto message = wire::make_request(code::kSendMessageV2);
    for (const auto& [name, value] : {std::pair{"b", "only-a"}, {"n", "a"}, {"e", queue}})
      message.fields.add(name, value);
    message.fields.add("i", fmt::format("UNIQ_KEY\x01{}\x02", queue));
    client.call("127.0.0.1:" + std::to_string(proxy->port()), std::move(message), 5s,
                [&, queue](Result<wire::Command>&& answer) {
                  stored.emplace_back(answer && answer->remark == "a" ? queue : "refused");
                });
  };
  const auto from = std::chrono::steady_clock::now();
  const test::LoopClock clock(io);
  send("1");
  EXPECT_TRUE(test::run_until(io, [&] { return !stored.empty(); }));
  EXPECT_THAT(stored, ElementsAre("refused"));
  EXPECT_GT(std::chrono::steady_clock::now() - from, 2s);
  EXPECT_LT(clock.elapsed(), 2'900ms);
  EXPECT_THAT(a.unanswered,
              testing::Each(testing::Field(&remoting::Request::command,
                                           testing::Field(&wire::Command::code, testing::Ne(code::kSendMessageV2)))));

  send("1");
  EXPECT_TRUE(test::run_until(io, [&] { return stored.size() == 2; }, 500ms)) << "its producer has no time left";

  send("2");
  send("3");
  test::run_until(io, [] { return false; }, 300ms);
  EXPECT_EQ(stored.size(), 2U);
  a.hangs = false;
  EXPECT_TRUE(test::run_until(io, [&] { return stored.size() == 4; }));
  EXPECT_THAT(stored, ElementsAre("refused", "refused", "2", "3"));
  EXPECT_THAT(a.queues, testing::IsSupersetOf({"2", "3"}));
}

TEST_F(ProxyTest, GivenAllBrokersOfATopicHangThenMessagesWaitForThem) {
  EXPECT_EQ(call(code::kGetRouteinfoByTopic, {{"topic", "both"}}).code, rc::kSuccess);
  a.hangs = b.hangs = true;
  for (const char* broker : {"a", "b"})
    EXPECT_EQ(call(code::kPullMessage, {{"bname", broker}}).code, rc::kSystemError);  // then it is known to hang
  std::string stored;
  auto message = wire::make_request(code::kSendMessageV2);
  for (const auto& [name, value] : {std::pair{"b", "both"}, {"n", "a"}}) message.fields.add(name, value);
  client.call("127.0.0.1:" + std::to_string(proxy->port()), std::move(message), 5s,
              [&](Result<wire::Command>&& answer) { stored = answer ? answer->remark : answer.error().message; });
  test::run_until(io, [] { return false; }, 300ms);
  EXPECT_EQ(stored, "");
  a.hangs = b.hangs = false;
  EXPECT_TRUE(test::run_until(io, [&] { return !stored.empty(); }));
  EXPECT_EQ(stored, "a");
}

// As with a disk that hangs.
TEST_F(ProxyTest, GivenABrokerThatAnswersAllButMessagesThenProducersOfTopicsWithOthersHearItInTimeAndTheRestWait) {
  for (const char* topic : {"both", "only-b"})
    EXPECT_EQ(call(code::kGetRouteinfoByTopic, {{"topic", topic}}).code, rc::kSuccess);
  const auto send_to_b = [&](const char* topic) {
    return call(code::kSendMessage, {{"bname", "b"}, {"topic", topic}});
  };
  EXPECT_EQ(send_to_b("both").remark, "b");
  const std::size_t connections = b.clients.size();
  b.hangs_on = code::kSendMessage;
  const test::LoopClock clock(io);
  std::map<std::string, wire::Command> told;
  for (const char* topic : {"both", "only-b"}) {
    auto message = wire::make_request(code::kSendMessage);
    message.fields.add("bname", "b");
    message.fields.add("topic", topic);
    client.call("127.0.0.1:" + std::to_string(proxy->port()), std::move(message), 20s,
                [&, topic](Result<wire::Command>&& got) { told[topic] = got ? std::move(*got) : wire::Command{}; });
  }
  while (told.empty()) {
    EXPECT_EQ(call(code::kGetMaxOffset, {{"bname", "b"}}).code, rc::kSuccess);
    test::run_until(io, [&] { return !told.empty(); }, 100ms);
  }
  EXPECT_LT(clock.elapsed(), 2'950ms);
  EXPECT_EQ(told["both"].code, rc::kSystemError) << "whether it was done is not known";
  EXPECT_EQ(b.clients.size(), connections) << "what else the client does there goes on";
  EXPECT_EQ(send_to_b("both").code, rc::kServiceNotAvailable);
  b.hangs_on = -1;
  EXPECT_FALSE(told.contains("only-b")) << "there is nobody else to send it to";
  for (remoting::Request& message : b.unanswered) message.reply.send(rc::kSuccess, "b");
  EXPECT_TRUE(test::run_until(io, [&] { return told.contains("only-b"); }));
  EXPECT_EQ(told["only-b"].code, rc::kSuccess);
  EXPECT_TRUE(test::run_until(io, [&] { return send_to_b("both").remark == "b"; }, 3s));
}

TEST_F(ProxyTest, GivenHalfOfATransactionThatNamesNoBrokerThenItIsRefusedSinceItsEndWouldBeForNobody) {
  const auto send = [&](const char* flags) { return call(code::kSendMessageV2, {{"b", "only-b"}, {"f", flags}}); };
  EXPECT_EQ(send("0").remark, "b");
  EXPECT_THAT(send("4").remark, HasSubstr("--broker-port"));
}

// Its heartbeats name no topics then (useHeartbeatV2 of the Java client).
TEST_F(ProxyTest, GivenAMemberThatOnlySaysThatNothingHasChangedWhenItsBrokerWasRestartedThenThatHearsOfIt) {
  EXPECT_EQ(call(code::kHeartBeat, {}, consumer("g", {"only-b"})).code, rc::kSuccess);
  for (const auto& [id, peer] : std::map(b.clients.begin(), b.clients.end())) peer->close();
  ASSERT_TRUE(test::run_until(io, [&] { return b.clients.empty(); }));
  b.asked.clear();
  wire::HeartbeatData again{.client_id = "client"};
  again.without_sub = true;
  EXPECT_EQ(call(code::kHeartBeat, {}, wire::encode_body(again)).code, rc::kSuccess);
  EXPECT_TRUE(test::run_until(io, [&] { return !b.asked.empty(); }));
}

TEST_F(ProxyTest, GivenMessagesOfAClientThatNamesNoBrokerWhileTheirRouteIsAskedForThenTheyKeepTheirOrder) {
  const test::LoopClock clock(io);
  std::vector<remoting::Request> asked;
  names.handle(code::kGetRouteinfoByTopic, [&](remoting::Request request) { asked.push_back(std::move(request)); });
  remoting::RawPeer producer(io, proxy->port());
  std::vector<std::string> sent;
  const auto send_one = [&] {
    auto message = wire::make_request(code::kSendMessageV2);
    message.flag |= wire::Command::kOnewayFlag;
    message.fields.add("b", "only-b");
    message.fields.add("e", sent.emplace_back(std::to_string(sent.size())));
    producer.send(remoting::frame_of(message));
  };
  // the answer comes while some wait and others are on their way
  while (asked.empty()) {
    send_one();
    test::run_until(io, [] { return false; }, 1ms);
  }
  for (int i = 0; i < 50; ++i) send_one();
  for (remoting::Request& question : asked)
    send(std::move(question), fmt::format(R"({{"brokerDatas":[{}],"queueDatas":[]}})", data("b")));
  for (int i = 0; i < 50; ++i) {
    send_one();
    io.poll_one();
  }
  EXPECT_TRUE(test::run_until(io, [&] { return b.queues.size() == sent.size(); }));
  EXPECT_EQ(b.queues, sent);
  EXPECT_LT(clock.elapsed(), 5s);
}

TEST_F(ProxyTest, GivenThousandsOfRequestsForABrokerThatNobodyKnowsThenOthersDoNotWaitForThem) {
  constexpr std::size_t kMany = 20'000;
  remoting::RawPeer asks(io, proxy->port());
  std::string requests;
  for (std::size_t i = 0; i < kMany; ++i) {
    auto request = wire::make_request(code::kGetMaxOffset);
    request.opaque = static_cast<std::int32_t>(i);
    request.fields.add("bname", "nobody");
    requests += remoting::frame_of(request);
  }
  const auto from = std::clock();  // CPU time, which holds on a busy machine.
  asks.send(requests);
  std::size_t got = 0;
  ASSERT_TRUE(test::run_until(io, [&] { return (got += asks.take_frames().size()) == kMany; }, 30s));
  // each looked at all others: minutes with a sanitizer
  EXPECT_LT(std::clock() - from, 4 * CLOCKS_PER_SEC);
}

// As after a reconnect: what the first connection said of itself is not known to the second.
TEST_F(ProxyTest, GivenAGroupThatThisConnectionHasNotNamedThenAllBrokersAreAskedForItsMembers) {
  EXPECT_EQ(call(code::kGetConsumerListByGroup, {{"consumerGroup", "g"}}).code, rc::kSuccess);
  EXPECT_THAT(a.asked, ElementsAre(code::kGetConsumerListByGroup));
  EXPECT_THAT(b.asked, ElementsAre(code::kGetConsumerListByGroup));
}

// Name server and broker speak TLS alone, and so do we.
TEST(ProxyTls, GivenTlsOnBothSidesThenPlainConnectionsAreClosedAndRenewedCertificatesAreUsed) {
  asio::io_context io{1};
  net::TestAuthority authority("the authority"), stranger("another one");
  auto files = authority.issue("localhost");
  const auto server_tls = net::TlsContext::server(files).value();
  remoting::Server broker(io, {.tls = server_tls, .tls_required = true});
  broker.handle_others([](remoting::Request request) { request.reply.send(rc::kSuccess, "a"); });
  ASSERT_TRUE(broker.start());
  remoting::Server names(io, {.tls = server_tls, .tls_required = true});
  names.handle(code::kGetBrokerClusterInfo, [&](remoting::Request request) {
    auto response = request.reply.response(rc::kSuccess);
    response.body = fmt::format(
        R"({{"brokerAddrTable":{{"a":{{"brokerAddrs":{{"0":"localhost:{}"}},"brokerName":"a","cluster":"c"}}}},"clusterAddrTable":{{}}}})",
        broker.port());
    request.reply.send(std::move(response));
  });
  ASSERT_TRUE(names.start());

  Config config;
  config.mesh.clusters = {{"default", "localhost:" + std::to_string(names.port())}};
  config.listen = {"localhost", 0};
  config.tls = files;
  config.tls_required = true;
  config.upstream_tls = net::TlsFiles{.ca_file = authority.certificate_file()};
  auto proxy = Proxy::start(io, std::move(config));
  ASSERT_TRUE(proxy) << proxy.error().message;

  const auto ask = [&](std::shared_ptr<net::TlsContext> tls) {
    remoting::Client client(io, {.tls = std::move(tls)});
    auto request = wire::make_request(code::kPullMessage);
    request.fields.add("bname", "a");
    std::optional<Result<wire::Command>> answer;
    client.call("localhost:" + std::to_string((*proxy)->port()), std::move(request), 5s,
                [&](Result<wire::Command>&& got) { answer = std::move(got); });
    EXPECT_TRUE(test::run_until(io, [&] { return answer.has_value(); }));
    client.stop();
    return !*answer ? "no answer" : (*answer)->remark;
  };
  const auto trusting = [](const net::TestAuthority& whom) {
    return net::TlsContext::client({.ca_file = whom.certificate_file()}).value();
  };
  EXPECT_EQ(ask(trusting(authority)), "a");
  EXPECT_EQ(ask(nullptr), "no answer");
  EXPECT_EQ(ask(trusting(stranger)), "no answer");

  const auto next = stranger.issue("localhost");
  std::filesystem::copy_file(next.certificate_file, files.certificate_file,
                             std::filesystem::copy_options::overwrite_existing);
  std::filesystem::copy_file(next.key_file, files.key_file, std::filesystem::copy_options::overwrite_existing);
  EXPECT_TRUE(test::run_until(io, [&] { return ask(trusting(stranger)) == "a"; }));
  (*proxy)->stop();
  test::run_until(io, [] { return false; }, 10ms);
}

// Two clusters of a broker each, with a topic of 8 queues in both, and a file of routes.
class MeshTest : public testing::Test {
 protected:
  static wire::Command of_java_5_3_3(std::int32_t request_code,
                                     std::initializer_list<std::pair<std::string_view, std::string_view>> fields,
                                     std::string body = {}) {
    auto request = wire::make_request(request_code);
    request.language.code = 0;
    request.version = 480;
    for (const auto& [name, value] : fields) request.fields.add(name, value);
    request.body = std::move(body);
    return request;
  }
  struct Cluster {
    Cluster(asio::io_context& io, std::string name) : broker(io, name), names(io, {}) {
      names.handle(code::kGetBrokerClusterInfo, [this, name](remoting::Request request) {
        if (is_silent) return unanswered.push_back(std::move(request));
        if (forgets) return reply(std::move(request), R"({"brokerAddrTable":{},"clusterAddrTable":{}})");
        reply(
            std::move(request),
            fmt::format(R"({{"brokerAddrTable":{{"{0}":{1}}},"clusterAddrTable":{{"c":["{0}"]}}}})", name, data(name)));
      });
      names.handle(code::kGetRouteinfoByTopic, [this, name](remoting::Request request) {
        if (hangs) return unanswered.push_back(std::move(request));
        if (request.command.fields.get("topic") == missing) return request.reply.send(rc::kTopicNotExist);
        reply(std::move(request),
              fmt::format(R"({{"brokerDatas":[{1}],"queueDatas":[{{"brokerName":"{0}","perm":{2},"readQueueNums":8,)"
                          R"("writeQueueNums":8,"topicSysFlag":0}}],"orderTopicConf":"{3}"}})",
                          name, data(name), request.command.fields.get("topic") == closed ? 4 : 6, order));
      });
      EXPECT_TRUE(names.start());
    }
    std::string data(const std::string& name) const {
      return fmt::format(R"({{"brokerAddrs":{{"{}":"{}"}},"brokerName":"{}","cluster":"c","enableActingMaster":{}}})",
                         is_slave ? 1 : 0, broker.address(), name, is_slave);
    }
    static void reply(remoting::Request request, std::string body) {
      auto response = request.reply.response(rc::kSuccess);
      response.body = std::move(body);
      request.reply.send(std::move(response));
    }
    FakeBroker broker;
    bool hangs = false, forgets = false;  // the name server; its broker
    bool is_silent = false;               // the name server, about brokers
    std::string missing, closed;          // a topic that it has not; one that is not written
    std::string order;                    // of strictly ordered topics
    bool is_slave = false;                // the broker, which acts for its master
    std::vector<remoting::Request> unanswered;
    remoting::Server names;
  };

  void SetUp() override {
    std::filesystem::create_directories(file.parent_path());
    write("routes: [{name: canary, match: {topic: t}, to: [{cluster: blue, weight: 3}, {cluster: green, weight: 1}]}]");
    start();
  }
  void start() {
    Config config;
    config.mesh_file = file.string();
    config.listen.port = 0;
    config.admin = net::Endpoint{"127.0.0.1", 0};
    config.access_log = AccessLogConfig{.file = (file.parent_path() / "access.log").string()};
    config.client_rate_max = 80;
    config.away_after = away_after;
    config.keep_places = keep_places;
    config.consumers_know_after = consumers_know_after;
    auto started = Proxy::start(io, std::move(config));
    ASSERT_TRUE(started) << started.error().message;
    proxy = std::move(*started);
  }
  void TearDown() override {
    client.stop();
    proxy.reset();
  }
  void write(std::string_view routes) const {
    const std::string fresh = file.string() + ".new";
    std::ofstream(fresh) << fmt::format("clusters: {{blue: '127.0.0.1:{}', green: '127.0.0.1:{}'}}\n{}\n",
                                        blue.names.port(), green.names.port(), routes);
    std::filesystem::rename(fresh, file);
  }
  wire::Command call(std::int32_t request_code, const std::string& field, const std::string& value) {
    auto request = wire::make_request(request_code);
    request.fields.add(field, value);
    return call(std::move(request));
  }
  wire::Command call(wire::Command request) {
    std::optional<Result<wire::Command>> answer;
    client.call("127.0.0.1:" + std::to_string(proxy->port()), std::move(request), 5s,
                [&](Result<wire::Command>&& got) { answer = std::move(got); });
    EXPECT_TRUE(test::run_until(io, [&] { return answer.has_value(); }));
    EXPECT_TRUE(*answer) << answer->error().message;
    return answer && *answer ? std::move(**answer) : wire::Command{.code = -1};
  }
  // As a producer that chose this broker and queue; its answer's remark names who took it.
  wire::Command send(const std::string& broker, const std::string& queue, const std::string& sys_flag = "0") {
    return call(message(broker, queue, sys_flag));
  }
  static wire::Command message(const std::string& broker, const std::string& queue, const std::string& sys_flag = "0") {
    auto request = wire::make_request(code::kSendMessageV2);
    for (const auto& [name, value] : {std::pair<const char*, std::string>{"b", "t"},
                                      {"c", "TBW102"},
                                      {"d", "4"},
                                      {"n", broker},
                                      {"e", queue},
                                      {"f", sys_flag}})
      request.fields.add(name, value);
    return request;
  }
  void start_beside_others() {
    proxy->stop();
    keep_places = 10s;
    start();
  }
  static std::string producer_and_member() {
    wire::HeartbeatData client_of_both{.client_id = "client"};
    client_of_both.producer_data_set.emplace_back().group_name = "p";
    client_of_both.consumer_data_set.emplace_back().group_name = "g";
    client_of_both.consumer_data_set.back().subscription_data_set.emplace_back().topic = "t";
    return wire::encode_body(client_of_both);
  }
  // Until it is in use.
  void use(std::string_view routes, std::string_view name) {
    write(routes);
    ASSERT_TRUE(test::run_until(io, [&] { return get("/config_dump").body.find(name) != std::string::npos; }));
  }
  // Writable queues by broker, as clients are told.
  std::map<std::string, std::int64_t> writable(const std::string& topic) {
    const wire::Command answer = call(code::kGetRouteinfoByTopic, "topic", topic);
    std::map<std::string, std::int64_t> queues;
    if (answer.code != rc::kSuccess) return queues;
    const boost::json::value route = boost::json::parse(std::string_view(answer.body));
    for (const auto& one : route.at("queueDatas").as_array())
      queues[std::string(one.at("brokerName").as_string())] = one.at("writeQueueNums").to_number<std::int64_t>();
    return queues;
  }
  http::GetResult get(const std::string& path) {
    std::string url = proxy->admin_url();
    while (url.ends_with('/')) url.pop_back();
    auto answer = test::await(io, http::get(url + path));
    EXPECT_TRUE(answer) << answer.error().message;
    return answer ? *answer : http::GetResult{};
  }

  std::chrono::milliseconds away_after{10'000}, keep_places{0}, consumers_know_after{0};
  asio::io_context io{1};
  Cluster blue{io, "a"}, green{io, "b"};
  const std::filesystem::path file = std::filesystem::path(testing::TempDir()) /
                                     testing::UnitTest::GetInstance()->current_test_info()->name() / "mesh.yaml";
  std::unique_ptr<Proxy> proxy;
  remoting::Client client{io, {}};
};

using Queues = std::map<std::string, std::int64_t>;

TEST_F(MeshTest, GivenAWeightedRouteThenProducersSeeQueuesInThatRatioUntilTheFileSaysOtherwise) {
  EXPECT_EQ(writable("t"), (Queues{{"a", 6}, {"b", 2}}));
  EXPECT_EQ(writable("other"), (Queues{{"a", 8}, {"b", 8}}));
  write("routes: [{name: all-green, to: [{cluster: green}]}]");
  EXPECT_TRUE(test::run_until(io, [&] { return get("/config_dump").body.find("all-green") != std::string::npos; }));
  EXPECT_EQ(writable("t"), (Queues{{"b", 8}}));
}

// Consumers begin at the end of queues that are new to them: what was there before they knew them would be skipped.
TEST_F(MeshTest, GivenATopicThatMovesWhileItIsUsedThenProducersFollowWhenConsumersKnowWhere) {
  proxy->stop();
  write("routes: [{name: orders, to: [{cluster: blue}]}]");
  consumers_know_after = 2s;
  start();
  ASSERT_EQ(writable("t"), (Queues{{"a", 8}}));
  EXPECT_EQ(send("a", "0").remark, "a");

  use("routes: [{name: moved, to: [{cluster: green}]}]", "moved");
  EXPECT_EQ(writable("t"), (Queues{{"a", 8}, {"b", 0}})) << "both are read";
  EXPECT_EQ(send("a", "0").remark, "a");
  EXPECT_GT(boost::json::parse(get("/explain?topic=t").body).at("changesInSeconds").to_number<int>(), 0);

  const auto writable_later = [&] {
    test::run_until(io, [] { return false; }, 50ms);  // or the rate of a client is over its limit
    return writable("t");
  };
  EXPECT_TRUE(test::run_until(io, [&] { return writable_later() == Queues{{"a", 0}, {"b", 8}}; }));
  EXPECT_EQ(send("a", "0").remark, "b");
  EXPECT_TRUE(test::run_until(io, [&] { return writable_later() == Queues{{"b", 8}}; }));
}

TEST_F(MeshTest, GivenAFileThatCannotBeUsedThenTheLastOneStaysInUseAndOperatorsAreTold) {
  write("routes: [{name: r, to: [{cluster: grean}]}]");
  EXPECT_TRUE(test::run_until(io, [&] { return get("/config_dump").body.find("grean") != std::string::npos; }));
  EXPECT_EQ(writable("t"), (Queues{{"a", 6}, {"b", 2}}));
}

TEST_F(MeshTest, GivenAQuestionThenExplainSaysTheRouteTheSharesAndWhatDidNotMatch) {
  const auto canary = boost::json::parse(get("/explain?topic=t&code=SEND_MESSAGE_V2").body);
  EXPECT_EQ(canary.at("route"), "canary");
  EXPECT_EQ(canary.at("to").at(0).at("share"), 0.75);
  EXPECT_EQ(canary.at("to").at(1).at("brokers").at(0), "b");
  const auto none = boost::json::parse(get("/explain?topic=other").body);
  EXPECT_TRUE(none.at("route").is_null());
  EXPECT_EQ(none.at("skipped").at(0).at("because"), "topic");
  EXPECT_EQ(get("/explain").status, 400);
  EXPECT_EQ(get("/explain?topic=t&code=SEND").status, 400);
}

TEST_F(MeshTest, GivenTrafficThenOperatorsSeeIt) {
  ASSERT_FALSE(writable("t").empty());
  EXPECT_EQ(get("/ready").status, 200);
  EXPECT_THAT(get("/clusters").body, testing::AllOf(HasSubstr("blue"), HasSubstr("green")));
  EXPECT_THAT(get("/stats").body, HasSubstr("rocketmq.gantry.get_topic_route: 1\n"));
  EXPECT_THAT(get("/stats/prometheus").body, HasSubstr(R"(request="GET_ROUTEINFO_BY_TOPIC",topic=""} 1)"));
  EXPECT_EQ(get("/nowhere").status, 404);
}

TEST_F(MeshTest, GivenAnOldClientsQuestionForAnOffsetThenItsTimeIsCountedFromWhenItCame) {
  auto question = wire::make_request(code::kQueryConsumerOffset);
  question.fields.add("bname", "a");
  question.language.code = 0;
  question.version = 407;  // Java 4.9.7
  EXPECT_EQ(call(std::move(question)).code, rc::kSuccess);
  const std::string stats = get("/stats/prometheus").body;
  const std::size_t line = stats.find(R"(request="QUERY_CONSUMER_OFFSET")", stats.find("request_seconds_sum{"));
  ASSERT_NE(line, std::string::npos) << stats;
  EXPECT_LT(std::stod(stats.substr(stats.find("} ", line) + 2)), 5.0);
}

// A client closes its only connection when an answer takes 3 s.
TEST_F(MeshTest, GivenNameServersThatHangThenClientsAreToldInTimeWhatWasKnown) {
  EXPECT_EQ(writable("t"), (Queues{{"a", 6}, {"b", 2}}));
  green.hangs = true;
  const test::LoopClock clock(io);
  EXPECT_EQ(writable("t"), (Queues{{"a", 6}, {"b", 2}}));
  EXPECT_NE(call(code::kGetRouteinfoByTopic, "topic", "new").code, rc::kSuccess) << "what green has is not known";
  EXPECT_LT(clock.elapsed(), 2 * 1'900ms);
}

TEST_F(MeshTest, GivenAClusterThatIsAwayWhenAProxyStartsThenClientsAreToldWhatTheOthersHave) {
  proxy->stop();
  away_after = 100ms;
  green.hangs = green.is_silent = true;
  start();
  const auto told = [&] {
    test::run_until(io, [] { return false; }, 50ms);  // or the rate of a client is over its limit
    return writable("new");
  };
  EXPECT_TRUE(test::run_until(io, [&] { return told() == Queues{{"a", 8}}; }, 8s));
  EXPECT_THAT(get("/ready").body, HasSubstr("no name server of cluster green"));
  blue.hangs = blue.is_silent = true;
  EXPECT_TRUE(test::run_until(io, [&] { return get("/ready").body.find("of cluster blue") != std::string::npos; }));
  EXPECT_EQ(call(code::kGetRouteinfoByTopic, "topic", "newer").code, rc::kServiceNotAvailable)
      << "nobody has said that there is none";
}

TEST_F(MeshTest, GivenAProxyThatIsItsOwnNameServerThenItSaysSoAndDoesNotAskWithoutEnd) {
  std::ofstream(file) << fmt::format("clusters: {{itself: '127.0.0.1:{}'}}\n", proxy->port());
  ASSERT_TRUE(test::run_until(io, [&] { return get("/config_dump").body.find("itself") != std::string::npos; }));
  const auto answer = call(code::kGetRouteinfoByTopic, "topic", "t");
  EXPECT_NE(answer.code, rc::kSuccess);
  EXPECT_THAT(answer.remark, HasSubstr("this proxy itself"));
  EXPECT_THAT(get("/stats").body, HasSubstr("rocketmq.gantry.get_topic_route: 1\n"));
}

TEST(Proxy, GivenItsOwnAddressForANameServerThenItDoesNotStart) {
  asio::io_context io{1};
  Config config;
  config.listen = {"0.0.0.0", 8080};
  config.mesh.clusters = {{"default", "localhost:8080"}};
  const auto started = Proxy::start(io, std::move(config));
  ASSERT_FALSE(started);
  EXPECT_THAT(started.error().message, HasSubstr("own address"));
}

TEST_F(MeshTest, GivenTwoBrokersOfOneNameWhenTheFirstIsRestartedThenTheOtherClustersGetsNothingOfIts) {
  Cluster twin(io, "a");
  twin.forgets = true;  // Otherwise the file would be refused.
  std::ofstream(file) << fmt::format("clusters: {{blue: '127.0.0.1:{}', twin: '127.0.0.1:{}'}}\n", blue.names.port(),
                                     twin.names.port());
  ASSERT_TRUE(test::run_until(io, [&] { return get("/config_dump").body.find("twin") != std::string::npos; }));
  ASSERT_TRUE(test::run_until(io, [&] { return get("/ready").body.starts_with("LIVE\n"); }));
  twin.forgets = false;
  ASSERT_TRUE(test::run_until(io, [&] { return get("/clusters").body.contains("hidden"); }, 8s));
  EXPECT_EQ(call(code::kPullMessage, "bname", "a").code, rc::kSuccess);
  EXPECT_EQ(blue.broker.asked.size(), 1u);
  blue.forgets = blue.broker.hangs = true;
  const auto pulled = [&] {
    test::run_until(io, [] { return false; }, 50ms);  // or the rate of a client is over its limit
    return call(code::kPullMessage, "bname", "a").code;
  };
  EXPECT_TRUE(test::run_until(io, [&] { return pulled() == rc::kServiceNotAvailable; }, 8s));
  EXPECT_THAT(twin.broker.asked, IsEmpty());
  blue.forgets = blue.broker.hangs = false;
  EXPECT_TRUE(test::run_until(io, [&] { return pulled() == rc::kSuccess; }));
  EXPECT_THAT(twin.broker.asked, IsEmpty());
}

// Some do that only 10 s after they answer.
TEST_F(MeshTest, GivenABrokerThatWasRestartedThenItIsInUseBeforeItRegisters) {
  EXPECT_EQ(send("a", "1").remark, "a");
  blue.forgets = blue.broker.hangs = true;
  const auto pulled = [&] {
    test::run_until(io, [] { return false; }, 50ms);  // or the rate of a client is over its limit
    return call(code::kPullMessage, "bname", "a");
  };
  ASSERT_TRUE(test::run_until(io, [&] { return pulled().remark.find("name servers") != std::string::npos; }, 10s));
  blue.broker.hangs = false;
  EXPECT_TRUE(test::run_until(io, [&] { return pulled().remark == "a"; }, 7s));
}

// They know no brokers until these register again, every 30 s.
TEST_F(MeshTest, GivenNameServersThatWereRestartedThenBrokersThatAnswerStayInUse) {
  EXPECT_EQ(call(code::kPullMessage, "bname", "a").code, rc::kSuccess);
  blue.forgets = true;
  EXPECT_EQ(call(code::kPullMessage, "bname", "nobody").code, rc::kServiceNotAvailable) << "asked anew";
  test::run_until(io, [] { return false; }, BrokerDirectory::kNotBefore + 50ms);
  EXPECT_EQ(call(code::kPullMessage, "bname", "nobody").code, rc::kServiceNotAvailable);
  EXPECT_EQ(call(code::kPullMessage, "bname", "a").code, rc::kSuccess);
  EXPECT_EQ(send("a", "1").remark, "a");
}

TEST_F(MeshTest, GivenNameServersThatWereRestartedThenTopicsAreAsTheyWere) {
  const auto before = writable("t");
  EXPECT_EQ(before, (Queues{{"a", 6}, {"b", 2}}));
  blue.forgets = true;
  blue.missing = "t";
  test::run_until(io, [] { return false; }, BrokerDirectory::kNotBefore + 50ms);
  EXPECT_EQ(writable("t"), before);
  blue.forgets = false;
  test::run_until(io, [] { return false; }, BrokerDirectory::kNotBefore + 50ms);
  EXPECT_EQ(writable("t"), (Queues{{"b", 8}})) << "the brokers are there, and it was deleted";
}

TEST_F(MeshTest, GivenNewNameServersOfAClusterThenItsBrokersStayInUseUntilTheseNameThem) {
  EXPECT_EQ(send("a", "1").remark, "a");
  remoting::Server silent(io, {});
  std::vector<remoting::Request> unanswered;
  silent.handle_others([&](remoting::Request request) { unanswered.push_back(std::move(request)); });
  ASSERT_TRUE(silent.start());
  std::ofstream(file) << fmt::format("clusters: {{blue: '127.0.0.1:{}'}}\n", silent.port());
  ASSERT_TRUE(test::run_until(io, [&] { return get("/config_dump").body.find("green") == std::string::npos; }));
  EXPECT_EQ(send("a", "1").remark, "a");
}

TEST_F(MeshTest, GivenAClusterThatIsNoneAnyMoreThenClientsAreNoMembersThere) {
  auto beat = [&, number = 0]() mutable {
    wire::HeartbeatData client{.client_id = std::to_string(++number)};  // or it says the same again
    client.producer_data_set.push_back({"producers"});
    auto request = wire::make_request(code::kHeartBeat);
    request.body = wire::encode_body(client);
    return call(std::move(request)).code;
  };
  ASSERT_TRUE(test::run_until(io, [&] { return beat() == rc::kSuccess && green.broker.clients.size() == 1; }));
  std::ofstream(file) << fmt::format("clusters: {{blue: '127.0.0.1:{}'}}\n", blue.names.port());
  ASSERT_TRUE(test::run_until(io, [&] { return get("/config_dump").body.find("green") == std::string::npos; }));
  EXPECT_EQ(beat(), rc::kSuccess);
  EXPECT_TRUE(test::run_until(io, [&] { return green.broker.clients.empty(); }));
  EXPECT_EQ(blue.broker.clients.size(), 1u);
}

TEST_F(MeshTest, GivenARouteThatChoosesQueuesThenTheProducersChoiceDoesNotCount) {
  use("routes: [{name: turns, balance: round_robin, to: [{cluster: green}, {cluster: blue, weight: 0}]}]", "turns");
  for (int i = 0; i < 8; ++i) EXPECT_EQ(send("a", "3").remark, "b");
  EXPECT_THAT(green.broker.queues, testing::UnorderedElementsAre("0", "1", "2", "3", "4", "5", "6", "7"));
  EXPECT_EQ(send("a", "3", "4").remark, "a") << "half of a transaction stays where its end will be told";
}

TEST_F(MeshTest, GivenAProducerOfTwoTopicsInTurnsThenEachHasAllItsQueues) {
  use("routes: [{name: turns, balance: round_robin, to: [{cluster: green}]}]", "turns");
  std::set<std::string> queues;
  for (int i = 0; i < 8; ++i) {
    EXPECT_EQ(send("b", "0").remark, "b");
    queues.insert(green.broker.queues.back());
    auto other = message("b", "0");
    other.fields.set("b", "u");
    EXPECT_EQ(call(std::move(other)).remark, "b");
  }
  EXPECT_EQ(queues.size(), 8u);
}

TEST_F(MeshTest, GivenNamesOfRoutesAndTopicsThatRunTogetherThenEachMessageGoesItsOwnWay) {
  write(
      "routes: [{name: t/a, match: {topic: x}, balance: random, to: [{cluster: blue}]}, "
      "{name: t, match: {topic: a/x}, balance: random, to: [{cluster: green}]}]");
  ASSERT_TRUE(test::run_until(io, [&] { return get("/config_dump").body.find("t/a") != std::string::npos; }));
  for (const auto& [topic, broker] : {std::pair<const char*, const char*>{"x", "a"}, {"a/x", "b"}}) {
    auto request = wire::make_request(code::kSendMessageV2);
    request.fields.add("b", topic);
    EXPECT_EQ(call(std::move(request)).remark, broker);
  }
}

TEST_F(MeshTest, GivenABrokerThatDidNotTakeAMessageThenAnotherIsTriedUnlessItMayHave) {
  write("routes: [{name: again, retries: 1, to: [{cluster: blue}, {cluster: green}]}]");
  ASSERT_TRUE(test::run_until(io, [&] { return get("/config_dump").body.find("again") != std::string::npos; }));
  EXPECT_EQ(send("a", "3").remark, "a");
  blue.broker.answers = rc::kSystemBusy;
  EXPECT_EQ(send("a", "3").remark, "b");
  EXPECT_EQ(send("a", "3", "4").remark, "a");
  green.broker.answers = rc::kSystemBusy;
  EXPECT_EQ(send("a", "3").code, rc::kSystemBusy);
  green.broker.answers = rc::kSuccess;
  blue.broker.hangs = true;
  const std::size_t before = green.broker.asked.size();
  EXPECT_EQ(send("a", "3").code, rc::kSystemError) << "it may be stored, and would be there twice";
  EXPECT_EQ(green.broker.asked.size(), before);
  EXPECT_EQ(send("a", "3").remark, "b") << "a gives no answers, and is not asked";
  const auto explained = boost::json::parse(get("/explain?topic=t&code=SEND_MESSAGE_V2").body);
  EXPECT_EQ(explained.at("to").at(0).at("silent"), boost::json::array{"a"});
  EXPECT_EQ(explained.at("to").at(1).at("silent"), boost::json::array{});
}

TEST_F(MeshTest, GivenARequestUnderWayWhenWeDrainThenItIsAnsweredAndThenItsClientGoes) {
  EXPECT_EQ(call(code::kPullMessage, "bname", "a").code, rc::kSuccess);
  blue.broker.hangs = true;
  std::int32_t answered = -1;
  auto request = wire::make_request(code::kSendMessage);
  request.fields.add("bname", "a");
  client.call("127.0.0.1:" + std::to_string(proxy->port()), std::move(request), 5s,
              [&](Result<wire::Command>&& got) { answered = got ? got->code : -2; });
  ASSERT_TRUE(test::run_until(io, [&] { return blue.broker.unanswered.size() == 1; }));
  bool left = false;
  proxy->drain([&] { left = true; }, true);
  EXPECT_EQ(call(code::kSendMessage, "bname", "a").code, rc::kServiceNotAvailable) << "or it would never have an end";
  EXPECT_FALSE(left);
  blue.broker.unanswered.front().reply.send(rc::kSuccess);
  EXPECT_TRUE(test::run_until(io, [&] { return left; }));
  EXPECT_EQ(answered, rc::kSuccess);
}

// Two applications that never met, since each had its own cluster.
TEST_F(MeshTest, GivenGroupsOfOneNameInTwoClustersThenEachIsAMemberInItsOwnAndReadsItsOwnRetries) {
  write("routes: [{name: orders, match: {topic: t}, to: [{cluster: blue}]}]");
  green.missing = "t";
  wire::HeartbeatData client_of_blue{.client_id = "client"};
  client_of_blue.producer_data_set.emplace_back().group_name = "CLIENT_INNER_PRODUCER";
  client_of_blue.consumer_data_set.emplace_back().group_name = "g";
  auto& subscriptions = client_of_blue.consumer_data_set.back().subscription_data_set;
  subscriptions.emplace_back().topic = "t";
  subscriptions.emplace_back().topic = "%RETRY%g";
  auto heartbeat = wire::make_request(code::kHeartBeat);
  heartbeat.body = wire::encode_body(client_of_blue);
  EXPECT_EQ(call(heartbeat).code, rc::kSuccess);
  ASSERT_TRUE(test::run_until(io, [&] { return !blue.broker.bodies.empty() && !green.broker.bodies.empty(); }));
  EXPECT_THAT(blue.broker.bodies.front(), HasSubstr(R"("g")"));
  EXPECT_THAT(green.broker.bodies.front(),
              testing::AllOf(HasSubstr("CLIENT_INNER_PRODUCER"), testing::Not(HasSubstr(R"("g")"))));

  const auto pull = [&](const char* broker) {
    auto request = wire::make_request(code::kPullMessage);
    for (const auto& [name, value] :
         {std::pair{"topic", "%RETRY%g"}, {"bname", broker}, {"suspendTimeoutMillis", "20"}})
      request.fields.add(name, value);
    return call(request).code;
  };
  EXPECT_EQ(pull("a"), rc::kSuccess);
  EXPECT_EQ(pull("b"), rc::kPullNotFound);

  auto query = wire::make_request(code::kQueryConsumerOffset);
  query.fields.add("topic", "%RETRY%g");
  query.fields.add("bname", "b");
  EXPECT_EQ(call(query).code, rc::kSuccess) << "or the consumer's rebalance would never end";
}

// Brokers find who waits for a reply by its name, and forget that when a connection ends on which it was a producer, even if it is one on another by then.
TEST_F(MeshTest, GivenOtherProxiesWhenWeDrainThenClientsAreServedUntilTheirHeartbeatSendsThemThere) {
  start_beside_others();
  const std::string address = "127.0.0.1:" + std::to_string(proxy->port());
  const wire::Command heartbeat = of_java_5_3_3(code::kHeartBeat, {}, producer_and_member());
  EXPECT_EQ(call(heartbeat).code, rc::kSuccess);
  ASSERT_EQ(blue.broker.clients.size(), 1U);
  blue.broker.hangs_on = code::kPullMessage;
  std::optional<Result<wire::Command>> poll, answer;
  client.call(
      address,
      of_java_5_3_3(
          code::kPullMessage,
          {{"topic", "t"}, {"bname", "a"}, {"queueOffset", "7"}, {"sysFlag", "2"}, {"suspendTimeoutMillis", "15000"}}),
      20s, [&](Result<wire::Command>&& got) { poll = std::move(got); });
  ASSERT_TRUE(test::run_until(io, [&] { return blue.broker.unanswered.size() == 1; }));

  bool left = false;
  proxy->drain([&] { left = true; }, true);
  test::run_until(io, [] { return false; }, Draining::kQuiet + 300ms);
  EXPECT_FALSE(poll);
  EXPECT_EQ(call(of_java_5_3_3(code::kSendMessageV2, {{"b", "t"}, {"n", "a"}})).remark, "a");

  blue.broker.asked.clear();
  blue.broker.hangs_on = code::kUnregisterClient;
  client.call(address, heartbeat, 5s, [&](Result<wire::Command>&& got) { answer = std::move(got); });
  ASSERT_TRUE(test::run_until(io, [&] { return blue.broker.unanswered.size() == 2; }));
  const remoting::Request& leaves = blue.broker.unanswered.back();
  EXPECT_EQ(leaves.command.fields.get("producerGroup"), "p");
  EXPECT_EQ(leaves.command.fields.get("clientID"), "client");
  EXPECT_FALSE(leaves.command.fields.find("consumerGroup")) << "others would take its queues";
  test::run_until(io, [] { return false; }, 50ms);
  EXPECT_FALSE(answer) << "it would be back before it has left";
  blue.broker.unanswered.back().reply.send(rc::kSuccess);
  ASSERT_TRUE(test::run_until(io, [&] { return answer && poll; }));
  ASSERT_FALSE(*answer);
  EXPECT_THAT(answer->error().message, HasSubstr("is stopping")) << "GO_AWAY";
  ASSERT_TRUE(*poll);
  EXPECT_EQ((**poll).code, rc::kPullNotFound) << "else brokers have it twice while it waits here";
  EXPECT_EQ((**poll).fields.get("nextBeginOffset"), "7");
  EXPECT_THAT(blue.broker.asked, IsEmpty());

  // it is back, by another proxy
  green.broker.body = blue.broker.body = R"({"consumerIdList":["client","client"]})";
  EXPECT_TRUE(test::run_until(io, [&] { return left && blue.broker.clients.empty(); }, keep_places / 2));
}

// Else the others would take its queues, until it tells brokers of itself through another proxy.
TEST_F(MeshTest, GivenOtherProxiesWhenWeDrainThenClientsThatCannotBeSentThereKeepTheirPlacesForAWhile) {
  start_beside_others();
  auto heartbeat = wire::make_request(code::kHeartBeat);
  heartbeat.language.code = 0;
  heartbeat.version = 440;  // Java 5.1.4
  heartbeat.body = producer_and_member();
  EXPECT_EQ(call(heartbeat).code, rc::kSuccess);
  ASSERT_EQ(blue.broker.clients.size(), 1U);
  blue.broker.asked.clear();

  bool left = false;
  proxy->drain([&] { left = true; }, true);
  test::run_until(io, [] { return false; }, Draining::kQuiet + 500ms);
  ASSERT_EQ(blue.broker.clients.size(), 1U) << "it is still a member";
  EXPECT_THAT(blue.broker.asked, testing::Contains(code::kUnregisterClient)) << "but no producer";
  EXPECT_FALSE(left);
  // it is back, by another proxy
  for (Cluster* cluster : {&blue, &green}) {
    cluster->broker.body = R"({"consumerIdList":["client","client"]})";
    auto changed = wire::make_request(code::kNotifyConsumerIdsChanged);
    changed.fields.add("consumerGroup", "g");
    cluster->broker.clients.begin()->second->send_oneway(std::move(changed));
  }
  EXPECT_TRUE(test::run_until(io, [&] { return left && blue.broker.clients.empty(); }, keep_places / 2));
}

// In its name we cannot say that it is no producer here any more.
TEST_F(MeshTest, GivenOtherProxiesWhenWeDrainThenAProducerThatSignsIsGoneFromBrokersBeforeItIsSentThere) {
  start_beside_others();
  const std::string address = "127.0.0.1:" + std::to_string(proxy->port());
  wire::HeartbeatData member{.client_id = "client"};
  member.producer_data_set.emplace_back().group_name = "p";
  auto heartbeat = of_java_5_3_3(code::kHeartBeat, {}, wire::encode_body(member));
  wire::sign(heartbeat, {"user", "secret", {}});
  EXPECT_EQ(call(heartbeat).code, rc::kSuccess);
  bool left = false;
  proxy->drain([&] { left = true; }, true);
  const auto message_of_java = of_java_5_3_3(code::kSendMessageV2, {{"b", "t"}, {"n", "a"}});
  blue.broker.hangs_on = code::kSendMessageV2;
  std::vector<std::string> answers;
  const auto ask = [&](const wire::Command& request) {
    client.call(address, request, 5s, [&](Result<wire::Command>&& got) {
      if (!got) {
        EXPECT_TRUE(blue.broker.clients.empty()) << "it would be back before it has left";
      }
      answers.push_back(got ? got->remark : got.error().message);
    });
  };
  ask(message_of_java);
  ASSERT_TRUE(test::run_until(io, [&] { return blue.broker.unanswered.size() == 1; }));
  ask(heartbeat);
  ask(message_of_java);
  test::run_until(io, [] { return false; }, 300ms);
  EXPECT_THAT(answers, IsEmpty()) << "a message is under way";
  blue.broker.unanswered.front().reply.send(rc::kSuccess, "stored");
  ASSERT_TRUE(test::run_until(io, [&] { return answers.size() == 3; }));
  EXPECT_THAT(answers, ElementsAre("stored", HasSubstr("is stopping"), HasSubstr("is stopping")));
  EXPECT_TRUE(test::run_until(io, [&] { return left; }));
}

TEST_F(MeshTest, GivenAQuestionToNameServersWhenWeDrainThenItsClientHasItsAnswerAndThenGoes) {
  green.hangs = true;
  std::int32_t answered = -1;
  auto request = wire::make_request(code::kGetRouteinfoByTopic);
  request.fields.add("topic", "fresh");
  client.call("127.0.0.1:" + std::to_string(proxy->port()), std::move(request), 5s,
              [&](Result<wire::Command>&& got) { answered = got ? got->code : -2; });
  ASSERT_TRUE(test::run_until(io, [&] { return green.unanswered.size() == 1; }));
  bool left = false;
  proxy->drain([&] { left = true; }, true);
  test::run_until(io, [] { return false; }, 20ms);
  EXPECT_FALSE(left);
  green.unanswered.front().reply.send(rc::kTopicNotExist);
  EXPECT_TRUE(test::run_until(io, [&] { return left; }));
  EXPECT_EQ(answered, rc::kSuccess);
}

TEST_F(MeshTest, GivenABrokerThatHasGoneWhenSentToThenOnlyARouteWithRetriesMovesTheMessage) {
  EXPECT_EQ(send("gone", "2").code, rc::kServiceNotAvailable);
  use("routes: [{name: again, retries: 1, to: [{cluster: blue}, {cluster: green}]}]", "again");
  for (int i = 0; i < 8; ++i) EXPECT_EQ(send("gone", std::to_string(i % 4)).code, rc::kSuccess);
  auto queues = blue.broker.queues;
  queues.insert(queues.end(), green.broker.queues.begin(), green.broker.queues.end());
  EXPECT_EQ(queues.size(), 8U);
  EXPECT_LE(std::set<std::string>(queues.begin(), queues.end()).size(), 4U) << "what was in one queue stays in one";
  EXPECT_EQ(send("gone", "2", "4").code, rc::kServiceNotAvailable) << "half of a transaction, whose end goes there";

  blue.broker.queues.clear();
  green.broker.queues.clear();
  auto is_signed = message("gone", "7");
  wire::sign(is_signed, {"user", "secret", {}});
  EXPECT_EQ(call(is_signed).code, rc::kSuccess);
  EXPECT_THAT(blue.broker.queues.empty() ? green.broker.queues : blue.broker.queues, ElementsAre("7"));
  auto has_no_such_queue = message("gone", "8");
  wire::sign(has_no_such_queue, {"user", "secret", {}});
  EXPECT_EQ(call(has_no_such_queue).code, rc::kServiceNotAvailable);

  use("routes: [{name: stays, retries: 0, to: [{cluster: blue}, {cluster: green}]}]", "stays");
  EXPECT_EQ(send("gone", "2").code, rc::kServiceNotAvailable);
}

// It serves what a master does but for messages.
TEST_F(MeshTest, GivenAnActingMasterAndRetriesWhenSentToThenAnotherBrokerTakesIt) {
  blue.is_slave = true;
  write("routes: [{name: again, retries: 1, to: [{cluster: blue}, {cluster: green}]}]");
  proxy->stop();
  start();
  EXPECT_EQ(send("a", "2").remark, "b");
}

TEST_F(MeshTest, GivenATopicInStrictOrderWhenItsBrokerHasGoneThenMessagesWaitForIt) {
  blue.order = green.order = "a:8;b:8";
  use("", "");
  EXPECT_EQ(send("gone", "2").code, rc::kServiceNotAvailable);
  EXPECT_EQ(send("a", "2").remark, "a");
}

// A producer that asks for a topic which does not exist yet is told of the model of new ones, of which routes say nothing; and one that has asked before
// the routes changed knows it only half a minute later.
TEST_F(MeshTest, GivenAMessageForABrokerThatIsNotOfItsRouteThenItGoesWhereReadersLook) {
  green.missing = "t";
  use("routes: [{name: moved, match: {topic: t}, to: [{cluster: green}]}]", "moved");
  for (int i = 0; i < 16; ++i) EXPECT_EQ(send("a", std::to_string(i % 8)).remark, "b");
  const auto& queues = green.broker.queues;
  EXPECT_THAT(queues, testing::Each(testing::AnyOf("0", "1", "2", "3"))) << "as many as the producer wants";
  EXPECT_GT(std::set<std::string>(queues.begin(), queues.end()).size(), 1u);
  EXPECT_TRUE(std::equal(queues.begin(), queues.begin() + 8, queues.begin() + 8)) << "what was in order stays so";
  EXPECT_EQ(send("b", "2").remark, "b");
  const wire::Command half = send("a", "0", "4");
  EXPECT_EQ(half.code, rc::kTopicNotExist) << "its end would be told to a, and readers look at b";
  EXPECT_THAT(half.remark, HasSubstr("route moved"));
  auto is_signed = message("a", "0");
  wire::sign(is_signed, {"user", "secret", {}});
  EXPECT_EQ(call(std::move(is_signed)).code, rc::kTopicNotExist);
  proxy->stop();
  start();
  EXPECT_EQ(send("a", "0").remark, "b") << "also of the first message, when no cluster has told of its brokers yet";
  EXPECT_THAT(blue.broker.asked, IsEmpty());
}

TEST_F(MeshTest, GivenMessagesOfOneKeyForBrokersThatAreNotOfTheirRouteThenTheyMeetInOneQueue) {
  use("routes: [{name: keyed, match: {topic: t}, balance: key, to: [{cluster: green}]}]", "keyed");
  for (const char* queue : {"0", "1", "2", "3"}) {
    auto keyed = message("a", queue);
    keyed.fields.add("i", "__SHARDINGKEY\1order-7\2");
    EXPECT_EQ(call(std::move(keyed)).remark, "b");
  }
  EXPECT_THAT(green.broker.queues, testing::Each(green.broker.queues.front()));
}

TEST_F(MeshTest, GivenATopicThatIsClosedForWritingThenNoProducersChoiceOpensIt) {
  green.closed = "t";
  use("routes: [{name: turns, match: {topic: t}, balance: round_robin, to: [{cluster: green}]}]", "turns");
  EXPECT_EQ(send("b", "0").code, rc::kServiceNotAvailable);
  EXPECT_THAT(green.broker.asked, IsEmpty());
}

TEST_F(MeshTest, GivenARouteThatChoosesQueuesThenWhatIsSignedStaysWhereItsProducerSentIt) {
  use("routes: [{name: any, match: {topic: t}, balance: round_robin, to: [{cluster: blue}, {cluster: green}]}]", "any");
  for (int i = 0; i < 4; ++i) {
    auto is_signed = message("b", "5");
    wire::sign(is_signed, {"user", "secret", {}});
    EXPECT_EQ(call(std::move(is_signed)).remark, "b");
  }
  EXPECT_THAT(green.broker.queues, ElementsAre("5", "5", "5", "5"));
}

TEST_F(MeshTest, GivenARouteThatOnlyTriesAgainThenAMessageThatNamesNoBrokerIsNotScattered) {
  use("routes: [{name: again, match: {topic: t}, retries: 1, to: [{cluster: blue}, {cluster: green}]}]", "again");
  auto nameless = message("a", "5");
  nameless.fields.erase("n");
  EXPECT_EQ(call(std::move(nameless)).code, rc::kVersionNotSupported);
}

// Producers hear of a broker that comes back before we do.
TEST_F(MeshTest, GivenABrokerThatHasJustComeWhenSentToThenNothingGoesElsewhereOrOvertakes) {
  write("routes: [{name: again, match: {topic: t}, retries: 1, to: [{cluster: blue}, {cluster: green}]}]");
  proxy->stop();
  blue.forgets = true;
  start();
  ASSERT_TRUE(test::run_until(io, [&] { return get("/ready").status == 200; }));
  test::run_until(io, [] { return false; }, BrokerDirectory::kNotBefore + 50ms);
  blue.forgets = false;
  green.is_silent = true;
  std::vector<std::string> remarks;
  for (const char* queue : {"1", "2", "3"}) {
    client.call("127.0.0.1:" + std::to_string(proxy->port()), message("a", queue), 5s,
                [&](Result<wire::Command>&& got) { remarks.push_back(got ? got->remark : got.error().message); });
    test::run_until(io, [] { return false; }, 20ms);
  }
  EXPECT_TRUE(test::run_until(io, [&] { return remarks.size() == 3; }));
  EXPECT_THAT(remarks, ElementsAre("a", "a", "a"));
  EXPECT_THAT(blue.broker.queues, ElementsAre("1", "2", "3"));
}

TEST_F(MeshTest, GivenMessagesWhoseBrokerWeChooseThenTheyCountWhereTheyWent) {
  use("routes: [{name: any, match: {topic: t}, balance: round_robin, to: [{cluster: green}]}]", "any");
  EXPECT_EQ(send("a", "0").remark, "b");
  EXPECT_THAT(get("/metrics").body,
              HasSubstr(R"(gantry_proxy_requests_total{cluster="green",request="SEND_MESSAGE_V2",topic="t"} 1)"));
}

TEST_F(MeshTest, GivenASubsetThatNoBrokerIsOfThenItIsSaid) {
  use("routes: [{name: typo, match: {topic: t}, to: [{cluster: blue, subset: {broker: aa}}]}]", "typo");
  EXPECT_THAT(get("/explain?topic=t").body, HasSubstr("no broker of blue is broker=aa: there are a"));
}

TEST_F(MeshTest, GivenAClusterThatHasNeverAnsweredThenOperatorsAreToldWhileOthersAreServed) {
  proxy->stop();
  green.is_silent = true;
  start();
  test::run_until(io, [] { return false; }, 100ms);
  const auto answer = get("/ready");
  EXPECT_EQ(answer.status, 200);
  EXPECT_THAT(answer.body, HasSubstr("cluster green"));
}

TEST_F(MeshTest, GivenAnAccessLogThenEachRequestIsALineWithItsEnd) {
  ASSERT_FALSE(writable("t").empty());
  proxy->stop();
  test::run_until(io, [] { return false; }, 10ms);
  proxy.reset();
  std::ifstream log(file.parent_path() / "access.log");
  std::string line;
  ASSERT_TRUE(std::getline(log, line));
  const boost::json::value entry = boost::json::parse(line);
  EXPECT_EQ(entry.at("request"), "GET_ROUTEINFO_BY_TOPIC");
  EXPECT_EQ(entry.at("topic"), "t");
  EXPECT_EQ(entry.at("response"), 0);
  EXPECT_GT(entry.at("tookUs").as_int64(), 0);
}

TEST_F(MeshTest, GivenAClientThatAsksTooOftenThenItIsToldAndOthersAreServed) {
  int refused = 0, ended = 0;
  for (int i = 0; i < 200; ++i) {
    auto request = wire::make_request(code::kGetRouteinfoByTopic);
    request.fields.add("topic", "t");
    client.call("127.0.0.1:" + std::to_string(proxy->port()), std::move(request), 5s, [&](Result<wire::Command>&& got) {
      ++ended;
      refused += got && got->code == rc::kSystemBusy ? 1 : 0;
    });
  }
  ASSERT_TRUE(test::run_until(io, [&] { return ended == 200; }));
  EXPECT_GT(refused, 50);
  std::ifstream log(file.parent_path() / "access.log");
  EXPECT_TRUE(test::run_until(io, [&] {
    log.clear();
    for (std::string line; std::getline(log, line);) {
      if (line.find(fmt::format(R"("response":{})", std::int32_t{rc::kSystemBusy})) != std::string::npos) return true;
    }
    return false;
  })) << "operators look there for who asks too often";
  client.stop();
  remoting::Client other(io, {});
  std::int32_t answered = -1;
  auto request = wire::make_request(code::kGetRouteinfoByTopic);
  request.fields.add("topic", "t");
  other.call("127.0.0.1:" + std::to_string(proxy->port()), std::move(request), 5s,
             [&](Result<wire::Command>&& got) { answered = got ? got->code : -2; });
  EXPECT_TRUE(test::run_until(io, [&] { return answered != -1; }));
  EXPECT_EQ(answered, rc::kSuccess);
  other.stop();
}

}  // namespace
}  // namespace gantry::proxy
