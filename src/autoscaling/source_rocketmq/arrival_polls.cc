#include "source_rocketmq/arrival_polls.h"

#include <spdlog/spdlog.h>

#include <algorithm>

#include "base/sweep.h"
#include "lag/topic_brokers.h"
#include "net/scope.h"
#include "rocketmq/identity.h"
#include "source_rocketmq/end_pulls.h"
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
  std::set<std::string> held_at;  // brokers, or queues, whose answer is due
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
  std::map<std::string, rocketmq::Deadline> no_pulls_until;  // by topic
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
    co_await groups.update(*route, false);
    const auto group = co_await groups.group_to_wait_as(*route, poll->consumer_group);
    if (!group || group == poll->consumer_group || connections[connection] != used || scope.is_cancelled()) co_return;
    auto fresh = rocketmq::Cluster::create(io, routes->config());
    if (!fresh) co_return;
    connections[connection] = std::move(*fresh);
    used->stop();
  }

  bool may_pull(const std::string& topic) const {
    const auto refused = no_pulls_until.find(topic);
    return refused == no_pulls_until.end() || refused->second <= std::chrono::steady_clock::now();
  }

  void refrain_from_pulls(const std::string& topic, std::int32_t response_code) {
    constexpr std::chrono::minutes kRetryAfter{10};  // Brokers log every request that their ACL denies.
    const auto now = std::chrono::steady_clock::now();
    if (response_code == wire::response_code::kNoPermission && no_pulls_until.empty()) {
      spdlog::warn(
          "scaler: idle external-push triggers download the brokers' long lists of groups every few seconds; to avoid "
          "that, give their user Sub on the topic and on Group:TOOLS_CONSUMER");
    }
    sweep_before_insert(no_pulls_until, topic, [now](rocketmq::Deadline until) { return until <= now; });
    no_pulls_until[topic] = now + kRetryAfter;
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

bool ArrivalPolls::start_pulls(const std::shared_ptr<State>& state, const std::shared_ptr<Watched>& watched,
                               const rocketmq::Route& route, const QueueEnds& ends, milliseconds at_most) {
  const auto early_until = std::chrono::steady_clock::now() + at_most / 2;
  for (const auto& [queue, offset] : ends.offsets) {
    const std::string name = fmt::format("{} {}", queue.broker_name, queue.queue_id);
    if (watched->held_at.contains(name)) continue;
    const std::string* master = route.master(queue.broker_name);
    const auto connection = master == nullptr ? std::nullopt : state->take_place(*master);
    if (!connection) return false;
    watched->held_at.insert(name);
    auto done = [=, owner = state.get(), address = *master](const Result<wire::Command>& response) {
      owner->places.give_back(*connection, address);
      watched->held_at.erase(name);
      const bool is_early = std::chrono::steady_clock::now() < early_until;
      const Outcome outcome = response ? outcome_of_pull(*response, is_early) : Outcome::impossible;
      if (response && outcome == Outcome::impossible && response->code != wire::response_code::kSystemBusy)
        owner->refrain_from_pulls(watched->topic, response->code);
      for (const auto& waiter : watched->waiting) waiter->add(outcome);
      owner->forget_if_idle(*watched);
    };
    // There is one for each queue, so it lasts for two waits. An Apache broker looks for expired pulls only every 5 s.
    state->connections[*connection]->remoting().call(*master, end_pull(queue, offset, 2 * at_most),
                                                     2 * (at_most + kAnswerAfterPoll), state->scope.guard(done));
  }
  return true;
}

awaitable<ArrivalPolls::Outcome> ArrivalPolls::wait(std::vector<triggers::Subscription> subscriptions,
                                                    milliseconds at_most) {
  auto state = state_;
  std::vector<rocketmq::Route> routes;
  std::map<std::size_t, QueueEnds> pulled;  // by the index of the subscription
  for (triggers::Subscription& subscription : subscriptions) {
    if (state->scope.is_cancelled() || lag::is_light_queue(subscription.topic)) co_return Outcome::impossible;
    auto route = co_await state->routes->route(subscription.topic);
    if (!route) co_return Outcome::impossible;
    const bool may_pull = state->may_pull(subscription.topic);
    const bool has_long_list = co_await state->groups.update(*route, may_pull);
    if (has_long_list && may_pull) {
      auto ends = co_await read_queue_ends(state->routes, *route, subscription.group);
      if (!ends || state->scope.is_cancelled()) co_return Outcome::impossible;
      if (ends->has_unconsumed) co_return Outcome::arrived;
      pulled[routes.size()] = std::move(*ends);
      routes.push_back(std::move(*route));
      continue;
    }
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
    const bool has_started = pulled.contains(i) ? start_pulls(state, watched, routes[i], pulled[i], at_most)
                                                : start_polls(state, watched, routes[i], at_most);
    if (!has_started) waiter->add(Outcome::impossible);
  }
  state->groups.set_triggers(state->watched.size());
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
