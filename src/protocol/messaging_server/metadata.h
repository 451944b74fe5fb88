// One client's cache of topic routes and group settings. It is not shared, because routes and permissions can depend on
// who asks.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "messaging/topic_route.h"
#include "messaging_server/client_peer.h"
#include "wire/bodies/subscription_group.h"

namespace gantry::messaging_server {

enum class Freshness : std::uint8_t {
  cached,   // An old value is returned at once, and refreshed in the background.
  current,  // An old value is returned only if the refresh fails.
};

class Metadata : public std::enable_shared_from_this<Metadata> {
 public:
  template <class T>
  using Callback = std::move_only_function<void(const Outcome<std::shared_ptr<const T>>&)>;
  using Route = Outcome<std::shared_ptr<const messaging::TopicRoute>>;
  using Group = Outcome<std::shared_ptr<const wire::SubscriptionGroupConfig>>;

  explicit Metadata(std::shared_ptr<ClientPeer> peer) : peer_(std::move(peer)) {}

  // Both can call `done` before they return.
  void route(const std::string& topic, Freshness freshness, Callback<messaging::TopicRoute> done);
  // Asks the brokers of `topic`. A group that they do not know has the default settings.
  void group(const std::string& name, const std::string& topic, Callback<wire::SubscriptionGroupConfig> done);

  // The cached route, or null. Starts a refresh if one is due.
  std::shared_ptr<const messaging::TopicRoute> peek_route(const std::string& topic);
  void expire_route(const std::string& topic);
  void abandon();  // Drops the waiting callbacks, which may hold this object's owner.

 private:
  template <class T>
  struct Entry {
    std::shared_ptr<const T> value;
    Clock::time_point expires_at;
    bool is_loading = false;
    std::vector<Callback<T>> waiters;
  };
  template <class T>
  using Cache = std::map<std::string, Entry<T>, std::less<>>;

  template <class T, class Load>
  static void look_up(Cache<T>& cache, const std::string& name, Freshness freshness, Callback<T> done, Load load);
  template <class T>
  static void store(Cache<T>& cache, const std::string& name, Outcome<T> loaded, Clock::duration lifetime);

  void load_route(const std::string& topic);
  void load_new_route(const std::string& topic);
  void replace_if_deleted(const std::string& topic, const messaging::TopicRoute& former,
                          const wire::TopicRouteData& model, Outcome<messaging::TopicRoute> route);
  void load_topic_type(const std::string& topic, messaging::TopicRoute route);
  void load_group(const std::string& name, const Route& route);
  // Yields the first success. Without one: a response that says the group is unknown, else the last failure.
  void ask_brokers(const messaging::TopicRoute& route, const wire::Command& request, ClientPeer::Done done);

  const std::shared_ptr<ClientPeer> peer_;
  Cache<messaging::TopicRoute> routes_;
  Cache<wire::SubscriptionGroupConfig> groups_;
};

}  // namespace gantry::messaging_server
