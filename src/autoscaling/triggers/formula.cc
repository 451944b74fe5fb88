#include "triggers/formula.h"

#include <algorithm>
#include <cctype>
#include <charconv>
#include <cmath>
#include <string>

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

}  // namespace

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
