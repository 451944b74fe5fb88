// Keeps the directory of accounts current, by reading every broker's users and policies at intervals.
#pragma once

#include <boost/asio/io_context.hpp>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "authorization/directory.h"
#include "net/alarm.h"
#include "proxy/config/config.h"
#include "proxy/discovery/clusters.h"
#include "proxy/filters/access/broker_acl.h"

namespace gantry::proxy {

class DirectoryRefresher {
 public:
  using Clock = net::Alarm::Clock;
  using Resume = std::move_only_function<void()>;

  DirectoryRefresher(boost::asio::io_context& io, const Config& config, const Clusters& clusters);
  void on_brokers_changed() { alarm_.ring_at(Clock::now()); }
  void use_tls(std::shared_ptr<net::TlsContext> tls) { client_.use_tls(std::move(tls)); }
  void stop();

  // Null before the first reading, and once the last one is older than --acl-max-age.
  const authorization::Directory* current() const { return is_expired_ ? nullptr : directory_.get(); }
  const authorization::Directory* last() const { return directory_.get(); }  // Null before the first reading.
  std::uint64_t generation() const { return generation_; }                   // Changes whenever current() does.
  std::string problem() const;                                               // Why current() is null.
  std::optional<Clock::duration> age() const;

  // Whether a request of this user should wait for a reading: the first one, or one that may find a new user.
  bool must_wait(std::string_view user) const;
  // Calls `resume` later, in call order and within kWaitMax. `topic` leads to brokers if none is known yet.
  void wait(std::string_view user, std::string_view topic, Resume resume);

 private:
  static constexpr std::chrono::milliseconds kWaitMax{2'500};  // Clients time out after 3 s.
  static constexpr std::size_t kWaitersMax = 4'096;            // Further requests are decided at once.
  static constexpr std::size_t kMissedMax = 1'024;             // Further unknown users cause no reading.

  struct Broker {
    std::string address;                          // Empty once discovery no longer has one.
    std::string cluster, own_cluster;             // As routes name it, and as the broker does.
    std::optional<authorization::Source> source;  // From the last successful reading.
    AclReader reader;
    std::string error;                      // Of the last reading.
    Clock::time_point started_at, read_at;  // The start of the last reading, and of the last successful one.
    bool is_reading = false;

    bool is_healthy() const { return source && error.empty() && !address.empty(); }
    int knowledge() const;  // 0: no users. 1: users. 2: users and policies.
  };
  struct Waiter {
    Clock::time_point since;
    std::string user;
    Resume resume;
  };

  void on_alarm();
  void discover();
  Clock::time_point due_at(const Broker& broker) const;
  boost::asio::awaitable<void> read(std::string name);
  std::vector<AclReader> readers_for(const Broker& broker) const;
  Result<void> store(const std::string& name, Broker& broker, BrokerAcl acl);
  bool is_replaced(const Broker& broker) const;
  void publish();
  void report() const;
  void resume_waiters();

  boost::asio::io_context& io_;
  const Config& config_;
  const Clusters& clusters_;
  authorization::DirectoryOptions options_;
  remoting::Client client_;
  net::Alarm alarm_;
  std::map<std::string, Broker, std::less<>> brokers_;  // By name.
  std::vector<authorization::Source> sources_;          // Of `directory_`.
  std::unique_ptr<const authorization::Directory> directory_;
  std::optional<Clock::time_point> read_at_;  // Of the newest reading that decides.
  std::uint64_t generation_ = 1;
  std::deque<Waiter> waiters_;
  std::set<std::string, std::less<>> missed_;  // Unknown users that have caused a reading in this interval.
  Clock::time_point missed_until_;
  bool is_expired_ = false, is_stopped_ = false;
};

}  // namespace gantry::proxy
