#include <gtest/gtest.h>

#include "messaging/authentication.h"
#include "messaging/client_settings.h"
#include "messaging/delivery.h"
#include "messaging/handles.h"
#include "messaging/publication.h"
#include "messaging/topic_route.h"
#include "wire/codes.h"
#include "wire/headers/pop.h"

namespace gantry::messaging {
namespace {

TEST(Authentication, AcceptsOnlyTheUsersOwnSignature) {
  const Secrets users{{"Jefe", "Jefe"}};
  const std::string date = "what do ya want for nothing?";  // RFC 2202, case 2.
  const auto header = [](std::string_view key, std::string_view signature) {
    return fmt::format("MQv2-HMAC-SHA1 Credential={}, SignedHeaders=x-mq-date-time, Signature={}", key, signature);
  };
  EXPECT_TRUE(authenticate(header("Jefe", "effcdf6ae5eb2fa2d27416d5f184df9c259a7c79"), date, users));
  EXPECT_TRUE(authenticate(header("Jefe/eu/mq", "EFFCDF6AE5EB2FA2D27416D5F184DF9C259A7C79"), date, users));
  for (const std::string& bad : {header("Jefe", "effcdf6ae5eb2fa2d27416d5f184df9c259a7c78"), header("Jefe", ""),
                                 header("other", ""), header("", ""), std::string()}) {
    EXPECT_FALSE(authenticate(bad, date, users)) << bad;
  }
}

TEST(Status, ASendThatWasStoredButNotSafelyKeepsItsCause) {
  namespace rc = wire::response_code;
  const std::pair<std::int32_t, v2::Code> cases[] = {{rc::kFlushDiskTimeout, v2::MASTER_PERSISTENCE_TIMEOUT},
                                                     {rc::kFlushSlaveTimeout, v2::SLAVE_PERSISTENCE_TIMEOUT},
                                                     {rc::kSlaveNotAvailable, v2::HA_NOT_AVAILABLE}};
  for (const auto& [remoting_code, expected] : cases) {
    wire::Command response;
    response.code = remoting_code;
    EXPECT_EQ(failure_of(response).code, expected) << remoting_code;
  }
}

TEST(Handles, RoundTrip) {
  const std::string receipt = "10 1700000000000 60000 3 1 broker-a 2 12 4096";
  EXPECT_EQ(encode_receipt(decode_receipt(receipt).value()), receipt);
  const TransactionId id{7, 4096, "with:colon"};
  EXPECT_EQ(decode_transaction_id(encode_transaction_id(id)).value(), id);
  EXPECT_FALSE(decode_transaction_id("7:-1:a"));
  EXPECT_EQ(broker_of_recall_handle("djEgdCBicm9rZXItYSAxIGlk").value(), "broker-a");
}

TopicRoute route_with(const std::vector<BrokerQueues>& brokers) { return {brokers, brokers}; }

TEST(QueueChoice, MessageGroupsFollowGuavasConsistentHash) {
  const TopicRoute route = route_with({{"a", 50, 50}, {"b", 50, 50}});
  // The hash code of one character is its code. Guava maps 1, 2 and 3 to the buckets 55, 62 and 8 of 100.
  for (const auto& [group, expected] : {std::pair("\x01", "b5"), {"\x02", "b12"}, {"\x03", "a8"}}) {
    const QueueChoice queue = queue_of_message_group(route, group).value_or(QueueChoice{});
    EXPECT_EQ(queue.broker + std::to_string(queue.id), expected);
  }
  EXPECT_FALSE(queue_of_message_group(route_with({{"a", 4, 0}}), "g"));
}

TEST(QueueChoice, TurnsAlternateBetweenBrokersAndAvoidAFailedOne) {
  const auto turns = [](const TopicRoute& route, std::string_view avoided) {
    std::string text;
    for (std::uint64_t turn = 0; turn < 4; ++turn) {
      const QueueChoice queue = queue_by_turn(route, turn, avoided).value_or(QueueChoice{});
      text += queue.broker + std::to_string(queue.id);
    }
    return text;
  };
  EXPECT_EQ(turns(route_with({{"a", 3, 3}, {"b", 1, 1}}), ""), "a0b0a1a2");
  EXPECT_EQ(turns(route_with({{"a", 3, 3}, {"b", 1, 1}}), "a"), "b0b0b0b0");
  EXPECT_EQ(turns(route_with({{"a", 2, 2}, {"b", 1, 0}}), "a"), "a0a1a0a1");
}

TEST(TopicRoute, MessageGroupsKeepTheQueuesOfABrokerWithoutMaster) {
  wire::TopicRouteData data;
  data.broker_datas = {{.broker_addrs = {{0, "a:1"}}, .broker_name = "a"},
                       {.broker_addrs = {{1, "b:1"}}, .broker_name = "b"}};
  data.queue_datas = {{"a", 6, 4, 0, 4}, {"b", 6, 4, 0, 4}};
  EXPECT_EQ(route_of(data).brokers.size(), 1);
  EXPECT_EQ(route_of(data).fifo_brokers.size(), 2);
  data.order_topic_conf = "b:4;c:4;a:4";
  EXPECT_EQ(route_of(data).brokers.size(), 1);
  EXPECT_EQ(route_of(data).fifo_brokers.size(), 3);
}

TEST(TopicRoute, ATopicCountsAsDeletedOnlyWhileAllItsBrokersAreUp) {
  wire::TopicRouteData model;
  model.broker_datas = {{.broker_addrs = {{0, "c:1"}}, .broker_name = "c"},
                        {.broker_addrs = {{0, "a:1"}}, .broker_name = "a"}};
  model.queue_datas = {{"c", 6, 4, 0, 4}, {"a", 6, 4, 0, 4}};
  EXPECT_TRUE(may_be_deleted(route_with({{"c", 2, 2}}), model));
  EXPECT_TRUE(may_be_deleted(route_with({{"a", 2, 2}, {"c", 2, 2}}), model));
  EXPECT_FALSE(may_be_deleted(route_with({{"b", 2, 2}}), model));
  EXPECT_FALSE(may_be_deleted(route_with({{"a", 2, 2}, {"b", 2, 2}}), model));
}

TEST(TopicRoute, ListsTheTypesThatBothTheTopicAndTheClientKnow) {
  const auto types = [](TopicRoute route, std::string_view language, std::string_view version) {
    route.brokers = {{"a", 1, 1}};
    const auto response = route_response({}, route, newest_type_known_to(language, version));
    std::string names;
    for (const int type : response.message_queues(0).accept_message_types()) names += v2::MessageType_Name(type) + " ";
    return names;
  };
  const std::string classic = "NORMAL FIFO DELAY TRANSACTION ";
  const TopicRoute takes_all{.exists = false, .is_embedded = true};
  EXPECT_EQ(types(takes_all, "JAVA", "5.0.7"), classic);
  EXPECT_EQ(types(takes_all, "JAVA", "5.1.0"), classic + "LITE ");
  EXPECT_EQ(types(takes_all, "JAVA", "5.2.0"), classic + "LITE PRIORITY ");
  EXPECT_EQ(types(takes_all, "GOLANG", ""), classic + "LITE PRIORITY ");
  EXPECT_EQ(types(takes_all, "CPP", "5.2.0"), classic);
  EXPECT_EQ(types({}, "JAVA", "5.2.0"), classic);
  EXPECT_EQ(types({.type = v2::FIFO}, "JAVA", "5.2.0"), "FIFO ");
  EXPECT_EQ(declared_type_of({}, true), v2::NORMAL);
}

TEST(TopicRoute, AssignsOnlyReadableQueues) {
  const TopicRoute route = route_with({{"a", 0, 4}, {"b", 2, 1}});
  EXPECT_EQ(assignment_response({}, route, false).assignments_size(), 1);
  const auto fifo = assignment_response({}, route, true);
  ASSERT_EQ(fifo.assignments_size(), 2);
  EXPECT_EQ(fifo.assignments(0).message_queue().permission(), v2::READ_WRITE);
  EXPECT_EQ(fifo.assignments(1).message_queue().permission(), v2::READ);
  EXPECT_FALSE(route_of_new_topic("t", {}));
}

TEST(ClientSettings, FillInWhatTheClientAndItsGroupLeaveOpen) {
  EXPECT_EQ(producer_settings({}, 1).backoff_policy().max_attempts(), 3);
  wire::SubscriptionGroupConfig group;
  const auto backoff = [&] { return consumer_settings({}, group).backoff_policy(); };
  EXPECT_EQ(to_ms(consumer_settings({}, group).subscription().long_polling_timeout()), kReceiveWaitMsMax);
  EXPECT_EQ(backoff().customized_backoff().next_size(), 18);
  group.group_retry_policy.customized_retry_policy.emplace().next = {100, 200};
  EXPECT_EQ(backoff().customized_backoff().next_size(), 2);
  group.group_retry_policy.type = "EXPONENTIAL";
  EXPECT_TRUE(backoff().has_exponential_backoff());
}

TEST(ReceiveWait, EndsBeforeTheDeadline) {
  EXPECT_EQ(receive_wait_ms(0, 3'000), 0);
  EXPECT_EQ(receive_wait_ms(5'000, 8'000), 5'000);
  EXPECT_EQ(receive_wait_ms(30'000, 33'000), 20'000);
  EXPECT_EQ(receive_wait_ms(20'000, 5'000), 4'000);
  EXPECT_EQ(receive_wait_ms(std::nullopt, 8'000), 5'000);
  EXPECT_EQ(receive_wait_ms(-1, -1), 0);
}

TEST(Delivery, ReplacesBytesThatAreNotUtf8AndRefusesABrokenBody) {
  wire::MessageView record{.body = "body", .topic = "t", .properties = "name\x01v\xff\x02"};
  v2::Message message;
  ASSERT_TRUE(convert_record(record, message));
  EXPECT_EQ(message.user_properties(0).value(), "v\xef\xbf\xbd");
  EXPECT_EQ(message.system_properties().message_id().size(), 32);  // The offset ID stands in for a missing one.
  record.sys_flag = wire::sys_flag::kCompressed;
  EXPECT_EQ(convert_record(record, message).error().code, v2::MESSAGE_CORRUPTED);
}

TEST(Publication, ABatchHasOneTopicAndOneMessageGroup) {
  const auto code_of = [](const std::string& topic, const std::string& group) {
    v2::SendMessageRequest request;
    for (const bool is_first : {true, false}) {
      v2::Message& message = *request.add_messages();
      message.mutable_topic()->set_name(is_first ? "t" : topic);
      message.mutable_system_properties()->set_message_id("id");
      message.mutable_system_properties()->set_message_group(is_first ? "g" : group);
    }
    const auto publication = publication_of(request, "t", 1'024, 0);
    return publication ? v2::OK : publication.error().code;
  };
  EXPECT_EQ(code_of("t", "g"), v2::OK);
  EXPECT_EQ(code_of("u", "g"), v2::ILLEGAL_TOPIC);
  EXPECT_EQ(code_of("t", ""), v2::MESSAGE_PROPERTY_CONFLICT_WITH_TYPE);
}

}  // namespace
}  // namespace gantry::messaging
