// Follows which brokers store users and under which names, and reads single users from them on request.
#pragma once

#include <boost/asio/io_context.hpp>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "authorization/account.h"
#include "net/alarm.h"
#include "net/scope.h"
#include "proxy/config/config.h"
#include "proxy/discovery/clusters.h"
#include "proxy/filters/access/broker_acl.h"

namespace gantry::proxy {

class BrokerUsers {
 public:
  using Clock = net::Alarm::Clock;
  using Reading = authorization::UserRecords::Reading;
  struct Events {
    std::function<void()> changed;  // states() or is_current() has.
    std::function<void(const std::string& broker, const std::string& user, std::uint64_t connection)> deleted;
    // The end of one lookup at one broker. `reading` is empty if it has failed.
    std::function<void(const std::string& broker, const std::string& user, std::optional<Reading> reading)> read;
  };

  BrokerUsers(boost::asio::io_context& io, const Config& config, const Clusters& clusters, Events events);
  void on_brokers_changed() { alarm_.ring_at(Clock::now()); }
  void on_keys_changed() { alarm_.ring_at(Clock::now()); }
  void use_tls(std::shared_ptr<net::TlsContext> tls);
  void stop();

  // A control plane may name only the brokers of the topics in use. If none is known, this looks for those of `topic`.
  void discover_through(std::string_view topic);
  // Reads a user from every readable broker that stores users, and returns how many `read` events will follow. None
  // comes from within this call. Urgent lookups overtake the others.
  std::size_t look_up(const std::string& user, bool is_urgent);

  const authorization::BrokerStates& states() const { return states_; }  // Empty before the first reading.
  bool is_current() const { return !states_.empty() && !is_expired_; }   // Within --acl-max-age.
  std::string problem(std::string_view what) const;                      // Adds a broker's error to `what`.
  std::optional<Clock::duration> age() const;
  bool lists(std::string_view user) const;
  std::size_t user_count() const { return user_count_; }
  bool has_stored_users() const { return has_stored_users_; }
  bool any_authenticates() const { return any_authenticates_; }
  bool requires_policies() const { return requires_policies_; }
  // The proxy's own user, if it is a super user on every broker that authenticates.
  const std::optional<wire::Credentials>& super_user() const { return super_user_; }

 private:
  static constexpr std::size_t kLookupsPerBrokerMax = 16;  // In flight. Further ones wait, each user at most once.

  struct Broker {
    Broker(boost::asio::io_context& io, std::string its_name) : name(std::move(its_name)), client(io, {}) {}
    bool is_healthy() const { return state && error.empty() && !address.empty(); }
    int knowledge() const;  // 0: no users. 1: users. 2: users and policies.

    const std::string name;
    remoting::Client client;
    std::string address;                              // Empty once discovery no longer has one.
    std::string cluster, own_cluster;                 // As routes name it, and as the broker does.
    std::optional<authorization::BrokerState> state;  // From the last successful reading.
    AclReader reader;
    std::string error;                      // Of the last request.
    Clock::time_point started_at, read_at;  // The start of the last reading, and of the last successful one.
    std::uint64_t connection = 0, read_connection = 0;
    std::deque<std::string> queued;  // Users to look up.
    std::size_t lookups = 0;
    bool is_reading = false;
  };
  using BrokerPtr = std::shared_ptr<Broker>;

  void on_alarm();
  void discover();
  BrokerPtr add_broker(const std::string& name);
  Clock::time_point due_at(const Broker& broker) const;
  std::vector<AclReader> readers_for(const Broker& broker) const;
  boost::asio::awaitable<void> read_names(BrokerPtr broker);
  Result<void> store(Broker& broker, BrokerAcl acl);
  boost::asio::awaitable<void> read_queued(BrokerPtr broker);
  boost::asio::awaitable<std::optional<Reading>> read_one(BrokerPtr broker, std::string user);
  void set_error(Broker& broker, std::string error);
  void publish();
  void summarize();
  void report() const;

  boost::asio::io_context& io_;
  const Config& config_;
  const Clusters& clusters_;
  const Events events_;
  std::shared_ptr<net::TlsContext> tls_;
  net::Alarm alarm_;
  std::map<std::string, BrokerPtr, std::less<>> brokers_;
  authorization::BrokerStates states_;
  std::optional<Clock::time_point> read_at_;  // Of the newest reading that decides.
  bool has_new_reader_ = false;               // Since super_user_ was chosen.
  std::optional<wire::Credentials> super_user_;
  std::uint64_t connections_ = 0;
  std::size_t user_count_ = 0;
  bool requires_policies_;
  bool has_stored_users_ = false, any_authenticates_ = false, is_expired_ = false;
  net::Scope scope_{io_};
};

}  // namespace gantry::proxy
