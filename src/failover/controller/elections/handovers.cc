#include "controller/elections/handovers.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <array>
#include <set>
#include <utility>
#include <vector>

#include "base/invariant.h"
#include "controller/elections/broker_identity.h"
#include "controller/elections/broker_requests.h"
#include "controller/elections/broker_settings.h"
#include "controller/elections/handover_state.h"
#include "controller/metadata/copy_time.h"
#include "wire/codes.h"

namespace gantry::controller {

using replication::ReplicaSet;

namespace {

constexpr MonotonicMs kIdentifyTimeoutMs = 300;
constexpr MonotonicMs kDemoteTimeoutMs = 1'500;
constexpr MonotonicMs kAfterDemoteMs = 100;      // For the slaves to see their connections end.
constexpr MonotonicMs kNoticeTimeoutMs = 7'000;  // A broker can sleep for 5 s while it changes its role.
constexpr MonotonicMs kLoweringMaxMs = 1'500;    // Of that time.
constexpr std::size_t kLoweredAtOnce = 64;
constexpr MonotonicMs kRouteTimeoutMs = 300;  // Of one request, and the wait if no name server can be asked.
constexpr MonotonicMs kObserveAfterMs = 500;
constexpr MonotonicMs kPlaceholderWaitMs = 3'000;  // For another slave to join before the old master connects.
constexpr MonotonicMs kFirstReportWaitMs = 1'000;
constexpr MonotonicMs kRouteWaitMaxMs = 1'500;
constexpr MonotonicMs kRoutePollMs = 20;
constexpr MonotonicMs kRestoreMaxMs = 5'000;
constexpr int kRestoresMax = 3;              // The copy that the broker had begun as a slave can still remove topics.
constexpr std::size_t kNameServersMax = 8;   // Further ones are not polled.
constexpr std::size_t kHeldReadersMax = 64;  // Of one set. Further ones get their response at once.

}  // namespace

std::string_view to_string(Handovers::Step step) {
  switch (step) {
    case Handovers::Step::demote: return "demote";
    case Handovers::Step::promote: return "promote";
    case Handovers::Step::restore: return "restore";
    case Handovers::Step::route: return "route";
    case Handovers::Step::reconnect: return "reconnect";
    case Handovers::Step::replicate: break;
  }
  return "replicate";
}

void Handovers::begin(const ReplicaSet& set, MetadataPtr inheritance) {
  if (!set.master_id) return;
  auto handover = std::make_shared<Handover>();
  handover->name = set.broker_name;
  handover->call = members_only(call_, replica_, set.broker_name);
  handover->master_epoch = set.master_epoch;
  handover->began = replica_.now();
  handover->holding = set.previous_master_id && set.sync_state_set.size() == 1;
  handover->urgent = set.previous_master_id.has_value();
  handover->members_connected = !set.previous_master_id;
  handover->kept = replica_.kept_after_promotion(set);
  if (!handover->kept.empty()) handover->first_report_epoch = set.sync_state_set_epoch - 1;
  handover->inheritance = std::move(inheritance);
  if (const auto replaced = std::exchange(handovers_[set.broker_name], handover)) release_readers(*replaced, false);
  const auto& history = set.elections;
  const bool after_stop = history.size() > 1 && history[history.size() - 2].is_planned_stop();
  const bool stopped =
      after_stop && history.back().reason == replication::ElectionReason::operator_designated && handover->inheritance;
  handover->reads_stopped_master =
      after_stop && !stopped && history.back().reason != replication::ElectionReason::operator_designated;
  // A planned switch has lowered the offsets by its own comparison.
  if (const QueueComparison* queues = stopped ? nullptr : replica_.comparison(set, *set.master_id))
    handover->unfit_master.short_queues = queues->short_queues;
  enter(*handover, stopped ? Step::promote : Step::demote, 0);
}

void Handovers::admit() {
  for (const bool urgent : {true, false}) {
    for (const auto& [name, handover] : handovers_) {
      if (turns_.full()) return;
      if (handover->admitted || handover->urgent != urgent) continue;
      handover->admitted = true;
      handover->turn = turns_.take(replica_.now());
      const ReplicaSet* set = replica_.state().find(name);
      if (!tune_brokers_ || !set) continue;
      for (const auto& member : set->members) {
        if (alive(*set, member.broker_id)) tune(*handover, member.address);
      }
    }
  }
}

// The setting stays, so a leader that dies leaves nothing to undo.
void Handovers::tune(Handover& handover, const std::string& address) {
  ask(handover, address, wire::make_request(wire::request_code::kGetBrokerConfig), kNoticeTimeoutMs,
      [address](Handover& same, const Result<wire::Command>& config) {
        const auto settings = settings_in(config);
        if (!settings || settings->ha_heartbeat_ms <= recommended_settings().ha_heartbeat_ms) return;
        wire::Command update = wire::make_request(wire::request_code::kUpdateBrokerConfig);
        update.body = fmt::format("haSendHeartbeatInterval={}\n", recommended_settings().ha_heartbeat_ms);
        ask(same, address, std::move(update), kNoticeTimeoutMs,
            [address](Handover& /*handover*/, const Result<wire::Command>& response) {
              if (succeeded(response)) {
                spdlog::info("controller: set haSendHeartbeatInterval={} on {}", recommended_settings().ha_heartbeat_ms,
                             address);
              } else {
                spdlog::warn("controller: cannot set haSendHeartbeatInterval on {}: {}", address, problem_of(response));
              }
            });
      });
}

void Handovers::tick(bool enabled) {
  turns_.tick(replica_.now());
  if (!enabled || !replica_.judges()) {
    resumed_in_ = 0;
    for (const auto& [name, handover] : std::exchange(handovers_, {})) release_readers(*handover, true);
    return;
  }
  if (std::exchange(resumed_in_, replica_.leadership().term) != replica_.leadership().term) {
    for (const auto& [name, set] : replica_.state().sets()) {
      if (set.master_id && !handovers_.contains(name)) resume(set);
    }
  }
  admit();
  const MonotonicMs now = replica_.now();
  for (auto next = handovers_.begin(); next != handovers_.end();) {
    Handover& handover = *next->second;
    const bool goes_on = !handover.admitted || now < handover.due || advance(handover);
    if (!goes_on || now - handover.began >= kHoldMaxMs) release_readers(handover, !goes_on);
    next = goes_on ? std::next(next) : handovers_.erase(next);
  }
}

void Handovers::resume(const ReplicaSet& set) {
  const bool recent =
      set.history().size() > 1 && set.elections.back().proposed_at_ms > replica_.wall_ms() - kGiveUpAfterMs;
  const bool reconnecting = recent && std::ranges::any_of(replica_.facts(set.broker_name), [&](const auto& broker) {
                              return set.in_sync(broker.broker_id) && broker.epoch < set.master_epoch;
                            });
  const auto is_absent = [&](const replication::Member& member) { return is_out_of_sync(set, member.broker_id); };
  if (!reconnecting && std::ranges::none_of(set.members, is_absent)) return;
  begin(set);
  handovers_.at(set.broker_name)->urgent = false;
  handovers_.at(set.broker_name)->members_connected = !reconnecting;
}

bool Handovers::advance(Handover& handover) {
  const ReplicaSet* set = replica_.state().find(handover.name);
  if (!set || set->master_epoch != handover.master_epoch) return false;
  if (!invariant(set->master_id.has_value(), "a set keeps its master within an epoch")) return false;
  if (replica_.state_age(*set) == StateAge::old) return false;
  if (replica_.now() - handover.began > kGiveUpAfterMs) return false;
  const bool is_report_overdue =
      handover.progress.step == Step::replicate && replica_.now() - handover.step_began >= kFirstReportWaitMs;
  if (is_report_overdue || handover.first_report_epoch != set->sync_state_set_epoch - 1) handover.kept.clear();
  handover.members_connected |= set->sync_state_set.size() == 1 && handover.kept.empty();
  for (const auto& member : set->members) observe(handover, *set, member.broker_id);
  if (handover.progress.step == Step::restore) restore(handover, *set);
  if (handover.awaited > 0) return true;
  switch (handover.progress.step) {
    case Step::demote: demote(handover, *set); break;
    case Step::promote: promote(handover, *set); break;
    case Step::restore: break;
    case Step::route: await_route(handover, *set); break;
    case Step::reconnect:
    case Step::replicate: return replicate(handover, *set);
  }
  return true;
}

// The step runs at a later tick.
void Handovers::enter(Handover& handover, Step step, MonotonicMs delay_ms) {
  handover.progress.step = step;
  handover.step_began = handover.due = replica_.now() + delay_ms;
  handover.awaited = 0;
}

void Handovers::demote(Handover& handover, const ReplicaSet& set) {
  const auto old = set.previous_master_id;
  if (!old || old == set.master_id || !set.member(*old)) return enter(handover, Step::promote, 0);
  handover.awaited = 1;
  if (std::exchange(handover.reads_stopped_master, false) && alive(set, *old))
    return read_stopped_master(handover, set);
  if (alive(set, *old) || handover.old_master_identified) {
    return notify(handover, set, *old, kDemoteTimeoutMs, [this](Handover& same, const Result<wire::Command>& response) {
      if (same.progress.step == Step::demote) enter(same, Step::promote, succeeded(response) ? kAfterDemoteMs : 0);
    });
  }
  // A master without heartbeats may still be taking sends. One that hangs must not delay its successor for as long as a
  // notice may take.
  ask(handover, std::string(set.address_of(*old)), wire::make_request(wire::request_code::kGetBrokerEpochCache),
      kIdentifyTimeoutMs, [this](Handover& same, const Result<wire::Command>& response) {
        same.old_master_identified = succeeded(response);
        enter(same, same.old_master_identified ? Step::demote : Step::promote, 0);
      });
}

// A switch was given up, and another broker stands in for the stopped master, whose metadata it may lack. Once that
// broker has been the master, its own metadata is newer.
void Handovers::read_stopped_master(Handover& handover, const ReplicaSet& set) {
  if (replication::facts_of(replica_.facts(set.broker_name), *set.master_id).epoch >= set.master_epoch)
    return enter(handover, Step::demote, 0);
  read_metadata(while_alive(handover.call, handover.weak_from_this()),
                std::string(set.address_of(*set.previous_master_id)), kMetadataRequests,
                [this, &handover](const Result<MetadataPtr>& metadata) {
                  if (metadata) handover.inheritance = *metadata;
                  enter(handover, Step::demote, 0);
                });
}

// Reads the role of a broker that has not responded to its notice.
void Handovers::observe(Handover& handover, const ReplicaSet& set, std::int64_t broker_id) {
  Handover::Broker& broker = handover.brokers[broker_id];
  if (!broker.observe_at || replica_.now() < *broker.observe_at || broker.observing) return;
  broker.observing = true;
  broker.observe_at = replica_.now() + kRepeatMs;
  ask(handover, std::string(set.address_of(broker_id)), wire::make_request(wire::request_code::kGetBrokerConfig),
      kDemoteTimeoutMs, [this, broker_id](Handover& same, const Result<wire::Command>& response) {
        Handover::Broker& observed = same.brokers[broker_id];
        observed.observing = false;
        const auto settings = settings_in(response);
        if (settings && settings->blocked && !observed.notified) {
          same.progress.blocked.insert(broker_id);
        } else {
          same.progress.blocked.erase(broker_id);
          if (!observed.in_flight) observed.observe_at.reset();
        }
        if (same.progress.step == Step::demote && settings && !settings->acts_as_master) enter(same, Step::promote, 0);
      });
}

// Otherwise the groups would skip the next messages of these queues.
void Handovers::lower_offsets(Handover& handover, const ReplicaSet& set) {
  static constexpr std::array kOffsets{wire::request_code::kGetAllConsumerOffset};
  handover.lowering = std::make_shared<bool>();
  if (handover.inheritance)
    handover.inheritance =
        std::make_shared<BrokerMetadata>(with_offsets_for(handover.unfit_master, *handover.inheritance));
  const BrokerCall call = while_alive(handover.call, handover.lowering);
  const std::string master(set.master_address());
  read_metadata(call, master, kOffsets, [call, master, &handover](const Result<MetadataPtr>& stored) {
    std::vector<wire::Command> requests;
    const BrokerMetadata lowered = stored ? with_offsets_for(handover.unfit_master, **stored) : BrokerMetadata();
    for (const auto& [key, offset] : lowered.entries) {
      if (offset != (*stored)->entries.at(key))
        requests.push_back(request_to_close({.key = key, .wanted = offset, .writable = true}));
    }
    const auto send = [call, master, requests](std::size_t index, const TaskDone& done) {
      call(master, requests[index], kLoweringMaxMs, [done](const Result<wire::Command>&) { done(); });
    };
    for_each_index(requests.size(), kLoweredAtOnce, send, [&handover] { handover.unfit_master = {}; });
  });
}

void Handovers::promote(Handover& handover, const ReplicaSet& set) {
  const std::int64_t master = *set.master_id;
  if (!replication::is_alive(replica_.facts(set.broker_name), master)) {
    handover.lowering.reset();
    handover.unfit_master = {};
    return enter(handover, Step::replicate, 0);
  }
  if (!handover.unfit_master.short_queues.empty()) {
    if (!handover.lowering) lower_offsets(handover, set);
    if (replica_.now() - handover.step_began < kLoweringMaxMs) return;
    spdlog::warn(
        "controller: groups may skip messages in {} of {}: the new master has not lowered their offsets in time",
        describe_keys(std::exchange(handover.unfit_master, {}).short_topics()), set.broker_name);
  }
  const MonotonicMs used_ms = std::exchange(handover.lowering, nullptr) ? replica_.now() - handover.step_began : 0;
  handover.awaited = 1;
  notify(handover, set, master, kNoticeTimeoutMs - std::min(used_ms, kLoweringMaxMs),
         [this, address = std::string(set.master_address())](Handover& same, const Result<wire::Command>& response) {
           if (!succeeded(response)) return enter(same, same.inheritance ? Step::restore : Step::replicate, 0);
           ask(same, address, wire::make_request(wire::request_code::kGetBrokerConfig), kDemoteTimeoutMs,
               [this](Handover& again, const Result<wire::Command>& config) {
                 if (auto settings = settings_in(config)) {
                   settings->name_servers.resize(std::min(settings->name_servers.size(), kNameServersMax));
                   again.name_servers.insert(settings->name_servers.begin(), settings->name_servers.end());
                   again.progress.min_in_sync = settings->min_in_sync;
                   again.slave_silence_ms = std::clamp<MonotonicMs>(settings->ha_heartbeat_ms, 0, kEagerForMs);
                 }
                 enter(again, again.inheritance ? Step::restore : Step::route, 0);
               });
         });
}

// Ends when a reading of the new master shows nothing essential missing.
void Handovers::restore(Handover& handover, const ReplicaSet& set) {
  const bool failed = replica_.now() - handover.step_began >= kRestoreMaxMs + extra_copy_ms(*handover.inheritance) ||
                      (handover.awaited == 0 && handover.restores >= kRestoresMax);
  if (failed) {
    spdlog::warn("controller: the new master of {} {}", set.broker_name, handover.progress.not_restored);
    handover.restoring.reset();
    return enter(handover, Step::route, 0);
  }
  if (handover.awaited > 0) return;
  handover.awaited = 1;
  handover.restoring = std::make_shared<bool>();
  if (handover.restores++ == 0)
    handover.progress.not_restored = "may lack topics or groups of the old master: it does not respond";
  copy_metadata(while_alive(handover.call, handover.restoring),
                {handover.inheritance, std::string(set.master_address()), {set.cluster_name, set.broker_name}, true},
                [this, &handover,
                 system = SystemTopics{set.cluster_name, set.broker_name}](const Result<MetadataCopied>& copied) {
                  handover.awaited = 0;
                  if (!copied) return;
                  std::set<MetadataKey> lacked;
                  for (const MetadataGap& gap : metadata_gaps(*handover.inheritance, *copied->target, system)) {
                    if (gap.essential && gap.present.is_null()) lacked.insert(gap.key);
                  }
                  if (lacked.empty()) {
                    handover.progress.not_restored.clear();
                    return enter(handover, Step::route, 0);
                  }
                  handover.progress.not_restored =
                      fmt::format("lacks {} of the old master: {}", describe_keys(lacked),
                                  copied->refusal.empty() ? "they were removed again" : copied->refusal);
                  if (copied->refusal.empty())
                    spdlog::info("controller: copied {} to the new master of {}", describe_keys(lacked), handover.name);
                });
}

void Handovers::await_route(Handover& handover, const ReplicaSet& set) {
  const MonotonicMs waited = replica_.now() - handover.step_began;
  if (handover.name_servers.empty() || waited >= kRouteWaitMaxMs)
    return enter(handover, Step::replicate, handover.routed ? 0 : std::max<MonotonicMs>(0, kRouteTimeoutMs - waited));
  handover.due = replica_.now() + kRoutePollMs;
  handover.awaited = handover.name_servers.size();
  for (const std::string& name_server : handover.name_servers) {
    ask_through(call_, handover, name_server, member_group_request(set), kRouteTimeoutMs,
                [name_server, master = std::string(set.master_address())](Handover& same,
                                                                          const Result<wire::Command>& response) {
                  --same.awaited;
                  const bool named = succeeded(response) && names_master(response->body, master);
                  same.routed |= named;
                  if (named || !succeeded(response)) same.name_servers.erase(name_server);
                });
  }
}

bool Handovers::replicate(Handover& handover, const ReplicaSet& set) {
  if (!handover.kept.empty()) return true;  // With a slave, the master could acknowledge messages that they lack.
  handover.due = replica_.now() + (replica_.now() - handover.step_began < kEagerForMs ? kEagerRepeatMs : kRepeatMs);
  const Handover::Broker& master = handover.brokers[*set.master_id];
  // A slave can only be in sync with a master that has taken up its role.
  const bool promoted = master.notified || set.sync_state_set.size() > 1;
  const bool all_follow = std::ranges::all_of(set.members, [&](const replication::Member& member) {
    const Handover::Broker& broker = handover.brokers[member.broker_id];
    return !is_out_of_sync(set, member.broker_id) ||
           (replica_.is_learner(set, member.broker_id) && broker.wakeups > 0 && !broker.in_flight);
  });
  if (handover.members_connected && promoted && all_follow) return false;
  const auto placeholder = handover.placeholder(set);
  const bool waits_for_others =
      placeholder && (!alive(set, *placeholder) ||
                      (able_to_join(set) > std::ssize(set.sync_state_set) &&
                       replica_.now() - handover.step_began - handover.slave_silence_ms < kPlaceholderWaitMs));
  if (!handover.members_connected && !waits_for_others) check_connections(handover, set);
  for (const auto& member : set.members) {
    if (!waits_for_others || member.broker_id != placeholder) instruct(handover, set, member.broker_id);
  }
  handover.turn.reset();  // It ends with the requests that are in flight.
  if (!waits_for_others || !alive(set, *placeholder)) release_readers(handover, true);
  return true;
}

// Sends the broker the next request that it lacks. A slave is given the address until it is in sync, because a response
// of a name server can overwrite it.
void Handovers::instruct(Handover& handover, const ReplicaSet& set, std::int64_t broker_id) {
  Handover::Broker& broker = handover.brokers[broker_id];
  const bool is_master = broker_id == set.master_id;
  if (broker.in_flight || broker.refuses || !alive(set, broker_id)) return;
  if (!is_master && set.in_sync(broker_id) && handover.members_connected) return;
  if (handover.progress.blocked.contains(broker_id)) return;  // Each notice would occupy one more of its threads.
  const auto go_on = [](Handover& same, const Result<wire::Command>& response) {
    if (succeeded(response)) same.due = 0;
  };
  if (!broker.notified) return notify(handover, set, broker_id, kNoticeTimeoutMs, go_on);
  if (is_master && handover.replication_address.empty()) {
    ask_broker(handover, set, broker_id, wire::make_request(wire::request_code::kExchangeBrokerHaInfo),
               kNoticeTimeoutMs, [](Handover& same, const Result<wire::Command>& response) {
                 if (succeeded(response)) same.replication_address = response->fields.get("masterHaAddress");
                 if (!same.replication_address.empty()) same.due = 0;
               });
  } else if (!is_master && !handover.replication_address.empty()) {
    ask_broker(handover, set, broker_id,
               follow_request(handover.replication_address, set.master_address(), broker.wakeups++), kNoticeTimeoutMs,
               [](Handover&, const auto&) {});
  }
}

void Handovers::notify(Handover& handover, const ReplicaSet& set, std::int64_t broker_id, MonotonicMs timeout_ms,
                       Answered then) {
  handover.brokers[broker_id].observe_at = replica_.now() + kObserveAfterMs;
  const bool adds_kept = broker_id == set.master_id && !handover.kept.empty();
  ask_broker(handover, set, broker_id, adds_kept ? notice_without_members(set) : role_notice(set), timeout_ms,
             [broker_id, then = std::move(then)](Handover& same, const Result<wire::Command>& response) {
               same.brokers[broker_id].notified = succeeded(response);
               if (response || response.error().code != Errc::timeout) {
                 same.brokers[broker_id].observe_at.reset();
                 same.progress.blocked.erase(broker_id);
               }
               then(same, response);
             });
}

void Handovers::ask_broker(Handover& handover, const ReplicaSet& set, std::int64_t broker_id, wire::Command request,
                           MonotonicMs timeout_ms, Answered then) {
  handover.brokers[broker_id].in_flight = true;
  ask(handover, std::string(set.address_of(broker_id)), std::move(request), timeout_ms,
      [this, broker_id, then = std::move(then)](Handover& same, const Result<wire::Command>& response) {
        Handover::Broker& broker = same.brokers[broker_id];
        broker.in_flight = false;
        const bool forbidden = response && response->code == wire::response_code::kNoPermission;
        broker.refuses = forbidden || (response && response->code == wire::response_code::kRequestCodeNotSupported);
        if (succeeded(response)) {
          same.progress.problems.erase(broker_id);
        } else {
          same.progress.problems[broker_id] = problem_of(response);
        }
        if (forbidden &&
            refusal_log_.admit(net::LogLimit::Clock::time_point(std::chrono::milliseconds(replica_.now())))) {
          spdlog::warn("controller: broker {} of {} learns of its role late, because {}", broker_id, same.name,
                       problem_of(response));
        }
        then(same, response);
      });
}

void Handovers::ask(Handover& handover, const std::string& address, wire::Command request, MonotonicMs timeout_ms,
                    Answered then) {
  ask_through(handover.call, handover, address, std::move(request), timeout_ms, std::move(then));
}

void Handovers::ask_through(const BrokerCall& call, Handover& handover, const std::string& address,
                            wire::Command request, MonotonicMs timeout_ms, Answered then) {
  call(address, std::move(request), timeout_ms,
       [weak = handover.weak_from_this(), turn = handover.turn,
        then = std::move(then)](const Result<wire::Command>& response) {
         if (const auto same = weak.lock()) then(*same, response);
       });
}

bool Handovers::alive(const ReplicaSet& set, std::int64_t broker_id) const {
  return replica_.liveness().address(set.cluster_name, set.broker_name, broker_id, replica_.now()) ==
         set.address_of(broker_id);
}

bool Handovers::is_out_of_sync(const ReplicaSet& set, std::int64_t broker_id) const {
  return !set.in_sync(broker_id) && !set.superseded({.broker_id = broker_id, .alive = alive(set, broker_id)});
}

bool Handovers::holds(std::string_view broker_name, std::int64_t broker_id) const {
  const auto found = handovers_.find(broker_name);
  const ReplicaSet* set = replica_.state().find(broker_name);
  if (found == handovers_.end() || !set) return false;
  const Handover& handover = *found->second;
  if (!handover.holding || handover.readers.size() >= kHeldReadersMax) return false;
  if (handover.progress.step == Step::demote) return broker_id != set->previous_master_id;
  return broker_id != set->master_id || !handover.kept.empty() || !handover.unfit_master.short_queues.empty();
}

void Handovers::hold(std::string_view broker_name, Reader reader) {
  handovers_.find(broker_name)->second->readers.push_back(std::move(reader));
}

void Handovers::release_readers(Handover& handover, bool in_turn) {
  if (in_turn) handover.holding = false;
  for (Reader& reader : std::exchange(handover.readers, {})) reader(in_turn);
}

std::optional<Handovers::Progress> Handovers::progress(std::string_view broker_name) const {
  const auto found = handovers_.find(broker_name);
  if (found == handovers_.end()) return std::nullopt;
  Progress progress = found->second->progress;
  if (progress.step == Step::replicate && !found->second->members_connected) progress.step = Step::reconnect;
  return progress;
}

}  // namespace gantry::controller
