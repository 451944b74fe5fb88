#include "kafka/client/client_memory.h"

#include <numeric>
#include <utility>

#include "net/memory_limit.h"

namespace gantry::kafka {

// About a fifth above the results of bench/autoscaling/kafka_users, for the peak in an outage.
// librdkafka has two threads, and one more for each broker.
std::size_t client_bytes(std::size_t brokers, std::size_t partitions, bool uses_tls) {
  constexpr std::size_t kBaseBytes = 500 << 10, kBrokerBytes = 110 << 10, kTlsBytes = 140 << 10, kPartitionBytes = 150;
  return kBaseBytes + brokers * (kBrokerBytes + (uses_tls ? kTlsBytes : 0)) + partitions * kPartitionBytes;
}

std::size_t client_bytes(const ClusterMetadata& metadata, bool uses_tls) {
  constexpr std::size_t kPartitionsPerTopic = 3;  // that take as much memory as its entry
  std::size_t partitions = 0;
  for (const auto& topic : metadata.topics) partitions += topic.second.size() + kPartitionsPerTopic;
  return client_bytes(metadata.brokers.size(), partitions, uses_tls);
}

ClientMemory& ClientMemory::of_process() {
  static auto& memory = *new ClientMemory(net::memory_limit_bytes());  // Detached threads use it during the exit.
  return memory;
}

std::size_t& ClientMemory::held(Use use) {
  return held_bytes_.at(std::to_underlying(use == Use::successor ? Use::user : use));
}

bool ClientMemory::fits(Use use, std::size_t more_bytes) const {
  const std::size_t users = held_bytes_[std::to_underlying(Use::user)] + more_bytes;
  const std::size_t all = std::accumulate(held_bytes_.begin(), held_bytes_.end(), more_bytes);
  const std::size_t sixteenth = limit_bytes_ / 16;
  switch (use) {
    case Use::user: return users <= 12 * sixteenth;
    case Use::successor: return users <= 13 * sixteenth;
    case Use::spare: return all <= 12 * sixteenth;
    case Use::background: return all <= 13 * sixteenth;
    case Use::reading: return all <= 14 * sixteenth;
  }
  return false;
}

std::unique_ptr<ClientMemory::Reservation> ClientMemory::reserve(Use use, std::size_t bytes) {
  std::unique_ptr<Reservation> reservation(new Reservation(*this, use));
  if (!reservation->try_resize(bytes)) return nullptr;
  return reservation;
}

bool ClientMemory::is_crowded() const {
  const std::lock_guard lock(mutex_);
  return !fits(Use::spare, 0);
}

void ClientMemory::Reservation::resize(std::size_t bytes) {
  const std::lock_guard lock(memory_.mutex_);
  std::size_t& held = memory_.held(use_);
  held = held - std::exchange(bytes_, bytes) + bytes;
}

bool ClientMemory::Reservation::try_resize(std::size_t bytes) {
  const std::lock_guard lock(memory_.mutex_);
  std::size_t& held = memory_.held(use_);
  const bool is_alone = held == bytes_;
  if (bytes > bytes_ && !is_alone && !memory_.fits(use_, bytes - bytes_)) return false;
  held = held - std::exchange(bytes_, bytes) + bytes;
  return true;
}

}  // namespace gantry::kafka
