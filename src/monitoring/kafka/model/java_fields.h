// Reads the big-endian fields that Java's DataOutput and Kafka's protocol write. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace gantry::kafka {

// Past the end of the input, every field is empty or 0, and `truncated` is set.
struct JavaFields {
  std::string_view rest;
  bool truncated = false;

  std::string_view bytes(std::size_t count) {
    truncated |= count > rest.size();
    const std::string_view taken = truncated ? std::string_view() : rest.substr(0, count);
    rest.remove_prefix(taken.size());
    return taken;
  }

  // `size` is at most 4 bytes.
  std::uint32_t number(std::size_t size) {
    std::uint32_t value = 0;
    for (const unsigned char byte : bytes(size)) value = value << 8 | byte;
    return value;
  }

  std::string with_length(std::size_t length_size) { return std::string(bytes(number(length_size))); }
};

}  // namespace gantry::kafka
