// The accounts of the users that call the proxy. A user is read from the brokers at its first request, and again at
// every --acl-refresh while it is in use. A user that was idle for longer is read before its next request is decided.
#pragma once

#include <functional>
#include <list>
#include <map>
#include <memory>
#include <string>

#include "net/log_limit.h"
#include "proxy/filters/access/broker_users.h"

namespace gantry::proxy {

class UserCache {
 public:
  using Clock = net::Alarm::Clock;
  using Resume = std::move_only_function<void()>;
  using AccountPtr = std::shared_ptr<const authorization::Account>;

  // `on_change` runs soon after generation() has changed.
  UserCache(boost::asio::io_context& io, const Config& config, const Clusters& clusters,
            std::function<void()> on_change);
  void on_brokers_changed() { brokers_.on_brokers_changed(); }
  void on_keys_changed();  // In the configuration.
  void use_tls(std::shared_ptr<net::TlsContext> tls) { brokers_.use_tls(std::move(tls)); }
  void stop();

  const BrokerUsers& brokers() const { return brokers_; }
  // Changes whenever an account that find() has returned may no longer be valid.
  std::uint64_t generation() const { return generation_; }
  std::string problem() const;  // Why all checked requests are denied. Empty if they are not.
  std::size_t user_count() const;

  // Null for an unknown user. Fails with unavailable if the brokers could not be read. An account stays in use for as
  // long as someone holds it.
  Result<AccountPtr> find(std::string_view user);

  // Whether a request of this user should wait for the brokers.
  bool must_wait(std::string_view user) const;
  // Calls `resume` later, within kWaitMax. `topic` leads to brokers if none is known yet.
  void wait(std::string_view user, std::string_view topic, Resume resume);

 private:
  static constexpr std::chrono::milliseconds kWaitMax{2'500};  // Clients time out after 3 s.
  static constexpr std::chrono::seconds kWaitForAllMax{1};     // For the other brokers, once one has the user.
  static constexpr std::size_t kWaitersMax = 4'096;            // Further requests are decided at once.
  static constexpr std::size_t kEntriesMax = 10'000;           // Beyond it, users that are not in use are dropped.
  // Names that no broker has listed. Further ones are unknown without a lookup, until the next list has them.
  static constexpr int kUnlistedPerSecondMax = 20;

  struct Entry {
    authorization::UserRecords records;
    AccountPtr account;  // Null if no broker has the user.
    std::int64_t read_ms = 0;
    Clock::time_point asked_at;
    std::size_t pending = 0;  // Brokers that have yet to respond.
    bool is_stale = true;     // Requests wait for a lookup.
    bool is_used = false;     // Since its last lookup.
    bool is_expired = false;

    bool is_in_use() const { return account && (is_used || account.use_count() > 1); }
  };
  struct Waiter {
    Clock::time_point since;
    std::string user;
    Resume resume;
  };

  void read_file_users();
  bool has_room_for_unlisted() const;
  void request(const std::string& user);
  void look_up(const std::string& user, Entry& entry, bool is_urgent);
  void on_read(const std::string& broker, const std::string& user, std::optional<BrokerUsers::Reading> reading);
  void on_states_changed();
  void update(const std::string& user, Entry& entry);
  void check_age(Entry& entry);
  void invalidate();
  void sweep();
  void evict();
  void settle();
  bool is_decidable(const Waiter& waiter, Clock::time_point now);

  const Config& config_;
  const std::function<void()> on_change_;
  const Clock::duration sweep_interval_;
  std::map<std::string, AccountPtr, std::less<>> file_users_;  // From --grpc-credentials.
  std::map<std::string, Entry, std::less<>> entries_;
  std::list<Waiter> waiters_;
  std::uint64_t generation_ = 1, announced_generation_ = 1;
  Clock::time_point unlisted_since_;
  int unlisted_ = 0;
  bool admits_file_users_ = false;
  net::LogLimit difference_log_{std::chrono::seconds(10)};
  net::Alarm sweep_alarm_, settle_alarm_;
  BrokerUsers brokers_;
};

}  // namespace gantry::proxy
