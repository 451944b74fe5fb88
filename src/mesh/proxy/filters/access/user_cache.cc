#include "proxy/filters/access/user_cache.h"

#include <fmt/ranges.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "net/clock.h"
#include "proxy/protocol/request_table.h"

namespace gantry::proxy {

UserCache::UserCache(boost::asio::io_context& io, const Config& config, const Clusters& clusters,
                     std::function<void()> on_change)
    : config_(config),
      on_change_(std::move(on_change)),
      sweep_interval_(std::min<Clock::duration>(config.acl.refresh / 10, std::chrono::seconds(1))),
      sweep_alarm_(io, [this] { sweep(); }),
      settle_alarm_(io, [this] { settle(); }),
      brokers_(io, config, clusters,
               {.changed = [this] { on_states_changed(); },
                .deleted =
                    [this](const std::string& broker, const std::string& user, std::uint64_t connection) {
                      entries_[user].records.add_deletion(brokers_.states(), broker, connection);
                    },
                .read = std::bind_front(&UserCache::on_read, this)}) {
  read_file_users();
}

void UserCache::on_keys_changed() {
  read_file_users();
  invalidate();
  brokers_.on_keys_changed();
}

void UserCache::read_file_users() {
  if (config_.acl.is_required) return;
  file_users_.clear();
  for (const auto& [name, secret] : config_.grpc.users)
    file_users_.emplace(name, std::make_shared<const authorization::Account>(wire::Credentials{name, secret, {}}));
}

void UserCache::stop() {
  brokers_.stop();
  sweep_alarm_.stop();
  settle_alarm_.stop();
  waiters_.clear();
}

std::string UserCache::problem() const {
  if (brokers_.is_current()) return {};
  return brokers_.problem(brokers_.states().empty() ? "the proxy has not yet read the brokers' users and policies"
                                                    : "the users and policies are older than --acl-max-age");
}

std::size_t UserCache::user_count() const {
  const auto is_added = [&](const auto& user) { return admits_file_users_ && !brokers_.lists(user.first); };
  return brokers_.user_count() + static_cast<std::size_t>(std::ranges::count_if(file_users_, is_added));
}

Result<UserCache::AccountPtr> UserCache::find(std::string_view user) {
  if (!brokers_.is_current()) return fail(Errc::unavailable, "{}", problem());
  const auto found = entries_.find(user);
  if (found != entries_.end() && found->second.account) {
    found->second.is_used = true;
    if (!found->second.is_expired) return found->second.account;
    return fail(Errc::unavailable, "{}", brokers_.problem("the user's policy is older than --acl-max-age"));
  }
  for (const auto& [broker, state] : brokers_.states()) {
    if (state.users && state.users->contains(user) &&
        (found == entries_.end() || !found->second.records.has_record_of(broker)))
      return fail(Errc::unavailable, "{}", brokers_.problem("the proxy has not yet read this user"));
  }
  const auto in_file = file_users_.find(user);
  return admits_file_users_ && in_file != file_users_.end() ? in_file->second : nullptr;
}

bool UserCache::has_room_for_unlisted() const {
  return unlisted_ < kUnlistedPerSecondMax || Clock::now() - unlisted_since_ >= std::chrono::seconds(1);
}

bool UserCache::must_wait(std::string_view user) const {
  if (user.empty() || user.size() > kTopicBytesMax || waiters_.size() >= kWaitersMax) return false;
  if (brokers_.states().empty()) return true;
  if (!brokers_.is_current() || !brokers_.has_stored_users()) return false;
  if (const auto found = entries_.find(user); found != entries_.end()) return found->second.is_stale;
  return brokers_.lists(user) || has_room_for_unlisted();
}

void UserCache::wait(std::string_view user, std::string_view topic, Resume resume) {
  brokers_.discover_through(topic);
  const Waiter& waiter = waiters_.emplace_back(Clock::now(), std::string(user), std::move(resume));
  request(waiter.user);
  settle_alarm_.ring_at(waiter.since);
}

// Starts the lookup that a waiting request needs, unless it is in flight or over the limit.
void UserCache::request(const std::string& user) {
  if (!brokers_.has_stored_users()) return;
  if (!entries_.contains(user) && !brokers_.lists(user)) {
    if (!has_room_for_unlisted()) return;
    if (const auto now = Clock::now(); now - unlisted_since_ >= std::chrono::seconds(1)) {
      unlisted_since_ = now;
      unlisted_ = 0;
    }
    ++unlisted_;
  }
  Entry& entry = entries_[user];
  if (entry.is_stale && entry.pending == 0) look_up(user, entry, true);
}

void UserCache::look_up(const std::string& user, Entry& entry, bool is_urgent) {
  entry.asked_at = Clock::now();
  entry.is_used = false;
  entry.pending = brokers_.look_up(user, is_urgent);
  if (entry.pending == 0) entry.is_stale = false;
  sweep_alarm_.ring_after(sweep_interval_);
}

void UserCache::on_read(const std::string& broker, const std::string& user,
                        std::optional<BrokerUsers::Reading> reading) {
  Entry& entry = entries_.at(user);  // It is not dropped during a lookup.
  if (reading) {
    entry.records.add(brokers_.states(), broker, std::move(*reading));
    update(user, entry);
  }
  if (--entry.pending == 0) entry.is_stale = false;
  if (!waiters_.empty()) settle_alarm_.ring_at(Clock::now());
}

void UserCache::on_states_changed() {
  admits_file_users_ = authorization::admits_file_users(brokers_.states());
  for (auto& [user, entry] : entries_) {
    update(user, entry);
    if (entry.records.differs_from_lists(user, brokers_.states())) entry.asked_at = {};
  }
  invalidate();
  sweep();
}

void UserCache::update(const std::string& user, Entry& entry) {
  auto resolved = entry.records.resolve(user, brokers_.states(), brokers_.requires_policies());
  if (resolved) entry.read_ms = resolved->read_ms;
  if (resolved ? !entry.account || !(*entry.account == resolved->account) : entry.account != nullptr) {
    if (entry.account) invalidate();
    entry.is_used = entry.is_in_use();
    entry.account = resolved ? std::make_shared<const authorization::Account>(std::move(resolved->account)) : nullptr;
    if (entry.account && !entry.account->barred_brokers.empty() && difference_log_.admit())
      spdlog::warn("proxy: user {:?} cannot use broker {}, which lacks the user or its policy; run gantry doctor", user,
                   fmt::join(entry.account->barred_brokers, " or "));
  }
  check_age(entry);
}

void UserCache::check_age(Entry& entry) {
  const bool is_expired = entry.account && entry.account->refusal.empty() &&
                          net::steady_now_ms() - entry.read_ms >= config_.acl.max_age.count();
  if (std::exchange(entry.is_expired, is_expired) != is_expired && entry.is_in_use()) invalidate();
}

void UserCache::invalidate() {
  ++generation_;
  settle_alarm_.ring_at(Clock::now());
}

void UserCache::sweep() {
  const auto due = Clock::now() + sweep_interval_ - config_.acl.refresh;
  for (auto at = entries_.begin(); at != entries_.end();) {
    auto& [user, entry] = *at;
    check_age(entry);
    const bool is_due = entry.pending == 0 && (entry.asked_at <= due || entry.asked_at == Clock::time_point());
    if (is_due && !entry.account && !entry.records.has_history(brokers_.states())) {
      at = entries_.erase(at);
      continue;
    }
    if (is_due && entry.is_in_use()) {
      look_up(user, entry, false);
    } else if (is_due) {
      entry.is_stale = true;
    }
    ++at;
  }
  evict();
  if (!entries_.empty()) sweep_alarm_.ring_after(sweep_interval_);
}

// Unknown names go first, and what the brokers could not tell again goes last.
void UserCache::evict() {
  const auto worth_of = [&](const Entry& entry) {
    if (entry.pending > 0 || entry.is_in_use()) return 3;
    if (entry.records.has_history(brokers_.states())) return 2;
    return entry.account ? 1 : 0;
  };
  for (int worth = 0; worth < 3; ++worth) {
    for (auto at = entries_.begin(); at != entries_.end() && entries_.size() > kEntriesMax;)
      at = worth_of(at->second) == worth ? entries_.erase(at) : std::next(at);
  }
}

bool UserCache::is_decidable(const Waiter& waiter, Clock::time_point now) {
  auto deadline = waiter.since + kWaitMax;
  if (!brokers_.states().empty()) {
    request(waiter.user);  // It may have come before the first reading.
    const auto found = entries_.find(waiter.user);
    if (found == entries_.end() || !found->second.is_stale || found->second.pending == 0) return true;
    Entry& entry = found->second;
    if (entry.account) deadline = std::min(deadline, entry.asked_at + kWaitForAllMax);
    if (now >= deadline) entry.is_stale = false;
  }
  if (now < deadline) settle_alarm_.ring_at(deadline);
  return now >= deadline;
}

void UserCache::settle() {
  const auto now = Clock::now();
  std::list<Waiter> decidable;
  for (auto at = waiters_.begin(); at != waiters_.end();) {
    const auto waiter = at++;
    if (is_decidable(*waiter, now)) decidable.splice(decidable.end(), waiters_, waiter);
  }
  for (Waiter& waiter : decidable) waiter.resume();
  if (std::exchange(announced_generation_, generation_) != generation_) on_change_();
}

}  // namespace gantry::proxy
