#include "triggers/one_replica_trigger.h"

#include <boost/container_hash/hash.hpp>
#include <utility>

#include "base/sweep.h"

namespace gantry::triggers {
namespace {

constexpr std::string_view kVisitReason = "a visit renews the group's offsets and shows its subscriptions (dailyVisit)";

// KEDA starts a replica for an active trigger, but a formula or an HPA goes by the value alone.
void keep_one_replica(scaling::TriggerReading& value, double least, std::string_view reason) {
  value.active = true;
  scaling::MetricReading& metric = value.metrics.front();
  if (!metric.value || *metric.value >= least) return;
  metric.measured = metric.measured.value_or(*metric.value);
  metric.value = least;
  metric.why_short = "one replica is kept";
  metric.why_counted += fmt::format("{}one replica is kept: {}", metric.why_counted.empty() ? "" : "; ", reason);
}

std::string workload_name_of(const TriggerDefinition& definition, const TriggerInfo& info) {
  if (definition.object_name.empty()) return info.consumer_group;
  return fmt::format("{}/{}", definition.object_namespace.value_or(""), definition.object_name);
}

class OneReplicaTrigger : public Trigger {
 public:
  OneReplicaTrigger(std::shared_ptr<Trigger> lag, const TriggerDefinition& definition,
                    std::shared_ptr<VisitsByTrigger> visits)
      : Trigger(lag->info()),
        lag_(std::move(lag)),
        visits_(std::move(visits)),
        workload_(workload_name_of(definition, info())),
        key_(hash_of(definition)) {
    boost::hash_combine(key_, workload_);
  }

  boost::asio::awaitable<Result<TriggerRead>> read(std::chrono::milliseconds max_age) override {
    const bool is_new_poll = std::exchange(is_new_poll_, false);
    auto result = co_await lag_->read(max_age);
    if (!result) co_return result;
    // While the activity is unknown, a visit waits.
    const bool has_visits = result->visits && result->value.active;
    if (has_visits && is_visit_due(*result)) {
      const auto& is_switched_off = result->visits->is_switched_off;
      const bool is_needless = is_switched_off && co_await is_switched_off();
      Visits& visits = (*visits_)[key_];
      is_needless ? visits.skip() : visits.begin();
    }
    settle(*result, has_visits && (*visits_)[key_].is_going_on(), is_new_poll);
    co_return result;
  }

  void begin_poll() override { is_new_poll_ = true; }

  boost::asio::awaitable<Result<lag::HeldLag>> read_per_consumer(std::chrono::milliseconds max_age) override {
    return lag_->read_per_consumer(max_age);
  }

  boost::asio::awaitable<Arrival> wait_for_arrival(std::chrono::milliseconds at_most) override {
    return lag_->wait_for_arrival(at_most);
  }

  void set_workload(const scaling::WorkloadSize& size) override { lag_->set_workload(size); }

  void set_scale(const std::function<Scale()>& find) override {
    find_scale_ = find;
    lag_->set_scale(find);
  }

 private:
  bool is_visit_due(const TriggerRead& read) {
    const auto now = std::chrono::floor<Visits::Duration>(std::chrono::system_clock::now().time_since_epoch());
    sweep_before_insert(*visits_, key_, [now](const Visits& old) { return now - old.read_at() > kDailyVisit; });
    const VisitFacts& facts = *read.visits;
    return (*visits_)[key_].update({now, facts.period, *read.value.active, facts.has_members, facts.uncommitted_queues},
                                   workload_);
  }

  void settle(TriggerRead& read, bool is_visited, bool is_new_poll) {
    const bool has_doubt = is_visited || !read.keeps_replica.empty();
    if (!has_doubt && read.value.active != false) return;
    // An idle workload asks before its visit, because the scaler may begin to read Kubernetes only now.
    const Scale scale = find_scale_ ? find_scale_() : Scale();
    if (!has_doubt) return;
    if (scale.kind == Scale::Kind::jobs) {
      if (is_visited && read.visits->includes_jobs && (*visits_)[key_].starts_job(is_new_poll))
        keep_one_replica(read.value, 1, kVisitReason);
      return;
    }
    if (read.keeps_replica.empty()) read.keeps_replica = kVisitReason;
    if (scale.activating_value) keep_one_replica(read.value, *scale.activating_value, read.keeps_replica);
  }

  std::shared_ptr<Trigger> lag_;
  std::shared_ptr<VisitsByTrigger> visits_;
  std::string workload_;
  std::size_t key_;
  std::function<Scale()> find_scale_;
  bool is_new_poll_ = false;
};

}  // namespace

std::shared_ptr<Trigger> with_one_replica(std::shared_ptr<Trigger> lag, const TriggerDefinition& definition,
                                          std::shared_ptr<VisitsByTrigger> visits) {
  if (lag->info().consumer_group.empty()) return lag;
  return std::make_shared<OneReplicaTrigger>(std::move(lag), definition, std::move(visits));
}

}  // namespace gantry::triggers
