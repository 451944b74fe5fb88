#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "authorization/caller.h"
#include "authorization/request_rules.h"
#include "wire/lite.h"

namespace gantry::authorization {
namespace {

namespace code = wire::request_code;
using testing::ElementsAre;
using testing::HasSubstr;

constexpr std::int16_t k5_3_3 = 479, k5_5_0 = 513;

std::string entry(std::string_view resource, std::string_view decision = "Allow", std::string_view source = "") {
  return fmt::format(R"({{"resource":"{}","actions":["Pub","Sub"],"decision":"{}","sourceIps":[{}]}})", resource,
                     decision, source.empty() ? "" : fmt::format("{:?}", source));
}

std::string user(std::string_view name, std::string_view more = "") {
  return fmt::format(R"({{"username":"{}","password":"secret"{}}})", name, more);
}

const std::string kRoot = user("root", R"(,"userType":"Super")");

// The entries are alice's.
Source broker(const std::vector<std::string>& users, const std::vector<std::string>& entries,
              bool authenticates = false, std::int16_t version = k5_5_0) {
  const std::string acl = fmt::format(
      R"([{{"subject":"User:alice","policies":[{{"policyType":"Custom","entries":[{}]}}]}}])", fmt::join(entries, ","));
  auto listing =
      parse_listing({fmt::format("[{}]", fmt::join(users, ",")), entries.empty() ? "" : acl, "Main", version});
  return {"b", std::make_shared<const Listing>(std::move(listing.value())), authenticates};
}

Caller caller_of(const Directory& directory, std::string_view address = "10.0.0.1:1") {
  Caller caller;
  caller.set_address(wire::parse_host(address).value());
  caller.use(*directory.find("alice"));
  return caller;
}

bool may_publish(Caller& caller, const std::string& topic) {
  return caller.authorize(std::vector<Need>{{Resource::topic, topic, kPub}}).has_value();
}

wire::Command request(std::int32_t request_code, std::initializer_list<wire::Fields::Entry> fields) {
  wire::Command command = wire::make_request(request_code);
  for (const auto& [name, value] : fields) command.fields.add(name, value);
  return command;
}

std::vector<std::string> needs_text(const wire::Command& command) {
  const auto found = needs_of(command);
  std::vector<std::string> texts;
  for (const Need& need : found.value().needs) texts.push_back(to_string(need));
  return texts;
}

TEST(Policy, TheMostSpecificEntryDecidesAndOldBrokersMustAgree) {
  const struct {
    std::vector<std::string> entries;
    bool on_new, on_old;
  } cases[] = {
      {{entry("Topic:orders")}, true, true},
      {{entry("Topic:order"), entry("Group:orders"), entry("Namespace:*")}, false, false},
      {{entry("*", "Deny"), entry("Topic:*")}, true, true},
      {{entry("Topic:*"), entry("Topic:orders", "Deny")}, false, false},
      {{entry("Topic:o*"), entry("Topic:ord*", "Deny")}, false, false},
      {{entry("Topic:o*", "Deny"), entry("Topic:ord*")}, true, false},
      {{entry("Topic:orders"), entry("Topic:o*", "Deny")}, true, false},
      {{entry("Topic:o*", "Deny"), entry("Topic:orders")}, true, true},
      {{entry("Topic:orders"), entry("Topic:orders", "Deny")}, false, false},
      {{entry("Topic:orders", "Perhaps")}, false, false},
  };
  for (const auto& [entries, on_new, on_old] : cases) {
    for (const auto& [version, expected] : {std::pair(k5_5_0, on_new), std::pair(k5_3_3, on_old)}) {
      Caller caller = caller_of(Directory(std::vector{broker({user("alice")}, entries, false, version)}, {}));
      EXPECT_EQ(may_publish(caller, "orders"), expected) << version << testing::PrintToString(entries);
    }
  }
}

TEST(Policy, SourceAddresses) {
  const std::tuple<std::string_view, std::string_view, bool> cases[] = {
      {"10.0.0.1", "10.0.0.1:1", true},      {"10.0.0.1", "10.0.0.2:1", false},   {"10.0.0.9/29", "10.0.0.15:1", true},
      {"10.0.0.9/29", "10.0.0.16:1", false}, {"0.0.0.0/0", "[fd00::1]:1", false}, {"fd00::/8", "[fd12::1]:1", true},
      {"10.0.0.0/33", "10.0.0.1:1", false},  {"::/0", "10.0.0.1:1", true},        {"host/8", "10.0.0.1:1", false}};
  for (const auto& [source, address, expected] : cases) {
    const Directory directory(std::vector{broker({user("alice")}, {entry("*", "Allow", source)})}, {});
    Caller caller = caller_of(directory, address);
    EXPECT_EQ(may_publish(caller, "orders"), expected) << source << " " << address;
  }
  const Directory unclear(std::vector{broker({user("alice")}, {entry("*"), entry("Topic:*", "Deny", "host/8")})}, {});
  Caller caller = caller_of(unclear);
  EXPECT_FALSE(may_publish(caller, "orders"));
}

TEST(Caller, ForgetsItsDecisionsWhenItsAddressChanges) {
  Caller caller = caller_of(Directory(std::vector{broker({user("alice")}, {entry("*", "Allow", "10.0.0.1")})}, {}));
  EXPECT_FALSE(caller.is_known_to_publish(""));
  ASSERT_TRUE(may_publish(caller, "orders"));
  EXPECT_TRUE(caller.is_known_to_publish("orders"));
  caller.set_address(wire::parse_host("10.0.0.2:1").value());
  EXPECT_FALSE(caller.is_known_to_publish("orders"));
}

TEST(Caller, RejectsNamesThatBrokersCouldReadDifferently) {
  Caller caller = caller_of(Directory(std::vector{broker({user("alice")}, {entry("*")})}, {}));
  for (const std::string name : {"", "a@b", "a b", "a\xff"}) EXPECT_FALSE(may_publish(caller, name)) << name;
}

TEST(Directory, FileUsersReachOnlyBrokersWhoseUsersAreUnknown) {
  const DirectoryOptions options{.file_users = {{"bob", "key"}}};
  const Source plain{"plain"};
  const auto admits_bob = [&](const std::vector<Source>& sources) {
    return Directory(sources, options).find("bob") != nullptr;
  };
  EXPECT_TRUE(admits_bob({plain}));
  EXPECT_FALSE(admits_bob({broker({user("alice")}, {entry("*")})}));
  EXPECT_FALSE(admits_bob({plain, broker({user("alice")}, {entry("*")})}));
  EXPECT_TRUE(admits_bob({plain, broker({user("alice")}, {entry("*")}, true)}));
  EXPECT_EQ(Directory(std::vector{plain}, {.file_users = options.file_users, .admits_file_users = false}).size(), 0U);
}

TEST(Directory, WithoutAnyPolicyOnlyABrokerThatAuthenticatesDecidesItself) {
  for (const bool authenticates : {false, true}) {
    const std::vector sources{broker({user("alice")}, {}, authenticates)};
    Caller caller = caller_of(Directory(sources, {}));
    EXPECT_EQ(may_publish(caller, "orders"), authenticates);
    Caller checked = caller_of(Directory(sources, {.requires_policies = true}));
    EXPECT_FALSE(may_publish(checked, "orders"));
  }
}

TEST(Directory, LendsItsOwnKeyOnlyWhereItKnowsEveryPolicy) {
  const auto ack = [](std::string_view topic) {
    return request(code::kAckMessage, {{"topic", topic}, {"consumerGroup", "billing"}});
  };
  const auto signer = [](const std::vector<Source>& sources, const wire::Command& command) {
    const Directory directory(sources, {.own = wire::Credentials{"root", "secret", {}}});
    return directory.signer_of(**directory.find("alice"), command).access_key;
  };
  const Source usual = broker({kRoot, user("alice")}, {entry("*")}, true);
  EXPECT_EQ(signer({usual}, ack("%RETRY%billing_orders")), "root");
  EXPECT_EQ(signer({usual}, ack("%RETRY%billing+orders")), "root");
  EXPECT_EQ(signer({usual}, ack("%RETRY%billings_orders")), "alice");
  EXPECT_EQ(signer({usual}, ack("orders")), "alice");
  EXPECT_EQ(signer({broker({kRoot, user("alice")}, {entry("*", "Allow", "10.0.0.1")}, true)}, ack("orders")), "root");
  EXPECT_EQ(signer({usual, broker({kRoot}, {entry("*")}, true)}, ack("%RETRY%billing_orders")), "alice");
  EXPECT_EQ(signer({usual, Source{"hidden", nullptr, true}}, ack("%RETRY%billing_orders")), "alice");
}

TEST(Listing, AnErrorDoesNotQuoteSecrets) {
  const auto listing = parse_listing({.users = R"([{"password":"hunter2")"});
  ASSERT_FALSE(listing);
  EXPECT_THAT(listing.error().message, testing::Not(HasSubstr("hunter2")));
}

TEST(RequestRules, RetryTopicsBelongToTheirGroups) {
  const auto consume = [](std::int32_t request_code, std::string_view topic) {
    return needs_text(request(request_code, {{"topic", topic}, {"consumerGroup", "g"}}));
  };
  EXPECT_THAT(consume(code::kPullMessage, "%RETRY%other"), ElementsAre("Sub on Group:other", "Sub on Group:g"));
  EXPECT_THAT(consume(code::kPullMessage, "%RETRY%g_t"), ElementsAre("Sub on Group:g_t", "Sub on Group:g"));
  EXPECT_THAT(consume(code::kAckMessage, "%RETRY%g_t"), ElementsAre("Sub on Topic:t", "Sub on Group:g"));
  EXPECT_THAT(consume(code::kAckMessage, "%RETRY%g_%RETRY%g"), ElementsAre("Sub on Group:g", "Sub on Group:g"));
  EXPECT_THAT(consume(code::kPopMessage, "%DLQ%g"), ElementsAre("Sub on Topic:%DLQ%g", "Sub on Group:g"));
}

TEST(RequestRules, TheFieldThatBrokersReadIsChecked) {
  EXPECT_THAT(needs_text(request(code::kSendMessageV2, {{"b", "first"}, {"topic", "other"}, {"b", "last"}})),
              ElementsAre("Pub on Topic:last"));
  EXPECT_THAT(needs_text(request(code::kSendReplyMessageV2, {{"b", "t"}})), ElementsAre("Pub on Topic:t"));
  EXPECT_THAT(needs_text(request(code::kGetConsumeStats, {{"consumerGroup", "g"}, {"topicList", "a;b"}})),
              ElementsAre("Get on Group:g", "Get on Topic:a", "Get on Topic:b"));
}

TEST(RequestRules, EveryEntryOfABatchIsChecked) {
  wire::Command batch = wire::make_request(code::kBatchAckMessage);
  constexpr std::string_view kRest = R"("b":"AQ==","it":1,"pt":1,"q":0,"r":"0","rq":0,"so":0)";
  batch.body =
      fmt::format(R"({{"acks":[{{"c":"g","t":"a",{0}}},{{"c":"h","t":"b","topic":"unchecked",{0}}}]}})", kRest);
  EXPECT_THAT(needs_text(batch), ElementsAre("Sub on Group:g", "Sub on Topic:a", "Sub on Group:h", "Sub on Topic:b"));
  EXPECT_THAT(needs_of(batch)->body.value(), testing::Not(HasSubstr("unchecked")));
  batch.body = "{";
  EXPECT_EQ(needs_of(batch).error().code, Errc::permission_denied);
}

TEST(RequestRules, OnlySuperUsersReachLiteSubscriptionsWithoutGrpc) {
  Caller caller = caller_of(Directory(std::vector{broker({user("alice")}, {entry("Topic:t"), entry("Group:g")})}, {}));
  for (const std::int32_t request_code : {code::kPopLiteMessage, code::kLiteSubscriptionCtl})
    EXPECT_FALSE(caller.authorize(needs_of(request(request_code, {{"topic", "t"}, {"consumerGroup", "g"}}))->needs));
  EXPECT_THAT(needs_text(request(code::kGetLiteGroupInfo, {{"group", "g"}})), ElementsAre("Get on Group:g"));
}

TEST(RequestRules, ARequestWithoutNamesGetsAlmostNothing) {
  Caller caller = caller_of(Directory(std::vector{broker({user("alice")}, {entry("Topic:t")})}, {}));
  std::vector<std::int32_t> allowed;
  for (std::int32_t request_code = 0; request_code < 201'000; ++request_code) {
    const auto found = needs_of(wire::make_request(request_code));
    if (found && caller.authorize(found->needs)) allowed.push_back(request_code);
  }
  // For the first and the third, the stored message decides.
  EXPECT_THAT(allowed, ElementsAre(code::kViewMessageById, code::kUnregisterClient, code::kEndTransaction,
                                   code::kGetBrokerClusterInfo, code::kGetSystemTopicListFromNs,
                                   code::kGetSystemTopicListFromBroker));
}

TEST(SignatureCheck, AgreesWithTheSigner) {
  SignatureCheck check;
  wire::Command command = request(code::kQueryMessage, {{"topic", "t"}, {"key", "k"}, {"topic", "t"}});
  command.body = "body";
  wire::sign(command, {"alice", "secret", {}});
  for (const std::string secret : {"secret", "secret", "wrong", "", "secret"})
    EXPECT_EQ(check.is_signed_with(command, secret), secret == "secret");
  command.fields.add("_UNIQUE_KEY_QUERY", "false");
  EXPECT_FALSE(check.is_signed_with(command, "secret"));
  command.version = 399;
  EXPECT_TRUE(check.is_signed_with(command, "secret"));
  command.fields.add("topic", "another");
  EXPECT_FALSE(check.is_signed_with(command, "secret"));
}

}  // namespace
}  // namespace gantry::authorization
