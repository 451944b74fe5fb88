// Warns once of clients that send or consume without naming a broker. The proxy can serve them on its main port only while
// their topic has one broker, so the next broker would stop them without any change on their side.
#include <spdlog/spdlog.h>

#include "proxy/filters/registry.h"
#include "wire/codes.h"

namespace gantry::proxy {
namespace {

bool sends_or_pulls(const wire::Command& request) {
  switch (request.code) {
    case wire::request_code::kSendMessage:
    case wire::request_code::kSendMessageV2:
    case wire::request_code::kSendBatchMessage:
    case wire::request_code::kPullMessage:
    case wire::request_code::kLitePullMessage: return true;
    default: return false;
  }
}

class UnnamedBrokerFilter final : public Filter {
 public:
  FilterStatus on_request(ActiveRequest& request) override {
    if (has_warned_ || request.broker || !sends_or_pulls(request.command)) return FilterStatus::next;
    has_warned_ = true;
    spdlog::warn(
        "proxy: {} names no broker in its requests, so it works only while topic {:?} has one broker; before you add "
        "another, set --broker-ports FROM-TO (annotation gantry-sidecar/broker-ports). This is logged only once",
        request.from->address(), request.topic().substr(0, 255));
    return FilterStatus::next;
  }

 private:
  bool has_warned_ = false;
};

}  // namespace

// A gRPC client leaves the choice of broker to the proxy.
FilterFactory unnamed_broker_filter() {
  return [filter = std::make_shared<UnnamedBrokerFilter>()](const FilterContext& context) -> std::shared_ptr<Filter> {
    return context.is_gateway() ? nullptr : filter;
  };
}

}  // namespace gantry::proxy
