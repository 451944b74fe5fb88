#include "doctor/acl_doctor.h"

#include <utility>

#include "wire/acl.h"
#include "wire/codes.h"

namespace gantry::doctor {

boost::asio::awaitable<void> check_acl(std::shared_ptr<rocketmq::Cluster> cluster, std::string what,
                                       std::string address, Findings& findings) {
  const auto config = co_await cluster->call_ok(address, wire::make_request(wire::request_code::kGetBrokerConfig));
  if (!config) co_return;
  const wire::AclSettings acl = wire::acl_settings_of(config->body);
  if (!acl.stores_users) co_return;
  std::string check = what + " access control";
  if (acl.authenticates && (acl.authorizes || !acl.stores_policies)) {
    findings.add(Findings::State::ok, std::move(check), acl.authorizes ? "checks users and policies" : "checks users");
    co_return;
  }
  findings.add(Findings::State::warning, std::move(check),
               acl.authenticates ? "stores policies, but does not check them: every user can use every topic"
                                 : "stores users, but does not check them: anyone who reaches it can use every topic",
               "let clients reach it only through `gantry proxy --acl`, or set authenticationEnabled and "
               "authorizationEnabled on the broker");
}

}  // namespace gantry::doctor
