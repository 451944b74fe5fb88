// What the access checks of both protocols share: the users, the callers, and the record of denials.
#pragma once

#include <boost/asio/ip/address.hpp>
#include <memory>
#include <set>
#include <tuple>
#include <unordered_map>

#include "authorization/caller.h"
#include "net/log_limit.h"
#include "proxy/filters/access/user_cache.h"
#include "proxy/telemetry/request_recorder.h"
#include "proxy/telemetry/view.h"
#include "remoting/workload.h"

namespace gantry::proxy {

// A remoting connection, or a gRPC client.
struct KnownCaller : authorization::Caller {
  std::uint64_t generation = 0;  // Of the user cache, when its account was taken from there.
  // What a remoting connection has been allowed to consume: user, group and topic. If one of these is revoked, the
  // connection is closed, which ends its long polls, its memberships and the leases that the proxy renews for it.
  std::set<std::tuple<std::string, std::string, std::string>, std::less<>> consumed;
  std::weak_ptr<remoting::Peer> connection;
};
using CallerPtr = std::shared_ptr<KnownCaller>;

wire::Host host_of(const boost::asio::ip::address& address);  // An IPv4 address mapped into IPv6 becomes IPv4.

// Lets a verified request be changed. The filter chain's last step signs it again if the brokers need that.
void remove_signature(wire::Command& request);

class AccessControl {
 public:
  AccessControl(boost::asio::io_context& io, const Config& config, const Clusters& clusters, RequestRecorder& recorder);

  UserCache& users() { return users_; }
  // The caller of a remoting::Peer. It exists as long as someone holds it, and can outlive this object.
  CallerPtr caller(std::uint64_t peer_id);

  // Fails with unauthenticated, or with unavailable if the user cannot be read. The caller has yet to prove that
  // it is this user. Only then should it learn of the account's refusal, from check_usable().
  Result<std::shared_ptr<const authorization::Account>> account_of(std::string_view user);
  static Error wrong_key(std::string_view user);
  static Result<void> check_usable(const authorization::Account& account);
  // Gives a caller the current state of the account that it has proven before.
  Result<void> renew(KnownCaller& caller);
  // Whether the user has lost the permission to consume. It has not while its policy merely cannot be read.
  bool is_revoked(std::string_view user, const wire::Host& address, std::string_view group, std::string_view topic);
  // The key that signs an authorized request of this account, for brokers that authenticate.
  const wire::Credentials& signer_of(const authorization::Account& account, const wire::Command& request) const;

  // Both count the denial and log it. The second also responds.
  void record(const Denial& denial, const Error& error);
  void deny(ActiveRequest& request, std::string_view user, const Error& error);

  AccessView view() const;

 private:
  using Callers = std::unordered_map<std::uint64_t, std::weak_ptr<KnownCaller>>;

  void close_revoked_consumers();

  const Config& config_;
  RequestRecorder& recorder_;
  const std::shared_ptr<Callers> callers_ = std::make_shared<Callers>();
  AccessView::Denials denials_;
  net::LogLimit log_limit_{std::chrono::seconds(10)};
  UserCache users_;
};

}  // namespace gantry::proxy
