#include "messaging_server/message_stream.h"

#include <spdlog/spdlog.h>

#include <boost/asio/steady_timer.hpp>
#include <utility>
#include <vector>

#include "base/shell_word.h"
#include "messaging/client_settings.h"
#include "messaging/lite.h"
#include "net/clock.h"

namespace gantry::messaging_server {
namespace {

using messaging::Popped;

Outcome<std::vector<Popped>> decode_response(const ReceiveRequest& request, const std::string& broker,
                                             const wire::Command& response) {
  if (request.is_lite) return messaging::decode_lite_popped(response, broker, request.subscription.topic);
  return messaging::decode_popped(response, broker);
}

// Owned by its call's callbacks.
class MessageStream : public std::enable_shared_from_this<MessageStream> {
 public:
  MessageStream(ClientPtr client, CallPtr call, std::shared_ptr<const ReceiveRequest> request,
                std::vector<wire::Command> responses)
      : client_(std::move(client)),
        call_(std::move(call)),
        request_(std::move(request)),
        responses_(std::move(responses)),
        timer_(client_->peer->context().io) {}
  ~MessageStream() { client_->peer->memory().give_back(charged_bytes_); }
  MessageStream(const MessageStream&) = delete;
  MessageStream& operator=(const MessageStream&) = delete;

  void start(const std::string& broker) {
    std::size_t bytes = 0;
    for (const wire::Command& response : responses_) {
      auto popped = decode_response(*request_, broker, response);
      if (!popped) {
        release();
        return respond(*call_, popped.error());
      }
      for (Popped& message : *popped) {
        if (is_deliverable(message)) messages_.push_back(std::move(message));
      }
      bytes += response.body.size();
    }
    if (messages_.empty()) return respond_without_messages(*call_);
    if (!call_->is_open() || !client_->peer->memory().take(bytes)) {
      release();
      return respond(*call_, Failure{v2::TOO_MANY_REQUESTS, "too many received messages wait to be read"});
    }
    charged_bytes_ = bytes;
    batch_ = client_->leases->begin_batch(*request_, broker);
    v2::ReceiveMessageResponse first;
    messaging::set_ok(*first.mutable_status());
    call_->send(first.SerializeAsString());
    messaging::set_ms(*first.mutable_delivery_timestamp(),
                      net::unix_now_ms());  // Python's push consumer fails without it.
    call_->send(first.SerializeAsString());
    send_more();
    if (!is_complete_) wait_for_client();
  }

 private:
  messaging::Lease lease_of(const Popped& message) const {
    return {request_->group, request_->subscription.topic, message.receipt};
  }

  // Settles the messages that the client must not see.
  bool is_deliverable(const Popped& message) {
    // Brokers compare only the hashes of tags.
    const queueing::Subscription& subscription = request_->subscription;
    if (subscription.expression_type == wire::kExpressionTag &&
        !queueing::matches_tag(subscription, message.record.property(wire::property::kTags).value_or(""))) {
      client_->peer->oneway(messaging::ack_request(lease_of(message)));
      return false;
    }
    if (message.attempt > messaging::attempts_of(*request_->settings)) {
      dead_letter(message);
      return false;
    }
    if (!request_->settings->consume_message_orderly && !request_->is_lite) warn_if_fifo(message);
    return true;
  }

  void warn_if_fifo(const Popped& message) {
    if (client_->has_warned_of_order || !message.record.property(wire::property::kShardingKey)) return;
    client_->has_warned_of_order = true;
    if (std::ranges::count(client_->peer->context().config.unordered_groups, request_->group) > 0) return;
    spdlog::warn(
        "gRPC: group {0} receives the FIFO messages of topic {1} out of order, because it is not a FIFO group; run "
        "gantry group create {2} --ordered once gantry lag shows no retries and nothing in flight",
        request_->group, request_->subscription.topic, as_shell_word(request_->group));
  }

  void dead_letter(const Popped& message) {
    move_to_dead_letters(client_->peer, lease_of(message),
                         [peer = client_->peer, group = request_->group](const Outcome<void>& moved) {
                           if (!moved && peer->context().log_limit.admit())
                             spdlog::warn("gRPC: cannot move a message to the dead letters of group {}: {}", group,
                                          moved.error().message);
                         });
  }

  void send_more() {
    while (next_ < messages_.size() && call_->is_writable()) send(messages_[next_++]);
    if (next_ < messages_.size() || !call_->is_open()) return;
    is_complete_ = true;
    timer_.cancel();
    call_->finish({});
  }

  void send(const Popped& popped) {
    v2::ReceiveMessageResponse response;
    v2::Message& message = *response.mutable_message();
    if (const auto converted = messaging::convert_record(popped.record, message); !converted) {
      spdlog::warn("gRPC: offset {} of queue {} of topic {} goes to the dead letters of group {}: {}",
                   popped.record.queue_offset, popped.record.queue_id, request_->subscription.topic, request_->group,
                   converted.error().message);
      return dead_letter(popped);
    }
    *message.mutable_topic() = request_->topic;
    v2::SystemProperties& system = *message.mutable_system_properties();
    system.set_receipt_handle(messaging::encode_receipt(popped.receipt));
    system.set_delivery_attempt(popped.attempt);
    messaging::set_ms(*system.mutable_invisible_duration(), popped.receipt.pop.invisible_time_ms);
    client_->leases->add(batch_, popped.receipt, popped.record.store_timestamp_ms);
    call_->send(response.SerializeAsString());
  }

  void wait_for_client() {
    constexpr std::chrono::seconds kReadTimeMax{30};
    if (!call_->is_open()) return release();
    call_->on_writable = [self = shared_from_this()] { self->send_more(); };
    call_->on_gone = [self = shared_from_this()] {
      if (!self->is_complete_) self->release();
    };
    timer_.expires_after(kReadTimeMax);
    timer_.async_wait([call = std::weak_ptr(call_)](const boost::system::error_code& error) {
      if (const CallPtr open = call.lock(); open && !error)
        open->finish({rpc::Code::deadline_exceeded, "the client did not read its messages within 30 s"});
    });
  }

  // Clients discard everything that a failed call has brought.
  void release() {
    for (const Popped& message : messages_) client_->leases->release(*client_->peer, lease_of(message));
  }

  const ClientPtr client_;
  const CallPtr call_;
  const std::shared_ptr<const ReceiveRequest> request_;
  const std::vector<wire::Command> responses_;
  boost::asio::steady_timer timer_;
  std::vector<Popped> messages_;  // Views of responses_.
  std::shared_ptr<messaging::Batch> batch_;
  std::size_t next_ = 0;
  std::size_t charged_bytes_ = 0;
  bool is_complete_ = false;
};

}  // namespace

void stream_messages(const ClientPtr& client, const CallPtr& call, std::shared_ptr<const ReceiveRequest> request,
                     const std::string& broker, std::vector<wire::Command> responses) {
  std::make_shared<MessageStream>(client, call, std::move(request), std::move(responses))->start(broker);
}

void release_messages(const ClientPtr& client, const ReceiveRequest& request, const std::string& broker,
                      const wire::Command& response) {
  const auto popped = decode_response(request, broker, response);
  if (!popped) return;
  for (const Popped& message : *popped)
    client->leases->release(*client->peer, {request.group, request.subscription.topic, message.receipt});
}

void respond_without_messages(rpc::Call& call) { respond(call, Failure{v2::MESSAGE_NOT_FOUND, "no new message"}); }

}  // namespace gantry::messaging_server
