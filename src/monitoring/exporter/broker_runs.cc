#include "exporter/broker_runs.h"

#include <algorithm>
#include <boost/asio/this_coro.hpp>
#include <utility>

namespace gantry::exporter {

boost::asio::awaitable<void> BrokerRuns::run(std::shared_ptr<Run> run, ReadBroker read_broker) {
  co_await read_broker(run->facts);
  run->ended_at = Clock::now();
  run->facts.brokers.front().ended_at = run->ended_at;
  has_ended_.notify();
}

void BrokerRuns::collect(Broker& broker, ClusterFacts& facts) const {
  if (!broker.run || !broker.run->ended_at) return;
  broker.last = std::exchange(broker.run, nullptr);
  broker.is_slow = *broker.last->ended_at - broker.last->started_at > stale_after_ / 2;
  facts.requests += broker.last->facts.requests;
  for (const auto& [request, count] : broker.last->facts.errors) facts.errors[request] += count;
  for (const auto& [limit, count] : broker.last->facts.dropped) facts.dropped[limit] += count;
}

void BrokerRuns::fill_in(Broker& broker, BrokerFacts& listed) const {
  broker.is_slow = broker.is_slow || broker.run;
  if (!broker.is_slow) {
    listed = std::move(std::exchange(broker.last, nullptr)->facts.brokers.front());
  } else if (broker.run && broker.run->facts.brokers.front().failed) {
    listed.failed = broker.run->facts.brokers.front().failed;
  } else if (broker.last && Clock::now() - *broker.last->ended_at <= stale_after_) {
    listed = broker.last->facts.brokers.front();
    listed.is_being_read = broker.run && !listed.failed;
  } else {
    listed.failed = Error{Errc::timeout, "it responds slowly, and is still being read"};
    listed.is_being_read = true;
  }
}

boost::asio::awaitable<void> BrokerRuns::read(ClusterFacts& facts, ReadBroker read_broker) {
  const auto slow_at = Clock::now() + (stale_after_ / 2);
  auto before = std::exchange(brokers_, {});
  for (const BrokerFacts& listed : facts.brokers) {
    if (listed.failed) continue;
    const std::pair key(listed.name, listed.address);
    Broker& broker = brokers_[key] = std::move(before[key]);
    collect(broker, facts);
    if (broker.run) continue;
    broker.run = std::make_shared<Run>();
    broker.run->facts.brokers.push_back(listed);
    spawn_([this, started = broker.run, read_broker] { return run(started, read_broker); });
  }

  const auto is_running = [](const auto& entry) { return !entry.second.run->ended_at; };
  const auto is_awaited = [&](const auto& entry) { return is_running(entry) && !entry.second.is_slow; };
  const auto is_read = [&](const auto& entry) {
    return !is_running(entry) && !entry.second.run->facts.brokers.front().failed;
  };
  while (std::ranges::any_of(brokers_, is_running)) {
    const auto caller = co_await boost::asio::this_coro::cancellation_state;
    if (caller.cancelled() != boost::asio::cancellation_type::none) break;
    auto left = rocketmq::kUntilWoken;
    if (std::ranges::any_of(brokers_, is_read)) {
      left = std::chrono::ceil<std::chrono::milliseconds>(slow_at - Clock::now());
      if (left.count() <= 0 || std::ranges::none_of(brokers_, is_awaited)) break;
    }
    co_await has_ended_.wait(left);
  }

  for (BrokerFacts& listed : facts.brokers) {
    if (listed.failed) continue;
    Broker& broker = brokers_.at({listed.name, listed.address});
    collect(broker, facts);
    fill_in(broker, listed);
    if (listed.failed && listed.is_being_read) ++facts.errors["slow_broker"];
  }
}

}  // namespace gantry::exporter
