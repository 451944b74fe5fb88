#include "controller/metadata/queue_comparison.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/parse_number.h"
#include "controller/metadata/log_comparison.h"
#include "controller/metadata/log_progress.h"
#include "controller/metadata/metadata_transfer.h"
#include "wire/bodies/stats.h"

namespace gantry::controller {

namespace {

constexpr std::int64_t kQueueRequestMs = 5'000;
constexpr std::size_t kQueueRequestsInFlightMax = 8;  // Half of a broker's threads for such requests.
constexpr std::size_t kFirstMessagesMax = 20'000;
constexpr int kIndexChecksMax = 10;  // After that, whether a longer queue differs is unknown.

wire::Command topic_stats_request(const std::string& topic) {
  wire::Command request = wire::make_request(wire::request_code::kGetTopicStatsInfo);
  request.fields.add("topic", topic);
  return request;
}

MetadataKey queue_of_offset(const MetadataKey& offset) { return {.topic = offset.topic, .index = offset.index}; }

// Each step begins the next, in the order in which they are written.
class QueueComparer : public std::enable_shared_from_this<QueueComparer> {
 public:
  enum class Scope : std::uint8_t { ends, everything };

  QueueComparer(BrokerCall call, std::string master, std::string slave, const std::set<MetadataKey>& topics,
                Scope scope)
      : call_(std::move(call)),
        master_(std::move(master)),
        slave_(std::move(slave)),
        topics_(topics.begin(), topics.end()),
        scope_(scope) {
    result_.absent = topics;
  }

  void start(std::function<void(const Result<QueueComparison>&)> done) {
    done_ = std::move(done);
    if (scope_ == Scope::ends) return check_lengths();
    find_other_messages(call_, master_, slave_, [self = shared_from_this()](std::optional<std::int64_t> offset) {
      self->result_.other_messages_at = offset;
      self->check_lengths();
    });
  }

 private:
  using Compare = std::function<void(const wire::Command& slave, const wire::Command& master)>;
  using Ranges = std::map<std::int32_t, wire::TopicOffset>;  // By queue ID.
  struct LongerTopic {
    std::size_t index = 0;
    Ranges on_slave;  // Only the queues that are longer there.
  };
  struct EmptyQueue {
    MetadataKey key;
    QueueComparison::Ends ends;
    std::int64_t last_stored_ms = 0;  // On the master.
  };

  void for_each(std::size_t count, void (QueueComparer::*task)(std::size_t, const TaskDone&),
                void (QueueComparer::*then)()) {
    const auto self = shared_from_this();
    for_each_index(count, kQueueRequestsInFlightMax, std::bind_front(task, self), [self, then] {
      if (self->error_) return self->done_(std::unexpected(*self->error_));
      std::invoke(then, self);
    });
  }

  void ask(const std::string& address, std::int32_t code, BrokerResponse then) {
    call_(address, wire::make_request(code), kQueueRequestMs,
          [self = shared_from_this(), then = std::move(then)](const Result<wire::Command>& response) {
            if (!response) return self->done_(std::unexpected(response.error()));
            then(response);
          });
  }

  // The slave is read first, so a queue that grows cannot seem longer there.
  void ask_both(const wire::Command& request, const Compare& compare, const TaskDone& done) {
    if (error_) return done();
    call_(slave_, request, kQueueRequestMs, [=, this](const Result<wire::Command>& slave) {
      if (!accept(slave)) return done();
      call_(master_, request, kQueueRequestMs, [=, this](const Result<wire::Command>& master) {
        if (accept(master)) compare(*slave, *master);
        done();
      });
    });
  }

  bool accept(const Result<wire::Command>& response) {
    if (!response) {
      error_ = response.error();
    } else if (!succeeded(response) && response->code != wire::response_code::kTopicNotExist) {
      result_.unknown = problem_of(response);
    }
    return succeeded(response);
  }

  Ranges ranges_in(const wire::Command& response) {
    Ranges ranges;
    if (const auto stats = wire::decode_body<wire::TopicStatsTable>(response.body)) {
      for (const auto& [queue, range] : stats->offset_table) ranges[queue.queue_id] = range;
    } else {
      result_.unknown = stats.error().message;
    }
    return ranges;
  }

  void check_lengths() {
    for_each(topics_.size(), &QueueComparer::compare_lengths, &QueueComparer::check_first_messages);
  }

  void compare_lengths(std::size_t index, const TaskDone& done) {
    const auto compare = [this, index](const wire::Command& of_slave, const wire::Command& of_master) {
      result_.absent.erase(topics_[index]);
      const Ranges slave = ranges_in(of_slave);
      for (const auto& [queue, range] : ranges_in(of_master)) {
        if (slave.contains(queue)) compare_ranges(index, queue, slave.at(queue), range);
      }
    };
    ask_both(topic_stats_request(topics_[index].topic), compare, done);
  }

  void compare_ranges(std::size_t index, std::int32_t queue, const wire::TopicOffset& slave,
                      const wire::TopicOffset& master) {
    const MetadataKey key{.topic = topics_[index].topic, .index = std::to_string(queue)};
    const bool slave_is_empty = slave.min_offset >= slave.max_offset;
    const bool master_is_empty = master.min_offset >= master.max_offset;
    const QueueComparison::Ends ends{slave.max_offset, master.max_offset};
    if (slave.max_offset > master.max_offset) {
      if (slave_is_empty && master_is_empty) {
        result_.renumbered.insert(topics_[index]);
        return;
      }
      if (longer_.empty() || longer_.back().index != index) longer_.push_back({index, {}});
      longer_.back().on_slave[queue] = slave;
    } else if (slave.max_offset < master.max_offset && master_is_empty) {
      result_.short_queues[key] = ends;
    } else if (slave.max_offset < master.max_offset && slave_is_empty) {
      empty_.push_back({key, ends, master.last_update_timestamp_ms});
    }
    if (scope_ == Scope::ends) return;
    if (slave.min_offset > master.min_offset) later_starts_[key] = slave.min_offset;
    if (slave.min_offset == master.min_offset && !slave_is_empty && !master_is_empty &&
        aligned_.size() < kFirstMessagesMax)
      aligned_.emplace_back(index, queue);
  }

  void check_first_messages() {
    for_each(aligned_.size(), &QueueComparer::compare_first_messages, &QueueComparer::check_longer_queues);
  }

  void compare_first_messages(std::size_t index, const TaskDone& done) {
    const MetadataKey& topic = topics_[aligned_[index].first];
    wire::Command request = wire::make_request(wire::request_code::kGetEarliestMsgStoretime);
    request.fields.add("topic", topic.topic);
    request.fields.add("queueId", std::to_string(aligned_[index].second));
    const auto compare = [this, &topic](const wire::Command& slave, const wire::Command& master) {
      const auto stored_ms = [](const wire::Command& response) {
        return parse_number<std::int64_t>(response.fields.get("timestamp")).value_or(-1);
      };
      if (stored_ms(slave) > 0 && stored_ms(slave) < stored_ms(master)) result_.differing.insert(topic);
    };
    ask_both(request, compare, done);
  }

  // A master can index a message later than its slave, so it is read again until it has passed that part of the log.
  void check_longer_queues() {
    std::erase_if(longer_, [this](const LongerTopic& topic) {
      return topic.on_slave.empty() || result_.differing.contains(topics_[topic.index]);
    });
    if (longer_.empty()) return check_empty_queues();
    if (++index_checks_ > kIndexChecksMax) {
      result_.unknown = "the master has not indexed all messages that the slave has";
      return check_empty_queues();
    }
    ask(master_, wire::request_code::kGetBrokerHaStatus, [this](const Result<wire::Command>& status) {
      const auto log = log_progress_of(status);
      if (log && !log_end_) log_end_ = log->end;
      ask(master_, wire::request_code::kGetBrokerRuntimeInfo, [this, log](const Result<wire::Command>& info) {
        const auto behind = runtime_number(info, "dispatchBehindBytes");  // Counted from the confirm offset.
        master_has_indexed_ = behind == 0 || (log && behind && log->confirmed - *behind >= log_end_);
        for_each(longer_.size(), &QueueComparer::read_master_again, &QueueComparer::check_longer_queues);
      });
    });
  }

  void read_master_again(std::size_t index, const TaskDone& done) {
    if (error_) return done();
    LongerTopic& topic = longer_[index];
    call_(master_, topic_stats_request(topics_[topic.index].topic), kQueueRequestMs,
          [this, &topic, done](const Result<wire::Command>& response) {
            const Ranges master = accept(response) ? ranges_in(*response) : Ranges();
            std::erase_if(topic.on_slave, [&](const auto& queue) {
              return !master.contains(queue.first) || master.at(queue.first).max_offset >= queue.second.max_offset;
            });
            if (master_has_indexed_ && !topic.on_slave.empty()) result_.differing.insert(topics_[topic.index]);
            done();
          });
  }

  // A queue that is empty only on the slave may just be behind, unless its messages are older than the slave's log.
  void check_empty_queues() {
    if (empty_.empty()) return check_unread_messages();
    ask(slave_, wire::request_code::kGetBrokerRuntimeInfo, [this](const Result<wire::Command>& info) {
      const auto log_began_ms = accept(info) ? runtime_number(info, "earliestMessageTimeStamp") : std::nullopt;
      for (const EmptyQueue& queue : empty_) {
        const bool is_older = queue.last_stored_ms > 0 && queue.last_stored_ms < log_began_ms;
        if (!is_older) continue;
        result_.short_queues[queue.key] = queue.ends;
        if (scope_ == Scope::everything) later_starts_[queue.key] = queue.ends.master;
      }
      check_unread_messages();
    });
  }

  void check_unread_messages() {
    if (later_starts_.empty()) return done_(result_);
    constexpr std::array kOffsets{wire::request_code::kGetAllConsumerOffset};
    read_metadata(call_, master_, kOffsets, [this, self = shared_from_this()](const Result<MetadataPtr>& master) {
      if (!master) return done_(std::unexpected(master.error()));
      if (!(*master)->unknown.empty()) result_.unknown = (*master)->unknown.begin()->second;
      for (const auto& [key, offset] : (*master)->entries) {
        const auto start = later_starts_.find(queue_of_offset(key));
        if (start != later_starts_.end() && offset.is_int64() && offset.get_int64() < start->second)
          result_.unread.insert({.topic = key.topic});
      }
      done_(result_);
    });
  }

  BrokerCall call_;
  std::function<void(const Result<QueueComparison>&)> done_;
  std::string master_;
  std::string slave_;
  std::vector<MetadataKey> topics_;
  Scope scope_;
  // The topic's index and the ID of each queue that has messages, and begins at the same offset on both.
  std::vector<std::pair<std::size_t, std::int32_t>> aligned_;
  std::vector<LongerTopic> longer_;
  std::vector<EmptyQueue> empty_;
  std::map<MetadataKey, std::int64_t> later_starts_;  // The slave's first offset, where the master has older messages.
  std::optional<std::int64_t> log_end_;               // The master's, after all queues of the slave were read.
  bool master_has_indexed_ = false;
  int index_checks_ = 0;
  std::optional<Error> error_;
  QueueComparison result_;
};

}  // namespace

std::set<MetadataKey> QueueComparison::short_topics() const {
  std::set<MetadataKey> topics;
  for (const auto& [queue, ends] : short_queues) topics.insert({.topic = queue.topic});
  return topics;
}

// An offset beyond the master's end shows that a message has arrived since, which has repaired the queue.
BrokerMetadata with_offsets_for(const QueueComparison& slave, BrokerMetadata master) {
  for (auto& [key, offset] : master.entries) {
    if (key.table != MetadataTable::consumer_offsets || !offset.is_int64()) continue;
    const auto queue = slave.short_queues.find(queue_of_offset(key));
    if (queue != slave.short_queues.end() && offset.get_int64() <= queue->second.master)
      offset = std::min(offset.get_int64(), queue->second.slave);
  }
  return master;
}

std::set<MetadataKey> application_topics(const BrokerMetadata& broker, const SystemTopics& system) {
  std::set<MetadataKey> topics;
  for (const auto& [key, config] : broker.entries) {
    if (key.table == MetadataTable::topics && !system.contains(key.topic)) topics.insert(topics.end(), key);
  }
  return topics;
}

void compare_queues(const BrokerCall& call, const std::string& master, const std::string& slave,
                    const std::set<MetadataKey>& topics, std::function<void(const Result<QueueComparison>&)> done) {
  std::make_shared<QueueComparer>(call, master, slave, topics, QueueComparer::Scope::everything)
      ->start(std::move(done));
}

void compare_queue_ends(const BrokerCall& call, const std::string& master, const std::string& slave,
                        const std::set<MetadataKey>& topics, std::function<void(const Result<QueueComparison>&)> done) {
  std::make_shared<QueueComparer>(call, master, slave, topics, QueueComparer::Scope::ends)->start(std::move(done));
}

}  // namespace gantry::controller
