#include "http/list_parameters.h"

#include "base/letter_case.h"
#include "base/parse_number.h"
#include "base/trim.h"

namespace gantry::http {

const std::string* ListParameters::take(std::string_view name) {
  taken_ += (taken_.empty() ? "" : ", ") + std::string(name);
  const auto given = given_.find(name);
  if (given == given_.end()) return nullptr;
  ++found_;
  return given->second.empty() ? nullptr : &given->second;
}

void ListParameters::refuse(std::string_view name, std::string_view expected, std::string_view got) {
  if (wrong_) wrong_ = fail(Errc::invalid_argument, "{}: expected {}, got \"{}\"", name, expected, got);
}

void ListParameters::search(std::string_view name, std::string& to) {
  const std::string* text = take(name);
  if (text == nullptr) return;
  if (text->size() > kSearchBytesMax)
    return refuse(name, fmt::format("up to {} bytes", kSearchBytesMax), text->substr(0, 20) + "…");
  to = lowered(std::string(trimmed(*text)));
}

void ListParameters::number(std::string_view name, std::size_t most, std::size_t& to) {
  const std::string* text = take(name);
  if (text == nullptr) return;
  const auto value = parse_number<std::size_t>(*text);
  if (!value || *value > most) return refuse(name, fmt::format("a number up to {}", most), *text);
  to = *value;
}

Result<void> ListParameters::end() const {
  if (!wrong_ || found_ == given_.size()) return wrong_;
  for (const auto& [name, value] : given_) {
    if ((", " + taken_ + ", ").find(", " + name + ", ") == std::string::npos)
      return fail(Errc::invalid_argument, "{}: expected one of {}", name, taken_);
  }
  return {};
}

}  // namespace gantry::http
