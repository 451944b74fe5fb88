// SQL92 filters. The input is an expression, then optionally a NUL and a message's properties.
#include "fuzz.h"
#include "sql92/expression.h"

namespace sql92 = gantry::sql92;

FUZZ_TARGET(input) {
  const std::string_view text = input.substr(0, input.find('\0'));
  const std::string_view properties = input.substr(std::min(text.size() + 1, input.size()));
  const auto expression = sql92::Expression::parse(text);
  if (!expression) {
    FUZZ_CHECK(text.size() > sql92::kBytesMax || expression.error().message.starts_with("position "));
    return;
  }
  const bool matches = expression->matches(properties);
  if (const auto opposite = sql92::Expression::parse(fmt::format("NOT ({})", text)))
    FUZZ_CHECK(!matches || !opposite->matches(properties));
}
