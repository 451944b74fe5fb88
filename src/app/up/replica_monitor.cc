#include "up/replica_monitor.h"

#include <cmath>

#include "http/client.h"
#include "scrape/gauge.h"
#include "up/consumer_metrics.h"
#include "workload/process_usage.h"

namespace gantry::up {
namespace {

using MonitorClock = std::chrono::steady_clock;

constexpr std::chrono::seconds kMeasureInterval{1};
constexpr std::chrono::milliseconds kScrapePause{1'500};  // every second measurement: a JMX scrape is expensive
constexpr std::size_t kScrapeBytesMax = 8 << 20;
constexpr std::size_t kScalingCpuIntervals = 15;  // metrics-server's usual resolution
constexpr std::size_t kChartCpuIntervals = 2;

double to_thousandths(double value) { return std::round(value * 1'000) / 1'000; }

}  // namespace

struct ReplicaMonitor::Instance {
  Instance(const workload::Deployment& workload, const workload::ReplicaStatus& replica) : name(replica.name) {
    const kube::ContainerPort* port = metrics_port(workload.spec().pod);
    if (port == nullptr) return;
    port_variable = workload::port_variable(*port);
    const auto endpoint = scrape::endpoint_url("127.0.0.1", workload.spec().pod.metadata.annotations,
                                               {.port = workload.local_port(replica.index, port->number)});
    url = endpoint.value_or("");
    if (!endpoint) exposition = std::unexpected(endpoint.error());
  }

  void record(const workload::ProcessUsage& usage, MonitorClock::time_point now) {
    // The sum falls when an orphaned child exits, and no rate can be taken across that.
    if (!cpu_s.empty() && usage.cpu_s < cpu_s.back().second - 0.1) cpu_s.clear();
    cpu_s.emplace_back(now, usage.cpu_s);
    if (cpu_s.size() > kScalingCpuIntervals + 1) cpu_s.pop_front();
    memory_bytes = usage.memory_bytes;
  }

  std::optional<double> cpu_cores(std::size_t intervals) const {
    if (cpu_s.size() < 2) return std::nullopt;
    const auto& [since, used_s] = cpu_s[cpu_s.size() - 1 - std::min(intervals, cpu_s.size() - 1)];
    const std::chrono::duration<double> elapsed = cpu_s.back().first - since;
    return to_thousandths(std::max(0.0, cpu_s.back().second - used_s) / elapsed.count());
  }

  Result<double> value(const Input& input) const {
    const std::string& metric = input.spec.metrics.front().name;
    if (input.kind == Input::Kind::scraped) {
      if (!exposition) return std::unexpected(exposition.error());
      return scrape::gauge_value(*exposition, {metric, input.selector});
    }
    if (metric == "memory" && memory_bytes) return static_cast<double>(*memory_bytes);
    if (const auto cores = cpu_cores(kScalingCpuIntervals); cores && metric == "cpu") return *cores;
    return fail(Errc::unavailable, "not measured yet");
  }

  std::string name;
  std::deque<std::pair<MonitorClock::time_point, double>> cpu_s;
  std::optional<std::int64_t> memory_bytes;

  std::string url;  // empty: not scraped
  std::string port_variable;
  MonitorClock::time_point next_scrape;
  Result<std::string> exposition = fail(Errc::unavailable, "not scraped yet");
  ConsumerMetrics consumer;
  double rebalances_reported = 0;
};

void ReplicaMonitor::start() {
  measure();
  scope_.after(kMeasureInterval, [this] { start(); });
}

void ReplicaMonitor::measure() {
  std::set<pid_t> running;
  for (const auto& workload : workloads_) {
    for (const workload::ReplicaStatus& replica : workload->replicas()) {
      if (replica.state != workload::ReplicaState::running || !replica.pid) continue;
      running.insert(*replica.pid);
      auto& instance = instances_[*replica.pid];
      if (!instance) instance = std::make_shared<Instance>(*workload, replica);
    }
  }
  std::erase_if(instances_, [&](const auto& entry) { return !running.contains(entry.first); });
  const auto now = MonitorClock::now();
  for (const auto& [pid, usage] : workload::read_process_usage(running)) instances_.at(pid)->record(usage, now);
  for (const auto& [pid, instance] : instances_) {
    if (instance->url.empty() || now < instance->next_scrape) continue;
    instance->next_scrape = MonitorClock::time_point::max();  // one scrape at a time
    scope_.spawn("the scrape of " + instance->name, scrape_once(instance));
  }
}

boost::asio::awaitable<void> ReplicaMonitor::scrape_once(std::shared_ptr<Instance> instance) {
  http::GetOptions options;
  options.body_bytes_max = kScrapeBytesMax;
  auto response = co_await http::get(instance->url, std::move(options));
  instance->next_scrape = MonitorClock::now() + kScrapePause;
  instance->consumer = {};
  if (!response) {
    instance->exposition = fail(Errc::unavailable, "{}; it is still starting, or does not listen on ${}",
                                response.error().message, instance->port_variable);
  } else if (response->status != 200) {
    instance->exposition = fail(Errc::unavailable, "{} returned HTTP {}", instance->url, response->status);
  } else {
    instance->consumer = consumer_metrics(response->body);
    instance->exposition = std::move(response->body);
  }
}

scaling::TriggerReading ReplicaMonitor::read(const workload::Deployment& target, const Input& input) const {
  scaling::TriggerReading reading;
  std::string why_unknown = "no replica has been measured yet";
  double total = 0;
  std::int32_t pods = 0;
  for (const workload::ReplicaStatus& replica : target.replicas()) {
    const auto instance = instances_.find(replica.pid.value_or(0));
    if (replica.state != workload::ReplicaState::running || instance == instances_.end()) continue;
    if (const auto value = instance->second->value(input)) {
      total += *value;
      ++pods;
    } else {
      why_unknown = fmt::format("{}: {}", replica.name, value.error().message);
    }
  }
  if (pods == 0) {
    reading.error = std::move(why_unknown);
    return reading;
  }
  const scaling::MetricSpec& spec = input.spec.metrics.front();
  scaling::MetricReading& metric = reading.metrics.emplace_back();
  metric.name = spec.name;
  metric.pods = pods;
  // The HPA truncates utilization to a whole percentage.
  metric.value = spec.target_type == scaling::TargetType::utilization ? std::floor(100 * total / (pods * input.request))
                                                                      : to_thousandths(total / pods);
  return reading;
}

void ReplicaMonitor::add_to(Sample& sample) {
  for (const auto& [pid, instance] : instances_) {
    const ConsumerMetrics& consumer = instance->consumer;
    if (consumer.records_lag) sample.records_lag = sample.records_lag.value_or(0) + *consumer.records_lag;
    if (consumer.rebalances) {
      sample.rebalance |= *consumer.rebalances > std::exchange(instance->rebalances_reported, *consumer.rebalances);
    }
    if (sample.instances.size() == kInstancesMax) continue;
    sample.instances.push_back(
        {instance->name, instance->cpu_cores(kChartCpuIntervals), instance->memory_bytes, consumer.records_lag});
  }
}

}  // namespace gantry::up
