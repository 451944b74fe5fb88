#include "doctor/manifest_advice.h"

#include <algorithm>
#include <cmath>
#include <limits>

#include "base/list_text.h"
#include "base/words.h"

namespace gantry::doctor {
namespace {

constexpr std::string_view kRetiredOnlyInScaler = "this command knows what is retired only in the scaler's pod";

std::string filter_text(const lag::MessageFilter& filter) {
  return fmt::format("{} \"{}\"", filter.type == lag::MessageFilter::Type::sql ? "sqlFilter" : "tagFilter",
                     filter.expression);
}

std::string metric_text(const TriggerPlace& place, const scaling::MetricSpec& spec,
                        const scaling::MetricReading& metric, std::optional<bool> active) {
  std::string text = fmt::format("{} = {}", metric.name, *metric.value);
  if (place.is_per_replica) {
    const double lowest = std::max(place.min_replicas, active == false ? 0 : 1);
    const double wanted = std::max(lowest, active == false && lowest == 0 ? 0 : std::ceil(*metric.value / spec.target));
    const auto replicas = static_cast<std::int64_t>(std::min<double>(wanted, place.max_replicas));
    text += fmt::format(", target {}: {}", spec.target, plural(replicas, "replica"));
  }
  if (active) text += *active ? ", active" : ", not active";
  if (metric.measured) text += fmt::format("; measured {}; {}", *metric.measured, metric.why_counted);
  return text;
}

void advise_on_filter(const TriggerPlace& place, const std::optional<lag::MessageFilter>& written,
                      const std::string& topic, const std::optional<lag::MessageFilter>& subscribed,
                      Findings& findings) {
  using enum Findings::State;
  const std::string check = fmt::format("{} filter of {}", place.name, topic);
  if (!written || !subscribed) return;
  if (!lag::covers(*written, *subscribed)) {
    findings.add(failed, check,
                 fmt::format("{}, but the group subscribes to {}", filter_text(*written), filter_text(*subscribed)),
                 "after a restart of the scaler, the other messages wait for the daily visit; remove the option");
  } else if (!lag::covers(*subscribed, *written)) {
    findings.add(warning, check,
                 fmt::format("{} is wider than the subscription, {}", filter_text(*written), filter_text(*subscribed)),
                 "messages that the group ignores count as lag");
  } else {
    findings.add(ok, check, "equals the subscription");
  }
}

}  // namespace

void advise_on_read_failure(const std::string& check, const Error& error, Findings& findings) {
  std::string advice = "replicas are kept while the value is unknown";
  if (error.code == Errc::unauthenticated || error.code == Errc::permission_denied) {
    advice = "the trigger needs `credentials` that may read its topics and group; pass the same to this command";
  } else if (error.code == Errc::unavailable || error.code == Errc::timeout) {
    advice =
        "check the address and `tls`; if only pods can reach it, pass --namesrv or --bootstrap-server, or run kubectl "
        "-n gantry-system exec -i deploy/gantry-scaler -- gantry doctor -f - < FILE";
  } else if (error.code == Errc::not_found) {
    advice = fmt::format("check the names in the trigger; {}", kRetiredOnlyInScaler);
  }
  findings.add(Findings::State::failed, check, error.message, std::move(advice));
}

bool advise_on_trigger_value(const TriggerPlace& place, const triggers::TriggerInfo& info,
                             const triggers::TriggerRead& read, Findings& findings) {
  using enum Findings::State;
  const std::string check = place.name + " value";
  bool lag_known = !read.readings.empty();
  for (const auto& reading : read.readings) {
    if (!reading) {
      advise_on_read_failure(check, reading.error(), findings);
      return false;
    }
    lag_known &= reading->lag.has_value();
    for (const std::string& estimate : reading->estimates)
      findings.add(warning, check, "an estimate: " + estimate, "this matters if it names a permission or a setting");
  }
  if (read.gap && read.gap->is_outage()) {
    findings.add(failed, check, read.notice,
                 fmt::format("the workload is not scaled in for up to an hour; {}", kRetiredOnlyInScaler));
    return false;
  }
  if (!read.notice.empty()) findings.add(warning, check, read.notice);
  for (const scaling::MetricSpec& spec : info.metrics) {
    const scaling::MetricReading* metric = read.value.find(spec.name);
    if (metric != nullptr && metric->value) {
      const bool is_sized = info.delay.enabled() && spec.name == triggers::kLagMetric;
      findings.add(ok, check, metric_text(place, spec, *metric, read.value.active),
                   is_sized ? "this is a first reading; a running scaler also has the rates" : "");
    } else if (metric != nullptr && lag_known && info.delay.target_s && !read.readings.front()->consumers) {
      findings.add(warning, check, metric->value.error(), "a running scaler has a value once it has measured the rate");
    } else {
      const std::string cause = metric != nullptr ? metric->value.error() : read.value.error.value_or("no value");
      findings.add(failed, check, fmt::format("{} is unknown: {}", spec.name, cause),
                   "replicas are kept while the value is unknown");
      return false;
    }
  }
  return true;
}

void advise_on_trigger_group(const TriggerPlace& place, const init::GroupFacts& facts, Findings& findings) {
  using enum Findings::State;
  init::Topics foreign;
  for (const auto& [topic, unused] : facts.topics) {
    if (!facts.consumed.contains(topic)) foreign.insert(topic);
  }
  if (!foreign.empty()) {
    findings.add(warning, place.name + " group", fmt::format("{} does not consume {}", facts.group, list_text(foreign)),
                 "that lag never falls; unless the group is new, check consumerGroup and the topics");
  }
}

TriggerWidth width_of(const TriggerPlace& place, const triggers::TriggerInfo& info, const init::GroupFacts& facts) {
  if (facts.pop_topics() > 0 || info.shared_queues) return {place, std::numeric_limits<std::int32_t>::max()};
  // Kafka can spread the partitions of several topics over all members, but a delay target counts the tasks.
  const std::int32_t queues = facts.is_kafka && !info.delay.target_s ? facts.all_queues() : facts.tasks();
  const int per_replica = std::max(info.delay.consumers_per_replica, facts.stream_threads.value_or(1));
  const auto replicas_of = [&](std::int32_t members) { return (members + per_replica - 1) / per_replica; };
  return {place, replicas_of(queues), queues, facts.is_kafka,
          replicas_of(info.delay.target_s ? facts.tasks_if_inputs_joined() : queues)};
}

void advise_on_maximum(const TriggerWidth& widest, Findings& findings) {
  using enum Findings::State;
  const auto& [place, useful, queues, is_kafka, joined] = widest;
  if (queues == 0) return;
  const std::string found = fmt::format("{}, and {} can keep {} busy", place.max_replicas,
                                        plural(queues, is_kafka ? "partition" : "queue"), plural(useful, "replica"));
  if (place.max_replicas < useful && place.max_replicas == joined) {
    return findings.add(warning, place.name + " maximum", found,
                        fmt::format("it fits only topics that are assigned together; "
                                    "unless the group uses the range assignor or joins them, raise it to {}",
                                    useful));
  }
  if (place.max_replicas <= useful) return findings.add(ok, place.name + " maximum", found);
  findings.add(warning, place.name + " maximum", found,
               fmt::format("lower it to {}, or {}", useful, is_kafka ? "add partitions" : "add queues or use POP"));
}

void advise_on_other_groups(const TriggerPlace& object, const std::set<std::string>& counted,
                            const Result<init::GroupProcesses>& processes, Findings& findings) {
  using enum Findings::State;
  const std::string check = object.name + " groups";
  const bool stops = object.min_replicas == 0;
  if (!processes || std::ranges::none_of(counted, [&](const auto& group) { return processes->contains(group); })) {
    if (!stops) return;
    return findings.add(warning, check,
                        "the workload's other groups are unknown: " +
                            (processes ? std::string("no consumer is connected") : processes.error().message),
                        "a group without a trigger starts no replica; check again while the workload runs");
  }
  std::set<std::string> certain, doubtful;
  for (const init::Sibling& sibling : init::find_siblings(*processes, counted))
    (sibling.doubt.empty() ? certain : doubtful).insert(sibling.group);
  const char* advice = stops ? "at zero replicas, their messages wait forever; add a trigger for each with gantry "
                               "init, or set the minimum to 1"
                             : "their backlog adds no replica; add a trigger for each with gantry init";
  if (!certain.empty())
    findings.add(stops ? failed : warning, check, "the same processes also run " + list_text(certain), advice);
  if (!doubtful.empty()) findings.add(warning, check, "the workload may also run " + list_text(doubtful), advice);
  if (certain.empty() && doubtful.empty()) findings.add(ok, check, "its processes run no other group");
}

void advise_on_rocketmq_trigger(const TriggerPlace& place, const source_rocketmq::RocketmqTriggerMetadata& options,
                                const init::GroupFacts& facts, Findings& findings) {
  using enum Findings::State;
  for (const auto& [name, topic] : facts.topics) advise_on_filter(place, options.filter, name, topic.filter, findings);
  if (options.mode == source_rocketmq::ConsumeMode::pop && facts.pop_topics() == 0 && facts.has_subscription) {
    findings.add(warning, place.name + " mode", "pop, but the brokers see classic consumers",
                 "replicas beyond the queue count would be idle");
  }
  if (place.min_replicas == 0 && facts.has_subscription && !facts.starts_at_first_offset) {
    findings.add(warning, place.name + " minimum", "0, so a late start can skip the first messages of a new queue",
                 "set CONSUME_FROM_FIRST_OFFSET in the consumers, or set the minimum to 1");
  }
  std::set<std::string> unlisted;
  std::ranges::set_difference(facts.brokers, options.expected_brokers, std::inserter(unlisted, unlisted.end()));
  if (!unlisted.empty()) {
    findings.add(warning, place.name + " expectedBrokers", "lacks " + list_text(unlisted),
                 "list every broker of the topics, or the lag can read 0 during its outage");
  }
}

}  // namespace gantry::doctor
