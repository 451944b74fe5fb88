#include "controller/elections/planned_switches.h"

#include <fmt/ranges.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "base/shell_word.h"
#include "controller/elections/broker_identity.h"
#include "controller/elections/broker_requests.h"
#include "controller/elections/message_boundary.h"
#include "controller/metadata/copy_time.h"
#include "controller/metadata/fitness.h"
#include "controller/metadata/switch_findings.h"
#include "wire/codes.h"

namespace gantry::controller {

namespace {

constexpr MonotonicMs kSwitchRequestMs = 3'000;
constexpr MonotonicMs kPrepareRetryMs = 500;
constexpr MonotonicMs kLogPollMs = 40;
constexpr MonotonicMs kRollbackMaxMs = 5'000;
constexpr int kClosedConnectionsMax = 3;
constexpr int kFinalCopiesMax = 3;  // A copy that the slave had begun can remove a topic between two requests.

replication::ElectMaster designation(const PlannedSwitches::Request& request) {
  return {.cluster_name = request.cluster_name,
          .broker_name = request.broker_name,
          .reason = replication::ElectionReason::operator_designated,
          .broker_id = request.successor};
}

PlannedSwitches::Switched aborted_for(std::vector<std::string> losses) {
  std::string remark = fmt::format("a switch could lose messages: {}", fmt::join(losses, "; "));
  return {.outcome = {.verdict = replication::Verdict::elect_master_failed, .remark = std::move(remark)},
          .losses = std::move(losses)};
}

}  // namespace

// Each step sends its requests and sets `busy_`. The response chooses the next step, which runs when it is due.
class PlannedSwitches::Switch : public std::enable_shared_from_this<Switch> {
 public:
  Switch(Replica& replica, const replication::ReplicaSet& set, Request request, Done done)
      : replica_(replica),
        request_(std::move(request)),
        done_(std::move(done)),
        system_{set.cluster_name, set.broker_name},
        master_(set.master_id.value_or(0)),
        master_address_(set.master_address()),
        successor_address_(set.address_of(request_.successor)),
        epoch_(set.master_epoch),
        began_(replica.now()) {}

  void start(const BrokerCall& call) {
    shared_call_ = call;
    enter(Step::inspect, kInspectMaxMs);
    advance();
  }

  bool finished() const { return result_.has_value(); }
  bool expired() const { return finished() && replica_.now() - finished_at_ >= kSlaveCopyMs; }

  // If the master is lost, the handover finishes the copy, unless the slaves' own copies are newer by then.
  MetadataPtr inheritance() const {
    if (step_ == Step::elect) return source_;
    const bool is_recent = replica_.now() - source_read_at_ < kSlaveCopyMs;
    const replication::ReplicaSet* set = replica_.state().find(request_.broker_name);
    return is_recent && set && set->master_epoch == epoch_ + 1 && !is_alive(master_) ? source_ : nullptr;
  }

  void await(Done done) {
    if (result_) return done(*result_);
    std::exchange(done_, std::move(done))(fail(Errc::timeout, "another request waits for this switch"));
  }

  void advance() {
    if (finished() || writing_) return;
    const replication::ReplicaSet* set = replica_.state().find(request_.broker_name);
    if (step_ == Step::rollback) return await_rollback(set);
    if (set == nullptr || set->master_epoch != epoch_) return give_up("another election came first");
    if (!is_alive(master_)) return give_up("the master was lost");
    if (stopped_ && !is_alive(request_.successor)) return give_up("it was lost");
    if (!set->in_sync(request_.successor)) return give_up("it left the sync-state set");
    // Each request of these steps has its own timeout, so an attempt lasts only while the brokers respond.
    if (busy_ && (step_ == Step::prepare || step_ == Step::queues)) return;
    if (replica_.now() >= deadline_) return step_ == Step::inspect ? elect_unchecked() : give_up(problem_);
    if (busy_ || replica_.now() < due_) return;
    busy_ = true;
    switch (step_) {
      case Step::inspect: return inspect();
      case Step::roles: return check_roles();
      case Step::prepare: return copy(&Switch::prepared);
      case Step::queues: return check_queues();
      case Step::keep_up: return compare_logs(&Switch::kept_up);
      case Step::stop: return stop_master(*set);
      case Step::drain: read_other_slaves(*set); return compare_logs(&Switch::drained);
      case Step::freeze: return freeze_successor(*set);
      case Step::final_copy: return copy(&Switch::copied_finally);
      case Step::boundary: return check_boundary(*set);
      case Step::elect:
      case Step::rollback: break;
    }
  }

  void abandon() {
    if (finished()) return;
    if (!writing_ && !stopped_)
      return finish(fail(Errc::unavailable, "this controller no longer leads, and changed no role; try again"));
    finish(fail(Errc::timeout,
                "the outcome is unknown: this controller no longer leads; see gantry controller explain {}",
                as_shell_word(request_.broker_name)));
  }

 private:
  enum class Step : std::uint8_t {
    inspect,
    roles,
    prepare,
    queues,
    keep_up,
    stop,
    drain,
    freeze,
    final_copy,
    boundary,
    elect,
    rollback
  };

  struct OtherSlave {
    bool in_flight = false;
    std::optional<LogEnd> end{};
  };

  bool is_alive(std::int64_t broker_id) const {
    return replication::is_alive(replica_.facts(request_.broker_name), broker_id);
  }

  // Drops the responses of the step before, and sets the time by which this step and those after it must end.
  void enter(Step step, MonotonicMs limit_ms) {
    requests_ = std::make_shared<bool>();
    call_ = while_alive(shared_call_, requests_);
    deadline_ = replica_.now() + limit_ms;
    step_ = step;
    busy_ = false;
    due_ = 0;
  }

  void next(Step step, MonotonicMs delay_ms = 0) {
    step_ = step;
    busy_ = false;
    due_ = replica_.now() + delay_ms;
    advance();
  }

  void retry(std::string problem, MonotonicMs delay_ms) {
    problem_ = std::move(problem);
    next(step_, delay_ms);
  }

  void inspect() {
    problem_ = "it does not respond";
    call_(master_address_, wire::make_request(wire::request_code::kGetBrokerEpochCache), kSwitchRequestMs,
          [this, asked_at = replica_.now()](const Result<wire::Command>& response) {
            // A master that stalls is awaited. One that requires TLS closes each connection at once.
            const bool silent = !response && response.error().code == Errc::timeout;
            if (silent && (replica_.now() - asked_at >= kSwitchRequestMs / 2 || ++closed_ < kClosedConnectionsMax))
              return retry(problem_of(response), kLogPollMs);
            const auto end = log_end_of(response);
            if (!end || end->broker_name != request_.broker_name) {
              problem_ = succeeded(response) ? "it is not an Apache broker of this set" : problem_of(response);
              return elect_unchecked();
            }
            enter(Step::roles, kPrepareMaxMs);
            call_(master_address_, wire::make_request(wire::request_code::kExchangeBrokerHaInfo), kSwitchRequestMs,
                  [this](const Result<wire::Command>& info) {
                    if (succeeded(info)) replication_address_ = info->fields.get("masterHaAddress");
                  });
            advance();
          });
  }

  void read_settings(const std::string& address, std::function<void(const BrokerSettings&)> then) {
    call_(address, wire::make_request(wire::request_code::kGetBrokerConfig), kSwitchRequestMs,
          [this, address, then = std::move(then)](const Result<wire::Command>& response) {
            if (const auto settings = settings_in(response)) return then(*settings);
            retry(fmt::format("the role of {} cannot be read: {}", address, problem_of(response)), 5 * kLogPollMs);
          });
  }

  // Both must have finished their last change of role, or what is seen later could be left over from that one.
  void check_roles() {
    read_settings(master_address_, [this](const BrokerSettings& master) {
      if (!master.acts_as_master) return retry("the master has not taken up its role yet", kPrepareRetryMs);
      read_settings(successor_address_, [this](const BrokerSettings& successor) {
        if (successor.blocked) return retry("it has not finished becoming a slave", kPrepareRetryMs);
        successor_settings_ = successor;
        next(Step::prepare);
      });
    });
  }

  void copy(void (Switch::*then)(const MetadataCopied&)) {
    problem_ = "the copy of the master's topics, groups and offsets did not finish";
    read_metadata(call_, master_address_, kMetadataRequests, [this, then](const Result<MetadataPtr>& source) {
      if (!source) return retry("the master does not respond: " + source.error().message, kPrepareRetryMs);
      source_ = queues_.short_queues.empty() ? *source
                                             : std::make_shared<BrokerMetadata>(with_offsets_for(queues_, **source));
      source_read_at_ = replica_.now();
      copy_metadata(shared_call_, {source_, successor_address_, system_, false, !resets_cleared_, requests_},
                    [this, then](const Result<MetadataCopied>& copied) {
                      if (!copied) return retry("it does not respond: " + copied.error().message, kPrepareRetryMs);
                      (this->*then)(*copied);
                    });
    });
  }

  // What cannot be written is awaited as it was at the first reading, because the master's offsets keep moving.
  void prepared(const MetadataCopied& copied) {
    if (!awaited_) {
      awaited_ = copied.left;
      deadline_ = replica_.now() + kPrepareMaxMs;
    }
    std::erase_if(*awaited_, [&](const MetadataGap& gap) { return !is_old_offset(copied, gap); });
    if (std::string lack = essential_lack(copied); !lack.empty()) return retry(std::move(lack), kPrepareRetryMs);
    resets_cleared_ = true;
    const bool complete = awaited_->empty() && source_->unknown.empty() && copied.target->unknown.empty();
    if (!complete && request_.patient && replica_.now() - began_ < kSlaveCopyMs)
      return retry("it has not copied the master's offsets", kPrepareRetryMs);
    enter(Step::queues, kCompareMaxMs);
  }

  void check_queues() {
    problem_ = "the comparison of its queues with the master's did not finish";
    compare_queues(call_, master_address_, successor_address_,
                   queues_.differing.empty() ? application_topics(*source_, system_) : queues_.differing,
                   std::bind_front(&Switch::compared_queues, this));
  }

  void compared_queues(const Result<QueueComparison>& queues) {
    if (!queues) return retry("its queues cannot be compared: " + queues.error().message, kPrepareRetryMs);
    deadline_ = replica_.now() + kCompareMaxMs;
    if (queues_.differing.empty()) {
      queues_ = *queues;
      if (!queues_.differing.empty()) return next(Step::queues, kPrepareRetryMs);
    } else if (!queues->differing.empty()) {
      return give_up(
          fmt::format("it holds deleted messages in {}: {}", describe_keys(queues->differing), kStaleTopicRemedy));
    }
    queues_.differing.clear();  // The second reading has not confirmed them.
    if (!queues->unknown.empty()) queues_.unknown = queues->unknown;
    Fitness fitness = judge_fitness(queues_);
    if (fitness.is_unfit() && take_next_successor()) return;
    const Refusal needed = fitness.is_unfit() ? Refusal::known_loss : Refusal::possible_loss;
    if (!fitness.reasons.empty() && request_.refuses >= needed) return finish(aborted_for(std::move(fitness.reasons)));
    warnings_ = warnings_of(queues_);
    next(Step::keep_up);
  }

  // Returns false if this successor is the last that is left.
  bool take_next_successor() {
    const replication::ReplicaSet* set = replica_.state().find(request_.broker_name);
    std::vector<std::int64_t>& others = request_.alternatives;
    std::erase_if(others, [&](std::int64_t id) {
      return id == master_ || id == request_.successor || !set || !set->in_sync(id) || !is_alive(id);
    });
    if (others.empty()) return false;
    spdlog::info("controller: consumers would miss messages on broker {} of {}, so the switch goes to broker {}",
                 request_.successor, request_.broker_name, others.front());
    request_.successor = others.front();
    successor_address_ = set->address_of(request_.successor);
    queues_ = {};
    awaited_.reset();
    resets_cleared_ = false;
    enter(Step::roles, kPrepareMaxMs);
    return true;
  }

  // The master is read first, so a successor that is not behind has all that the master had at `asked_at`.
  void compare_logs(void (Switch::*then)(const LogEnd& master, std::int64_t successor_offset, MonotonicMs asked_at)) {
    const wire::Command request = wire::make_request(wire::request_code::kGetBrokerEpochCache);
    call_(master_address_, request, kSwitchRequestMs,
          [this, then, request, asked_at = replica_.now()](const Result<wire::Command>& response) {
            const auto master = log_end_of(response);
            if (!master) return retry("the master's log cannot be read: " + problem_of(response), kLogPollMs);
            if (std::exchange(master_offset_, master->offset) != master->offset) unchanged_since_ = replica_.now();
            call_(successor_address_, request, kSwitchRequestMs,
                  [this, then, asked_at, master = *master](const Result<wire::Command>& second) {
                    const auto successor = log_end_of(second);
                    if (!successor) return retry("its log cannot be read: " + problem_of(second), kLogPollMs);
                    problem_ =
                        fmt::format("its log is {} bytes behind the master's", master.offset - successor->offset);
                    (this->*then)(master, successor->offset, asked_at);
                  });
          });
  }

  // Under load a healthy successor is always a little behind, so it only has to reach the master's previous reading.
  void kept_up(const LogEnd& master, std::int64_t successor_offset, MonotonicMs /*asked_at*/) {
    const auto earlier = std::exchange(earlier_offset_, master.offset);
    if (successor_offset < earlier.value_or(master.offset)) return next(Step::keep_up, kLogPollMs);
    writing_ = true;
    replica_.stop_for_switch(request_.broker_name, epoch_,
                             [self = shared_from_this()](const Result<replication::Applied>& applied) {
                               self->writing_ = false;
                               if (self->finished()) return;
                               if (!applied) return self->finish(std::unexpected(applied.error()));
                               if (!applied->role_changed) return self->give_up(applied->outcome.remark);
                               self->stopped_ = true;
                               self->epoch_ = applied->role_changed->master_epoch;
                               self->enter(Step::stop, kStopMaxMs + extra_copy_ms(*self->source_));
                             });
  }

  void stop_master(const replication::ReplicaSet& set) {
    problem_ = "the master did not stop";
    if (!std::exchange(stop_sent_, true)) send_stop(set);
    read_settings(master_address_, [this](const BrokerSettings& master) {
      if (master.acts_as_master) return next(Step::stop, kLogPollMs);
      master_offset_.reset();
      next(Step::drain);
    });
  }

  void send_stop(const replication::ReplicaSet& set) {
    // A slave that has reconnected to the stopped master takes up to a second longer to change its role.
    for (const std::int64_t id : set.sync_state_set) {
      if (id == master_) continue;
      call_(std::string(set.address_of(id)), follow_request({}, master_address_, 0), kSwitchRequestMs,
            [](const Result<wire::Command>&) {});
    }
    call_(master_address_, stop_notice(set, master_address_), kStopMaxMs,
          [this](const Result<wire::Command>& response) {
            stop_sent_ = response.has_value();
            if (step_ == Step::stop && response && !succeeded(response))
              give_up("the master did not stop: " + problem_of(response));
          });
  }

  // The switch does not wait for these responses.
  void read_other_slaves(const replication::ReplicaSet& set) {
    if (successor_settings_.min_in_sync <= 2) return;  // The old master is all that it needs.
    for (const std::int64_t id : set.sync_state_set) {
      if (id == master_ || id == request_.successor || std::exchange(other_slaves_[id].in_flight, true)) continue;
      call_(std::string(set.address_of(id)), wire::make_request(wire::request_code::kGetBrokerEpochCache),
            kSwitchRequestMs,
            [this, id](const Result<wire::Command>& response) { other_slaves_[id] = {.end = log_end_of(response)}; });
    }
  }

  // A stopped master can acknowledge its pending sends alone, so a slave stays only if it has the whole log.
  KeptReplicas kept_replicas(const LogEnd& master) const {
    std::vector<std::int64_t> complete{master_};
    for (const auto& [id, slave] : other_slaves_) {
      if (slave.end && slave.end->epoch == master.epoch && slave.end->offset >= master.offset) complete.push_back(id);
    }
    return replicas_to_keep(request_.successor, successor_settings_, std::move(complete), master_);
  }

  void drained(const LogEnd& master, std::int64_t successor_offset, MonotonicMs asked_at) {
    if (successor_offset < master.offset) {
      // The stop closed its connection.
      if (!replication_address_.empty()) {
        call_(successor_address_, follow_request(replication_address_, master_address_, ++wakeups_), kSwitchRequestMs,
              [](const Result<wire::Command>&) {});
      }
      return next(Step::drain, 5 * kLogPollMs);
    }
    if (!metadata_complete_) return next(Step::freeze);
    KeptReplicas kept = kept_replicas(master);
    if (!kept.slaves.empty() && boundary_checked_at_ != master.offset) return next(Step::boundary);
    if (asked_at - unchanged_since_ < kQuietMs) return retry("the master's log still grows", kLogPollMs);
    kept.with_election = at_boundary_;
    elect(kept);
  }

  void check_boundary(const replication::ReplicaSet& set) {
    boundary_checked_at_ = master_offset_;
    StoppedSet stopped{master_address_, successor_address_, {}, master_offset_.value_or(0)};
    for (const std::int64_t id : set.sync_state_set) {
      if (id != master_ && id != request_.successor) stopped.other_slave_addresses.emplace_back(set.address_of(id));
    }
    check_message_boundary(call_, std::move(stopped), [this](bool at_boundary) {
      at_boundary_ = at_boundary;
      next(Step::drain);
    });
  }

  // Otherwise the successor's own copy could undo ours, as it does with topics in RocketMQ 5.3.3.
  void freeze_successor(const replication::ReplicaSet& set) {
    call_(successor_address_, stop_notice(set, successor_address_), kSwitchRequestMs,
          [this](const Result<wire::Command>& response) {
            if (!succeeded(response)) return retry("it did not stop its own copy: " + problem_of(response), kLogPollMs);
            next(Step::final_copy);
          });
  }

  void copied_finally(const MetadataCopied& copied) {
    if (const std::string lack = essential_lack(copied); !lack.empty())
      return ++final_copies_ < kFinalCopiesMax ? retry(lack, kLogPollMs) : give_up(lack);
    for (std::string& warning : warnings_of(*source_, copied)) warnings_.push_back(std::move(warning));
    metadata_complete_ = true;
    next(Step::drain);
  }

  void elect_unchecked() {
    warnings_ = {
        fmt::format("whether the new master has all messages, topics and offsets is unknown, because the "
                    "leader cannot read the old master at {}: {}",
                    master_address_, problem_)};
    if (request_.refuses == Refusal::possible_loss) return finish(aborted_for(warnings_));
    elect({});
  }

  void elect(const KeptReplicas& kept) {
    enter(Step::elect, 0);
    replication::ElectMaster election = designation(request_);
    if (stopped_) election.expected_master_epoch = epoch_;
    writing_ = true;
    auto done = [self = shared_from_this()](const Result<replication::Applied>& applied) {
      self->writing_ = false;
      if (self->finished()) return;
      if (self->stopped_ && applied && !applied->role_changed) return self->give_up(applied->outcome.remark);
      if (self->stopped_ && !applied && applied.error().code != Errc::timeout)
        return self->give_up(applied.error().message);
      if (!applied) return self->finish(std::unexpected(applied.error()));
      if (!applied->role_changed) self->warnings_.clear();
      self->finish(Switched{applied->outcome, self->warnings_});
    };
    replication::Command command = replica_.with_facts(std::move(election));
    // The placeholder's log may later be compared with this offset (short_logs.h), and a heartbeat's is too old for that.
    for (replication::BrokerFacts& facts : std::get<replication::ElectMaster>(command).facts) {
      if (stopped_ && master_offset_ && facts.broker_id == request_.successor) facts.max_offset = *master_offset_;
    }
    replica_.write(std::move(command), std::move(done), kept);
  }

  void give_up(const std::string& reason) {
    problem_ =
        fmt::format("broker {} did not become the master of {}: {}", request_.successor, request_.broker_name, reason);
    enter(Step::rollback, stopped_ ? kRollbackMaxMs : 0);
    replica_.end_switch(request_.broker_name);
  }

  void await_rollback(const replication::ReplicaSet* set) {
    const auto master = set != nullptr ? set->master_id : std::nullopt;
    if (!master && replica_.now() < deadline_) return;
    problem_ += master ? fmt::format("; the master is broker {}", *master) : "; the set has no master";
    spdlog::warn("controller: {}", problem_);
    finish(Switched{{.verdict = replication::Verdict::elect_master_failed, .remark = problem_}});
  }

  void finish(const Result<Switched>& result) {
    requests_.reset();
    replica_.end_switch(request_.broker_name);
    if (result && source_) {
      for (const std::string& warning : result->warnings)
        spdlog::warn("controller: planned switch of {}: {}", request_.broker_name, warning);
    }
    result_ = result;
    finished_at_ = replica_.now();
    if (step_ == Step::elect) source_.reset();
    std::exchange(done_, nullptr)(result);
  }

  Replica& replica_;
  Request request_;
  Done done_;
  std::optional<Result<Switched>> result_;
  MonotonicMs finished_at_ = 0;
  SystemTopics system_;
  std::int64_t master_;
  std::string master_address_;
  std::string successor_address_;
  std::int32_t epoch_;  // The set's, unless another election has come between.
  MonotonicMs began_;

  BrokerCall shared_call_;
  BrokerCall call_;  // Its responses arrive only while `requests_` is the same.
  std::shared_ptr<bool> requests_;
  Step step_ = Step::inspect;
  MonotonicMs due_ = 0;
  MonotonicMs deadline_ = 0;
  bool busy_ = false;
  bool writing_ = false;  // A log entry is in flight.
  bool stopped_ = false;  // The epoch without a master is committed.
  std::string problem_;   // What to report at the deadline.

  std::string replication_address_;
  BrokerSettings successor_settings_;
  std::map<std::int64_t, OtherSlave> other_slaves_;
  MetadataPtr source_;
  MonotonicMs source_read_at_ = 0;
  std::optional<std::vector<MetadataGap>> awaited_;
  std::optional<std::int64_t> earlier_offset_;
  std::optional<std::int64_t> master_offset_;
  std::optional<std::int64_t> boundary_checked_at_;  // The end of the master's log at that time.
  bool at_boundary_ = false;
  MonotonicMs unchanged_since_ = 0;
  std::uint32_t wakeups_ = 0;
  int closed_ = 0;
  int final_copies_ = 0;
  QueueComparison queues_;  // The first comparison with this successor.
  bool resets_cleared_ = false;
  bool stop_sent_ = false;
  bool metadata_complete_ = false;
  std::vector<std::string> warnings_;
};

void PlannedSwitches::begin(Request request, Done done) {
  if (in_progress(request.broker_name)) {
    return done(
        fail(Errc::unavailable, "a planned switch of {} is in progress; try again when it ends", request.broker_name));
  }
  const replication::ReplicaSet* set = replica_.state().find(request.broker_name);
  const auto facts = replica_.facts(request.broker_name);
  const bool planned = replica_.judges() && set != nullptr && set->master_id && set->master_id != request.successor &&
                       set->in_sync(request.successor) &&
                       (request.cluster_name.empty() || request.cluster_name == set->cluster_name) &&
                       replication::is_alive(facts, *set->master_id) &&
                       replication::is_alive(facts, request.successor) && replica_.state_age(*set) != StateAge::old;
  if (planned && !enabled_ && request.refuses == Refusal::possible_loss)
    return done(aborted_for({"no switch is checked while the leader has notifyBrokerRoleChanged=false"}));
  if (!planned || !enabled_) {
    return replica_.request(designation(request),
                            [done = std::move(done)](const Result<replication::Applied>& applied) mutable {
                              if (!applied) return done(std::unexpected(applied.error()));
                              done(Switched{applied->outcome});
                            });
  }
  const auto started = std::make_shared<Switch>(replica_, *set, std::move(request), std::move(done));
  switches_[set->broker_name] = started;
  started->start(members_only(call_, replica_, set->broker_name));
}

void PlannedSwitches::await(std::string_view broker_name, Done done) {
  if (const auto found = switches_.find(broker_name); found != switches_.end())
    return found->second->await(std::move(done));
  done(fail(Errc::timeout, "the outcome is unknown: this leader makes no switch; see gantry controller explain {}",
            as_shell_word(broker_name)));
}

bool PlannedSwitches::in_progress(std::string_view broker_name) const {
  const auto found = switches_.find(broker_name);
  return found != switches_.end() && !found->second->finished();
}

void PlannedSwitches::tick(bool enabled) {
  enabled_ = enabled;
  for (const auto& [name, one] : switches_) {
    if (replica_.judges()) {
      one->advance();
    } else {
      one->abandon();
    }
  }
  std::erase_if(switches_, [](const auto& entry) { return entry.second->expired(); });
}

MetadataPtr PlannedSwitches::inheritance(std::string_view broker_name) const {
  const auto found = switches_.find(broker_name);
  return found == switches_.end() ? nullptr : found->second->inheritance();
}

}  // namespace gantry::controller
