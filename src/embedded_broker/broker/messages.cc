#include "broker/messages.h"

#include <spdlog/spdlog.h>

#include <algorithm>

#include "base/parse_number.h"
#include "broker/light_queues.h"
#include "queueing/lite_topics.h"
#include "queueing/topic_names.h"
#include "wire/message_id.h"
#include "wire/properties.h"

namespace gantry::broker {

namespace {

constexpr std::size_t kDeliverMax = 256;  // timers delivered in one turn, so that requests get theirs
constexpr std::int64_t kDelayMsMax = INT32_MAX * std::int64_t{1000};  // of one delay; more would overflow
constexpr std::size_t kKeysMax = 32;                                  // of one message, that it can be found by

// Marks a timer message that has been delivered, so that a copy of it does not wait again.
constexpr std::string_view kTimerOutProperty = "TIMER_OUT_MS";

// What the broker needs of a message's properties, found in one pass.
struct Known {
  std::string_view tags, keys, unique_key, delay_level, deliver_ms, delay_sec, delay_ms, transaction, lite_topic;
  bool has_light_queues = false, has_waited = false;
};

Known known_properties(std::string_view encoded) {
  namespace property = wire::property;
  Known known;
  wire::for_each_property(encoded, [&](std::string_view name, std::string_view value) {
    if (name == property::kTags) {
      known.tags = value;
    } else if (name == property::kKeys) {
      known.keys = value;
    } else if (name == property::kUniqueKey) {
      known.unique_key = value;
    } else if (name == property::kDelayTimeLevel) {
      known.delay_level = value;
    } else if (name == property::kTimerDeliverMs) {
      known.deliver_ms = value;
    } else if (name == property::kTimerDelaySec) {
      known.delay_sec = value;
    } else if (name == property::kTimerDelayMs) {
      known.delay_ms = value;
    } else if (name == property::kTransactionPrepared) {
      known.transaction = value;
    } else if (name == kLightQueuesProperty) {
      known.has_light_queues = true;
    } else if (name == property::kLiteTopic) {
      known.lite_topic = value;
    } else if (name == kTimerOutProperty) {
      known.has_waited = true;
    }
    return true;
  });
  return known;
}

constexpr std::size_t kFanOutBytesMax = 32 * 1024 * 1024;  // of a message and its copies in light queues
constexpr std::size_t kCopyOverheadBytes = 1024;  // An upper bound for a copy's topic, added properties and log entry.

std::size_t fan_out_bytes(const wire::MessageView& message) {
  const std::size_t list_bytes = message.property(kLightQueuesProperty).value_or("").size();
  const std::size_t copy_bytes = message.body.size() + message.properties.size() - list_bytes + kCopyOverheadBytes;
  return list_bytes + copy_bytes * (light_queues_of(message.properties).size() + (message.property(wire::property::kLiteTopic) ? 2 : 1));
}

}  // namespace

Messages::Messages(boost::asio::io_context& io, store::Store& store, Topics& topics, const Config& config,
                   queueing::DelayLevels delay_levels, wire::Host store_host)
    : store_(store),
      topics_(topics),
      config_(config),
      delay_levels_(std::move(delay_levels)),
      store_host_(store_host),
      alarm_(io, [this] { deliver_due(); }) {}

std::string Messages::message_id(std::uint64_t physical_offset) const {
  return wire::encode_offset_message_id({store_host_, static_cast<std::int64_t>(physical_offset)});
}

Result<Messages::Stored> Messages::put(Topic& topic, std::int32_t queue_id, wire::MessageView message) {
  const Known known = known_properties(message.properties);
  if (known.has_light_queues || !known.lite_topic.empty()) {
    if (auto admitted = admit_light_queues(topic, message); !admitted) return std::unexpected(admitted.error());
  }
  const bool is_committed = (message.sys_flag & wire::sys_flag::kTransactionMask) == wire::sys_flag::kTransactionCommit;
  if (known.transaction == "true" && !is_committed && message.reconsume_times == 0) return put_now(topic, queue_id, message);
  if (!known.delay_level.empty()) {
    const auto level = parse_number<std::int32_t>(known.delay_level);
    if (!level) {
      return fail(Errc::invalid_argument, "delayed message: its level \"{}\" is not a number",
                  known.delay_level.substr(0, 32));
    }
    if (*level > 0) return put_at_level(topic, queue_id, message, std::min(*level, 64));
  }
  if (known.has_waited) return put_now(topic, queue_id, message);
  std::optional<std::int64_t> due_ms;
  if (!known.delay_sec.empty()) {
    if (auto seconds = parse_number<std::int64_t>(known.delay_sec))
      due_ms = store_.now_ms() + std::clamp<std::int64_t>(*seconds, 0, kDelayMsMax / 1000) * 1000;
  } else if (!known.delay_ms.empty()) {
    if (auto delay = parse_number<std::int64_t>(known.delay_ms))
      due_ms = store_.now_ms() + std::clamp<std::int64_t>(*delay, 0, kDelayMsMax);
  } else if (!known.deliver_ms.empty()) {
    due_ms = parse_number<std::int64_t>(known.deliver_ms);
    if (due_ms) due_ms = std::max<std::int64_t>(*due_ms, 0);
  } else {
    return put_now(topic, queue_id, message);
  }
  if (!due_ms) return fail(Errc::invalid_argument, "timer message: its delivery time is not a number");
  if (*due_ms - store_.now_ms() > config_.timer_delay_ms_max) {
    return fail(Errc::invalid_argument, "timer message: its delivery is more than {} s away, the maximum",
                config_.timer_delay_ms_max / 1000);
  }
  if (*due_ms <= store_.now_ms()) return put_now(topic, queue_id, message);
  auto stored = put_later(topic, queue_id, message, *due_ms, kTimerTopic, 0);
  if (stored) stored->timer_due_ms = *due_ms;
  return stored;
}

// A level replaces any timer.
Result<Messages::Stored> Messages::put_at_level(Topic& topic, std::int32_t queue_id, wire::MessageView message, int level) {
  std::string properties(message.properties);
  for (const auto name : {wire::property::kTimerDeliverMs, wire::property::kTimerDelaySec, wire::property::kTimerDelayMs})
    wire::erase_property(properties, name);
  message.properties = properties;
  return put_later(topic, queue_id, message, store_.now_ms() + delay_levels_.delay_ms(level), kScheduleTopic,
                   std::min(level, delay_levels_.max_level()) - 1);
}

Result<Messages::Stored> Messages::put_now(Topic& topic, std::int32_t queue_id, wire::MessageView message) {
  if (auto admitted = store_.admit_append(); !admitted) return std::unexpected(admitted.error());
  const Known known = known_properties(message.properties);
  const bool fans_out = (known.has_light_queues || !known.lite_topic.empty()) && feeds_light_queues(topic.config.topic_name);
  if (fans_out) {
    if (auto admitted = store_.admit_bytes(fan_out_bytes(message)); !admitted) return std::unexpected(admitted.error());
  }
  message.topic = topic.config.topic_name;
  message.queue_id = queue_id;
  message.store_host = store_host_;
  message.store_timestamp_ms = store_.now_ms();
  std::uint64_t hashes[kKeysMax];
  std::size_t hash_count = 0;
  if (!known.unique_key.empty()) hashes[hash_count++] = store::MessageLog::hash_key(message.topic, known.unique_key);
  for (std::string_view rest = known.keys; !rest.empty() && hash_count < kKeysMax;) {
    const std::size_t end = rest.find(wire::kKeySeparator);
    const std::string_view key = rest.substr(0, end);
    if (!key.empty()) hashes[hash_count++] = store::MessageLog::hash_key(message.topic, key);
    rest.remove_prefix(end == std::string_view::npos ? rest.size() : end + 1);
  }
  store::Queue& queue = topics_.queue(topic, queue_id);
  store::MessageLog& log = store_.log();
  auto place = log.reserve(queue, wire::record_bytes(message),
                           {wire::tags_code(known.tags), message.store_timestamp_ms, {hashes, hash_count}});
  if (!place) return std::unexpected(place.error());
  message.queue_offset = place->queue_offset;
  message.physical_offset = static_cast<std::int64_t>(place->physical_offset);
  if (auto encoded = wire::encode_record(message, place->bytes); !encoded) return std::unexpected(encoded.error());

  log.append(queue, *place);
  topic.received.add(1, place->bytes.size());
  last_record_ = {place->bytes.data(), place->bytes.size()};
  if (fans_out) {
    if (auto copied = copy_to_light_queues(message); !copied) return std::unexpected(copied.error());
  }
  return Stored{place->physical_offset, place->queue_offset, message.store_timestamp_ms};
}

Result<void> Messages::admit_light_queues(const Topic& topic, const wire::MessageView& message) {
  const auto names = light_queues_of(message.properties);
  const std::string_view lite_topic = message.property(wire::property::kLiteTopic).value_or("");
  if ((names.empty() && lite_topic.empty()) || !feeds_light_queues(topic.config.topic_name)) return {};
  if (!lite_topic.empty() && !queueing::is_valid_lite_topic(lite_topic)) {
    return fail(Errc::invalid_argument, "lite topic \"{}\": expected at most {} letters, digits, - or _",
                lite_topic.substr(0, 80), queueing::kLiteTopicBytesMax);
  }
  if (fan_out_bytes(message) > kFanOutBytesMax) {
    return fail(Errc::invalid_argument, "copies for {} light queues exceed {} MiB: name fewer queues per message",
                names.size(), kFanOutBytesMax >> 20);
  }
  if (message.properties.size() + kCopyOverheadBytes > wire::kPropertiesBytesMax) {
    return fail(Errc::invalid_argument, "a message for light queues can have at most {} bytes of properties",
                wire::kPropertiesBytesMax - kCopyOverheadBytes);
  }
  return topics_.create_light_queues(names);
}

Result<void> Messages::copy_to_light_queues(wire::MessageView message) {
  for (const std::string_view name : light_queues_of(message.properties)) {
    if (!queueing::is_valid_topic(name)) continue;  // Possible in a timer that an older version stored.
    Topic light = topics_.open_light_queue(name);
    if (auto copied = copy_to_light_queue(light, message); !copied) return copied;
  }
  const std::string_view lite_topic = message.property(wire::property::kLiteTopic).value_or("");
  if (!queueing::is_valid_lite_topic(lite_topic)) return {};
  Topic lite = Topics::open_lite_queue(message.topic, lite_topic);
  return copy_to_light_queue(lite, message);
}

// Each copy names only its own queue and offset. Clients look up the offset by the position of the name in the list.
Result<void> Messages::copy_to_light_queue(Topic& light, wire::MessageView message) {
  std::string properties(message.properties);
  const std::string offset = std::to_string(topics_.queue(light, 0).next_offset());
  auto set = wire::set_property(properties, kLightQueuesProperty, light.config.topic_name);
  if (set) set = wire::set_property(properties, kLightQueueOffsetsProperty, offset);
  if (!set) return set;
  message.properties = properties;
  if (auto stored = put_now(light, 0, message); !stored) return std::unexpected(stored.error());
  return {};
}

Result<void> Messages::recall(const RecallHandle& handle) {
  if (handle.due_ms <= store_.now_ms()) return fail(Errc::invalid_argument, "the delivery time has passed");
  const auto record = store_.timer_record(handle.due_ms, handle.physical_offset);
  if (!record && record.error().code == Errc::not_found) return {};
  if (!record) return std::unexpected(record.error());
  const auto message = wire::decode_record(*record);
  if (!message) return std::unexpected(message.error());
  const std::string offset_id = wire::encode_offset_message_id({message->store_host, message->physical_offset});
  if (message->property(wire::property::kRealTopic) != handle.topic ||
      message->property(wire::property::kUniqueKey).value_or(offset_id) != handle.message_id)
    return fail(Errc::invalid_argument, "the handle does not match the stored message");
  store_.erase_timer(handle.due_ms, handle.physical_offset);
  if (!recalling_.insert(handle.physical_offset).second) return {};
  store_.when_durable([this, handle, alive = alive_](const Result<void>& result) {
    if (!*alive) return;
    recalling_.erase(handle.physical_offset);
    if (result) no_longer_waiting(handle.topic);
  });
  return {};
}

// The message waits under the topic that Java brokers use for it, so that it can be seen there, and as a timer that
// owns its record, so that retention of the log does not matter.
Result<Messages::Stored> Messages::put_later(Topic& topic, std::int32_t queue_id, const wire::MessageView& message,
                                             std::int64_t due_ms, std::string_view waiting_topic,
                                             std::int32_t waiting_queue) {
  Topic* waiting = topics_.find(waiting_topic);
  if (waiting == nullptr || waiting_queue >= waiting->queue_count()) {
    return fail(Errc::internal, "topic {} cannot hold delayed messages", waiting_topic);
  }
  std::string properties(message.properties);
  auto set = wire::set_property(properties, wire::property::kRealTopic, topic.config.topic_name);
  if (set) set = wire::set_property(properties, wire::property::kRealQueueId, std::to_string(queue_id));
  if (!set) return std::unexpected(set.error());
  wire::MessageView waits = message;
  waits.properties = properties;
  auto stored = put_now(*waiting, waiting_queue, waits);
  if (!stored) return stored;
  if (auto added = store_.add_timer(due_ms, stored->physical_offset, last_record_); !added)
    return std::unexpected(added.error());
  wait_durable(due_ms, topic.config.topic_name);
  return stored;
}

// Before its row is durable a timer cannot be found, whatever the clock did meanwhile: it may be due when it is.
void Messages::wait_durable(std::int64_t due_ms, std::string topic) {
  store_.when_durable([this, due_ms, topic = std::move(topic), alive = alive_](const Result<void>& result) {
    if (!result || !*alive) return;
    ++waiting_[topic];
    delivered_until_ms_ = std::min(delivered_until_ms_, due_ms);
    arm(due_ms);
  });
}

Result<void> Messages::load() {
  return store_.for_each_timer([this](std::string_view record) {
    const auto message = wire::decode_record(record);
    const auto topic = message ? message->property(wire::property::kRealTopic) : std::nullopt;
    if (topic) ++waiting_[std::string(*topic)];
  });
}

void Messages::no_longer_waiting(const std::string& topic) {
  const auto found = waiting_.find(topic);
  if (found != waiting_.end() && --found->second <= 0) waiting_.erase(found);
}

void Messages::start() { arm_next(0); }

void Messages::arm_next(std::int64_t from_ms) {
  const auto next = store_.next_due_ms(from_ms);
  if (!next) {
    spdlog::error("broker: delayed messages cannot be read: {}", next.error().message);
    return arm(store_.now_ms() + 1000);
  }
  if (*next) arm(**next);
}

void Messages::arm(std::int64_t due_ms) {
  alarm_.ring_after(std::chrono::milliseconds(std::max<std::int64_t>(due_ms - store_.now_ms(), 1)));
}

void Messages::deliver_due() {
  if (delivering_) return;  // looks again when that is durable
  const std::int64_t now_ms = store_.now_ms();
  auto due = store_.due_timers(delivered_until_ms_, now_ms, kDeliverMax);
  if (!due) {
    spdlog::error("broker: delayed messages cannot be read: {}", due.error().message);
    arm(now_ms + 1000);
    return;
  }
  if (due->empty()) {
    delivered_until_ms_ = now_ms;
    arm_next(delivered_until_ms_);
    return;
  }
  std::vector<std::string> delivered;
  const bool all = std::ranges::all_of(*due, [&](const auto& timer) { return deliver(timer, delivered); });
  delivering_ = true;
  store_.when_durable([this, all, delivered = std::move(delivered), alive = alive_](const Result<void>& result) {
    if (!*alive) return;
    delivering_ = false;
    if (result) {
      for (const std::string& topic : delivered) no_longer_waiting(topic);
    } else {
      delivered_until_ms_ = 0;
    }
    arm(store_.now_ms() + (result && all ? 0 : 1000));  // the disk refuses: all is still stored
  });
}

bool Messages::deliver(const store::Store::Timer& timer, std::vector<std::string>& delivered) {
  if (recalling_.contains(timer.sequence)) return true;
  auto message = wire::decode_record(timer.record);
  const auto real_topic = message ? message->property(wire::property::kRealTopic) : std::nullopt;
  if (!real_topic) {
    spdlog::error("broker: a delayed message without its topic is dropped");
    store_.erase_timer(timer.due_ms, timer.sequence);
    return true;
  }
  Topic* topic = topics_.find(*real_topic);
  if (topic == nullptr || topic->queue_count() == 0) {
    spdlog::warn("broker: a delayed message for topic {} is dropped: the topic was deleted", *real_topic);
    store_.erase_timer(timer.due_ms, timer.sequence);
    delivered.emplace_back(*real_topic);
    return true;
  }
  const auto wanted =
      parse_number<std::int64_t>(message->property(wire::property::kRealQueueId).value_or("0")).value_or(0);
  const auto queue_id = static_cast<std::int32_t>(std::clamp<std::int64_t>(wanted, 0, topic->queue_count() - 1));
  std::string properties(message->properties);
  // It fails only without room for the property. A copy of the message would then wait again.
  if (message->topic == kTimerTopic) (void)wire::set_property(properties, kTimerOutProperty, std::to_string(timer.due_ms));
  wire::MessageView due = *message;
  due.properties = properties;
  if (auto stored = put_now(*topic, queue_id, due); !stored) {
    if (stored.error().code != Errc::invalid_argument) return false;
    spdlog::error("broker: a delayed message for topic {} is dropped: {}", *real_topic, stored.error().message);
  }
  store_.erase_timer(timer.due_ms, timer.sequence);
  delivered.emplace_back(*real_topic);
  return true;
}

}  // namespace gantry::broker
