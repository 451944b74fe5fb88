#include "triggers/visits.h"

#include <algorithm>

#include "base/checksum.h"

namespace gantry::triggers {
namespace {

constexpr std::chrono::minutes kVisitLengthMax{10};

}  // namespace

// A pod must start and join within this time and the cooldown.
Visits::Duration Visits::length() const {
  return std::clamp<Duration>(period_ / 10, std::chrono::seconds(10), kVisitLengthMax);
}

bool Visits::update(const Reading& reading, std::string_view workload) {
  const Duration now = reading.at;
  if (now < read_at_ - length()) *this = Visits();  // The clock was set back.
  read_at_ = now;
  period_ = reading.period;
  if (reading.is_active) {
    idle_since_.reset();
  } else if (!idle_since_) {
    idle_since_ = now;
  }
  if (reading.has_members) had_members_at_ = now;
  if (reading.uncommitted_queues) {
    has_new_queue_ |= uncommitted_queues_ && reading.uncommitted_queues > uncommitted_queues_;
    uncommitted_queues_ = reading.uncommitted_queues;
  }
  if (reading.is_active || reading.has_members) {
    has_new_queue_ = false;
    starts_at_.reset();
    return false;
  }
  if (has_new_queue_) return true;

  const Duration phase(crc32(workload));
  const Duration due_at = now - ((now + phase) % period_);
  // A visit is owed however late the next reading comes, unless the workload or other members have run since.
  const bool is_owed = std::max(idle_since_, had_members_at_) < due_at + length() && settled_at_ < due_at;
  // After a long time without polls, most workloads owe one. They must not all start at once.
  if (is_owed && !starts_at_) starts_at_ = now - due_at <= kVisitLengthMax ? now : now + (phase % (period_ / 2));
  // A workload that has just been active, or has just been deployed, does not need a visit yet.
  const Duration rest = std::min<Duration>(period_ / 4, std::chrono::minutes(20));
  const bool is_on_time = is_owed && now - due_at <= kVisitLengthMax;
  return starts_at_ && (now >= *starts_at_ || is_on_time) && now - *idle_since_ >= rest;
}

void Visits::begin() {
  skip();
  began_at_ = read_at_;
  polls_ = 0;
}

void Visits::skip() {
  settled_at_ = read_at_;
  starts_at_.reset();
  has_new_queue_ = false;
}

bool Visits::is_going_on() const { return began_at_ && read_at_ - *began_at_ < length(); }

bool Visits::starts_job(bool is_new_poll) {
  if (!is_going_on()) return false;
  if (is_new_poll) ++polls_;
  return polls_ <= 1;
}

}  // namespace gantry::triggers
