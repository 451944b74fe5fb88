#include "lag/member_mode.h"

#include <algorithm>
#include <vector>

#include "queueing/held_messages.h"
#include "queueing/member_id.h"
#include "rocketmq/member_reports.h"

namespace gantry::lag {

MemberMode mode_in(const wire::ConsumerRunningInfo& info, const std::string& topic) {
  // A proxy of an early release lets a converted consumer respond itself. No real queue reaches its offsets.
  constexpr std::int64_t kRealOffsetMax = std::int64_t{1} << 60;
  const auto order = info.properties.find("PROP_CONSUMEORDERLY");
  const bool is_orderly = order != info.properties.end() && order->second == "true";
  const MemberMode pop = is_orderly ? MemberMode::orderly_pop : MemberMode::shared_pop;
  if (info.properties.contains(queueing::kHeldField)) return pop;
  const auto is_of_topic = [&](const auto& entry) { return entry.first.topic == topic; };
  // Java's own POP consumers share their queues, whatever their listener is.
  if (std::ranges::any_of(info.mq_pop_table, is_of_topic)) return MemberMode::shared_pop;
  const auto pulled = std::ranges::find_if(info.mq_table, is_of_topic);
  if (pulled == info.mq_table.end()) return MemberMode::unknown;
  return pulled->second.commit_offset < kRealOffsetMax ? MemberMode::classic : pop;
}

boost::asio::awaitable<MemberMode> MemberModeReader::read(std::string topic, std::string group,
                                                          rocketmq::MemberList list, rocketmq::Deadline deadline) {
  constexpr std::size_t kAskedMax = 8;
  constexpr std::size_t kFindingsMax = 100'000;  // Then the cache is cleared.
  constexpr std::chrono::seconds kKeptFor{15}, kRetryAfter{2};
  constexpr std::chrono::milliseconds kTimeout{1'000};
  std::set<std::string> members;
  for (const wire::Connection& member : list.consumers->connection_set) members.insert(member.client_id);
  if (std::ranges::any_of(members, queueing::is_proxy_member)) co_return MemberMode::shared_pop;
  if (findings_.size() >= kFindingsMax) findings_.clear();
  const auto key = std::pair(topic, group);
  Finding finding = findings_[key];
  const auto now = std::chrono::steady_clock::now();
  const bool has_witness = members.contains(finding.witness);
  const bool is_due = now - finding.asked_at >= (has_witness || finding.witness.empty() ? kKeptFor : kRetryAfter);
  if (members.empty() || !is_due || deadline - now < 2 * kTimeout) co_return finding.mode;

  std::vector<std::string> asked;
  if (has_witness) asked.push_back(members.extract(finding.witness).value());
  while (!members.empty() && asked.size() < kAskedMax) {
    const auto next = members.upper_bound(finding.last_asked);
    finding.last_asked = members.extract(next == members.end() ? members.begin() : next).value();
    asked.push_back(finding.last_asked);
  }
  rocketmq::ReportQuery query{
      .group = group, .members = asked, .kind = rocketmq::ReportKind::held, .wait = kTimeout, .deadline = deadline};
  query.lists.push_back(std::move(list));
  const auto reports = co_await cluster_->reports().request(std::move(query));
  std::vector<MemberMode> modes(reports.size());
  std::ranges::transform(reports, modes.begin(), [&](const rocketmq::MemberReport& report) {
    if (report) return mode_in(*report->info, topic);
    return report.error().cause == rocketmq::NoReport::Cause::pulls ? MemberMode::classic : MemberMode::unknown;
  });
  const auto highest = std::ranges::max_element(modes);
  finding.mode = *highest;
  finding.witness = *highest == MemberMode::unknown ? "" : asked[static_cast<std::size_t>(highest - modes.begin())];
  finding.asked_at = now;
  findings_[key] = finding;
  co_return finding.mode;
}

}  // namespace gantry::lag
