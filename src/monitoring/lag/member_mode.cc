#include "lag/member_mode.h"

#include <algorithm>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/use_awaitable.hpp>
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

void MemberModeReader::ask(const std::string& topic, rocketmq::ReportQuery query,
                           const std::shared_ptr<Finding>& finding) {
  constexpr std::size_t kAskedMax = 8;
  const std::vector<std::string> ids = rocketmq::member_ids(query.lists);
  std::set<std::string> members(ids.begin(), ids.end());
  if (members.erase(finding->witness) > 0) query.members.push_back(finding->witness);
  while (!members.empty() && query.members.size() < kAskedMax) {
    const auto next = members.upper_bound(finding->last_asked);
    finding->last_asked = members.extract(next == members.end() ? members.begin() : next).value();
    query.members.push_back(finding->last_asked);
  }
  auto on_report = [topic, finding, left = query.members.size(), best = Finding()](
                       const std::string& member, const rocketmq::MemberReport& report) mutable {
    using enum rocketmq::NoReport::Cause;
    MemberMode mode = report ? mode_in(*report->info, topic) : MemberMode::unknown;
    if (!report && report.error().cause == pulls) mode = MemberMode::classic;
    if (!report && report.error().cause == late && member == finding->witness) mode = finding->mode;
    if (mode > best.mode) best = {.mode = mode, .witness = member};
    // A higher mode needs one report, and a lower one needs all.
    if (--left > 0 && best.mode <= finding->mode) return;
    finding->mode = best.mode;
    finding->witness = best.witness;
    if (left == 0) std::exchange(finding->round, nullptr)->cancel();
  };
  cluster_->reports().want(std::move(query), std::move(on_report));
}

boost::asio::awaitable<MemberMode> MemberModeReader::read(std::string topic, std::string group,
                                                          rocketmq::MemberList list, ReportWait wait) {
  constexpr std::size_t kFindingsMax = 100'000;  // Then the cache is cleared.
  constexpr std::chrono::seconds kKeptFor{15}, kRetryAfter{2}, kWaitMax{2};
  const auto& members = list.consumers->connection_set;
  if (std::ranges::any_of(members, queueing::is_proxy_member, &wire::Connection::client_id))
    co_return MemberMode::shared_pop;
  if (findings_.size() >= kFindingsMax) findings_.clear();
  std::shared_ptr<Finding>& entry = findings_[std::pair(topic, group)];
  if (!entry) entry = std::make_shared<Finding>();
  const std::shared_ptr<Finding> finding = entry;
  const ReportTime now = ReportTime::clock::now();
  const bool has_lost_witness = !finding->witness.empty() && list.find(finding->witness) == nullptr;
  const bool is_due = !finding->asked_at || now - *finding->asked_at >= (has_lost_witness ? kRetryAfter : kKeptFor);
  if (is_due && !members.empty() && !finding->round) {
    const bool waits = wait.is_command || !finding->asked_at;
    const ReportTime until = waits ? std::min(wait.until, now + kWaitMax) : now;
    finding->round = std::make_shared<boost::asio::steady_timer>(cluster_->io(), until);
    finding->asked_at = now;
    rocketmq::ReportQuery query{.group = group, .kind = rocketmq::ReportKind::held};
    query.lists.push_back(std::move(list));
    ask(topic, std::move(query), finding);
  }
  if (const auto round = finding->round; round && round->expiry() > now)
    co_await round->async_wait(boost::asio::as_tuple(boost::asio::use_awaitable));
  co_return finding->mode;
}

}  // namespace gantry::lag
