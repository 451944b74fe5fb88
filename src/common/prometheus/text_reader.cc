#include "prometheus/text_reader.h"

#include <algorithm>
#include <charconv>

#include "base/utf8.h"

namespace gantry::prometheus {
namespace {

constexpr std::size_t kScrapedSamplesMax = 100'000;

// Consumes one line from left to right. Blanks between tokens are skipped.
class LineCursor {
 public:
  explicit LineCursor(std::string_view line) : rest_(line) {}

  bool take(char expected) {
    skip_blanks();
    if (!rest_.starts_with(expected)) return false;
    rest_.remove_prefix(1);
    return true;
  }

  std::string_view token(std::string_view delimiters) {
    skip_blanks();
    const std::string_view token = rest_.substr(0, rest_.find_first_of(delimiters));
    rest_.remove_prefix(token.size());
    return token;
  }

  std::optional<std::string> quoted_text() {
    if (!take('"')) return std::nullopt;
    std::string text;
    for (std::size_t i = 0; i < rest_.size(); ++i) {
      if (rest_[i] == '"') {
        rest_.remove_prefix(i + 1);
        return text;
      }
      const bool escaped = rest_[i] == '\\' && i + 1 < rest_.size();
      if (escaped) ++i;
      text += escaped && rest_[i] == 'n' ? '\n' : rest_[i];
    }
    return std::nullopt;
  }

 private:
  void skip_blanks() { rest_.remove_prefix(std::min(rest_.find_first_not_of(" \t"), rest_.size())); }

  std::string_view rest_;
};

// Reads up to the closing brace. Older JMX exporters write a comma after the last label.
bool read_label_set(LineCursor& cursor, std::map<std::string, std::string>& labels) {
  while (!cursor.take('}')) {
    const std::string_view name = cursor.token(" \t=,}");
    if (name.empty() || !cursor.take('=')) return false;
    auto value = cursor.quoted_text();
    if (!value || !labels.emplace(name, std::move(*value)).second) return false;
    if (!cursor.take(',')) return cursor.take('}');
  }
  return true;
}

// Reads what follows the metric name. A timestamp or an exemplar after the value is ignored.
std::optional<ScrapedSample> read_sample(LineCursor& cursor) {
  ScrapedSample sample;
  if (cursor.take('{') && !read_label_set(cursor, sample.labels)) return std::nullopt;
  const auto value = parse_sample_value(cursor.token(" \t\r"));
  if (!value) return std::nullopt;
  sample.value = *value;
  return sample;
}

}  // namespace

std::optional<double> parse_sample_value(std::string_view text) {
  if (text.starts_with('+')) text.remove_prefix(1);
  double value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc{} || end != text.data() + text.size()) return std::nullopt;
  return value;
}

Result<std::vector<ScrapedSample>> read_samples(std::string_view text, std::string_view name) {
  text = without_byte_order_marks(text);
  std::vector<ScrapedSample> samples;
  for (std::size_t line = 1; !text.empty(); ++line) {
    const std::size_t end = std::min(text.find('\n'), text.size());
    LineCursor cursor(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
    if (cursor.token(" \t\r{") != name) continue;
    auto sample = read_sample(cursor);
    if (!sample) return fail(Errc::corrupt, "line {} is not a valid sample of {}", line, name);
    if (samples.size() == kScrapedSamplesMax) {
      return fail(Errc::resource_exhausted, "{} has more than {} samples", name, kScrapedSamplesMax);
    }
    samples.push_back(std::move(*sample));
  }
  return samples;
}

}  // namespace gantry::prometheus
