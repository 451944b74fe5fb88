#include "controller/elections/queue_survey.h"

#include <algorithm>
#include <array>
#include <utility>

#include "controller/elections/broker_identity.h"
#include "controller/metadata/log_comparison.h"
#include "controller/metadata/metadata_transfer.h"

namespace gantry::controller {

namespace {

constexpr MonotonicMs kQueuePassMs = 1'000;
constexpr std::size_t kQueueSetsPerTick = 50;

}  // namespace

struct QueueSurvey::Visit {
  std::string set;
  std::string master_address;
  std::vector<std::string> slave_addresses{};  // Yet to be compared.
  BrokerCall call{};
  bool has_all_topics = false;
  std::set<MetadataKey> topics{};
  std::set<MetadataKey> suspects{};
  std::set<MetadataKey> absent{};
  Comparisons comparisons{};
};

void QueueSurvey::tick() {
  if (!replica_.judges()) {
    visits_.clear();
    watched_.clear();
    return;
  }
  const auto& sets = replica_.state().sets();
  auto next = sets.upper_bound(last_set_);
  if (next == sets.end()) {
    if (replica_.now() - pass_began_ < kQueuePassMs) return;
    pass_began_ = replica_.now();
    next = sets.begin();
    const auto is_removed = [&](const auto& entry) { return replica_.state().find(entry.first) == nullptr; };
    std::erase_if(visits_, is_removed);
    std::erase_if(watched_, is_removed);
  }
  for (std::size_t visited = 0; visited < kQueueSetsPerTick && next != sets.end(); ++visited, ++next) {
    if (visits_.size() >= kSetsAtOnce) return;
    last_set_ = next->first;
    visit_if_due(next->second);
  }
}

void QueueSurvey::visit_if_due(const replication::ReplicaSet& set) {
  const MonotonicMs now = replica_.now();
  Watched& watched = watched_[set.broker_name];
  if (watched.master_epoch != set.master_epoch || watched.sync_state_set_epoch != set.sync_state_set_epoch) {
    watched.master_epoch = set.master_epoch;
    watched.sync_state_set_epoch = set.sync_state_set_epoch;
    watched.all_topics_at = watched.recheck_at = now + kSettleMs;
    visits_.erase(set.broker_name);
    if (set.master_id) watched.comparisons.erase(std::string(set.master_address()));
  }
  const bool has_all_topics = now >= watched.all_topics_at;
  const bool needs_recheck = now >= watched.recheck_at && !(watched.suspects.empty() && watched.absent.empty());
  if (!set.master_id || !(has_all_topics || needs_recheck) || visits_.contains(set.broker_name)) return;

  const auto owner = std::make_shared<Visit>(Visit{set.broker_name, std::string(set.master_address())});
  visits_[set.broker_name] = owner;
  Visit& visit = *owner;
  visit.call = while_alive(members_only(call_, replica_, set.broker_name), owner);
  visit.has_all_topics = has_all_topics;
  for (const std::int64_t id : set.sync_state_set) {
    if (id != set.master_id) visit.slave_addresses.emplace_back(set.address_of(id));
  }
  if (visit.slave_addresses.empty()) return end_visit(visit, true);
  read_topics(visit, set);
}

// The list is read for a recheck too, so that a deleted topic is forgotten.
void QueueSurvey::read_topics(Visit& visit, const replication::ReplicaSet& set) {
  static constexpr std::array kTopicRequest{wire::request_code::kGetAllTopicConfig};
  const SystemTopics system{set.cluster_name, set.broker_name};
  read_metadata(
      visit.call, visit.master_address, kTopicRequest, [this, &visit, system](const Result<MetadataPtr>& master) {
        if (!master || (*master)->unknown.contains(MetadataTable::topics)) return end_visit(visit, false);
        const Watched& watched = watched_.at(visit.set);
        visit.topics = application_topics(**master, system);
        std::erase_if(visit.topics, [&](const MetadataKey& topic) {
          return !visit.has_all_topics && !watched.suspects.contains(topic) && !watched.absent.contains(topic);
        });
        compare_next_slave(visit);
      });
}

void QueueSurvey::compare_next_slave(Visit& visit) {
  if (visit.slave_addresses.empty()) return end_visit(visit, true);
  compare_queue_ends(visit.call, visit.master_address, visit.slave_addresses.back(), visit.topics,
                     [this, &visit](const Result<QueueComparison>& queues) {
                       if (!queues) return end_visit(visit, false);
                       compare_log(visit, *queues);
                     });
}

// A log can only come to differ while its broker is out of sync, so a recheck keeps the last finding.
void QueueSurvey::compare_log(Visit& visit, QueueComparison queues) {
  const std::string& slave = visit.slave_addresses.back();
  const Comparisons& earlier = watched_.at(visit.set).comparisons;
  if (const auto found = earlier.find(slave); found != earlier.end())
    queues.other_messages_at = found->second.other_messages_at;
  auto go_on = [this, &visit, queues](std::optional<std::int64_t> offset) mutable {
    queues.other_messages_at = offset;
    add_comparison(visit, std::move(queues));
    visit.slave_addresses.pop_back();
    compare_next_slave(visit);
  };
  if (!visit.has_all_topics) return go_on(queues.other_messages_at);
  find_other_messages(visit.call, visit.master_address, slave, go_on);
}

void QueueSurvey::add_comparison(Visit& visit, QueueComparison queues) {
  // A broker that denies the requests would otherwise be asked for every topic at each recheck.
  if (queues.unknown.empty()) visit.absent.insert(queues.absent.begin(), queues.absent.end());
  const auto is_new = [&](const MetadataKey& topic) {
    visit.suspects.insert(topic);
    return !watched_.at(visit.set).suspects.contains(topic);
  };
  std::size_t unconfirmed = std::erase_if(queues.differing, is_new);
  unconfirmed +=
      std::erase_if(queues.short_queues, [&](const auto& queue) { return is_new({.topic = queue.first.topic}); });
  std::erase_if(queues.renumbered, is_new);
  if (queues.unknown.empty() && (unconfirmed > 0 || !queues.absent.empty()))
    queues.unknown = "some topics have yet to be compared again";
  queues.absent.clear();
  visit.comparisons[visit.slave_addresses.back()] = std::move(queues);
}

// After an incomplete visit, the last findings stay.
void QueueSurvey::end_visit(Visit& visit, bool is_complete) {
  const MonotonicMs now = replica_.now();
  Watched& watched = watched_.at(visit.set);
  watched.recheck_at = now + (is_complete ? kRecheckMs : kRetryMs);
  if (visit.has_all_topics) watched.all_topics_at = now + (is_complete ? kAllTopicsMs : kRetryMs);
  if (is_complete) {
    watched.suspects = std::move(visit.suspects);
    watched.absent = std::move(visit.absent);
    watched.comparisons = std::move(visit.comparisons);
  }
  visits_.erase(visits_.find(visit.set));
}

const QueueSurvey::Comparisons& QueueSurvey::comparisons(std::string_view set) const {
  static const Comparisons kNone;
  const auto found = watched_.find(set);
  return found == watched_.end() ? kNone : found->second.comparisons;
}

}  // namespace gantry::controller
