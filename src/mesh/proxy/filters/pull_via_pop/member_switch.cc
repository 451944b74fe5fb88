#include "proxy/filters/pull_via_pop/member_switch.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <iterator>

#include "base/parse_number.h"
#include "net/clock.h"
#include "proxy/protocol/responses.h"
#include "proxy/upstream/upstream_session.h"
#include "pull_via_pop/virtual_offset.h"
#include "wire/bodies/queue_lock.h"
#include "wire/bytes.h"
#include "wire/codes.h"
#include "wire/headers/offset.h"
#include "wire/headers/pull.h"
#include "wire/message.h"

namespace gantry::proxy {
namespace {

using queueing::SwitchPhase;

constexpr std::chrono::milliseconds kSwitchTick{100};
constexpr std::int64_t kSwitchingReadMs = 200;
constexpr std::int64_t kRepeatedNoticeMs = 500;
constexpr char kStandInMember[] = "gantry-switch";  // The Java client keeps its queues if the member list is empty.

std::int64_t number_in(const wire::Command& request, std::string_view field) {
  return parse_number<std::int64_t>(request.fields.get(field)).value_or(-1);
}

// These two run for every pull of every group.
std::string delivery_key(const ActiveRequest& request) {
  const std::string_view queue_id = request.command.fields.get("queueId").substr(0, 10);
  const std::string_view topic = request.topic().substr(0, 255), broker = request.broker_name().substr(0, 255);
  std::string key;
  key.reserve(queue_id.size() + topic.size() + broker.size() + 2);
  key.append(queue_id).append(1, ' ').append(topic).append(1, ' ').append(broker);
  return key;
}

// The queue offset after the last of these records.
std::optional<std::int64_t> end_of_records(std::string_view records) {
  constexpr std::size_t kQueueOffsetAt = 20;
  std::optional<std::int64_t> last;
  while (records.size() >= wire::kRecordBytesMin) {
    const std::size_t size = wire::load_big<std::uint32_t>(records.data());
    if (size < wire::kRecordBytesMin || size > records.size()) break;
    last = wire::load_big<std::int64_t>(records.data() + kQueueOffsetAt);
    records.remove_prefix(size);
  }
  return last && *last < pull_via_pop::kVirtualOffsetMin ? std::optional(*last + 1) : std::nullopt;
}

}  // namespace

MemberSwitch::MemberSwitch(const FilterEnvironment& environment, FilterContext context, std::string group,
                           Conversion conversion)
    : environment_(environment),
      context_(std::move(context)),
      group_(std::move(group)),
      conversion_(std::move(conversion)),
      follower_(conversion_->is_listed),
      reader_(environment_, context_, group_, follower_,
              {.keep_alive = [this] { return shared_from_this(); },
               .on_progress = [this] { update(); },
               .on_end = [this] { on_reading_ended(); }}),
      shown_pop_(follower_.is_pop()),
      alarm_(environment.io, [this] { update(); }) {}

queueing::GroupTerms MemberSwitch::terms() const {
  queueing::GroupTerms terms = reader_.stored_terms();
  if (terms.order == queueing::DeclaredOrder::unset) terms.order = environment_.config.pull_via_pop.order_of(group_);
  return terms;
}

void MemberSwitch::on_heartbeat(const wire::Command& request, const wire::ConsumerData& data) {
  reader_.note_key(request);
  for (const wire::SubscriptionData& subscription : data.subscription_data_set) reader_.note_topic(subscription.topic);
  reader_.note_heartbeat();
}

void MemberSwitch::keep_pulling() {
  follower_.assume(false);
  shown_pop_ = is_pop();  // The client has seen nothing of POP.
  if (conversion_) conversion_->on_change();
}

bool MemberSwitch::has_released() const { return follower_.has_released(net::steady_now_ms()); }

std::string MemberSwitch::group_of(const wire::Command& request) {
  switch (request.code) {
    case wire::request_code::kPullMessage:
    case wire::request_code::kLitePullMessage:
    case wire::request_code::kQueryConsumerOffset:
    case wire::request_code::kUpdateConsumerOffset:
    case wire::request_code::kGetConsumerListByGroup: return std::string(request.fields.get("consumerGroup"));
    case wire::request_code::kLockBatchMq: {
      auto lock = wire::decode_body<wire::LockBatchRequestBody>(request.body);
      return lock ? std::move(lock->consumer_group) : std::string();
    }
    default: return {};
  }
}

// Another connection of this client may have seen the end of the release. The client then takes its queues again, and
// must get neither an offset of the old mode nor the stand-in member from this one.
bool MemberSwitch::needs_reading(const ActiveRequest& request) const {
  if (is_replaying_ || waiting_.size() + waiting_for_next_.size() >= pull_via_pop::Deliveries::kQueuesMax) return false;
  if (key_problem()) return false;
  if (!is_read()) return reader_.is_due() && !reader_.is_overdue();
  const bool is_rebalancing = request.command.code == wire::request_code::kGetConsumerListByGroup ||
                              request.command.code == wire::request_code::kQueryConsumerOffset;
  return is_rebalancing && phase() == SwitchPhase::releasing && follower_.follows_record();
}

FilterStatus MemberSwitch::on_request(ActiveRequest& request) {
  const std::int32_t code = request.command.code;
  const bool is_unread_and_virtual =
      !is_read() && pull_via_pop::is_virtual(std::max(number_in(request.command, "queueOffset"),
                                                      number_in(request.command, "commitOffset")));
  // Tools query and set the offsets of any number of groups.
  const bool is_of_offsets =
      code == wire::request_code::kQueryConsumerOffset || code == wire::request_code::kUpdateConsumerOffset;
  if (is_of_offsets && !is_read() && !is_unread_and_virtual && !reader_.has_heartbeat()) return FilterStatus::next;
  reader_.note_key(request.command);
  if (topics().empty()) reader_.note_topic(request.topic());
  if (needs_reading(request)) {
    if (!busy_) busy_ = request.session->keep_busy();
    (is_read() && reader_.is_reading() ? waiting_for_next_ : waiting_).push_back(context_.take(request));
    read();
    return FilterStatus::stop;
  }
  if (!is_replaying_ && reader_.is_due()) read();
  was_served_ = true;
  // While the brokers cannot be asked, the consumer's own offsets are the best evidence.
  if (is_unread_and_virtual && !key_problem()) follower_.assume(true);
  switch (request.command.code) {
    case wire::request_code::kPullMessage:
    case wire::request_code::kLitePullMessage: return on_pull(request);
    case wire::request_code::kUpdateConsumerOffset: return on_commit(request);
    case wire::request_code::kQueryConsumerOffset: on_offset_query(request); break;
    case wire::request_code::kLockBatchMq: note_locks(request.command); break;
    case wire::request_code::kGetConsumerListByGroup: {
      if (phase() != SwitchPhase::releasing) break;
      remoting::Reply reply = context_.take(request).reply;
      respond_with_body(reply, wire::encode_body(wire::GetConsumerListByGroupResponseBody{{kStandInMember}}));
      return FilterStatus::stop;
    }
    default: break;
  }
  return FilterStatus::next;
}

FilterStatus MemberSwitch::on_pull(ActiveRequest& request) {
  const std::int64_t now_ms = net::steady_now_ms();
  const std::int64_t offset = number_in(request.command, "queueOffset");
  const bool has_commit = (number_in(request.command, "sysFlag") & wire::pull_flag::kCommitOffset) != 0;
  const std::int64_t committed = has_commit ? number_in(request.command, "commitOffset") : -1;
  std::string queue = is_pop() ? std::string() : delivery_key(request);
  reader_.note_broker(request);
  const bool is_stray =
      is_pop() ? has_kept_real_offset(request, offset) : pull_via_pop::is_virtual(std::max(offset, committed));
  if (!is_stray) {
    follower_.on_current_pull(now_ms);
    if (!is_pop()) kept_.on_real_offset(queue);
  } else {
    follower_.on_pull(now_ms);
    // After an error, the Go client pulls once more for a queue that it has dropped and taken again since.
    if (is_pop() || !deliveries_.contains(queue)) evict();
    if (!is_pop() && !has_record()) return FilterStatus::next;  // No switch explains it, so it is rejected.
  }
  if (is_stray || phase() == SwitchPhase::releasing) {
    hold(request, offset);
    return FilterStatus::stop;
  }
  if (is_pop()) return FilterStatus::next;

  deliveries_.on_pull(queue, offset, has_commit ? std::optional(committed) : std::nullopt, now_ms);
  if (phase() == SwitchPhase::draining) {
    if (has_commit && deliveries_.on_commit(queue, committed, now_ms)) commit(request, std::move(queue), committed);
    hold(request, offset);
    return FilterStatus::stop;
  }
  watch_response(request, std::move(queue), offset);
  return FilterStatus::next;
}

bool MemberSwitch::has_kept_real_offset(const ActiveRequest& pull, std::int64_t offset) {
  if (pull_via_pop::is_virtual(offset) || !kept_.contains(delivery_key(pull))) return false;
  return follower_.is_evicted() || kept_.take_eviction();
}

// The client gets its member list from one random broker of each topic. With a port for each broker, it may have to ask
// several times before it asks on this connection.
void MemberSwitch::evict() {
  follower_.evict(net::steady_now_ms());
  update();
  if (net::steady_now_ms() - notified_ms_ >= kRepeatedNoticeMs) notify_client();
}

void MemberSwitch::notify_client() {
  notified_ms_ = net::steady_now_ms();
  wire::Command notice = wire::make_request(wire::request_code::kNotifyConsumerIdsChanged);
  notice.fields.add("consumerGroup", group_);
  context_.client()->send_oneway(std::move(notice));
}

void MemberSwitch::on_offset_query(const ActiveRequest& request) {
  if (is_pop()) return kept_.on_taken_again(delivery_key(request));
  kept_.on_real_offset(delivery_key(request));
}

FilterStatus MemberSwitch::on_commit(ActiveRequest& request) {
  const std::int64_t offset = number_in(request.command, "commitOffset");
  const bool is_of_old_mode = pull_via_pop::is_virtual(offset) ? !is_pop() || phase() == SwitchPhase::releasing
                                                               : is_pop() && kept_.contains(delivery_key(request));
  if (is_of_old_mode) {
    if (follower_.record() == queueing::ModeRecord() && !is_pop()) return FilterStatus::next;  // It is rejected.
    context_.take(request).reply.send(wire::response_code::kSuccess);
    return FilterStatus::stop;
  }
  if (!is_pop()) deliveries_.on_commit(delivery_key(request), offset, net::steady_now_ms());
  return FilterStatus::next;
}

// A switch ends the pull early. The broker's response is then dropped.
void MemberSwitch::watch_response(ActiveRequest& request, std::string queue, std::int64_t offset) {
  open_pulls_.emplace(++pulls_, OpenPull{std::move(request.reply), offset});
  request.reply = remoting::Reply(
      request.command, [self = shared_from_this(), id = pulls_, queue = std::move(queue)](wire::Command&& response) {
        auto open = self->open_pulls_.extract(id);
        if (open.empty()) return;
        if (const auto end = end_of_records(response.body)) self->deliveries_.on_delivery(queue, *end);
        open.mapped().reply.send(std::move(response));
      });
}

void MemberSwitch::hold(ActiveRequest& request, std::int64_t offset) {
  environment_.scope.after(kSwitchTick, [reply = context_.take(request).reply, offset]() mutable {
    reply.send(empty_pull_response(offset, {}));
  });
}

// The pull that has this commit does not reach the broker.
void MemberSwitch::commit(const ActiveRequest& pull, std::string queue, std::int64_t offset) {
  const wire::UpdateConsumerOffsetRequestHeader header{group_, std::string(pull.topic()),
                                                       static_cast<std::int32_t>(number_in(pull.command, "queueId")),
                                                       offset, pull.broker};
  ++writes_;
  call(wire::make_request(wire::request_code::kUpdateConsumerOffset, header), pull.broker,
       [this, queue = std::move(queue)](wire::Command&& response) {
         --writes_;
         if (response.code != wire::response_code::kSuccess) deliveries_.on_commit_failed(queue);
       });
}

void MemberSwitch::note_locks(const wire::Command& request) {
  const auto lock = wire::decode_body<wire::LockBatchRequestBody>(request.body);
  if (!lock) return;
  lock_owner_ = lock->client_id;
  for (const wire::MessageQueue& queue : lock->mq_set) {
    if (locks_.size() < pull_via_pop::Deliveries::kQueuesMax) locks_.insert(queue);
  }
}

// The Go client does not unlock a queue that it drops, so the next owner would wait a minute.
void MemberSwitch::unlock() {
  std::map<std::string, std::vector<wire::MessageQueue>> by_broker;
  for (const wire::MessageQueue& queue : std::exchange(locks_, {})) by_broker[queue.broker_name].push_back(queue);
  for (auto& [broker, queues] : by_broker) {
    wire::Command request = wire::make_request(wire::request_code::kUnlockBatchMq);
    request.body = wire::encode_body(wire::UnlockBatchRequestBody{lock_owner_, group_, std::move(queues)});
    ++writes_;
    call(std::move(request), broker, [this](wire::Command&&) { --writes_; });
  }
}

void MemberSwitch::set_hold(bool is_held) {
  follower_.hold(is_held, net::steady_now_ms());
  update();
}

std::int64_t MemberSwitch::uncommitted() const { return deliveries_.uncommitted(net::steady_now_ms()); }

bool MemberSwitch::check_settled() {
  reader_.mark_stale();
  read();
  const std::int64_t now_ms = net::steady_now_ms();
  bool is_settled = is_read() && follower_.follows_record() && writes_ == 0;
  if (phase() == SwitchPhase::draining) {
    is_settled = is_settled && deliveries_.is_drained(now_ms) && !(conversion_ && conversion_->holds_messages());
  } else if (phase() == SwitchPhase::releasing) {
    is_settled = is_settled && follower_.has_released(now_ms) && locks_.empty();
  }
  return is_settled;
}

void MemberSwitch::close() {
  is_closed_ = true;
  conversion_.reset();
  waiting_.clear();
  waiting_for_next_.clear();
  after_reading_.clear();
  after_next_reading_.clear();
  busy_.reset();
  alarm_.stop();
}

void MemberSwitch::read_and_then(std::function<void()> done) {
  if (is_closed_) return;
  if (key_problem()) return done();
  (reader_.is_reading() ? after_next_reading_ : after_reading_).push_back(std::move(done));
  read();
}

void MemberSwitch::read() {
  if (!is_closed_ && reader_.start()) alarm_.ring_after(kSwitchTick);
}

void MemberSwitch::on_reading_ended() {
  release_waiting();
  if (reader_.is_reading()) return;
  std::ranges::move(std::exchange(waiting_for_next_, {}), std::back_inserter(waiting_));
  std::ranges::move(std::exchange(after_next_reading_, {}), std::back_inserter(after_reading_));
  if (reader_.is_stale() || !waiting_.empty() || !after_reading_.empty()) read();
}

void MemberSwitch::release_waiting() {
  reader_.accept_partial_reading();
  std::vector<ActiveRequest> ready = std::exchange(waiting_, {});
  const std::vector<std::function<void()>> callbacks = std::exchange(after_reading_, {});
  const auto busy = waiting_for_next_.empty() ? std::exchange(busy_, nullptr) : busy_;
  show_changes();
  is_replaying_ = true;
  for (ActiveRequest& request : ready) {
    if (conversion_) conversion_->replay(request);
  }
  is_replaying_ = false;
  for (const auto& callback : callbacks) callback();
  set_alarm();
}

void MemberSwitch::update() {
  if (is_closed_) return;
  const std::int64_t now_ms = net::steady_now_ms();
  // A request of a switch waits for the whole reading, because the newest record may come last.
  const bool is_overdue = reader_.is_overdue() && phase() != SwitchPhase::releasing;
  if (is_overdue && (!waiting_.empty() || !after_reading_.empty())) return release_waiting();
  show_changes();
  if (phase() != SwitchPhase::serving && now_ms >= reader_.ended_ms() + kSwitchingReadMs) read();
  set_alarm();
}

void MemberSwitch::show_changes() {
  if (is_closed_) return;
  const std::int64_t now_ms = net::steady_now_ms();
  if (!follower_.advance(now_ms) && log_limit_.admit()) {
    spdlog::warn("proxy: {} in group {} keeps its queues although the group's mode has changed; restart this consumer",
                 context_.client()->address(), group_);
  }
  const SwitchPhase before = std::exchange(shown_phase_, phase());
  const bool is_first = is_read() && !std::exchange(was_shown_, true);
  const bool is_new_mode = std::exchange(shown_pop_, is_pop()) != is_pop();
  const bool has_new_terms = std::exchange(shown_terms_, reader_.stored_terms()) != reader_.stored_terms();
  if (is_first || is_new_mode || has_new_terms || before != phase()) {
    if (phase() != SwitchPhase::serving) {
      for (auto& [id, pull] : std::exchange(open_pulls_, {})) pull.reply.send(empty_pull_response(pull.offset, {}));
    }
    if (phase() == SwitchPhase::releasing) deliveries_.clear();
    if (conversion_) conversion_->on_change();
    const bool is_release = before == SwitchPhase::releasing || phase() == SwitchPhase::releasing;
    if (is_release || (was_served_ && (is_new_mode || has_new_terms))) notify_client();
  }
  if (follower_.has_released(now_ms)) unlock();
}

void MemberSwitch::set_alarm() {
  const bool is_awaited = !waiting_.empty() || !after_reading_.empty();
  if (!is_closed_ && (phase() != SwitchPhase::serving || is_awaited)) alarm_.ring_after(kSwitchTick);
}

// Keeps this object alive until `on_response` has run.
void MemberSwitch::call(wire::Command request, std::optional<std::string> broker,
                        FilterContext::OnResponse on_response) {
  if (signer()) wire::sign(request, *signer());
  context_.call(std::move(request), std::move(broker),
                [self = shared_from_this(), on_response = std::move(on_response)](wire::Command&& response) mutable {
                  on_response(std::move(response));
                });
}

}  // namespace gantry::proxy
