#include "controller/status/request_meter.h"

#include <chrono>

#include "net/clock.h"
#include "wire/codes.h"

namespace gantry::controller {

namespace {

constexpr std::int64_t kNotTimed = -1;

}  // namespace

void RequestMeter::begin(remoting::Request& request, std::uint32_t kind, bool timed) {
  request.reply.observe(*this, kind, timed ? net::steady_now_us() : kNotTimed);
}

void RequestMeter::count_success(std::uint32_t kind) { answered(kind, kNotTimed, wire::response_code::kSuccess); }

void RequestMeter::answered(std::uint32_t kind, std::int64_t since_us, std::int32_t code) {
  Kind& counts = kinds_[kind];
  ++counts.ended[static_cast<std::size_t>(ending_of(code))];
  if (since_us != kNotTimed) counts.latency.record(net::steady_now_us() - since_us);
}

RequestMeter::Ending RequestMeter::ending_of(std::int32_t code) {
  namespace rc = wire::response_code;
  switch (code) {
    case rc::kControllerJraftInternalError: return Ending::timeout;
    case rc::kControllerNotLeader:
    case rc::kSystemError:
    case rc::kSystemBusy:
    case rc::kNoPermission:
    case rc::kServiceNotAvailable:
    case rc::kRequestCodeNotSupported: return Ending::failed;
    default: return Ending::success;
  }
}

}  // namespace gantry::controller
