#include "messaging_server/batch_fill.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "net/alarm.h"
#include "net/clock.h"
#include "queueing/pop_size.h"
#include "wire/codes.h"
#include "wire/message.h"

namespace gantry::messaging_server {
namespace {

// Owned by the POP that it has in flight.
class BatchFiller : public std::enable_shared_from_this<BatchFiller> {
 public:
  BatchFiller(ClientPtr client, CallPtr call, BatchFill fill)
      : client_(std::move(client)),
        call_(std::move(call)),
        fill_(std::move(fill)),
        requested_(fill_.request->batch_size),
        missing_(fill_.wanted),
        alarm_(client_->peer->context().io, [this] { finish(); }) {}
  ~BatchFiller() { client_->peer->memory().give_back(charged_bytes_); }
  BatchFiller(const BatchFiller&) = delete;
  BatchFiller& operator=(const BatchFiller&) = delete;

  // The messages in hand must keep most of their invisible time, and reach the client before its deadline.
  void start(wire::Command response) {
    const auto now = Clock::now();
    Clock::duration longest = std::chrono::milliseconds(std::min<std::int64_t>(fill_.request->invisible_ms / 8, 1'000));
    if (const auto deadline = call_->deadline()) longest = std::min(longest, (*deadline - now) / 2);
    alarm_.ring_at(now + longest);
    add(std::move(response));
  }

 private:
  void add(wire::Command response) {
    std::int32_t count = 0;
    (void)wire::for_each_message(response.body, [&](const wire::MessageView&) { ++count; });
    missing_ -= count;
    const std::size_t bytes = response.body.size();
    responses_.push_back(std::move(response));
    const bool may_have_more = count >= requested_;
    if (missing_ <= 0 || !may_have_more || !call_->is_open() || !charge(bytes)) return finish();
    pop();
  }

  // A batch of large messages stays incomplete.
  bool charge(std::size_t bytes) {
    if (charged_bytes_ + bytes > client_->peer->context().response_bytes_max / 8) return false;
    if (!client_->peer->memory().take(bytes)) return false;
    charged_bytes_ += bytes;
    return true;
  }

  void pop() {
    Context& context = client_->peer->context();
    const std::size_t room_bytes = context.response_bytes_max - charged_bytes_;
    requested_ = static_cast<std::int32_t>(queueing::pop_count_within(room_bytes, missing_, missing_));
    queueing::TimedPop pop{fill_.pop_request(requested_, static_cast<int>(responses_.size())), fill_.broker};
    client_->peer->call(
        context.broker_clocks.next_attempt(pop, net::steady_now_ms()),
        [self = shared_from_this()](wire::Command&& response) { self->on_popped(std::move(response)); });
  }

  void on_popped(wire::Command response) {
    if (response.code != wire::response_code::kSuccess || response.body.empty()) return finish();
    if (is_finished_) return release_messages(client_, *fill_.request, fill_.broker, response);
    add(std::move(response));
  }

  void finish() {
    if (std::exchange(is_finished_, true)) return;
    alarm_.stop();
    client_->peer->memory().give_back(std::exchange(charged_bytes_, 0));
    stream_messages(client_, call_, fill_.request, fill_.broker, std::move(responses_));
  }

  const ClientPtr client_;
  const CallPtr call_;
  const BatchFill fill_;
  std::vector<wire::Command> responses_;
  std::int32_t requested_;  // By the last POP.
  std::int32_t missing_;
  std::size_t charged_bytes_ = 0;
  bool is_finished_ = false;
  net::Alarm alarm_;
};

}  // namespace

void fill_and_stream(const ClientPtr& client, const CallPtr& call, BatchFill fill, wire::Command first_response) {
  if (fill.wanted > fill.request->batch_size)
    return std::make_shared<BatchFiller>(client, call, std::move(fill))->start(std::move(first_response));
  std::vector<wire::Command> responses;
  responses.push_back(std::move(first_response));
  stream_messages(client, call, std::move(fill.request), fill.broker, std::move(responses));
}

}  // namespace gantry::messaging_server
