// A cache by topic that forgets the topics that clients no longer use.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <unordered_map>

namespace gantry::routing {

// Times are of any steady clock. A pointer or reference to a value is valid until the next insert() or erase().
template <class Value>
class TopicMap {
 public:
  // With more than kEntriesKept entries, a new one removes those that have not been used for kIdleMs.
  static constexpr std::size_t kEntriesKept = 1'000;
  static constexpr std::int64_t kIdleMs = 15 * 60'000LL;

  // At `entries_max`, a new entry evicts an arbitrary one.
  explicit TopicMap(std::size_t entries_max) : entries_max_(entries_max) {}

  // Null if there is none. Unlike use(), it does not keep the entry.
  const Value* find(const std::string& key) const {
    const auto found = entries_.find(key);
    return found == entries_.end() ? nullptr : &found->second.value;
  }

  Value* use(const std::string& key, std::int64_t now_ms) {
    const auto found = entries_.find(key);
    if (found == entries_.end()) return nullptr;
    found->second.used_ms = now_ms;
    return &found->second.value;
  }

  // Returns the existing value, or a new default one.
  Value& insert(const std::string& key, std::int64_t now_ms) {
    if (Value* existing = use(key, now_ms)) return *existing;
    make_room(now_ms);
    return entries_.emplace(key, Entry{.value = {}, .used_ms = now_ms}).first->second.value;
  }

  void erase(const std::string& key) { entries_.erase(key); }
  void clear() { entries_.clear(); }
  std::size_t size() const { return entries_.size(); }

 private:
  static constexpr std::int64_t kSweepIntervalMs = 60'000;
  struct Entry {
    Value value;
    std::int64_t used_ms;
  };

  void make_room(std::int64_t now_ms) {
    if (entries_.size() >= kEntriesKept && now_ms >= next_sweep_ms_) {
      std::erase_if(entries_, [&](const auto& entry) { return now_ms - entry.second.used_ms >= kIdleMs; });
      next_sweep_ms_ = now_ms + kSweepIntervalMs;
    }
    if (entries_.size() < entries_max_) return;
    // begin() would often be the newest entry, so two new topics could keep evicting each other.
    while (entries_.bucket_size(next_bucket_ %= entries_.bucket_count()) == 0) ++next_bucket_;
    entries_.erase(entries_.find(entries_.begin(next_bucket_++)->first));
  }

  std::size_t entries_max_;
  std::unordered_map<std::string, Entry> entries_;
  std::int64_t next_sweep_ms_ = 0;
  std::size_t next_bucket_ = 0;
};

}  // namespace gantry::routing
