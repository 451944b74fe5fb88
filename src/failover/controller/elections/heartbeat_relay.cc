#include "controller/elections/heartbeat_relay.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

namespace gantry::controller {

namespace {
// A peer that is down, or runs a release without heartbeat reports, is polled this many times less often.
constexpr int kRelayBackoffFactor = 5;
}  // namespace

HeartbeatRelay::HeartbeatRelay(Replica& replica, raft::NodeId self, Fetch fetch, MonotonicMs interval_ms)
    : replica_(replica), self_(self), fetch_(std::move(fetch)), interval_ms_(interval_ms) {}

void HeartbeatRelay::tick() {
  const auto& members = replica_.members().list;
  std::erase_if(polls_,
                [&](const auto& poll) { return std::ranges::count(members, poll.first, &raft::Member::id) == 0; });
  const MonotonicMs now = replica_.now();
  for (const raft::Member& member : members) {
    if (member.id == self_) continue;
    auto& poll = polls_[member.id];
    if (!poll) poll = std::make_shared<Poll>();
    if (poll->in_flight || now < poll->due) continue;
    poll->in_flight = true;
    poll->query.sparse = !replica_.liveness().depends_on_relays(now);
    fetch_(member, encode_heartbeat_query(poll->query),
           [this, peer = member.id, weak = std::weak_ptr(poll), now](const Result<std::string>& body) {
             if (const auto pending = weak.lock()) on_response(peer, *pending, now, body);
           });
  }
}

MonotonicMs HeartbeatRelay::complete_until() const {
  MonotonicMs until = replica_.now();
  for (const auto& [peer, poll] : polls_) until = std::min(until, poll->complete_until);
  return until;
}

void HeartbeatRelay::on_response(raft::NodeId peer, Poll& poll, MonotonicMs sent, const Result<std::string>& body) {
  poll.in_flight = false;
  const Result<HeartbeatReport> report = body ? decode_heartbeat_report(*body) : std::unexpected(body.error());
  if (!report) {
    spdlog::debug("controller: no heartbeat report from node {}: {}", peer, report.error().message);
    // A timeout may be this node's own overload, so the peer may still receive heartbeats.
    const bool timed_out = report.error().code == Errc::timeout;
    const bool was_reporting = poll.reporting;
    poll = {.complete_until = timed_out ? poll.complete_until : sent, .due = sent + kRelayBackoffFactor * interval_ms_};
    if (was_reporting && (!timed_out || replica_.settled())) replica_.relay_lost(peer);
    return;
  }
  poll.reporting = true;
  // Brokers on the first page may change while later pages are read, so the next poll continues from its revision.
  if (poll.query.offset == 0) {
    poll.first_page_revision = report->revision;
    poll.first_page_sent = sent;
  }
  poll.query.offset = report->next_offset;
  if (report->next_offset == 0) {
    poll.query.after_revision = poll.first_page_revision;
    poll.complete_until = poll.first_page_sent;
    poll.due = sent + interval_ms_;
  }
  replica_.merge_heartbeats(peer, *report, sent);
}

}  // namespace gantry::controller
