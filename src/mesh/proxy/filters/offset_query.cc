// Java clients before 5.0 treat any error from QUERY_CONSUMER_OFFSET as "no offset", and reset their position. This
// filter turns the error into a success without an offset, which makes them retry.
#include "proxy/filters/registry.h"
#include "proxy/protocol/client_version.h"
#include "wire/codes.h"

namespace gantry::proxy {

namespace code = wire::request_code;
namespace rc = wire::response_code;

namespace {

class OffsetQueryFilter final : public Filter {
 public:
  FilterStatus on_request(ActiveRequest& request) override {
    if (request.command.code == code::kQueryConsumerOffset && is_java_before(request.command, wire::kVersion5_0_0)) {
      on_response(request, [](wire::Command& response) {
        if (response.code != rc::kSuccess && response.code != rc::kQueryNotFound)
          response = wire::make_response({}, rc::kSuccess, response.remark);
      });
    }
    return FilterStatus::next;
  }
};

}  // namespace

FilterFactory offset_query_filter() { return shared_filter(std::make_shared<OffsetQueryFilter>()); }

}  // namespace gantry::proxy
