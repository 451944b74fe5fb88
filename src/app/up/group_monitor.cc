#include "up/group_monitor.h"

#include "rocketmq/admin.h"
#include "rocketmq/gather.h"
#include "up/cluster_kind.h"

namespace gantry::up {
namespace {

using boost::asio::awaitable;

// Adds a part to a sum that is unknown as soon as a part is.
void add_part(std::optional<std::int64_t>& sum, std::optional<std::int64_t> part) {
  sum = sum && part ? std::optional(*sum + *part) : std::nullopt;
}

// A run has one RocketMQ cluster, whatever its triggers name.
std::string topic_key(const triggers::TriggerInfo& info, const std::string& topic) {
  return fmt::format("{} {}", info.source == kRocketmq.source ? "" : triggers::normal_addresses(info.addresses), topic);
}

}  // namespace

void GroupMonitor::watch(std::shared_ptr<triggers::Trigger> trigger) {
  if (!trigger->info().consumer_group.empty()) triggers_.push_back(std::move(trigger));
}

const scaling::TriggerReading* GroupMonitor::value_of(const triggers::Trigger& trigger) const {
  const auto found = values_.find(&trigger);
  return found == values_.end() ? nullptr : &found->second;
}

bool GroupMonitor::is_rocketmq(std::size_t index) const { return info(index).source == kRocketmq.source; }

std::string GroupMonitor::group_key(std::size_t index) const {
  return topic_key(info(index), watched_[index].topic) + ' ' + watched_[index].group;
}

awaitable<Sample> GroupMonitor::read() {
  Sample sample;
  if (empty()) co_return sample;
  std::vector<awaitable<Result<triggers::TriggerRead>>> pending;
  pending.reserve(triggers_.size());
  for (const auto& trigger : triggers_) pending.push_back(trigger->read(kReadingMaxAge));
  auto reads = co_await rocketmq::gather(io_, std::move(pending));

  watched_.clear();
  readings_.clear();
  infos_.clear();
  std::set<std::string> seen;
  values_.clear();
  for (std::size_t i = 0; i < reads.size(); ++i) {
    if (reads[i]) values_[triggers_[i].get()] = reads[i]->value;
    keep(triggers_[i]->info(), std::move(reads[i]), seen);
  }

  sample.lag = sample.in_flight = sample.oldest_age_ms = sample.retry = 0;
  const lag::LagReading unknown;
  for (std::size_t i = 0; i < readings_.size(); ++i) {
    const lag::LagReading& reading = readings_[i] ? *readings_[i] : unknown;
    add_part(sample.lag, reading.lag);
    add_part(sample.in_flight, reading.in_flight);
    if (is_rocketmq(i)) add_part(sample.retry, reading.retry);
    sample.oldest_age_ms = sample.oldest_age_ms && reading.oldest_age_ms
                               ? std::max(sample.oldest_age_ms, reading.oldest_age_ms)
                               : std::nullopt;
  }
  sample.rebalance = track_progress();
  sample.consumed = count_consumed();
  sample.incoming = co_await read_topics();
  co_return sample;
}

void GroupMonitor::keep(const triggers::TriggerInfo& info, Result<triggers::TriggerRead> read,
                        std::set<std::string>& seen) {
  std::vector<Result<lag::LagReading>> readings;
  if (read) readings = std::move(read->readings);
  if (readings.empty()) {
    const Error error =
        read ? Error{Errc::unavailable, read->value.error.value_or("the group has no topics yet")} : read.error();
    readings.assign(std::max<std::size_t>(1, info.subscriptions.size()), std::unexpected(error));
  }
  for (std::size_t i = 0; i < readings.size(); ++i) {
    lag::LagQuery query{"*", info.consumer_group};
    if (i < info.subscriptions.size()) query = {info.subscriptions[i].topic, info.subscriptions[i].group};
    if (readings[i]) query.topic = readings[i]->topic;
    if (!seen.insert(topic_key(info, query.topic) + ' ' + query.group).second) continue;
    watched_.push_back(std::move(query));
    readings_.push_back(std::move(readings[i]));
    infos_.push_back(&info);
  }
}

// Returns whether a group's member count has changed, which makes it rebalance.
bool GroupMonitor::track_progress() {
  bool rebalance = false;
  for (std::size_t i = 0; i < readings_.size(); ++i) {
    if (!readings_[i]) continue;
    const lag::LagReading& reading = *readings_[i];
    Progress& progress = progress_[group_key(i)];
    std::int64_t offsets = 0;
    for (const lag::QueueReading& queue : reading.queues) offsets += queue.consumer_offset.value_or(0);
    if (std::exchange(progress.offsets, offsets) != offsets) progress.since = Clock::now();
    if (!reading.consumers || reading.pop || info(i).shared_queues) continue;
    rebalance |= progress.consumers && progress.consumers != reading.consumers && reading.consumers > 0;
    progress.consumers = reading.consumers;
  }
  return rebalance;
}

double GroupMonitor::standstill_s(std::size_t index) const {
  const auto found = progress_.find(group_key(index));
  return found == progress_.end() ? 0 : std::chrono::duration<double>(Clock::now() - found->second.since).count();
}

std::optional<std::int64_t> GroupMonitor::count_consumed() {
  std::optional<std::int64_t> total = 0;
  for (const bool of_rocketmq : {true, false}) {
    std::vector<lag::LagQuery> watched;
    std::vector<Result<lag::LagReading>> readings;
    for (std::size_t i = 0; i < readings_.size(); ++i) {
      if (is_rocketmq(i) != of_rocketmq) continue;
      watched.push_back({topic_key(info(i), watched_[i].topic), watched_[i].group});
      auto& reading = readings.emplace_back(readings_[i]);
      if (of_rocketmq || !reading) continue;
      // A partition keeps its offsets when its leader changes.
      for (lag::QueueReading& partition : reading->queues) partition.broker.clear();
    }
    add_part(total, (of_rocketmq ? rocketmq_consumption_ : other_consumption_).update(watched, readings));
  }
  return total;
}

awaitable<GroupMonitor::TopicOffsets> GroupMonitor::rocketmq_offsets(std::string topic) {
  TopicOffsets unknown;
  auto route = co_await cluster_->route(topic);
  unknown.missing = !route && route.error().code == Errc::not_found;
  if (!route) co_return unknown;
  rocketmq::AdminQueries admin(cluster_);
  TopicOffsets sums{0, 0, 0};
  for (const wire::BrokerData& broker : route->brokers) {
    const std::string* master = rocketmq::master_of(broker);
    if (master == nullptr) co_return unknown;
    auto stats = co_await admin.topic_stats(*master, topic);
    if (!stats) co_return unknown;
    for (const auto& [queue, offsets] : stats->offset_table) {
      add_part(sums.queues, 1);
      add_part(sums.messages, offsets.max_offset - offsets.min_offset);
      add_part(sums.end, offsets.max_offset);
    }
  }
  co_return sums;
}

GroupMonitor::TopicOffsets GroupMonitor::offsets_in(const Result<lag::LagReading>& reading) {
  TopicOffsets sums;
  if (!reading || reading->queues.empty()) return sums;
  sums.queues = static_cast<std::int64_t>(reading->queues.size());
  sums.end = 0;
  for (const lag::QueueReading& queue : reading->queues) add_part(sums.end, queue.broker_offset);
  return sums;
}

std::optional<double> GroupMonitor::Arrivals::record(std::int64_t end) {
  const auto now = Clock::now();
  const auto age_s = [&](std::size_t i) { return std::chrono::duration<double>(now - recent[i].first).count(); };
  if (!first) first = end;
  count = std::max(count, end - *first);
  recent.emplace_back(now, end);
  while (recent.size() > 2 && age_s(1) >= kRateWindowS) recent.pop_front();
  if (age_s(0) <= 0) return std::nullopt;
  return std::max(0.0, static_cast<double>(end - recent.front().second) / age_s(0));
}

// Returns how many messages the topics have received since the start.
awaitable<std::optional<std::int64_t>> GroupMonitor::read_topics() {
  std::optional<std::int64_t> incoming = 0;
  std::vector<TopicView> views;
  std::set<std::string> seen;
  for (std::size_t i = 0; i < watched_.size(); ++i) {
    const std::string key = topic_key(info(i), watched_[i].topic);
    if (!seen.insert(key).second) continue;
    TopicOffsets offsets = offsets_in(readings_[i]);
    if (is_rocketmq(i)) offsets = co_await rocketmq_offsets(watched_[i].topic);
    Arrivals& arrivals = arrivals_[key];
    if (!arrivals.first && (offsets.missing || (new_broker_ && is_rocketmq(i)))) arrivals.first = 0;
    TopicView view{watched_[i].topic, offsets.queues, offsets.messages, {}};
    if (offsets.end) view.rate = arrivals.record(*offsets.end);
    add_part(incoming, offsets.end ? std::optional(arrivals.count) : std::nullopt);
    views.push_back(std::move(view));
  }
  topics_ = std::move(views);
  co_return incoming;
}

}  // namespace gantry::up
