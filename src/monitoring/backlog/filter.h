// A consumer group's message filter.
#pragma once

#include <compare>
#include <optional>
#include <string>
#include <string_view>

#include "base/error.h"

namespace gantry::lag {

struct MessageFilter {
  enum class Type { tag, sql };

  Type type = Type::tag;
  std::string expression = "*";

  bool matches_everything() const { return type == Type::tag && expression == "*"; }
  // The name in RocketMQ's protocol: TAG or SQL92.
  std::string_view type_name() const;
  auto operator<=>(const MessageFilter&) const = default;
};

// Reads a tag expression as brokers do. Empty if it is neither '*' nor names a tag.
std::optional<MessageFilter> tag_filter(std::string_view expression);

// Checks an expression that a user wrote. The error's message says what was expected.
Result<MessageFilter> parse_filter(MessageFilter::Type type, std::string_view expression);

// Whether `filter` accepts every message that `subscription` accepts. SQL expressions are compared as text.
bool covers(const MessageFilter& filter, const MessageFilter& subscription);

// The filter that a trigger counts with, given its option and the group's subscription. Empty if both are.
// A subscription that is not `live` may be older or newer than the option, so the messages of both count.
std::optional<MessageFilter> filter_to_count(const std::optional<MessageFilter>& written,
                                             const std::optional<MessageFilter>& subscribed, bool live);

}  // namespace gantry::lag
