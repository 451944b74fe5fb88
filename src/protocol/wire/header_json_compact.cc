#include "wire/header_json_compact.h"

#ifdef __SSE2__
#include <emmintrin.h>
#endif

#include <array>
#include <bit>
#include <cstdint>
#include <cstring>
#include <utility>

#include "wire/json_plain.h"
#include "wire/language.h"

namespace gantry::wire {
namespace {

constexpr std::size_t kCompactBytesMax = 4'096;

// The first quote, backslash or unprintable byte from `at` on. There must be one before `end`.
const char* end_of_plain(const char* at, [[maybe_unused]] const char* end) {
#ifdef __SSE2__
  for (; end - at >= 16; at += 16) {
    const __m128i bytes = _mm_loadu_si128(reinterpret_cast<const __m128i*>(at));
    // After adding 1, the bytes from 0x7f on are negative or 0, so one signed comparison finds all unprintable ones.
    const __m128i unprintable = _mm_cmplt_epi8(_mm_add_epi8(bytes, _mm_set1_epi8(1)), _mm_set1_epi8(0x21));
    const __m128i special =
        _mm_or_si128(_mm_cmpeq_epi8(bytes, _mm_set1_epi8('"')), _mm_cmpeq_epi8(bytes, _mm_set1_epi8('\\')));
    if (const auto found = static_cast<unsigned>(_mm_movemask_epi8(_mm_or_si128(unprintable, special))))
      return at + std::countr_zero(found);
  }
#endif
  while (kPlain[static_cast<unsigned char>(*at)]) ++at;
  return at;
}

// Every function returns false for text that is not compact. Strings begin at or before the header's last quote, so
// that quote ends each scan, and the loops need no other bound.
class CompactReader {
 public:
  using Scratch = std::array<char, kCompactBytesMax>;

  // `scratch` is no member, so that the compiler can keep the members in registers.
  CompactReader(std::string_view header, const FrameLimits& limits, Command& command, Scratch& scratch)
      : at_(header.data()),
        end_(at_ + header.size()),
        last_quote_(at_ + header.rfind('"')),
        limits_(limits),
        command_(command),
        scratch_(scratch) {}

  bool read() {
    if (!take("{")) return false;
    while (member()) {
      if (!take(",")) return take("}") && at_ == end_;
    }
    return false;
  }

 private:
  template <std::size_t Size>
  bool take(const char (&literal)[Size]) {
    if (std::cmp_less(end_ - at_, Size - 1) || std::memcmp(at_, literal, Size - 1) != 0) return false;
    at_ += Size - 1;
    return true;
  }

  bool member() {
    if (take(R"("code":)")) return integer(command_.code);
    if (take(R"("extFields":)")) return fields();
    if (take(R"("flag":)")) return integer(command_.flag);
    if (take(R"("opaque":)")) return integer(command_.opaque);
    if (take(R"("version":)")) return integer(command_.version);
    if (take(R"("serializeTypeCurrentRPC":"JSON")")) return true;
    std::string_view text;
    if (take(R"("language":)")) {
      if (!string(text) || text.empty() || text[0] < 'A') return false;  // A language can also be a number.
      command_.language = language_of(text);
      return true;
    }
    if (!take(R"("remark":)") || !string(text)) return false;
    command_.remark.assign(text);
    return true;
  }

  template <class Int>
  bool integer(Int& out) {
    constexpr std::ptrdiff_t kDigitsMax = 10;
    const bool is_negative = take("-");
    const char* const begin = at_;
    std::int64_t value = 0;
    while (at_ != end_ && at_ - begin < kDigitsMax && *at_ >= '0' && *at_ <= '9') value = value * 10 + (*at_++ - '0');
    if (is_negative) value = -value;
    if (at_ == begin || !std::in_range<Int>(value)) return false;
    out = static_cast<Int>(value);
    return true;
  }

  // Stops at the first quote, backslash or unprintable byte.
  std::string_view unescaped_run() {
    const char* const begin = at_;
    at_ = end_of_plain(begin, end_);
    return {begin, at_};
  }

  bool open_string() { return at_ < last_quote_ && take("\""); }

  // A view of the header, or of `scratch_` if the string has escapes.
  bool string(std::string_view& out) {
    if (!open_string()) return false;
    out = unescaped_run();
    if (*at_ == '\\' && !unescape(out)) return false;
    return *at_++ == '"';
  }

  // Takes only \u000X, because message properties are separated by \u0001 and \u0002.
  bool unescape(std::string_view& text) {
    char* to = scratch_.data() + text.copy(scratch_.data(), text.size());
    while (take("\\u000")) {
      if (*at_ < '0' || *at_ > '9') return false;
      *to++ = static_cast<char>(*at_++ - '0');
      const std::string_view run = unescaped_run();
      to += run.copy(to, run.size());
    }
    text = {scratch_.data(), to};
    return true;
  }

  bool fields() {
    const char* const begin = at_;
    if (!command_.fields.empty() || !take("{")) return false;
    Fields::Reader reader(command_.fields, Serialization::json, {begin, end_});
    for (std::size_t count = 0; count < limits_.fields_max && open_string(); ++count) {
      const std::string_view key = unescaped_run();
      std::string_view value;
      if (!take(R"(":)") || !string(value)) return false;
      if (value.data() == scratch_.data()) {
        reader.add(key, value);
      } else {
        reader.add_within(key, value);
      }
      if (take(",")) continue;
      reader.end(static_cast<std::size_t>(at_ + 1 - begin));
      return take("}");
    }
    return false;
  }

  const char* at_;
  const char* end_;
  const char* last_quote_;
  const FrameLimits& limits_;
  Command& command_;
  Scratch& scratch_;
};

}  // namespace

[[gnu::flatten]] bool decode_compact_json_header(std::string_view header, const FrameLimits& limits, Command& command) {
  if (header.size() > kCompactBytesMax || !header.starts_with("{\"")) return false;
  CompactReader::Scratch scratch;  // NOLINT(*-member-init): clearing it would cost more than the reading.
  if (CompactReader(header, limits, command, scratch).read()) return true;
  command.fields = {};
  return false;
}

}  // namespace gantry::wire
