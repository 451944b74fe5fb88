// The bodies have the form in which Apache brokers write them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "controller/metadata/metadata_transfer.h"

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

// Returns the codes of the writes. The target denies those that are not in `target`.
std::pair<std::vector<std::int32_t>, MetadataCopied> copy_to(const Bodies& target, bool offsets_only_rise) {
  std::vector<std::function<void()>> responses;
  std::pair<std::vector<std::int32_t>, MetadataCopied> result;
  const BrokerCall call = [&](const std::string&, const wire::Command& request, std::int64_t,
                              const BrokerResponse& done) {
    if (std::ranges::count(kMetadataRequests, request.code) == 0) result.first.push_back(request.code);
    responses.emplace_back([&target, code = request.code, done] { done(response_from(target, code)); });
  };
  copy_metadata(call, {std::make_shared<BrokerMetadata>(metadata_from(kMasterBodies)), "a:2", {}, offsets_only_rise},
                [&](const Result<MetadataCopied>& copied) { result.second = copied.value(); });
  while (!responses.empty()) {
    for (const auto& respond : std::exchange(responses, {})) respond();
  }
  return result;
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
