#include "messaging_server/replicas.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "messaging_server/client.h"
#include "net/clock.h"
#include "queueing/member_id.h"
#include "wire/bodies/consumer.h"
#include "wire/codes.h"
#include "wire/headers/group.h"

namespace gantry::messaging_server {
namespace {

constexpr std::size_t kReplicasMax = 64;  // Further ones are ignored.
// A poll of an unresponsive proxy occupies one of a broker's 16 admin threads for 10 s.
constexpr int kPollsPerProxyMax = 4;

std::optional<messaging::ReplicaReport> report_in(const wire::Command& response) {
  if (response.code != wire::response_code::kSuccess) return std::nullopt;
  const auto info = wire::decode_body<wire::ConsumerRunningInfo>(response.body);
  return info ? messaging::decode_report(info->properties) : std::nullopt;
}

}  // namespace

// Owned by its lookups and requests.
struct Replicas::Listing {
  std::shared_ptr<Replicas> owner;
  std::uint64_t sync = 0;
  std::size_t remaining = 1;
  std::set<std::string> asked;               // Brokers.
  std::map<std::string, std::string> found;  // Brokers by member ID.
  bool has_failed = false;

  void add(const std::string& own_id, const std::string& broker, const wire::Command& response) {
    const auto members = wire::decode_body<wire::GetConsumerListByGroupResponseBody>(response.body);
    if (response.code != wire::response_code::kSuccess || !members) return done(false);
    for (const std::string& id : members->consumer_id_list) {
      if (id != own_id && queueing::is_proxy_member(id) &&
          queueing::client_of_member(id) == queueing::client_of_member(own_id))
        found.emplace(id, broker);
    }
    done(true);
  }
  void done(bool is_success) {
    has_failed |= !is_success;
    if (--remaining == 0) owner->finish(*this);
  }
};

std::int64_t Replicas::step(const ClientPtr& client, const Member& member, bool is_holding, std::int64_t now_ms) {
  constexpr std::int64_t kPollsPerListing = 10, kCrowdedMs = 50;
  std::int64_t next_ms = messaging::kNever;
  if (!is_listing_ && (has_changed_ || is_holding || any())) {
    next_ms = listed_ms_ + (has_changed_ ? poll_ms_ / 4 : poll_ms_ * kPollsPerListing);
    if (next_ms <= now_ms) {
      next_ms = messaging::kNever;
      listed_ms_ = now_ms;
      // The consumer's own heartbeats may all go to other replicas.
      if (any() && !has_changed_) client->registration.send_heartbeat();
      list(client, member);
    }
  }
  for (auto& [id, replica] : replicas_) {
    if (replica.is_polling) continue;
    if (replica.due_ms <= now_ms) poll(*client, member.group, id, replica);
    if (!replica.is_polling) next_ms = std::min(next_ms, std::max(replica.due_ms, now_ms + kCrowdedMs));
  }
  return next_ms;
}

void Replicas::list(const ClientPtr& client, const Member& member) {
  is_listing_ = true;
  has_changed_ = false;
  const auto listing = std::make_shared<Listing>(Listing{.owner = shared_from_this(), .sync = sync_});
  for (const std::string& topic : member.topics) {
    ++listing->remaining;
    const auto ask = [listing, peer = client->peer, id = member.id,
                      group = member.group](const Metadata::Route& route) {
      if (!route || (*route)->brokers.empty()) return listing->done(false);
      const std::string& broker = (*route)->brokers[listing->owner->failures_ % (*route)->brokers.size()].name;
      if (!listing->asked.insert(broker).second) return listing->done(true);
      const wire::GetConsumerListByGroupRequestHeader header{.consumer_group = group, .broker_name = broker};
      peer->call(wire::make_request(wire::request_code::kGetConsumerListByGroup, header),
                 [listing, id, broker](wire::Command&& response) { listing->add(id, broker, response); });
    };
    client->metadata->route(topic, Freshness::cached, ask);
  }
  listing->done(true);
}

void Replicas::finish(Listing& listing) {
  is_listing_ = false;
  for (auto& [id, broker] : listing.found) {
    if (replicas_.size() < kReplicasMax || replicas_.contains(id)) replicas_[id].broker = std::move(broker);
  }
  if (listing.has_failed) {
    ++failures_;
    has_changed_ = true;
    listed_ms_ += poll_ms_ * static_cast<std::int64_t>(std::min<std::size_t>(failures_ - 1, 2));
  } else {
    list_synced_ = listing.sync;
    bool has_lost_calls = false;
    std::erase_if(replicas_, [&](const auto& entry) {
      if (listing.found.contains(entry.first)) return false;
      has_lost_calls |= entry.second.has_calls;
      return true;
    });
    if (has_lost_calls) events_.failed();
  }
  events_.changed();
}

void Replicas::poll(Client& client, const std::string& group, const std::string& id, Replica& replica) {
  std::string proxy(queueing::proxy_of_member(id));
  int& polls = client.peer->context().polls_by_proxy[proxy];
  if (polls >= kPollsPerProxyMax) return;
  ++polls;
  replica.is_polling = true;
  wire::Command request = wire::make_request(wire::request_code::kGetConsumerRunningInfo,
                                             wire::GetConsumerRunningInfoRequestHeader{group, id, false});
  request.fields.add("bname", replica.broker);
  request.fields.add("pollTime", "10000");  // The broker's wait for the other proxy is no sign of its own health.
  request.fields.add(messaging::kCursorField, std::to_string(replica.cursor));
  client.peer->call(std::move(request), [self = shared_from_this(), peer = client.peer, proxy = std::move(proxy), id,
                                         sync = sync_, cursor = replica.cursor](wire::Command&& response) {
    Context& context = peer->context();
    if (--context.polls_by_proxy[proxy] == 0) context.polls_by_proxy.erase(proxy);
    auto report = report_in(response);
    if (const auto found = self->replicas_.find(id); found != self->replicas_.end()) {
      Replica& polled = found->second;
      polled.is_polling = false;
      polled.due_ms = sync == self->sync_ ? net::steady_now_ms() + self->poll_ms_ : 0;
      if (report) {
        polled.synced = sync;
        polled.has_calls = report->silent_ms < 2 * self->poll_ms_ && !report->has_left && !report->is_draining;
        if (polled.cursor == cursor) polled.cursor = report->cursor;
      }
    }
    if (response.code == wire::response_code::kNoPermission && context.log_limit.admit())
      spdlog::warn("gRPC: messages of client {:?} can repeat, because its other proxies cannot be polled: {}",
                   peer->identity().client_id, response.remark);
    if (report) {
      self->events_.report(std::move(*report));
    } else {
      self->has_changed_ = true;
    }
    self->events_.changed();
  });
}

void Replicas::sync() {
  ++sync_;
  has_changed_ = true;
  listed_ms_ = 0;
  for (auto& [id, replica] : replicas_) replica.due_ms = 0;
}

bool Replicas::is_synced() const {
  return list_synced_ == sync_ &&
         std::ranges::all_of(replicas_, [this](const auto& entry) { return entry.second.synced == sync_; });
}

void Replicas::reread() {
  for (auto& [id, replica] : replicas_) replica.cursor = 0;
}

}  // namespace gantry::messaging_server
