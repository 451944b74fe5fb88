// One connection of a client, and those that we hold to brokers for it alone. A broker knows consumers, producers and whoever
// waits for messages by their connections: so each sees through us the clients that it would see without us, tells them of
// changes, asks them about transactions, and notices at once when one is gone (docs/adr/0007-proxy-connections.md).
//
// Lives on the thread of its io_context.
#pragma once

#include <boost/intrusive/list.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "proxy/upstream/endpoints.h"
#include "proxy/upstream/introduction.h"
#include "remoting/client.h"
#include "remoting/server.h"
#include "routing/rate_limit.h"

namespace gantry::proxy {

class Session;
// Null: the client is gone.
using SessionOf = std::function<std::shared_ptr<Session>(const std::shared_ptr<remoting::Peer>& client)>;

using ClusterOf = std::function<std::string(std::string_view address)>;

class Session : public std::enable_shared_from_this<Session> {
 public:
  // kept: of all sessions. cluster_of: whose broker has this address. on_opened: with the id of each connection to a broker, on which its requests come
  // to the client `brokers`.
  Session(std::shared_ptr<remoting::Peer> client, remoting::Client& brokers, Endpoints& endpoints, KeptBytes& kept,
          ClusterOf cluster_of, std::function<void(std::uint64_t connection)> on_opened);

  // Hands the request to the broker at `address` and its answer back. Without an answer the client is told so by a code that lets it try again,
  // and in words whether it surely was not done.
  void forward(const std::string& address, remoting::Request request, std::chrono::milliseconds timeout,
               Endpoint::Load load);

  // A message to this broker. `answered` is told instead of the client: for who may send it to another one then.
  using Answered = std::move_only_function<void(Result<wire::Command>&&)>;
  void send(const std::string& address, wire::Command message, std::chrono::milliseconds timeout, Answered answered);
  static bool surely_not_done(const Error& error);
  // What a client is told when a broker has not answered its request.
  static wire::Command no_answer(const remoting::Reply& reply, const Error& error);
  // And who waits for messages of a queue from `offset` on, when there are none: it asks again at once.
  static wire::Command no_messages(std::int64_t offset, std::string_view remark);

  // A client says the same once for each broker that it knows, and to it all of them are here. What it says again within a few
  // seconds is answered, or will be, as the first time: true, and the reply is taken.
  bool answers_again(remoting::Request& request);

  // What the client says of itself (34) goes to these brokers and to all that it has a connection to, and before everything else to each
  // that it has to do with later. Answered when one has agreed, or none has. is_whole: it names subscriptions, too, and not only that nothing has changed.
  void heartbeat(const std::vector<std::string>& addresses, Meetings meetings, Homes homes, remoting::Request request,
                 std::chrono::milliseconds timeout, bool is_whole);
  const Introduction& introduction() const { return introduction_; }
  void uses(std::string_view topic) { introduction_.uses(topic); }
  void sends(const wire::Command& message, std::string_view topic);

  // To all brokers that were told of the client (35): one of its groups has left.
  void unregister(remoting::Request request, std::chrono::milliseconds timeout);

  // The client has gone, and brokers are not to hear of it yet. At each its place ends once it is back there, or it would count twice.
  void keep_place();
  void left_behind(const remoting::Request& request);     // of a broker, meanwhile
  std::uint64_t client() const { return client_->id(); }  // its connection
  bool has_connections() const { return !opened_.empty(); }
  bool is_connected_to(std::string_view address) const {
    const auto broker = opened_.find(address);
    return broker != opened_.end() && broker->second.connection->is_connected();
  }
  // Of the broker to which this connection is. Null: none of this client's. Valid until the next turn.
  const std::string* address_of(std::uint64_t connection) const;
  // A request of a broker to the client: 39, 40, 220, 221, 307, 309, 326 and whatever else there may be.
  void from_broker(remoting::Request request);

  // Whether it may ask now, by the rate that one connection may have.
  bool may_ask(std::uint32_t per_s) { return rate_.admits(steady_now_ms(), per_s); }

  // The client takes answers again: brokers' connections, which are not read while it is slow, are.
  void read_on();

  // Has the client go to another proxy with this request. With its heartbeat it says of itself there at once what it has said here, and brokers never
  // miss it.
  void send_away(remoting::Request request);
  // It is about to be told so; what it asks meanwhile is, too. go_on() is to be called every 100 ms or so until then.
  bool is_going() const { return !going_.empty(); }
  void go_on();
  bool was_sent_away() const { return sent_away_at_ != std::chrono::steady_clock::time_point(); }
  std::chrono::steady_clock::time_point sent_away_at() const { return sent_away_at_; }

  // Its message is not taken, and it is to connect anew.
  void turn_away(remoting::Request message);
  // Closes the client's connection as soon as nothing of it is under way but waits for messages.
  void leave();
  void leave_now();
  // When it has last asked for something, as far as anybody said heard().
  std::chrono::steady_clock::time_point heard_at() const { return heard_at_; }
  void heard() { heard_at_ = std::chrono::steady_clock::now(); }
  // Whether who sends this understands GO_AWAY: it connects anew, and asks the same there.
  static bool hears_go_away(const wire::Command& request);
  // It waits for messages, and would be told to go away when it asks for the next ones.
  bool will_ask_again() const;
  // Whether brokers should not hear at once that it has gone: it was let go, is in a consumer group, and waits for no messages that would be kept from
  // others. Of one that signs what it says we could not ask whether it is back.
  bool has_place() const;
  // Something of the client is under way that no broker has yet: while one lives, leave() waits.
  class Busy {
   public:
    explicit Busy(std::shared_ptr<Session> session) : session_(std::move(session)) {
      if (session_) ++session_->active_;
    }
    Busy(const Busy&) = delete;
    Busy& operator=(const Busy&) = delete;
    ~Busy() {
      if (session_) session_->ended();
    }

   private:
    std::shared_ptr<Session> session_;  // null: the client is gone
  };
  void leave_after_next() { leaving_ = true; }  // when something was under way and has ended
  // Ends what waits for this broker: the client, which has one connection for all of them, would give it up after 3 s without an answer.
  void drop(const std::string& address);
  // Tells those who wait for it to store a message that nobody knows whether it will.
  void give_up_messages(const std::string& address, const std::function<bool(const std::string&)>& of_topic);
  // Brokers that are of no cluster any more: there the client is no member of its groups either.
  void leave_others(const std::set<std::string_view>& addresses);
  void lost(std::uint64_t connection);  // one to a broker
  void close();  // the client is gone: so are its connections to brokers, and what they were still to answer

 private:
  static Endpoint::Outcome outcome_of(const Result<wire::Command>& got, bool client_takes_answers);
  template <class Answer>
  void ask_for(const std::string& address, wire::Command request, std::chrono::milliseconds timeout,
               Endpoint::Load load, Answer answer);

  static constexpr std::chrono::seconds kSaidAgain{5};
  static constexpr std::chrono::milliseconds kClientTimeout{10'000};  // of a broker's request to it

  // What the client said last to all brokers at once.
  struct Said {
    std::size_t digest;  // of the request. A client that finds another one with the same digest deceives itself alone
    std::chrono::steady_clock::time_point at;
    std::optional<wire::Command> answer;   // empty: not yet
    std::vector<remoting::Reply> waiters;  // for it
  };
  void say_to_all(remoting::Request request, std::chrono::milliseconds timeout, bool until_all_answer);
  void answer_all(wire::Command answer);
  void end_pulls();
  bool may_be_forgotten() const;
  void leave_as_producer(const std::function<void()>& done);
  void leave_if_back(const std::shared_ptr<remoting::Peer>& broker, std::string_view group,
                     const std::string& client_id);
  // What the broker there is to hear of it. nullopt: nothing.
  std::optional<wire::Command> told(const std::string& address, const wire::Command& heartbeat) const;
  void read_no_more();
  void ended();  // something that was counted in active_

  // A message that was sent and has no answer yet, or a question that waits for messages. Who asked may be told before it ends.
  struct Sent : boost::intrusive::list_base_hook<boost::intrusive::link_mode<boost::intrusive::auto_unlink>> {
    explicit Sent(Answered who) : answered(std::move(who)) {}
    Answered answered;                   // null: it was told
    std::string topic;                   // of a message
    std::optional<std::int64_t> offset;  // from which a long poll reads; none: it takes messages
  };
  struct AnswerSent {
    std::unique_ptr<Sent> sent;
    void operator()(Result<wire::Command>&& answer) const {
      if (sent->answered) std::exchange(sent->answered, nullptr)(std::move(answer));
    }
  };
  using Waiting = boost::intrusive::list<Sent, boost::intrusive::constant_time_size<false>>;
  // Of this client at one broker, without what waits for messages.
  struct UnderWay {
    Waiting sent;
    std::size_t requests = 0, bytes = 0, messages = 0;
    std::uint32_t pauses = 0;  // what began before the last one counts no more
  };
  struct Broker {
    std::shared_ptr<remoting::Peer> connection;
    Endpoint* endpoint;
    std::shared_ptr<UnderWay> under_way = std::make_shared<UnderWay>();
  };
  static void excuse(const Broker& broker);  // what is under way there counts no more
  // even_if_silent: what is sent waits in its socket until it goes on.
  Result<Broker> broker_at(const std::string& address, bool even_if_silent = false);
  std::size_t leave_if(const std::function<bool(const std::string& address, const Broker& broker)>& which);

  std::shared_ptr<remoting::Peer> client_;
  remoting::Client& brokers_;
  Endpoints& endpoints_;
  const ClusterOf cluster_of_;
  std::function<void(std::uint64_t)> on_opened_;
  std::map<std::string, Broker, std::less<>> opened_;  // by address
  Introduction introduction_;
  std::optional<Said> said_;
  routing::RateLimit rate_;
  std::size_t active_ = 0;  // requests to brokers, without those that wait for messages
  Waiting polls_;           // for messages
  std::size_t pops_ = 0;    // of these, those that take them
  std::vector<remoting::Reply> going_;
  bool leaving_ = false;
  bool waits_for_replies_ = false;  // it sends requests of request-reply
  const std::chrono::steady_clock::time_point began_at_ = std::chrono::steady_clock::now();
  bool was_let_go_ = false;  // we have ended the client's connection
  std::chrono::steady_clock::time_point heard_at_, going_since_, sent_away_at_;
  bool is_held_up_ = false;  // brokers' connections are not read, as the client is slow
};

}  // namespace gantry::proxy
