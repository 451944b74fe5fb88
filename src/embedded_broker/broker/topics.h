// The topics of this broker: their configuration, how they come to be, and their queues in the store.
// Rule: org.apache.rocketmq.broker.topic.TopicConfigManager.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "base/error.h"
#include "broker/config.h"
#include "broker/traffic.h"
#include "store/store.h"
#include "wire/bodies/topic.h"
#include "wire/headers/send.h"

namespace gantry::broker {

inline constexpr std::string_view kDefaultTopic =
    wire::kAutoCreateTopic;  // whose permissions and queues auto-created topics inherit
inline constexpr std::string_view kScheduleTopic = "SCHEDULE_TOPIC_XXXX";
inline constexpr std::string_view kTimerTopic = "rmq_sys_wheel_timer";
inline constexpr std::string_view kHalfTopic = "RMQ_SYS_TRANS_HALF_TOPIC";

struct Topic {
  wire::TopicConfig config;
  std::vector<store::Queue*> queues;  // by id; null until written
  bool is_light_queue = false;
  Traffic received;
  std::unordered_map<std::string, Traffic> delivered;  // by consumer group

  bool writable() const { return (config.perm & wire::perm::kWrite) != 0; }
  bool readable() const { return (config.perm & wire::perm::kRead) != 0; }
  std::int32_t queue_count() const { return std::max(config.read_queue_nums, config.write_queue_nums); }
};

class Topics {
 public:
  Topics(store::Store& store, const Config& config);

  Result<void> load();

  // Pointers stay valid until the topic is removed. Every valid light queue name is found, even before its first
  // message; those pointers are only valid until the next housekeep().
  Topic* find(std::string_view name);
  // Creates or changes. Fails with invalid_argument on a bad name, permission_denied on a system topic,
  // resource_exhausted at a limit.
  Result<Topic*> put(wire::TopicConfig config);
  // For a send to an unknown topic: inherits from default_topic when that allows it. not_found: it does not.
  Result<Topic*> create_by_send(std::string_view name, std::string_view default_topic, std::int32_t queues,
                                std::int32_t sys_flag);
  // Topics that the broker makes for itself (retry, dead letter): found, or created with these queues.
  Result<Topic*> ensure(std::string_view name, std::int32_t queues);
  bool remove(std::string_view name);  // with its messages; false: there was none

  // The store's queue; created on first use. queue_id must be below queue_count().
  store::Queue& queue(Topic& topic, std::int32_t queue_id);
  // nullptr when nothing was ever written to it.
  store::Queue* written_queue(Topic& topic, std::int32_t queue_id);

  // Creates the light queues that do not exist yet, all or none. Fails with invalid_argument or resource_exhausted.
  Result<void> create_light_queues(const std::vector<std::string_view>& names);
  // A light queue to append to. It is created if needed, even above the limit, because its message was accepted.
  Topic open_light_queue(std::string_view name);

  // The queue of a lite topic, to append to. LiteTopics keeps track of these.
  static Topic open_lite_queue(std::string_view parent, std::string_view lite_topic);

  // Samples the traffic counters and empties the cache of light queues.
  void housekeep(std::int64_t now_ms);

  std::size_t size() const { return topics_.size(); }
  const wire::DataVersion& version() const { return version_; }
  void for_each(const std::function<void(Topic&)>& visit);  // in the order of names
  bool is_system(std::string_view name) const;

  std::function<void(std::string_view)> on_removed;

 private:
  struct TextHash {
    using is_transparent = void;
    std::size_t operator()(std::string_view text) const { return std::hash<std::string_view>{}(text); }
  };
  Result<Topic*> add(wire::TopicConfig config, bool save);
  Topic* find_light_queue(std::string_view name);
  void changed();

  store::Store& store_;
  const Config& config_;
  std::unordered_map<std::string, std::unique_ptr<Topic>, TextHash, std::equal_to<>> topics_;
  std::unordered_map<std::string, Topic> light_queue_cache_;
  std::set<std::string, std::less<>> light_queues_;  // Those that exist in the store.
  wire::DataVersion version_;
};

}  // namespace gantry::broker
