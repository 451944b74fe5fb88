#include "lag/filter.h"

#include <algorithm>

#include "queueing/subscription.h"
#include "sql92/expression.h"

namespace gantry::lag {

std::string_view MessageFilter::type_name() const {
  return type == Type::sql ? wire::kExpressionSql92 : wire::kExpressionTag;
}

Result<MessageFilter> parse_filter(MessageFilter::Type type, std::string_view expression) {
  if (type == MessageFilter::Type::sql) {
    const auto parsed = sql92::Expression::parse(expression);
    if (!parsed) return fail(Errc::invalid_argument, "an SQL92 expression ({})", parsed.error().message);
    return MessageFilter{type, std::string(expression)};
  }
  // A YAML block scalar ends with a newline, which would become part of the last tag.
  std::string one_line(expression);
  std::ranges::replace_if(one_line, [](char c) { return c == '\n' || c == '\r'; }, ' ');
  const auto subscription = queueing::subscribe("", one_line, 0);
  if (subscription.sub_string != "*" && subscription.tags_set.empty()) {
    return fail(Errc::invalid_argument, "'*', or tags separated by '||'");
  }
  return MessageFilter{type, subscription.sub_string};
}

}  // namespace gantry::lag
