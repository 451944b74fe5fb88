#include "kube/gantry_annotations.h"

namespace gantry::kube {
namespace {

const Schema<Generator>& generator_schema() {
  static const Schema<Generator> schema = Schema<Generator>()
                                              .required("topic", &Generator::topic, word())
                                              .required("messages", &Generator::messages, integer(1, 100'000'000))
                                              .optional("body_size", &Generator::body_size_bytes, integer(0, 4 << 20))
                                              .optional("start_after", &Generator::start_after_ms, duration_ms())
                                              .optional("rate_per_s", &Generator::rate_per_s, integer(0, 10'000'000));
  return schema;
}

void read_generator(Reading& reading, const Node& node, GantryAnnotations& out) {
  generator_schema().read(reading, node, out.generator.emplace());
}

void read_embedded_broker(Reading& reading, const Node& node, GantryAnnotations& out) {
  boolean()(reading, node, out.embedded_broker);
}

void read_hpa_sync_period(Reading& reading, const Node& node, GantryAnnotations& out) {
  std::int64_t period_ms = 1;
  duration_ms()(reading, node, period_ms);
  if (period_ms == 0) return reading.expected(node, "a duration above 0");
  out.hpa_sync_period_ms = period_ms;
}

void read_load_command(Reading& reading, const Node& node, GantryAnnotations& out) {
  read_command(reading, node, out.load_command);
}

void read_watch(Reading& reading, const Node& node, GantryAnnotations& out) {
  list_of(trigger_schema().reader())(reading, node, out.watch);
}

void read_metric_sources(Reading& reading, const Node& node, GantryAnnotations& out) {
  list_of(trigger_schema().reader())(reading, node, out.metrics);
}

// For one that only `gantry survey -f` reads.
void skip_annotation(Reading& /*reading*/, const Node& /*node*/, GantryAnnotations& /*out*/) {}

// A ScaledJob's annotations, and the template that one of them changes.
struct OfJob {
  GantryAnnotations& annotations;
  PodTemplate& pod;
};

}  // namespace

void read_gantry_annotations_of_scaled_object(Reading& reading, const Node& object, GantryAnnotations& out) {
  static const std::vector<Annotation<GantryAnnotations>> table = {{"gantry/generator", read_generator},
                                                                   {"gantry/hpa-sync-period", read_hpa_sync_period},
                                                                   {"gantry/embedded-broker", read_embedded_broker},
                                                                   {"gantry/load-command", read_load_command},
                                                                   {"gantry/watch", read_watch},
                                                                   {"gantry/metrics", read_metric_sources},
 {"gantry/cpu-request", skip_annotation}};
  read_gantry_annotations(reading, object, table, out);
}

void read_gantry_annotations_of_scaled_job(Reading& reading, const Node& object, GantryAnnotations& out,
                                           PodTemplate& pod) {
  static const std::vector<Annotation<OfJob>> table = {
      {"gantry/generator", [](Reading& r, const Node& n, OfJob& job) { read_generator(r, n, job.annotations); }},
      {"gantry/embedded-broker",
       [](Reading& r, const Node& n, OfJob& job) { read_embedded_broker(r, n, job.annotations); }},
      {"gantry/load-command", [](Reading& r, const Node& n, OfJob& job) { read_load_command(r, n, job.annotations); }},
      {"gantry/local-env", [](Reading& r, const Node& n, OfJob& job) { read_local_env(r, n, job.pod); }},
      {"gantry/local-command", [](Reading& r, const Node& n, OfJob& job) { read_local_command(r, n, job.pod); }}};
  OfJob both{out, pod};
  read_gantry_annotations(reading, object, table, both);
}

}  // namespace gantry::kube
