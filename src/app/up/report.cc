#include "up/report.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/value.hpp>

#include "base/json_members.h"
#include "base/words.h"

namespace gantry::up {
namespace {

// "1 replica is", "2 replicas are"
std::string count_of(std::int64_t number, std::string_view noun) {
  return plural(number, noun) + (number == 1 ? " is" : " are");
}

std::string complaint(const History& history, const Evidence& evidence, const Sample& last) {
  if (!evidence.load_error.empty()) return evidence.load_error;
  if (evidence.lag_watched && !history.max_lag()) return "the lag was never known";
  if (history.max_lag() == 0) return "no backlog was seen";
  if (history.max_replicas() <= evidence.replicas_at_rest) {
    return fmt::format("replicas never rose above {}", evidence.replicas_at_rest);
  }
  if (!evidence.burst_complete) return "the generator has not sent its whole burst";
  if (evidence.lag_watched && !last.lag) return "the lag is unknown at the end";
  if (last.lag.value_or(0) != 0) return fmt::format("{} left at the end", count_of(*last.lag, "message"));
  if (last.retry.value_or(0) > 0) return "retries are still pending at the end";
  if (last.replicas > evidence.replicas_at_rest) {
    return fmt::format("{} left at the end, expected {}: their cooldownPeriod may take longer than this run",
                       count_of(last.replicas, "replica"), evidence.replicas_at_rest);
  }
  if (evidence.replicas_at_work) return "some replicas are still starting, restarting or stopping at the end";
  if (evidence.deliveries && evidence.deliveries->lost > 0) return "of the messages " + doubts(*evidence.deliveries);
  return "";
}

// Workloads that are compared each get their own figures.
std::string sizes_text(const History& history) {
  const Sample& last = history.samples().back();
  if (last.workloads.size() < 2)
    return fmt::format(" with up to {}, then scaled in to {}", plural(history.max_replicas(), "replica"), last.replicas);
  std::string text;
  for (const WorkloadSample& one : last.workloads) {
    text += fmt::format("; {} had up to {}, then {}", one.name,
                        plural(history.max_replicas_by_workload().at(one.name), "replica"), one.replicas);
  }
  return text;
}

}  // namespace

std::string doubts(const Deliveries& deliveries) {
  std::string text;
  const auto add = [&text](std::int64_t count, std::string_view one, std::string_view more, std::string_view what) {
    if (count > 0)
      text += fmt::format("{}{} {} {}", text.empty() ? "" : "; ", grouped(count), count == 1 ? one : more, what);
  };
  add(deliveries.lost, "was", "were", "lost");
  add(deliveries.unacknowledged, "was", "were",
      "processed without a confirmed acknowledgement");
  add(deliveries.out_of_sight, "has", "have",
      "an unknown outcome (possibly processed by a killed worker or an external consumer)");
  return text;
}

boost::json::object to_json(const Sample& sample) {
  boost::json::array instances;
  for (const InstanceSample& instance : sample.instances) {
    instances.push_back({{"name", instance.name},
                         {"cpu_cores", or_null(instance.cpu_cores)},
                         {"memory_bytes", or_null(instance.memory_bytes)},
                         {"records_lag", or_null(instance.records_lag)}});
  }
  boost::json::array waits_s;
  for (const std::optional<double>& wait_s : sample.waits_s) waits_s.push_back(or_null(wait_s));
  boost::json::array workloads;
  for (const WorkloadSample& one : sample.workloads) {
    workloads.push_back({{"replicas", one.replicas},
                         {"wait_s", or_null(one.wait_s)},
                         {"lag", or_null(one.lag)},
                         {"consumed", or_null(one.consumed)}});
  }
  return {{"t_s", sample.t_s},
          {"lag", or_null(sample.lag)},
          {"in_flight", or_null(sample.in_flight)},
          {"oldest_age_ms", or_null(sample.oldest_age_ms)},
          {"replicas", sample.replicas},
          {"incoming", or_null(sample.incoming)},
          {"sent", or_null(sample.sent)},
          {"consumed", or_null(sample.consumed)},
          {"records_lag", or_null(sample.records_lag)},
          {"rebalance", sample.rebalance},
          {"instances", std::move(instances)},
          {"waits_s", std::move(waits_s)},
          {"workloads", std::move(workloads)}};
}

void History::add(const Sample& sample) {
  if (sample.lag) max_lag_ = std::max(max_lag_.value_or(0), *sample.lag);
  max_replicas_ = std::max(max_replicas_, sample.replicas);
  for (const WorkloadSample& one : sample.workloads)
    by_workload_[one.name] = std::max(by_workload_[one.name], one.replicas);
  samples_.push_back(sample);
  if (samples_.size() <= kSamplesMax) return;
  const std::size_t older = kSamplesMax / 2;
  std::size_t kept = 0;
  for (std::size_t i = 0; i < older; i += 2) {
    samples_[i].rebalance |= samples_[i + 1].rebalance;
    samples_[kept++] = samples_[i];
  }
  samples_.erase(samples_.begin() + static_cast<std::ptrdiff_t>(kept),
                 samples_.begin() + static_cast<std::ptrdiff_t>(older));
}

Verdict judge(const History& history, const Evidence& evidence) {
  Verdict verdict;
  verdict.max_lag = history.max_lag();
  verdict.max_replicas = history.max_replicas();
  if (history.empty()) {
    verdict.reason = "nothing was measured";
    return verdict;
  }
  const Sample& last = history.samples().back();
  verdict.final_lag = last.lag;
  verdict.final_replicas = last.replicas;
  if (evidence.deliveries) {
    verdict.duplicated = evidence.deliveries->duplicated;
    if (last.lag == 0) {
      verdict.lost = evidence.deliveries->lost;
      verdict.unknown = evidence.deliveries->unacknowledged + evidence.deliveries->out_of_sight;
    }
  }
  verdict.reason = complaint(history, evidence, last);
  verdict.ok = verdict.reason.empty();
  if (!verdict.ok && !evidence.failing_workers.empty()) verdict.reason += "; " + evidence.failing_workers;
  if (!verdict.ok && evidence.interrupted)
    verdict.reason = fmt::format("interrupted after {:.0f} s: {}", last.t_s, verdict.reason);
  if (verdict.ok && !verdict.max_lag) {
    verdict.reason = fmt::format("scaled out to {}, then in to {}; no consumer group was watched",
                                 verdict.max_replicas, verdict.final_replicas);
  } else if (verdict.ok) {
    verdict.reason = fmt::format("cleared a backlog of {}{}", grouped(*verdict.max_lag), sizes_text(history));
    if (verdict.unknown.value_or(0) > 0) verdict.reason += "; of its messages " + doubts(*evidence.deliveries);
  }
  return verdict;
}

boost::json::object to_json(const History& history, const Verdict& verdict) {
  boost::json::array samples;
  for (const Sample& sample : history.samples()) samples.push_back(to_json(sample));
  return {{"samples", std::move(samples)},
          {"verdict",
           {{"ok", verdict.ok},
            {"reason", verdict.reason},
            {"max_lag", or_null(verdict.max_lag)},
            {"max_replicas", verdict.max_replicas},
            {"final_lag", or_null(verdict.final_lag)},
            {"final_replicas", verdict.final_replicas},
            {"lost", or_null(verdict.lost)},
            {"duplicated", or_null(verdict.duplicated)},
            {"unknown", or_null(verdict.unknown)}}}};
}

}  // namespace gantry::up
