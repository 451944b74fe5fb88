// ReceiveMessage, until a POP has brought messages. A push consumer, and a simple consumer with one topic on one broker,
// wait in a long POP. Other simple consumers wait at all their brokers (watches.h), and POP without waiting.
#include <algorithm>
#include <set>
#include <utility>

#include "messaging/client_settings.h"
#include "messaging/strict_limits.h"
#include "messaging_server/batch_fill.h"
#include "messaging_server/fifo_groups.h"
#include "messaging_server/handlers.h"
#include "net/alarm.h"
#include "net/clock.h"
#include "queueing/pop_size.h"
#include "wire/codes.h"
#include "wire/headers/pop.h"
#include "wire/language.h"
#include "wire/lite.h"

namespace gantry::messaging_server {
namespace {

using std::chrono::milliseconds;

// Owned by its call's on_gone, and by the request that it has in flight.
class Receive : public std::enable_shared_from_this<Receive> {
 public:
  Receive(ClientPtr client, CallPtr call, ReceiveRequest request, milliseconds wait)
      : client_(std::move(client)),
        call_(std::move(call)),
        request_(std::make_shared<ReceiveRequest>(std::move(request))),
        wait_until_(Clock::now() + wait),
        give_up_at_(wait_until_ + kBrokerTimeout),
        alarm_(client_->peer->context().io, [this] { on_alarm(); }) {
    if (const auto deadline = call_->deadline()) give_up_at_ = std::min(give_up_at_, *deadline);
  }

  void start() {
    call_->on_gone = [self = shared_from_this()] { self->detach(); };
    client_->receives[call_.get()] = [call = call_] { respond_without_messages(*call); };
    alarm_.ring_at(give_up_at_);
    is_busy_ = true;
    client_->metadata->group(request_->group, topic(), [self = shared_from_this()](const Metadata::Group& settings) {
      if (!settings) return respond(*self->call_, settings.error());
      self->use(*settings);
      self->is_busy_ = false;
      self->step();
    });
  }

 private:
  static constexpr std::chrono::seconds kBrokerTimeout{10};

  const std::string& topic() const { return request_->subscription.topic; }
  bool is_fifo() const { return request_->settings->consume_message_orderly; }
  Watches::Key key_of(const std::string& broker) const { return {request_->group, topic(), broker}; }

  void detach() {
    client_->receives.erase(call_.get());
    if (poll_id_ != 0) client_->peer->cancel_poll(poll_id_);
    alarm_.stop();
  }

  void use(std::shared_ptr<const wire::SubscriptionGroupConfig> settings) {
    std::int64_t& invisible_ms = request_->invisible_ms;
    const Config& config = client_->peer->context().config;
    if (invisible_ms == 0) invisible_ms = config.renews() ? config.lease_ms : config.invisible_ms;
    if (invisible_ms == 0) invisible_ms = std::int64_t{60'000} * std::clamp(settings->consume_timeout_minute, 1, 720);
    request_->is_lite = client_->reads_lite_topics(*settings);
    request_->settings = std::move(settings);
    // Go's push consumer goes on with a batch while it retries a FIFO message.
    if (is_fifo() && request_->is_push && client_->peer->identity().language == wire::language_of("GO"))
      request_->batch_size = 1;
    wanted_ = request_->batch_size;
  }

  void on_alarm() {
    if (!call_->is_open()) return;
    if (is_busy_ && Clock::now() >= give_up_at_)
      return respond(*call_,
                     Failure{v2::PROXY_TIMEOUT, fmt::format("no broker of topic {} responded in time", topic())});
    alarm_.ring_at(give_up_at_);
    step();
  }

  void step() {
    if (is_busy_ || !call_->is_open()) return;
    is_busy_ = true;
    client_->metadata->route(topic(), Freshness::cached, [self = shared_from_this()](const Metadata::Route& route) {
      self->is_busy_ = false;
      if (!route) return respond(*self->call_, route.error());
      if (self->call_->is_open()) self->poll(**route);
    });
  }

  void check_order(const messaging::TopicRoute& route) {
    is_busy_ = true;
    const std::string& stored_name = request_->settings->group_name;  // It differs for a canary.
    check_unordered_group(client_, request_->group, stored_name.empty() ? request_->group : stored_name, topic(), route,
                          [self = shared_from_this()](const Outcome<void>& allowed) {
                            self->is_busy_ = false;
                            if (!allowed) return respond(*self->call_, allowed.error());
                            self->step();
                          });
  }

  void poll(const messaging::TopicRoute& route) {
    if (!is_fifo() && needs_order_check(*client_, request_->group, topic(), route)) return check_order(route);
    std::vector<std::string> brokers;
    for (const messaging::BrokerQueues& broker : route.brokers) {
      if (broker.readable > 0) brokers.push_back(broker.name);
      limit_batch(broker.readable);
    }
    if (brokers.empty())
      return respond(*call_, Failure{v2::FORBIDDEN, fmt::format("topic {} is not readable", topic())});
    const bool is_assigned = request_->is_push && !request_->broker.empty();
    if (is_assigned || (brokers.size() == 1 && client_->registration.subscriptions().size() <= 1))
      return pop(is_assigned ? request_->broker : brokers.front(), true);
    std::ranges::rotate(brokers, brokers.begin() + static_cast<std::ptrdiff_t>(client_->turn++ % brokers.size()));
    if (failure_ && std::ranges::all_of(brokers, [this](const std::string& name) { return failed_.contains(name); }))
      return respond(*call_, *failure_);
    if (request_->is_lite) return poll_in_rounds(brokers);
    poll_several(brokers);
  }

  // The embedded broker limits its responses itself.
  void limit_batch(std::int32_t queues) {
    const Context& context = client_->peer->context();
    if (!context.config.is_proxy) return;
    std::int32_t& size = request_->batch_size;
    if (request_->queue_id != messaging::kAnyQueue) queues = 1;
    if (request_->is_lite) queues = size;  // Each lite topic is a queue.
    size = static_cast<std::int32_t>(queueing::pop_count_within(context.response_bytes_max, queues, size));
  }

  // Lite topics have no NOTIFICATION request to wait with.
  void poll_in_rounds(const std::vector<std::string>& brokers) {
    constexpr milliseconds kPause{200};
    const auto untried =
        std::ranges::find_if(brokers, [this](const std::string& name) { return !tried_.contains(name); });
    if (untried != brokers.end()) return pop(*untried, false);
    if (Clock::now() >= wait_until_) return respond_without_messages(*call_);
    tried_ = failed_;
    alarm_.ring_at(std::min(wait_until_, Clock::now() + kPause));
  }

  void poll_several(const std::vector<std::string>& brokers) {
    Watches& watches = *client_->watches;
    const auto now = Clock::now();
    const std::string* chosen = choose(brokers, now);
    if (chosen == nullptr && (now >= wait_until_ || another_topic_has_messages()))
      return respond_without_messages(*call_);
    // The others are watched even while one broker has a backlog, so that they get their turn.
    for (const std::string& broker : brokers) {
      if (&broker != chosen && now < wait_until_) watches.watch(key_of(broker), is_fifo());
      if (const auto until = watches.state(key_of(broker)).paused_until; until > now) alarm_.ring_at(until);
    }
    if (chosen != nullptr) return pop(*chosen, false);
    alarm_.ring_at(wait_until_);
    if (std::exchange(is_subscribed_, true)) return;
    watches.on_change([weak = weak_from_this()] {
      const auto self = weak.lock();
      if (!self) return;
      self->is_subscribed_ = false;
      self->step();
    });
  }

  // A broker that has messages, or else one that this call has not tried. Null if there is none.
  const std::string* choose(const std::vector<std::string>& brokers, Clock::time_point now) const {
    const std::string* untried = nullptr;
    for (const std::string& broker : brokers) {
      const Watches::State& state = client_->watches->state(key_of(broker));
      const bool is_tried = tried_.contains(broker);
      if ((state.has_failed && now < state.paused_until) || (is_tried && now >= wait_until_)) continue;
      if (state.has_messages) return &broker;
      if (untried == nullptr && (!is_tried || state.has_failed)) untried = &broker;
    }
    return untried;
  }

  // Clients poll their topics in turn, so ending this call brings the other topic's turn forward.
  bool another_topic_has_messages() {
    const Registration::Subscriptions& subscriptions = client_->registration.subscriptions();
    for (const auto& [other, subscription] : subscriptions) {
      if (other == topic()) continue;
      const auto route = client_->metadata->peek_route(other);
      if (!route || !route->exists) alarm_.ring_after(std::chrono::seconds(1));
      if (!route) continue;
      for (const messaging::BrokerQueues& broker : route->brokers) {
        if (broker.readable == 0) continue;
        const Watches::Key key{request_->group, other, broker.name};
        client_->watches->watch(key, is_fifo());
        Watches::State& state = client_->watches->state(key);
        if (state.paused_until > Clock::now()) alarm_.ring_at(state.paused_until);
        // The count stops a tight loop if the client has dropped that topic without telling us.
        if (state.has_messages && state.early_returns++ < subscriptions.size()) return true;
      }
    }
    return false;
  }

  // `fill` numbers the further POPs for one batch. With the same attempt ID, they would return the same FIFO messages.
  wire::Command pop_request(const std::string& broker, bool waits, std::int32_t count, int fill = 0) const {
    const auto wait_ms = waits ? std::chrono::ceil<milliseconds>(wait_until_ - Clock::now()).count() : 0;
    wire::PopMessageRequestHeader header{.consumer_group = request_->group,
                                         .topic = topic(),
                                         .queue_id = request_->queue_id,
                                         .max_messages = count,
                                         .invisible_time_ms = request_->invisible_ms,
                                         .poll_time_ms = std::max<std::int64_t>(wait_ms, 0),
                                         .init_mode = 1,
                                         .exp_type = request_->subscription.expression_type,
                                         .exp = request_->subscription.sub_string,
                                         .order = is_fifo(),
                                         .broker_name = broker};
    if (!request_->attempt_id.empty()) header.attempt_id = request_->attempt_id;
    if (header.attempt_id && fill > 0) *header.attempt_id += fmt::format("-{}", fill);
    if (!request_->is_lite) return wire::make_request(wire::request_code::kPopMessage, header);
    return wire::make_request(wire::request_code::kPopLiteMessage,
                              wire::PopLiteMessageRequestHeader{.client_id = client_->peer->identity().client_id,
                                                                .consumer_group = header.consumer_group,
                                                                .topic = header.topic,
                                                                .max_messages = header.max_messages,
                                                                .invisible_time_ms = header.invisible_time_ms,
                                                                .poll_time_ms = header.poll_time_ms,
                                                                .attempt_id = header.attempt_id,
                                                                .broker_name = broker});
  }

  void pop(const std::string& broker, bool waits) {
    is_busy_ = true;
    if (!waits) tried_.insert(broker);
    send_pop({pop_request(broker, waits, request_->batch_size), broker}, waits);
  }

  void send_pop(queueing::TimedPop pop, bool waits) {
    const auto poll = client_->polls.insert(call_->peer().connection);
    wire::Command request = client_->peer->context().broker_clocks.next_attempt(pop, net::steady_now_ms());
    request.opaque = poll_id_ = client_->peer->next_poll_id();
    client_->peer->call(
        std::move(request), [self = shared_from_this(), pop = std::move(pop), waits, poll](wire::Command&& response) {
          self->client_->polls.erase(poll);
          self->client_->peer->forget_poll(std::exchange(self->poll_id_, 0));
          if (self->client_->peer->context().broker_clocks.on_response(pop, response, net::steady_now_ms()) &&
              self->call_->is_open())
            return self->send_pop(pop, waits);
          self->is_busy_ = false;
          self->on_popped(pop.broker, waits, std::move(response));
        });
  }

  void on_popped(const std::string& broker, bool has_waited, wire::Command response) {
    namespace rc = wire::response_code;
    if (response.code == rc::kSuccess && !response.body.empty()) {
      if (!has_waited) client_->watches->record(key_of(broker), Watches::Popped::messages);
      detach();
      // The poll may have outlasted the permission. The stream releases the messages of a call that has ended.
      if (client_->peer->is_revoked(request_->group, topic()))
        respond(*call_, Failure{v2::FORBIDDEN, fmt::format("the permission to consume topic {} was revoked", topic())});
      const auto next_pop = [self = shared_from_this(), broker](std::int32_t count, int number) {
        return self->pop_request(broker, false, count, number);
      };
      return fill_and_stream(client_, call_, {request_, broker, wanted_, next_pop}, std::move(response));
    }
    const bool is_empty = response.code == rc::kSuccess || response.code == rc::kPollingTimeout ||
                          response.code == rc::kPullNotFound || response.code == rc::kNoMessage;
    if (!has_waited)
      client_->watches->record(key_of(broker), is_empty ? Watches::Popped::nothing : Watches::Popped::failure);
    if (is_empty) return has_waited ? respond_without_messages(*call_) : step();
    if (response.code == rc::kTopicNotExist) return wait_for_topic(has_waited);
    failure_ = messaging::failure_of(response);
    if (has_waited || failure_->code < v2::TOO_MANY_REQUESTS) return respond(*call_, *failure_);
    failed_.insert(broker);
    step();
  }

  // The topic's first message will create it. If it was deleted instead, the next route says so.
  void wait_for_topic(bool has_waited) {
    constexpr milliseconds kRetryAfter{500};
    client_->metadata->expire_route(topic());
    if (!has_waited) return step();
    if (Clock::now() >= wait_until_) return respond_without_messages(*call_);
    alarm_.ring_at(std::min(wait_until_, Clock::now() + kRetryAfter));
  }

  const ClientPtr client_;
  const CallPtr call_;
  const std::shared_ptr<ReceiveRequest> request_;
  const Clock::time_point wait_until_;
  Clock::time_point give_up_at_;
  net::Alarm alarm_;
  std::set<std::string> tried_, failed_;  // Brokers.
  std::optional<Failure> failure_;        // The last one.
  std::int32_t poll_id_ = 0;              // Of the POP in flight, or 0.
  std::int32_t wanted_ = 0;               // The batch size before limit_batch().
  bool is_busy_ = false;                  // A lookup or a POP is in flight.
  bool is_subscribed_ = false;            // To the watches.
};

Outcome<ReceiveRequest> validated(const Client& client, const v2::ReceiveMessageRequest& request) {
  constexpr std::size_t kNameBytesMax = 255;
  const v2::MessageQueue& queue = request.message_queue();
  auto group = client.group_name(request.group());
  if (!group) return std::unexpected(group.error());
  auto subscription = client.subscription(queue.topic(), request.filter_expression());
  if (!subscription) return std::unexpected(subscription.error());
  if (request.batch_size() < 1)
    return reject(v2::BAD_REQUEST, "batch size: expected at least 1, got {}", request.batch_size());
  if (std::max({request.attempt_id().size(), queue.broker().name().size(), queue.topic().resource_namespace().size()}) >
      kNameBytesMax)
    return reject(v2::BAD_REQUEST, "an attempt ID, a broker name and a namespace have at most {} bytes", kNameBytesMax);
  const bool is_push = request.auto_renew() || !request.has_invisible_duration();
  const std::int64_t ms_min = client.peer->context().config.is_strict ? messaging::kStrictInvisibleMsMin : 1;
  const auto invisible_ms = is_push ? Outcome<std::int64_t>(0) : invisible_ms_of(request.invisible_duration(), ms_min);
  if (!invisible_ms) return std::unexpected(invisible_ms.error());
  return ReceiveRequest{.topic = queue.topic(),
                        .group = std::move(*group),
                        .subscription = std::move(*subscription),
                        .broker = queue.broker().name(),
                        .queue_id = is_push ? std::max(queue.id(), messaging::kAnyQueue) : messaging::kAnyQueue,
                        .batch_size = std::min(request.batch_size(), messaging::kReceiveBatchMax),
                        .invisible_ms = *invisible_ms,
                        .attempt_id = request.attempt_id(),
                        .is_push = is_push};
}

}  // namespace

Outcome<void> receive_message(const ClientPtr& client, const CallPtr& call, v2::ReceiveMessageRequest& request) {
  auto valid = validated(*client, request);
  if (!valid) return std::unexpected(valid.error());
  if (client->peer->context().is_draining) return reject(v2::MESSAGE_NOT_FOUND, "this server is stopping");
  std::optional<std::int64_t> left_ms;
  if (const auto deadline = call->deadline())
    left_ms = std::chrono::floor<milliseconds>(*deadline - Clock::now()).count();
  if (client->peer->context().config.is_strict) {
    if (auto enough = messaging::check_deadline_strictly(left_ms); !enough) return enough;
  }
  client->registration.add_subscription(valid->group, valid->subscription);
  client->leases->on_receive(client, *valid);
  std::optional<std::int64_t> requested_ms = client->wait_ms;
  if (request.has_long_polling_timeout()) requested_ms = messaging::to_ms(request.long_polling_timeout());
  const milliseconds wait(messaging::receive_wait_ms(requested_ms, left_ms));
  std::make_shared<Receive>(client, call, std::move(*valid), wait)->start();
  return {};
}

}  // namespace gantry::messaging_server
