#include "proxy/filters/access/broker_acl.h"

#include <utility>

#include "wire/acl.h"
#include "wire/broker_config.h"
#include "wire/codes.h"

namespace gantry::proxy {
namespace {

class AclQuery {
 public:
  AclQuery(remoting::Client& client, const std::string& address, const AclReader& reader)
      : client_(client), address_(address), reader_(reader) {}

  struct Outcome {
    std::optional<wire::Command> list;  // Empty if the broker has no such store.
    std::string refusal;                // Why the broker rejected this reader. Empty if it did not.
  };

  // A broker reports a missing store like any other failure, so its configuration has to confirm that.
  boost::asio::awaitable<Result<Outcome>> list(std::int32_t code, bool (wire::BrokerConfig::*has_store)() const) {
    namespace rc = wire::response_code;
    auto listed = co_await call(code);
    if (!listed) co_return std::unexpected(listed.error());
    Outcome outcome;
    if (listed->code == rc::kSuccess) outcome.list = std::move(*listed);
    if (outcome.list || listed->code == rc::kRequestCodeNotSupported) co_return outcome;
    outcome.refusal = fmt::format("{:.200} (code {})", listed->remark, listed->code);
    if (listed->code != rc::kSystemError) co_return outcome;
    const auto config = co_await call(wire::request_code::kGetBrokerConfig);
    if (!config) co_return std::unexpected(config.error());
    if (config->code != rc::kSuccess) co_return outcome;  // ACL 1.0 rejects requests with SYSTEM_ERROR.
    if ((wire::BrokerConfig(config->body).*has_store)()) co_return fail(Errc::unavailable, "{}", outcome.refusal);
    outcome.refusal.clear();
    co_return outcome;
  }

  boost::asio::awaitable<Result<wire::Command>> get(std::int32_t code, std::string_view field, std::string_view value) {
    wire::Command request = wire::make_request(code);
    request.fields.add(field, value);
    return call(std::move(request));
  }

 private:
  boost::asio::awaitable<Result<wire::Command>> call(std::int32_t code) { return call(wire::make_request(code)); }

  boost::asio::awaitable<Result<wire::Command>> call(wire::Command request) {
    constexpr std::chrono::seconds kTimeout{5};
    if (reader_) wire::sign(request, *reader_);
    return client_.call(address_, std::move(request), kTimeout);
  }

  remoting::Client& client_;
  const std::string& address_;
  const AclReader& reader_;
};

// The user has proven who it is, and the broker applies policies itself. These are Apache's words and Gantry's.
bool lacks_permission(std::string_view refusal) {
  return refusal.contains("has no permission") || refusal.contains(wire::kMayNotAdminister);
}

}  // namespace

boost::asio::awaitable<Result<BrokerAcl>> read_broker_acl(remoting::Client& client, std::string address,
                                                          std::vector<AclReader> readers, bool has_policies) {
  std::string refusal;
  BrokerAcl acl;
  for (const AclReader& reader : readers) {
    AclQuery query(client, address, reader);
    auto users = co_await query.list(wire::request_code::kAuthListUser, &wire::BrokerConfig::stores_users);
    if (!users) co_return std::unexpected(users.error());
    if (!users->refusal.empty()) {
      if (!acl.hides_users && lacks_permission(users->refusal)) acl = BrokerAcl{reader, std::nullopt, true};
      refusal = std::move(users->refusal);
      continue;
    }
    acl = BrokerAcl{.reader = reader};
    if (!users->list) co_return acl;
    acl.users = std::move(users->list->body);
    acl.stores_policies = acl.has_policies = has_policies;
    if (has_policies) co_return acl;
    auto policies = co_await query.list(wire::request_code::kAuthListAcl, &wire::BrokerConfig::stores_policies);
    if (!policies) co_return std::unexpected(policies.error());
    if (!policies->refusal.empty()) co_return fail(Errc::permission_denied, "{}", policies->refusal);
    acl.stores_policies = policies->list.has_value();
    acl.has_policies = policies->list && policies->list->body.contains('{');
    co_return acl;
  }
  if (acl.hides_users) co_return acl;
  co_return fail(Errc::permission_denied, "{}; give --acl-credentials the key of a super user", refusal);
}

boost::asio::awaitable<Result<std::optional<authorization::UserText>>> read_user(remoting::Client& client,
                                                                                 std::string address, AclReader reader,
                                                                                 std::string name,
                                                                                 bool stores_policies) {
  const auto refusal = [](const wire::Command& response) {
    return fail(Errc::permission_denied, "{:.200} (code {})", response.remark, response.code);
  };
  AclQuery query(client, address, reader);
  std::optional<authorization::UserText> text;
  auto user = co_await query.get(wire::request_code::kAuthGetUser, "username", name);
  if (!user) co_return std::unexpected(user.error());
  if (user->code != wire::response_code::kSuccess) co_return refusal(*user);
  if (user->body.empty()) co_return text;
  std::string policy;
  if (stores_policies) {
    const std::string subject = "User:" + name;
    auto acl = co_await query.get(wire::request_code::kAuthGetAcl, "subject", subject);
    if (!acl) co_return std::unexpected(acl.error());
    if (acl->remark.contains("subject is not exist")) co_return text;  // It has just been deleted.
    if (acl->code != wire::response_code::kSuccess) co_return refusal(*acl);
    policy = std::move(acl->body);
  }
  text = {.user = std::move(user->body), .policy = std::move(policy), .broker_version = user->version};
  co_return text;
}

}  // namespace gantry::proxy
