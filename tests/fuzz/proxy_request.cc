// A client's request as the proxy reads it: whom it is for comes out of headers, receipts and bodies that anybody may write.
#include "fuzz.h"
#include "proxy/protocol/named_broker.h"
#include "proxy/protocol/request_table.h"
#include "wire/codes.h"

namespace wire = gantry::wire;
namespace code = gantry::wire::request_code;

FUZZ_TARGET(input) {
  static constexpr std::int32_t kCodes[] = {
      code::kSendMessageV2,     code::kPullMessage,           code::kAckMessage,    code::kChangeMessageInvisibletime,
      code::kBatchAckMessage,   code::kLockBatchMq,           code::kUnlockBatchMq, code::kQueryAssignment,
      code::kCheckClientConfig, code::kSetMessageRequestMode, code::kPopMessage,    code::kEndTransaction};
  for (const std::int32_t one : kCodes) {
    wire::Command request = wire::make_request(one);
    request.body = input;
    for (const char* field : {"extraInfo", "bname", "topic", "b", "n"}) {
      const auto name = gantry::proxy::named_broker(request);
      const auto topic = gantry::proxy::named_topic(request);
      FUZZ_CHECK(!name || name->size() <= input.size());
      FUZZ_CHECK(!topic || topic->size() <= input.size() + 1);
      request.fields.set(field, input);
    }
  }
}
