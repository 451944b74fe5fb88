#include "backlog/filter.h"

#include <algorithm>

#include "base/trim.h"
#include "queueing/subscription.h"
#include "sql92/expression.h"

namespace gantry::lag {

std::string_view MessageFilter::type_name() const {
  return type == Type::sql ? wire::kExpressionSql92 : wire::kExpressionTag;
}

std::optional<MessageFilter> tag_filter(std::string_view expression) {
  const auto subscription = queueing::subscribe("", expression, 0);
  if (subscription.sub_string != "*" && subscription.tags_set.empty()) return std::nullopt;
  return MessageFilter{MessageFilter::Type::tag, subscription.sub_string};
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
  // RocketMQ reads "a,b" as one tag. The lag would be 0, and the group would never scale up.
  if (!one_line.contains("||") && one_line.find_first_of(",|") != std::string::npos) {
    return fail(Errc::invalid_argument, "tags separated by '||' (for one tag that contains ',' or '|', append '||')");
  }
  if (auto filter = tag_filter(one_line)) return *filter;
  return fail(Errc::invalid_argument, "'*', or tags separated by '||'");
}

bool covers(const MessageFilter& filter, const MessageFilter& subscription) {
  if (filter.matches_everything()) return true;
  if (subscription.matches_everything() || filter.type != subscription.type) return false;
  if (filter.type == MessageFilter::Type::sql) return trimmed(filter.expression) == trimmed(subscription.expression);
  const queueing::Subscription counted = queueing::subscribe("", filter.expression, 0);
  const queueing::Subscription wanted = queueing::subscribe("", subscription.expression, 0);
  return std::ranges::all_of(wanted.tags_set, [&](const auto& tag) { return queueing::matches_tag(counted, tag); });
}

std::optional<MessageFilter> filter_to_count(const std::optional<MessageFilter>& written,
                                             const std::optional<MessageFilter>& subscribed, bool live) {
  if (!written) return subscribed;
  if (!subscribed || covers(*written, *subscribed)) return written;
  if (live || covers(*subscribed, *written)) return subscribed;
  if (written->type != subscribed->type) return MessageFilter{};
  if (written->type == MessageFilter::Type::tag) return tag_filter(written->expression + "||" + subscribed->expression);
  return MessageFilter{written->type, fmt::format("({}) OR ({})", written->expression, subscribed->expression)};
}

}  // namespace gantry::lag
