#include "proxy/filters/access/directory_refresher.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <ranges>
#include <utility>

#include "net/spawn.h"
#include "proxy/protocol/request_table.h"

namespace gantry::proxy {
namespace {

constexpr std::chrono::seconds kAclReadingGapMin{1};     // At one broker, however many unknown users call.
constexpr std::chrono::seconds kAclFirstReadingWait{1};  // For the other brokers, once one has responded.
constexpr std::chrono::minutes kAclRecheckInterval{1};  // Of a broker without users, which logs each query as an error.

authorization::DirectoryOptions directory_options(const Config& config) {
  return {.file_users = config.grpc.users,
          .own = config.own_user(),
          .admits_file_users = !config.acl.is_required,
          .requires_policies = config.acl.is_required};
}

boost::asio::awaitable<void> discover_brokers_of(ClusterPtr cluster, std::string topic) {
  std::ignore =
      co_await cluster->discovery->route(std::move(topic), std::chrono::steady_clock::now() + kDiscoveryTimeout);
}

}  // namespace

int DirectoryRefresher::Broker::knowledge() const {
  if (!source || !source->listing) return 0;
  return source->listing->has_policies ? 2 : 1;
}

DirectoryRefresher::DirectoryRefresher(boost::asio::io_context& io, const Config& config, const Clusters& clusters)
    : io_(io),
      config_(config),
      clusters_(clusters),
      options_(directory_options(config)),
      client_(io, {}),
      alarm_(io, [this] { on_alarm(); }) {}

void DirectoryRefresher::stop() {
  is_stopped_ = true;
  alarm_.stop();
  client_.stop();
  waiters_.clear();
}

void DirectoryRefresher::on_alarm() {
  const auto now = Clock::now();
  discover();
  for (auto& [name, broker] : brokers_) {
    if (broker.is_reading || broker.address.empty()) continue;
    if (const auto due = due_at(broker); due > now) {
      alarm_.ring_at(due);
      continue;
    }
    broker.is_reading = true;
    broker.started_at = now;
    net::spawn(io_, "a reading of users and policies", read(name));
  }
  if (now >= missed_until_) missed_.clear();
  publish();
  resume_waiters();
  alarm_.ring_after(config_.acl.refresh);
}

void DirectoryRefresher::discover() {
  for (auto& [name, broker] : brokers_) broker.address.clear();
  for (const ClusterPtr& cluster : clusters_.all()) {
    for (const auto& [name, found] : cluster->discovery->brokers()) {
      const std::string* address = broker_address(found, true);
      if (address == nullptr || clusters_.owner(name) != cluster.get()) continue;
      Broker& broker = brokers_[name];
      broker.address = *address;
      broker.cluster = cluster->name;
      broker.own_cluster = found.cluster;
    }
  }
  // The last reading of a lost broker counts until it expires, and after that if there is no better one.
  std::erase_if(brokers_, [&, now = Clock::now()](const auto& entry) {
    const Broker& lost = entry.second;
    if (!lost.address.empty() || lost.is_reading) return false;
    const auto is_as_good = [&](const Broker& other) {
      return other.is_healthy() && other.knowledge() >= lost.knowledge();
    };
    return !lost.source || is_replaced(lost) ||
           (now - lost.read_at > config_.acl.max_age && std::ranges::any_of(brokers_ | std::views::values, is_as_good));
  });
}

DirectoryRefresher::Clock::time_point DirectoryRefresher::due_at(const Broker& broker) const {
  if (broker.started_at == Clock::time_point()) return {};
  if (!broker.error.empty())
    return broker.started_at + std::min<Clock::duration>(config_.acl.refresh, 2 * kAclReadingGapMin);
  if (broker.knowledge() == 0) return broker.started_at + kAclRecheckInterval;
  const bool is_awaited = !waiters_.empty() && waiters_.back().since > broker.started_at;
  return broker.started_at + (is_awaited ? kAclReadingGapMin : config_.acl.refresh);
}

// The unsigned attempt shows whether the broker authenticates. It is not repeated, to keep its audit log clean.
std::vector<AclReader> DirectoryRefresher::readers_for(const Broker& broker) const {
  constexpr std::size_t kReadersMax = 64;
  std::vector<AclReader> readers;
  if (broker.reader) readers.push_back(broker.reader);
  const auto add = [&](wire::Credentials key) {
    if (!broker.reader || broker.reader->access_key != key.access_key) readers.emplace_back(std::move(key));
  };
  readers.emplace_back();
  if (options_.own) add(*options_.own);
  for (const auto& [name, secret] : options_.file_users) {
    if (!options_.own && readers.size() < kReadersMax) add({name, secret, {}});
  }
  return readers;
}

boost::asio::awaitable<void> DirectoryRefresher::read(std::string name) {
  Broker& broker = brokers_.at(name);  // It is not erased during a reading.
  std::vector<AclReader> readers = readers_for(broker);
  auto acl = co_await read_broker_acl(client_, broker.address, std::move(readers));
  if (is_stopped_) co_return;
  broker.is_reading = false;
  Result<void> stored;
  if (acl) {
    stored = store(name, broker, std::move(*acl));
  } else {
    stored = std::unexpected(acl.error());
  }
  if (!stored && broker.error.empty())
    spdlog::warn("proxy: cannot read the users and policies of broker {}: {:?}", name, stored.error().message);
  if (stored && !broker.error.empty()) spdlog::info("proxy: can read the users and policies of broker {} again", name);
  broker.error = stored ? std::string() : stored.error().message;
  on_alarm();
}

Result<void> DirectoryRefresher::store(const std::string& name, Broker& broker, BrokerAcl acl) {
  constexpr std::string_view kHidden =
      "the proxy's user may not list them; give --acl-credentials the key of a super user";
  // Access control never ends because of what a broker responds.
  if (!acl.text && (broker.knowledge() > 0 || (acl.hides_users && config_.acl.is_required)))
    return fail(Errc::permission_denied, "{}", acl.hides_users ? kHidden : "it no longer stores users");
  if (acl.hides_users && !broker.source)
    spdlog::warn("proxy: broker {} checks gRPC clients itself, and the proxy cannot apply its policies: {}", name,
                 kHidden);

  authorization::Source source{.broker = name, .authenticates = acl.reader.has_value()};
  if (acl.text) {
    acl.text->cluster = broker.own_cluster;
    for (const Broker& other : brokers_ | std::views::values) {
      if (other.knowledge() > 0 && other.source->listing->text == *acl.text) source.listing = other.source->listing;
      if (source.listing) break;
    }
    if (!source.listing) {
      auto listing = authorization::parse_listing(std::move(*acl.text));
      if (!listing) return std::unexpected(listing.error());
      source.listing = std::make_shared<const authorization::Listing>(std::move(*listing));
    }
    options_.requires_policies |= source.listing->has_policies;  // Deleting the last policy must not allow everything.
  }
  broker.source = std::move(source);
  broker.reader = std::move(acl.reader);
  broker.read_at = broker.started_at;
  return {};
}

// Whether another broker of its cluster speaks for one that cannot be read.
bool DirectoryRefresher::is_replaced(const Broker& broker) const {
  return !broker.is_healthy() && std::ranges::any_of(brokers_ | std::views::values, [&](const Broker& other) {
    return other.is_healthy() && other.cluster == broker.cluster && other.own_cluster == broker.own_cluster &&
           other.knowledge() >= broker.knowledge();
  });
}

void DirectoryRefresher::publish() {
  const auto now = Clock::now();
  std::vector<authorization::Source> sources;
  std::pair<int, Clock::time_point> best{};  // Only the best-informed brokers keep the directory from expiring.
  bool is_complete = !clusters_.any_pending();
  for (const Broker& broker : brokers_ | std::views::values) {
    is_complete &= broker.source || !broker.error.empty();
    if (!broker.source || is_replaced(broker)) continue;
    sources.push_back(*broker.source);
    best = std::max(best, {broker.knowledge(), broker.read_at});
  }
  if (sources.empty()) return;
  if (!directory_ && !is_complete && now < best.second + kAclFirstReadingWait)
    return alarm_.ring_at(best.second + kAclFirstReadingWait);

  read_at_ = best.first > 0 ? std::optional(best.second) : std::nullopt;
  if (sources != sources_) {
    sources_ = std::move(sources);
    directory_ = std::make_unique<const authorization::Directory>(sources_, options_);
    ++generation_;
    report();
  }
  const bool is_expired = read_at_ && now >= *read_at_ + config_.acl.max_age;
  if (read_at_ && !is_expired) alarm_.ring_at(*read_at_ + config_.acl.max_age);
  if (std::exchange(is_expired_, is_expired) == is_expired) return;
  ++generation_;
  if (is_expired) spdlog::error("proxy: denies all checked requests: {}", problem());
}

void DirectoryRefresher::report() const {
  if (!directory_->has_stored_users()) {
    if (config_.acl.is_required)
      spdlog::error("proxy: --acl denies all requests, because no broker stores ACL 2.0 users");
    return;
  }
  spdlog::info("proxy: applies the brokers' access control, with {} users", directory_->size());
  if (directory_->brokers_authenticate() && !directory_->super_user())
    spdlog::warn(
        "proxy: without a super user in --acl-credentials, brokers that authorize reject the acknowledgements of "
        "retried messages, and compare source addresses with the proxy's");
  const authorization::Source* first = nullptr;
  for (const authorization::Source& source : sources_) {
    if (!source.listing) continue;
    if (first == nullptr) first = &source;
    if (source.listing->text.users == first->listing->text.users &&
        source.listing->text.policies == first->listing->text.policies)
      continue;
    return spdlog::warn("proxy: brokers {} and {} have different users or policies, and each must allow a request",
                        first->broker, source.broker);
  }
}

std::string DirectoryRefresher::problem() const {
  const char* what = is_expired_ ? "the users and policies are older than --acl-max-age"
                                 : "the proxy has not yet read the brokers' users and policies";
  for (const auto& [name, broker] : brokers_) {
    if (!broker.error.empty()) return fmt::format("{}: broker {}: {}", what, name, broker.error);
  }
  return what;
}

std::optional<DirectoryRefresher::Clock::duration> DirectoryRefresher::age() const {
  return read_at_ ? std::optional(Clock::now() - *read_at_) : std::nullopt;
}

bool DirectoryRefresher::must_wait(std::string_view user) const {
  if (directory_ && (is_expired_ || directory_->find(user) != nullptr || !directory_->has_stored_users())) return false;
  if (is_stopped_ || user.empty() || user.size() > kTopicBytesMax || waiters_.size() >= kWaitersMax) return false;
  return !directory_ || (!missed_.contains(user) && missed_.size() < kMissedMax);
}

void DirectoryRefresher::wait(std::string_view user, std::string_view topic, Resume resume) {
  // A control plane may name only the brokers of the topics in use.
  if (brokers_.empty() && clusters_.on_demand() != nullptr && !topic.empty())
    net::spawn(io_, "a broker lookup", discover_brokers_of(clusters_.all().front(), std::string(topic)));
  waiters_.push_back({Clock::now(), std::string(user), std::move(resume)});
  alarm_.ring_at(waiters_.back().since);
}

void DirectoryRefresher::resume_waiters() {
  const auto now = Clock::now();
  while (!waiters_.empty()) {
    const Waiter& next = waiters_.front();
    const auto has_responded = [&](const Broker& broker) {
      return !broker.is_healthy() || broker.knowledge() == 0 || broker.read_at >= next.since;
    };
    const auto* account = directory_ ? directory_->find(next.user) : nullptr;
    const bool is_known = account != nullptr && (*account)->refusal.empty();
    const bool is_settled = directory_ && std::ranges::all_of(brokers_ | std::views::values, has_responded);
    if (!is_known && !is_settled && now < next.since + kWaitMax) return alarm_.ring_at(next.since + kWaitMax);
    if (directory_ && account == nullptr) {
      if (missed_.empty()) missed_until_ = now + config_.acl.refresh;
      missed_.insert(next.user);
    }
    Resume resume = std::move(waiters_.front().resume);
    waiters_.pop_front();
    resume();
  }
}

}  // namespace gantry::proxy
