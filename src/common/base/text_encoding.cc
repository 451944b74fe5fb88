#include "base/text_encoding.h"

#include <boost/locale/utf.hpp>

#include "base/utf8.h"

namespace gantry {

std::string decode_text(std::string_view bytes) {
  const bool is_big_endian = bytes.starts_with("\xFE\xFF");
  if (!is_big_endian && !bytes.starts_with("\xFF\xFE")) return std::string(without_byte_order_marks(bytes));
  std::u16string units;
  for (std::size_t at = 0; at + 1 < bytes.size(); at += 2) {
    const auto high = static_cast<unsigned char>(bytes[is_big_endian ? at : at + 1]);
    const auto low = static_cast<unsigned char>(bytes[is_big_endian ? at + 1 : at]);
    units.push_back(static_cast<char16_t>((high * 256U) + low));
  }
  std::string text;
  for (auto next = units.cbegin(); next != units.cend();)
    append_code_point(boost::locale::utf::utf_traits<char16_t>::decode(next, units.cend()), text);
  if (bytes.size() % 2 != 0) append_code_point(kReplacementCharacter, text);
  return std::string(without_byte_order_marks(text));
}

}  // namespace gantry
