// The queues and pods of the closed loop: single messages, thread pools, commits, rebalances and rolling updates.
#pragma once

#include <algorithm>
#include <numeric>

#include "loop_coordinator.h"
#include "loop_dependency.h"
#include "scaling/delay/flow.h"

namespace gantry::scaling::loop {

// What a pod reported at one moment. `fetched` has an offset for each of `report.queues`.
struct PodReport {
  MemberReport report;
  std::vector<double> fetched;
};

class ModelledGroup {
 public:
  ModelledGroup(const Scenario& scenario, unsigned seed)
      : scenario_(scenario), arrivals_(seed), random_(seed + 7), dependency_(scenario), queues_(scenario.queues + 1) {
    for (int i = 0; i < scenario.initial; ++i) create_pod(0, 0);
  }

  // Runs second `t`, in which the workload should have `replicas`.
  void advance(int t, int replicas) {
    dependency_.advance(t);
    produce(t);
    reconcile(t, replicas);
    update_members(t);
    for (const int id : coordinator_.expire(t)) evict(*std::ranges::find(pods_, id, &Pod::id));
    for (Pod& pod : pods_) {
      // A member that closes commits first, even if it then stays listed.
      if (pod.stops_s == t && scenario_.cooperative_poll > 0) {
        for (const int queue : pod.queues) commit(queue, t);
      }
      if (pod.stops_s || !pod.is_member || (scenario_.is_paused && scenario_.is_paused(t, pod))) continue;
      if (scenario_.cooperative_poll > 0) {
        consume_polls(pod, t);
      } else {
        consume(pod, t);
      }
    }
  }

  const std::vector<Pod>& pods() const { return pods_; }
  int members() const { return static_cast<int>(std::ranges::count_if(pods_, &Pod::is_member)); }
  int running() const {
    return static_cast<int>(std::ranges::count_if(pods_, [](const Pod& pod) { return !pod.stops_s; }));
  }
  double produced(int queue) const { return static_cast<double>(queues_[queue].log.size()); }
  double lag(int queue) const { return produced(queue) - static_cast<double>(queues_[queue].committed); }
  bool is_rebalancing() const { return coordinator_.is_rebalancing() || is_joining_; }
  int retry_queue() const { return scenario_.queues; }

  // How long the oldest message has waited for its handler.
  double longest_wait_s(int t) const {
    double longest_s = 0;
    for (const Queue& one : queues_) {
      if (one.delivered < one.log.size()) longest_s = std::max(longest_s, t - one.log[one.delivered]);
    }
    return longest_s;
  }

  // The share of messages whose handling started after the target, without those of blocked queues. Call it once.
  double finish_late_share() {
    for (int queue = 0; queue <= retry_queue(); ++queue) {
      const Queue& one = queues_[queue];
      for (size_t i = one.delivered; i < one.log.size(); ++i) record(queue, one.log[i], scenario_.duration);
    }
    return late_ / std::max(1.0, counted_);
  }

  // As in Java's client, the means cover a minute and change every ten seconds.
  PodReport report(const Pod& pod, int t) const {
    PodReport result{{.at_ms = int64_t{t} * 1'000,
                      .threads = scenario_.hides_threads ? 0 : scenario_.reported_threads,
                      .is_ordered = scenario_.is_ordered,
                      .batch_max = scenario_.batch_max,
                      .member = static_cast<uint64_t>(pod.id)},
                     {}};
    const double span_s = std::clamp(t / 10 * 10 - pod.joined_s, 1, 60);
    for (int topic = 0; topic <= scenario_.topics; ++topic) {
      const Pod::Handled sum = handled_by(pod, t, topic);
      const double handling_s = sum.seconds / std::max(1.0, sum.messages);
      result.report.topics.push_back({topic < scenario_.topics ? topic : -1, sum.messages / span_s, handling_s});
    }
    if (scenario_.shared) return result;
    for (const int queue : pod.queues) {
      const Queue& one = queues_[queue];
      const size_t waiting = std::min<size_t>(1'000, one.log.size() - one.next);
      // The client states its newest unfinished message, and not how far it has fetched.
      size_t running = 0, fetched = one.next + waiting;
      for (const auto& [offset, end_s] : one.running) {
        if (end_s <= t) continue;
        ++running;
        if (waiting == 0) fetched = offset + 1;
      }
      result.report.queues.push_back({queue < retry_queue() ? queue : -1, static_cast<double>(running + waiting), 0});
      result.fetched.push_back(static_cast<double>(fetched));
    }
    return result;
  }

  double busy_share(int t) const {
    double seconds = 0;
    for (const Pod& pod : pods_) {
      for (int topic = 0; topic < scenario_.topics; ++topic) seconds += handled_by(pod, t, topic).seconds;
    }
    return std::min(1.0, seconds / std::clamp(t / 10 * 10, 1, 60) / scenario_.threads / std::max(1, members()));
  }

 private:
  static constexpr int kPollRecords = 500;  // Java's max.poll.records

  struct Queue {
    std::vector<double> log;  // arrival times
    size_t next = 0;          // the message that is handled next
    size_t delivered = 0;     // the first message whose handling has never started
    size_t committed = 0;
    std::deque<std::pair<size_t, double>> running;  // the offset and the end of each message after `committed`
    double free_s = 0;                              // when an orderly listener or a slow broker allows the next one
  };

  static Pod::Handled handled_by(const Pod& pod, int t, int topic) {
    Pod::Handled sum;
    for (int period = t / 10 - 6; period < t / 10; ++period) {
      const auto found = pod.handled.find({period, topic});
      if (found != pod.handled.end())
        sum = {sum.messages + found->second.messages, sum.seconds + found->second.seconds};
    }
    return sum;
  }

  int pick_queue() {
    const std::vector<double>& sums = scenario_.queue_weights;
    if (sums.empty()) return arrivals_.below(scenario_.queues_per_topic());
    return static_cast<int>(std::ranges::lower_bound(sums, arrivals_.uniform() * sums.back()) - sums.begin());
  }

  void produce(int t) {
    const int size = scenario_.queues_per_topic();
    const auto send = [&](double at) {
      if (scenario_.is_round_robin) return queues_[sent_++ % scenario_.queues].log.push_back(at);
      if (!scenario_.pick_topic) return queues_[arrivals_.below(scenario_.queues)].log.push_back(at);
      const int first = scenario_.pick_topic(t, arrivals_) * size;
      queues_[first + pick_queue()].log.push_back(at);
    };
    while (const auto retry = retries_.take_due(t + 1)) {
      queues_.back().log.push_back(retry->due_s);
      attempts_.push_back(retry->attempts);
    }
    for (int left = scenario_.batch ? scenario_.batch(t) : 0; left > 0; --left) send(t);
    const double hot_rate = scenario_.hot_rate ? scenario_.hot_rate(t) : 0;
    for (hot_due_ += hot_rate; hot_due_ >= 1; --hot_due_) queues_.front().log.push_back(t);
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
    pods_.back().free_s.assign(scenario_.threads, t);
  }

  void reconcile(int t, int replicas) {
    if (scenario_.deploys_at(t)) ++version_;
    const int unavailable = scenario_.missing_s > 0 ? 1 : 0;
    int old = 0, current = 0, available = 0;
    for (Pod& pod : pods_) {
      if (pod.stops_s) continue;
      if (pod.version == version_ && current == replicas) {
        pod.stops_s = t;
        continue;
      }
      ++(pod.version == version_ ? current : old);
      available += pod.version != version_ || (pod.is_member && t >= pod.joined_s + scenario_.ready_after) ? 1 : 0;
    }
    for (Pod& pod : pods_) {
      if (pod.stops_s || pod.version == version_ || available <= replicas - unavailable) continue;
      pod.stops_s = t;
      --available;
      old -= unavailable;
      replaces_s_ = t + scenario_.missing_s;
    }
    if (t < replaces_s_) return;
    const int surge = unavailable > 0 ? 0 : (scenario_.surge > 0 ? scenario_.surge : (replicas + 3) / 4);
    for (; current < replicas && old + current < replicas + surge; ++current)
      create_pod(t, scenario_.startup + random_.below(4));
  }

  void update_members(int t) {
    bool changed = false;
    std::erase_if(pods_, [&](const Pod& pod) {
      const bool is_gone = pod.stops_s && (!pod.is_member || t >= *pod.stops_s + scenario_.lingering);
      changed = changed || (is_gone && pod.is_member);
      if (is_gone && scenario_.cooperative_poll > 0) leave(pod, t);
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
    is_joining_ = is_joining_ || (changed && scenario_.cooperative_poll == 0);
    const auto is_in_poll = [t](const Pod& pod) { return !pod.stops_s && (pod.polled > 0 || pod.free_s[0] > t); };
    if (!is_joining_ || (scenario_.awaits_polls && std::ranges::any_of(pods_, is_in_poll))) return;
    is_joining_ = false;
    rebalance(t);
  }

  void rebalance(int t) {
    paused_until_s_ = t == 0 || scenario_.shared ? 0 : t + scenario_.pause;
    for (int queue = 0; queue <= retry_queue(); ++queue) {
      commit(queue, t);
      if (scenario_.repeats_uncommitted && !scenario_.shared) rewind(queue);
    }
    std::vector<Pod*> group;
    for (Pod& pod : pods_) {
      if (pod.is_member) group.push_back(&pod);
    }
    std::ranges::sort(group, {}, &Pod::rank);
    const int size = static_cast<int>(group.size()), slots = scenario_.slots();
    for (int i = 0, slot = 0; i < size; ++i) {
      group[i]->queues.clear();
      group[i]->fetched.clear();
      group[i]->polled = 0;
      const int count = scenario_.shared ? slots : slots / size + (i < slots % size ? 1 : 0);
      for (int n = 0; n < count; ++n, ++slot) {
        for (int queue = slot % slots; queue < scenario_.queues; queue += slots) group[i]->queues.push_back(queue);
      }
      if (i == 0 || scenario_.shared) group[i]->queues.push_back(retry_queue());
    }
  }

  void rewind(int queue) {
    queues_[queue].next = queues_[queue].committed;
    queues_[queue].running.clear();
  }

  bool has_next(int queue, int t) const {
    if (scenario_.is_unreadable && scenario_.is_unreadable(t)) return false;
    const Queue& one = queues_[queue];
    return one.next < one.log.size() && one.free_s < t + 1 && !(scenario_.blocked && scenario_.blocked(t, queue));
  }

  // Returns -1 if the pod has nothing to consume.
  int next_queue(Pod& pod, int t) {
    int oldest = -1;
    const bool fetches = scenario_.in_turns && pod.fetched.empty();
    if (scenario_.in_turns && pod.polled == 0 && is_joining_) return -1;
    const auto head = [this](int queue) {
      return std::max(queues_[queue].log[queues_[queue].next], queues_[queue].free_s);
    };
    for (const int queue : pod.queues) {
      if (!has_next(queue, t)) continue;
      if (fetches) pod.fetched.insert(pod.fetched.end(), queues_[queue].log.size() - queues_[queue].next, queue);
      if (oldest < 0 || head(queue) < head(oldest)) oldest = queue;
    }
    if (pod.fetched.empty()) return oldest;
    if (pod.uncommitted == 0) pod.uncommitted = std::min(scenario_.commit_after, static_cast<int>(pod.fetched.size()));
    if (pod.polled == 0) pod.polled = std::min(kPollRecords, static_cast<int>(pod.fetched.size()));
    --pod.polled;
    oldest = pod.fetched.front();
    pod.fetched.pop_front();
    return oldest;
  }

  void record(int queue, double arrived_s, double started_s) {
    if (scenario_.blocked && scenario_.blocked(static_cast<int>(arrived_s), queue)) return;
    if (arrived_s < scenario_.counts_from) return;
    ++counted_;
    late_ += started_s - arrived_s > scenario_.target ? 1 : 0;
  }

  // A POP consumer acknowledges each message by itself, so its offset counts the finished ones.
  void commit(int queue, double at_s) {
    Queue& one = queues_[queue];
    std::erase_if(one.running, [at_s](const auto& message) { return message.second <= at_s; });
    one.committed = one.running.empty() || scenario_.shared ? one.next - one.running.size() : one.running.front().first;
  }

  // Returns how long the handler takes.
  double call(const Pod& pod, double start_s, int attempt) {
    constexpr double kRejectionSeconds = 0.01;
    const bool is_rejected = dependency_.rejects(start_s);
    double seconds = kRejectionSeconds;
    if (!is_rejected) {
      seconds = scenario_.handling ? scenario_.handling(start_s, pod, random_) : scenario_.threads / scenario_.capacity;
      seconds =
          dependency_.call(start_s, seconds) + (scenario_.coldness ? seconds * scenario_.coldness(start_s, pod) : 0);
    }
    if (is_rejected || (scenario_.failing_share > 0 && random_.chance(scenario_.failing_share)))
      retries_.add(start_s + seconds, attempt);
    return seconds;
  }

  void handle(Pod& pod, int queue) {
    Queue& one = queues_[queue];
    pod.queue = queue;
    std::ranges::pop_heap(pod.free_s, std::greater());
    const double arrived_s = one.log[one.next], start_s = std::max({pod.free_s.back(), arrived_s, one.free_s});
    const double seconds = call(pod, start_s, queue == retry_queue() ? attempts_[one.next] + 1 : 1);
    if (scenario_.is_ordered) one.free_s = start_s + seconds;
    if (scenario_.delivery_rate > 0) one.free_s = start_s + 1 / scenario_.delivery_rate;
    if (one.next == one.delivered) record(queue, arrived_s, start_s);
    one.delivered = std::max(one.delivered, one.next + 1);
    one.running.emplace_back(one.next++, start_s + seconds);
    pod.free_s.back() = start_s + seconds;
    std::ranges::push_heap(pod.free_s, std::greater());
    if (scenario_.reported_threads == 0 && !scenario_.exports_busy_share) return;
    const double waiting_threads = std::max(0, scenario_.reported_threads - scenario_.threads);
    Pod::Handled& handled = pod.handled[{static_cast<int>(start_s + seconds) / 10, scenario_.topic_of(queue)}];
    ++handled.messages;
    handled.seconds += seconds + std::min(start_s - arrived_s, waiting_threads * seconds / scenario_.threads);
  }

  void consume(Pod& pod, int t) {
    for (double& free_s : pod.free_s) free_s = std::max<double>(free_s, t);
    while (t >= paused_until_s_ && pod.free_s.front() < t + 1) {
      const int queue = next_queue(pod, t);
      if (queue < 0) break;
      handle(pod, queue);
      if (pod.uncommitted == 1) {
        for (const int own : pod.queues) commit(own, pod.free_s.front());
      }
      pod.uncommitted = std::max(0, pod.uncommitted - 1);
    }
    if (scenario_.commit_after > 0 || (t + pod.phase) % scenario_.commit != 0) return;
    for (const int queue : pod.queues) commit(queue, t + 1);
    pod.handled.erase(pod.handled.begin(), pod.handled.lower_bound({t / 10 - 8, 0}));
  }

  void leave(const Pod& pod, int t) {
    for (const int queue : pod.queues) commit(queue, t);
    coordinator_.remove(pod.id, t);
  }

  // An evicted member finishes its poll, but cannot commit it.
  void evict(Pod& pod) {
    for (int i = 0; i < pod.uncommitted; ++i) handle(pod, pod.fetched[i]);
    for (const int queue : std::exchange(pod.queues, {})) rewind(queue);
    pod.fetched.clear();
    pod.uncommitted = 0;
  }

  // The consumer sends its next fetch before it returns a poll, so every other fetch has only the first new record.
  void fetch(Pod& pod, double at_s) {
    std::vector<std::pair<double, int>> records;
    for (const int queue : pod.queues) {
      const Queue& one = queues_[queue];
      for (size_t i = one.next; i < one.log.size() && one.log[i] <= at_s; ++i) records.emplace_back(one.log[i], queue);
    }
    // Kafka Streams, which commits by time, alternates between its partitions.
    if (scenario_.commit_after == 0) std::ranges::sort(records);
    if (pod.has_prefetched && !records.empty()) records.resize(1);
    pod.has_prefetched = !pod.has_prefetched;
    for (const auto& [arrived_s, queue] : records) pod.fetched.push_back(queue);
  }

  void poll(Pod& pod, double at_s) {
    const bool commits = scenario_.commit_after > 0 && coordinator_.accepts_commit(pod.id);
    const std::vector<int>& owned = coordinator_.poll(pod.id, at_s);
    for (const int queue : pod.queues) {
      const bool is_revoked = std::ranges::count(owned, queue) == 0;
      if (commits || is_revoked) commit(queue, at_s);
      if (is_revoked) std::erase(pod.fetched, queue);
    }
    pod.queues = owned;
    if (pod.fetched.empty()) fetch(pod, at_s);
    pod.uncommitted = std::min(scenario_.cooperative_poll, static_cast<int>(pod.fetched.size()));
  }

  void consume_polls(Pod& pod, int t) {
    constexpr double kEmptyPollSeconds = 0.5;
    double& free_s = pod.free_s.front();
    free_s = std::max<double>(free_s, t);
    while (free_s < t + 1) {
      if (pod.uncommitted == 0) poll(pod, free_s);
      if (pod.uncommitted == 0) {
        free_s += kEmptyPollSeconds;
        continue;
      }
      handle(pod, pod.fetched.front());
      pod.fetched.pop_front();
      --pod.uncommitted;
    }
    if (scenario_.commit_after > 0 || (t + pod.phase) % scenario_.commit != 0) return;
    if (!coordinator_.accepts_commit(pod.id)) return;
    for (const int queue : pod.queues) commit(queue, t + 1);
  }

  const Scenario& scenario_;
  Coordinator coordinator_{scenario_.queues};
  double hot_due_ = 0;
  Random arrivals_;
  Random random_;
  Dependency dependency_;
  RetrySchedule retries_;
  std::vector<int> attempts_;  // that have failed, for each message of the retry queue
  std::vector<Queue> queues_;  // the last one holds the retries
  std::vector<Pod> pods_;
  int pod_count_ = 0;
  int version_ = 0;
  size_t sent_ = 0;
  int paused_until_s_ = 0;
  int replaces_s_ = 0;  // No pod is created before this.
  bool is_joining_ = false;
  double counted_ = 0;
  double late_ = 0;
};

}  // namespace gantry::scaling::loop
