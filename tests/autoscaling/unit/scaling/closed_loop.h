// A closed loop for the delay target: single messages, pods that start and stop, and an HPA with its defaults.
// It shares no code with `gantry simulate`, whose topic is a fluid.
#pragma once

#include <algorithm>
#include <cmath>
#include <deque>
#include <functional>
#include <random>
#include <set>

#include "scaling/delay/delay_target.h"

namespace gantry::scaling::loop {

struct Pod {
  int id = 0;
  int version = 0;
  int created_s = 0;
  int joins_s = 0;
  int phase = 0;    // of its commits
  double rank = 0;  // in the assignment
  bool is_member = false;
  int joined_s = 0;
  std::optional<int> stops_s{};
  double free_s = 0;
  int queue = -1;  // of its last message
  std::vector<int> queues{};
  std::deque<int> fetched{};  // with Scenario::in_turns
  int uncommitted = 0;
};

// The standard distributions differ between libraries, so these are written out.
class Random {
 public:
  explicit Random(unsigned seed) : engine_(seed) {}
  double uniform() { return (static_cast<double>(engine_() >> 11) + 0.5) / static_cast<double>(1ULL << 53); }
  int below(int count) { return static_cast<int>(uniform() * count); }
  double exponential(double mean) { return -mean * std::log(uniform()); }
  double normal() { return std::sqrt(exponential(2)) * std::cos(2 * M_PI * uniform()); }

 private:
  std::mt19937_64 engine_;
};

// Times are in seconds.
struct Scenario {
  int queues = 24;
  double capacity = 10;
  int target = 60;
  int duration = 3'600;
  int startup = 20;
  int pause = 3;
  int commit = 5;
  int initial = 4;
  std::function<double(int)> rate = [](int) { return 33; };
  std::function<int(int)> batch{};                                // messages that arrive at once
  std::function<double(double, const Pod&, Random&)> handling{};  // by default 1 / capacity
  std::function<bool(int, int)> blocked{};                        // at this time, this queue
  std::function<bool(int, const Pod&)> crashes{};                 // it restarts after 40 s
  std::function<int(int)> schedulable{};                          // further pods stay Pending
  int lingering = 0;                                              // of a member, after its pod has stopped
  int members_per_pod = 1;
  int deploy_at = -1;     // a rolling update with a quarter of surge
  int ready_after = 0;    // from joining, for the rolling update
  bool in_turns = false;  // a pod consumes what it fetched queue by queue, as Kafka's Java client does
  int commit_after = 0;   // messages; replaces the commit interval
  bool shared = false;    // POP
  bool knows_workload = false;
  int restart_at = -1;  // of the scaler
  int scalers = 1;
};

enum class Policy { configured, learned, threshold };

struct Result {
  double replica_hours = 0;
  double late_share = 0;  // without the messages of blocked queues
  int events = 0;
  int peak = 0;
  int last = 0;
  std::set<MissCause> causes;
  std::set<std::string> warnings;
};

class Loop {
 public:
  using Observer = std::function<void(int, int, const Flow&, const MetricReading&)>;  // time, replicas

  Loop(const Scenario& scenario, Policy policy, unsigned seed, Observer observer = {})
      : scenario_(scenario),
        policy_(policy),
        observer_(std::move(observer)),
        arrivals_(seed),
        random_(seed + 7),
        logs_(scenario.queues),
        next_(scenario.queues),
        committed_(scenario.queues),
        replicas_(scenario.initial) {}

  Result run() {
    for (int i = 0; i < replicas_; ++i) create_pod(0, 0);
    recommendations_.emplace_back(0, replicas_);
    for (int t = 0; t < scenario_.duration; ++t) {
      produce(t);
      reconcile(t);
      update_members(t);
      for (Pod& pod : pods_) {
        if (pod.stops_s) continue;
        result_.replica_hours += 1.0 / 3'600;
        if (pod.is_member) consume(pod, t);
      }
      if (t == 0 || t == scenario_.restart_at) targets_.assign(scenario_.scalers, DelayTarget(options()));
      if (t % 15 == 14) sync(t + 1);
    }
    for (int queue = 0; queue < scenario_.queues; ++queue) {
      for (size_t i = next_[queue]; i < logs_[queue].size(); ++i) record(queue, logs_[queue][i], scenario_.duration);
    }
    result_.late_share = late_ / std::max(1.0, counted_);
    result_.last = replicas_;
    return result_;
  }

 private:
  DelayOptions options() const {
    return {.target_s = scenario_.target,
            .replica_capacity = policy_ == Policy::configured ? std::optional(scenario_.capacity) : std::nullopt,
            .rebalance_cost_s = scenario_.pause,
            .commit_interval_s = static_cast<double>(scenario_.commit)};
  }

  void produce(int t) {
    const auto send = [&](double at) { logs_[arrivals_.below(scenario_.queues)].push_back(at); };
    for (int left = scenario_.batch ? scenario_.batch(t) : 0; left > 0; --left) send(t);
    const double rate = scenario_.rate(t);
    if (rate <= 0) return;
    double at = t + arrivals_.exponential(1 / rate);
    while (at < t + 1) {
      send(at);
      at += arrivals_.exponential(1 / rate);
    }
  }

  void create_pod(int t, int startup) {
    pods_.push_back({++pod_count_, version_, t, t + startup, random_.below(scenario_.commit), random_.uniform()});
  }

  void reconcile(int t) {
    if (t == scenario_.deploy_at) ++version_;
    int old = 0, current = 0, available = 0;
    for (Pod& pod : pods_) {
      if (pod.stops_s) continue;
      if (pod.version == version_ && current == replicas_) {
        pod.stops_s = t;
        continue;
      }
      ++(pod.version == version_ ? current : old);
      available += pod.version != version_ || (pod.is_member && t >= pod.joined_s + scenario_.ready_after) ? 1 : 0;
    }
    for (Pod& pod : pods_) {
      if (pod.stops_s || pod.version == version_ || available <= replicas_) continue;
      pod.stops_s = t;
      --available;
    }
    for (; current < replicas_ && old + current < replicas_ + (replicas_ + 3) / 4; ++current)
      create_pod(t, scenario_.startup + random_.below(4));
  }

  int members() const { return static_cast<int>(std::ranges::count_if(pods_, &Pod::is_member)); }

  void update_members(int t) {
    bool changed = false;
    std::erase_if(pods_, [&](const Pod& pod) {
      const bool is_gone = pod.stops_s && (!pod.is_member || t >= *pod.stops_s + scenario_.lingering);
      changed = changed || (is_gone && pod.is_member);
      return is_gone;
    });
    for (Pod& pod : pods_) {
      if (pod.is_member && scenario_.crashes && scenario_.crashes(t, pod)) {
        pod.is_member = false;
        pod.joins_s = t + 40;
        changed = true;
      } else if (!pod.is_member && t >= pod.joins_s &&
                 (!scenario_.schedulable || members() < scenario_.schedulable(t))) {
        pod.is_member = changed = true;
        pod.joined_s = t;
      }
    }
    if (changed) rebalance(t);
  }

  void rebalance(int t) {
    paused_until_s_ = t == 0 || scenario_.shared ? 0 : t + scenario_.pause;
    committed_ = next_;
    std::vector<Pod*> group;
    for (Pod& pod : pods_) {
      if (pod.is_member) group.push_back(&pod);
    }
    std::ranges::sort(group, {}, &Pod::rank);
    const int size = static_cast<int>(group.size());
    for (int i = 0, queue = 0; i < size; ++i) {
      group[i]->queues.clear();
      group[i]->fetched.clear();
      const int count =
          scenario_.shared ? scenario_.queues : scenario_.queues / size + (i < scenario_.queues % size ? 1 : 0);
      for (int n = 0; n < count; ++n) group[i]->queues.push_back(queue++ % scenario_.queues);
    }
  }

  bool has_next(int queue, int t) const {
    return next_[queue] < logs_[queue].size() && !(scenario_.blocked && scenario_.blocked(t, queue));
  }

  // Returns -1 if the pod has nothing to consume.
  int next_queue(Pod& pod, int t) {
    int oldest = -1;
    const bool fetches = scenario_.in_turns && pod.fetched.empty();
    for (const int queue : pod.queues) {
      if (!has_next(queue, t)) continue;
      if (fetches) pod.fetched.insert(pod.fetched.end(), logs_[queue].size() - next_[queue], queue);
      if (oldest < 0 || logs_[queue][next_[queue]] < logs_[oldest][next_[oldest]]) oldest = queue;
    }
    if (pod.fetched.empty()) return oldest;
    if (pod.uncommitted == 0) pod.uncommitted = std::min(scenario_.commit_after, static_cast<int>(pod.fetched.size()));
    oldest = pod.fetched.front();
    pod.fetched.pop_front();
    return oldest;
  }

  void record(int queue, double arrived_s, double started_s) {
    const auto at = [](double s) { return static_cast<int>(s); };
    if (scenario_.blocked && scenario_.blocked(at(arrived_s), queue)) return;
    ++counted_;
    late_ += started_s - arrived_s > scenario_.target ? 1 : 0;
  }

  void commit(const Pod& pod, bool is_busy) {
    for (const int queue : pod.queues)
      committed_[queue] =
          std::max(committed_[queue], next_[queue] - (is_busy && pod.queue == queue && next_[queue] > 0 ? 1 : 0));
  }

  void consume(Pod& pod, int t) {
    pod.free_s = std::max<double>(pod.free_s, t);
    while (t >= paused_until_s_ && pod.free_s < t + 1) {
      const int queue = next_queue(pod, t);
      if (queue < 0) break;
      pod.queue = queue;
      const double arrived_s = logs_[queue][next_[queue]++];
      pod.free_s = std::max(pod.free_s, arrived_s);
      record(queue, arrived_s, pod.free_s);
      pod.free_s += scenario_.handling ? scenario_.handling(pod.free_s, pod, random_) : 1 / scenario_.capacity;
      if (pod.uncommitted == 1) commit(pod, false);
      pod.uncommitted = std::max(0, pod.uncommitted - 1);
    }
    if (scenario_.commit_after == 0 && (t + pod.phase) % scenario_.commit == 0) commit(pod, pod.free_s > t + 1);
  }

  FlowSample sample(int t) const {
    FlowSample sample{int64_t{t} * 1'000, {}, members() * scenario_.members_per_pod, scenario_.shared};
    sample.hosts = members();
    if (scenario_.knows_workload) sample.workload = WorkloadSize{replicas_, std::nullopt, scenario_.queues};
    sample.partitions.resize(scenario_.shared ? 1 : scenario_.queues);
    for (int queue = 0; queue < scenario_.queues; ++queue) {
      PartitionOffsets& offsets = sample.partitions[scenario_.shared ? 0 : queue];
      offsets.produced += static_cast<double>(logs_[queue].size());
      offsets.lag += static_cast<double>(logs_[queue].size() - committed_[queue]);
    }
    return sample;
  }

  void sync(int t) {
    const FlowSample offsets = sample(t);
    const double threshold = std::max(1.0, std::round(scenario_.capacity * scenario_.target / 2));
    double lag = 0;
    for (int queue = 0; queue < std::ssize(offsets.partitions); ++queue) {
      // The threshold has excludePersistentLag.
      if (policy_ != Policy::threshold || !scenario_.blocked || !scenario_.blocked(t, queue))
        lag += offsets.partitions[queue].lag;
    }
    TriggerReading reading{.metrics = {{"lag", lag}}, .active = lag > 0};
    const MetricReading& metric = reading.metrics.front();
    if (policy_ != Policy::threshold) {
      const Flow flow = targets_[random_.below(scenario_.scalers)].apply(offsets, threshold, 0, reading);
      if (metric.delay->missed) result_.causes.insert(metric.delay->cause);
      if (!metric.delay->member_warning.empty()) result_.warnings.insert(metric.delay->member_warning);
      if (observer_) observer_(t, replicas_, flow, metric);
    }
    const double proposed = *metric.value / threshold;
    const int running = static_cast<int>(std::ranges::count_if(pods_, [](const Pod& pod) { return !pod.stops_s; }));
    recommendations_.emplace_back(
        t, std::abs(proposed / running - 1) <= 0.1 ? running : static_cast<int>(std::ceil(proposed)));
    while (recommendations_.front().first <= t - 300) recommendations_.pop_front();
    const int highest = std::ranges::max(recommendations_, {}, &std::pair<int, int>::second).second;
    const int replicas = std::clamp(highest, 1, std::min(std::max(4, 2 * replicas_), scenario_.queues));
    result_.events += replicas != replicas_ ? 1 : 0;
    result_.peak = std::max(result_.peak, replicas);
    replicas_ = replicas;
  }

  const Scenario& scenario_;
  Policy policy_;
  Observer observer_;
  Random arrivals_;
  Random random_;
  std::vector<std::vector<double>> logs_;  // arrival times, by queue
  std::vector<size_t> next_;
  std::vector<size_t> committed_;
  std::vector<Pod> pods_;
  std::vector<DelayTarget> targets_;
  std::deque<std::pair<int, int>> recommendations_;  // time, replicas
  int replicas_;
  int pod_count_ = 0;
  int version_ = 0;
  int paused_until_s_ = 0;
  double counted_ = 0;
  double late_ = 0;
  Result result_;
};

}  // namespace gantry::scaling::loop
