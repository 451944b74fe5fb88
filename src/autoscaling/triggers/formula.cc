#include "triggers/formula.h"

#include <algorithm>
#include <cctype>
#include <charconv>
#include <cmath>
#include <string>
#include <utility>

#include "triggers/delay_options.h"

namespace gantry::triggers {
namespace {

constexpr double kDefaultThreshold = 10;
constexpr double kThresholdMax = 1e12;

bool is_word_character(unsigned char letter) { return std::isalnum(letter) != 0 || letter == '_' || letter == '.'; }

// 0 if the word is no number.
double number_of(std::string_view word) {
  double value = 0;
  const auto [end, error] = std::from_chars(word.data(), word.data() + word.size(), value);
  return error == std::errc{} && end == word.data() + word.size() && std::isfinite(value) ? value : 0;
}

double largest_divisor(std::string_view formula) {
  std::string text = "(" + std::string(formula) + ")";
  std::erase_if(text, [](unsigned char letter) { return std::isspace(letter) != 0; });
  double largest = 1;
  for (auto word = std::ranges::find_if(text, is_word_character); word != text.end();) {
    const auto end = std::find_if_not(word, text.end(), is_word_character);
    const double constant = number_of(std::string_view(word, end));
    if (constant > 0 && word[-1] == '/') {
      largest = std::max(largest, constant);
    } else if (constant > 0 && (word[-1] == '*' || *end == '*')) {
      largest = std::max(largest, 1 / constant);
    }
    word = std::find_if(end, text.end(), is_word_character);
  }
  return largest;
}

// Whether the text has only names, calls and sums. With `is_one_term`, each sum must be within parentheses.
bool only_combines_triggers(std::string_view text, bool is_one_term) {
  int depth = 0;
  bool is_in_word = false;
  for (const unsigned char letter : text) {
    depth += static_cast<int>(letter == '(') - static_cast<int>(letter == ')');
    const bool was_in_word = std::exchange(is_in_word, is_word_character(letter));
    if (is_in_word ? !was_in_word && std::isalpha(letter) == 0 : !std::string_view("(),+").contains(letter))
      return false;
    if (letter == '+' && depth == 0 && is_one_term) return false;
  }
  return true;
}

// The factor of a formula that only combines its triggers and scales the result.
std::optional<double> factor_of(std::string_view formula) {
  std::string text(formula);
  std::erase_if(text, [](unsigned char letter) { return std::isspace(letter) != 0; });
  const std::size_t sign = text.find_last_of("*/");
  if (sign == std::string::npos) return only_combines_triggers(text, false) ? std::optional(1.0) : std::nullopt;
  const double constant = number_of(std::string_view(text).substr(sign + 1));
  if (constant <= 0 || !only_combines_triggers(std::string_view(text).substr(0, sign), true)) return std::nullopt;
  return text[sign] == '*' ? constant : 1 / constant;
}

}  // namespace

std::optional<double> activating_value(std::string_view formula, std::string_view target, std::string_view activation,
                                       std::size_t triggers) {
  const double threshold = number_of(activation);
  if (threshold <= 0) return 1;
  const auto factor = factor_of(formula);
  if (!factor) return std::nullopt;
  const double value = std::floor((threshold / *factor) + 1e-6) + 1;
  return value * *factor * static_cast<double>(triggers) <= number_of(target) ? std::optional(value) : std::nullopt;
}

std::int64_t formula_threshold(std::string_view formula, std::string_view target) {
  const double each = number_of(target);
  return std::llround(std::clamp(each > 0 ? each * largest_divisor(formula) : 0, kDefaultThreshold, kThresholdMax));
}

bool takes_formula_threshold(const TriggerDefinition& definition) {
  const auto depends_on_threshold = [](const Parameters::value_type& option) {
    return option.first.starts_with("lagThreshold") || option.first.starts_with("limitTo") ||
           option.first.starts_with("ensureEven");
  };
  return (definition.source == kDefaultSource || definition.source == "kafka") && !has_delay_options(definition) &&
         std::ranges::none_of(definition.metadata, depends_on_threshold);
}

}  // namespace gantry::triggers
