// Keeps a proxy that checks no client from opening a broker that relies on its proxy for that, as the brokers behind
// Apache's proxy do. Runs on the proxy's thread.
//
// A broker is served once its settings have been read and are safe. From then on it stays served, also at a new address,
// because its applications must not stop in the middle of a run. Only requests for users, policies and settings then
// depend on a current reading.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "net/alarm.h"
#include "net/scope.h"
#include "proxy/discovery/clusters.h"
#include "remoting/client.h"

namespace gantry::proxy {

// Whether a broker stores users and does not check them, from its response to an unsigned GET_BROKER_CONFIG. An error
// means that the response does not say.
Result<bool> has_unchecked_users(const Result<wire::Command>& response);

// Whether the request reads or changes users, policies or the broker's settings, which hold the super user's password.
bool is_sensitive_request(std::int32_t code);

class BrokerGate {
 public:
  using Resume = std::move_only_function<void(Result<void>)>;

  // `on_unsafe_start` runs if such a broker is among the first that the proxy finds.
  BrokerGate(boost::asio::io_context& io, const Clusters& clusters, remoting::Client& client,
             std::function<void(const Error&)> on_unsafe_start);
  void on_brokers_changed();
  void stop();  // Drops the waiting callbacks.

  bool serves(const std::string& address) { return broker_at(address).is_served; }
  bool refuses(const std::string& address) const;  // False while its first reading is awaited.
  // Call it before opening a client's connection. Fails unless the broker is served.
  Result<void> on_connecting(const std::string& address);

  // These wait for the broker's first reading, for at most kWaitMax. Callers resume in call order, possibly at once.
  void admit(const std::string& address, Resume resume);
  boost::asio::awaitable<Result<void>> wait_for_admission(std::string address);
  // The same, followed by a reading of its own.
  void admit_sensitive(const std::string& address, Resume resume);

  bool knows_unchecked_users() const;
  std::string why_not_ready() const;  // Empty once the start has succeeded, and while no broker is known.

 private:
  using Clock = net::Alarm::Clock;
  using OnRead = std::move_only_function<void(const Result<bool>& is_unchecked)>;
  using Name = std::pair<std::string, std::string>;  // The cluster and the broker.

  static constexpr std::chrono::seconds kWaitMax{2};  // Clients close their connection after 3 s.
  static constexpr std::chrono::seconds kReadTimeout{10};
  static constexpr std::chrono::seconds kRetryInterval{1};
  static constexpr std::chrono::seconds kUncheckedInterval{5};
  // A broker that authenticates logs every reading as a denial, so safe brokers are not polled.
  static constexpr std::chrono::minutes kSafeInterval{1};

  struct Broker {
    Name name;  // Empty while only a topic's route names the address.
    bool is_served = false, is_unchecked = false, is_reading = false;
    std::optional<Error> refusal;  // Empty if it is served, or if its first reading is awaited.
    Clock::time_point awaited_until, read_at, due_at = Clock::time_point::max();
    std::vector<Resume> waiters;  // Bounded by the clients' limits on requests in flight.

    bool is_awaited() const { return !is_served && !refusal; }
  };

  Broker& broker_at(const std::string& address);
  Broker& add(const std::string& address, Name name);
  Result<void> check(const std::string& address);
  void read_by(Broker& broker, Clock::time_point time);
  void on_alarm();
  void read(const std::string& address, OnRead done);
  boost::asio::awaitable<void> read_and_store(std::string address, OnRead done);
  void store(const std::string& address, const Result<bool>& is_unchecked);
  void release(const std::string& address);
  void end_start_if_decided();

  boost::asio::io_context& io_;
  const Clusters& clusters_;
  remoting::Client& client_;
  const std::function<void(const Error&)> on_unsafe_start_;
  std::map<std::string, Broker, std::less<>> brokers_;  // By address. Those that discovery drops are forgotten.
  std::set<Name> served_;
  bool is_starting_ = true;  // Until a broker is served and none is awaited.
  net::Alarm alarm_{io_, [this] { on_alarm(); }};
  net::Scope scope_{io_};
};

}  // namespace gantry::proxy
