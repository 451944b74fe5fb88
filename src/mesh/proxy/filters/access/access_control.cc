#include "proxy/filters/access/access_control.h"

#include <spdlog/spdlog.h>

#include <algorithm>

#include "authorization/request_rules.h"
#include "wire/code_names.h"

namespace gantry::proxy {

wire::Host host_of(const boost::asio::ip::address& address) {
  wire::Host host;
  if (address.is_v4()) {
    std::ranges::copy(address.to_v4().to_bytes(), host.address.begin());
  } else if (const auto bytes = address.to_v6().to_bytes(); address.to_v6().is_v4_mapped()) {
    std::copy(bytes.end() - 4, bytes.end(), host.address.begin());
  } else {
    host = {.address = bytes, .v6 = true};
  }
  return host;
}

void remove_signature(wire::Command& request) {
  for (const std::string_view field : {wire::kAccessKeyField, wire::kSignatureField, wire::kSecurityTokenField})
    request.fields.erase(field);
}

AccessControl::AccessControl(boost::asio::io_context& io, const Config& config, const Clusters& clusters,
                             RequestRecorder& recorder)
    : config_(config), recorder_(recorder), users_(io, config, clusters, [this] { close_revoked_consumers(); }) {
  recorder_.name_users([callers = callers_](std::uint64_t peer_id) {
    const auto found = callers->find(peer_id);
    return found == callers->end() ? std::string_view() : found->second.lock()->user();
  });
}

CallerPtr AccessControl::caller(std::uint64_t peer_id) {
  std::weak_ptr<KnownCaller>& entry = (*callers_)[peer_id];
  if (CallerPtr known = entry.lock()) return known;
  CallerPtr created(new KnownCaller, [callers = callers_, peer_id](const KnownCaller* caller) {
    callers->erase(peer_id);
    delete caller;
  });
  entry = created;
  return created;
}

Result<std::shared_ptr<const authorization::Account>> AccessControl::account_of(std::string_view user) {
  if (user.empty())
    return fail(Errc::unauthenticated,
                "this server requires credentials: give the client an access key and a secret key");
  auto account = users_.find(user);
  if (account && !*account) return std::unexpected(wrong_key(user));
  return account;
}

Error AccessControl::wrong_key(std::string_view user) {
  return {Errc::unauthenticated,
          fmt::format("access key {:?} is unknown, or its signature is wrong", user.substr(0, 64))};
}

Result<void> AccessControl::check_usable(const authorization::Account& account) {
  if (account.refusal.empty()) return {};
  return fail(Errc::unauthenticated, "User:{} {}", account.credentials.access_key, account.refusal);
}

Result<void> AccessControl::renew(KnownCaller& caller) {
  if (caller.generation == users_.generation()) return {};
  const auto account = account_of(caller.user());
  if (!account) return std::unexpected(account.error());
  if (auto usable = check_usable(**account); !usable) return usable;
  caller.use(*account);
  caller.generation = users_.generation();
  return {};
}

bool AccessControl::is_revoked(std::string_view user, const wire::Host& address, std::string_view group,
                               std::string_view topic) {
  const auto account = users_.find(user);
  if (!account) return false;
  if (!*account || !check_usable(**account)) return true;
  authorization::Caller caller;
  caller.set_address(address);
  caller.use(*account);
  return !caller.authorize(authorization::needs_to_consume(topic, group));
}

void AccessControl::close_revoked_consumers() {
  std::vector<std::shared_ptr<remoting::Peer>> revoked;
  for (const auto& [id, weak] : *callers_) {
    const CallerPtr caller = weak.lock();
    const auto connection = caller->connection.lock();
    if (!connection || !connection->is_open()) continue;
    for (const auto& [user, group, topic] : caller->consumed) {
      if (!is_revoked(user, caller->address(), group, topic)) continue;
      spdlog::warn("proxy: {}: closing the connection, because user {:?} may no longer consume {:?} in group {:?}",
                   connection->address(), user, topic, group);
      revoked.push_back(connection);
      break;
    }
  }
  for (const auto& connection : revoked) connection->close();
}

const wire::Credentials& AccessControl::signer_of(const authorization::Account& account,
                                                  const wire::Command& request) const {
  const std::optional<wire::Credentials>& super_user = users_.brokers().super_user();
  return super_user && authorization::needs_super_user(account, request) ? *super_user : account.credentials;
}

void AccessControl::record(const Denial& denial, const Error& error) {
  recorder_.log_denial(denial, error);
  // Stock clients look these topics up unasked, and work without them.
  if (error.code == Errc::permission_denied && denial.code == wire::request_code::kGetRouteinfoByTopic &&
      (denial.topic == "TBW102" || denial.topic == "RMQ_SYS_TRACE_TOPIC"))
    return;
  if (error.code == Errc::unauthenticated) {
    ++denials_.unauthenticated;
  } else {
    ++(error.code == Errc::unavailable ? denials_.unavailable : denials_.forbidden);
  }
  if (const auto left_out = log_limit_.admit())
    spdlog::warn("proxy: {}: denied {}: {:?} ({} denials before it were not logged here)", denial.client,
                 wire::name_of_request(denial.code), error.message, *left_out);
}

void AccessControl::deny(ActiveRequest& request, std::string_view user, const Error& error) {
  record({request.from->address(), remoting::workload_of(*request.from), request.command.code, request.topic(), user,
          request.command.body.size()},
         error);
  recorder_.count_denied(request);
  request.reply.fail(error);
}

AccessView AccessControl::view() const {
  AccessView view{.denials = denials_,
                  .is_required = config_.checks_remoting(),
                  .problem = users_.problem(),
                  .users = users_.user_count()};
  if (const auto age = users_.brokers().age()) view.age_s = std::chrono::duration<double>(*age).count();
  return view;
}

}  // namespace gantry::proxy
