// What the access checks of both protocols share: the directory, the callers, and the record of denials.
#pragma once

#include <boost/asio/ip/address.hpp>
#include <memory>
#include <unordered_map>

#include "authorization/caller.h"
#include "net/log_limit.h"
#include "proxy/filters/access/directory_refresher.h"
#include "proxy/telemetry/request_recorder.h"
#include "proxy/telemetry/view.h"
#include "remoting/workload.h"

namespace gantry::proxy {

// A remoting connection, or a gRPC client.
struct KnownCaller : authorization::Caller {
  std::uint64_t generation = 0;  // Of the directory that its account is from.
};
using CallerPtr = std::shared_ptr<KnownCaller>;

wire::Host host_of(const boost::asio::ip::address& address);  // An IPv4 address mapped into IPv6 becomes IPv4.

// Lets a verified request be changed. The filter chain's last step signs it again if the brokers need that.
void remove_signature(wire::Command& request);

class AccessControl {
 public:
  AccessControl(boost::asio::io_context& io, const Config& config, const Clusters& clusters, RequestRecorder& recorder);

  DirectoryRefresher& refresher() { return refresher_; }
  // The caller of a remoting::Peer. It exists as long as someone holds it, and can outlive this object.
  CallerPtr caller(std::uint64_t peer_id);

  // Fails with unauthenticated, or with unavailable if there is no current directory. The caller has yet to prove that
  // it is this user. Only then should it learn of the account's refusal, from check_usable().
  Result<std::shared_ptr<const authorization::Account>> account_of(std::string_view user) const;
  static Error wrong_key(std::string_view user);
  static Result<void> check_usable(const authorization::Account& account);
  // Gives a caller the current state of the account that it has proven before.
  Result<void> renew(KnownCaller& caller) const;

  // Both count the denial and log it. The second also responds.
  void record(const Denial& denial, const Error& error);
  void deny(ActiveRequest& request, std::string_view user, const Error& error);

  AccessView view() const;

 private:
  using Callers = std::unordered_map<std::uint64_t, std::weak_ptr<KnownCaller>>;

  const Config& config_;
  RequestRecorder& recorder_;
  DirectoryRefresher refresher_;
  const std::shared_ptr<Callers> callers_ = std::make_shared<Callers>();
  AccessView::Denials denials_;
  net::LogLimit log_limit_{std::chrono::seconds(10)};
};

}  // namespace gantry::proxy
