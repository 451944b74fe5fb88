#include "source_kafka/user_pool.h"

#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <set>

#include "net/memory_limit.h"
#include "triggers/user_limit.h"

namespace gantry::source_kafka {
namespace {

using Use = kafka::ClientMemory::Use;

constexpr std::chrono::milliseconds kTurnCheckInterval{50};
constexpr std::size_t kUnknownClusterBrokers = 30;  // assumed while the first users of a cluster connect
constexpr std::size_t kClientsWhileConnecting = 2;  // more than later: a second broker's view, and threads
constexpr std::size_t kApplicationsMax = 40'000;    // further ones count as new when their credentials change

}  // namespace

boost::asio::awaitable<Result<std::shared_ptr<ClusterReadings>>> UserPool::get(kafka::ConnectionSettings connection,
                                                                               Application application) {
  const auto deadline = kafka::Clock::now() + settings_.reading_timeout;
  auto readings = find_or_add(connection, application);
  while (readings && !*readings) {
    if (kafka::Clock::now() >= deadline) {
      co_return fail(Errc::unavailable, "other users are still connecting to this Kafka cluster; if it is healthy, {}",
                     net::memory_limit_advice());
    }
    boost::asio::steady_timer pause(io_, kTurnCheckInterval);
    boost::system::error_code ignored;
    co_await pause.async_wait(boost::asio::redirect_error(boost::asio::use_awaitable, ignored));
    readings = find_or_add(connection, application);
  }
  if (readings && (applications_.size() < kApplicationsMax || applications_.contains(application)))
    applications_[application] = {*readings, kafka::Clock::now()};
  co_return readings;
}

Result<std::shared_ptr<ClusterReadings>> UserPool::find_or_add(const kafka::ConnectionSettings& connection,
                                                               const Application& application) {
  if (is_stopped_) return fail(Errc::cancelled, "shutting down");
  const auto found = users_.find(connection);
  if (found == users_.end()) return add(connection, application);
  const User& user = found->second;
  if (const std::size_t bytes = user.readings->client_bytes(); bytes > 0) {
    user.memory->resize(bytes);
    return user.readings;
  }
  // It may have been admitted during an outage, before the size of its cluster was known.
  const std::size_t bytes = survey(connection.bootstrap_servers).client_bytes;
  if (bytes == 0 || user.readings->is_reading() || user.memory->try_resize(bytes)) return user.readings;
  user.readings->stop();
  users_.erase(found);
  applications_.erase(application);
  return no_room();
}

Result<std::shared_ptr<ClusterReadings>> UserPool::add(const kafka::ConnectionSettings& connection,
                                                       const Application& application) {
  kafka::ClientMemory& memory = kafka::ClientMemory::of_process();
  const ClusterUse cluster = survey(connection.bootstrap_servers);
  const bool is_successor = applications_.contains(application);
  const auto reserve = [&]() -> Reservation {
    if (users_.size() >= triggers::kUsersMax) return nullptr;
    return memory.reserve(is_successor ? Use::successor : Use::user,
                          std::max(cluster.client_bytes, kafka::client_bytes(1, 0, connection.tls)));
  };
  Reservation permanent = reserve();
  if (!permanent && is_successor) {
    close_replaced();
    permanent = reserve();
  }
  if (!permanent) return no_room();

  Reservation while_connecting = memory.reserve(
      Use::spare, cluster.client_bytes > 0 ? kClientsWhileConnecting * cluster.client_bytes
                                           : kafka::client_bytes(kUnknownClusterBrokers, 0, connection.tls));
  if (!while_connecting && cluster.connecting >= kConnectingAtLeast) return nullptr;
  // The estimates do not cover other sources or an exporter in this process.
  if (!is_successor && !users_.empty() && net::is_memory_nearly_full()) return no_room();

  auto readings = std::make_shared<ClusterReadings>(io_);
  readings->start(connection, settings_, std::move(while_connecting));
  users_.emplace(connection, User{readings, std::move(permanent)});
  return readings;
}

// It also brings the reservations of these users up to date.
UserPool::ClusterUse UserPool::survey(const std::vector<std::string>& servers) {
  ClusterUse use;
  std::size_t connected = 0;
  for (const auto& [connection, user] : users_) {
    if (connection.bootstrap_servers != servers) continue;
    if (!user.readings->has_finished_a_reading()) ++use.connecting;
    const std::size_t bytes = user.readings->client_bytes();
    if (bytes == 0) continue;
    user.memory->resize(bytes);
    use.client_bytes += bytes;
    ++connected;
  }
  if (connected > 0) use.client_bytes /= connected;
  return use;
}

// Closes the users whose triggers have all moved to other credentials.
void UserPool::close_replaced() {
  if (applications_.size() >= kApplicationsMax) return;
  std::set<std::shared_ptr<ClusterReadings>> in_use;
  for (const auto& entry : applications_) in_use.insert(entry.second.readings.lock());
  std::erase_if(users_, [&](const auto& entry) {
    const std::shared_ptr<ClusterReadings>& readings = entry.second.readings;
    if (in_use.contains(readings) || readings->is_reading()) return false;
    readings->stop();
    return true;
  });
}

std::unexpected<Error> UserPool::no_room() const { return triggers::no_room_for_user("Kafka", users_.size()); }

void UserPool::close_idle() {
  for (const auto& entry : users_) entry.second.readings->forget_idle();
  std::erase_if(users_, [](const auto& entry) { return entry.second.readings->empty(); });
  const auto idle_before = kafka::Clock::now() - ClusterReadings::kIdleAfter;
  std::erase_if(applications_, [&](const auto& entry) { return entry.second.at < idle_before; });
}

void UserPool::stop() {
  is_stopped_ = true;
  // They all end their requests at the same time, instead of one after another.
  for (const auto& entry : users_) entry.second.readings->cancel();
  for (const auto& entry : users_) entry.second.readings->stop();
  users_.clear();
}

}  // namespace gantry::source_kafka
