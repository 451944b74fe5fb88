#include "up/show.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <numeric>

#include "base/words.h"
#include "kube/candidates.h"
#include "net/clock.h"
#include "rocketmq/admin.h"
#include "rocketmq/gather.h"
#include "scaling/delay_behavior.h"
#include "triggers/delay_report.h"
#include "up/problems.h"

namespace gantry::up {
namespace {

using boost::asio::awaitable;

constexpr std::int32_t kTopicQueues = 8;
constexpr std::chrono::milliseconds kCreateAgain{500};
constexpr int kCreateAttempts = 20;

// The first text about something of that kind; empty: there is none.
std::string first_about(std::string_view kind, const std::vector<Problem>& problems) {
  const auto found = std::ranges::find_if(problems, [&](const Problem& each) { return each.about.starts_with(kind); });
  return found == problems.end() ? "" : found->text;
}

std::string failing_workers_among(const std::vector<Problem>& problems) {
  std::string text = first_about("deployment", problems);
  return text.empty() ? first_about("jobs of", problems) : text;
}

// The group that a workload's replicas consume as, for all we know; its own name when no trigger says.
std::string consumer_group_of(const Plan& plan, const kube::Deployment& workload) {
  for (std::size_t i = 0; i < plan.inputs.size(); ++i) {
    if (kube::is_target_of(workload, plan.manifest->scaled_objects[i]))
      return plan.inputs[i].consumer_group(workload.metadata.name);
  }
  return workload.metadata.name;
}

}  // namespace

Show::Show(boost::asio::io_context& io, Plan plan, std::shared_ptr<rocketmq::Cluster> cluster,
           triggers::SourceTable sources)
    : io_(io),
      plan_(std::move(plan)),
      cluster_(std::move(cluster)),
      reader_(io, std::move(sources)),
      group_monitor_(io, cluster_, plan_.new_broker),
      replica_monitor_(io, deployments_) {}

Result<std::unique_ptr<Show>> Show::create(boost::asio::io_context& io, Plan plan,
                                           std::shared_ptr<rocketmq::Cluster> cluster, triggers::SourceTable sources) {
  std::unique_ptr<Show> show(new Show(io, std::move(plan), std::move(cluster), std::move(sources)));
  if (auto bound = show->bind_triggers(); !bound) return std::unexpected(bound.error());
  if (show->plan_.generator) {
    // keys of this run only: an existing cluster may hold those of an earlier one
    const std::string prefix = fmt::format("{}-{}-", show->plan_.generator->topic, net::unix_now_ms());
    show->tally_ = std::make_shared<DeliveryTally>(prefix, show->plan_.generator->messages);
    show->witness_.emplace(show->tally_);
    show->generator_ = std::make_shared<BurstGenerator>(show->cluster_, *show->plan_.generator, show->tally_);
  }
  if (auto made = show->make_deployments(); !made) return std::unexpected(made.error());
  show->make_runners();
  if (auto made = show->make_scaled_jobs(); !made) return std::unexpected(made.error());
  return show;
}

Result<void> Show::make_deployments() {
  for (const kube::Deployment& deployment : plan_.manifest->deployments) {
    workload::DeploymentOptions options;
    options.environment = plan_.worker_environment;
    options.volume_directory = plan_.volume_dir;
    options.log_directory = plan_.log_dir;
    groups_of_deployments_.push_back(consumer_group_of(plan_, deployment));
    if (witness_) witness_->watch(groups_of_deployments_.back(), deployment.pod, options);
    auto made = workload::Deployment::create(io_, plan_.manifest, deployment, std::move(options));
    if (!made) return std::unexpected(made.error());
    deployments_.push_back(std::move(*made));
  }
  return {};
}

autoscaler::ScaleTarget Show::target_of(workload::Deployment* deployment) {
  autoscaler::ScaleTarget target;
  target.replicas = [deployment] {
    return autoscaler::ScaleTarget::Replicas{deployment->desired(), deployment->current(), deployment->ready()};
  };
  target.scale = [deployment](std::int32_t count) {
    if (auto done = deployment->set_replicas(count); !done)
      spdlog::error("{}: {}", deployment->name(), done.error().message);
  };
  return target;
}

void Show::make_runners() {
  for (std::size_t i = 0; i < plan_.manifest->scaled_objects.size(); ++i) {
    const kube::ScaledObject& object = plan_.manifest->scaled_objects[i];
    // The manifest's own checks have made sure that the target exists.
    workload::Deployment* target =
        std::ranges::find_if(deployments_, [&](const auto& d) { return kube::is_target_of(d->spec(), object); })->get();
    targets_.push_back(target);
    runners_.push_back(std::make_shared<autoscaler::ScaledObjectRunner>(
        io_, object, plan_.specs[i], target_of(target),
        [this, i, target](std::size_t index) {
          return read_input(&plan_.inputs[i].scaled_on[index], target, scaling::timing_of(plan_.specs[i]));
        }));
  }
}

Result<void> Show::make_scaled_jobs() {
  for (std::size_t i = 0; i < plan_.manifest->scaled_jobs.size(); ++i) {
    const kube::ScaledJob& object = plan_.manifest->scaled_jobs[i];
    auto made = ScaledJob::create(
        io_, plan_.manifest, object, plan_.job_specs[i], plan_.job_inputs[i].consumer_group(object.metadata.name),
        plan_.worker_environment,
        [this, i](std::size_t index) { return read_input(&plan_.job_inputs[i].scaled_on[index], nullptr, {}); },
        witness_ ? &*witness_ : nullptr);
    if (!made) return std::unexpected(made.error());
    scaled_jobs_.push_back(std::move(*made));
  }
  return {};
}

Result<void> Show::bind_triggers() {
  for (const Input* input : plan_.all_inputs()) {
    if (input->kind != Input::Kind::source) continue;
    auto trigger = reader_.bind(input->definition);
    if (!trigger) return fail(Errc::invalid_argument, "{}: {}", input->location, triggers::to_string(trigger.error()));
    group_monitor_.watch(bound_[input] = std::move(*trigger));
  }
  return {};
}

void Show::pass_workloads() {
  for (std::size_t i = 0; i < targets_.size(); ++i) {
    for (const Input& input : plan_.inputs[i].scaled_on) {
      if (!input.info.delay.enabled()) continue;
      bound_.at(&input)->set_workload(workload_size(*targets_[i], plan_.specs[i].max_replica_count));
    }
  }
}

std::vector<DelayTarget> Show::delay_targets() const {
  std::vector<DelayTarget> targets;
  for (std::size_t i = 0; i < plan_.inputs.size(); ++i) {
    for (const Input& input : plan_.inputs[i].scaled_on) {
      if (!input.info.delay.target_s) continue;
      const scaling::TriggerReading* value = group_monitor_.value_of(*bound_.at(&input));
      targets.push_back(
          {&plan_.manifest->scaled_objects[i], &input, triggers::delay_status_of(*input.info.delay.target_s, value)});
    }
  }
  return targets;
}

awaitable<scaling::TriggerReading> Show::read_input(const Input* input, const workload::Deployment* target,
                                                    scaling::HpaTiming hpa) {
  if (input->kind != Input::Kind::source) co_return replica_monitor_.read(*target, *input);
  if (input->info.delay.enabled()) pass_workloads();
  bound_.at(input)->set_scale([input, target, hpa] {
    using enum triggers::Scale::Kind;
    if (target == nullptr) return triggers::Scale{jobs};
    const scaling::MetricSpec& metric = input->spec.metrics.front();
    triggers::Scale scale{metric.target_type == scaling::TargetType::average_value ? per_replica : total,
                          target->desired()};
    if (input->definition.target_in_hpa) scale.target = metric.target;
    scale.hpa = hpa;
    return scale;
  });
  bound_.at(input)->begin_poll();
  auto read = co_await bound_.at(input)->read(kReadingMaxAge);
  if (read) co_return std::move(read->value);
  scaling::TriggerReading failed;
  failed.error = read.error().message;
  co_return failed;
}

void Show::start_load() {
  if (generator_) generator_->start();
  if (!plan_.run_load_commands) return;
  plan_.manifest->for_each_autoscaler([this](const auto& object) {
    if (!object.gantry.load_command) return;
    const std::string log =
        plan_.log_dir.empty() ? "" : fmt::format("{}/{}-load.log", plan_.log_dir, object.metadata.name);
    load_commands_.emplace_back(io_, *object.gantry.load_command, plan_.worker_environment, log);
  });
}

bool Show::load_complete() const {
  return (!generator_ || generator_->complete()) && std::ranges::all_of(load_commands_, &LoadCommand::succeeded);
}

std::string Show::load_error() const {
  for (const LoadCommand& command : load_commands_) {
    if (!command.error().empty()) return "the load command failed: " + command.error();
  }
  return "";
}

void Show::start() { scope_.spawn("the loop of gantry up", run()); }

awaitable<void> Show::run() {
  if (plan_.embedded) co_await create_topics();
  if (scope_.is_cancelled()) co_return;
  for (std::size_t i = 0; i < deployments_.size(); ++i) {
    (void)deployments_[i]->set_replicas(plan_.manifest->deployments[i].replicas);
  }
  for (auto& runner : runners_) runner->start();
  for (auto& object : scaled_jobs_) object->runner().start();
  replica_monitor_.start();
  start_load();
  while (!scope_.is_cancelled()) {
    const auto next = std::chrono::steady_clock::now() + kSampleInterval;
    co_await sample();
    co_await scope_.sleep(next - std::chrono::steady_clock::now());
  }
}

// An empty broker has no topics: without this the first reading would be an error until the first message.
awaitable<void> Show::create_topics() {
  std::vector<triggers::Subscription> wanted;
  for (const Input* input : plan_.all_inputs()) {
    if (input->info.source == kRocketmq.source)
      std::ranges::copy(input->info.subscriptions, std::back_inserter(wanted));
  }
  rocketmq::AdminQueries admin(cluster_);
  for (const triggers::Subscription& query : wanted) {
    wire::TopicConfig topic;
    topic.topic_name = query.topic;
    topic.read_queue_nums = kTopicQueues;
    topic.write_queue_nums = kTopicQueues;
    for (int attempt = 0; attempt < kCreateAttempts && !scope_.is_cancelled(); ++attempt) {
      auto known = co_await cluster_->route(query.topic, rocketmq::Freshness::now);
      if (known) break;
      auto created = co_await admin.create_topic(topic);
      if (created) break;
      spdlog::warn("topic {} cannot be created yet: {}", query.topic, created.error().message);
      co_await scope_.sleep(kCreateAgain);
    }
  }
}

awaitable<void> Show::stop(std::chrono::milliseconds grace) {
  scope_.cancel();
  if (generator_) generator_->stop();
  for (LoadCommand& command : load_commands_) command.stop();
  replica_monitor_.stop();
  for (auto& runner : runners_) runner->stop();
  for (auto& object : scaled_jobs_) object->runner().stop();
  std::vector<awaitable<void>> ends;  // of all at the same time: the grace is there once
  for (auto& deployment : deployments_) ends.push_back(deployment->stop(grace));
  for (auto& object : scaled_jobs_) ends.push_back(object->jobs().stop(grace));
  co_await rocketmq::gather(io_, std::move(ends));
  reader_.stop();
  if (cluster_) cluster_->stop();
}

void Show::join() {
  reader_.stop();
  if (cluster_) cluster_->stop();
  net::join_cancelled_scopes(io_);
}

// Decisions and samples both fall on whole seconds, so a sample would often show a scale-out half done.
awaitable<void> Show::wait_for_pending_replicas() {
  constexpr std::chrono::milliseconds kStep{20};
  constexpr int kStepsMax = 20;
  const auto has_pending = [](const auto& deployment) {
    return std::ranges::count(deployment->replicas(), workload::ReplicaState::pending,
                              &workload::ReplicaStatus::state) > 0;
  };
  for (int step = 0; step < kStepsMax && !scope_.is_cancelled() && std::ranges::any_of(deployments_, has_pending); ++step) {
    co_await scope_.sleep(kStep);
  }
}

awaitable<void> Show::sample() {
  const bool sent_all = generator_ && generator_->complete();  // before the reading: what it finds is after the burst
  const bool load_had_ended = (generator_ || !load_commands_.empty()) && load_complete();
  pass_workloads();
  Sample sample = co_await group_monitor_.read();
  for (const DelayTarget& target : delay_targets()) sample.waits_s.push_back(target.status.wait_s);
  co_await wait_for_pending_replicas();
  if (scope_.is_cancelled()) co_return;  // replicas that are being stopped must not count as scaled in
  replica_monitor_.add_to(sample);
  if (witness_) count_consumers();
  sample.t_s = std::round(uptime_s() * 10) / 10;
  std::int32_t existing = 0;
  for (const auto& deployment : deployments_) {
    sample.replicas += deployment->ready();
    existing += deployment->current();
  }
  std::int32_t most = sample.replicas;
  for (const auto& object : scaled_jobs_) {
    most += static_cast<std::int32_t>(object->jobs().take_most_processes());
    sample.replicas += static_cast<std::int32_t>(object->jobs().processes());
    existing += static_cast<std::int32_t>(object->jobs().running());
  }
  replicas_at_work_ = existing > plan_.replicas_at_rest;
  failing_workers_ = failing_workers_among(problems_of(*this));
  if (generator_) sample.sent = generator_->sent();
  burst_over_ |= burst_consumed_ && sample.lag.value_or(0) > 0;
  burst_consumed_ |= sent_all && sample.lag == 0 && sample.retry.value_or(0) == 0;
  scoreboard_.update(sample.t_s, plan_, targets_, group_monitor_, delay_targets());
  sample.workloads = scoreboard_.samples();
  last_ = sample;
  collect_news(load_had_ended);
  collect_events();
  history_.add(sample);
  history_.saw_replicas(most);
  if (on_sample) on_sample();
}

void Show::collect_news(bool load_had_ended) {
  news_.clear();
  for (LoadCommand& command : load_commands_) std::ranges::move(command.take_phases(), std::back_inserter(news_));
  if (!news_.empty()) load_phase_ = news_.back();
  if (load_complete() || !load_error().empty()) load_phase_.clear();
  std::ranges::copy(scoreboard_.news(), std::back_inserter(news_));
  const bool is_consumed = load_had_ended && last_.lag == 0 && last_.retry.value_or(0) == 0;
  if (!is_consumed || std::exchange(has_announced_result_, true)) return;
  for (const auto& [index, card] : scoreboard_.cards()) news_.push_back("result for " + card.summary());
}

// A scorecard explains its own changes of size. For the other workloads, the terminal's status line shows them.
void Show::collect_events() {
  for (const std::string& text : news_) events_.push_back({last_.t_s, text});
  for (std::size_t i = 0; i < targets_.size(); ++i) {
    const std::int32_t size = targets_[i]->desired();
    if (i == sizes_.size()) sizes_.push_back(size);
    const std::int32_t before = std::exchange(sizes_[i], size);
    if (before == size || scoreboard_.cards().contains(i)) continue;
    const std::string& name = plan_.manifest->scaled_objects[i].metadata.name;
    events_.push_back({last_.t_s, fmt::format("{} goes from {} to {}.", name, before, plural(size, "replica"))});
  }
  while (events_.size() > kEventsMax) events_.pop_front();
}

void Show::count_consumers() {
  for (const auto& [group, consumers] : consumers_by_group(watched(), groups())) {
    std::int64_t processes = 0;
    for (std::size_t d = 0; d < deployments_.size(); ++d) {
      if (groups_of_deployments_[d] == group)
        processes += static_cast<std::int64_t>(deployments_[d]->replicas().size());
    }
    for (const auto& object : scaled_jobs_) {
      if (object->group() == group) processes += object->jobs().running();
    }
    witness_->count(group, processes, consumers);
  }
}

std::string Show::missing_consumers(std::size_t index) const {
  if (!groups()[index]) return "";
  const lag::LagReading& reading = *groups()[index];
  GroupAtWork now;
  now.lag = reading.lag;
  now.consumers = reading.consumers;
  now.pop = reading.pop;
  now.standstill_s = group_monitor_.standstill_s(index);
  for (std::size_t i = 0; i < targets_.size(); ++i) {
    const bool reads = std::ranges::any_of(plan_.inputs[i].scaled_on, [&](const Input& input) {
      if (input.info.consumer_group != group_monitor_.info(index).consumer_group) return false;
      now.pop |= input.info.shared_queues;
      return true;
    });
    if (!reads) continue;
    for (const workload::ReplicaStatus& replica : targets_[i]->replicas()) {
      if (replica.state != workload::ReplicaState::running || !replica.started_at) continue;
      ++now.running;
      const std::chrono::duration<double> runs = std::chrono::system_clock::now() - *replica.started_at;
      now.longest_run_s = std::max(now.longest_run_s, runs.count());
    }
  }
  return missing_consumers_text(reading.group, now);
}

double Show::uptime_s() const {
  return std::chrono::duration<double>(std::chrono::steady_clock::now() - began_).count();
}

// From the newest sample that is at least a window old, or the first there is; unknown when either end is.
std::optional<double> Show::rate(std::optional<std::int64_t> Sample::* member) const {
  const auto& samples = history_.samples();
  if (samples.size() < 2 || !(samples.back().*member)) return std::nullopt;
  std::size_t from = samples.size() - 2;
  while (from > 0 && samples.back().t_s - samples[from].t_s < kRateWindowS) --from;
  const double seconds = samples.back().t_s - samples[from].t_s;
  if (!(samples[from].*member) || seconds <= 0) return std::nullopt;
  return static_cast<double>(*(samples.back().*member) - *(samples[from].*member)) / seconds;
}

std::string Show::phase() const {
  Situation now;
  if (history_.empty() && !group_monitor_.empty()) now.lag_unknown = "not read yet";
  for (const auto& reading : groups()) {
    if (reading && reading->lag) continue;
    now.lag_unknown = !reading                   ? reading.error().message
                      : reading->unknown.empty() ? "no reason given"
                                                 : reading->unknown.front();
    break;
  }
  const auto problems = problems_of(*this);
  now.failing_workers = failing_workers_among(problems);
  now.missing_consumers = first_about("group", problems);
  now.lag = last_.lag.value_or(0);
  now.retry = last_.retry.value_or(0);
  std::set<std::string> names;
  for (const lag::LagQuery& query : watched()) names.insert(query.group);
  now.groups = names.size();
  now.lag_watched = !group_monitor_.empty();
  now.has_delay_target = !last_.waits_s.empty();
  now.replicas = last_.replicas;
  now.replicas_at_rest = plan_.replicas_at_rest;
  now.burst = burst_situation();
  return phase_text(now);
}

std::optional<BurstSituation> Show::burst_situation() const {
  if (!generator_) return std::nullopt;
  BurstSituation burst;
  burst.total = generator_->total();
  burst.sent = generator_->sent();
  burst.begun = generator_->begun();
  burst.over = burst_over_;
  burst.error = generator_->last_error();
  if (burst.complete() && last_.lag == 0 && last_.retry.value_or(0) == 0 && !replicas_at_work_ && all_have_spoken()) {
    if (const Evidence found = evidence(); found.deliveries) burst.doubts = doubts(*found.deliveries);
  }
  return burst;
}

Evidence Show::evidence() const {
  Evidence evidence;
  evidence.replicas_at_rest = plan_.replicas_at_rest;
  evidence.burst_complete = load_complete();
  evidence.load_error = load_error();
  evidence.lag_watched = !group_monitor_.empty();
  evidence.replicas_at_work = replicas_at_work_;
  evidence.failing_workers = failing_workers_;
  evidence.interrupted = interrupted_;
  // workers that do not print their messages leave both unknown
  if (tally_ && tally_->any_seen()) evidence.deliveries = tally_->deliveries();
  return evidence;
}

bool Show::all_have_spoken() const {
  const auto ends = [](const auto& deployment) {
    return std::ranges::any_of(deployment->replicas(), [](const workload::ReplicaStatus& replica) {
      return replica.state == workload::ReplicaState::terminating;
    });
  };
  const auto runs = [](const auto& object) { return object->jobs().running() > 0; };
  return std::ranges::none_of(deployments_, ends) && std::ranges::none_of(scaled_jobs_, runs);
}

bool Show::absorbed() const {
  return (generator_ || !load_commands_.empty()) && load_complete() && all_have_spoken() && verdict().ok;
}

}  // namespace gantry::up
