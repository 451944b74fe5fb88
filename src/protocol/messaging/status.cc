#include "messaging/status.h"

#include <algorithm>

#include "base/utf8.h"
#include "wire/codes.h"
#include "wire/lite.h"

namespace gantry::messaging {
namespace {

v2::Code status_code_of(const wire::Command& response) {
  namespace rc = wire::response_code;
  switch (response.code) {
    case rc::kSystemBusy:
    case rc::kPollingFull:
    case rc::kFlowControl: return v2::TOO_MANY_REQUESTS;
    case rc::kRequestCodeNotSupported: return v2::NOT_IMPLEMENTED;
    case rc::kFlushDiskTimeout: return v2::MASTER_PERSISTENCE_TIMEOUT;
    case rc::kSlaveNotAvailable: return v2::HA_NOT_AVAILABLE;
    case rc::kFlushSlaveTimeout: return v2::SLAVE_PERSISTENCE_TIMEOUT;
    case rc::kMessageIllegal:
    case rc::kInvalidParameter:
    case rc::kIllegalOperation: return v2::BAD_REQUEST;
    case rc::kNoPermission: return v2::FORBIDDEN;
    case rc::kTopicNotExist: return v2::TOPIC_NOT_FOUND;
    case rc::kSubscriptionParseFailed: return v2::ILLEGAL_FILTER_EXPRESSION;
    case rc::kSubscriptionGroupNotExist: return v2::CONSUMER_GROUP_NOT_FOUND;
    case rc::kLmqQuotaExceeded: return v2::LITE_TOPIC_QUOTA_EXCEEDED;
    case rc::kLiteSubscriptionQuotaExceeded: return v2::LITE_SUBSCRIPTION_QUOTA_EXCEEDED;
    default: return v2::INTERNAL_SERVER_ERROR;
  }
}

}  // namespace

Failure failure_of(const wire::Command& response) {
  return {status_code_of(response), fmt::format("{} (remoting code {})", response.remark, response.code)};
}

void set_ok(v2::Status& status) {
  status.set_code(v2::OK);
  status.set_message("OK");
}

void set_failure(v2::Status& status, const Failure& failure) {
  constexpr std::size_t kMessageBytesMax = 2'048;
  status.set_code(failure.code);
  // Clients show the code only as a number, and applications search the text for its name.
  status.set_message(v2::Code_Name(failure.code) + ": " +
                     as_utf8(std::string_view(failure.message).substr(0, kMessageBytesMax)));
}

std::int64_t to_ms(const v2::Time& time) {
  constexpr std::int64_t kSecondsMax = std::int64_t{1} << 40;
  return (std::clamp(time.seconds(), -kSecondsMax, kSecondsMax) * 1'000) + (time.nanos() / 1'000'000);
}

void set_ms(v2::Time& time, std::int64_t ms) {
  time.set_seconds(ms / 1'000);
  time.set_nanos(static_cast<std::int32_t>(ms % 1'000) * 1'000'000);
}

}  // namespace gantry::messaging
