// Limits what a slow message costs. It holds back its queue's commit, and each finished message behind it must be renewed
// until a report proves that it is finished. A report names only the first and the last unfinished message, so it proves
// little about a busy queue. A queue that holds too many therefore pauses, until only its slow messages are left.
#include "pull_via_pop/consumer.h"

namespace gantry::pull_via_pop {
namespace {

// A queue pauses when it holds this many finished messages, and its commit has not moved for this long.
struct HeldLimit {
  std::int64_t messages, stalled_ms;
};
// By default, a push consumer stops pulling by itself when its unfinished messages are 2,000 offsets apart.
constexpr HeldLimit kLimitWithProof{2'500, 5'000};
// Here only a commit ends the pause.
constexpr HeldLimit kLimitWithoutProof{10'000, 60'000};

constexpr std::int64_t kProofIntervalMs = 2'000;
constexpr std::int64_t kLongPauseMs = 5'000;  // A shorter one is the usual way to get a proof.

}  // namespace

bool Consumer::can_prove_finished(const wire::MessageQueue& name) const {
  return profile_.reports_unfinished && reports_ != Reports::unsupported && !uses_orderly_pop(name);
}

bool Consumer::holds_too_many(const Queues::value_type& entry, std::int64_t now_ms) const {
  const auto& [name, queue] = entry;
  if (std::ssize(leases_) >= kLeasesMax && queue.messages.uncommitted() >= kLeasesMax / std::ssize(queues_))
    return true;
  // Other applications choose when to commit: at a checkpoint, or after a number of messages that a pause would withhold.
  if (!profile_.is_push && !profile_.reports_unfinished) return false;
  const HeldLimit limit = can_prove_finished(name) ? kLimitWithProof : kLimitWithoutProof;
  return queue.messages.finished_but_held() >= limit.messages && now_ms - queue.progress_ms >= limit.stalled_ms;
}

// The client's pulls and commits call this often enough, so it sets no timer.
void Consumer::limit_held_messages(std::int64_t now_ms) {
  std::size_t long_pauses = 0;
  for (auto& entry : queues_) {
    auto& [name, queue] = entry;
    const std::int64_t since_ms = std::exchange(queue.paused_ms, std::nullopt).value_or(now_ms);
    if (queue.messages.uncommitted() <= 1) continue;
    if (holds_too_many(entry, now_ms)) queue.paused_ms = since_ms;
    const bool is_proof_due = queue.paused_ms || now_ms - std::max(queue.progress_ms, reported_ms_) >= kProofIntervalMs;
    if (is_proof_due && can_prove_finished(name)) request_report(now_ms);
    if (queue.paused_ms && now_ms - since_ms >= kLongPauseMs && ++long_pauses == 1) {
      warn(
          fmt::format("a consumer gets no more messages from a queue of topic {} until it commits, because too many "
                      "finished ones are uncommitted; look for handlers that hang, or commit more often",
                      name.topic));
    }
  }
  group_->set_paused_queues(leases_, long_pauses);
}

}  // namespace gantry::pull_via_pop
