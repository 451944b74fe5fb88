#include "init/discovery/gateways.h"

#include <algorithm>
#include <set>

#include "base/letter_case.h"
#include "base/parse_number.h"
#include "base/split.h"

namespace gantry::init {
namespace {

constexpr std::string_view kProxyImages[] = {
    "conduktor-gateway", "envoy",         "haproxy", "ingress-nginx", "kafka-gateway", "kafka-proxy", "kong",
    "kroxylicious",      "nginx-ingress", "proxyv2", "socat",         "traefik",       "zilla"};
constexpr std::string_view kKafkaPortNames[] = {"bootstrap", "broker", "kafka"};
constexpr std::string_view kWebPortNames[] = {"actuator",   "admin",   "grpc",       "health", "http", "jmx",
                                              "management", "metrics", "prometheus", "rest",   "web"};
constexpr std::string_view kMonitoringWords[] = {"actuator", "exporter", "health",     "healthcheck", "healthz",
                                                 "jmx",      "jolokia",  "liveness",   "management",  "metric",
                                                 "metrics",  "mgmt",     "monitor",    "monitoring",  "pprof",
                                                 "probes",   "prom",     "prometheus", "readiness",   "telemetry"};
constexpr std::string_view kNeutralPortWords[] = {"app", "envoy", "http", "https", "jvm", "port", "tcp"};
constexpr std::int64_t kKafkaPorts[] = {9092, 19'092, 29'092};
constexpr std::int64_t kTlsPorts[] = {443, 8443};  // A gateway can pass any protocol through these.
constexpr std::int64_t kWebPorts[] = {80, 3000, 5000, 8000, 8080, 8081, 9090, 9404};

// "Billing.Worker_2" becomes "-billing-worker-2-".
std::string as_words(std::string_view text) {
  std::string words = "-" + lowered(std::string(text)) + "-";
  std::ranges::replace_if(words, [](char c) { return (c < 'a' || c > 'z') && (c < '0' || c > '9'); }, '-');
  return words;
}

bool has_words(std::string_view text, std::string_view words) { return as_words(text).contains(as_words(words)); }

bool has_any_words(std::string_view text, std::span<const std::string_view> choices) {
  return std::ranges::any_of(choices, [text](std::string_view words) { return has_words(text, words); });
}

// Each process of Java's client numbers its consumers from 1.
bool has_several_processes(const std::string& group, std::span<const Member* const> members) {
  const std::string prefix = fmt::format("consumer-{}-", group);
  std::set<std::string> seen;
  return std::ranges::any_of(members, [&](const Member* member) {
    const std::string& id = member->client_id;
    return id.starts_with(prefix) && parse_number<std::int32_t>(id.substr(prefix.size())) && !seen.insert(id).second;
  });
}

}  // namespace

bool is_proxy_image(std::string_view image) {
  const std::size_t name = image.contains('/') ? image.rfind('/', image.find('@')) : 0;
  return has_any_words(image.substr(0, image.find_first_of(":@", name)), kProxyImages);
}

PortUse port_use(std::int64_t number, std::string_view name) {
  if (std::ranges::count(kKafkaPorts, number) > 0) return PortUse::kafka;
  if (std::ranges::count(kTlsPorts, number) == 0 && has_any_words(name, kWebPortNames)) return PortUse::web;
  if (has_any_words(name, kKafkaPortNames)) return PortUse::kafka;
  return std::ranges::count(kWebPorts, number) > 0 ? PortUse::web : PortUse::other;
}

bool is_monitoring_port(std::string_view name) {
  std::vector<std::string> words = split_non_empty(name, "-0123456789");
  std::erase_if(words, [](const std::string& word) { return std::ranges::contains(kNeutralPortWords, word); });
  const auto is_monitoring = [](const std::string& word) { return std::ranges::contains(kMonitoringWords, word); };
  return !words.empty() && std::ranges::all_of(words, is_monitoring);
}

std::string why_may_be_gateway(const Inventory& inventory, const RunningPod& pod, const std::string& group,
                               std::span<const Member* const> members) {
  if (pod.has_only_proxies) return "it runs the image of a proxy";
  if (has_several_processes(group, members)) return "the client IDs at one pod's address come from several processes";
  PortUse ports = inventory.has_services ? PortUse::web : pod.ports.value_or(PortUse::web);
  for (const KubeService* service : inventory.services_of(pod)) ports = std::max(ports, service->ports);
  if (ports == PortUse::kafka) return "it serves a port of Kafka";

  const std::string workload = inventory.workload_of(pod).name;
  const auto names_workload = [&](const Member* member) { return has_words(member->client_id, workload); };
  if (ports == PortUse::web || has_words(group, workload) || std::ranges::all_of(members, names_workload)) return {};
  return "it serves a port of an unknown protocol, and neither the group nor its client IDs name it";
}

}  // namespace gantry::init
