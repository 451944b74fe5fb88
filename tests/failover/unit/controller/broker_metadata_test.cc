// The bodies have the form in which Apache brokers write them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controller/metadata/metadata_transfer.h"
#include "controller/metadata/queue_comparison.h"

namespace gantry::controller {
namespace {

namespace request_code = wire::request_code;
using Bodies = std::map<std::int32_t, std::string>;

wire::Command response_from(const Bodies& bodies, std::int32_t code) {
  wire::Command response;
  response.code = bodies.contains(code) ? wire::response_code::kSuccess : wire::response_code::kNoPermission;
  if (bodies.contains(code)) response.body = bodies.at(code);
  return response;
}

BrokerMetadata metadata_from(const Bodies& bodies) {
  BrokerMetadata metadata;
  for (const std::int32_t code : kMetadataRequests) add_metadata(metadata, code, response_from(bodies, code));
  return metadata;
}

const Bodies kMasterBodies{
    {request_code::kGetAllTopicConfig,
     R"({"topicConfigTable":{"TBW102":{"perm":7},"t":{"perm":6,"attributes":{"message.type":"FIFO","queue.type":"BatchCQ"}}},
         "topicQueueMappingDetailMap":{"t":{"epoch":1}}})"},
    {request_code::kGetAllSubscriptiongroupConfig,
     R"({"subscriptionGroupTable":{"g":{"retryMaxTimes":3}},"forbiddenTable":{"g":{"t":4}}})"},
    {request_code::kGetAllMessageRequestMode, R"({"messageRequestModeMap":{"t":{"g":{"mode":"POP"}}}})"},
    {request_code::kGetAllConsumerOffset, R"({"offsetTable":{"t@g":{0:10,1:20},"t@deleted":{0:5}}})"},
    {request_code::kGetAllDelayOffset, R"({"offsetTable":{3:7}})"}};
const Bodies kEmptyBodies{{request_code::kGetAllTopicConfig, R"({"topicConfigTable":{}})"},
                          {request_code::kGetAllSubscriptiongroupConfig, R"({"subscriptionGroupTable":{}})"},
                          {request_code::kGetAllMessageRequestMode, R"({"messageRequestModeMap":{}})"},
                          {request_code::kGetAllConsumerOffset, R"({"offsetTable":{}})"},
                          {request_code::kGetAllDelayOffset, R"({"offsetTable":{}})"}};

std::vector<MetadataGap> gaps_with(std::int32_t code, const std::string& body) {
  Bodies replica = kMasterBodies;
  replica[code] = body;
  return metadata_gaps(metadata_from(kMasterBodies), metadata_from(replica), {"c", "set"});
}

TEST(BrokerMetadata, EveryTableIsComparedAndClassified) {
  std::vector<std::string> found;
  for (const auto& gap : metadata_gaps(metadata_from(kMasterBodies), metadata_from(kEmptyBodies), {"c", "set"})) {
    found.push_back(fmt::format("{} {}{}", describe_keys({gap.key}), gap.writable ? request_to_close(gap).code : 0,
                                gap.essential ? "!" : ""));
  }
  EXPECT_THAT(found, testing::ElementsAre(R"(1 topic ("TBW102") 0)", R"(1 topic ("t") 17!)",
                                          R"(1 subscription group ("g") 200!)", R"(1 read ban ("t@g") 353!)",
                                          R"(1 request mode ("t@g") 401!)", R"(1 consumer offset ("t@deleted@0") 0)",
                                          R"(1 consumer offset ("t@g@0") 15!)", R"(1 consumer offset ("t@g@1") 15!)",
                                          R"(1 delay offset ("3") 0)", R"(1 static topic mapping ("t") 0)"));
}

TEST(BrokerMetadata, FieldsOfAnotherVersionAndExtraEntriesAreNoGaps) {
  EXPECT_THAT(
      gaps_with(
          request_code::kGetAllSubscriptiongroupConfig,
          R"({"subscriptionGroupTable":{"g":{"retryMaxTimes":3,"new":1},"h":{}},"forbiddenTable":{"g":{"t":4}}})"),
      testing::IsEmpty());
}

TEST(BrokerMetadata, OnlyChangedAttributesAreSent) {
  const auto gaps =
      gaps_with(request_code::kGetAllTopicConfig,
                R"({"topicConfigTable":{"TBW102":{},"t":{"attributes":{"queue.type":"BatchCQ","x":"1"}}}})");
  ASSERT_FALSE(gaps.empty());
  EXPECT_EQ(request_to_close(gaps.front()).fields.get("attributes"), "+message.type=FIFO,-x");
}

TEST(BrokerMetadata, ATableThatCannotBeReadIsUnknownAndNotEmpty) {
  for (const char* body : {"", "{", "[]", "{}", R"({"topicConfigTable":3})"}) {
    const BrokerMetadata replica = metadata_from({{request_code::kGetAllTopicConfig, body}});
    EXPECT_TRUE(replica.unknown.contains(MetadataTable::topics)) << body;
    EXPECT_THAT(replica.unknown.at(MetadataTable::groups), testing::HasSubstr("--broker-user-file"));
    EXPECT_THAT(missing_definitions(metadata_from(kMasterBodies), replica), testing::IsEmpty()) << body;
  }
}

// Brokers whose responses arrive in run().
struct ScriptedBrokers {
  std::function<wire::Command(const std::string& address, const wire::Command& request)> respond;
  std::vector<std::function<void()>> responses{};

  BrokerCall call() {
    return [this](const std::string& address, const wire::Command& request, std::int64_t, const BrokerResponse& done) {
      responses.emplace_back([done, response = respond(address, request)] { done(response); });
    };
  }
  void run() {
    while (!responses.empty()) {
      for (const auto& send : std::exchange(responses, {})) send();
    }
  }
};

// Returns the codes of the writes. The target denies those that are not in `target`.
std::pair<std::vector<std::int32_t>, MetadataCopied> copy_to(Bodies target, bool target_serves,
                                                             bool has_reset = false) {
  std::pair<std::vector<std::int32_t>, MetadataCopied> result;
  ScriptedBrokers brokers{[&](const std::string&, const wire::Command& request) {
    if (std::ranges::count(kMetadataRequests, request.code) == 0) result.first.push_back(request.code);
    if (request.fields.get("cleanOffset") == "true" && target.contains(request.code)) {
      for (const std::int32_t code :
           {request_code::kGetAllSubscriptiongroupConfig, request_code::kGetAllConsumerOffset})
        target[code] = kEmptyBodies.at(code);
    }
    wire::Command response = response_from(target, request.code);
    if (has_reset) response.remark = "Offset has been previously reset";
    return response;
  }};
  copy_metadata(brokers.call(),
                {std::make_shared<BrokerMetadata>(metadata_from(kMasterBodies)), "a:2", {}, target_serves, has_reset},
                [&](const Result<MetadataCopied>& copied) { result.second = copied.value(); });
  brokers.run();
  return result;
}

Bodies writable_copy() {
  Bodies target = kMasterBodies;
  for (const std::int32_t code : {207, 200, 353, 15}) target[code] = "";
  return target;
}

TEST(BrokerMetadata, AGroupsFirstOffsetIsWrittenAlone) {
  Bodies target = writable_copy();
  target[request_code::kGetAllConsumerOffset] = kEmptyBodies.at(request_code::kGetAllConsumerOffset);
  std::vector<std::size_t> in_flight_at_commit;
  ScriptedBrokers brokers;
  brokers.respond = [&](const std::string&, const wire::Command& request) {
    if (request.code == request_code::kUpdateConsumerOffset) in_flight_at_commit.push_back(brokers.responses.size());
    return response_from(target, request.code);
  };
  copy_metadata(brokers.call(), {std::make_shared<BrokerMetadata>(metadata_from(kMasterBodies)), "a:2", {}},
                [](const Result<MetadataCopied>&) {});
  brokers.run();
  EXPECT_THAT(in_flight_at_commit, testing::ElementsAre(0, 0));
}

TEST(BrokerMetadata, WhatOnlyTheTargetHasIsRemovedExceptForTopics) {
  const struct {
    std::int32_t table;
    std::string after, added;
    std::vector<std::int32_t> writes;
    int essential_left;
  } cases[] = {
      {request_code::kGetAllTopicConfig, R"("topicConfigTable":{)", R"("old":{},)", {}, 1},
      {request_code::kGetAllTopicConfig, R"("topicConfigTable":{)", R"("%RETRY%h":{},"rmq_sys_x":{},)", {}, 0},
      {request_code::kGetAllSubscriptiongroupConfig, R"("subscriptionGroupTable":{)", R"("old":{},)", {207}, 0},
      {request_code::kGetAllSubscriptiongroupConfig, R"("forbiddenTable":{"g":{)", R"("u":4,)", {353}, 0},
      {request_code::kGetAllConsumerOffset, R"("t@g":{)", "2:9,3:9,", {207, 200, 353, 15, 15}, 0},
      {request_code::kGetAllConsumerOffset, R"("offsetTable":{)", R"("deleted@g":{0:9},)", {}, 0},
  };
  for (const auto& one : cases) {
    Bodies target = writable_copy();
    target[one.table].insert(target[one.table].find(one.after) + one.after.size(), one.added);
    const auto [writes, copied] = copy_to(target, false);
    EXPECT_EQ(writes, one.writes) << one.added;
    EXPECT_EQ(std::ranges::count(copied.left, true, &MetadataGap::essential), one.essential_left) << one.added;
    EXPECT_THAT(copy_to(target, true).first, testing::IsEmpty()) << "nothing is removed from a master";
  }
}

TEST(BrokerMetadata, AGroupWithAPendingResetIsCreatedAgainOrStaysAGap) {
  Bodies target = writable_copy();
  EXPECT_THAT(copy_to(target, false, true).first, testing::ElementsAre(15, 15, 207, 200, 353, 15, 15));
  target.erase(207);
  EXPECT_EQ(std::ranges::count(copy_to(target, false, true).second.left, true, &MetadataGap::essential), 2);
}

TEST(BrokerMetadata, APagedTableIsReadAgainIfItChanges) {
  std::string topics = "abcd";
  int requests = 0;
  ScriptedBrokers brokers{[&](const std::string&, const wire::Command& request) {
    if (++requests == 3) topics = "bcd";
    wire::Command response;
    response.fields.add("totalTopicNum", std::to_string(topics.size()));
    response.body = fmt::format(R"({{"dataVersion":{},"topicConfigTable":{{"{}":{{}}}}}})", topics.size(),
                                topics.at(std::stoul(std::string(request.fields.get("topicSeq")))));
    return response;
  }};
  std::string read;
  read_metadata(brokers.call(), "a:1", std::span(kDefinitionRequests).first(1),
                [&](const Result<MetadataPtr>& metadata) {
                  for (const auto& [key, config] : metadata.value()->entries) read += key.topic;
                });
  brokers.run();
  EXPECT_EQ(read, "bcd");
}

TEST(QueueComparisonTest, OnlyDeletedMessagesMakeADifference) {
  struct Queue {
    int first, end, first_stored_ms;
  };
  const struct {
    const char* name;
    Queue master, slave;
    bool differs;
  } cases[] = {{"equal", {0, 30, 9}, {0, 30, 9}, false},
               {"behind", {0, 30, 9}, {0, 20, 9}, false},
               {"expired only on the master", {10, 30, 9}, {0, 30, 5}, false},
               {"created again", {0, 30, 9}, {0, 101, 5}, true},
               {"created again, and longer by now", {0, 130, 9}, {0, 130, 5}, true}};
  for (const auto& one : cases) {
    ScriptedBrokers brokers{[&](const std::string& address, const wire::Command&) {
      const Queue& queue = address == "master" ? one.master : one.slave;
      wire::Command response;
      response.fields.add("timestamp", std::to_string(queue.first_stored_ms));
      response.body = R"({"offsetTable":{{"brokerName":"b","queueId":0,"topic":"t"}:{)" +
                      fmt::format(R"("minOffset":{},"maxOffset":{})", queue.first, queue.end) + "}}}";
      return response;
    }};
    std::optional<bool> differs;
    compare_queues(brokers.call(), "master", "slave", {MetadataKey{.topic = "t"}},
                   [&](const Result<QueueComparison>& queues) { differs = !queues.value().differing.empty(); });
    brokers.run();
    EXPECT_EQ(differs, one.differs) << one.name;
  }
}

TEST(QueueComparisonTest, WhatConsumersWouldMissIsFoundAndTrafficIsNoEvidence) {
  struct Queue {
    int first, end;
  };
  const struct {
    const char* name;
    Queue master, slave;
    std::string finding;
    int growth = 0;  // Of the master's queue, with each reading.
    int unindexed_bytes = 0;
    int slave_log_began_ms = 1;  // The queue's last message was stored at 5, and the group's offset is 20.
  } cases[] = {{"the master indexes later", {0, 30}, {0, 35}, "", 1, 9'000},
               {"the master's index stands still", {0, 30}, {0, 35}, "unknown", 0, 9'000},
               {"created again and empty", {0, 0}, {0, 35}, "differing"},
               {"the same on a master that is never idle", {0, 0}, {0, 35}, "differing", 0, 250},
               {"expired before the slave was rebuilt", {100, 100}, {0, 0}, "short"},
               {"expired before the master was rebuilt", {0, 0}, {100, 100}, ""},
               {"the first message is on its way", {100, 101}, {0, 0}, ""},
               {"the slave began with the last file", {0, 20}, {0, 0}, "short", 0, 0, 9},
               {"the same, and the group had not finished", {0, 30}, {0, 0}, "shortunread", 0, 0, 9},
               {"the slave lacks what was read", {0, 30}, {20, 30}, ""},
               {"the slave lacks what was not read", {0, 30}, {21, 30}, "unread"}};
  for (auto one : cases) {
    int log_end = 10'000;
    ScriptedBrokers brokers{[&](const std::string& address, const wire::Command& request) {
      if (address == "master" && request.code == request_code::kGetTopicStatsInfo) one.master.end += one.growth;
      const Queue& queue = address == "master" ? one.master : one.slave;
      const Bodies bodies{
          {request_code::kGetTopicStatsInfo,
           R"({"offsetTable":{{"brokerName":"b","queueId":0,"topic":"t"}:{)" +
               fmt::format(R"("minOffset":{},"maxOffset":{},"lastUpdateTimestamp":5)", queue.first, queue.end) + "}}}"},
          {request_code::kGetEarliestMsgStoretime, ""},
          {request_code::kGetAllConsumerOffset, R"({"offsetTable":{"t@g":{0:20}}})"},
          {request_code::kGetBrokerHaStatus,
           fmt::format(R"({{"master":true,"masterCommitLogMaxOffset":{},"haConnectionInfo":[]}})", log_end += 30)},
          {request_code::kGetBrokerRuntimeInfo,
           fmt::format(R"({{"table":{{"dispatchBehindBytes":"{}","earliestMessageTimeStamp":"{}"}}}})",
                       one.unindexed_bytes, one.slave_log_began_ms)}};
      return response_from(bodies, request.code);
    }};
    std::optional<std::string> finding;
    compare_queues(
        brokers.call(), "master", "slave", {MetadataKey{.topic = "t"}}, [&](const Result<QueueComparison>& queues) {
          finding = fmt::format("{}{}{}{}", queues.value().differing.empty() ? "" : "differing",
                                queues->unknown.empty() ? "" : "unknown", queues->short_queues.empty() ? "" : "short",
                                queues->unread.empty() ? "" : "unread");
        });
    brokers.run();
    EXPECT_EQ(finding, one.finding) << one.name;
  }
}

TEST(BrokerMetadata, ARefusedWriteStaysAGap) {
  Bodies target = kEmptyBodies;
  for (const std::int32_t code : {200, 353, 401, 15}) target[code] = "";
  const auto [writes, copied] = copy_to(target, false);
  EXPECT_THAT(writes, testing::ElementsAre(17, 200, 353, 401, 15, 15));
  EXPECT_EQ(std::ranges::count(copied.left, true, &MetadataGap::essential), 1);
  EXPECT_THAT(copied.refusal, testing::HasSubstr("code 16"));
}

TEST(BrokerMetadata, AResetOffsetIsCopiedOnlyBeforeTheTargetIsTheMaster) {
  Bodies target = kMasterBodies;
  target[request_code::kGetAllConsumerOffset] = R"({"offsetTable":{"t@g":{0:11,1:19}}})";
  EXPECT_THAT(copy_to(target, false).first, testing::ElementsAre(15, 15));
  EXPECT_THAT(copy_to(target, true).first, testing::ElementsAre(15));
}

}  // namespace
}  // namespace gantry::controller
