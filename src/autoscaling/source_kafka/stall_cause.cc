#include "source_kafka/stall_cause.h"

#include <algorithm>
#include <set>

#include "base/list_text.h"
#include "base/words.h"

namespace gantry::source_kafka {
namespace {

constexpr std::chrono::milliseconds kSilenceMin{10'000};
constexpr std::chrono::seconds kLongRebalance{30};
constexpr std::size_t kDepartedNamesMax = 3;

// The member's partitions with lag, if it has committed in none of them for `silence`. Otherwise 0.
std::int64_t stranded_partitions(const TrackedLag& reading, const kafka::GroupMember& member,
                                 std::chrono::milliseconds silence) {
  const auto& partitions = reading.group.partitions;
  std::int64_t stranded = 0;
  for (const kafka::TopicPartition& partition : member.assignment) {
    const auto found = std::ranges::lower_bound(partitions, partition, {}, &kafka::PartitionLag::partition);
    if (found == partitions.end() || found->partition != partition || found->lag.value_or(0) == 0) continue;
    const CommitProgress& progress = reading.progress[found - partitions.begin()];
    if (progress.stalled_for < silence) return 0;
    ++stranded;
  }
  return stranded;
}

}  // namespace

std::string describe_departed_members(const TrackedLag& reading, std::chrono::milliseconds commit_interval) {
  if (!reading.group.description) return {};
  const std::vector<kafka::GroupMember>& members = reading.group.description->members;
  const auto threads = kafka::stream_threads_of(members);
  const bool are_static = std::ranges::any_of(members, &kafka::GroupMember::is_static);
  if (!are_static && !(threads && reading.workload)) return {};
  if (reading.workload && std::ssize(members) <= std::int64_t{reading.workload->desired} * threads.value_or(1))
    return {};

  const auto silence = std::max(commit_interval * 5 / 4, kSilenceMin);
  std::multiset<std::string> silent;
  std::int64_t partitions = 0;
  for (const kafka::GroupMember& member : members) {
    const std::int64_t stranded = stranded_partitions(reading, member, silence);
    if (stranded > 0) silent.insert(member.is_static ? member.instance_id : member.client_id);
    partitions += stranded;
  }
  if (silent.empty() || silent.size() == members.size()) return {};
  const std::string names = list_text(silent, kDepartedNamesMax);
  return fmt::format(
      "the group still lists {} without commits ({}); a member whose pod is gone keeps its partitions, here {}, until "
      "session.timeout.ms has passed: lower that, or {}",
      plural(std::ssize(silent), are_static ? "static member" : "member"), names, partitions,
      are_static ? "remove group.instance.id" : "close the application with the option to leave the group");
}

std::string describe_stall(const TrackedLag& reading, std::chrono::milliseconds commit_interval) {
  const auto rebalancing_for =
      reading.rebalances ? reading.rebalances->last_at - reading.rebalances->first_at : kafka::Clock::duration();
  if (rebalancing_for < kLongRebalance) return describe_departed_members(reading, commit_interval);
  return fmt::format(
      "the group has been rebalancing for {} s; a member that is busy between two polls delays a rebalance, or "
      "misses it and causes the next: lower max.poll.records, and check for members that restart",
      rebalancing_for / std::chrono::seconds(1));
}

}  // namespace gantry::source_kafka
