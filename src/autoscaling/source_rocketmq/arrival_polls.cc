#include "source_rocketmq/arrival_polls.h"

#include <algorithm>

#include "lag/topic_brokers.h"
#include "net/scope.h"
#include "rocketmq/identity.h"
#include "source_rocketmq/group_lists.h"
#include "source_rocketmq/poll_places.h"
#include "wire/codes.h"
#include "wire/headers/pop.h"

namespace gantry::source_rocketmq {

using boost::asio::awaitable;
using std::chrono::milliseconds;

namespace {
constexpr milliseconds kAnswerAfterPoll{5'000};  // a broker answers a little after the time that it was given

// Shortens a poll by up to a fifth, so that many end at the same moment and their successors share one list of groups.
milliseconds aligned(milliseconds poll_time) {
  const auto now = std::chrono::floor<milliseconds>(std::chrono::steady_clock::now().time_since_epoch());
  return poll_time - now % std::max(poll_time / 5, milliseconds(1));
}
}

struct ArrivalPolls::Waiter {
  explicit Waiter(boost::asio::io_context& io) : wakeup(io) {}

  void add(Outcome result) {
    if (result != Outcome::nothing && outcome != Outcome::arrived) outcome = result;
    wakeup.notify();
  }

  Outcome outcome = Outcome::nothing;
  rocketmq::Wakeup wakeup;
};

struct ArrivalPolls::Watched {
  std::string topic;
  std::string group;
  std::set<std::string> held_at;  // brokers whose answer is due
  std::set<std::shared_ptr<Waiter>> waiting;
};

struct ArrivalPolls::State {
  State(boost::asio::io_context& io, std::shared_ptr<rocketmq::Cluster> routes) : io(io), routes(std::move(routes)) {}

  boost::asio::io_context& io;
  std::shared_ptr<rocketmq::Cluster> routes;
  std::vector<std::shared_ptr<rocketmq::Cluster>> connections;  // each has one to each broker
  GroupLists groups{routes};
  PollPlaces places{kHeldByConnectionMax, kConnectionsMax};
  std::map<std::pair<std::string, std::string>, std::shared_ptr<Watched>> watched;
  net::Scope scope{io};

  // The index of a connection on which a poll of that broker may be held; nothing when all are full.
  std::optional<std::size_t> take_place(const std::string& address) {
    const auto place = places.take(address);
    if (!place || *place < connections.size()) return place;
    auto cluster = rocketmq::Cluster::create(io, routes->config());
    if (cluster) {
      connections.push_back(std::move(*cluster));
      return place;
    }
    places.give_back(*place, address);
    return std::nullopt;
  }

  // A broker processes a held request again when it expires, which creates a group that was deleted meanwhile, unless
  // the request's connection is closed. The other polls on that connection are then sent again.
  awaitable<void> close_if_deleted(std::size_t connection, std::weak_ptr<wire::NotificationRequestHeader> held,
                                   milliseconds poll_time) {
    constexpr milliseconds kBeforeExpiry{1'000};
    co_await scope.sleep(poll_time - std::min(poll_time, kBeforeExpiry));
    const auto poll = held.lock();
    if (!poll || scope.is_cancelled()) co_return;
    const auto used = connections[connection];
    const auto route = co_await routes->route(poll->topic);
    if (!route) co_return;
    const auto group = co_await groups.group_to_wait_as(*route, poll->consumer_group);
    if (!group || group == poll->consumer_group || connections[connection] != used || scope.is_cancelled()) co_return;
    auto fresh = rocketmq::Cluster::create(io, routes->config());
    if (!fresh) co_return;
    connections[connection] = std::move(*fresh);
    used->stop();
  }

  void forget_if_idle(const Watched& w) {
    if (w.held_at.empty() && w.waiting.empty()) watched.erase({w.topic, w.group});
  }
};

ArrivalPolls::ArrivalPolls(boost::asio::io_context& io, std::shared_ptr<rocketmq::Cluster> cluster)
    : state_(std::make_shared<State>(io, std::move(cluster))) {}

awaitable<void> ArrivalPolls::hold(std::shared_ptr<State> state, std::shared_ptr<Watched> watched,
                                   std::size_t connection, std::string broker, std::string address,
                                   milliseconds at_most) {
  const auto held = std::make_shared<wire::NotificationRequestHeader>();
  if (state->groups.is_checked(address)) {
    at_most = aligned(at_most);
    state->scope.spawn("the check of a group", [state, connection, poll = std::weak_ptr(held), at_most] {
      return state->close_if_deleted(connection, poll, at_most);
    });
  }
  wire::NotificationRequestHeader& header = *held;
  header.consumer_group = watched->group;
  header.topic = watched->topic;
  header.queue_id = -1;
  header.poll_time_ms = at_most.count();
  header.born_time_ms = rocketmq::unix_now_ms();
  header.broker_name = broker;
  wire::Command request = wire::make_request(wire::request_code::kNotification, header);
  auto cluster = state->connections[connection];
  // GroupLists has checked the broker's version.
  auto answer = co_await cluster->remoting().call(address, std::move(request), at_most + kAnswerAfterPoll);
  state->places.give_back(connection, address);
  watched->held_at.erase(broker);
  Outcome outcome = Outcome::impossible;
  if (answer && answer->code == wire::response_code::kSuccess) {
    auto said = wire::decode_header<wire::NotificationResponseHeader>(answer->fields);
    if (said && !said->polling_full) outcome = Outcome::nothing;
    if (said && said->has_msg) outcome = Outcome::arrived;
  }
  for (const auto& waiter : watched->waiting) waiter->add(outcome);
  state->forget_if_idle(*watched);
}

bool ArrivalPolls::start_polls(const std::shared_ptr<State>& state, const std::shared_ptr<Watched>& watched,
                               const rocketmq::Route& route, milliseconds at_most) {
  bool all = true;
  for (const wire::QueueData& queues : route.queues) {
    const std::string& broker = queues.broker_name;
    if (watched->held_at.contains(broker)) continue;
    const std::string* master = route.master(broker);
    const auto connection = master == nullptr ? std::nullopt : state->take_place(*master);
    if (!connection) {
      all = false;
      continue;
    }
    watched->held_at.insert(broker);
    state->scope.spawn("the wait for messages of " + watched->topic,
                       [=, address = *master] { return hold(state, watched, *connection, broker, address, at_most); });
  }
  return all;
}

awaitable<ArrivalPolls::Outcome> ArrivalPolls::wait(std::vector<triggers::Subscription> subscriptions,
                                                    milliseconds at_most) {
  auto state = state_;
  std::vector<rocketmq::Route> routes;
  for (triggers::Subscription& subscription : subscriptions) {
    if (state->scope.is_cancelled() || lag::is_light_queue(subscription.topic)) co_return Outcome::impossible;
    auto route = co_await state->routes->route(subscription.topic);
    if (!route) co_return Outcome::impossible;
    auto group = co_await state->groups.group_to_wait_as(*route, subscription.group);
    if (!group || state->scope.is_cancelled()) co_return Outcome::impossible;
    subscription.group = std::move(*group);
    routes.push_back(std::move(*route));
  }
  const auto waiter = std::make_shared<Waiter>(state->io);
  std::set<std::shared_ptr<Watched>> all;
  for (std::size_t i = 0; i < subscriptions.size(); ++i) {
    auto& watched = state->watched[{subscriptions[i].topic, subscriptions[i].group}];
    if (!watched) {
      watched = std::make_shared<Watched>();
      watched->topic = subscriptions[i].topic;
      watched->group = subscriptions[i].group;
    }
    watched->waiting.insert(waiter);
    all.insert(watched);
    if (!start_polls(state, watched, routes[i], at_most)) waiter->add(Outcome::impossible);
  }
  const auto is_held = [](const std::shared_ptr<Watched>& watched) { return !watched->held_at.empty(); };
  const auto deadline = std::chrono::steady_clock::now() + at_most + kAnswerAfterPoll;
  while (waiter->outcome == Outcome::nothing && std::ranges::any_of(all, is_held)) {
    const auto left = std::chrono::ceil<milliseconds>(deadline - std::chrono::steady_clock::now());
    if (left <= milliseconds::zero()) break;
    co_await waiter->wakeup.wait(left);
  }
  for (const auto& watched : all) {
    watched->waiting.erase(waiter);
    state->forget_if_idle(*watched);
  }
  co_return waiter->outcome;
}

std::size_t ArrivalPolls::held() const { return state_->places.taken(); }

void ArrivalPolls::stop() {
  state_->scope.cancel();
  for (const auto& cluster : state_->connections) cluster->stop();
  for (auto& [key, watched] : state_->watched) {
    for (const auto& waiter : watched->waiting) waiter->add(Outcome::impossible);
  }
}

}  // namespace gantry::source_rocketmq
