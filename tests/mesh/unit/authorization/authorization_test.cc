#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>

#include "authorization/caller.h"
#include "authorization/identities.h"
#include "authorization/request_rules.h"
#include "wire/codes.h"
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

StoredUser stored(const std::vector<std::string>& entries, std::string_view more = "", std::int16_t version = k5_5_0) {
  const std::string acl =
      fmt::format(R"({{"policies":[{{"policyType":"Custom","entries":[{}]}}]}})", fmt::join(entries, ","));
  return parse_user({fmt::format(R"({{"password":"secret"{}}})", more), entries.empty() ? "" : acl, "Main", version})
      .value();
}

Caller caller_of(const Account& account, std::string_view address = "10.0.0.1:1") {
  Caller caller;
  caller.set_address(wire::parse_host(address).value());
  caller.use(std::make_shared<const Account>(account));
  return caller;
}

Caller caller_with(const std::vector<std::string>& entries, std::string_view address = "10.0.0.1:1",
                   std::int16_t version = k5_5_0) {
  return caller_of({.policies = {stored(entries, "", version).policy}}, address);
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
      {{entry("Topic:pay*")}, false, false},
      {{entry("Topic")}, false, false},
      {{entry("Topic:*", "Deny"), entry("Topic:**")}, true, true},
  };
  for (const auto& [entries, on_new, on_old] : cases) {
    for (const auto& [version, expected] : {std::pair(k5_5_0, on_new), std::pair(k5_3_3, on_old)}) {
      Caller caller = caller_with(entries, "10.0.0.1:1", version);
      EXPECT_EQ(may_publish(caller, "orders"), expected) << version << testing::PrintToString(entries);
    }
  }
}

TEST(Policy, SourceAddresses) {
  const std::tuple<std::string_view, std::string_view, bool> cases[] = {
      {"10.0.0.1", "10.0.0.1:1", true},      {"10.0.0.1", "10.0.0.2:1", false},   {"10.0.0.9/29", "10.0.0.15:1", true},
      {"10.0.0.9/29", "10.0.0.16:1", false}, {"0.0.0.0/0", "[fd00::1]:1", false}, {"fd00::/8", "[fd12::1]:1", true},
      {"10.0.0.0/33", "10.0.0.1:1", false},  {"::/0", "10.0.0.1:1", true},        {"host/8", "10.0.0.1:1", false},
      {"10.0.0.1/x", "10.0.0.1:1", false}};
  for (const auto& [source, address, expected] : cases) {
    Caller caller = caller_with({entry("*", "Allow", source)}, address);
    EXPECT_EQ(may_publish(caller, "orders"), expected) << source << " " << address;
  }
  Caller caller = caller_with({entry("*"), entry("Topic:*", "Deny", "host/8")});
  EXPECT_FALSE(may_publish(caller, "orders"));
}

TEST(Caller, ForgetsItsDecisionsWhenItsAddressChanges) {
  Caller caller = caller_with({entry("*", "Allow", "10.0.0.1")});
  EXPECT_FALSE(caller.is_known_to_publish(""));
  ASSERT_TRUE(may_publish(caller, "orders"));
  EXPECT_TRUE(caller.is_known_to_publish("orders"));
  caller.set_address(wire::parse_host("10.0.0.2:1").value());
  EXPECT_FALSE(caller.is_known_to_publish("orders"));
}

TEST(Policy, AnEntryGrantsOnlyItsActionsAndNeverAdministration) {
  const auto policy = stored({entry("*")}).policy;
  EXPECT_EQ(decide(*policy, {}, {Resource::topic, "orders", kDelete}), Decision::no_match);
  EXPECT_EQ(decide(*policy, {}, {Resource::administration, "*", kAll}), Decision::no_match);
}

TEST(Policy, ANeedOfOldBrokersAppliesOnlyToThem) {
  const Need need{.resource = Resource::group, .name = "g", .actions = kSub, .is_legacy = true};
  EXPECT_EQ(decide(*stored({entry("Topic:t")}).policy, {}, need), Decision::allow);
  EXPECT_EQ(decide(*stored({entry("Topic:t")}, "", k5_3_3).policy, {}, need), Decision::no_match);
}

TEST(Policy, ConflictsTooManyToRankAsOldBrokersDoAreDenied) {
  std::vector<std::string> entries(31, entry("Topic:orders"));
  entries.push_back(entry("*", "Deny"));
  Caller caller = caller_with(entries, "10.0.0.1:1", k5_3_3);
  EXPECT_FALSE(may_publish(caller, "orders"));
}

TEST(RequestRules, NamesInABodyNeedPermissionForBothTheGroupAndTheTopic) {
  const char* lock = R"({"clientId":"c","consumerGroup":"g","mqSet":[{"topic":"t","brokerName":"a","queueId":0}]})";
  const std::pair<std::int32_t, const char*> cases[] = {
      {code::kHeartBeat,
       R"({"clientID":"c","consumerDataSet":[{"groupName":"g","subscriptionDataSet":[{"topic":"t"}]}]})"},
      {code::kLockBatchMq, lock},
      {code::kUnlockBatchMq, lock},
      {code::kQueryAssignment, R"({"clientId":"c","consumerGroup":"g","topic":"t"})"},
      {code::kCheckClientConfig, R"({"clientId":"c","group":"g","subscriptionData":{"topic":"t"}})"},
  };
  for (const auto& [request_code, body] : cases) {
    SCOPED_TRACE(request_code);
    wire::Command command = wire::make_request(request_code);
    command.body = body;
    const auto found = needs_of(command);
    ASSERT_TRUE(found) << found.error().message;
    const std::vector<Need>& needs = found->needs;
    EXPECT_TRUE(caller_with({entry("Group:g"), entry("Topic:t")}).authorize(needs));
    EXPECT_FALSE(caller_with({entry("Group:g"), entry("Topic:other")}).authorize(needs));
    EXPECT_FALSE(caller_with({entry("Group:other"), entry("Topic:t")}).authorize(needs));
    command.body = "{";
    EXPECT_FALSE(needs_of(command));
  }
}

TEST(Caller, KeepsItsDecisionsAndKnowsItsBarredBrokers) {
  const auto account = std::make_shared<const Account>(Account{.barred_brokers = {"b"}});
  Caller caller;
  caller.use(account);
  ASSERT_TRUE(may_publish(caller, "orders"));
  caller.use(account);
  caller.set_address(caller.address());
  EXPECT_TRUE(caller.is_known_to_publish("orders"));
  ASSERT_NE(caller.barred_brokers(), nullptr);
  EXPECT_THAT(*caller.barred_brokers(), ElementsAre("b"));
}

TEST(Caller, AStoredMessageIsJudgedByItsOwnTopic) {
  const auto may_get = [](const std::string& granted, std::string_view topic) {
    const PolicyEntry grant{.pattern = PolicyEntry::Pattern::literal, .name = granted, .actions = kGet, .allows = true};
    Caller caller = caller_of({.policies = {std::make_shared<const Policy>(Policy{.custom = {grant}})}});
    return caller.authorize_stored({.topic = topic}, kGet).has_value();
  };
  EXPECT_TRUE(may_get("orders", "orders"));
  EXPECT_TRUE(may_get("orders", "%LMQ%$orders$one"));
  EXPECT_TRUE(may_get("%RETRY%g", "%RETRY%g"));
  EXPECT_FALSE(may_get("orders", "payroll"));
}

TEST(Identities, EachLineMapsOneWholeIdentity) {
  const auto identities = Identities::parse("# users\n\nspiffe://a/b alice\r\n").value();
  EXPECT_EQ(identities.user_of("spiffe://a/b"), "alice");
  EXPECT_EQ(identities.user_of("spiffe://a/bc"), "");
  for (const auto* text : {"", "spiffe://a/* alice", "a alice", "spiffe://a/b alice\nspiffe://a/b bob"})
    EXPECT_FALSE(Identities::parse(text)) << text;
  EXPECT_THAT(Identities::without_user("").message, HasSubstr("no workload identity"));
}

TEST(Caller, RejectsNamesThatBrokersCouldReadDifferently) {
  Caller caller = caller_with({entry("*")});
  for (const std::string name : {"", "a@b", "a b", "a\xff"}) EXPECT_FALSE(may_publish(caller, name)) << name;
}

TEST(Brokers, FileUsersReachOnlyBrokersWhoseUsersAreUnknown) {
  const BrokerState plain, stores{.users = std::make_shared<const UserNames>(), .has_policies = true};
  BrokerState checks = stores;
  checks.authenticates = true;
  EXPECT_TRUE(admits_file_users({{"a", plain}}));
  EXPECT_FALSE(admits_file_users({{"a", stores}}));
  EXPECT_FALSE(admits_file_users({{"a", plain}, {"b", stores}}));
  EXPECT_TRUE(admits_file_users({{"a", plain}, {"b", checks}}));
}

// The user alice on the brokers a and b of one cluster, and c of another.
class UserRecordsTest : public testing::Test {
 protected:
  UserRecordsTest() {
    for (const std::string name : {"a", "b", "c"}) {
      brokers[name] = {.cluster = name == "c" ? "green" : "blue",
                       .users = std::make_shared<const UserNames>(),
                       .stores_policies = true,
                       .has_policies = true};
    }
  }

  void read(const std::string& broker, std::optional<StoredUser> user) {
    brokers[broker].is_readable = true;
    records.add(brokers, broker, {std::move(user), connections[broker]});
  }
  void stop(const std::string& broker) {
    brokers[broker].is_readable = false;
    ++connections[broker];
  }
  Account account(bool requires_policies = true) const {
    return records.resolve("alice", brokers, requires_policies).value().account;
  }

  // The brokers to which alice may send.
  std::string reach() const {
    const auto resolved = records.resolve("alice", brokers, true);
    if (!resolved || !resolved->account.refusal.empty()) return "";
    Caller caller = caller_of(resolved->account);
    std::string names;
    for (const auto& [name, state] : brokers) {
      if (may_publish(caller, "orders") && !resolved->account.barred_brokers.contains(name)) names += name;
    }
    return names;
  }

  const StoredUser allowed = stored({entry("Topic:orders")}), without_policy = stored({});
  const StoredUser changed = stored({entry("Topic:orders"), entry("Topic:new")});
  const StoredUser disabled = stored({entry("Topic:orders")}, R"(,"userStatus":"disable")");
  BrokerStates brokers;
  std::map<std::string, std::uint64_t> connections;
  UserRecords records;
};

TEST_F(UserRecordsTest, AGapAffectsOnlyItsBroker) {
  read("a", allowed);
  read("b", std::nullopt);
  EXPECT_EQ(reach(), "a");
  read("b", without_policy);
  EXPECT_EQ(reach(), "a");
  read("b", allowed);
  EXPECT_EQ(reach(), "ab");
}

TEST_F(UserRecordsTest, OthersDecideForABrokerWithoutAnyPolicy) {
  brokers["b"].has_policies = false;
  read("a", allowed);
  read("b", std::nullopt);
  EXPECT_EQ(reach(), "ab");
  brokers["b"].authenticates = true;
  EXPECT_EQ(reach(), "a");
}

TEST_F(UserRecordsTest, BrokersMustHaveTheUserAndAgreeOnItsPassword) {
  EXPECT_FALSE(records.resolve("alice", brokers, true));
  StoredUser other = allowed;
  other.secret = "another";
  read("a", allowed);
  read("b", other);
  EXPECT_EQ(reach(), "");
}

TEST_F(UserRecordsTest, ADeletionBarsTheBrokersOfItsClusterThatWereNeverRead) {
  brokers["b"].users = std::make_shared<const UserNames>(UserNames{{"alice", false}});
  read("c", allowed);
  ASSERT_EQ(reach(), "bc");
  records.add_deletion(brokers, "a", 0);
  EXPECT_EQ(reach(), "c");
}

TEST_F(UserRecordsTest, EveryBrokerThatHasThePolicyMustAllow) {
  read("a", allowed);
  read("c", stored({entry("Topic:payroll")}));
  EXPECT_EQ(reach(), "");
}

TEST_F(UserRecordsTest, ADeletionAppliesToItsClusterAndOutlivesItsBroker) {
  for (const auto& deleted : {std::optional<StoredUser>(), std::optional(without_policy)}) {
    for (const std::string name : {"a", "b", "c"}) read(name, allowed);
    ASSERT_EQ(reach(), "abc");
    read("a", deleted);
    EXPECT_EQ(reach(), "c");
    stop("a");
    read("b", allowed);
    EXPECT_EQ(reach(), "c");
    read("a", deleted);
    EXPECT_EQ(reach(), "c");
    EXPECT_TRUE(records.has_history(brokers));
  }
}

TEST_F(UserRecordsTest, ABrokerThatMissedADeletionDoesNotRestoreTheUser) {
  read("a", allowed);
  read("b", allowed);
  stop("b");
  read("a", std::nullopt);
  read("b", allowed);
  EXPECT_EQ(account().refusal, "was deleted on broker a");
  read("b", changed);
  EXPECT_EQ(reach(), "b");
}

TEST_F(UserRecordsTest, AReplacedBrokerHasDeletedNobody) {
  read("a", allowed);
  read("b", allowed);
  stop("b");
  read("b", std::nullopt);
  EXPECT_EQ(reach(), "a");
}

TEST_F(UserRecordsTest, AStoppedBrokersRecordCountsUntilTheUserIsChanged) {
  read("a", allowed);
  read("b", disabled);
  stop("b");
  brokers.erase("b");
  read("a", allowed);
  EXPECT_EQ(reach(), "");
  read("a", changed);
  EXPECT_EQ(reach(), "a");
}

TEST_F(UserRecordsTest, NoSeriesOfRestartsWidensAccess) {
  const std::vector<std::optional<StoredUser>> kinds{std::nullopt, allowed, allowed, without_policy, changed, disabled};
  for (unsigned seed = 0; seed < 2'000; ++seed) {
    std::mt19937 random(seed);
    const auto any_broker = [&] { return std::string(1, static_cast<char>('a' + (random() % 3))); };
    records = {};
    std::map<std::string, std::optional<StoredUser>> state;
    for (const std::string name : {"a", "b", "c"}) read(name, state[name] = kinds[random() % kinds.size()]);
    for (unsigned changes = random() % 4; changes > 0; --changes) {
      const std::string name = any_broker();
      read(name, state[name] = kinds[random() % kinds.size()]);
    }
    const std::string before = reach();
    for (int step = 0; step < 8; ++step) {
      const std::string name = any_broker();
      random() % 2 == 0 ? stop(name) : read(name, state[name]);
      ASSERT_EQ(reach(), before) << "seed " << seed;
    }
  }
}

TEST_F(UserRecordsTest, WithoutAnyPolicyOnlyABrokerThatAuthenticatesDecidesItself) {
  brokers = {{"a", {.users = std::make_shared<const UserNames>(), .stores_policies = true}}};
  read("a", without_policy);
  for (const bool authenticates : {false, true}) {
    brokers["a"].authenticates = authenticates;
    Caller caller = caller_of(account(false)), checked = caller_of(account(true));
    EXPECT_EQ(may_publish(caller, "orders"), authenticates);
    EXPECT_FALSE(may_publish(checked, "orders"));
  }
}

TEST_F(UserRecordsTest, TheProxyLendsItsOwnKeyOnlyWhereItKnowsEveryPolicy) {
  const auto is_lent = [&](std::string_view topic) {
    return needs_super_user(account(), request(code::kAckMessage, {{"topic", topic}, {"consumerGroup", "billing"}}));
  };
  for (auto& [name, state] : brokers) state.authenticates = true;
  read("a", allowed);
  EXPECT_TRUE(is_lent("%RETRY%billing_orders"));
  EXPECT_TRUE(is_lent("%RETRY%billing+orders"));
  EXPECT_FALSE(is_lent("%RETRY%billings_orders"));
  EXPECT_FALSE(is_lent("orders"));
  EXPECT_THAT(account().barred_brokers, ElementsAre("b", "c"));
  read("a", stored({entry("*", "Allow", "10.0.0.1")}));
  EXPECT_TRUE(is_lent("orders"));
  brokers["hidden"].authenticates = true;
  EXPECT_FALSE(is_lent("%RETRY%billing_orders"));
}

TEST(Listing, AnErrorDoesNotQuoteSecrets) {
  EXPECT_THAT(parse_user_names(R"([{"password":"hunter2")").error().message, testing::Not(HasSubstr("hunter2")));
  EXPECT_THAT(parse_user({.user = R"({"password":"hunter2")"}).error().message, testing::Not(HasSubstr("hunter2")));
}

TEST(RequestRules, BothProtocolsKeepWildcardsOutOfTopicsThatHoldOtherTopicsMessages) {
  Caller caller = caller_with(
      {entry("Topic:*"), entry("Group:*"), entry("Topic:payroll", "Deny"), entry("Topic:TRANS_CHECK_MAX_TIME_TOPIC")});
  const std::pair<std::string_view, bool> topics[] = {{"orders", true},
                                                      {"%RETRY%g", true},
                                                      {"TRANS_CHECK_MAX_TIME_TOPIC", true},
                                                      {"%LMQ%$orders$1", true},
                                                      {"%LMQ%$payroll$1", false},
                                                      {"%RETRY%hr", false},
                                                      {"%RETRY%hr_payroll", false},
                                                      {"SCHEDULE_TOPIC_XXXX", false},
                                                      {"rmq_sys_wheel_timer", false},
                                                      {"RMQ_SYS_TRACE_TOPIC", true},
                                                      {"rmq_sys_TRACE_DATA_eu", true},
                                                      {"RMQ_SYS_TRANS_HALF_TOPIC", false}};
  for (const auto& [topic, expected] : topics) {
    for (const std::int32_t read :
         {code::kPullMessage, code::kLitePullMessage, code::kPopMessage, code::kPeekMessage}) {
      const auto needs = needs_of(request(read, {{"topic", topic}, {"consumerGroup", "g"}}));
      EXPECT_EQ(caller.authorize(needs->needs).has_value(), expected) << topic << " " << read;
    }
    EXPECT_EQ(caller.authorize(needs_of_call(code::kPopMessage, topic, "g")).has_value(), expected) << topic;
  }
  // The timer delivers a message to whatever topic its properties name.
  EXPECT_TRUE(caller.authorize(needs_of(request(code::kEndTransaction, {{"topic", "rmq_sys_wheel_timer"}}))->needs));
  EXPECT_FALSE(caller.is_known_to_publish("rmq_sys_wheel_timer"));
  EXPECT_FALSE(caller.authorize(needs_of(request(code::kSendMessageV2, {{"b", "rmq_sys_wheel_timer"}}))->needs));
  EXPECT_TRUE(caller.authorize(needs_of(request(code::kSendMessageV2, {{"b", "RMQ_SYS_TRACE_TOPIC"}}))->needs));
}

TEST(RequestRules, TheRequestModeNeedsUpdateOnTheGroup) {
  wire::Command mode = wire::make_request(code::kSetMessageRequestMode);
  mode.body = R"({"consumerGroup":"g","topic":"t","mode":"POP","popShareQueueNum":0})";
  EXPECT_THAT(needs_text(mode), ElementsAre("Update on Group:g", "Sub or Update on Topic:t"));
}

TEST(RequestRules, RetryTopicsBelongToTheirGroups) {
  const auto consume = [](std::int32_t request_code, std::string_view topic) {
    return needs_text(request(request_code, {{"topic", topic}, {"consumerGroup", "g"}}));
  };
  EXPECT_THAT(consume(code::kPullMessage, "%RETRY%other"),
              ElementsAre("Sub on Group:other by name, without a wildcard", "Sub on Group:g"));
  EXPECT_THAT(consume(code::kPullMessage, "%RETRY%g_t"),
              ElementsAre("Sub on Group:g_t by name, without a wildcard", "Sub on Group:g"));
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
  Caller caller = caller_with({entry("Topic:t"), entry("Group:g")});
  for (const std::int32_t request_code : {code::kPopLiteMessage, code::kLiteSubscriptionCtl})
    EXPECT_FALSE(caller.authorize(needs_of(request(request_code, {{"topic", "t"}, {"consumerGroup", "g"}}))->needs));
  EXPECT_THAT(needs_text(request(code::kGetLiteGroupInfo, {{"group", "g"}})), ElementsAre("Get on Group:g"));
}

TEST(RequestRules, ARequestWithoutNamesGetsAlmostNothing) {
  Caller caller = caller_with({entry("Topic:t")});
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

TEST(RequestRules, NamesThatApacheChecksTwiceNeedBothPermissions) {
  const std::pair<std::vector<Need>, std::vector<std::string>> cases[] = {
      {needs_to_consume("%LMQ%$t$one", "g"), {"Sub on Group:g", "Sub on Topic:t", "Sub on Topic:%LMQ%$t$one"}},
      {needs_to_consume("t", "%RETRY%g"), {"Sub on Group:%RETRY%g", "Sub on Group:g", "Sub on Topic:t"}},
      {needs_of_call(code::kGetRouteinfoByTopic, "t", ""), {"Pub or Sub or Get on Topic:t", "Pub or Sub on Topic:t"}},
      {needs_of_call(code::kSendMessage, "t", ""), {"Pub on Topic:t"}},
      {needs_of_call(code::kPopMessage, "", "g"), {"Sub on Group:g"}},
      {needs_of_call(code::kPopMessage, "%RETRY%g", "g"),
       {"Sub on Group:g", "Sub on Group:g", "Sub on Topic:%RETRY%g"}},
      {needs_of(request(code::kSendMessage, {{"topic", "%RETRY%g"}, {"group", "h"}})).value().needs,
       {"Sub on Group:g", "Sub on Group:h"}},
      {{need_of_origin("%RETRY%h_t", kSub, "g")}, {"Sub on Group:h_t by name, without a wildcard"}},
      {needs_of(request(code::kGetBrokerRuntimeInfo, {})).value().needs, {"Get on Cluster:*"}},
      {needs_of(request(code::kGetAllTopicConfig, {})).value().needs, {"Get or List on Topic:*"}},
      {needs_of(request(code::kGetAllConsumerOffset, {})).value().needs, {"Get or List on Group:*"}},
  };
  for (const auto& [needs, expected] : cases) {
    std::vector<std::string> texts;
    for (const Need& need : needs) texts.push_back(to_string(need));
    EXPECT_EQ(texts, expected);
  }
}

TEST(Listing, ReadsTheNamesAndOnlyThePolicyOfEachType) {
  EXPECT_EQ(parse_user_names(R"([{"username":"alice"},{}])").value(), (UserNames{{"alice", false}}));
  const std::string acl = fmt::format(R"({{"policies":[{{"policyType":"Default","entries":[{}]}}]}})", entry("*"));
  const StoredUser user = parse_user({"{}", acl, "Main", k5_5_0}).value();
  EXPECT_TRUE(user.policy->custom.empty());
  EXPECT_EQ(user.policy->defaults.size(), 1U);
  EXPECT_FALSE(parse_user({"{}", "[", "Main", k5_5_0}));
}

TEST(SignatureCheck, AnEmptySecretSignsNothing) {
  wire::Command command = request(code::kQueryMessage, {});
  wire::sign(command, {"alice", "", {}});
  EXPECT_FALSE(SignatureCheck().is_signed_with(command, ""));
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
