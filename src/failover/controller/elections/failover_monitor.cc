#include "controller/elections/failover_monitor.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <chrono>
#include <utility>

namespace gantry::controller {

namespace {

// The pause between scans grows with their cost.
constexpr MonotonicMs kScanPauseMinMs = 500, kScanPauseMaxMs = 3'000, kScanPausePerBrokerMs = 3;
constexpr MonotonicMs kHourMs = 3'600'000;
constexpr MonotonicMs kStuckSlaveMs = 30'000;
constexpr std::size_t kScannedPerTick = 200;
constexpr std::size_t kAlertExamplesMax = 5;
constexpr std::size_t kRefusedBrokersMax = 1'000;  // Further ones are logged but not counted.
constexpr MonotonicMs kRefusedKeptMs = 30'000;     // A refused broker retries about every 5 s.

// The names are escaped, because nothing has validated them.
std::string broker_label(const Heartbeat& broker) {
  return fmt::format("{:?} id {} at {:?}", broker.broker_name, broker.broker_id, broker.address);
}

}  // namespace

FailoverMonitor::FailoverMonitor(const Replica& replica, const Config& config, std::optional<JavaStore> java_store,
                                 const ReplicaSurvey* survey, const StallWatch* stalls, const QueueSurvey* queues)
    : replica_(replica),
      config_(config),
      java_store_(std::move(java_store)),
      survey_(survey),
      stalls_(stalls),
      queues_(queues) {}

FailoverHealth FailoverMonitor::health() const {
  FailoverHealth health = health_;
  if (auto alert = certificate_alert(certificates_, replica_.wall_ms() / 1'000, config_))
    health.alerts.push_back(std::move(*alert));
  for (const auto& [kind, event] : events_) {
    if (replica_.now() >= event.until) continue;
    health.alerts.push_back(event.alert);
    health.elected_short_log |= kind == "short_log_elected";
  }
  std::ranges::stable_partition(health.alerts, &Alert::critical);
  return health;
}

void FailoverMonitor::on_caught_up(const replication::ReplicaSet& set, std::int32_t stored_epoch) {
  raise_for_an_hour(caught_up_alert(set, stored_epoch));
}

void FailoverMonitor::on_short_master(const replication::ReplicaSet& set, const ShortLog& log) {
  raise_for_an_hour(short_master_alert(set, log));
}

void FailoverMonitor::raise_for_an_hour(const Alert& alert) {
  events_[alert.kind] = {alert, replica_.now() + kHourMs};
  spdlog::warn("controller: {}; {}", alert.message, alert.advice);
}

void FailoverMonitor::tick() {
  if (replica_.now() >= next_certificate_check_at_) {
    next_certificate_check_at_ = replica_.now() + kHourMs;
    if (const auto alert = certificate_alert(certificates_, replica_.wall_ms() / 1'000, config_)) warn(*alert);
  }
  if (!replica_.has_state() || replica_.now() < next_scan_at_) return;
  if (scan_.next_broker) {
    scan_.next_broker = replica_.liveness().visit_alive(*scan_.next_broker, kScannedPerTick, replica_.now(),
                                                        [this](const Heartbeat& broker) { count_if_unknown(broker); });
  }
  if (scan_.next_broker || !scan_sets()) return;
  scan_refused();
  publish();
  scan_ = Scan();
  const auto brokers = static_cast<MonotonicMs>(replica_.liveness().size());
  next_scan_at_ = replica_.now() + std::clamp(brokers * kScanPausePerBrokerMs, kScanPauseMinMs, kScanPauseMaxMs);
}

void FailoverMonitor::count_if_unknown(const Heartbeat& broker) {
  if (replica_.member(broker.cluster_name, broker.broker_name, broker.broker_id)) return;
  if (++scan_.found.unknown_brokers <= kAlertExamplesMax) scan_.unknown_examples.push_back(broker_label(broker));
}

void FailoverMonitor::scan_refused() {
  const MonotonicMs now = replica_.now();
  std::erase_if(refused_, [&](const auto& entry) { return now - entry.second.at > kRefusedKeptMs; });
  for (const auto& [key, refused] : refused_) {
    const auto& [cluster_name, broker_name, id] = key;
    const bool already_counted = replica_.liveness().alive(cluster_name, broker_name, id, now);
    if (!already_counted) count_if_unknown({cluster_name, broker_name, id, refused.address});
  }
}

bool FailoverMonitor::scan_sets() {
  const auto& sets = replica_.state().sets();
  auto set = sets.upper_bound(scan_.last_set);
  for (std::size_t visited = 0; set != sets.end() && visited < kScannedPerTick; ++set, ++visited) {
    scan_.last_set = set->first;
    scan_set(set->second);
  }
  return set == sets.end();
}

void FailoverMonitor::scan_set(const replication::ReplicaSet& set) {
  FailoverHealth& found = scan_.found;
  if (set.members.size() >= kBrokerIdsWarning && ++found.sets_near_id_limit <= kAlertExamplesMax)
    found.alerts.push_back(broker_id_limit_alert(set, replica_.facts(set.broker_name), config_));
  if (const StateAge age = replica_.state_age(set);
      age != StateAge::current && ++found.sets_behind_brokers <= kAlertExamplesMax) {
    found.alerts.push_back(set.unconfirmed()
                               ? state_unconfirmed_alert(set)
                               : state_behind_alert(set, replica_.facts(set.broker_name), age == StateAge::old));
  }
  for (const auto& lack : survey_ ? survey_->lacks(set) : std::vector<ReplicaSurvey::Lack>()) {
    if (++found.slaves_lacking_metadata > kAlertExamplesMax) continue;
    found.alerts.push_back(
        metadata_missing_alert(set.broker_name, set.address_of(lack.broker_id), describe_keys(lack.keys)));
  }
  if (const auto candidate = replica_.withheld_candidate(set.broker_name);
      candidate && ++found.elections_withheld <= kAlertExamplesMax)
    found.alerts.push_back(election_withheld_alert(set, *candidate));
  if (const auto log = replica_.rejected_log(set.broker_name); log && ++found.elections_withheld <= kAlertExamplesMax)
    found.alerts.push_back(short_log_alert(set, *log));
  if (const auto stall = stalls_ ? stalls_->stall(set) : std::nullopt;
      stall && ++found.sets_stalled <= kAlertExamplesMax)
    found.alerts.push_back(stall_alert(set.broker_name, stall->confirm_offset, stall->stuck_slaves));
  if (queues_) scan_queues(set);
  if (replica_.judges()) scan_followers(set);
}

void FailoverMonitor::scan_queues(const replication::ReplicaSet& set) {
  for (const auto& [address, slave] : queues_->comparisons(set.broker_name)) {
    if (!judge_fitness(slave).is_unfit() && slave.renumbered.empty()) continue;
    if (++scan_.found.slaves_with_mismatched_queues > kAlertExamplesMax) continue;
    const auto raise = [&](const std::set<MetadataKey>& topics, std::string_view where, std::string_view remedy) {
      if (topics.empty()) return;
      scan_.found.alerts.push_back(
          queue_mismatch_alert(set.broker_name, address, describe_keys(topics), where, remedy));
    };
    raise(slave.short_topics(), "earlier", kShortQueueRemedy);
    raise(slave.renumbered, "later", kRenumberedQueueRemedy);
    raise(slave.differing, "later", kStaleTopicRemedy);
    if (slave.other_messages_at)
      scan_.found.alerts.push_back(other_messages_alert(set.broker_name, address, *slave.other_messages_at));
  }
}

// Apache's slave cannot cut its log in the middle of a message, and then stays at its epoch until it is restarted.
void FailoverMonitor::scan_followers(const replication::ReplicaSet& set) {
  if (!set.master_id || set.sync_state_set.size() == set.members.size()) return;
  const std::vector<replication::BrokerFacts> brokers = replica_.facts(set.broker_name);
  const std::int32_t master_epoch = replication::facts_of(brokers, *set.master_id).epoch;
  for (const replication::BrokerFacts& broker : brokers) {
    if (!broker.alive || set.in_sync(broker.broker_id) || broker.epoch <= 0 || broker.epoch >= master_epoch) continue;
    const auto key = std::tuple(set.broker_name, broker.broker_id, broker.max_offset);
    const auto earlier = behind_since_.find(key);
    const MonotonicMs since = scan_.behind_since[key] =
        earlier == behind_since_.end() ? replica_.now() : earlier->second;
    if (replica_.now() - since >= kStuckSlaveMs && ++scan_.stuck_slaves <= kAlertExamplesMax)
      scan_.found.alerts.push_back(stuck_slave_alert(set, broker));
  }
}

void FailoverMonitor::publish() {
  health_ = std::move(scan_.found);
  behind_since_ = std::move(scan_.behind_since);
  // A follower can receive a new broker's heartbeat just before it applies the registration, so one scan is no proof.
  if (!std::exchange(unknown_in_previous_scan_, health_.unknown_brokers > 0)) health_.unknown_brokers = 0;
  // The same holds for a heartbeat with the epoch of an election that it has yet to apply.
  if (!std::exchange(behind_in_previous_scan_, health_.sets_behind_brokers > 0)) {
    health_.sets_behind_brokers = 0;
    std::erase_if(health_.alerts, [](const Alert& alert) { return alert.kind == "state_behind_brokers"; });
  }
  const bool has_sets = replica_.state().sets().size() > 0;
  health_.import_pending = java_store_ && !has_sets;
  auto& alerts = health_.alerts;
  if (health_.unknown_brokers > 0)
    alerts.insert(alerts.begin(),
                  unknown_brokers_alert(health_.unknown_brokers, scan_.unknown_examples, has_sets, config_));
  if (health_.import_pending) alerts.insert(alerts.begin(), import_pending_alert(*java_store_, config_));
  for (const Alert& alert : alerts) warn(alert);
}

void FailoverMonitor::on_unknown_registration(const Heartbeat& broker) {
  warn("unknown_registration",
       fmt::format("refused to register broker {}: its replica set or id is unknown", broker_label(broker)));
  BrokerKey key(broker.cluster_name, broker.broker_name, broker.broker_id);
  if (refused_.size() < kRefusedBrokersMax || refused_.contains(key))
    refused_[std::move(key)] = {std::string(broker.address), replica_.now()};
}

void FailoverMonitor::on_broker_id_assigned(std::string_view broker_name) {
  const replication::ReplicaSet* set = replica_.state().find(broker_name);
  if (set && set->members.size() >= kBrokerIdsWarning)
    warn(broker_id_limit_alert(*set, replica_.facts(broker_name), config_));
}

bool FailoverMonitor::awaits_import(std::string_view cluster_name, std::string_view broker_name) const {
  if (replica_.state().find(broker_name)) return false;
  return replica_.liveness().any_alive(cluster_name, broker_name, replica_.now()) ||
         std::ranges::any_of(refused_, [&](const auto& entry) { return std::get<1>(entry.first) == broker_name; });
}

void FailoverMonitor::warn(std::string_view cause, std::string_view message) {
  net::LogLimit& limit = log_limits_.try_emplace(std::string(cause), std::chrono::minutes(1)).first->second;
  if (limit.admit(net::LogLimit::Clock::time_point(std::chrono::milliseconds(replica_.now()))))
    spdlog::warn("controller: {}", message);
}

void FailoverMonitor::warn(const Alert& alert) { warn(alert.kind, alert.message + "; " + alert.advice); }

}  // namespace gantry::controller
