// How clients are let go when this proxy stops. Where others go on, applications need not notice: a client that understands it is told to connect
// anew when it sends its heartbeat, says the same to the next proxy at once, and its connection here ends when nothing comes on it any more.
// Others lose their connection, and tell brokers of themselves within 30 s alone: their places in consumer groups are kept for so long, as others would
// take their queues, or, where all of a group came through here, nobody would have them. A proxy that is alone would only be away for longer by all this.
//
// Lives on the thread of its io_context.
#pragma once

#include <boost/asio/io_context.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <vector>

#include "net/alarm.h"
#include "proxy/downstream/session.h"
#include "remoting/server.h"

namespace gantry::proxy {

class Draining {
 public:
  using Clock = std::chrono::steady_clock;
  static constexpr std::chrono::seconds kPatience{5};       // with clients that have something under way
  static constexpr std::chrono::seconds kHeartbeats{31};    // in which each client has sent one
  static constexpr std::chrono::seconds kLongPatience{51};  // then, where others go on: polls end by themselves in 15 s
  static constexpr std::chrono::seconds kGone{3};           // clients that were told to go
  static constexpr std::chrono::seconds kQuiet{1};          // then a client sends nothing that would cross the end

  // for_each: of the sessions of clients that are connected; some may end meanwhile.
  using ForEach = std::function<void(const std::function<void(Session&)>&)>;
  Draining(boost::asio::io_context& io, ForEach for_each)
      : for_each_(std::move(for_each)), alarm_(io, [this] { look(); }) {}

  // keep_places: for so long after a client has gone; zero: there is no other proxy to go to. done is called once, when no client and no place is left or it has taken too
  // long; never, when it is null.
  void begin(std::chrono::milliseconds keep_places, std::function<void()> done);
  bool has_begun() const { return has_begun_; }
  // Whether the client is served as ever, until it sends its heartbeat.
  bool waits_for_heartbeat(const Session& session) const;
  void stop();

  // Whether the request is to be done here. Otherwise it has been answered.
  bool takes(remoting::Request& request, Session& session);
  void left(std::shared_ptr<Session> session);  // its client has gone

 private:
  void look();

  const ForEach for_each_;
  net::Alarm alarm_;
  bool has_begun_ = false;
  std::chrono::milliseconds keep_places_{0};
  Clock::time_point began_;
  std::function<void()> done_;
  struct Place {
    std::shared_ptr<Session> session;
    Clock::time_point until;
  };
  std::vector<Place> places_;
};

}  // namespace gantry::proxy
