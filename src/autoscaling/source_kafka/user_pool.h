// The Kafka users of a scaler, and their limit. A user is one combination of cluster and credentials, with its own
// connections and readings. Lives on the thread of its io_context.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include "kafka/client/client_memory.h"
#include "source_kafka/cluster_readings.h"

namespace gantry::source_kafka {

class UserPool {
 public:
  // A user needs the most memory while it connects. This many of one cluster may do so even without spare memory.
  static constexpr std::size_t kConnectingAtLeast = 8;

  // Identifies a trigger when its credentials change.
  struct Application {
    std::string object_namespace;
    std::vector<std::string> servers;
    std::string group;

    auto operator<=>(const Application&) const = default;
  };

  UserPool(boost::asio::io_context& io, triggers::SourceSettings settings) : io_(io), settings_(std::move(settings)) {}

  // A new user may wait for its turn to connect. It fails with resource_exhausted if it does not fit, whereas a user
  // that has connected is never refused. The caller keeps the pool alive.
  boost::asio::awaitable<Result<std::shared_ptr<ClusterReadings>>> get(kafka::ConnectionSettings connection,
                                                                       Application application);

  std::size_t size() const { return users_.size(); }
  void close_idle();
  void stop();

 private:
  using Reservation = std::unique_ptr<kafka::ClientMemory::Reservation>;

  struct User {
    std::shared_ptr<ClusterReadings> readings;
    Reservation memory;
  };
  struct LastUse {
    std::weak_ptr<ClusterReadings> readings;
    kafka::Clock::time_point at;
  };
  // What the other users of a cluster show.
  struct ClusterUse {
    std::size_t client_bytes = 0;  // their mean; 0 until one has connected
    std::size_t connecting = 0;
  };

  // These two return null while the user has to wait.
  Result<std::shared_ptr<ClusterReadings>> find_or_add(const kafka::ConnectionSettings& connection,
                                                       const Application& application);
  Result<std::shared_ptr<ClusterReadings>> add(const kafka::ConnectionSettings& connection,
                                               const Application& application);
  ClusterUse survey(const std::vector<std::string>& servers);
  void close_replaced();
  std::unexpected<Error> no_room() const;

  boost::asio::io_context& io_;
  triggers::SourceSettings settings_;
  std::map<kafka::ConnectionSettings, User> users_;
  std::map<Application, LastUse> applications_;
  bool is_stopped_ = false;
};

}  // namespace gantry::source_kafka
