#include "rpc/framing.h"

#include <cstdint>
#include <utility>

namespace gantry::rpc {

void append_message(std::string_view message, std::string& out) {
  out.reserve(out.size() + kPrefixBytes + message.size());
  out += '\0';
  for (int shift = 24; shift >= 0; shift -= 8) out += static_cast<char>((message.size() >> shift) & 0xff);
  out += message;
}

std::string frame_message(std::string_view message) {
  std::string framed;
  append_message(message, framed);
  return framed;
}

std::size_t MessageReader::next_bytes() const {
  if (pending_.size() < kPrefixBytes) return 0;
  std::uint32_t size = 0;
  for (std::size_t i = 1; i < kPrefixBytes; ++i) size = (size << 8) | static_cast<unsigned char>(pending_[i]);
  return kPrefixBytes + size;
}

Result<std::optional<std::string>> MessageReader::next() {
  if (pending_.size() < kPrefixBytes) return std::nullopt;
  if (pending_[0] != 0) {
    return fail(Errc::unimplemented, "compressed messages are not supported; send them as they are (identity)");
  }
  const std::size_t size = next_bytes() - kPrefixBytes;
  if (size > message_bytes_max_) {
    return fail(Errc::resource_exhausted, "a message of {} bytes is larger than {}, the most that is taken", size,
                message_bytes_max_);
  }
  if (pending_.size() < kPrefixBytes + size) return std::nullopt;
  if (pending_.size() == kPrefixBytes + size) {
    // nearly always: a stream of hours must not keep room for the message that opened it
    std::string message = std::exchange(pending_, {});
    message.erase(0, kPrefixBytes);
    return message;
  }
  std::string message = pending_.substr(kPrefixBytes, size);
  pending_.erase(0, kPrefixBytes + size);
  return message;
}

}  // namespace gantry::rpc
