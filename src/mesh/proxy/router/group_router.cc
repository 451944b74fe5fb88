#include "proxy/router/group_router.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <tuple>
#include <utility>
#include <vector>

#include "net/clock.h"
#include "proxy/protocol/responses.h"
#include "proxy/router/audience.h"
#include "proxy/router/fan_out.h"
#include "rocketmq/wakeup.h"
#include "wire/codes.h"

namespace gantry::proxy {

namespace asio = boost::asio;
namespace rc = wire::response_code;

void GroupRouter::heartbeat(ActiveRequest&& request) {
  Registration& registration = request.session->registration();
  if (!request.session->has_client() || registration.reply_if_duplicate(request)) return;
  auto client = read_heartbeat(request.command.body);
  if (!client) {
    // Clients hardly report this, although they will receive no messages.
    if (invalid_heartbeat_log_.admit())
      spdlog::warn("proxy: {}: heartbeat refused: {}", request.from->address(), client.error().message);
    return request.reply.fail(client.error());
  }
  if (!request.broker)
    return context_.scope.spawn("a heartbeat", broadcast_heartbeat(std::move(request), std::move(*client)));

  // On a broker's own port, the client registers with that broker only.
  const std::string* address = context_.clusters.address(*request.broker, true);
  if (address == nullptr) return request.reply.send(rc::kServiceNotAvailable, no_such_broker(*request.broker));
  registration.heartbeat({*address}, {}, {}, std::move(request), context_.config.request_timeout, !client->without_sub);
}

asio::awaitable<void> GroupRouter::broadcast_heartbeat(ActiveRequest request, wire::HeartbeatData client) {
  UpstreamSession& session = *request.session;
  Registration& registration = session.registration();
  const bool is_full = !client.without_sub;
  const bool is_consumer = !client.consumer_data_set.empty();
  std::vector<ClusterPtr> clusters = usable_clusters(request);
  Audience audience =
      co_await audience_of(std::move(client), registration.introduction().topics(), std::move(clusters));
  for (const std::string& address : audience.addresses) {
    if (context_.pool.gate) std::ignore = co_await context_.pool.gate->wait_for_admission(address);
  }
  if (!session.has_client() || registration.reply_if_duplicate(request)) co_return;
  // The client must not stay a member on brokers that have left every cluster.
  if (const auto known = context_.clusters.all_addresses())
    session.close_if([&](const std::string& address, const auto&) { return !known->contains(address); });
  if (audience.addresses.empty() && !is_consumer) connect_to_any_master(request);
  registration.heartbeat(audience.addresses, std::move(audience.meetings), std::move(audience.homes),
                         std::move(request), context_.config.request_timeout, is_full);
}

void GroupRouter::unregister(ActiveRequest&& request) {
  UpstreamSession& session = *request.session;
  if (!session.has_client()) return;
  connect_to_any_master(request);
  session.registration().unregister(std::move(request), context_.config.request_timeout);
}

// A consumer must not join its group in a cluster where its user does not exist.
std::vector<ClusterPtr> GroupRouter::usable_clusters(const ActiveRequest& request) const {
  std::vector<ClusterPtr> clusters = context_.clusters.all();
  if (!request.barred_brokers) return clusters;
  std::erase_if(clusters, [&](const ClusterPtr& cluster) {
    return std::ranges::all_of(cluster->discovery->brokers(),
                               [&](const auto& broker) { return request.is_barred_from(broker.first); });
  });
  return clusters;
}

// A broadcast goes to the connected brokers. Without any, the client would get no broker's response.
void GroupRouter::connect_to_any_master(const ActiveRequest& request) {
  UpstreamSession& session = *request.session;
  if (std::ranges::any_of(session.connections(), [](const auto& entry) { return entry.second->peer->is_open(); }))
    return;
  for (const ClusterPtr& cluster : usable_clusters(request)) {
    for (const std::string& address : cluster->masters()) {
      if (!context_.pool.avoids(address) && session.connect(address)) return;
    }
  }
}

void GroupRouter::list_members(ActiveRequest&& request) {
  const std::string_view group = request.command.fields.get("consumerGroup");
  std::set<std::string> addresses;  // Stays empty before the connection's first heartbeat.
  for (const MeetingPlace& candidates : request.session->registration().introduction().meetings_of(group)) {
    if (const std::string* address = best_informed(candidates)) addresses.insert(*address);
  }
  if (addresses.size() == 1) return context_.dispatcher.forward(*addresses.begin(), std::move(request));
  context_.scope.spawn("a member list", merge_member_lists(std::move(request), std::move(addresses)));
}

// Prefers a broker that has been up long enough to have every member's heartbeat. Null if none is healthy.
const std::string* GroupRouter::best_informed(const MeetingPlace& addresses) {
  const std::string* fallback = nullptr;
  for (const std::string& address : addresses) {
    const Endpoint& endpoint = context_.pool.endpoints.at(address);
    if (context_.pool.avoids(address) || context_.clusters.locate(address).broker.empty()) continue;
    const auto up_since_ms = endpoint.up_since_ms();
    if (up_since_ms && net::steady_now_ms() - *up_since_ms >= context_.config.members_known_after.count())
      return &address;
    if (fallback == nullptr) fallback = &address;
  }
  return fallback;
}

asio::awaitable<void> GroupRouter::merge_member_lists(ActiveRequest request, std::set<std::string> addresses) {
  const auto busy = request.session->keep_busy();
  if (context_.clusters.masters().empty()) {
    const auto refreshed = std::make_shared<rocketmq::Wakeup>(context_.io);
    context_.clusters.refresh([refreshed] { refreshed->notify(); });
    co_await refreshed->wait(rocketmq::kUntilWoken);
  }
  std::vector<BrokerAt> brokers;
  for (const ClusterPtr& cluster : context_.clusters.all()) {
    for (const auto& [name, broker] : cluster->discovery->brokers()) {
      const std::string* address = broker_address(broker, true);
      if (address == nullptr || context_.pool.avoids(*address)) continue;
      if (addresses.empty() ? !request.is_barred_from(name) : addresses.contains(*address))
        brokers.push_back({cluster, name, *address});
    }
  }
  if (brokers.empty() || brokers.size() < addresses.size())
    co_return request.reply.send(rc::kServiceNotAvailable, "a broker that knows members of the group is unavailable");
  auto responses = co_await fan_out(context_.pool, request.command, std::move(brokers));
  if (!responses) co_return request.reply.fail(responses.error());
  if (responses->answers.empty()) co_return request.reply.send(std::move(*responses->refusal));
  respond_with_body(request.reply, merge_lists(responses->answers));
}

}  // namespace gantry::proxy
