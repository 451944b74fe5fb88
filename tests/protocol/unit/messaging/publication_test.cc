#include "messaging/publication.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <tuple>

#include "messaging/strict_limits.h"
#include "wire/codes.h"
#include "wire/compression.h"

namespace gantry::messaging {
namespace {

constexpr std::size_t kBodyBytesMax = 200;

// What a producer sets in a message.
struct Draft {
  v2::MessageType type = v2::NORMAL;
  std::string id = "id", tag, key, group, lite_topic, born_host;
  std::int32_t priority = 0;
  std::optional<std::int64_t> due_ms;
  std::int64_t recovery_ms = 0;
  std::vector<std::pair<std::string, std::string>> properties;
  std::string body = "body";
  v2::Encoding encoding = v2::IDENTITY;

  v2::Message message() const {
    v2::Message result;
    result.set_body(body);
    for (const auto& [name, value] : properties) {
      v2::Property& property = *result.add_user_properties();
      property.set_key(name);
      property.set_value(value);
    }
    v2::SystemProperties& system = *result.mutable_system_properties();
    system.set_message_type(type);
    system.set_message_id(id);
    system.set_tag(tag);
    system.add_keys(key);
    system.set_message_group(group);
    system.set_lite_topic(lite_topic);
    system.set_born_host(born_host);
    system.set_priority(priority);
    system.set_body_encoding(encoding);
    if (due_ms) set_ms(*system.mutable_delivery_timestamp(), *due_ms);
    set_ms(*system.mutable_orphaned_transaction_recovery_duration(), recovery_ms);
    return result;
  }
};

Outcome<Publication> publish(const std::vector<Draft>& drafts, const std::string& topic = "t") {
  v2::SendMessageRequest request;
  for (const Draft& draft : drafts) *request.add_messages() = draft.message();
  return publication_of(request, topic, kBodyBytesMax, 0);
}

template <class T>
v2::Code status_of(const Outcome<T>& outcome) {
  return outcome ? v2::OK : outcome.error().code;
}

std::string readable_properties(std::string encoded) {
  std::ranges::replace(encoded, '\x01', '=');
  std::ranges::replace(encoded, '\x02', ';');
  return encoded;
}

std::string zlib_of(std::string_view body) { return wire::compress(wire::Compression::zlib, body).value(); }

TEST(Publication, EachTypeGetsThePropertiesThatBrokersActOn) {
  const std::tuple<Draft, v2::MessageType, std::string> cases[] = {
      {{.tag = "a", .key = "k"}, v2::NORMAL, "TAGS=a;KEYS=k;"},
      {{.group = "g"}, v2::FIFO, "__SHARDINGKEY=g;"},
      {{.due_ms = 1'500}, v2::DELAY, "TIMER_DELIVER_MS=1500;"},
      {{.lite_topic = "l"}, v2::LITE, "__LITE_TOPIC=l;"},
      {{.priority = 3}, v2::PRIORITY, "_SYS_MSG_PRIORITY_=3;"},
      {{.type = v2::TRANSACTION}, v2::TRANSACTION, "TRAN_MSG=true;PGROUP=t;"},
      {{.type = v2::TRANSACTION, .recovery_ms = 9'000},
       v2::TRANSACTION,
       "TRAN_MSG=true;PGROUP=t;CHECK_IMMUNITY_TIME_IN_SECONDS=9;"},
  };
  for (const auto& [draft, type, properties] : cases) {
    const Publication publication = publish({draft}).value();
    EXPECT_EQ(publication.type, type) << properties;
    EXPECT_EQ(readable_properties(publication.properties), "UNIQ_KEY=id;" + properties);
  }
}

TEST(Publication, AnInvalidMessageIsRejectedAloneAndInABatch) {
  const std::pair<Draft, v2::Code> cases[] = {
      {{.group = "g", .due_ms = 1}, v2::MESSAGE_PROPERTY_CONFLICT_WITH_TYPE},
      {{.type = v2::LITE}, v2::ILLEGAL_LITE_TOPIC},
      {{.type = v2::FIFO}, v2::ILLEGAL_MESSAGE_GROUP},
      {{.type = v2::DELAY}, v2::ILLEGAL_DELIVERY_TIME},
      {{.priority = -1}, v2::BAD_REQUEST},
      {{.id = ""}, v2::ILLEGAL_MESSAGE_ID},
      {{.tag = "a|b"}, v2::ILLEGAL_MESSAGE_TAG},
      {{.key = "\n"}, v2::ILLEGAL_MESSAGE_KEY},
      {{.born_host = "\x02"}, v2::BAD_REQUEST},
      {{.properties = {{"REAL_TOPIC", "other"}}}, v2::ILLEGAL_MESSAGE_PROPERTY_KEY},
      {{.properties = {{"name", "\x02"}}}, v2::ILLEGAL_MESSAGE_PROPERTY_KEY},
      {{.properties = {{"name", std::string(17'000, 'x')}}}, v2::MESSAGE_PROPERTIES_TOO_LARGE},
      {{.key = std::string(32'000, 'x')}, v2::MESSAGE_PROPERTIES_TOO_LARGE},
      {{.body = std::string(kBodyBytesMax + 1, 'x')}, v2::MESSAGE_BODY_TOO_LARGE},
      {{.body = zlib_of(std::string(kBodyBytesMax + 1, 'x')), .encoding = v2::GZIP}, v2::MESSAGE_BODY_TOO_LARGE},
      {{.body = "\x1f\x8b", .encoding = v2::GZIP}, v2::NOT_IMPLEMENTED},
      {{.encoding = v2::GZIP}, v2::MESSAGE_CORRUPTED},
  };
  for (int number = 0; const auto& [draft, expected] : cases) {
    SCOPED_TRACE(++number);
    EXPECT_EQ(status_of(publish({draft})), expected);
    EXPECT_EQ(status_of(publish({Draft{}, draft})), expected);
  }
  EXPECT_EQ(status_of(publish({Draft{.group = "\x02"}})), v2::ILLEGAL_MESSAGE_GROUP);
  EXPECT_EQ(status_of(publish({Draft{.due_ms = -1'000}})), v2::ILLEGAL_DELIVERY_TIME);
  EXPECT_EQ(status_of(publish({Draft{}}, "SCHEDULE_TOPIC_XXXX")), v2::ILLEGAL_TOPIC);
}

TEST(Publication, ACompressedBodyIsStoredPlain) {
  EXPECT_EQ(publish({Draft{.body = zlib_of("plain"), .encoding = v2::GZIP}}).value().body, "plain");
}

TEST(Publication, ABatchHasLimitsAndNamesItsGroup) {
  EXPECT_EQ(readable_properties(publish(std::vector(2, Draft{.group = "g"})).value().properties), "__SHARDINGKEY=g;");
  EXPECT_EQ(status_of(publish(std::vector(2, Draft{.due_ms = 1}))), v2::NOT_IMPLEMENTED);
  EXPECT_EQ(status_of(publish(std::vector(10, Draft{}))), v2::MESSAGE_BODY_TOO_LARGE);
  EXPECT_EQ(status_of(publish(std::vector(1'025, Draft{}))), v2::BAD_REQUEST);
}

TEST(SendResponse, CarriesTheHandlesOfAStoredMessage) {
  wire::Command stored;
  EXPECT_EQ(status_of(send_response({}, "a", stored)), v2::INTERNAL_SERVER_ERROR);
  stored.fields.add("msgId", "7F00000100002A9F0000000000001000");
  stored.fields.add("queueId", "1");
  stored.fields.add("queueOffset", "7");
  stored.fields.add("recallHandle", "handle");
  const auto batch = send_response({.message_ids = {"x", "y"}}, "a", stored).value();
  EXPECT_EQ(batch.entries(1).offset(), 8);
  EXPECT_EQ(batch.entries(0).recall_handle(), "handle");
  EXPECT_EQ(batch.entries(0).transaction_id(), "");
  const Publication half{.type = v2::TRANSACTION, .message_ids = {"x"}};
  EXPECT_EQ(send_response(half, "a", stored).value().entries(0).transaction_id(), "7:4096:a");
  stored.fields.set("msgId", "?");
  EXPECT_EQ(status_of(send_response(half, "a", stored)), v2::INTERNAL_SERVER_ERROR);
}

TEST(SendResponse, NamesTheLikelyCauseOfARejection) {
  const wire::Command illegal = wire::make_response({}, wire::response_code::kMessageIllegal);
  EXPECT_EQ(status_of(send_response({}, "a", illegal)), v2::BAD_REQUEST);
  EXPECT_EQ(status_of(send_response({.type = v2::DELAY}, "a", illegal)), v2::ILLEGAL_DELIVERY_TIME);
  const wire::Command crash = wire::make_response({}, wire::response_code::kSystemError, "NullPointerException");
  EXPECT_EQ(status_of(send_response({.has_empty_body = true}, "a", crash)), v2::MESSAGE_BODY_EMPTY);
}

TEST(StrictLimits, RejectMessagesThatOnlyGantryAccepts) {
  const std::pair<Draft, v2::Code> cases[] = {
      {{.group = std::string(63, 'g')}, v2::OK},
      {{.group = std::string(64, 'g')}, v2::ILLEGAL_MESSAGE_GROUP},
      {{.due_ms = 86'400'000}, v2::OK},
      {{.due_ms = 86'400'001}, v2::ILLEGAL_DELIVERY_TIME},
      {{.type = v2::TRANSACTION, .recovery_ms = 3'601'000}, v2::BAD_REQUEST},
      {{.body = ""}, v2::MESSAGE_BODY_EMPTY},
      {{.tag = " "}, v2::ILLEGAL_MESSAGE_TAG},
      {{.key = " "}, v2::ILLEGAL_MESSAGE_KEY},
      {{.key = std::string(17'000, 'x')}, v2::MESSAGE_PROPERTIES_TOO_LARGE},
      {{.properties = {{"name", "\xc2\x85"}}}, v2::ILLEGAL_MESSAGE_PROPERTY_KEY},
      {{.properties = {{"__LITE_TOPIC", "l"}}}, v2::ILLEGAL_MESSAGE_PROPERTY_KEY},
  };
  for (int number = 0; const auto& [draft, expected] : cases) {
    SCOPED_TRACE(++number);
    EXPECT_EQ(status_of(publish({draft})), v2::OK);
    EXPECT_EQ(status_of(check_strictly(draft.message(), 0)), expected);
  }
}

TEST(StrictLimits, RejectSystemNamesAndShortDeadlines) {
  EXPECT_TRUE(check_topic_strictly("orders"));
  EXPECT_FALSE(check_topic_strictly("TBW102"));
  EXPECT_TRUE(check_group_strictly(std::string(120, 'g')));
  EXPECT_FALSE(check_group_strictly(std::string(121, 'g')));
  EXPECT_FALSE(check_group_strictly("CID_RMQ_SYS_TRANS"));
  EXPECT_TRUE(check_deadline_strictly(5'000));
  EXPECT_FALSE(check_deadline_strictly(4'999));
}

}  // namespace
}  // namespace gantry::messaging
