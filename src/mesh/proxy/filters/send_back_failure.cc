// The Go client takes any response to CONSUMER_SEND_MSG_BACK for a success, and commits the message. This filter holds
// an error back until the client's call has timed out, which makes the client retry the message itself.
#include "proxy/filters/registry.h"
#include "proxy/filters/withheld_errors.h"
#include "wire/codes.h"

namespace gantry::proxy {
namespace {

class SendBackFailureFilter final : public Filter {
 public:
  explicit SendBackFailureFilter(net::Scope& scope) : scope_(scope) {}

  FilterStatus on_request(ActiveRequest& request) override {
    if (request.command.code == wire::request_code::kConsumerSendMsgBack) withhold_errors_from_go(scope_, request);
    return FilterStatus::next;
  }

 private:
  net::Scope& scope_;
};

}  // namespace

FilterFactory send_back_failure_filter(net::Scope& scope) {
  return shared_filter(std::make_shared<SendBackFailureFilter>(scope));
}

}  // namespace gantry::proxy
