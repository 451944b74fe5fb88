#include "proxy/downstream/grpc_guard.h"

#include <utility>

#include "authorization/request_rules.h"
#include "queueing/topic_names.h"
#include "wire/codes.h"

namespace gantry::proxy {
namespace {

using messaging_server::GuardedCall;
using messaging_server::Use;

class GrpcGuard final : public messaging_server::Guard {
 public:
  GrpcGuard(AccessControl& access, const Config& config) : access_(access), config_(config) {}

  std::string_view user_of(const rpc::Peer& peer, std::string_view access_key) const override {
    return config_.acl.identities ? config_.acl.identities->user_of(peer.workload) : access_key;
  }

  bool must_wait(std::string_view user) const override { return access_.users().must_wait(user); }

  void wait(std::string_view user, std::string_view topic, std::move_only_function<void()> resume) override {
    access_.users().wait(user, topic, std::move(resume));
  }

  Result<void> authenticate(const GuardedCall& call, const IsSignedWith& is_signed_with) override {
    const bool has_key = !config_.acl.identities;
    if (!has_key && call.user.empty()) return deny(call, authorization::Identities::without_user(call.peer.workload));
    const auto account = access_.account_of(call.user);
    if (!account) return deny(call, account.error());
    const std::string& secret = (*account)->credentials.secret_key;
    if (has_key && (secret.empty() || !is_signed_with(secret))) return deny(call, AccessControl::wrong_key(call.user));
    const auto usable = AccessControl::check_usable(**account);
    return usable ? usable : deny(call, usable.error());
  }

  Result<void> authorize(const GuardedCall& call, std::span<const Use> uses, std::uint64_t peer_id,
                         Signer& signer) override {
    if (const auto* bound = signer.target<ClientSigner>(); bound == nullptr || bound->peer_id != peer_id) {
      const auto account = access_.account_of(call.user);
      if (!account) return deny(call, account.error());
      ClientSigner created{this, peer_id, access_.caller(peer_id)};
      created.caller->use(*account);
      signer = std::move(created);
    }
    const CallerPtr& caller = signer.target<ClientSigner>()->caller;
    caller->set_address(host_of(call.peer.remote.address()));
    if (auto current = access_.renew(*caller); !current) return deny(call, current.error());
    std::string group;  // It comes before the topics that it consumes.
    for (const Use& use : uses) {
      if (use.kind == Use::Kind::publish && caller->is_known_to_publish(use.name)) continue;
      const bool is_group = use.kind == Use::Kind::join;
      if (is_group) group = renamed(use.name);
      const auto needs =
          authorization::needs_of_call(code_of(use.kind), is_group ? "" : renamed_topic(use.name), group);
      if (auto allowed = caller->authorize(needs); !allowed) return deny(call, allowed.error());
    }
    return {};
  }

  bool is_revoked(const Signer& signer, const std::string& group, const std::string& topic) override {
    const auto* bound = signer.target<ClientSigner>();
    return bound != nullptr &&
           access_.is_revoked(bound->caller->user(), bound->caller->address(), renamed(group), renamed_topic(topic));
  }

 private:
  struct ClientSigner {
    const GrpcGuard* guard;
    std::uint64_t peer_id;
    CallerPtr caller;

    void operator()(wire::Command& request) const { guard->sign(*caller->account(), request); }
  };

  Result<void> deny(const GuardedCall& call, const Error& error) {
    access_.record({call.peer.address, call.peer.workload, call.code, call.topic, call.user, call.bytes}, error);
    return std::unexpected(error);
  }

  // The remoting request whose rule applies.
  static std::int32_t code_of(Use::Kind kind) {
    if (kind == Use::Kind::route) return wire::request_code::kGetRouteinfoByTopic;
    return kind == Use::Kind::publish ? wire::request_code::kSendMessageV2 : wire::request_code::kPopMessage;
  }

  // Policies apply to the names that --consumer-group gives a group and its topics.
  std::string renamed_topic(const std::string& topic) const {
    for (const std::string_view prefix : {queueing::kRetryPrefix, queueing::kDeadLetterPrefix}) {
      if (topic.starts_with(prefix)) return std::string(prefix) + renamed(topic.substr(prefix.size()));
    }
    return topic;
  }

  std::string renamed(const std::string& group) const {
    const auto found = config_.consumer_groups.find(group);
    return found == config_.consumer_groups.end() ? group : found->second;
  }

  // The proxy makes these queries for itself. Their responses do not reach the client.
  void sign(const authorization::Account& account, wire::Command& request) const {
    namespace code = wire::request_code;
    if (request.code == code::kGetTopicConfig || request.code == code::kGetSubscriptiongroupConfig ||
        request.code == code::kViewMessageById || request.code == code::kGetConsumerRunningInfo ||
        request.code == code::kGetBrokerConfig) {
      // During a rotation, the super user has the one of the proxy's keys that the brokers accept.
      const auto own = config_.own_user();
      const auto& super_user = access_.users().brokers().super_user();
      if (super_user && (own || account.is_known_everywhere)) return wire::sign(request, *super_user);
      if (own) return wire::sign(request, *own);
    }
    wire::sign(request, access_.signer_of(account, request));
  }

  AccessControl& access_;
  const Config& config_;
};

}  // namespace

std::shared_ptr<messaging_server::Guard> make_grpc_guard(AccessControl& access, const Config& config) {
  return std::make_shared<GrpcGuard>(access, config);
}

}  // namespace gantry::proxy
