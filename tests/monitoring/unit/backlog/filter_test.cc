#include "backlog/filter.h"

#include <gtest/gtest.h>

#include "backlog/recent_subscriptions.h"

namespace gantry::lag {
namespace {

TEST(ParseFilter, RejectsWhatWouldMatchNothing) {
  using enum MessageFilter::Type;
  const std::tuple<MessageFilter::Type, std::string_view, bool> cases[] = {
      {tag, "*", true},   {tag, "a || b\n", true}, {tag, "a,b", false},           {tag, "a|b", false},
      {tag, "||", false}, {sql, "a >", false},     {sql, "a IN ('x', 'y')", true}};
  for (const auto& [type, expression, is_valid] : cases) {
    const auto filter = parse_filter(type, expression);
    ASSERT_EQ(filter.has_value(), is_valid) << expression;
    EXPECT_TRUE(!filter || filter->type == type) << expression;
  }
}

TEST(FilterToCount, NeverExcludesWhatTheMembersSubscribeTo) {
  const MessageFilter sql{MessageFilter::Type::sql, "a > 1"}, other_sql{MessageFilter::Type::sql, "b > 1"};
  struct Case {
    std::optional<MessageFilter> written, subscribed;
    bool live;
    std::optional<MessageFilter> counted;
  };
  const std::vector<Case> cases{
      {{}, {}, false, {}},
      {tag_filter("a"), {}, false, tag_filter("a")},
      {{}, tag_filter("a"), false, tag_filter("a")},
      {tag_filter("a"), tag_filter("a||b"), true, tag_filter("a||b")},
      {tag_filter("a"), tag_filter("b"), true, tag_filter("b")},
      {tag_filter("a"), MessageFilter(), true, MessageFilter()},
      {tag_filter("a"), sql, true, sql},
      {tag_filter("a||b"), tag_filter("b"), true, tag_filter("a||b")},
      {MessageFilter(), sql, true, MessageFilter()},
      {tag_filter("a"), tag_filter("b"), false, tag_filter("a||b")},
      {tag_filter("a"), sql, false, MessageFilter()},
      {sql, other_sql, false, MessageFilter{MessageFilter::Type::sql, "(a > 1) OR (b > 1)"}},
  };
  for (std::size_t i = 0; i < cases.size(); ++i)
    EXPECT_EQ(filter_to_count(cases[i].written, cases[i].subscribed, cases[i].live), cases[i].counted) << i;
}

TEST(RecentSubscriptions, OutlastTheMembersUntilOthersReplaceThem) {
  const auto members_of = [](std::initializer_list<const char*> topics) {
    wire::ConsumerConnection members;
    members.connection_set.emplace_back();
    for (const char* topic : topics) members.subscription_table[topic].sub_string = "paid";
    return members;
  };
  RecentSubscriptions recent;
  recent.learn("g", members_of({"orders", "refunds", "%RETRY%g"}), 0);
  recent.learn("g", {}, 1);
  recent.learn("g", members_of({}), 2);
  EXPECT_EQ(recent.topics_of("g"), (std::set<std::string>{"orders", "refunds"}));
  EXPECT_EQ(recent.filter_of("g", "orders", {}, 3), tag_filter("paid"));
  EXPECT_EQ(recent.filter_of("g", "orders", {}, RecentSubscriptions::kFilterKeptForMs + 1), std::nullopt);
  recent.learn("g", members_of({"refunds"}), 4);
  EXPECT_EQ(recent.topics_of("g"), std::set<std::string>{"refunds"});
  EXPECT_EQ(recent.filter_of("g", "orders", {}, 5), std::nullopt);
}

}  // namespace
}  // namespace gantry::lag
