#include "proxy/filters/pull_via_pop/member_switch.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <iterator>
#include <ranges>

#include "base/parse_number.h"
#include "base/shell_word.h"
#include "net/clock.h"
#include "proxy/filters/pull_via_pop/cached_brokers.h"
#include "proxy/filters/pull_via_pop/consumer_driver.h"
#include "proxy/filters/pull_via_pop/group_brokers.h"
#include "proxy/protocol/responses.h"
#include "proxy/upstream/upstream_session.h"
#include "pull_via_pop/virtual_offset.h"
#include "queueing/topic_names.h"
#include "wire/bodies/queue_lock.h"
#include "wire/bytes.h"
#include "wire/codes.h"
#include "wire/headers/offset.h"
#include "wire/message.h"

namespace gantry::proxy {
namespace {

using queueing::SwitchPhase;

constexpr std::chrono::milliseconds kSwitchTick{100};
constexpr std::int64_t kSwitchingReadMs = 200, kConvertedReadMs = 30'000, kFailedReadMs = 1'000;
// Clients wait 3 s for a response. Once one broker has responded, a consumer hardly waits for the others.
constexpr std::int64_t kReadingWaitMs = 2'000, kOtherBrokersWaitMs = 300;
// Brokers drop a member after 120 s without a heartbeat, and a switch does not reach it then.
constexpr std::int64_t kRejoinedMs = 90'000;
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
      shown_pop_(follower_.is_pop()),
      alarm_(environment.io, [this] { update(); }) {}

queueing::GroupTerms MemberSwitch::terms() const {
  queueing::GroupTerms terms = stored_terms_;
  if (terms.order == queueing::DeclaredOrder::unset) terms.order = environment_.config.pull_via_pop.order_of(group_);
  return terms;
}

void MemberSwitch::on_heartbeat(const wire::Command& request, const wire::ConsumerData& data) {
  note_key(request);
  for (const wire::SubscriptionData& subscription : data.subscription_data_set) note_topic(subscription.topic);
  const std::int64_t now_ms = alarm_clock_ms();
  const auto previous_ms = std::exchange(heartbeat_ms_, now_ms);
  if (previous_ms && now_ms - *previous_ms < kRejoinedMs) return;
  next_reading_ms_ = 0;
  is_stale_ = queries_ > 0;
}

void MemberSwitch::note_key(const wire::Command& request) {
  if (environment_.config.pull_via_pop.users.is_current(signer_)) return;
  auto signer = signer_for(environment_.config, request);
  key_problem_ = signer ? std::nullopt : std::optional(signer.error().message);
  if (signer) signer_ = std::move(*signer);
}

void MemberSwitch::note_topic(std::string_view topic) {
  if (topics_.size() < kTopicsMax && queueing::is_valid_topic(topic) && !queueing::is_retry_topic(topic))
    topics_.emplace(topic);
}

void MemberSwitch::keep_pulling() {
  follower_.assume(false);
  shown_pop_ = is_pop();  // The client has seen nothing of POP.
  if (conversion_) conversion_->on_change();
}

bool MemberSwitch::has_released() const { return follower_.has_released(alarm_clock_ms()); }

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
  if (key_problem_) return false;
  if (!is_read_) return alarm_clock_ms() >= next_reading_ms_ && (queries_ == 0 || alarm_clock_ms() < waits_until_ms_);
  const bool is_rebalancing = request.command.code == wire::request_code::kGetConsumerListByGroup ||
                              request.command.code == wire::request_code::kQueryConsumerOffset;
  return is_rebalancing && phase() == SwitchPhase::releasing && follower_.follows_record();
}

FilterStatus MemberSwitch::on_request(ActiveRequest& request) {
  const std::int32_t code = request.command.code;
  const bool is_unread_and_virtual =
      !is_read_ && pull_via_pop::is_virtual(
                       std::max(number_in(request.command, "queueOffset"), number_in(request.command, "commitOffset")));
  // Tools query and set the offsets of any number of groups.
  const bool is_of_offsets =
      code == wire::request_code::kQueryConsumerOffset || code == wire::request_code::kUpdateConsumerOffset;
  if (is_of_offsets && !is_read_ && !is_unread_and_virtual && !heartbeat_ms_) return FilterStatus::next;
  note_key(request.command);
  if (topics_.empty()) note_topic(request.topic());
  if (needs_reading(request)) {
    if (!busy_) busy_ = request.session->keep_busy();
    (is_read_ && queries_ > 0 ? waiting_for_next_ : waiting_).push_back(context_.take(request));
    read();
    return FilterStatus::stop;
  }
  if (!is_replaying_ && next_reading_ms_ != pull_via_pop::kNever && alarm_clock_ms() >= next_reading_ms_) read();
  was_served_ = true;
  // While the brokers cannot be asked, the consumer's own offsets are the best evidence.
  if (is_unread_and_virtual && !key_problem_) follower_.assume(true);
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
  std::string queue = is_pop() ? std::string() : delivery_key(request);
  note_broker(request);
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
    if (follower_.record() == queueing::ModeRecord() && !is_pop()) return FilterStatus::next;  // It is rejected.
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

// A broker that has got the group's topic may still lack its record.
void MemberSwitch::note_broker(const ActiveRequest& pull) {
  if (!has_record() || queueing::is_retry_topic(pull.topic())) return;
  const auto broker = known_broker(environment_.clusters, pull);
  if (broker && environment_.clusters.owner(*broker) != nullptr && asked_brokers_.insert(*broker).second)
    next_reading_ms_ = 0;
}

// The mode must outlast the brokers that it was written to, as when a topic moves to another cluster. The next reading
// repeats a write that has failed.
void MemberSwitch::spread_record() {
  const std::map<std::string, std::int64_t> stored = std::exchange(stored_records_, {});
  const queueing::ModeRecord record = follower_.record();
  const bool is_stored = std::ranges::count(stored | std::views::values, record.encode()) > 0;
  if (!is_stored || record.phase != SwitchPhase::serving || !has_record() || topics_.empty()) return;
  for (const auto& [broker, value] : stored) {
    if (value >= record.encode()) continue;
    next_reading_ms_ = std::min(next_reading_ms_, alarm_clock_ms() + kConvertedReadMs);
    auto write_record = [this, name = broker, record](wire::Command&&) {
      call(
          record_update(group_, queueing::kModeQueueId, record.encode(), name), name, [](wire::Command&&) {},
          FilterContext::Via::shared);
    };
    call(record_update(group_, queueing::kTermsQueueId, stored_terms_.encode(), broker), broker,
         std::move(write_record), FilterContext::Via::shared);
  }
}

// A group that was converted without a declared order gets that of the first proxy whose flags have one.
void MemberSwitch::store_declared_order() {
  using queueing::DeclaredOrder;
  const DeclaredOrder declared = environment_.config.pull_via_pop.order_of(group_);
  if (follower_.record().mode != queueing::GroupMode::pop || declared == DeclaredOrder::unset) return;
  if (stored_terms_.order == DeclaredOrder::unset) {
    const queueing::GroupTerms terms{stored_terms_.written_ms + 1, declared, stored_terms_.waiver};
    for (const std::string& broker : stored_records_ | std::views::keys) {
      call(
          record_update(group_, queueing::kTermsQueueId, terms.encode(), broker), broker, [](wire::Command&&) {},
          FilterContext::Via::shared);
    }
  } else if (stored_terms_.order != declared) {
    const std::string text = fmt::format(
        "its recorded order differs from this proxy's flag; change it with `gantry group switch {} --to pop --{}`",
        as_shell_word(group_), declared == DeclaredOrder::ordered ? "orderly" : "unordered");
    if (environment_.converted_groups->at(group_)->add_warning(text)) spdlog::warn("proxy: group {}: {}", group_, text);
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

void MemberSwitch::set_hold(bool is_held) {
  follower_.hold(is_held, alarm_clock_ms());
  update();
}

std::int64_t MemberSwitch::uncommitted() const { return deliveries_.uncommitted(alarm_clock_ms()); }

bool MemberSwitch::check_settled() {
  is_stale_ = queries_ > 0;
  read();
  const std::int64_t now_ms = alarm_clock_ms();
  bool is_settled = is_read_ && follower_.follows_record() && writes_ == 0;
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
  if (key_problem_) return done();
  (queries_ > 0 ? after_next_reading_ : after_reading_).push_back(std::move(done));
  read();
}

void MemberSwitch::read() {
  if (queries_ > 0 || is_closed_ || key_problem_) return;
  queries_ = 1;
  is_stale_ = false;
  waits_until_ms_ = alarm_clock_ms() + kReadingWaitMs;
  alarm_.ring_after(kSwitchTick);
  environment_.scope.spawn("a reading of a group's mode", query_brokers(shared_from_this()));
}

boost::asio::awaitable<void> MemberSwitch::query_brokers(std::shared_ptr<MemberSwitch> self) {
  const auto brokers = co_await brokers_of_group(self->environment_.clusters, self->group_, self->topics_);
  self->queries_ += brokers.size();
  for (const std::string& broker : brokers) self->query_mode(broker);
  self->end_query();
}

void MemberSwitch::query_mode(const std::string& broker) {
  asked_brokers_.insert(broker);
  auto on_mode = [this, broker](wire::Command&& response) {
    if (response.code == wire::response_code::kQueryNotFound) return on_record(broker, 0);
    if (response.code != wire::response_code::kSuccess) return on_query_failed(broker, response);
    // The terms change only together with the record, unless they have no order yet.
    const std::int64_t record = number_in(response, "offset");
    const bool is_pop = queueing::ModeRecord::decode(record).mode == queueing::GroupMode::pop;
    const bool is_known =
        record <= follower_.record().encode() && stored_terms_.order != queueing::DeclaredOrder::unset;
    return is_pop && !is_known ? query_terms(broker, record) : on_record(broker, record);
  };
  call(record_query(group_, queueing::kModeQueueId, broker), broker, std::move(on_mode), FilterContext::Via::shared);
}

void MemberSwitch::query_terms(const std::string& broker, std::int64_t record) {
  auto on_terms = [this, broker, record](wire::Command&& response) {
    if (response.code != wire::response_code::kSuccess && response.code != wire::response_code::kQueryNotFound)
      return on_query_failed(broker, response);
    stored_terms_ = queueing::GroupTerms::decode(std::max(stored_terms_.encode(), number_in(response, "offset")));
    on_record(broker, record);
  };
  call(record_query(group_, queueing::kTermsQueueId, broker), broker, std::move(on_terms), FilterContext::Via::shared);
}

void MemberSwitch::on_record(const std::string& broker, std::int64_t record) {
  const std::int64_t now_ms = alarm_clock_ms();
  stored_records_[broker] = record;
  follower_.on_record(queueing::ModeRecord::decode(record), now_ms, net::unix_now_ms());
  if (phase() == SwitchPhase::serving) waits_until_ms_ = std::min(waits_until_ms_, now_ms + kOtherBrokersWaitMs);
  end_query();
}

void MemberSwitch::on_query_failed(const std::string& broker, const wire::Command& response) {
  is_denied_ = response.code == wire::response_code::kNoPermission;
  const bool is_of_interest = is_pop() || phase() != SwitchPhase::serving;
  if (is_of_interest && log_limit_.admit())
    spdlog::warn("proxy: group {}: cannot read its mode from broker {}: {:?}", group_, broker, response.remark);
  end_query();
}

void MemberSwitch::end_query() {
  if (--queries_ > 0) return update();
  const std::int64_t now_ms = read_ms_ = alarm_clock_ms();
  const bool has_failed = stored_records_.empty();
  if (is_stale_) {
    next_reading_ms_ = now_ms;
  } else if (has_failed) {
    next_reading_ms_ = now_ms + (is_denied_ ? kConvertedReadMs : kFailedReadMs);
  } else {
    next_reading_ms_ = is_pop() && has_record() ? now_ms + kConvertedReadMs : pull_via_pop::kNever;
  }
  if (!has_failed) is_read_ = true;
  store_declared_order();
  spread_record();
  release_waiting();
  if (queries_ > 0) return;
  std::ranges::move(std::exchange(waiting_for_next_, {}), std::back_inserter(waiting_));
  std::ranges::move(std::exchange(after_next_reading_, {}), std::back_inserter(after_reading_));
  if (is_stale_ || !waiting_.empty() || !after_reading_.empty()) read();
}

void MemberSwitch::release_waiting() {
  if (!stored_records_.empty()) is_read_ = true;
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
  const std::int64_t now_ms = alarm_clock_ms();
  // A request of a switch waits for the whole reading, because the newest record may come last.
  const bool is_overdue = queries_ > 0 && now_ms >= waits_until_ms_ && phase() != SwitchPhase::releasing;
  if (is_overdue && (!waiting_.empty() || !after_reading_.empty())) return release_waiting();
  show_changes();
  if (phase() != SwitchPhase::serving && now_ms >= read_ms_ + kSwitchingReadMs) read();
  set_alarm();
}

void MemberSwitch::show_changes() {
  if (is_closed_) return;
  const std::int64_t now_ms = alarm_clock_ms();
  if (!follower_.advance(now_ms) && log_limit_.admit()) {
    spdlog::warn("proxy: {} in group {} keeps its queues although the group's mode has changed; restart this consumer",
                 context_.client()->address(), group_);
  }
  const SwitchPhase before = std::exchange(shown_phase_, phase());
  const bool is_first = is_read_ && !std::exchange(was_shown_, true);
  const bool is_new_mode = std::exchange(shown_pop_, is_pop()) != is_pop();
  const bool has_new_terms = std::exchange(shown_terms_, stored_terms_) != stored_terms_;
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
