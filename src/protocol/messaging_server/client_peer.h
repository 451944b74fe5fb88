// One gRPC client as the backend sees it.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "messaging_server/context.h"
#include "remoting/cancelling_peer.h"
#include "remoting/workload.h"
#include "rpc/call.h"
#include "wire/signature.h"

namespace gantry::messaging_server {

struct Identity {
  std::string client_id;
  std::string name_space;
  wire::Language language;
  std::optional<wire::Credentials> user;  // Verified.
  bool has_unverified_key = false;        // It signs, but the front end has no users.
};

class ClientPeer final : public remoting::GatewayPeer,
                         public remoting::CancellingPeer,
                         public remoting::WorkloadPeer,
                         public std::enable_shared_from_this<ClientPeer> {
 public:
  using Done = std::move_only_function<void(wire::Command&& response)>;

  ClientPeer(std::shared_ptr<Context> context, rpc::Peer transport, Identity identity);

  Context& context() const { return *context_; }
  const Identity& identity() const { return identity_; }
  rpc::Share& memory() { return memory_; }

  // `done` runs in a later turn of the event loop, unless the front end has stopped by then.
  void call(wire::Command request, Done done);
  void oneway(wire::Command request);
  // The opaque for a long poll that may have to be cancelled. Never 0, which other requests have.
  std::int32_t next_poll_id();
  // The embedded broker takes no messages for a cancelled poll. Call forget_poll() when its response has arrived.
  void cancel_poll(std::int32_t poll_id) { cancelled_polls_.insert(poll_id); }
  void forget_poll(std::int32_t poll_id) { cancelled_polls_.erase(poll_id); }
  // Closes it once only long polls are in flight. Closing is the only way to cancel those at a remote broker.
  void close_when_idle();
  // Whether the backend's guard has withdrawn its permission to consume.
  bool is_revoked(const std::string& group, const std::string& topic) const;
  // Another peer for the same client, without the handlers of brokers' requests.
  std::shared_ptr<ClientPeer> successor() const;

  std::function<void(const wire::Command&)> on_oneway;
  std::function<wire::Command(const wire::Command&)> on_running_info;
  // The front end has stopped, so a call's `done` will never run. Whoever waits for it must release its callbacks.
  std::function<void()> on_abandoned;
  std::function<void(wire::Command&)> signer;  // If set, it replaces the signature of the identity's user.

  std::uint64_t id() const override { return id_; }
  const std::string& address() const override { return transport_.address; }
  const boost::asio::ip::tcp::endpoint& endpoint() const override { return transport_.remote; }
  boost::asio::ip::tcp::endpoint local_endpoint() const override { return transport_.local; }
  std::string_view workload() const override { return transport_.workload; }
  bool is_open() const override { return is_open_; }
  bool is_connected() const override { return is_open_; }
  bool send_oneway(wire::Command request) override;
  void send_request(wire::Command request, std::chrono::milliseconds timeout, remoting::ResponseCallback done) override;
  void close() override;
  void leave() override { close(); }
  // The memory budget takes the place of backpressure.
  bool is_writable() const override { return true; }
  void pause_reading() override {}
  void resume_reading() override {}
  void sign(wire::Command& request) const override;
  bool has_cancelled(std::int32_t opaque) const override { return cancelled_polls_.contains(opaque); }

 private:
  void dispatch(wire::Command request, remoting::Reply::Send send);
  bool abandon_if_stopped() const;

  const std::shared_ptr<Context> context_;
  const std::uint64_t id_;
  const rpc::Peer transport_;
  const Identity identity_;
  rpc::Share memory_;
  std::size_t in_flight_ = 0;  // Without long polls.
  std::int32_t last_poll_id_ = 0;
  std::set<std::int32_t> cancelled_polls_;  // In flight, so the memory budget limits them.
  bool is_open_ = true, closes_when_idle_ = false;
};

}  // namespace gantry::messaging_server
