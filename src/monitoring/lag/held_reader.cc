#include "lag/held_reader.h"

#include <algorithm>

#include "lag/member_request.h"
#include "queueing/member_id.h"
#include "rocketmq/gather.h"
#include "wire/bodies/consumer.h"
#include "wire/codes.h"

namespace gantry::lag {
namespace {

struct Statement {
  queueing::HeldMessages queues;
  std::string only_broker{};  // Empty if it covers all brokers.
};

std::optional<Statement> held_in(const wire::Command& response) {
  if (response.code != wire::response_code::kSuccess) return std::nullopt;
  auto info = wire::decode_body<wire::ConsumerRunningInfo>(response.body);
  if (!info) return std::nullopt;
  if (const auto text = info->properties.find(queueing::kHeldField); text != info->properties.end()) {
    auto queues = queueing::decode_held(text->second);
    if (!queues) return std::nullopt;
    return Statement{std::move(*queues), info->properties[queueing::kHeldBrokerField]};
  }
  if (info->mq_pop_table.empty()) return std::nullopt;
  Statement held;
  for (const auto& [queue, state] : info->mq_pop_table)
    held.queues[queue].unordered = std::max(state.wait_ack_count, 0);
  return held;
}

std::string responder_of(const std::string& member) {
  return queueing::is_proxy_member(member) ? std::string(queueing::proxy_of_member(member)) : member;
}

}  // namespace

std::int64_t Held::messages() const {
  std::int64_t sum = 0;
  for (const auto& [queue, in] : queues) sum += in.unordered + in.retried;
  return sum;
}

std::int64_t guess_missing(const Held& held) {
  return held.missing * std::max<std::int64_t>(1, held.messages() / std::max<std::int64_t>(1, held.counted));
}

std::int64_t add_held(const Held& held, std::int64_t guessed, bool is_complete, std::vector<QueueReading>& queues) {
  if (queues.empty()) return 0;
  std::map<std::int32_t, queueing::HeldInQueue> by_id;
  for (const QueueReading& queue : queues) by_id[queue.queue_id];
  by_id.begin()->second.unordered = guessed;
  for (const auto& [queue, in] : held.queues) {
    if (queue.broker_name != queues.front().broker) continue;
    // Java's consumers name queue -1, which stands for all of a broker's.
    (by_id.contains(queue.queue_id) ? by_id[queue.queue_id] : by_id.begin()->second).add(in);
  }
  std::int64_t retried = 0;
  for (QueueReading& queue : queues) {
    const queueing::HeldInQueue& in = by_id[queue.queue_id];
    retried += in.retried;
    if (!queue.lag) continue;
    const std::int64_t ready = *queue.lag - std::min(in.ordered, *queue.lag);
    *queue.lag += in.unordered;
    if (is_complete || held.counted + held.missing > 0) queue.ready = ready;
    if (is_complete) queue.in_flight = *queue.lag - ready;
    if (queue.oldest_age_ms) queue.oldest_age_ms = std::max(*queue.oldest_age_ms, in.oldest_ms);
  }
  return retried;
}

boost::asio::awaitable<Held> HeldReader::read(std::string topic, std::string group, Members members,
                                              rocketmq::Deadline deadline) {
  constexpr std::size_t kAtOnceMax = 4;
  constexpr std::int64_t kSampleMembers = 64;  // More are asked only while none holds a message.
  constexpr std::chrono::seconds kTimeMax{2};
  const auto now = std::chrono::steady_clock::now();
  std::erase_if(skipped_until_, [now](const auto& entry) { return entry.second <= now; });
  const auto last_start = std::min(deadline, now + kTimeMax);
  Held held;
  auto next = members.begin();
  while (next != members.end() && std::chrono::steady_clock::now() < last_start &&
         (held.counted < kSampleMembers || held.messages() == 0)) {
    std::vector<boost::asio::awaitable<bool>> requests;
    for (; next != members.end() && requests.size() < kAtOnceMax; ++next)
      requests.push_back(ask(topic, group, next->first, next->second, deadline, held));
    co_await rocketmq::gather(cluster_->io(), std::move(requests));
  }
  held.missing += std::distance(next, members.end());
  co_return held;
}

boost::asio::awaitable<bool> HeldReader::ask(std::string topic, std::string group, std::string member,
                                             std::vector<Broker> brokers, rocketmq::Deadline deadline, Held& held) {
  namespace rc = wire::response_code;
  constexpr std::chrono::milliseconds kTimeout{2'000}, kSkipFor{20'000};
  if (skipped_until_.contains(responder_of(member))) {
    ++held.missing;
    co_return false;
  }
  queueing::HeldMessages of_member;
  for (const Broker& broker : brokers) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    const std::chrono::milliseconds timeout = std::clamp(left, std::chrono::milliseconds(1), kTimeout);
    const auto response = co_await request_member_report(cluster_, broker.address, group, member, timeout);
    if (!response || response->code == rc::kConsumeMsgTimeout || response->code == rc::kSystemBusy) {
      skipped_until_[responder_of(member)] = std::chrono::steady_clock::now() + kSkipFor;
      ++held.missing;
      co_return false;
    }
    auto stated = held_in(*response);
    if (!stated || (!stated->only_broker.empty() && stated->only_broker != broker.name)) {
      if (!response->remark.ends_with("not online")) ++held.uncounted;
      co_return false;
    }
    of_member.merge(stated->queues);
    if (stated->only_broker.empty()) break;
  }
  ++held.counted;
  for (const auto& [queue, in] : of_member) {
    if (queue.topic == topic) held.queues[queue].add(in);
  }
  co_return true;
}

}  // namespace gantry::lag
