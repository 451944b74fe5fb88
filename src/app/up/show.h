// Everything that runs while `gantry up` runs, on one thread (the embedded broker has its own): deployments, jobs, one runner
// a scaled object, the generator, and once a second a sample of it all. The page, the terminal and the report only look.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "autoscaler/scaled_object_runner.h"
#include "net/scope.h"
#include "rocketmq/cluster.h"
#include "triggers/trigger_reader.h"
#include "up/delay_targets.h"
#include "up/delivery_tally.h"
#include "up/generator.h"
#include "up/group_monitor.h"
#include "up/load_command.h"
#include "up/phase.h"
#include "up/plan.h"
#include "up/replica_monitor.h"
#include "up/report.h"
#include "up/scaled_job.h"
#include "up/scoreboard.h"
#include "up/witness.h"
#include "workload/deployment.h"

namespace gantry::up {

class Show {
 public:
  static constexpr std::chrono::milliseconds kSampleInterval{1'000};
  static constexpr std::size_t kEventsMax = 200;  // Older ones are dropped.

  struct Event {
    double t_s = 0;  // since the start
    std::string text;
  };

  // `cluster` is null in a run without RocketMQ, and need not be reachable yet. `plan` has been redirected already.
  static Result<std::unique_ptr<Show>> create(boost::asio::io_context& io, Plan plan,
                                              std::shared_ptr<rocketmq::Cluster> cluster,
                                              triggers::SourceTable sources);

  // Creates the topics of the triggers when the broker is ours, then starts deployments, runners and generator.
  void start();
  // Stops deciding and sending, ends every worker within `grace`.
  boost::asio::awaitable<void> stop(std::chrono::milliseconds grace);
  // Ends all readings, and runs the loop until the background work has ended. Call it after the loop has returned.
  void join();

  const Plan& plan() const { return plan_; }
  const History& history() const { return history_; }
  const Sample& last_sample() const { return last_; }
  const GroupMonitor& group_monitor() const { return group_monitor_; }
  const std::vector<Result<lag::LagReading>>& groups() const { return group_monitor_.readings(); }
  const std::vector<lag::LagQuery>& watched() const { return group_monitor_.watched(); }
  const std::vector<TopicView>& topics() const { return group_monitor_.topics(); }
  std::vector<DelayTarget> delay_targets() const;  // as of the last sample
  const Scoreboard& scoreboard() const { return scoreboard_; }
  // What the last sample has brought: phases of the load, changes of size, and the result once the load is consumed.
  const std::vector<std::string>& news() const { return news_; }
  const std::deque<Event>& events() const { return events_; }     // the latest news, oldest first
  const std::string& load_phase() const { return load_phase_; }  // the last one, while a load command runs
  std::string load_error() const;  // of the first load command that failed; else empty
  const std::vector<std::shared_ptr<autoscaler::ScaledObjectRunner>>& runners() const { return runners_; }
  const std::vector<std::unique_ptr<workload::Deployment>>& deployments() const { return deployments_; }
  const std::vector<std::unique_ptr<ScaledJob>>& scaled_jobs() const { return scaled_jobs_; }
  const BurstGenerator* generator() const { return generator_.get(); }
  double uptime_s() const;
  std::optional<double> incoming_rate() const { return rate(&Sample::incoming); }
  std::optional<double> consume_rate() const { return rate(&Sample::consumed); }
  // What is said of a watched group whose messages wait while replicas run that have not joined it; else empty.
  std::string missing_consumers(std::size_t index) const;

  // One sentence on what is going on.
  std::string phase() const;
  Evidence evidence() const;
  void interrupted() { interrupted_ = true; }  // by a signal; for the verdict
  Verdict verdict() const { return judge(history_, evidence()); }
  // A burst was asked for, is all sent, all consumed, and the replicas are back: there is nothing left to wait for.
  bool absorbed() const;

  std::function<void()> on_sample;  // after each sample

 private:
  Show(boost::asio::io_context& io, Plan plan, std::shared_ptr<rocketmq::Cluster> cluster,
       triggers::SourceTable sources);
  Result<void> make_deployments();
  void make_runners();
  Result<void> make_scaled_jobs();
  Result<void> bind_triggers();
  void pass_workloads();
  void start_load();
  bool load_complete() const;  // true also without any load
  void collect_news(bool load_had_ended);
  void collect_events();
  void count_consumers();
  // No worker is about to end, and to say its last words.
  bool all_have_spoken() const;
  autoscaler::ScaleTarget target_of(workload::Deployment* deployment);
  boost::asio::awaitable<scaling::TriggerReading> read_input(const Input* input, const workload::Deployment* target,
                                                             scaling::HpaTiming hpa);
  boost::asio::awaitable<void> run();
  boost::asio::awaitable<void> create_topics();
  boost::asio::awaitable<void> sample();
  boost::asio::awaitable<void> wait_for_pending_replicas();
  std::optional<double> rate(std::optional<std::int64_t> Sample::* member) const;
  std::optional<BurstSituation> burst_situation() const;

  boost::asio::io_context& io_;
  Plan plan_;
  std::shared_ptr<rocketmq::Cluster> cluster_;
  triggers::TriggerReader reader_;
  std::map<const Input*, std::shared_ptr<triggers::Trigger>> bound_;  // of the plan's inputs that have a source
  std::shared_ptr<DeliveryTally> tally_;                              // with a generator only, as is the witness
  std::optional<Witness> witness_;
  std::vector<std::unique_ptr<workload::Deployment>> deployments_;
  std::vector<std::string> groups_of_deployments_;
  std::vector<std::shared_ptr<autoscaler::ScaledObjectRunner>> runners_;
  std::vector<const workload::Deployment*> targets_;  // of each runner
  std::vector<std::unique_ptr<ScaledJob>> scaled_jobs_;
  std::shared_ptr<BurstGenerator> generator_;

  std::list<LoadCommand> load_commands_;
  GroupMonitor group_monitor_;
  ReplicaMonitor replica_monitor_;
  bool burst_consumed_ = false;  // all of it was sent and nothing waited any more
  bool burst_over_ = false;      // ... and then others came
  History history_;
  Scoreboard scoreboard_;
  std::vector<std::string> news_;
  std::deque<Event> events_;
  std::vector<std::int32_t> sizes_;  // Of each target, at the last sample.
  std::string load_phase_;
  bool has_announced_result_ = false;
  Sample last_;
  std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
  bool replicas_at_work_ = false;  // at the last sample more replicas existed than at rest
  std::string failing_workers_;    // at the last sample
  bool interrupted_ = false;
  net::Scope scope_{io_};
};

}  // namespace gantry::up
