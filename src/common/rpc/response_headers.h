// The HTTP/2 headers or trailers of a gRPC response, in the form that nghttp2 takes.
#pragma once

#include <nghttp2/nghttp2.h>

#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "rpc/status.h"

namespace gantry::rpc {

// It allocates only for an error's text.
class ResponseHeaders {
 public:
  // nghttp2 does not copy either text, so both must be literals.
  void add(std::string_view name, std::string_view value) { add(name, value, NGHTTP2_NV_FLAG_NO_COPY_VALUE); }
  void add(const Status& status) {
    code_ = std::to_string(static_cast<int>(status.code));
    add("grpc-status", code_, NGHTTP2_NV_FLAG_NONE);
    if (status.message.empty()) return;
    message_ = encode_message(status.message);
    add("grpc-message", message_, NGHTTP2_NV_FLAG_NONE);
  }
  // Valid until this object is moved or destroyed.
  std::span<const nghttp2_nv> list() const { return {entries_.data(), size_}; }

 private:
  void add(std::string_view name, std::string_view value, std::uint8_t flags) {
    const auto bytes = [](std::string_view text) {
      return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));
    };
    entries_.at(size_++) = {bytes(name), bytes(value), name.size(), value.size(),
                            static_cast<std::uint8_t>(flags | NGHTTP2_NV_FLAG_NO_COPY_NAME)};
  }

  std::array<nghttp2_nv, 5> entries_{};
  std::size_t size_ = 0;
  std::string code_, message_;
};

}  // namespace gantry::rpc
