#include "kafka/reader/wait_reader.h"

#include "net/clock.h"

namespace gantry::kafka {

void WaitReader::fill(const std::vector<Reading>& readings, Clock::time_point read_at, AdminClient& admin,
                      RecordProber& prober, std::chrono::milliseconds time_limit) {
  const Trackers trackers = observe(readings, read_at);
  read_stable_ends(trackers, admin);
  if (probe(trackers, &WaitTracker::urgent_probes, prober, time_limit))
    probe(trackers, &WaitTracker::urgent_probes, prober, time_limit);

  const std::int64_t now_unix_ms = net::unix_now_ms();
  const std::lock_guard lock(mutex_);
  for (std::size_t i = 0; i < readings.size(); ++i) {
    trackers[i]->apply(*readings[i].group, now_unix_ms);
    if (!trackers[i]->deferred_probes().empty()) with_deferred_.insert(trackers[i]);
  }
}

WaitReader::Trackers WaitReader::observe(const std::vector<Reading>& readings, Clock::time_point now) {
  const std::lock_guard lock(mutex_);
  if (now >= sweep_at_) {
    std::erase_if(trackers_, [&](const auto& entry) { return now - entry.second->read_at() > kForgetAfter; });
    sweep_at_ = now + std::chrono::minutes(1);
  }
  Trackers trackers;
  for (const auto& [query, group] : readings) {
    std::shared_ptr<WaitTracker>& tracker = trackers_[*query];
    if (!tracker) tracker = std::make_shared<WaitTracker>();
    tracker->observe(*group, now);
    trackers.push_back(tracker);
  }
  return trackers;
}

void WaitReader::read_stable_ends(const Trackers& trackers, AdminClient& admin) {
  std::set<TopicPartition> standing;
  std::unique_lock lock(mutex_);
  for (const auto& tracker : trackers) {
    for (TopicPartition& partition : tracker->standing_partitions()) standing.insert(std::move(partition));
  }
  if (standing.empty()) return;
  lock.unlock();
  const Offsets stable_ends = admin.stable_ends({standing.begin(), standing.end()});
  lock.lock();
  for (const auto& tracker : trackers) tracker->set_stable_ends(stable_ends);
}

bool WaitReader::probe(const Trackers& trackers, SelectProbes select, RecordProber& prober,
                       std::chrono::milliseconds time_limit) {
  std::vector<WaitTracker::LogEnds> of_each;
  WaitTracker::LogEnds all;
  std::unique_lock lock(mutex_);
  const auto requested_at = Clock::now();
  for (const auto& tracker : trackers) {
    of_each.push_back(std::invoke(select, *tracker));
    all.insert(of_each.back().begin(), of_each.back().end());
  }
  lock.unlock();
  const NextRecords records = prober.probe(all, time_limit);
  lock.lock();
  for (std::size_t i = 0; i < trackers.size(); ++i) trackers[i]->store(of_each[i], records, requested_at);
  return records.size() == all.size();
}

bool WaitReader::has_deferred_probes() const {
  const std::lock_guard lock(mutex_);
  return !with_deferred_.empty();
}

void WaitReader::run_deferred_probes(RecordProber& prober, std::chrono::milliseconds time_limit) {
  std::unique_lock lock(mutex_);
  const Trackers trackers(with_deferred_.begin(), with_deferred_.end());
  with_deferred_.clear();
  lock.unlock();
  probe(trackers, &WaitTracker::deferred_probes, prober, time_limit);
}

}  // namespace gantry::kafka
