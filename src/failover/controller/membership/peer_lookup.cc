#include "controller/membership/peer_lookup.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <set>
#include <utility>

#include "controller/membership/founding.h"
#include "wire/gantry_codes.h"

namespace gantry::controller {

namespace {

constexpr std::chrono::milliseconds kPeerLookupTimeout{2'000};  // Two of these fit into the time for a hello.

// Only a controller of our group counts, because the address may have been reused.
void request_identity(remoting::Client& client, const std::string& group, const std::string& address,
                      std::function<void(const Result<PeerIdentity>&)> done) {
  client.call(address, wire::make_request(wire::request_code::kGantryControllerIdentity), kPeerLookupTimeout,
              [group, address, done = std::move(done)](const Result<wire::Command>& response) {
                if (!response) return done(std::unexpected(response.error()));
                const auto identity = parse_peer_identity(response->body);
                if (identity && identity->group == group) return done(identity);
                done(fail(Errc::unauthenticated, "no controller of this cluster runs at {}", address));
              });
}

// Two clusters can have the same name.
bool have_a_member_in_common(const raft::Members& ours, const raft::Members& theirs) {
  return std::ranges::any_of(ours.list, [&](const raft::Member& member) {
    const raft::Member* same = theirs.find(member.id);
    return same != nullptr && same->address == member.address;
  });
}

void describe_peer(remoting::Client& client, const std::string& group, const std::string& address,
                   raft::Transport::PeerFound done) {
  const auto endpoint = net::parse_endpoint(address);
  if (!endpoint) return done(std::unexpected(endpoint.error()));
  request_identity(client, group, address,
                   [endpoint = *endpoint, done = std::move(done)](const Result<PeerIdentity>& identity) {
                     if (!identity) return done(std::unexpected(identity.error()));
                     done(raft::FoundPeer{endpoint, identity->sends_tickets});
                   });
}

}  // namespace

void look_up_peer(remoting::Client& client, const Config& config, const raft::Members& members, raft::NodeId node,
                  raft::Transport::PeerFound done) {
  if (const raft::Member* known = members.find(node))
    return describe_peer(client, config.group, known->address, std::move(done));

  std::set<std::string> addresses;
  for (const raft::Member& member : members.list) addresses.insert(member.address);
  for (const Peer& peer : config.peers) addresses.insert(net::to_string(peer.endpoint));
  struct Search {
    std::size_t awaited;
    raft::Transport::PeerFound done;
  };
  const auto search = std::make_shared<Search>(addresses.size(), std::move(done));
  const auto on_response = [&client, group = config.group, members, node,
                            search](const Result<PeerIdentity>& identity) {
    --search->awaited;
    if (!search->done) return;
    const bool is_ours = identity && have_a_member_in_common(members, identity->members);
    if (const raft::Member* found = is_ours ? identity->members.find(node) : nullptr)
      return describe_peer(client, group, found->address, std::exchange(search->done, nullptr));
    if (search->awaited == 0) search->done(fail(Errc::unauthenticated, "no member that responds knows it"));
  };
  for (const std::string& address : addresses) request_identity(client, config.group, address, on_response);
}

}  // namespace gantry::controller
