#include "proxy/filters/access/broker_users.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <ranges>
#include <set>
#include <utility>

#include "net/clock.h"

namespace gantry::proxy {
namespace {

constexpr std::chrono::seconds kAclRetryInterval{2};
constexpr std::chrono::seconds kAclFirstReadingWait{1};  // For the other brokers, once one has responded.
constexpr std::chrono::minutes kAclRecheckInterval{1};  // Of a broker without users, which logs each query as an error.

boost::asio::awaitable<void> discover_brokers_of(ClusterPtr cluster, std::string topic) {
  std::ignore =
      co_await cluster->discovery->route(std::move(topic), std::chrono::steady_clock::now() + kDiscoveryTimeout);
}

bool is_same_key(const AclReader& one, const AclReader& other) {
  if (!one || !other) return !one && !other;
  return one->access_key == other->access_key && one->secret_key == other->secret_key;
}

// A key file and the brokers never change at the same moment, so the former key stays in use until the new one works.
bool is_former_key(const AclReader& reader, const Config& config) {
  const AclReader own = config.own_user();
  return reader && own && !is_same_key(reader, own);
}

}  // namespace

int BrokerUsers::Broker::knowledge() const {
  if (!state || !state->users) return 0;
  return state->has_policies ? 2 : 1;
}

BrokerUsers::BrokerUsers(boost::asio::io_context& io, const Config& config, const Clusters& clusters, Events events)
    : io_(io),
      config_(config),
      clusters_(clusters),
      events_(std::move(events)),
      alarm_(io, [this] { on_alarm(); }),
      requires_policies_(config.acl.is_required) {}

void BrokerUsers::use_tls(std::shared_ptr<net::TlsContext> tls) {
  tls_ = std::move(tls);
  for (const BrokerPtr& broker : brokers_ | std::views::values) broker->client.use_tls(tls_);
}

void BrokerUsers::stop() {
  scope_.cancel();
  alarm_.stop();
  for (const BrokerPtr& broker : brokers_ | std::views::values) broker->client.stop();
}

void BrokerUsers::discover_through(std::string_view topic) {
  if (brokers_.empty() && clusters_.on_demand() != nullptr && !topic.empty())
    scope_.spawn("a broker lookup", discover_brokers_of(clusters_.all().front(), std::string(topic)));
}

void BrokerUsers::on_alarm() {
  const auto now = Clock::now();
  discover();
  for (const BrokerPtr& broker : brokers_ | std::views::values) {
    if (broker->is_reading || broker->address.empty()) continue;
    if (const auto due = due_at(*broker); due > now) {
      alarm_.ring_at(due);
      continue;
    }
    broker->is_reading = true;
    broker->started_at = now;
    scope_.spawn("a reading of user names", read_names(broker));
  }
  publish();
  alarm_.ring_after(config_.acl.refresh);
}

BrokerUsers::BrokerPtr BrokerUsers::add_broker(const std::string& name) {
  auto broker = std::make_shared<Broker>(io_, name);
  if (tls_) broker->client.use_tls(tls_);
  broker->connection = ++connections_;
  broker->client.on_closed([this, &added = *broker](const std::shared_ptr<remoting::Peer>&, const remoting::Closing&) {
    added.connection = ++connections_;
  });
  return broker;
}

void BrokerUsers::discover() {
  std::set<std::string_view> found_names;
  for (const ClusterPtr& cluster : clusters_.all()) {
    for (const auto& [name, found] : cluster->discovery->brokers()) {
      const std::string* address = broker_address(found, true);
      if (address == nullptr || clusters_.owner(name) != cluster.get()) continue;
      BrokerPtr& broker = brokers_[name];
      if (!broker) broker = add_broker(name);
      if (std::exchange(broker->address, *address) != *address) broker->connection = ++connections_;
      broker->cluster = cluster->name;
      broker->own_cluster = found.cluster;
      found_names.insert(name);
    }
  }
  for (const auto& [name, broker] : brokers_) {
    if (!found_names.contains(name)) broker->address.clear();
  }
  // The last reading of a lost broker counts until it expires, and after that if there is no better one.
  std::erase_if(brokers_, [&, now = Clock::now()](const auto& entry) {
    const Broker& lost = *entry.second;
    if (!lost.address.empty() || lost.is_reading || lost.lookups > 0) return false;
    const auto is_as_good = [&](const BrokerPtr& other) {
      return other->is_healthy() && other->knowledge() >= lost.knowledge();
    };
    return !lost.state ||
           (now - lost.read_at > config_.acl.max_age && std::ranges::any_of(brokers_ | std::views::values, is_as_good));
  });
}

BrokerUsers::Clock::time_point BrokerUsers::due_at(const Broker& broker) const {
  if (broker.started_at == Clock::time_point()) return {};
  if (!broker.error.empty() || is_former_key(broker.reader, config_))
    return broker.started_at + std::min<Clock::duration>(config_.acl.refresh, kAclRetryInterval);
  if (broker.knowledge() == 0) return broker.started_at + kAclRecheckInterval;
  return broker.started_at + config_.acl.refresh;
}

// The unsigned attempt shows whether the broker authenticates. It is not repeated, to keep its audit log clean.
std::vector<AclReader> BrokerUsers::readers_for(const Broker& broker) const {
  constexpr std::size_t kReadersMax = 64;
  std::vector<AclReader> readers;
  const auto add = [&](const AclReader& key) {
    if (std::ranges::none_of(readers, std::bind_front(is_same_key, key))) readers.push_back(key);
  };
  const auto own = config_.own_user();
  if (is_former_key(broker.reader, config_)) add(own);
  add(broker.reader);
  add(std::nullopt);
  add(own);
  for (const auto& [name, secret] : config_.grpc.users) {
    if (!own && readers.size() < kReadersMax) add(wire::Credentials{name, secret, {}});
  }
  return readers;
}

boost::asio::awaitable<void> BrokerUsers::read_names(BrokerPtr broker) {
  std::vector<AclReader> readers = readers_for(*broker);
  const bool has_policies = broker->knowledge() == 2 && broker->connection == broker->read_connection;
  auto acl = co_await read_broker_acl(broker->client, broker->address, std::move(readers), has_policies);
  if (scope_.is_cancelled()) co_return;
  broker->is_reading = false;
  const Result<void> stored = acl ? store(*broker, std::move(*acl)) : std::unexpected(acl.error());
  set_error(*broker, stored ? std::string() : stored.error().message);
  on_alarm();
}

void BrokerUsers::set_error(Broker& broker, std::string error) {
  if (!error.empty() && broker.error.empty())
    spdlog::warn("proxy: cannot read the users and policies of broker {}: {:?}", broker.name, error);
  if (error.empty() && !broker.error.empty())
    spdlog::info("proxy: can read the users and policies of broker {} again", broker.name);
  broker.error = std::move(error);
  alarm_.ring_at(Clock::now());
}

Result<void> BrokerUsers::store(Broker& broker, BrokerAcl acl) {
  constexpr std::string_view kHidden =
      "the proxy's user may not list them; give --acl-credentials the key of a super user";
  // Access control never ends because of what a broker responds.
  if (!acl.users && (broker.knowledge() > 0 || (acl.hides_users && config_.acl.is_required)))
    return fail(Errc::permission_denied, "{}", acl.hides_users ? kHidden : "it no longer stores users");
  if (acl.hides_users && !broker.state)
    spdlog::warn("proxy: broker {} checks gRPC clients itself, and the proxy cannot apply its policies: {}",
                 broker.name, kHidden);

  authorization::BrokerState state{.cluster = fmt::format("{} {}", broker.cluster, broker.own_cluster),
                                   .authenticates = acl.reader.has_value(),
                                   .stores_policies = acl.stores_policies,
                                   .has_policies = acl.has_policies};
  const auto before = broker.state ? broker.state->users : nullptr;
  if (acl.users) {
    auto names = authorization::parse_user_names(*acl.users);
    if (!names) return std::unexpected(names.error());
    state.users = before;
    if (!before || *before != *names) state.users = std::make_shared<const authorization::UserNames>(std::move(*names));
  }
  if (before != state.users && before && broker.read_connection == broker.connection && states_.contains(broker.name)) {
    for (const std::string& user : *before | std::views::keys) {
      if (!state.users->contains(user)) events_.deleted(broker.name, user, broker.connection);
    }
  }
  requires_policies_ |= state.has_policies;  // Deleting the last policy must not allow everything.
  broker.state = std::move(state);
  has_new_reader_ |= !is_same_key(broker.reader, acl.reader);
  broker.reader = std::move(acl.reader);
  broker.read_at = broker.started_at;
  broker.read_connection = broker.connection;
  return {};
}

std::size_t BrokerUsers::look_up(const std::string& user, bool is_urgent) {
  std::size_t count = 0;
  for (const auto& [name, broker] : brokers_) {
    if (!broker->is_healthy() || broker->knowledge() == 0 || !states_.contains(name)) continue;
    ++count;
    broker->queued.insert(is_urgent ? broker->queued.begin() : broker->queued.end(), user);
    if (broker->lookups == kLookupsPerBrokerMax) continue;
    ++broker->lookups;
    scope_.spawn("a lookup of users", read_queued(broker));
  }
  return count;
}

boost::asio::awaitable<void> BrokerUsers::read_queued(BrokerPtr broker) {
  while (!broker->queued.empty() && !scope_.is_cancelled()) {
    const std::string user = std::move(broker->queued.front());
    broker->queued.pop_front();
    std::optional<Reading> reading;
    if (broker->is_healthy()) reading = co_await read_one(broker, user);
    if (!scope_.is_cancelled()) events_.read(broker->name, user, std::move(reading));
  }
  --broker->lookups;
}

boost::asio::awaitable<std::optional<BrokerUsers::Reading>> BrokerUsers::read_one(BrokerPtr broker, std::string user) {
  Reading reading{.at_ms = net::steady_now_ms()};
  auto text = co_await read_user(broker->client, broker->address, broker->reader, user, broker->state->stores_policies);
  if (scope_.is_cancelled()) co_return std::nullopt;
  if (!text) {
    // A name that a client has made up must not take the broker away from the others.
    if (text.error().code != Errc::permission_denied || broker->state->users->contains(user))
      set_error(*broker, text.error().message);
    co_return std::nullopt;
  }
  reading.connection = broker->connection;
  if (!*text) co_return reading;
  (*text)->cluster = broker->own_cluster;
  auto stored = authorization::parse_user(**text);
  if (!stored) {
    spdlog::warn("proxy: cannot read user {:?} of broker {}: {}", user, broker->name, stored.error().message);
    co_return std::nullopt;
  }
  requires_policies_ |= stored->has_policy();
  reading.user = std::move(*stored);
  co_return reading;
}

void BrokerUsers::publish() {
  const auto now = Clock::now();
  authorization::BrokerStates states;
  std::pair<int, Clock::time_point> best{};  // Only the best-informed brokers keep the users from expiring.
  bool is_complete = !clusters_.any_pending();
  for (const auto& [name, broker] : brokers_) {
    is_complete &= broker->state || !broker->error.empty();
    if (!broker->state) continue;
    states.emplace(name, *broker->state).first->second.is_readable = broker->is_healthy();
    best = std::max(best, {broker->knowledge(), broker->read_at});
  }
  if (states.empty()) return;
  if (states_.empty() && !is_complete && now < best.second + kAclFirstReadingWait)
    return alarm_.ring_at(best.second + kAclFirstReadingWait);

  read_at_ = best.first > 0 ? std::optional(best.second) : std::nullopt;
  const bool is_expired = read_at_ && now >= *read_at_ + config_.acl.max_age;
  if (read_at_ && !is_expired) alarm_.ring_at(*read_at_ + config_.acl.max_age);
  if (states == states_ && is_expired == is_expired_ && !has_new_reader_) return;
  if (is_expired && !is_expired_)
    spdlog::error("proxy: denies all checked requests: {}", problem("the users are older than --acl-max-age"));
  is_expired_ = is_expired;
  const auto users_of = [](const authorization::BrokerState& state) { return state.users; };
  const bool has_other_users =
      !std::ranges::equal(states | std::views::values, states_ | std::views::values, {}, users_of, users_of);
  states_ = std::move(states);
  summarize();
  if (has_other_users) report();
  events_.changed();
}

void BrokerUsers::summarize() {
  std::set<std::string_view> names;
  has_stored_users_ = any_authenticates_ = has_new_reader_ = false;
  super_user_.reset();
  bool is_super = true;
  for (const auto& [name, state] : states_) {
    any_authenticates_ |= state.authenticates;
    if (!state.users) continue;
    has_stored_users_ = true;
    for (const std::string& user : *state.users | std::views::keys) names.insert(user);
    if (!state.authenticates) continue;
    // The broker has accepted the reader's secret.
    const wire::Credentials& reader = *brokers_.at(name)->reader;
    if (!super_user_) super_user_ = reader;
    const auto listed = state.users->find(reader.access_key);
    is_super &= reader.access_key == super_user_->access_key && listed != state.users->end() && listed->second;
  }
  if (!is_super) super_user_.reset();
  user_count_ = names.size();
}

void BrokerUsers::report() const {
  if (!has_stored_users_) {
    if (config_.acl.is_required)
      spdlog::error("proxy: --acl denies all requests, because no broker stores ACL 2.0 users");
    return;
  }
  spdlog::info("proxy: applies the brokers' access control, with {} users", user_count_);
  if (any_authenticates_ && !super_user_)
    spdlog::warn(
        "proxy: without a super user in --acl-credentials, brokers that authorize reject the acknowledgements of "
        "retried messages, and compare source addresses with the proxy's");
  for (const auto& [name, state] : states_) {
    if (state.users && state.is_readable && state.users->size() < user_count_)
      return spdlog::warn("proxy: brokers have different users: {} has {} of {}; gantry doctor names them", name,
                          state.users->size(), user_count_);
  }
}

bool BrokerUsers::lists(std::string_view user) const {
  return std::ranges::any_of(states_ | std::views::values, [&](const authorization::BrokerState& state) {
    return state.users && state.users->contains(user);
  });
}

std::string BrokerUsers::problem(std::string_view what) const {
  for (const auto& [name, broker] : brokers_) {
    if (!broker->error.empty()) return fmt::format("{}: broker {}: {}", what, name, broker->error);
  }
  return std::string(what);
}

std::optional<BrokerUsers::Clock::duration> BrokerUsers::age() const {
  return read_at_ ? std::optional(Clock::now() - *read_at_) : std::nullopt;
}

}  // namespace gantry::proxy
