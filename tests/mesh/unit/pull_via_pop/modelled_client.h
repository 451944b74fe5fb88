// One converted consumer with the handlers of a stock client, and its topics. The network is instant, and time passes in
// steps. simulation.h has faults and several consumers instead.
#pragma once

#include <deque>
#include <list>
#include <map>
#include <set>

#include "pull_via_pop/consumer.h"
#include "pull_via_pop/virtual_offset.h"
#include "unit/pull_via_pop/fake_broker.h"

namespace gantry::pull_via_pop {

struct ClientModel {
  enum class Kind { java, go, lite };

  Kind kind = Kind::java;
  int threads = 20;  // For each topic in Go.
  int batch = 1;
  bool is_serial = false;        // A call handles its messages one by one. Otherwise it takes as long for any number.
  std::int64_t concurrency = 0;  // The proxy's flag.
};

class ModelledClient {
 public:
  static constexpr int kQueues = 4;
  static constexpr std::int64_t kPanic = -1;  // As a job's time: it frees its handler, but stays in the cache.

  explicit ModelledClient(ClientModel model)
      : model_(model), consumer_(group_, "id", {.invisible_ms = 36'000'000, .concurrency = model.concurrency}) {}

  void send(const std::string& topic_name, int count, std::int64_t job_ms) {
    Topic& topic = topics_[topic_name];
    topic.broker.topic = topic_name;
    for (int i = 0; i < count; ++i) {
      const int queue = topic.sent++ % kQueues;
      topic.broker.queues[queue].emplace_back();
      topic.queues[queue].job_ms.push_back(job_ms);
    }
  }
  // Also sends `per_s` jobs each second, if there is a topic for them.
  void run(std::int64_t duration_ms, const std::string& topic = "", int per_s = 0, std::int64_t job_ms = 0) {
    for (const std::int64_t end_ms = now_ + duration_ms; now_ < end_ms; now_ += kStepMs) {
      if (per_s > 0 && now_ % (1'000 / per_s) == 0) send(topic, 1, job_ms);
      work();
      pull();
      while (serve(consumer_.advance(now_))) continue;
    }
  }

  int finished(const std::string& topic) const { return topics_.at(topic).finished; }
  std::size_t most_held(const std::string& topic) const { return topics_.at(topic).most_held; }
  std::size_t largest_call() const { return largest_call_; }
  PullId pulls() const { return pulls_; }
  GroupStats stats() const { return group_->stats(now_); }

 private:
  static constexpr std::int64_t kStepMs = 10;

  struct Queue {
    std::int64_t committable() const { return cached.empty() ? next : *cached.begin(); }

    std::vector<std::int64_t> job_ms;  // By real offset.
    std::int64_t next = first_virtual_offset(1, false);
    std::set<std::int64_t> cached;
    PullId pull = 0;
  };
  struct Topic {
    FakeBroker broker{kQueues, 0};
    Queue queues[kQueues];
    int sent = 0, finished = 0;
    std::size_t most_held = 0;
  };
  struct Call {
    Topic* topic;
    Queue* queue;
    std::vector<std::int64_t> offsets{};
    std::int64_t left_ms = 0;
  };
  struct Pool {
    std::deque<Call> waiting;
    std::list<Call> running;
  };

  bool is_lite() const { return model_.kind == ClientModel::Kind::lite; }
  static void remove_from_cache(const Call& call) {
    for (const std::int64_t offset : call.offsets) call.queue->cached.erase(offset);
  }

  void work() {
    for (auto& [name, pool] : pools_) {
      std::erase_if(pool.running, [](Call& call) {
        call.left_ms -= kStepMs;
        if (call.left_ms > 0) return false;
        remove_from_cache(call);
        call.topic->finished += static_cast<int>(call.offsets.size());
        return true;
      });
      for (; !pool.waiting.empty() && std::ssize(pool.running) < model_.threads; pool.waiting.pop_front()) {
        const Call& call = pool.waiting.front();
        largest_call_ = std::max(largest_call_, call.offsets.size());
        if (is_lite()) remove_from_cache(call);
        if (call.left_ms != kPanic) pool.running.push_back(call);
      }
    }
  }

  void pull() {
    for (auto& [name, topic] : topics_) {
      for (int id = 0; id < kQueues; ++id) {
        Queue& queue = topic.queues[id];
        if (now_ % 5'000 == 0) consumer_.on_commit({"b", id, name}, queue.committable(), now_);
        if (queue.pull != 0) continue;
        wire::PullMessageRequestHeader header;
        header.topic = name;
        header.queue_offset = queue.next;
        header.commit_offset = queue.committable();
        header.max_messages = is_lite() ? 10 : 32;
        header.suspend_timeout_ms = 15'000;
        header.sys_flag = wire::pull_flag::kSuspend | wire::pull_flag::kSubscription |
                          (is_lite() ? wire::pull_flag::kLitePull : wire::pull_flag::kCommitOffset);
        queue.pull = ++pulls_;
        consumer_.on_pull(queue.pull, {"b", id, name}, header, now_);
      }
    }
  }

  void receive(const PullResponse& response) {
    for (auto& [name, topic] : topics_) {
      Queue* queue = std::ranges::find(topic.queues, response.id, &Queue::pull);
      if (queue == std::end(topic.queues)) continue;
      std::deque<Call>& waiting = pools_[model_.kind == ClientModel::Kind::go ? name : ""].waiting;
      int count = 0;
      wire::for_each_message(response.records, [&](const wire::MessageView& record) {
        if (count++ % model_.batch == 0) waiting.push_back({&topic, queue});
        Call& call = waiting.back();
        call.offsets.push_back(record.queue_offset);
        call.left_ms = (model_.is_serial ? call.left_ms : 0) + queue->job_ms.at(record.physical_offset);
        queue->cached.insert(record.queue_offset);
      }).value();
      queue->next = response.next_offset;
      queue->pull = 0;
      std::size_t held = 0;
      for (const Queue& one : topic.queues) held += one.cached.size();
      topic.most_held = std::max(topic.most_held, held);
    }
  }

  wire::ConsumerRunningInfo report() const {
    wire::ConsumerRunningInfo info;
    if (!is_lite()) info.properties["PROP_CONSUME_TYPE"] = wire::kConsumePassively;
    if (model_.kind == ClientModel::Kind::go) info.properties["PROP_THREADPOOL_CORE_SIZE"] = "-1";
    if (model_.kind == ClientModel::Kind::java) {
      info.properties["PROP_THREADPOOL_CORE_SIZE"] = std::to_string(model_.threads);
      info.properties["consumeMessageBatchMaxSize"] = std::to_string(model_.batch);
      info.properties["consumeConcurrentlyMaxSpan"] = "2000";
    }
    for (const auto& [name, topic] : topics_) {
      for (int id = 0; id < kQueues; ++id) {
        const std::set<std::int64_t>& cached = topic.queues[id].cached;
        wire::ProcessQueueInfo& cache = info.mq_table[{"b", id, name}];
        cache.cached_msg_count = static_cast<int>(cached.size());
        cache.cached_msg_min_offset = cached.empty() ? 0 : *cached.begin();
        cache.cached_msg_max_offset = cached.empty() ? 0 : *cached.rbegin();
      }
    }
    return info;
  }

  wire::Command call(const std::string& topic, const wire::Command& request) {
    return topics_.at(topic).broker.handle(request, now_);
  }

  // Returns whether the consumer has had an event. It need not see acknowledgements arrive, since nothing is redelivered.
  bool serve(const Actions& actions) {
    for (const PullResponse& response : actions.responses) receive(response);
    for (const PopRequest& pop : actions.pops)
      consumer_.on_pop_response(pop.queue, call(pop.queue.topic, pop.command), now_);
    for (const LeaseRequest& request : actions.lease_requests) consumer_.on_lease_response(request.id, {}, now_);
    for (const GateRequest& request : actions.gate_requests)
      consumer_.on_gate_response(*request.gate, call(request.gate->target().topic, request.command), now_);
    for (const auto& gate : actions.count_requests) gate->on_queue_count(kQueues);
    if (actions.request_report) consumer_.on_report(report(), now_);
    for (const PopRequest& wait : actions.notifications) waits_.emplace_back(wait, now_ + 750);
    const std::size_t ended = std::erase_if(waits_, [&](const auto& entry) {
      const wire::Command response = call(entry.first.queue.topic, entry.first.command);
      if (response.fields.get("hasMsg") != "true" && now_ < entry.second) return false;
      consumer_.on_notification_response(entry.first.queue, response, now_);
      return true;
    });
    return ended > 0 || actions.request_report || !actions.pops.empty() || !actions.gate_requests.empty();
  }

  ClientModel model_;
  std::shared_ptr<Group> group_ = std::make_shared<Group>("g");
  Consumer consumer_;
  std::map<std::string, Topic> topics_;
  std::map<std::string, Pool> pools_;
  std::list<std::pair<PopRequest, std::int64_t>> waits_;  // NOTIFICATION requests, and when they end.
  std::int64_t now_ = 10'000;
  PullId pulls_ = 0;
  std::size_t largest_call_ = 0;
};

}  // namespace gantry::pull_via_pop
