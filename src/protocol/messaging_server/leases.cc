#include "messaging_server/leases.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "base/invariant.h"
#include "base/parse_number.h"
#include "messaging/lite.h"
#include "messaging_server/message_stream.h"
#include "net/clock.h"
#include "queueing/member_id.h"
#include "wire/bodies/consumer.h"
#include "wire/codes.h"

namespace gantry::messaging_server {
namespace {

using messaging::Arrival;

// Further messages are not tracked, and return when their invisible time ends.
constexpr std::size_t kLeasesPerClientMax = 65'536, kLeasesMax = 1'000'000;
constexpr std::int64_t kSyncMsMax = 5'000;

std::string new_member_id(Context& context, const std::string& client_id) {
  if (!context.config.is_proxy) return client_id;
  constexpr std::size_t kSuffixBytesMax = 40;
  return fmt::format("{}{}{:08x}-{}", client_id.substr(0, wire::HeartbeatLimits{}.name_bytes_max - kSuffixBytesMax),
                     queueing::kMemberMark, context.instance, ++context.members);
}

void copy_and_acknowledge(const std::shared_ptr<ClientPeer>& peer, wire::Command copy, const messaging::Lease& lease,
                          std::move_only_function<void(Outcome<void>)> done) {
  peer->call(std::move(copy),
             [peer, ack = messaging::ack_request(lease), done = std::move(done)](wire::Command&& copied) mutable {
               if (copied.code != wire::response_code::kSuccess)
                 return done(std::unexpected(messaging::failure_of(copied)));
               peer->call(std::move(ack), [done = std::move(done)](wire::Command&& acknowledged) mutable {
                 done(messaging::lease_outcome(acknowledged));
               });
             });
}

}  // namespace

Leases::Leases(std::shared_ptr<Context> context, const std::string& client_id)
    : context_(std::move(context)),
      poll_ms_(std::clamp<std::int64_t>(context_->config.lease_ms / 30, 200, 2'000)),
      member_{.id = new_member_id(*context_, client_id)},
      table_(context_->config.lease_ms, context_->config.hold_ms_max),
      alarm_(context_->io, [this] { step(); }) {}

Leases::~Leases() {
  context_->leases -= counted_;
  leave_group_list();
}

void Leases::leave_group_list() {
  const auto group = context_->groups.find(member_.group);
  if (group == context_->groups.end()) return;
  group->second.erase(this);
  if (group->second.empty()) context_->groups.erase(group);
}

void Leases::join(const ClientPtr& client, const std::string& group, const std::string& topic) {
  client_ = client;
  if (group != member_.group) {
    leave_group_list();
    context_->groups[group].insert(this);
    member_.group = group;
    member_.topics.clear();
  }
  if (member_.topics.size() < Registration::kTopicsMax) member_.topics.insert(topic);
  if (replicas_ || !context_->config.is_proxy) return;
  const auto bind = [weak = weak_from_this()](auto event) {
    return [weak, event]<class... Args>(Args&&... args) {
      if (const auto self = weak.lock()) event(*self, std::forward<Args>(args)...);
    };
  };
  replicas_ = std::make_shared<Replicas>(
      poll_ms_, Replicas::Events{.report = bind([](Leases& self, messaging::ReplicaReport&& report) {
                                   self.on_report(std::move(report));
                                 }),
                                 .failed = bind([](Leases& self) { self.table_.suspect_all(); }),
                                 .changed = bind([](Leases& self) { self.wake_at(0); })});
}

void Leases::replace(const Client& former, const ClientPtr& successor) {
  if (client_.lock().get() != &former) return;
  client_ = successor;
  wake_at(0);
}

void Leases::leave() {
  if (std::exchange(has_left_, true)) return;
  if (replicas_ && replicas_->any()) linger_until_ms_ = net::steady_now_ms() + (3 * poll_ms_);
  wake_at(0);
}

bool Leases::needs(const Client& client) const {
  return client_.lock().get() == &client && (table_.size() > 0 || net::steady_now_ms() < linger_until_ms_);
}

bool Leases::delays_drain() const {
  return replicas_ && (table_.has_work() || (replicas_->any() && log_read_ < log_end_ && !log_.empty()));
}

void Leases::on_receive(const ClientPtr& client, const ReceiveRequest& request) {
  join(client, request.group, request.subscription.topic);
  has_left_ = false;
  gone_since_ms_.reset();
  is_simple_ = !request.is_push;
  if (unconfirmed_.empty()) return;
  const auto last = unconfirmed_.extract({request.subscription.topic, request.broker, request.queue_id});
  // Clients repeat the attempt ID of a receive that has failed.
  if (!last || request.attempt_id.empty() || request.attempt_id != last.mapped().attempt_id) return;
  const auto batch = last.mapped().batch.lock();
  if (batch && batch->arrival != Arrival::confirmed) batch->arrival = Arrival::lost;
}

std::shared_ptr<messaging::Batch> Leases::begin_batch(const ReceiveRequest& request, const std::string& broker) {
  constexpr std::size_t kQueuesMax = 4'096;
  const Config& config = context_->config;
  if (!request.is_push && !config.is_proxy) return nullptr;  // Gantry's broker counts messages in flight itself.
  auto batch =
      std::make_shared<messaging::Batch>(messaging::Batch{.group = request.group,
                                                          .topic = request.subscription.topic,
                                                          .began_ms = net::steady_now_ms(),
                                                          .is_renewed = request.is_push && config.renews(),
                                                          .is_released = request.is_push && !config.keeps_messages});
  if (replicas_) wake_at(batch->began_ms + poll_ms_);  // To look for other replicas.
  if (unconfirmed_.size() >= kQueuesMax) unconfirmed_.clear();
  if (batch->is_renewed) unconfirmed_[{batch->topic, broker, request.queue_id}] = {batch, request.attempt_id};
  return batch;
}

bool Leases::has_room() const {
  if (table_.size() < kLeasesPerClientMax && context_->leases < kLeasesMax) return true;
  if (context_->log_limit.admit())
    spdlog::warn("gRPC: further messages of client {:?} are not renewed: it holds {}, and all clients hold {}",
                 member_.id, table_.size(), context_->leases);
  return false;
}

void Leases::add(const std::shared_ptr<messaging::Batch>& batch, const messaging::Receipt& receipt,
                 std::int64_t stored_ms) {
  if (!batch || !has_room()) return;
  table_.add(batch, receipt, stored_ms);
  wake();
}

void Leases::release(ClientPeer& peer, const messaging::Lease& lease) {
  if (table_.release(messaging::key_of(lease))) return wake();
  // One-way, so that it is still delivered after the peer has closed.
  if (lease.receipt.expires_ms() > net::unix_now_ms() + messaging::kReleaseDelayMs)
    peer.oneway(messaging::change_invisible_request(lease, messaging::kReleaseDelayMs));
}

void Leases::on_connection_lost() {
  constexpr std::int64_t kArrivesWithinMs = 2'000;
  if (context_->is_draining) return;
  for (const auto& [queue, last] : unconfirmed_) {
    const auto batch = last.batch.lock();
    if (batch && batch->arrival == Arrival::assumed &&
        std::max(heard_ms_, heard_elsewhere_ms_) < batch->began_ms + kArrivesWithinMs)
      batch->arrival = Arrival::doubtful;
  }
}

void Leases::claim(const ClientPtr& client, messaging::Lease stated, std::move_only_function<void(Claim)> use) {
  Claim claim{.key = messaging::key_of(stated), .lease = std::move(stated)};
  if (table_.is_busy(claim.key)) {
    waiting_.emplace(claim.key, [this, weak = std::weak_ptr(client), lease = std::move(claim.lease),
                                 use = std::move(use)]() mutable {
      if (const ClientPtr caller = weak.lock()) this->claim(caller, std::move(lease), std::move(use));
    });
    return;
  }
  if (auto current = table_.claim(claim.key)) {
    claim.lease.receipt = std::move(*current);
    claim.is_held = true;
  } else if (context_->config.is_proxy) {
    // The replica that holds it finds this one in the member list.
    join(client, claim.lease.group, claim.lease.topic);
    client->registration.add_topic(claim.lease.group, claim.lease.topic);
    claim.may_be_renewed =
        !is_simple_ && context_->config.renews() && (replicas_->any() || messaging::is_ordered(claim.lease.receipt));
  }
  use(std::move(claim));
}

void Leases::on_failed(const Claim& claim) {
  if (claim.is_held) table_.unclaim(claim.key, false);
  wake();
}

void Leases::on_settled(const Claim& claim, std::optional<std::int64_t> retry_after_ms) {
  if (claim.is_held) {
    table_.unclaim(claim.key, true);
  } else if (context_->config.is_proxy) {
    const std::int64_t now_ms = net::steady_now_ms();
    if (!log_.empty() && (log_.size() >= kLeasesPerClientMax || context_->leases >= kLeasesMax)) log_.pop_front();
    log_.push_back({{claim.key, retry_after_ms}, now_ms});
    ++log_end_;
    wake_at(now_ms + poll_ms_);
    linger_until_ms_ = now_ms + (3 * poll_ms_);
  }
  wake();
}

// It stays part of the group's backlog.
void Leases::on_delayed(const Claim& claim, const messaging::Receipt& changed) {
  on_settled(claim);
  if (!context_->config.is_proxy || messaging::is_ordered(changed) || table_.size() >= kLeasesPerClientMax / 2) return;
  add(std::make_shared<messaging::Batch>(messaging::Batch{claim.lease.group, claim.lease.topic, net::steady_now_ms()}),
      changed, 0);
}

void Leases::on_members_changed() {
  if (!replicas_) return;
  replicas_->on_members_changed();
  wake_at(0);
}

void Leases::add_other_members(std::map<std::string, std::string>& properties) const {
  const auto group = context_->groups.find(member_.group);
  if (group == context_->groups.end()) return;
  // It starts after this member, so that the request for one that did not fit continues there.
  std::size_t bytes = 0;
  for (auto next = group->second.upper_bound(this); bytes < queueing::kHeldGroupBytesMax; ++next) {
    if (next == group->second.end()) next = group->second.begin();
    const Leases& other = **next;
    if (&other == this) break;
    std::string& held = properties[queueing::kHeldMemberPrefix + other.member_.id];
    held = queueing::encode_held(other.table_.count(member_.group, net::unix_now_ms()));
    bytes += other.member_.id.size() + held.size();
  }
}

wire::Command Leases::running_info(const wire::Command& request) {
  wire::ConsumerRunningInfo info;
  if (const auto cursor = parse_number<std::uint64_t>(request.fields.get(messaging::kCursorField))) {
    messaging::encode_report(report_since(*cursor), info.properties);
  } else {
    const queueing::HeldMessages held = table_.count(member_.group, net::unix_now_ms());
    info.properties[queueing::kHeldField] = queueing::encode_held(held);
    for (const auto& [queue, in] : held)
      info.mq_pop_table[queue].wait_ack_count = static_cast<std::int32_t>(in.unordered + in.ordered + in.retried);
    info.properties["PROP_CONSUME_TYPE"] = wire::kConsumePop;
    // The broker has checked the permission only for the group that the request names.
    if (request.fields.find(queueing::kHeldGroupField) && request.fields.get("consumerGroup") == member_.group)
      add_other_members(info.properties);
  }
  wire::Command response = wire::make_response(request, wire::response_code::kSuccess);
  response.body = wire::encode_body(info);
  return response;
}

messaging::ReplicaReport Leases::report_since(std::uint64_t cursor) {
  const std::int64_t now_ms = net::steady_now_ms();
  messaging::ReplicaReport report{
      .silent_ms = now_ms - heard_ms_, .has_left = has_left_, .is_draining = context_->is_draining, .cursor = log_end_};
  const std::size_t unread = std::min<std::uint64_t>(log_end_ - std::min(cursor, log_end_), log_.size());
  for (std::size_t i = log_.size() - unread; i < log_.size(); ++i) report.settlements.push_back(log_[i].settlement);
  log_read_ = log_end_;
  if (report.is_draining) report.leases = table_.hand_over(member_.group, now_ms);
  wake();
  return report;
}

void Leases::on_report(messaging::ReplicaReport&& report) {
  const std::int64_t now_ms = net::steady_now_ms();
  heard_elsewhere_ms_ = std::max(heard_elsewhere_ms_, now_ms - report.silent_ms);
  if (!report.leases.empty()) {
    for (messaging::Handover& lease : report.leases) {
      if (has_room()) table_.adopt(member_.group, std::move(lease), now_ms);
    }
    // The draining replica may not have read their settlements yet.
    for (const Logged& logged : log_) table_.apply(logged.settlement);
    replicas_->reread();
  }
  for (const messaging::Settlement& settlement : report.settlements) table_.apply(settlement);
  if (report.has_left) leave();
  wake();
}

std::int64_t Leases::silent_from_ms() const {
  return std::max(heard_ms_, heard_elsewhere_ms_) + context_->config.client_timeout_ms;
}

// Releasing a message that was acknowledged at another replica would deliver it again, so their reports come first.
void Leases::check_liveness(std::int64_t now_ms) {
  if (table_.size() == 0 || !(has_left_ || now_ms >= silent_from_ms())) return gone_since_ms_.reset();
  if (!gone_since_ms_) {
    gone_since_ms_ = now_ms;
    has_released_ = false;
    if (replicas_) replicas_->sync();
  }
  if (has_released_) return;
  const bool is_synced = !replicas_ || replicas_->is_synced();
  if (!is_synced && now_ms < *gone_since_ms_ + kSyncMsMax) return wake_at(*gone_since_ms_ + kSyncMsMax);
  has_released_ = true;
  if (is_synced) return table_.release_all();
  table_.abandon_all();
}

// A consumer that may no longer use one topic can still be alive, and keeps the messages of its other topics.
void Leases::check_permissions(const ClientPeer& peer, std::int64_t now_ms) {
  if (!context_->backend.guard || now_ms < next_check_ms_) return;
  next_check_ms_ = now_ms + poll_ms_;
  messaging::LeaseTable::Sources revoked = table_.renewed_sources();
  std::erase_if(revoked, [&](const auto& source) { return !peer.is_revoked(source.first, source.second); });
  if (revoked.empty()) return revoked_since_ms_.reset();
  if (!revoked_since_ms_) {
    revoked_since_ms_ = now_ms;
    if (replicas_) replicas_->sync();
  }
  const bool is_synced = !replicas_ || replicas_->is_synced();
  if (!is_synced && now_ms < *revoked_since_ms_ + kSyncMsMax) return;
  revoked_since_ms_.reset();
  if (is_synced) return table_.release_all(&revoked);
  table_.abandon_all(&revoked);
}

void Leases::step() {
  const ClientPtr client = client_.lock();
  if (!client || !client->peer->is_open()) return;
  const std::int64_t now_ms = net::steady_now_ms();
  while (!log_.empty() && now_ms >= log_.front().at_ms + context_->config.lease_ms) log_.pop_front();
  check_liveness(now_ms);
  check_permissions(*client->peer, now_ms);
  // A renewal during a drain would leave the consumer with a receipt that no replica can translate.
  for (auto& request : table_.take_due(now_ms, !context_->is_draining)) send(*client, std::move(request));
  if (replicas_) wake_at(replicas_->step(client, member_, table_.size() > 0 || !log_.empty(), now_ms));
  wake();
}

void Leases::send(Client& client, messaging::LeaseTable::Request request) {
  client.peer->call(
      std::move(request.command), [self = shared_from_this(), key = request.key](wire::Command&& response) {
        if (response.code != wire::response_code::kSuccess && self->context_->log_limit.admit())
          spdlog::warn("gRPC: cannot renew or release a message of client {:?}: {}", self->member_.id, response.remark);
        self->table_.on_response(key, response, net::steady_now_ms());
        while (auto waiter = self->waiting_.extract(key)) waiter.mapped()();
        self->wake();
      });
}

void Leases::wake() {
  const std::size_t count = table_.size() + log_.size();
  invariant(context_->leases >= counted_, "the count of all leases includes each client's");
  context_->leases += count - std::exchange(counted_, count);
  std::int64_t next_ms = table_.next_due_ms();
  if (table_.size() > 0 && !gone_since_ms_) next_ms = std::min(next_ms, has_left_ ? 0 : silent_from_ms());
  if (table_.size() > 0 && context_->backend.guard) next_ms = std::min(next_ms, next_check_ms_);
  if (!log_.empty()) next_ms = std::min(next_ms, log_.front().at_ms + context_->config.lease_ms + poll_ms_);
  wake_at(next_ms);
}

void Leases::wake_at(std::int64_t ms) {
  if (ms != messaging::kNever) alarm_.ring_at(Clock::time_point(std::chrono::milliseconds(ms)));
}

void move_to_dead_letters(const std::shared_ptr<ClientPeer>& peer, messaging::Lease lease,
                          std::move_only_function<void(Outcome<void>)> done) {
  if (!peer->context().config.is_proxy || !messaging::needs_own_dead_letter(lease.receipt))
    return copy_and_acknowledge(peer, messaging::dead_letter_request(lease), lease, std::move(done));
  wire::Command view = messaging::view_request(lease);
  peer->call(std::move(view), [peer, lease = std::move(lease), done = std::move(done)](wire::Command&& viewed) mutable {
    auto copy = messaging::own_dead_letter_request(lease, viewed);
    if (!copy) return done(std::unexpected(copy.error()));
    copy_and_acknowledge(peer, std::move(*copy), lease, std::move(done));
  });
}

}  // namespace gantry::messaging_server
