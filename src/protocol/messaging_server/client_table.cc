#include "messaging_server/client_table.h"

#include <algorithm>
#include <utility>

#include "messaging/authentication.h"
#include "messaging_server/handlers.h"
#include "wire/codes.h"
#include "wire/language.h"
#include "wire/lite.h"

namespace gantry::messaging_server {
namespace {

constexpr std::chrono::seconds kSweepInterval{1};

std::string_view header_of(const rpc::Call& call, std::string_view name) {
  return rpc::find_metadata(call.metadata(), name).value_or("");
}

// Older brokers cannot list a client whose language they do not know.
wire::Language remoting_language(std::string_view name) {
  if (name == "GOLANG") return wire::language_of("GO");
  for (const std::string_view known : {"JAVA", "CPP", "DOTNET", "PYTHON", "GO", "PHP", "RUST"}) {
    if (name == known) return wire::language_of(name);
  }
  return wire::language_of("OTHER");
}

}  // namespace

ClientTable::ClientTable(std::shared_ptr<Context> context, std::size_t clients_max)
    : context_(std::move(context)), clients_max_(clients_max), alarm_(context_->io, [this] { expire(); }) {}

Outcome<ClientPtr> ClientTable::client_of(const rpc::Call& call) {
  const std::string_view id = header_of(call, "x-mq-client-id");
  if (const std::size_t bytes_max = wire::HeartbeatLimits{}.name_bytes_max; id.empty() || id.size() > bytes_max)
    return reject(v2::CLIENT_ID_REQUIRED, "expected an x-mq-client-id header of 1 to {} bytes", bytes_max);
  const messaging::Secrets& users = context_->config.users;
  const std::string_view authorization = header_of(call, "authorization");
  const std::string_view access_key = messaging::access_key_of(authorization);
  // A caller with a workload identity has no access key. A header cannot contain the separator.
  const std::string caller =
      call.peer().workload.empty() ? std::string(access_key) : fmt::format("{}\n{}", call.peer().workload, access_key);
  auto entry = clients_.find(std::tuple(id, std::string_view(caller), call.peer().remote.address()));
  const bool is_known = entry != clients_.end();

  std::string signature;
  if (!users.empty()) {
    const std::string_view date = header_of(call, "x-mq-date-time");
    const auto user = users.find(access_key);  // A signature is verified again when its secret changes.
    signature = fmt::format("{}\n{}\n{}", date, authorization, user == users.end() ? "" : user->second);
    if (!is_known || entry->second.client->verified_signature != signature) {
      if (auto verified = messaging::authenticate(authorization, date, users); !verified)
        return std::unexpected(verified.error());
    }
  }
  if (!is_known && !make_room())
    return reject(v2::TOO_MANY_REQUESTS, "{} clients are connected, which is --connections-max", clients_.size());
  if (!is_known) entry = create(call, id, access_key, caller);
  if (!entry->second.client->peer->is_open()) retire(entry, true);
  if (entry->second.calls[call.peer().connection]++ == 0)
    keys_by_connection_[call.peer().connection].insert(entry->first);
  const ClientPtr& client = entry->second.client;
  client->verified_signature = std::move(signature);
  return client;
}

bool ClientTable::make_room() {
  for (auto at = clients_.begin(); at != clients_.end() && clients_.size() >= clients_max_;) {
    const auto& [client, calls] = at->second;
    at = calls.empty() && !client->leases->needs(*client) ? retire(at, false) : std::next(at);
  }
  return clients_.size() < clients_max_;
}

ClientTable::Entries::iterator ClientTable::create(const rpc::Call& call, std::string_view client_id,
                                                   std::string_view access_key, std::string_view caller) {
  const messaging::Secrets& users = context_->config.users;
  Identity identity{.client_id = std::string(client_id),
                    .name_space = std::string(header_of(call, "x-mq-namespace")),
                    .language = remoting_language(header_of(call, "x-mq-language")),
                    .has_unverified_key = users.empty() && !access_key.empty()};
  if (const auto user = users.find(access_key); user != users.end())
    identity.user = wire::Credentials{user->first, user->second, {}};
  const auto other = clients_.lower_bound(std::tuple(client_id, caller, boost::asio::ip::address()));
  const bool is_shared =
      other != clients_.end() && std::get<0>(other->first) == client_id && std::get<1>(other->first) == caller;
  auto leases = is_shared ? other->second.client->leases : std::make_shared<Leases>(context_, identity.client_id);
  Key key(client_id, caller, call.peer().remote.address());
  ClientPtr client =
      wire_up(key, std::make_shared<ClientPeer>(context_, call.peer(), std::move(identity)), std::move(leases));
  alarm_.ring_after(kSweepInterval);
  return clients_.emplace(std::move(key), Entry{.client = std::move(client)}).first;
}

ClientPtr ClientTable::wire_up(const Key& key, const std::shared_ptr<ClientPeer>& peer,
                               std::shared_ptr<Leases> leases) {
  auto client = std::make_shared<Client>(peer, std::move(leases));
  peer->on_oneway = [weak = std::weak_ptr(client)](const wire::Command& request) {
    const ClientPtr target = weak.lock();
    if (!target) return;
    if (request.code == wire::request_code::kCheckTransactionState) check_transaction(*target, request);
    if (request.code == wire::request_code::kNotifyConsumerIdsChanged) target->leases->on_members_changed();
    if (request.code == wire::request_code::kNotifyUnsubscribeLite) notify_unsubscribed(*target, request);
  };
  peer->on_running_info = [held = client->leases](const wire::Command& request) { return held->running_info(request); };
  client->on_termination = [this, key] {
    const auto entry = clients_.find(key);
    if (entry != clients_.end()) retire(entry, entry->second.client->leases->needs(*entry->second.client));
  };
  return client;
}

ClientTable::Entries::iterator ClientTable::retire(Entries::iterator entry, bool is_needed) {
  const ClientPtr former = entry->second.client;
  former->close();
  if (!is_needed) {
    for (const auto& [connection, calls] : entry->second.calls) {
      if (const auto keys = keys_by_connection_.find(connection); keys != keys_by_connection_.end())
        keys->second.erase(entry->first);
    }
    return clients_.erase(entry);
  }
  const ClientPtr client = wire_up(entry->first, former->peer->successor(), former->leases);
  client->registration.resume(former->registration);
  client->telemetry = former->telemetry;
  client->telemetry_connection = former->telemetry_connection;
  client->wait_ms = former->wait_ms;
  client->is_lite = former->is_lite;
  client->lite_group = former->lite_group;
  client->lite_parent = former->lite_parent;
  client->last_call = former->last_call;
  client->leases->replace(*former, client);
  entry->second.client = client;
  return std::next(entry);
}

void ClientTable::on_connection_closed(std::uint64_t connection) {
  const auto keys = keys_by_connection_.extract(connection);
  if (!keys) return;
  for (const Key& key : keys.mapped()) {
    const auto entry = clients_.find(key);
    const auto calls =
        entry == clients_.end() ? decltype(Entry::calls)::node_type() : entry->second.calls.extract(connection);
    if (!calls) continue;
    const Client& client = *entry->second.client;
    const bool has_poll = client.polls.contains(connection);
    const bool was_lasting = client.telemetry_connection == connection || calls.mapped() > 1;
    if (has_poll || was_lasting) client.leases->on_connection_lost();
    // A poll that stayed would take messages for nobody, or a FIFO batch that the client's next attempt has received.
    const bool is_needed = !entry->second.calls.empty() || client.leases->needs(client);
    if (has_poll || (was_lasting && !is_needed)) retire(entry, is_needed);
  }
}

void ClientTable::expire() {
  // With several replicas, an open Telemetry stream can be all that this one sees of a client for a while.
  constexpr std::chrono::milliseconds kConnectedTimeout = std::chrono::minutes(2);
  const std::chrono::milliseconds timeout(context_->config.client_timeout_ms);
  const auto now = Clock::now();
  for (auto at = clients_.begin(); at != clients_.end();) {
    const ClientPtr client = at->second.client;
    const bool is_needed = client->leases->needs(*client);
    const bool is_silent =
        now - client->last_call >= (at->second.calls.empty() ? timeout : std::max(timeout, kConnectedTimeout));
    if (client->peer->is_open() && (is_needed || !(is_silent || client->leases->has_left()))) {
      ++at;
      continue;
    }
    at = retire(at, is_needed);
    if (const CallPtr stream = client->telemetry.lock(); stream && !is_needed) stream->finish({});
  }
  if (!clients_.empty()) alarm_.ring_after(kSweepInterval);
  if (!on_handed_over_) return;
  const auto delays = [](const auto& entry) { return entry.second.client->leases->delays_drain(); };
  if (now >= hand_over_until_ || std::ranges::none_of(clients_, delays))
    return std::exchange(on_handed_over_, nullptr)();
  alarm_.ring_after(std::chrono::milliseconds(100));
}

void ClientTable::end_receives() {
  for (const auto& [key, entry] : clients_) entry.client->end_receives();
}

void ClientTable::hand_over(Clock::time_point deadline, std::function<void()> done) {
  hand_over_until_ = deadline;
  on_handed_over_ = std::move(done);
  expire();
}

void ClientTable::clear() {
  alarm_.stop();
  for (const auto& [key, entry] : std::exchange(clients_, {})) {
    entry.client->leases->stop();
    entry.client->close();
  }
}

}  // namespace gantry::messaging_server
