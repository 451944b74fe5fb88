#include "triggers/one_replica_trigger.h"

#include <utility>

#include "base/sweep.h"

namespace gantry::triggers {
namespace {

// KEDA starts a replica for an active trigger, but a formula or an HPA goes by the value alone.
void keep_one_replica(scaling::TriggerReading& value, std::string_view reason) {
  value.active = true;
  scaling::MetricReading& metric = value.metrics.front();
  if (!metric.value || *metric.value >= 1) return;
  metric.measured = metric.measured.value_or(*metric.value);
  metric.value = 1;
  metric.why_short = "one replica is kept";
  metric.why_counted += fmt::format("{}one replica is kept: {}", metric.why_counted.empty() ? "" : "; ", reason);
}

class OneReplicaTrigger : public Trigger {
 public:
  OneReplicaTrigger(std::shared_ptr<Trigger> lag, const TriggerDefinition& definition,
                    std::shared_ptr<VisitsByTrigger> visits)
      : Trigger(lag->info()), lag_(std::move(lag)), visits_(std::move(visits)), key_(hash_of(definition)) {}

  boost::asio::awaitable<Result<TriggerRead>> read(std::chrono::milliseconds max_age) override {
    auto result = co_await lag_->read(max_age);
    if (!result) co_return result;
    if (is_visited(*result) && result->keeps_replica.empty())
      result->keeps_replica = "a visit renews the group's offsets and shows its subscriptions (dailyVisit)";
    if (!result->keeps_replica.empty() && !starts_jobs()) keep_one_replica(result->value, result->keeps_replica);
    co_return result;
  }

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
  bool starts_jobs() const { return find_scale_ && find_scale_().kind == Scale::Kind::jobs; }

  // While the activity is unknown, a visit waits.
  bool is_visited(const TriggerRead& read) {
    if (!read.visit_period || !read.value.active) return false;
    const auto now = std::chrono::floor<Visits::Duration>(std::chrono::system_clock::now().time_since_epoch());
    sweep_before_insert(*visits_, key_, [now](const Visits& old) { return now - old.read_at() > kDailyVisit; });
    return (*visits_)[key_].update(*read.value.active, info().consumer_group, *read.visit_period, now);
  }

  std::shared_ptr<Trigger> lag_;
  std::shared_ptr<VisitsByTrigger> visits_;
  std::size_t key_;
  std::function<Scale()> find_scale_;
};

}  // namespace

std::shared_ptr<Trigger> with_one_replica(std::shared_ptr<Trigger> lag, const TriggerDefinition& definition,
                                          std::shared_ptr<VisitsByTrigger> visits) {
  if (lag->info().consumer_group.empty()) return lag;
  return std::make_shared<OneReplicaTrigger>(std::move(lag), definition, std::move(visits));
}

}  // namespace gantry::triggers
