// Lets a backend decide who may make which call, in place of Config::users.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>

#include "base/error.h"
#include "rpc/call.h"
#include "wire/command.h"

namespace gantry::messaging_server {

// What a call does with a topic or a group.
struct Use {
  enum class Kind : std::uint8_t { route, publish, consume, join };  // Only `join` is of a group.
  Kind kind = Kind::route;
  std::string name;  // With its namespace.
};

struct GuardedCall {
  const rpc::Peer& peer;
  std::string_view user;   // From user_of().
  std::int32_t code = 0;   // Of the remoting request that corresponds to it.
  std::string_view topic;  // Empty if it names none.
  std::size_t bytes = 0;
};

class Guard {
 public:
  using IsSignedWith = std::function<bool(const std::string& secret)>;
  using Signer = std::function<void(wire::Command&)>;
  virtual ~Guard() = default;

  // Who the caller claims to be. Empty if it does not say.
  virtual std::string_view user_of(const rpc::Peer& peer, std::string_view access_key) const = 0;
  // If the guard cannot decide yet, wait() calls `resume` when it can. That never happens from within wait().
  virtual bool must_wait(std::string_view user) const = 0;
  virtual void wait(std::string_view user, std::string_view topic, std::move_only_function<void()> resume) = 0;

  // Errors: unauthenticated, permission_denied and unavailable.
  virtual Result<void> authenticate(const GuardedCall& call, const IsSignedWith& is_signed_with) = 0;
  // For an authenticated call of the client `peer_id`. The guard sets that client's `signer`, and keeps its state there.
  virtual Result<void> authorize(const GuardedCall& call, std::span<const Use> uses, std::uint64_t peer_id,
                                 Signer& signer) = 0;
  // Whether the client with this `signer` has lost the permission to consume since its call was authorized.
  virtual bool is_revoked(const Signer& signer, const std::string& group, const std::string& topic) = 0;
};

}  // namespace gantry::messaging_server
