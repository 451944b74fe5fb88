#include "metrics_api/settings.h"

#include <algorithm>

#include "kube/selector.h"
#include "metrics_api/metric_trigger.h"

namespace gantry::metrics_api {
namespace {

using kube::line_of;
using kube::Node;
using kube::Reading;

// `node`: the metric or cluster whose metadata it is.
void tell(Reading& reading, const Node& node, const std::vector<triggers::OptionProblem>& problems) {
  for (const triggers::OptionProblem& problem : problems) {
    Reading::Scope scope(reading, problem.key);
    reading.problem(line_of(node, {"metadata", problem.key}), problem.message);
  }
}

bool rejects(const std::vector<triggers::OptionProblem>& problems, std::string_view option) {
  return std::ranges::count(problems, option, &triggers::OptionProblem::key) > 0;
}

// A metric as it is written: its trigger is known when the clusters are.
struct WrittenMetric {
  Metric metric;
  std::string cluster;
  std::map<std::string, std::string> metadata;
  const Node* node = nullptr;
};

struct Written {
  Config config;
  std::vector<WrittenMetric> metrics;
};

bool is_metric_name(std::string_view name) {
  return !name.empty() &&
         std::ranges::all_of(name,
                             [](char c) {
                               return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                                      c == '-' || c == '_' || c == '.' || c == ':';
                             }) &&
         name != "." && name != "..";
}

void read_metric_name(Reading& reading, const Node& node, std::string& out) {
  if (node.kind != Node::Kind::scalar || !is_metric_name(node.text)) {
    return reading.expected(node, "a metric's name (letters, digits, '-', '_', '.' and ':')");
  }
  out = node.text;
}

void read_selector(Reading& reading, const Node& node, std::string& out) {
  if (node.kind != Node::Kind::scalar || !kube::parse_label_selector(node.text)) {
    return reading.expected(node, "a label selector such as app=orders,tier in (a,b)");
  }
  out = node.text;
}

const kube::Schema<Cluster>& cluster_schema() {
  static const kube::Schema<Cluster> schema =
      kube::Schema<Cluster>()
          .required("name", &Cluster::name, kube::dns_subdomain())
          .required("metadata", &Cluster::metadata, kube::string_map())
          .optional("namespaces", &Cluster::namespaces, kube::set_of(kube::dns_label()));
  return schema;
}

const kube::Schema<RequestHeader>& request_header_schema() {
  static const kube::Schema<RequestHeader> schema =
      kube::Schema<RequestHeader>()
          .required("clientCa", &RequestHeader::client_ca_file, kube::word())
          .optional("allowedNames", &RequestHeader::allowed_names, kube::set_of(kube::word()))
          .optional("usernameHeaders", &RequestHeader::username_headers, kube::list_of(kube::word(), 1));
  return schema;
}

const kube::Schema<Metric>& plain_metric_schema() {
  static const kube::Schema<Metric> schema =
      kube::Schema<Metric>()
          .required("name", &Metric::name, kube::Reader<std::string>(read_metric_name))
          .optional("unit", &Metric::unit,
                    kube::choice<Unit>({{"messages", Unit::messages}, {"seconds", Unit::seconds}}))
          .optional("namespaces", &Metric::namespaces, kube::set_of(kube::dns_label()))
          .optional("objects", &Metric::objects, kube::set_of(kube::word()))
          .optional("labels", &Metric::labels, kube::string_map())
          .read_before({"cluster", "metadata"});
  return schema;
}

const kube::Schema<WrittenMetric>& own_metric_schema() {
  static const kube::Schema<WrittenMetric> schema =
      kube::Schema<WrittenMetric>()
          .optional("cluster", &WrittenMetric::cluster, kube::word())
          .required("metadata", &WrittenMetric::metadata, kube::string_map())
          .read_before({"name", "unit", "namespaces", "objects", "labels"});
  return schema;
}

void read_metric(Reading& reading, const Node& node, WrittenMetric& out) {
  out.node = &node;
  plain_metric_schema().read(reading, node, out.metric);
  if (node.kind == Node::Kind::mapping) own_metric_schema().read(reading, node, out);
}

// What is wrong with a cluster is wrong with each of its topics: it is said at the start, and not to the first HPA.
void check(Reading& reading, const Node& node, const Cluster& cluster, const triggers::SourceTable& sources) {
  Reading::Scope in_metadata(reading, "metadata");
  std::map<std::string, std::string> metadata = cluster.metadata;
  for (const char* key : {"topic", "topics", "consumerGroup"}) {
    if (!metadata.contains(key)) continue;
    Reading::Scope scope(reading, key);
    reading.problem(line_of(node, {"metadata", key}), "expected it in a metric or in an HPA's selector, got it here");
    metadata.erase(key);
  }
  metadata["topic"] = metadata["consumerGroup"] = "any";
  const auto info = sources.describe(metric_trigger(std::move(metadata)));
  if (info) return;
  if (!rejects(info.error(), "consumerGroup")) return tell(reading, node, info.error());
  tell(reading, node, {{"source", "expected a source of consumer lag; configure other sources under metrics"}});
}

// What the metric says wins over what its cluster says.
void complete(Reading& reading, WrittenMetric& written, const std::vector<Cluster>& clusters,
              const triggers::SourceTable& sources) {
  const Node& node = *written.node;
  if (!written.cluster.empty()) {
    const auto cluster = std::ranges::find(clusters, written.cluster, &Cluster::name);
    if (cluster == clusters.end()) {
      Reading::Scope scope(reading, "cluster");
      return reading.problem(line_of(node, {"cluster"}),
                             "expected the name of one of the clusters, got \"" + written.cluster + "\"");
    }
    for (const auto& [key, value] : cluster->metadata) written.metadata.emplace(key, value);
    written.metric.labels["cluster"] = written.cluster;
  }
  const auto info = sources.describe(metric_trigger(written.metadata));
  if (!info) {
    Reading::Scope scope(reading, "metadata");
    return tell(reading, node, info.error());
  }
  written.metric.trigger = metric_trigger(written.metadata, written.metric.unit);
  if (!info->topics.empty()) written.metric.labels["topic"] = fmt::format("{}", fmt::join(info->topics, "_"));
  if (!info->consumer_group.empty()) {
    written.metric.labels["consumerGroup"] = info->consumer_group;
  } else if (written.metric.unit == Unit::seconds) {
    Reading::Scope scope(reading, "unit");
    reading.problem(line_of(node, {"unit"}), fmt::format("expected no unit, because {} measures no lag", info->source));
  }
}

void read_series(Reading& reading, const Node& node, PodMetric& out) {
  read_metric_name(reading, node, out.gauge.series);
}

void read_sample_selector(Reading& reading, const Node& node, PodMetric& out) {
  std::string text;
  read_selector(reading, node, text);
  if (auto selector = kube::parse_label_selector(text)) out.gauge.selector = std::move(*selector);
}

void read_aggregation(Reading& reading, const Node& node, PodMetric& out) {
  using enum scrape::Aggregation;
  const auto read = kube::choice<scrape::Aggregation>({{"sum", sum}, {"max", max}, {"min", min}, {"average", average}});
  read(reading, node, out.gauge.aggregation);
}

void read_scrape_port(Reading& reading, const Node& node, PodMetric& out) {
  std::int32_t port = 0;
  kube::integer(1, 65'535)(reading, node, port);
  out.endpoint.port = static_cast<std::uint16_t>(port);
}

void read_scrape_path(Reading& reading, const Node& node, PodMetric& out) {
  if (!scrape::is_endpoint_path(node.text)) return reading.expected(node, "a path such as /metrics");
  out.endpoint.path = node.text;
}

const kube::Schema<PodMetric>& pod_metric_schema() {
  static const kube::Schema<PodMetric> schema =
      kube::Schema<PodMetric>()
          .required("name", &PodMetric::name, kube::Reader<std::string>(read_metric_name))
          .optional_as("series", read_series)
          .optional_as("selector", read_sample_selector)
          .optional_as("aggregation", read_aggregation)
          .optional_as("port", read_scrape_port)
          .optional_as("path", read_scrape_path)
          .optional("namespaces", &PodMetric::namespaces, kube::set_of(kube::dns_label()))
          .rule([](Reading&, const Node&, PodMetric& out) {
            if (out.gauge.series.empty()) out.gauge.series = out.name;
          });
  return schema;
}

void check_pods_are_watched(Reading& reading, const Node& node, Config& config) {
  if (config.watch_pods || config.pod_metrics.empty()) return;
  Reading::Scope scope(reading, "watchPods");
  reading.problem(line_of(node, {"watchPods"}), "expected true, because podMetrics needs the pods' addresses");
}

// Its fields are members of the whole.
const kube::Schema<Config>& tls_schema() {
  static const kube::Schema<Config> schema = kube::Schema<Config>()
                                                 .required("certificate", &Config::certificate_file, kube::word())
                                                 .required("key", &Config::key_file, kube::word());
  return schema;
}

const kube::Schema<Written>& written_schema() {
  static const kube::Schema<Config> plain =
      kube::Schema<Config>()
          .part("tls", tls_schema())
          .optional("requestHeader", &Config::request_header, request_header_schema().reader())
          .optional("clusters", &Config::clusters, kube::list_of(cluster_schema().reader()))
          .optional("defaultCluster", &Config::default_cluster, kube::word())
          .optional("watchPods", &Config::watch_pods, kube::boolean())
          .optional("podNamespace", &Config::pod_namespace, kube::dns_label())
          .optional("podSelector", &Config::pod_selector, kube::Reader<std::string>(read_selector))
          .optional("podMetrics", &Config::pod_metrics, kube::list_of(pod_metric_schema().reader()))
          .rule(check_pods_are_watched)
          .read_before({"metrics"});
  static const kube::Schema<Written> schema =
      kube::Schema<Written>()
          .optional("metrics", &Written::metrics, kube::list_of(kube::Reader<WrittenMetric>(read_metric)))
          .read_before({"tls", "requestHeader", "clusters", "defaultCluster", "watchPods", "podNamespace",
                        "podSelector", "podMetrics"})
          .rule([](Reading& reading, const Node& node, Written& out) {
            plain.read(reading, node, out.config);
            if (const Node* clusters = node.find("clusters")) {
              Reading::Scope in_clusters(reading, "clusters");
              for (std::size_t i = 0; i < std::min(clusters->items.size(), out.config.clusters.size()); ++i) {
                Reading::Scope item(reading, i);
                if (clusters->items[i].find("metadata") != nullptr)
                  check(reading, clusters->items[i], out.config.clusters[i], out.config.sources);
              }
            }
            Reading::Scope scope(reading, "metrics");
            for (std::size_t i = 0; i < out.metrics.size(); ++i) {
              Reading::Scope item(reading, i);
              if (out.metrics[i].node->kind == Node::Kind::mapping) {
                complete(reading, out.metrics[i], out.config.clusters, out.config.sources);
              }
              out.config.metrics.push_back(std::move(out.metrics[i].metric));
            }
          });
  return schema;
}

}  // namespace

kube::Reader<Config> config_reader(triggers::SourceTable sources) {
  return [sources = std::move(sources)](Reading& reading, const Node& node, Config& out) {
    Written written;
    written.config = out;
    written.config.sources = sources;
    written_schema().read(reading, node, written);
    out = std::move(written.config);
  };
}

}  // namespace gantry::metrics_api
