#include "kafka/config/jaas_config.h"

#include <algorithm>
#include <optional>

#include "base/letter_case.h"
#include "base/trim.h"

namespace gantry::kafka {
namespace {

// The tokens of java.io.StreamTokenizer, as Kafka sets it up.
class JaasScanner {
 public:
  explicit JaasScanner(std::string_view text) : rest_(text) {}

  bool at_end() {
    skip_space_and_comments();
    return rest_.empty();
  }

  bool take(char symbol) {
    if (at_end() || rest_.front() != symbol) return false;
    rest_.remove_prefix(1);
    return true;
  }

  std::optional<std::string> word() {
    if (at_end()) return std::nullopt;
    if (rest_.front() == '"' || rest_.front() == '\'') return quoted_word();
    const auto end = std::ranges::find_if_not(rest_, [](char c) {
      return (lower(c) >= 'a' && lower(c) <= 'z') || (c >= '0' && c <= '9') || std::string_view("._-$").contains(c);
    });
    if (end == rest_.begin()) return std::nullopt;
    std::string text(rest_.begin(), end);
    rest_.remove_prefix(text.size());
    return text;
  }

 private:
  // Text that was copied from a web page often has no-break spaces.
  void skip_space_and_comments() {
    constexpr std::string_view kNoBreakSpace = "\u00a0";
    while (true) {
      rest_ = trimmed(rest_);
      if (rest_.starts_with(kNoBreakSpace)) {
        rest_.remove_prefix(kNoBreakSpace.size());
        continue;
      }
      if (!rest_.starts_with("//") && !rest_.starts_with("/*")) return;
      const std::string_view closing = rest_[1] == '/' ? "\n" : "*/";
      const std::size_t end = rest_.find(closing, 2);
      rest_.remove_prefix(end == std::string_view::npos ? rest_.size() : end + closing.size());
    }
  }

  std::optional<std::string> quoted_word() {
    std::string text;
    for (std::size_t i = 1; i < rest_.size(); ++i) {
      if (rest_[i] == rest_.front()) {
        rest_.remove_prefix(i + 1);
        return text;
      }
      const bool escaped = rest_[i] == '\\' && i + 1 < rest_.size();
      if (escaped) ++i;
      const std::size_t control = escaped ? std::string_view("abfnrtv").find(rest_[i]) : std::string_view::npos;
      text += control == std::string_view::npos ? rest_[i] : "\a\b\f\n\r\t\v"[control];
    }
    return std::nullopt;
  }

  std::string_view rest_;
};

}  // namespace

Result<JaasConfig> parse_jaas_config(std::string_view text) {
  JaasScanner scanner(text);
  const auto module = scanner.word();
  const std::string flag = lowered(scanner.word().value_or(""));
  if (!module || (flag != "required" && flag != "requisite" && flag != "sufficient" && flag != "optional"))
    return fail(Errc::invalid_argument, "expected a login module followed by `required`, without quotes around both");
  JaasConfig config{module->substr(module->rfind('.') + 1), {}};
  while (!scanner.take(';')) {
    if (scanner.at_end())
      return fail(Errc::invalid_argument, "expected ';' at the end; a line that continues must end with a backslash");
    const auto name = scanner.word();
    const auto value = name && scanner.take('=') ? scanner.word() : std::nullopt;
    if (!value)
      return fail(Errc::invalid_argument, "option {}: expected name=\"value\", with straight quotes",
                  config.options.size() + 1);
    config.options[*name] = *value;
  }
  if (!scanner.at_end()) return fail(Errc::invalid_argument, "expected nothing after the first ';'");
  return config;
}

}  // namespace gantry::kafka
