// Finds the client of a call, and authenticates it. A client is its ID and access key, not a connection: nginx opens one
// for each call, and other load balancers share one among their clients. Routes and policies can depend on the source
// address, so each address has a Client of its own. They share the leases.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <tuple>
#include <unordered_map>

#include "messaging_server/client.h"
#include "net/alarm.h"

namespace gantry::messaging_server {

class ClientTable {
 public:
  // Clients beyond `clients_max` get TOO_MANY_REQUESTS.
  ClientTable(std::shared_ptr<Context> context, std::size_t clients_max);

  Outcome<ClientPtr> client_of(const rpc::Call& call);
  void on_connection_closed(std::uint64_t connection);
  void end_receives();
  // For a drain: waits until other replicas have taken over the leases, or until `deadline`.
  void hand_over(Clock::time_point deadline, std::function<void()> done);
  void clear();

 private:
  using Key = std::tuple<std::string, std::string, boost::asio::ip::address>;
  struct Entry {
    ClientPtr client;
    std::map<std::uint64_t, std::size_t> calls;  // So far, by open connection.
  };
  using Entries = std::map<Key, Entry, std::less<>>;

  Entries::iterator create(const rpc::Call& call, std::string_view client_id, std::string_view access_key,
                           std::string_view caller);
  ClientPtr wire_up(const Key& key, const std::shared_ptr<ClientPeer>& peer, std::shared_ptr<Leases> leases);
  // Closes the client, which cancels its long polls. A successor takes its place if `is_needed`.
  Entries::iterator retire(Entries::iterator entry, bool is_needed);
  void expire();  // Closes the clients that are gone.
  bool make_room();

  const std::shared_ptr<Context> context_;
  const std::size_t clients_max_;
  Entries clients_;
  std::unordered_map<std::uint64_t, std::set<Key>> keys_by_connection_;
  net::Alarm alarm_;
  Clock::time_point hand_over_until_;
  std::function<void()> on_handed_over_;
};

}  // namespace gantry::messaging_server
