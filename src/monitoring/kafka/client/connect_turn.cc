#include "kafka/client/connect_turn.h"

#include <fmt/ranges.h>

#include <condition_variable>
#include <mutex>
#include <set>
#include <utility>

namespace gantry::kafka {
namespace {

struct ConnectingClients {
  std::mutex mutex;
  std::condition_variable one_ended;
  std::multiset<std::string> listeners;
};

ConnectingClients& connecting_clients() {
  static auto& clients = *new ConnectingClients;  // Detached threads use it during the exit.
  return clients;
}

}  // namespace

// Clients with the wrong protocol never get a response, so they must not take the turns of the others.
ConnectTurn::ConnectTurn(const ClientContext& context)
    : listener_(fmt::format("{} {} {}", fmt::join(context.settings.bootstrap_servers, ","), context.settings.tls,
                            std::to_underlying(context.settings.sasl))) {
  constexpr std::chrono::milliseconds kCancelCheckInterval{100};
  ConnectingClients& clients = connecting_clients();
  const auto deadline = Clock::now() + context.timeouts.connect;
  std::unique_lock lock(clients.mutex);
  while (clients.listeners.count(listener_) >= kAtOnce) {
    if (context.cancelled || Clock::now() >= deadline) return;
    clients.one_ended.wait_for(lock, kCancelCheckInterval);
  }
  clients.listeners.insert(listener_);
  has_come_ = true;
}

ConnectTurn::~ConnectTurn() {
  if (!has_come_) return;
  ConnectingClients& clients = connecting_clients();
  const std::lock_guard lock(clients.mutex);
  clients.listeners.erase(clients.listeners.find(listener_));
  clients.one_ended.notify_all();
}

}  // namespace gantry::kafka
