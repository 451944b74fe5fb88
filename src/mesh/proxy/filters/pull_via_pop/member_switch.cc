#include "proxy/filters/pull_via_pop/member_switch.h"

#include <spdlog/spdlog.h>

#include <ranges>

#include "base/parse_number.h"
#include "net/clock.h"
#include "proxy/discovery/topic_brokers.h"
#include "proxy/filters/pull_via_pop/cached_brokers.h"
#include "proxy/filters/pull_via_pop/consumer_driver.h"
#include "proxy/protocol/responses.h"
#include "pull_via_pop/virtual_offset.h"
#include "queueing/topic_names.h"
#include "rocketmq/identity.h"
#include "wire/bodies/queue_lock.h"
#include "wire/codes.h"
#include "wire/headers/offset.h"
#include "wire/message.h"

namespace gantry::proxy {
namespace {

using queueing::SwitchPhase;

constexpr std::chrono::milliseconds kSwitchTick{100};
constexpr std::int64_t kSwitchingReadMs = 200, kServingReadMs = 5'000;
constexpr std::int64_t kRepeatedNoticeMs = 500;
constexpr char kStandInMember[] = "gantry-switch";  // The Java client keeps its queues if the member list is empty.

std::int64_t number_in(const wire::Command& request, std::string_view field) {
  return parse_number<std::int64_t>(request.fields.get(field)).value_or(-1);
}

std::string delivery_key(const ActiveRequest& request) {
  return fmt::format("{:.10} {:.255} {:.255}", request.command.fields.get("queueId"), request.topic(),
                     request.broker_name());
}

}  // namespace

MemberSwitch::MemberSwitch(const FilterEnvironment& environment, FilterContext context, std::string group,
                           std::optional<Conversion> conversion)
    : environment_(environment),
      context_(std::move(context)),
      group_(std::move(group)),
      conversion_(std::move(conversion)),
      follower_(conversion_ && conversion_->is_default),
      shown_pop_(follower_.is_pop()),
      has_reading_(!conversion_),
      alarm_(environment.io, [this] { update(); }) {}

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
  if (!has_reading_) return true;
  const bool is_rebalancing = request.command.code == wire::request_code::kGetConsumerListByGroup ||
                              request.command.code == wire::request_code::kQueryConsumerOffset;
  return is_rebalancing && conversion_ && phase() == SwitchPhase::releasing && follower_.follows_record();
}

FilterStatus MemberSwitch::on_request(ActiveRequest& request) {
  const pull_via_pop::Users& users = environment_.config.pull_via_pop.users;
  if (!users.is_current(signer_)) signer_ = users.authenticate(request.command).value_or(signer_);
  if (needs_reading(request)) {
    (has_reading_ && queries_ > 0 ? waiting_for_next_ : waiting_).push_back(context_.take(request));
    read();
    return FilterStatus::stop;
  }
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
  const std::int64_t now_ms = alarm_clock_ms();
  const std::int64_t offset = number_in(request.command, "queueOffset");
  const bool has_commit = (number_in(request.command, "sysFlag") & wire::pull_flag::kCommitOffset) != 0;
  const std::int64_t committed = has_commit ? number_in(request.command, "commitOffset") : -1;
  note_broker(request);
  const bool is_stray =
      is_pop() ? has_kept_real_offset(request, offset) : pull_via_pop::is_virtual(std::max(offset, committed));
  if (!is_stray) {
    follower_.on_current_pull(now_ms);
    if (!is_pop()) kept_.on_real_offset(delivery_key(request));
  } else {
    follower_.on_pull(now_ms);
    if (is_pop()) {
      evict();
    } else {
      on_virtual_pull(request);
    }
  }
  if (is_stray || phase() == SwitchPhase::releasing) {
    hold(request, offset);
    return FilterStatus::stop;
  }
  if (is_pop()) return FilterStatus::next;

  std::string queue = delivery_key(request);
  deliveries_.on_pull(queue, offset, has_commit ? std::optional(committed) : std::nullopt, now_ms);
  if (phase() == SwitchPhase::draining) {
    if (has_commit && deliveries_.on_commit(queue, committed, now_ms)) commit(request, std::move(queue), committed);
    hold(request, offset);
    return FilterStatus::stop;
  }
  if (conversion_) watch_response(request, std::move(queue), offset);
  return FilterStatus::next;
}

bool MemberSwitch::has_kept_real_offset(const ActiveRequest& pull, std::int64_t offset) {
  if (pull_via_pop::is_virtual(offset) || !kept_.contains(delivery_key(pull))) return false;
  return follower_.is_evicted() || kept_.take_eviction();
}

// The client gets its member list from one random broker of each topic. With a port for each broker, it may have to ask
// several times before it asks on this connection.
void MemberSwitch::evict() {
  follower_.evict(alarm_clock_ms());
  update();
  if (alarm_clock_ms() - notified_ms_ >= kRepeatedNoticeMs) notify_client();
}

void MemberSwitch::notify_client() {
  notified_ms_ = alarm_clock_ms();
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
    context_.take(request).reply.send(wire::response_code::kSuccess);
    return FilterStatus::stop;
  }
  if (!is_pop()) deliveries_.on_commit(delivery_key(request), offset, alarm_clock_ms());
  return FilterStatus::next;
}

// A switch ends the pull early. The broker's response is then dropped.
void MemberSwitch::watch_response(ActiveRequest& request, std::string queue, std::int64_t offset) {
  open_pulls_.emplace(++pulls_, OpenPull{std::move(request.reply), offset});
  request.reply = remoting::Reply(
      request.command, [self = shared_from_this(), id = pulls_, queue = std::move(queue)](wire::Command&& response) {
        auto open = self->open_pulls_.extract(id);
        if (open.empty()) return;
        std::optional<std::int64_t> end;
        (void)wire::for_each_message(response.body,
                                     [&](const wire::MessageView& message) { end = message.queue_offset + 1; });
        if (end) self->deliveries_.on_delivery(queue, *end);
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

// The route of the retry topic can also name the cluster of another application's group with this name.
void MemberSwitch::note_broker(const ActiveRequest& pull) {
  if (queueing::is_retry_topic(pull.topic())) return;
  const auto broker = known_broker(environment_.clusters, pull);
  if (broker && environment_.clusters.owner(*broker) != nullptr) pulled_brokers_.insert(*broker);
}

// The mode must outlast the brokers that the switch wrote it to, as when a topic moves to another cluster.
void MemberSwitch::spread_record() {
  const std::map<std::string, std::int64_t> stored = std::exchange(stored_records_, {});
  const queueing::ModeRecord record = follower_.record();
  const bool is_stored = std::ranges::count(stored | std::views::values, record.encode()) > 0;
  if (!is_stored || record.phase != SwitchPhase::serving || record.mode == queueing::GroupMode::unset) return;
  for (const auto& [broker, value] : stored) {
    if (value >= record.encode() || !pulled_brokers_.contains(broker)) continue;
    const wire::UpdateConsumerOffsetRequestHeader header{group_, queueing::retry_topic(group_), queueing::kModeQueueId,
                                                         record.encode(), broker};
    // The next reading repeats a write that has failed.
    call(wire::make_request(wire::request_code::kUpdateConsumerOffset, header), broker, [](wire::Command&&) {});
  }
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

// After an error, the Go client pulls once more for a queue that it has dropped and taken again since.
void MemberSwitch::on_virtual_pull(const ActiveRequest& request) {
  if (!deliveries_.contains(delivery_key(request))) evict();
}

void MemberSwitch::set_hold(bool is_held) {
  follower_.hold(is_held, alarm_clock_ms());
  update();
}

std::int64_t MemberSwitch::uncommitted() const { return deliveries_.uncommitted(alarm_clock_ms()); }

std::string MemberSwitch::status() {
  read();
  const std::int64_t now_ms = alarm_clock_ms();
  bool is_settled = has_reading_ && follower_.follows_record() && writes_ == 0;
  if (phase() == SwitchPhase::draining) {
    is_settled = is_settled && deliveries_.is_drained(now_ms) && !(conversion_ && conversion_->holds_messages());
  } else if (phase() == SwitchPhase::releasing) {
    is_settled = is_settled && follower_.has_released(now_ms) && locks_.empty();
  }
  return fmt::format("{} {} {}", follower_.record().encode(), is_pop() ? "pop" : "pull",
                     is_settled ? "settled" : "busy");
}

void MemberSwitch::close() {
  is_closed_ = true;
  conversion_.reset();
  waiting_.clear();
  waiting_for_next_.clear();
  alarm_.stop();
}

void MemberSwitch::read() {
  if (queries_ > 0 || !conversion_) return;
  queries_ = 1;
  environment_.scope.spawn("a reading of a group's mode", query_brokers(shared_from_this()));
}

// A group without a retry topic has had no consumer, and so no switch.
boost::asio::awaitable<void> MemberSwitch::query_brokers(std::shared_ptr<MemberSwitch> self) {
  const std::string topic = queueing::retry_topic(self->group_);
  const auto deadline = std::chrono::steady_clock::now() + kDiscoveryTimeout;
  const TopicBrokers brokers = co_await brokers_of(topic, self->environment_.clusters.all(), true, deadline);
  self->queries_ += brokers.all.size();
  for (const BrokerAt& broker : brokers.all) {
    const wire::QueryConsumerOffsetRequestHeader header{self->group_, topic, queueing::kModeQueueId, false,
                                                        broker.name};
    self->call(
        wire::make_request(wire::request_code::kQueryConsumerOffset, header), broker.name,
        [member = self.get(), name = broker.name](wire::Command&& response) {
          if (response.code == wire::response_code::kSuccess) {
            member->stored_records_[name] = number_in(response, "offset");
            member->follower_.on_record(queueing::ModeRecord::decode(number_in(response, "offset")), alarm_clock_ms(),
                                        net::unix_now_ms());
          } else if (response.code == wire::response_code::kQueryNotFound) {
            member->stored_records_[name] = 0;
          } else if (member->log_limit_.admit()) {
            spdlog::warn("proxy: group {}: cannot read its mode from broker {}: {:?}", member->group_, name,
                         response.remark);
          }
          member->end_reading();
        },
        FilterContext::Via::shared);
  }
  self->end_reading();
}

void MemberSwitch::end_reading() {
  if (--queries_ > 0) return update();
  has_reading_ = true;
  spread_record();
  next_reading_ms_ = alarm_clock_ms() + (phase() == SwitchPhase::serving ? kServingReadMs : kSwitchingReadMs);
  std::vector<ActiveRequest> ready = std::exchange(waiting_, std::exchange(waiting_for_next_, {}));
  update();
  is_replaying_ = true;
  for (ActiveRequest& request : ready) {
    if (conversion_) conversion_->replay(request);
  }
  is_replaying_ = false;
  if (!waiting_.empty()) read();
}

void MemberSwitch::update() {
  if (is_closed_) return;
  const std::int64_t now_ms = alarm_clock_ms();
  if (!follower_.advance(now_ms) && log_limit_.admit()) {
    spdlog::warn("proxy: {} in group {} keeps its queues although the group's mode has changed; restart this consumer",
                 context_.client()->address(), group_);
  }
  const SwitchPhase before = std::exchange(shown_phase_, phase());
  const bool is_new_mode = std::exchange(shown_pop_, is_pop()) != is_pop();
  if (is_new_mode || before != phase()) {
    if (phase() != SwitchPhase::serving) {
      for (auto& [id, pull] : std::exchange(open_pulls_, {})) pull.reply.send(empty_pull_response(pull.offset, {}));
    }
    if (phase() == SwitchPhase::releasing) deliveries_.clear();
    if (conversion_) conversion_->on_change();
    if (is_new_mode || before == SwitchPhase::releasing || phase() == SwitchPhase::releasing) notify_client();
  }
  if (follower_.has_released(now_ms)) unlock();
  if (now_ms >= next_reading_ms_) read();
  if (phase() != SwitchPhase::serving) {
    alarm_.ring_after(kSwitchTick);
  } else if (conversion_ && queries_ == 0) {
    alarm_.ring_after(std::chrono::milliseconds(next_reading_ms_ - now_ms));
  }
}

// Keeps this object alive until `on_response` has run.
void MemberSwitch::call(wire::Command request, std::optional<std::string> broker, FilterContext::OnResponse on_response,
                        FilterContext::Via via) {
  if (signer_) wire::sign(request, *signer_);
  context_.call(
      std::move(request), std::move(broker),
      [self = shared_from_this(), on_response = std::move(on_response)](wire::Command&& response) mutable {
        on_response(std::move(response));
      },
      via);
}

}  // namespace gantry::proxy
