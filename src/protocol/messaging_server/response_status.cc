#include "messaging_server/response_status.h"

#include <google/protobuf/io/coded_stream.h>

#include "rocketmq_v2.pb.h"

namespace gantry::messaging_server {

// The status is field 1 of every response, and its code is field 1 of the status. Protobuf writes fields in order.
std::string_view response_status(std::string_view response) {
  namespace v2 = apache::rocketmq::v2;
  constexpr std::uint32_t kStatusTag = 0x0a, kCodeTag = 0x08;
  google::protobuf::io::CodedInputStream input(reinterpret_cast<const std::uint8_t*>(response.data()),
                                               static_cast<int>(response.size()));
  std::uint32_t status_bytes = 0, code = 0;
  const bool has_code = input.ExpectTag(kStatusTag) && input.ReadVarint32(&status_bytes) && input.ExpectTag(kCodeTag) &&
                        input.ReadVarint32(&code);
  if (!has_code) return {};
  if (code == v2::OK) return "OK";
  return v2::Code_Name(static_cast<v2::Code>(code));
}

}  // namespace gantry::messaging_server
