#include "source_kafka/commit_speed.h"

#include <algorithm>
#include <cmath>

#include "kafka/groups/background_topics.h"

namespace gantry::source_kafka {
namespace {

constexpr std::size_t kTimedPartitionsMax = 125;  // They fit one request.
constexpr double kTimedCommitsMin = 40;
constexpr double kReadingsPerCommitMin = 1.5;
constexpr double kSingleRecordsMean = 1.25;  // Two commits of one record each can fall between two readings.
constexpr double kProportionalPower = 0.7;

}  // namespace

bool can_time_commits(const kafka::GroupLag& group) {
  return group.description && !group.is_streams && group.partitions.size() <= kTimedPartitionsMax &&
         group.record_shares.empty() && !kafka::listeners_by_assignment(*group.description).empty() &&
         kafka::find_background_topics(group).empty();
}

CommitSpeedMeter::CommitSpeedMeter(const kafka::GroupDescription& group, const kafka::Listener& listener) {
  for (const kafka::GroupMember& member : group.members) {
    if (!member.assignment.empty() && listener.topics.contains(member.assignment.front().topic))
      members_.push_back({member.assignment});
  }
}

void CommitSpeedMeter::follow(Member& member, const kafka::GroupLag& group, kafka::Clock::time_point now) {
  std::int64_t committed = 0, log_end = 0;
  for (const kafka::TopicPartition& partition : member.partitions) {
    const auto found = std::ranges::lower_bound(group.partitions, partition, {}, &kafka::PartitionLag::partition);
    if (found == group.partitions.end() || found->partition != partition || !found->lag) {
      member.committed.reset();
      member.busy_since.reset();
      return;
    }
    committed += found->position().offset;
    log_end += *found->log_end;
  }
  if (member.committed && committed != member.committed) {
    if (member.busy_since && committed > member.committed) {
      const std::chrono::duration<double> elapsed = now - *member.busy_since;
      work_.push_back({1, static_cast<double>(committed - *member.committed), elapsed.count()});
    }
    member.busy_since = committed < member.log_end ? std::optional(now) : std::nullopt;
    has_caught_up_ = has_caught_up_ || committed == log_end;
  }
  member.committed = committed;
  member.log_end = log_end;
}

void CommitSpeedMeter::add(const kafka::GroupLag& group, kafka::Clock::time_point now) {
  read_at_.push_back(now);
  for (Member& member : members_) follow(member, group, now);
}

std::optional<double> CommitSpeedMeter::speed() const {
  Work all;
  for (const Work& one : work_) all.add(one);
  if (all.commits < kTimedCommitsMin || !has_caught_up_) return std::nullopt;
  const std::chrono::duration<double> resolution = (read_at_.back() - read_at_.front()) / std::ssize(read_at_);
  if (all.seconds / all.commits < kReadingsPerCommitMin * resolution.count()) return std::nullopt;
  const double mean_records = all.records / all.commits, rate = all.records / all.seconds;
  if (mean_records < kSingleRecordsMean) return rate;

  Work small, large;
  for (const Work& one : work_) (one.records <= mean_records ? small : large).add(one);
  if (large.commits == 0) return std::nullopt;
  const auto growth_of = [&](double Work::* part) {
    return std::log((large.*part / large.commits) / (small.*part / small.commits));
  };
  const bool is_proportional = growth_of(&Work::seconds) >= kProportionalPower * growth_of(&Work::records);
  return is_proportional ? std::optional(rate) : std::nullopt;
}

}  // namespace gantry::source_kafka
