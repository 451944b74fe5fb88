// Sends that a route moves: by its `balance` or its `retries`, or because it excludes their broker. No request says
// whether its producer chose the queue, so nothing else moves a message. Lives on the proxy's thread.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <vector>

#include "proxy/router/name_service.h"
#include "proxy/router/router_context.h"
#include "remoting/server.h"
#include "routing/topic_map.h"

namespace gantry::proxy {

class Balancer {
 public:
  using RoutePtr = std::shared_ptr<const routing::Route>;

  Balancer(const RouterContext& context, NameService& names) : context_(context), names_(names) {}

  struct Ruling {
    RoutePtr route;            // that has a say in where the message goes; null: the producer alone has
    bool misdirected = false;  // the producer's broker is none of the route's, and readers would never find it there
    // It cannot be changed: half of a transaction, whose broker will be told its end, and what is signed.
    bool must_stay = false;
  };
  Ruling ruling_of(const ActiveRequest& request, std::string_view topic) const;
  void send(ActiveRequest&& request, Ruling ruling);

 private:
  static constexpr std::chrono::seconds kQueuesMaxAge{5}, kNoQueuesMaxAge{1};
  static constexpr std::size_t kTopicsMax = 10'000;

  struct Sending;
  using SendingPtr = std::shared_ptr<Sending>;
  // Of a topic, those that can be written where the route leads.
  struct Queues {
    RoutePtr route;  // Keeps the address in the cache key from being reused.
    std::vector<routing::Queues>
        brokers;  // by name, as producers have them in their lists; empty: not known yet, or there is none
    std::optional<std::chrono::steady_clock::time_point> asked_at;
    bool is_ordered = false;  // it says so itself, and its messages wait for their own broker
    bool asking = false;
    bool closed = false;      // it exists, and none can be written
    bool of_another = false;  // those of the topic after which brokers create this one, which does not exist yet
    std::vector<SendingPtr> waiting;  // for the first answer
    std::uint64_t turn = 0;           // of round_robin
  };
  using QueuesPtr = std::shared_ptr<Queues>;

  void find_queues(const SendingPtr& sending);
  QueuesPtr queues_of(const RoutePtr& route, const std::string& topic);
  // model: the topic after which brokers create it.
  boost::asio::awaitable<void> ask(std::string topic, std::string model, RoutePtr route, QueuesPtr queues);
  std::optional<std::string> next_broker(Sending& sending);
  void attempt(const SendingPtr& sending);
  void hand_to(const SendingPtr& sending, std::string broker, bool may_look_again);
  void refused(const SendingPtr& sending, std::string broker, wire::Command refusal);

  const RouterContext context_;
  NameService& names_;
  routing::TopicMap<QueuesPtr> queues_{kTopicsMax};         // by route and topic
  std::shared_ptr<const routing::RouteTable> queues_are_of_;  // with others they are asked for anew
  std::mt19937_64 random_{std::random_device{}()};
};

}  // namespace gantry::proxy
