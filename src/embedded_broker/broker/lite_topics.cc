#include "broker/lite_topics.h"

#include <algorithm>

#include "base/parse_number.h"
#include "broker/pops.h"
#include "broker/queue_scan.h"
#include "queueing/lite_topics.h"

namespace gantry::broker {
namespace {

// Negative if the lite topics of `parent` do not expire.
std::int64_t lite_lifetime_ms(const Topic* parent) {
  if (parent == nullptr) return 0;
  const auto text = queueing::attribute_of(parent->config.attributes, queueing::attribute::kLiteExpirationMinutes);
  const std::int32_t minutes = parse_number<std::int32_t>(text).value_or(0);
  return minutes > 0 ? std::int64_t{60'000} * minutes : -1;
}

}  // namespace

LiteTopics::LiteTopics(boost::asio::io_context& io, store::Store& store, Topics& topics, Offsets& offsets,
                       Arrivals& arrivals)
    : store_(store), topics_(topics), offsets_(offsets), arrivals_(arrivals), alarm_(io, [this] { offer_due(); }) {}

void LiteTopics::load() {
  store_.log().for_each_queue([this, now_ms = store_.now_ms()](store::Queue& queue) {
    if (queueing::is_lite_queue(queue.topic())) queues_[queue.topic()] = {&queue, now_ms};
  });
}

void LiteTopics::housekeep(std::int64_t now_ms) {
  constexpr std::int64_t kSilentMsMax = 180'000;
  constexpr std::size_t kRemovedMax = 2'000;  // The rest follows next time.
  subscribers_.remove_if([now_ms](const LiteSubscriber& it) { return now_ms - it.seen_ms > kSilentMsMax; });
  std::vector<std::string> expired;
  for (auto at = queues_.begin(); at != queues_.end() && expired.size() < kRemovedMax;) {
    const std::string_view parent = queueing::parent_of_lite_queue(at->first);
    const std::int64_t lifetime_ms = lite_lifetime_ms(topics_.find(parent));
    const auto siblings = queues_of(parent);
    for (const auto& [name, stream] : siblings) {
      const store::Queue& queue = *stream.queue;
      if (queue.next_offset() > queue.max_offset() || expired.size() >= kRemovedMax) continue;
      if (queue.min_offset() == queue.max_offset() || (lifetime_ms >= 0 && now_ms - stream.written_ms >= lifetime_ms))
        expired.emplace_back(name);
    }
    at = siblings.empty() ? std::next(at) : siblings.end();
  }
  remove(expired);
}

void LiteTopics::on_arrival(store::Queue& queue) {
  queues_[queue.topic()] = {&queue, store_.now_ms()};
  offer(queue.topic(), {});
}

void LiteTopics::remove_parent(std::string_view parent) {
  std::vector<std::string> names;
  for (const auto& [name, stream] : queues_of(parent)) names.emplace_back(name);
  remove(names);
}

void LiteTopics::remove_group(std::string_view group) {
  subscribers_.remove_if([group](const LiteSubscriber& it) { return it.group == group; });
  for (auto at = batches_.begin(); at != batches_.end();) {
    const Key key = (at++)->first;
    if (key.group == group) end_batch(key);
  }
}

void LiteTopics::remove(const std::vector<std::string>& names) {
  if (names.empty()) return;
  for (const std::string& name : names) {
    for (const std::string& group : offsets_.groups_of(name)) end_batch({name, group});
    offsets_.remove_topic(name);
    queues_.erase(name);
  }
  store_.log().drop(names);
}

std::ranges::subrange<LiteTopics::Queues::iterator> LiteTopics::queues_of(std::string_view parent) {
  std::string bound = queueing::lite_queue(parent, "");
  const auto first = queues_.lower_bound(bound);
  ++bound.back();
  return {first, queues_.lower_bound(bound)};
}

std::int64_t LiteTopics::position_of(std::string_view group, const store::Queue& queue) const {
  return std::clamp(offsets_.find(group, queue.topic(), 0).value_or(0), queue.min_offset(), queue.max_offset());
}

void LiteTopics::subscribe(LiteSubscriber& subscriber, const std::string& queue) {
  if (!subscribers_.subscribe(subscriber, queue)) return;
  const auto [first, end] = queues_.equal_range(queue);
  for (const auto& [name, stream] :
       queue.ends_with('$') ? queues_of(subscriber.parent) : std::ranges::subrange(first, end)) {
    if (position_of(subscriber.group, *stream.queue) < stream.queue->max_offset()) subscriber.ready.emplace(name);
  }
}

void LiteTopics::wake(const LiteSubscriber& subscriber) {
  if (!subscriber.ready.empty()) arrivals_.arrived(LiteSubscribers::key_of(subscriber.group, subscriber.client_id), 0);
}

// Every subscriber learns of the messages, and the first one that polls takes them.
void LiteTopics::offer(std::string_view queue, std::string_view group) {
  std::vector<LiteSubscriber*> subscribers = subscribers_.of_queue(queue, group);
  if (subscribers.empty()) return;
  std::ranges::rotate(subscribers, subscribers.begin() + static_cast<std::ptrdiff_t>(turn_++ % subscribers.size()));
  for (LiteSubscriber* subscriber : subscribers) subscriber->ready.emplace(queue);
  for (const LiteSubscriber* subscriber : subscribers) wake(*subscriber);
}

LiteTopics::Found LiteTopics::take(LiteSubscriber& subscriber, std::size_t messages_max, std::int64_t pop_time_ms,
                                   std::int64_t invisible_ms) {
  Found found;
  while (!subscriber.ready.empty() && found.deliveries.size() < messages_max) {
    auto next = subscriber.ready.upper_bound(subscriber.last_read);
    if (next == subscriber.ready.end()) next = subscriber.ready.begin();
    subscriber.last_read = std::move(subscriber.ready.extract(next).value());
    const Key key{subscriber.last_read, subscriber.group};
    if (take_from(key, messages_max, pop_time_ms, invisible_ms, found)) continue;
    subscriber.ready.insert(key.queue);
    break;
  }
  return found;
}

bool LiteTopics::take_from(const Key& key, std::size_t messages_max, std::int64_t pop_time_ms,
                           std::int64_t invisible_ms, Found& found) {
  const auto stream = queues_.find(key.queue);
  const auto former = batches_.find(key);
  if (stream == queues_.end() || (former != batches_.end() && former->second.pop.blocked("", pop_time_ms))) return true;
  const store::Queue& queue = *stream->second.queue;
  const std::int64_t start = position_of(key.group, queue);
  std::vector<std::int64_t> offsets;
  const ScanLimits limits{messages_max - found.deliveries.size(), Pops::kBytesMax, found.body.size()};
  Scanned scanned =
      scan_queue(store_.log(), queue, start, {}, limits, [&](std::int64_t offset, std::string_view record) {
        found.body.append(record);
        offsets.push_back(offset);
      });
  found.error = std::move(scanned.error);
  if (offsets.empty()) return !found.error && scanned.next >= queue.max_offset();
  Batch& batch = batches_[key];
  if (!std::exchange(batch.is_suspended, false)) ++batch.attempt;
  batch.pop.handed_out(std::to_string(batch.attempt), offsets, pop_time_ms, invisible_ms);
  for (const std::int64_t offset : offsets) found.deliveries.push_back(batch.pop.consumed_times(offset));
  offsets_.commit(key.group, key.queue, 0, start);
  schedule(key, batch);
  return true;
}

bool LiteTopics::ack(const Key& key, std::int64_t offset, std::int64_t pop_time_ms) {
  const auto found = batches_.find(key);
  if (found == batches_.end() || offset < offsets_.find(key.group, key.queue, 0).value_or(0)) return true;
  queueing::OrderedPop& pop = found->second.pop;
  const auto outcome = pop.ack(offset, pop_time_ms);
  if (outcome != queueing::OrderedPop::Ack::done) return outcome == queueing::OrderedPop::Ack::stale;
  offsets_.commit(key.group, key.queue, 0, pop.next_offset().value_or(offset));
  if (pop.next_visible_ms()) {
    schedule(key, found->second);
  } else {
    end_batch(key);
    offer(key.queue, key.group);
  }
  return true;
}

void LiteTopics::renew(const Key& key, std::int64_t offset, std::int64_t pop_time_ms, std::int64_t visible_at_ms,
                       bool suspends) {
  const auto found = batches_.find(key);
  if (found == batches_.end()) return;
  Batch& batch = found->second;
  if (batch.pop.renew(offset, pop_time_ms, visible_at_ms) != queueing::OrderedPop::Ack::done) return;
  batch.is_suspended |= suspends;
  schedule(key, batch);
}

void LiteTopics::seek(const Key& key, const wire::LiteOffsetOption& option) {
  const auto stream = queues_.find(key.queue);
  if (stream == queues_.end()) return;
  const store::Queue& queue = *stream->second.queue;
  const std::optional<std::int64_t> current = offsets_.find(key.group, key.queue, 0);
  std::optional<std::int64_t> target;
  if (option.type == "POLICY" && option.value == wire::LiteOffsetOption::kMin) target = 0;
  if (option.type == "POLICY" && option.value == wire::LiteOffsetOption::kMax) target = queue.max_offset();
  if (option.type == "OFFSET") target = option.value;
  // Apache's brokers count back from the group's offset, not from the end. They also ignore TIMESTAMP.
  if (option.type == "TAIL_N" && current) target = *current - std::clamp<std::int64_t>(option.value, 0, *current);
  if (!target || target == current) return;
  offsets_.commit(key.group, key.queue, 0, std::clamp(*target, queue.min_offset(), queue.max_offset()));
  end_batch(key);
  offer(key.queue, key.group);
}

void LiteTopics::schedule(const Key& key, Batch& batch) {
  due_.erase({batch.due_ms, key});
  batch.due_ms = batch.pop.next_visible_ms().value_or(0);
  due_.emplace(batch.due_ms, key);
  alarm_.ring_after(std::chrono::milliseconds(batch.due_ms - store_.now_ms()));
}

void LiteTopics::end_batch(const Key& key) {
  if (const auto batch = batches_.extract(key)) due_.erase({batch.mapped().due_ms, key});
}

void LiteTopics::offer_due() {
  const std::int64_t now_ms = store_.now_ms();
  while (!due_.empty() && due_.begin()->first <= now_ms) {
    const Key key = due_.extract(due_.begin()).value().second;
    offer(key.queue, key.group);
  }
  if (!due_.empty()) alarm_.ring_after(std::chrono::milliseconds(due_.begin()->first - now_ms));
}

wire::LiteGroupInfo LiteTopics::lag_of(const std::string& group, const std::string& parent, bool covers_all,
                                       std::size_t top) {
  wire::LiteGroupInfo info{.group = group, .parent_topic = parent};
  std::vector<std::pair<std::int64_t, const store::Queue*>> lagging;
  std::int64_t in_flight = 0;
  const std::int64_t now_ms = store_.now_ms();
  for (const auto& [name, stream] : queues_of(parent)) {
    if (!covers_all && !offsets_.find(group, name, 0) && subscribers_.of_queue(name, group).empty()) continue;
    const std::int64_t lag = stream.queue->max_offset() - position_of(group, *stream.queue);
    if (lag == 0) continue;
    info.lag += lag;
    lagging.emplace_back(lag, stream.queue);
    if (const auto batch = batches_.find({std::string(name), group}); batch != batches_.end())
      in_flight += std::min(lag, static_cast<std::int64_t>(batch->second.pop.in_flight(now_ms)));
  }
  info.in_flight = in_flight;
  std::ranges::stable_sort(lagging, std::greater(), [](const auto& entry) { return entry.first; });
  lagging.resize(std::min(lagging.size(), top));
  for (const auto& [lag, queue] : lagging) {
    const auto oldest = store_.log().entry_at(*queue, queue->max_offset() - lag);
    info.largest.push_back(
        {oldest ? oldest->store_time_ms : -1, lag, std::string(queueing::lite_topic_of_queue(queue->topic()))});
  }
  return info;
}

}  // namespace gantry::broker
