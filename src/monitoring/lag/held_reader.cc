#include "lag/held_reader.h"

#include <algorithm>

#include "rocketmq/member_reports.h"
#include "wire/bodies/consumer.h"

namespace gantry::lag {
namespace {

struct Statement {
  queueing::HeldMessages queues;
  std::string only_broker{};  // Empty if it covers all brokers.
};

std::optional<Statement> held_in(const wire::ConsumerRunningInfo& info) {
  if (const auto text = info.properties.find(queueing::kHeldField); text != info.properties.end()) {
    auto queues = queueing::decode_held(text->second);
    if (!queues) return std::nullopt;
    const auto broker = info.properties.find(queueing::kHeldBrokerField);
    return Statement{std::move(*queues), broker == info.properties.end() ? "" : broker->second};
  }
  if (info.mq_pop_table.empty()) return std::nullopt;
  Statement held;
  for (const auto& [queue, state] : info.mq_pop_table) held.queues[queue].unordered = std::max(state.wait_ack_count, 0);
  return held;
}

void count_without_report(rocketmq::NoReport::Cause cause, Held& held) {
  using enum rocketmq::NoReport::Cause;
  switch (cause) {
    case disconnected: break;
    case unsafe:
    case suspended:
    case late:
    case unresponsive: ++held.missing; break;
    case switched_off:
    case pulls:
    case denied:
    case failed: ++held.uncounted; break;
  }
}

// `report` came through the first broker that lists the member. If it covers only that one, the others are asked too.
boost::asio::awaitable<void> count_member(rocketmq::Cluster& cluster, const rocketmq::ReportQuery& query,
                                          const std::string& member, rocketmq::MemberReport report, Held& held) {
  queueing::HeldMessages of_member;
  bool is_first = true;
  for (const rocketmq::MemberList& list : query.lists) {
    if (list.find(member) == nullptr) continue;
    if (!std::exchange(is_first, false)) {
      rocketmq::ReportQuery next = query;
      next.lists.assign(1, list);
      next.members.assign(1, member);
      const auto reports = co_await cluster.reports().request(std::move(next));
      report = reports.front();
    }
    if (!report) co_return count_without_report(report.error().cause, held);
    auto stated = held_in(*report->info);
    if (!stated || (!stated->only_broker.empty() && stated->only_broker != list.broker)) {
      ++held.uncounted;
      co_return;
    }
    of_member.merge(stated->queues);
    if (stated->only_broker.empty()) break;
  }
  ++held.counted;
  for (const auto& [queue, in] : of_member) held.queues[queue].add(in);
}

}  // namespace

boost::asio::awaitable<Held> read_held(std::shared_ptr<rocketmq::Cluster> cluster, std::string topic, std::string group,
                                       std::vector<rocketmq::MemberList> lists, rocketmq::Deadline deadline) {
  constexpr std::ptrdiff_t kSampleMembers = 64;  // More are asked only while none holds a message.
  constexpr std::chrono::seconds kTimeMax{2};
  const auto last_start = std::min(deadline, std::chrono::steady_clock::now() + kTimeMax);
  const std::vector<std::string> members = rocketmq::member_ids(lists);
  // A report from before the offsets were read would miss the messages that were delivered in between.
  rocketmq::ReportQuery query{.group = std::move(group),
                              .lists = std::move(lists),
                              .kind = rocketmq::ReportKind::held,
                              .deadline = deadline,
                              .needs_fresh = true};
  Held held;
  auto next = members.begin();
  while (next != members.end() && std::chrono::steady_clock::now() < last_start && held.messages() == 0) {
    query.members.assign(next, next + std::min(kSampleMembers, members.end() - next));
    const auto reports = co_await cluster->reports().request(query);
    for (const rocketmq::MemberReport& report : reports) {
      co_await count_member(*cluster, query, *next, report, held);
      ++next;
    }
    std::erase_if(held.queues, [&](const auto& entry) { return entry.first.topic != topic; });
  }
  held.missing += members.end() - next;
  co_return held;
}

}  // namespace gantry::lag
