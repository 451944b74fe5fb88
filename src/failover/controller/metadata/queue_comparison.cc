#include "controller/metadata/queue_comparison.h"

#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/parse_number.h"
#include "wire/bodies/stats.h"

namespace gantry::controller {

namespace {

constexpr std::int64_t kQueueRequestMs = 5'000;
constexpr std::size_t kQueueRequestsInFlightMax = 8;  // Half of a broker's threads for such requests.
constexpr std::size_t kFirstMessagesMax = 20'000;

class QueueComparer : public std::enable_shared_from_this<QueueComparer> {
 public:
  QueueComparer(BrokerCall call, std::string master, std::string slave, const std::set<MetadataKey>& topics)
      : call_(std::move(call)),
        master_(std::move(master)),
        slave_(std::move(slave)),
        topics_(topics.begin(), topics.end()) {}

  void start(std::function<void(const Result<QueueComparison>&)> done) {
    const auto self = shared_from_this();
    const TaskDone finish = [self, done = std::move(done)] {
      if (self->error_) return done(std::unexpected(*self->error_));
      done(self->result_);
    };
    for_each_index(topics_.size(), kQueueRequestsInFlightMax, std::bind_front(&QueueComparer::compare_lengths, self),
                   [self, finish] {
                     for_each_index(self->aligned_.size(), kQueueRequestsInFlightMax,
                                    std::bind_front(&QueueComparer::compare_first_messages, self), finish);
                   });
  }

 private:
  using Compare = std::function<void(const wire::Command& slave, const wire::Command& master)>;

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

  void compare_lengths(std::size_t index, const TaskDone& done) {
    wire::Command request = wire::make_request(wire::request_code::kGetTopicStatsInfo);
    request.fields.add("topic", topics_[index].topic);
    const auto compare = [this, index](const wire::Command& of_slave, const wire::Command& of_master) {
      const auto slave = wire::decode_body<wire::TopicStatsTable>(of_slave.body);
      const auto master = wire::decode_body<wire::TopicStatsTable>(of_master.body);
      if (!slave || !master) {
        result_.unknown = (slave ? master : slave).error().message;
        return;
      }
      for (const auto& [queue, range] : master->offset_table) {
        const auto copy = slave->offset_table.find(queue);
        if (copy == slave->offset_table.end()) continue;
        if (copy->second.max_offset > range.max_offset) {
          result_.differing.insert(topics_[index]);
        } else if (copy->second.min_offset == range.min_offset && copy->second.max_offset > range.min_offset &&
                   aligned_.size() < kFirstMessagesMax) {
          aligned_.emplace_back(index, queue.queue_id);
        }
      }
    };
    ask_both(request, compare, done);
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

  BrokerCall call_;
  std::string master_;
  std::string slave_;
  std::vector<MetadataKey> topics_;
  // The topic's index and the ID of each queue that has messages, and begins at the same offset on both.
  std::vector<std::pair<std::size_t, std::int32_t>> aligned_;
  std::optional<Error> error_;
  QueueComparison result_;
};

}  // namespace

std::set<MetadataKey> application_topics(const BrokerMetadata& broker, const SystemTopics& system) {
  std::set<MetadataKey> topics;
  for (const auto& [key, config] : broker.entries) {
    if (key.table == MetadataTable::topics && !system.contains(key.topic)) topics.insert(topics.end(), key);
  }
  return topics;
}

void compare_queues(const BrokerCall& call, const std::string& master, const std::string& slave,
                    const std::set<MetadataKey>& topics, std::function<void(const Result<QueueComparison>&)> done) {
  std::make_shared<QueueComparer>(call, master, slave, topics)->start(std::move(done));
}

}  // namespace gantry::controller
