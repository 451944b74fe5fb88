#include "messaging_server/client_peer.h"

#include <atomic>
#include <boost/asio/post.hpp>
#include <limits>
#include <utility>

#include "messaging_server/guard.h"
#include "wire/codes.h"
#include "wire/lite.h"

namespace gantry::messaging_server {
namespace {

// Sockets count from 1, so these never collide with theirs.
std::uint64_t next_peer_id() {
  static std::atomic<std::uint64_t> last{std::uint64_t{1} << 62};
  return ++last;
}

bool is_long_poll(const wire::Command& request) {
  namespace code = wire::request_code;
  const bool is_pop = request.code == code::kPopMessage || request.code == code::kPopLiteMessage;
  return request.code == code::kNotification || (is_pop && request.fields.get("pollTime") != "0");
}

}  // namespace

ClientPeer::ClientPeer(std::shared_ptr<Context> context, rpc::Peer transport, Identity identity)
    : context_(std::move(context)),
      id_(next_peer_id()),
      transport_(std::move(transport)),
      identity_(std::move(identity)),
      memory_(context_->memory) {}

void ClientPeer::call(wire::Command request, Done done) {
  constexpr std::size_t kRequestOverheadBytes = 2'048;
  const std::size_t bytes = kRequestOverheadBytes + request.body.size() + request.fields.get("i").size();
  const bool is_admitted = memory_.take(bytes);
  const bool is_counted = !is_long_poll(request);
  if (is_counted) ++in_flight_;
  remoting::Reply::Send respond = [self = shared_from_this(), charged = is_admitted ? bytes : 0, is_counted,
                                   done = std::move(done)](wire::Command&& response) mutable {
    self->memory_.give_back(charged);
    if (self->abandon_if_stopped()) return;
    if (response.code == wire::response_code::kNoPermission && self->identity_.has_unverified_key && !self->signer)
      response.remark += "; the proxy passes credentials on only with --grpc-credentials FILE";
    // The backend may be in the middle of something that the next request would disturb.
    auto held = std::make_unique<wire::Command>(std::move(response));  // Asio moves its handler several times.
    boost::asio::post(self->context_->io, [self, is_counted, done = std::move(done), held = std::move(held)]() mutable {
      if (!self->abandon_if_stopped()) done(std::move(*held));
      if (is_counted && --self->in_flight_ == 0 && self->closes_when_idle_) self->close();
    });
  };
  if (is_admitted) return dispatch(std::move(request), std::move(respond));
  respond(wire::make_response(request, wire::response_code::kSystemBusy, "too many requests are in flight"));
}

void ClientPeer::oneway(wire::Command request) {
  request.flag |= wire::Command::kOnewayFlag;
  dispatch(std::move(request), [](wire::Command&&) {});
}

std::int32_t ClientPeer::next_poll_id() {
  if (last_poll_id_ == std::numeric_limits<std::int32_t>::max()) last_poll_id_ = 0;
  return ++last_poll_id_;
}

void ClientPeer::close_when_idle() {
  closes_when_idle_ = true;
  if (in_flight_ == 0) close();
}

bool ClientPeer::is_revoked(const std::string& group, const std::string& topic) const {
  return context_->backend.guard && context_->backend.guard->is_revoked(signer, group, topic);
}

std::shared_ptr<ClientPeer> ClientPeer::successor() const {
  auto peer = std::make_shared<ClientPeer>(context_, transport_, identity_);
  peer->signer = signer;
  return peer;
}

bool ClientPeer::abandon_if_stopped() const {
  if (!context_->scope.is_cancelled()) return false;
  if (on_abandoned) on_abandoned();
  return true;
}

void ClientPeer::dispatch(wire::Command request, remoting::Reply::Send send) {
  if (abandon_if_stopped()) return;
  request.language = identity_.language;
  // Binary headers are cheaper for both sides, but their request codes have 16 bits.
  if (request.code <= std::numeric_limits<std::int16_t>::max()) request.serialization = wire::Serialization::rocketmq;
  remoting::Reply reply(request, std::move(send));
  context_->backend.dispatch({std::move(request), shared_from_this(), std::move(reply)});
}

bool ClientPeer::send_oneway(wire::Command request) {
  if (is_open_ && on_oneway) on_oneway(request);
  return is_open_;
}

void ClientPeer::send_request(wire::Command request, std::chrono::milliseconds /*timeout*/,
                              remoting::ResponseCallback done) {
  auto response = wire::make_response(request, wire::response_code::kRequestCodeNotSupported,
                                      "this is a gRPC client, and Gantry does not pass this request on to it");
  if (request.code == wire::request_code::kGetConsumerRunningInfo && on_running_info)
    response = on_running_info(request);
  boost::asio::post(context_->io,
                    [done = std::move(done), response = std::move(response)]() mutable { done(std::move(response)); });
}

void ClientPeer::close() {
  if (!std::exchange(is_open_, false)) return;
  boost::asio::post(context_->io,
                    context_->scope.guard([context = context_, id = id_] { context->backend.closed(id); }));
}

void ClientPeer::sign(wire::Command& request) const {
  if (signer) return signer(request);
  const Config& config = context_->config;
  const bool reads_settings = request.code == wire::request_code::kGetTopicConfig ||
                              request.code == wire::request_code::kGetSubscriptiongroupConfig ||
                              request.code == wire::request_code::kGetConsumerRunningInfo;
  auto user = reads_settings ? config.users.find(config.metadata_user) : config.users.end();
  if (user == config.users.end() && identity_.user) user = config.users.find(identity_.user->access_key);
  if (user != config.users.end()) wire::sign(request, {user->first, user->second, {}});
}

}  // namespace gantry::messaging_server
