#include "up/state_json.h"

#include <boost/json/array.hpp>
#include <boost/json/value.hpp>
#include <cmath>

#include "base/json_members.h"
#include "net/address_list.h"
#include "net/clock.h"
#include "triggers/delay_report.h"

namespace gantry::up {
namespace {

namespace json = boost::json;

constexpr std::size_t kOutputLines = 20;

json::value rounded(std::optional<double> value) {
  return value ? json::value(std::round(*value * 10) / 10) : json::value(nullptr);
}

json::object totals_of(const Show& show) {
  const Sample& last = show.last_sample();
  std::optional<std::int64_t> ready;
  if (!show.groups().empty()) ready = 0;
  for (const auto& reading : show.groups()) {
    const auto part = reading ? reading->ready : std::nullopt;
    ready = ready && part ? std::optional(*ready + *part) : std::nullopt;
  }
  return {{"incoming", or_null(last.incoming)},
          {"sent", or_null(last.sent)},
          {"consumed", or_null(last.consumed)},
          {"lag", or_null(last.lag)},
          {"in_flight", or_null(last.in_flight)},
          {"ready", or_null(ready)},
          {"oldest_age_ms", or_null(last.oldest_age_ms)},
          {"replicas", last.replicas},
          {"incoming_rate", rounded(show.incoming_rate())},
          {"consume_rate", rounded(show.consume_rate())}};
}

// What is a normal state of a group is a note; the rest needs somebody.
bool is_note(const lag::Reason& reason) {
  return lag::is_normal_state(reason) && reason.cause != lag::Cause::broadcasts;
}

json::object group_of(const std::string& source, const lag::LagQuery& query, const Result<lag::LagReading>& result,
                      const std::string& problem) {
  lag::LagReading reading;
  if (result) {
    reading = *result;
  } else {
    reading.unknown.push_back(result.error().message);
  }
  json::array unknown, notes;
  for (const lag::Reason& reason : reading.unknown)
    (is_note(reason) ? notes : unknown).emplace_back(std::string_view(reason));
  for (const std::string& warning : reading.warnings) notes.emplace_back(warning);
  json::array queues;
  for (const lag::QueueReading& queue : reading.queues) {
    queues.push_back({{"broker", queue.broker},
                      {"queue_id", queue.queue_id},
                      {"broker_offset", or_null(queue.broker_offset)},
                      {"consumer_offset", or_null(queue.consumer_offset)},
                      {"lag", or_null(queue.lag)}});
  }
  return {{"topic", query.topic},
          {"group", query.group},
          {"source", source},
          {"lag", or_null(reading.lag)},
          {"in_flight", or_null(reading.in_flight)},
          {"ready", or_null(reading.ready)},
          {"oldest_age_ms", or_null(reading.oldest_age_ms)},
          {"retry", or_null(reading.retry)},
          {"dlq", or_null(reading.dead_letter)},
          {"consumers", or_null(reading.consumers)},
          {"queues", std::move(queues)},
          {"unknown", std::move(unknown)},
          {"notes", std::move(notes)},
          {"problem", problem}};
}

std::string metric_text(const Input& input, const std::string& metric) {
  const triggers::TriggerInfo& info = input.info;
  if (info.consumer_group.empty()) return info.subject.empty() ? metric : info.subject;
  if (info.subscriptions.empty()) return fmt::format("{} of {}", metric, info.consumer_group);
  std::string topics;
  for (const triggers::Subscription& each : info.subscriptions) topics += (topics.empty() ? "" : ",") + each.topic;
  return fmt::format("{} of {}/{}", metric, topics, info.subscriptions.front().group);
}

// read: the newest metrics, in the order of the specs; may be empty.
json::array triggers_of(const ObjectInputs& inputs, const std::vector<scaling::ResolvedMetric>& read) {
  json::array triggers;
  std::size_t next = 0;
  for (const Input& trigger : inputs.scaled_on) {
    for (const scaling::MetricSpec& metric : trigger.spec.metrics) {
      const scaling::ResolvedMetric* now = next < read.size() ? &read[next] : nullptr;
      const bool counted = now != nullptr && !now->why_counted.empty();
      ++next;
      triggers.push_back({{"name", trigger.spec.name},
                          {"type", trigger.type},
                          {"metric", metric_text(trigger, metric.name)},
                          {"value", now != nullptr ? or_null(now->measured) : json::value(nullptr)},
                          {"counted_as", counted ? or_null(now->value) : json::value(nullptr)},
                          {"why_counted", counted ? now->why_counted : std::string()},
                          {"target", metric.target},
                          {"target_type", std::string(scaling::to_string(metric.target_type))},
                          {"error", now != nullptr ? now->error : std::string("not read yet")}});
    }
  }
  return triggers;
}

json::array lines_of(const scaling::Explanation& explanation) {
  json::array lines;
  for (const scaling::ExplanationLine& line : explanation.lines) {
    lines.push_back({{"key", std::string(scaling::to_string(line.topic))},
                     {"text", line.warning ? "warning: " + line.text : line.text}});
  }
  return lines;
}

// The status of the object's delay targets, then its last decision.
json::array explanation_of(const autoscaler::ScaledObjectRunner& runner, const ObjectInputs& inputs,
                           const std::vector<DelayTarget>& targets) {
  json::array lines;
  for (const Input& input : inputs.scaled_on) {
    const auto target = std::ranges::find(targets, &input, &DelayTarget::input);
    if (target == targets.end()) continue;
    const std::string prefix = inputs.scaled_on.size() > 1 ? input.spec.name + ": " : "";
    lines.push_back({{"key", "delay"}, {"text", prefix + triggers::delay_summary(target->status)}});
    if (const std::string measured = triggers::delay_measurements(target->status); !measured.empty())
      lines.push_back({{"key", "measured"}, {"text", prefix + measured}});
    if (!target->status.member_warning.empty())
      lines.push_back({{"key", "members"}, {"text", prefix + target->status.member_warning}});
  }
  for (json::value& line : lines_of(runner.explain())) lines.push_back(std::move(line));
  return lines;
}

// Adds the warnings about the groups that a scaled object or job reads to its explanation.
json::object with_notices(json::object object, const ObjectInputs& inputs, const Show& show) {
  std::set<std::string> notices;
  for (const Input& input : inputs.scaled_on) {
    for (const triggers::Subscription& subscription : input.info.subscriptions) {
      for (const auto& reading : show.groups()) {
        if (reading && reading->topic == subscription.topic && reading->group == subscription.group)
          notices.insert(reading->warnings.begin(), reading->warnings.end());
      }
    }
  }
  for (const std::string& text : notices) object["explanation"].as_array().push_back({{"key", "notice"}, {"text", text}});
  return object;
}

json::object scaled_object_of(const autoscaler::ScaledObjectRunner& runner, const ObjectInputs& inputs,
                              const std::vector<DelayTarget>& targets) {
  const kube::ScaledObject& object = runner.object();
  const scaling::ScaledObjectSpec& spec = runner.autoscaler().spec();
  const auto replicas = runner.replicas();
  const bool decided = runner.decided_at_ms().has_value();
  return {{"name", object.metadata.name},
          {"namespace", object.metadata.namespace_},
          {"kind", std::string(object.kind())},
          {"target", fmt::format("{}/{}", object.scale_target_ref.kind, object.scale_target_ref.name)},
          {"min", spec.min_replica_count},
          {"max", spec.max_replica_count},
          {"current", replicas.existing},
          {"desired", decided ? json::value(replicas.desired) : json::value(nullptr)},
          {"paused", spec.pause.paused || spec.pause.paused_replicas.has_value()},
          {"active", or_null(runner.active())},
          {"triggers", triggers_of(inputs, runner.autoscaler().metrics())},
          {"last_error", runner.last_error()},
          {"explanation", explanation_of(runner, inputs, targets)},
          {"decided_at_ms", or_null(runner.decided_at_ms())}};
}

json::object scaled_job_of(const ScaledJob& scaled_job, const ObjectInputs& inputs) {
  const autoscaler::ScaledJobRunner& runner = scaled_job.runner();
  const workload::JobSet& jobs = scaled_job.jobs();
  const std::optional<scaling::JobDecision>& decision = runner.decision();
  // a metric that is unknown leaves open whether it would have activated
  const bool told = decision && (decision->active || !decision->error);
  return {{"name", scaled_job.object().metadata.name},
          {"namespace", scaled_job.object().metadata.namespace_},
          {"strategy", std::string(scaling::to_string(runner.spec().strategy))},
          {"min", runner.spec().jobs_min()},
          {"max", runner.spec().jobs_min() + runner.spec().jobs_max_above_min()},
          {"running", jobs.running()},
          {"pending", jobs.pending()},
          {"succeeded", jobs.succeeded()},
          {"failed", jobs.failed()},
          {"paused", runner.spec().paused},
          {"active", told ? json::value(decision->active) : json::value(nullptr)},
          {"triggers", triggers_of(inputs, decision ? decision->metrics : std::vector<scaling::ResolvedMetric>())},
          {"last_error", runner.last_error()},
          {"last_failure", jobs.last_error()},
          {"explanation", lines_of(decision ? decision->explanation : scaling::Explanation())},
          {"decided_at_ms", or_null(runner.decided_at_ms())}};
}

json::value generator_of(const BurstGenerator* generator) {
  if (generator == nullptr) return nullptr;
  return {{"topic", generator->topic()},
          {"total", generator->total()},
          {"sent", generator->sent()},
          {"error", generator->last_error()}};
}

std::string_view page_state(workload::ReplicaState state) {
  switch (state) {
    case workload::ReplicaState::pending: return "starting";
    case workload::ReplicaState::running: return "running";
    case workload::ReplicaState::terminating: return "stopping";
    case workload::ReplicaState::failed: return "failed";
    case workload::ReplicaState::back_off: return "backoff";
  }
  return "failed";
}

json::object worker_of(const workload::Deployment& deployment, const workload::ReplicaStatus& replica) {
  json::array output;
  for (const workload::OutputLine& line : deployment.output(replica.name, kOutputLines)) output.emplace_back(line.text);
  const bool runs = replica.pid.has_value();
  std::string exit;
  if (replica.exit_signal) exit = fmt::format("signal {}", *replica.exit_signal);
  if (replica.exit_code) exit = fmt::format("exit code {}", *replica.exit_code);
  return {{"name", replica.name},
          {"deployment", deployment.name()},
          {"state", std::string(page_state(replica.state))},
          {"pid", runs ? json::value(*replica.pid) : json::value(nullptr)},
          {"restarts", replica.restarts},
          {"started_at_ms",
           runs && replica.started_at ? json::value(net::to_ms(*replica.started_at)) : json::value(nullptr)},
          {"exit", exit},
          {"error", workload::is_failing(replica) ? replica.last_error : ""},
          {"output", std::move(output)}};
}

std::string_view page_state(workload::JobState state) {
  switch (state) {
    case workload::JobState::pending: return "starting";
    case workload::JobState::running: return "running";
    case workload::JobState::terminating: return "stopping";
    case workload::JobState::complete: return "exited";
    case workload::JobState::failed: return "failed";
  }
  return "failed";
}

// One that is not finished; those that are show in the counts of their scaled job.
json::object worker_of(const workload::JobSet& jobs, const workload::JobStatus& job) {
  json::array output;
  for (const workload::OutputLine& line : jobs.output(job.name, kOutputLines)) output.emplace_back(line.text);
  const bool runs = job.pid.has_value();
  std::string exit;
  if (job.exit_signal) exit = fmt::format("signal {}", *job.exit_signal);
  if (job.exit_code) exit = fmt::format("exit code {}", *job.exit_code);
  const bool waits = job.state == workload::JobState::pending && job.failed > 0;
  return {{"name", job.name},
          {"deployment", jobs.name()},
          {"state", waits ? "backoff" : std::string(page_state(job.state))},
          {"pid", runs ? json::value(*job.pid) : json::value(nullptr)},
          {"restarts", job.failed},
          {"started_at_ms", runs && job.started_at ? json::value(net::to_ms(*job.started_at)) : json::value(nullptr)},
          {"exit", exit},
          {"error", waits ? job.last_error : ""},
          {"output", std::move(output)}};
}

}  // namespace

json::object state_json(const Show& show, const Program& program) {
  json::array groups, topics, objects, jobs, workers;
  for (std::size_t i = 0; i < show.groups().size(); ++i)
    groups.push_back(
        group_of(show.group_monitor().info(i).source, show.watched()[i], show.groups()[i], show.missing_consumers(i)));
  for (const TopicView& topic : show.topics()) {
    topics.push_back({{"topic", topic.topic},
                      {"queues", or_null(topic.queues)},
                      {"messages", or_null(topic.messages)},
                      {"rate", rounded(topic.rate)}});
  }
  const std::vector<DelayTarget> delay_targets = show.delay_targets();
  for (const auto& runner : show.runners()) {
    const ObjectInputs& inputs = show.plan().inputs[objects.size()];
    objects.push_back(with_notices(scaled_object_of(*runner, inputs, delay_targets), inputs, show));
  }
  for (const auto& deployment : show.deployments()) {
    for (const workload::ReplicaStatus& replica : deployment->replicas())
      workers.push_back(worker_of(*deployment, replica));
  }
  for (const auto& object : show.scaled_jobs()) {
    const ObjectInputs& inputs = show.plan().job_inputs[jobs.size()];
    jobs.push_back(with_notices(scaled_job_of(*object, inputs), inputs, show));
    for (const workload::JobStatus& job : object->jobs().jobs()) {
      if (!workload::is_finished(job.state)) workers.push_back(worker_of(object->jobs(), job));
    }
  }
  json::array events;
  for (const Show::Event& event : show.events()) events.push_back({{"t_s", event.t_s}, {"text", event.text}});
  json::array name_servers;
  for (const std::string& address : net::split_address_list(show.plan().name_servers)) name_servers.emplace_back(address);
  return {{"version", program.version},
          {"command", program.command},
          {"now_ms", net::unix_now_ms()},
          {"mode", show.plan().embedded ? "embedded" : "cluster"},
          {"name_servers", std::move(name_servers)},
          {"bootstrap_servers", show.plan().bootstrap_servers},
          {"lag_watched", !show.group_monitor().empty()},
          {"load_error", show.load_error()},
          {"uptime_s", std::round(show.uptime_s() * 10) / 10},
          {"phase", show.phase()},
          {"load_phase", show.load_phase()},
          {"events", std::move(events)},
          {"totals", totals_of(show)},
          {"generator", generator_of(show.generator())},
          {"groups", std::move(groups)},
          {"topics", std::move(topics)},
          {"scaled_objects", std::move(objects)},
          {"scaled_jobs", std::move(jobs)},
          {"delay_targets", to_json(delay_targets)},
          {"results", show.scoreboard().to_json(false)},
          {"workers", std::move(workers)},
          {"sample", to_json(show.last_sample())}};
}

json::object history_json(const Show& show) {
  json::array samples;
  for (const Sample& sample : show.history().samples()) samples.push_back(to_json(sample));
  return {{"samples", std::move(samples)}};
}

}  // namespace gantry::up
