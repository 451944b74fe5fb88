// Finds the broker, or the brokers, that a client's request is for, and hands it to them. Lives on the proxy's thread.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "net/log_limit.h"
#include "proxy/discovery/topic_brokers.h"
#include "proxy/discovery/upstreams.h"
#include "proxy/downstream/session.h"
#include "proxy/router/held_messages.h"
#include "proxy/router/name_service.h"
#include "proxy/router/sole_brokers.h"
#include "proxy/upstream/endpoints.h"
#include "remoting/client.h"
#include "remoting/server.h"

namespace gantry::proxy {

class Forwarder {
 public:
  // timeout, members_known_after: as in Config. All that is referred to outlives what is under way.
  Forwarder(boost::asio::io_context& io, Upstreams& upstreams, const NameService& names, Endpoints& endpoints,
            remoting::Client& brokers, std::chrono::milliseconds timeout, std::chrono::milliseconds members_known_after,
            SessionOf session_of)
      : io_(io),
        upstreams_(upstreams),
        names_(names),
        endpoints_(endpoints),
        brokers_(brokers),
        timeout_(timeout),
        members_known_after_(members_known_after),
        session_of_(std::move(session_of)) {}

  // broker: the name of the one that it is for. nullopt: it does not say.
  void forward(remoting::Request&& request, std::optional<std::string> broker);
  void forward_to(const std::string& address, remoting::Request request);
  // Errors: unavailable when it answers no messages, and the topic has another broker; one a second it is offered all the same.
  Result<void> may_send(const std::string& address, std::string_view topic);
  // Whether another broker has the topic, and takes messages.
  bool has_other_broker(std::string_view topic, std::string_view address) const;
  // Whether a message waits for this broker, which gives no answers, since no other one takes those of its topic.
  bool waits_for(const std::string& address, std::string_view topic, const wire::Command& message);
  HeldMessages& held() { return held_; }

 private:
  std::shared_ptr<Session> session_of(const std::shared_ptr<remoting::Peer>& client) { return session_of_(client); }
  boost::asio::awaitable<void> heartbeat(remoting::Request request);
  void tell_one(const std::string& broker, remoting::Request request);
  void forward_to_named(remoting::Request&& request, std::string broker, bool may_look_again);
  boost::asio::awaitable<void> forward_by_topic(remoting::Request request);
  // Null: none answers.
  const BrokerAt* any_of(const std::vector<BrokerAt>& brokers);
  void forward_to_sole_broker(remoting::Request request, const std::string& topic,
                              const std::vector<BrokerAt>& brokers);
  boost::asio::awaitable<void> ask_every_broker(remoting::Request request, std::vector<BrokerAt> brokers);
  boost::asio::awaitable<void> ask_each_cluster(remoting::Request request, std::string topic);
  void forward_to_group(remoting::Request request);
  // Of the place: one that knows all members. Null: none answers.
  const std::string* knows_members(const MeetingPlace& place);
  // brokers: addresses of those to ask, none for all.
  boost::asio::awaitable<void> ask_for_members(remoting::Request request, std::set<std::string, std::less<>> brokers);
  // Retries of a group that has the name of one in another cluster, and is another application's. Topics of that kind are in both.
  bool is_anothers_retry(const Session& session, const std::string& address, const wire::Command& request) const;
  boost::asio::awaitable<void> hold(remoting::Request request,
                                    std::chrono::milliseconds time);  // a poll, and say that there is nothing
  void forward_to_the_only_one(remoting::Request request);
  void refuse(remoting::Request request, std::string_view which);
  void refuse_heartbeat(remoting::Request request, const Error& error);

  boost::asio::io_context& io_;
  Upstreams& upstreams_;
  const NameService& names_;
  Endpoints& endpoints_;
  remoting::Client& brokers_;
  const std::chrono::milliseconds timeout_, members_known_after_;
  const SessionOf session_of_;
  SoleBrokers sole_brokers_;
  HeldMessages held_{io_};
  net::LogLimit refused_log_;
};

}  // namespace gantry::proxy
