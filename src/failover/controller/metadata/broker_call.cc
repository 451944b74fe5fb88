#include "controller/metadata/broker_call.h"

#include <fmt/format.h>

#include <utility>

#include "wire/codes.h"

namespace gantry::controller {

BrokerCall while_alive(BrokerCall call, std::weak_ptr<void> owner) {
  return [call = std::move(call), owner = std::move(owner)](const std::string& address, wire::Command request,
                                                            std::int64_t timeout_ms, BrokerResponse done) {
    call(address, std::move(request), timeout_ms,
         [owner, done = std::move(done)](const Result<wire::Command>& response) {
           if (const auto alive = owner.lock()) done(response);
         });
  };
}

bool succeeded(const Result<wire::Command>& response) {
  return response && response->code == wire::response_code::kSuccess;
}

std::string problem_of(const Result<wire::Command>& response) {
  constexpr std::size_t kRemarkMax = 200;
  if (!response) return response.error().message;
  return fmt::format("it refused with code {}: {:?}{}", response->code, response->remark.substr(0, kRemarkMax),
                     response->code == wire::response_code::kNoPermission
                         ? "; give the controllers a broker user with this permission (--broker-user-file)"
                         : "");
}

}  // namespace gantry::controller
