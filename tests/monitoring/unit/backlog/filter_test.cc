#include "backlog/filter.h"

#include <gtest/gtest.h>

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

}  // namespace
}  // namespace gantry::lag
