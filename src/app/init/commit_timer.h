// Measures a group's commit interval from successive readings of its committed offsets. Pure.
#pragma once

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace gantry::init {

class CommitTimer {
 public:
  // `partition` is any name that is unique in the group.
  void observe(const std::string& partition, std::int64_t offset, std::chrono::milliseconds at) {
    Partition& known = partitions_.try_emplace(partition, Partition{offset}).first->second;
    const auto read_before_at = std::exchange(known.read_at, at);
    if (known.offset == offset) return;
    if (known.changed_at) known.gaps.push_back(at - *known.changed_at);
    if (known.changed_at == read_before_at) ++known.gaps_of_one_reading;
    known.offset = offset;
    known.changed_at = at;
  }

  // Empty until a partition has had two commits. A commit shows only if a message was consumed since the one before,
  // so the partition with the most commits decides, by the median of its gaps.
  std::optional<std::chrono::seconds> interval() const {
    std::vector<std::chrono::milliseconds> gaps = busiest().gaps;
    if (gaps.empty()) return std::nullopt;
    std::ranges::sort(gaps);
    return std::chrono::round<std::chrono::seconds>(gaps[gaps.size() / 2]);
  }

  // Whether most readings showed a new commit, so that the real interval may be shorter.
  bool is_upper_bound() const {
    const Partition partition = busiest();
    return 2 * partition.gaps_of_one_reading > partition.gaps.size();
  }

 private:
  struct Partition {
    std::int64_t offset;
    std::optional<std::chrono::milliseconds> changed_at{};  // empty for the commit that was there at the start
    std::vector<std::chrono::milliseconds> gaps{};
    std::chrono::milliseconds read_at{};
    std::size_t gaps_of_one_reading = 0;
  };

  Partition busiest() const {
    const auto found =
        std::ranges::max_element(partitions_, {}, [](const auto& entry) { return entry.second.gaps.size(); });
    return found == partitions_.end() ? Partition{0} : found->second;
  }

  std::map<std::string, Partition> partitions_;
};

}  // namespace gantry::init
