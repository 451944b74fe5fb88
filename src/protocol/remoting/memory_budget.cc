#include "remoting/memory_budget.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <boost/asio/post.hpp>

#include "net/buffer_memory.h"

namespace gantry::remoting {

MemoryBudget::MemoryBudget(boost::asio::io_context& io)
    : boost::asio::io_context::service(io), limit_bytes_(net::default_buffer_limit()), timer_(io) {}

void MemoryBudget::lower_limit(std::size_t bytes) {
  if (bytes >= limit_bytes_) return;
  limit_bytes_ = bytes;
  net::buffer_stats().limit_bytes = static_cast<std::int64_t>(bytes);
}

void MemoryBudget::remove(MemoryUser& user) {
  if (std::exchange(user.is_waiting_, false)) waiting_.remove(&user);
  user.unlink();
  charge(user, 0);
}

void MemoryBudget::charge(MemoryUser& user, std::size_t bytes) {
  const std::size_t before = std::exchange(user.charged_bytes_, bytes);
  charged_bytes_ = charged_bytes_ - before + bytes;
  publish();
  if (bytes > before) {
    if (used() > limit_bytes_) enforce_limit();
  } else if (!waiting_.empty() && (user.is_waiting_ || before - bytes >= kGuaranteedBytes)) {
    admit_waiting_soon();
  }
}

void MemoryBudget::remove_orphaned(std::size_t bytes) {
  orphaned_bytes_ -= bytes;
  publish();
}

// The metric is rounded down, which spares most requests an atomic operation.
void MemoryBudget::publish() {
  const std::size_t rounded = used() / kGuaranteedBytes * kGuaranteedBytes;
  if (rounded == published_bytes_) return;
  net::buffer_stats().bytes += static_cast<std::int64_t>(rounded) - static_cast<std::int64_t>(published_bytes_);
  published_bytes_ = rounded;
}

void MemoryBudget::enforce_limit() {
  while (used() > limit_bytes_ && !users_.empty()) {
    MemoryUser& largest = *std::ranges::max_element(users_, {}, &MemoryUser::charged_bytes_);
    // Closing small users would not free the orphaned requests.
    if (charged_bytes_ <= limit_bytes_ && largest.charged_bytes_ <= kGuaranteedBytes) return;
    evict(largest, fmt::format("all connections together exceed the limit of {}", limit_bytes_));
  }
}

void MemoryBudget::wait(MemoryUser& user) {
  user.is_waiting_ = true;
  waiting_.push_back(&user);
  ++net::buffer_stats().pauses;
  if (log_limit_.admit()) {
    spdlog::warn("connections buffer {} MiB of at most {} MiB, so the largest ones are paused", used() >> 20,
                 limit_bytes_ >> 20);
  }
  schedule_check();
}

void MemoryBudget::admit(MemoryUser& user) {
  waiting_.erase(std::ranges::find(waiting_, &user));
  user.is_waiting_ = false;
  user.on_admitted();
}

// An admission can evict other waiting users, so each search starts again.
void MemoryBudget::admit_waiting() {
  const auto fits = [this](const MemoryUser* user) { return allows(user->wanted_bytes()); };
  for (;;) {
    const auto next = std::ranges::find_if(waiting_, fits);
    if (next == waiting_.end()) return;
    admit(**next);
  }
}

void MemoryBudget::admit_waiting_soon() {
  if (std::exchange(is_admission_posted_, true)) return;
  boost::asio::post(timer_.get_executor(), [this] {
    is_admission_posted_ = false;
    admit_waiting();
  });
}

// The memory can belong to requests whose responses are behind a waiting frame. Exceeding one share ends that deadlock.
void MemoryBudget::admit_one() {
  const auto response = std::ranges::find_if(waiting_, &MemoryUser::reads_responses);
  MemoryUser& user = response == waiting_.end() ? *waiting_.front() : **response;
  const std::size_t ceiling = user.reads_responses() ? limit_bytes_ : limit_bytes_ / 4 * 3;
  if (used() + user.wanted_bytes() <= ceiling) admit(user);
}

void MemoryBudget::schedule_check() {
  if (std::exchange(is_check_scheduled_, true)) return;
  timer_.expires_after(kCheckInterval);
  timer_.async_wait([this](const boost::system::error_code& error) {
    if (error) return;
    is_check_scheduled_ = false;
    check();
    if (!waiting_.empty()) schedule_check();
  });
}

void MemoryBudget::check() {
  bool has_transfers = false;
  for (MemoryUser& user : users_) {
    const bool is_transferring = user.charged_bytes_ >= kGuaranteedBytes && user.waits_for_peer();
    has_transfers = has_transfers || is_transferring;
    if (is_transferring && user.transferred_bytes_ < kGuaranteedBytes) {
      ++user.stalled_checks_;
    } else {
      user.stalled_checks_ = 0;
      user.transferred_bytes_ = 0;
    }
  }
  const auto stalled_bytes = [](const MemoryUser& user) {
    return user.stalled_checks_ >= kStalledChecks ? user.charged_bytes_ : 0;
  };
  for (admit_waiting(); !waiting_.empty(); admit_waiting()) {
    MemoryUser& largest = *std::ranges::max_element(users_, {}, stalled_bytes);
    if (stalled_bytes(largest) == 0) break;
    evict(largest, "it has stalled while connections wait for memory");
  }
  if (!has_transfers && !waiting_.empty()) admit_one();
}

void MemoryBudget::evict(MemoryUser& user, std::string_view reason) {
  ++net::buffer_stats().closed_connections;
  user.evict({Errc::resource_exhausted, fmt::format("it holds {} bytes, and {}", user.charged_bytes_, reason)});
}

}  // namespace gantry::remoting
