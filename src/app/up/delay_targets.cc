#include "up/delay_targets.h"

#include <boost/json/value.hpp>

#include "prometheus/text_writer.h"
#include "scrape/gauge.h"
#include "triggers/delay_report.h"

namespace gantry::up {

scaling::WorkloadSize workload_size(const workload::Deployment& deployment, std::int32_t replicas_max) {
  scaling::WorkloadSize size{.desired = deployment.desired(), .ready = deployment.ready(), .max = replicas_max};
  const kube::PodTemplate& pod = deployment.spec().pod;
  const kube::ContainerPort* port = metrics_port(pod);
  if (port == nullptr) return size;
  for (const workload::ReplicaStatus& replica : deployment.replicas()) {
    if (replica.state != workload::ReplicaState::running) continue;
    const auto local_port = deployment.local_port(replica.index, port->number);
    if (auto url = scrape::endpoint_url("127.0.0.1", pod.metadata.annotations, {.port = local_port}))
      size.metrics_urls.push_back(std::move(*url));
  }
  return size;
}

boost::json::array to_json(const std::vector<DelayTarget>& targets) {
  boost::json::array all;
  for (const DelayTarget& target : targets) {
    boost::json::object one = triggers::delay_json(target.status);
    one["namespace"] = target.object->metadata.namespace_;
    one["name"] = target.object->metadata.name;
    one["trigger"] = target.input->spec.name;
    one["group"] = target.input->info.consumer_group;
    all.push_back(std::move(one));
  }
  return all;
}

std::string metrics_text(const std::vector<DelayTarget>& targets) {
  constexpr std::size_t kBytesMax = 1 << 20;
  prometheus::TextWriter writer(kBytesMax);
  for (const triggers::DelayGauge& gauge : triggers::kDelayGauges) {
    writer.family(fmt::format("gantry_up_{}", gauge.name), prometheus::SeriesType::gauge, gauge.help);
    for (const DelayTarget& target : targets) {
      const std::optional<double> value = gauge.value(target.status);
      if (!value) continue;
      writer.sample(prometheus::labels({{"namespace", target.object->metadata.namespace_},
                                        {"name", target.object->metadata.name},
                                        {"trigger", target.input->spec.name},
                                        {"group", target.input->info.consumer_group}}),
                    *value);
    }
  }
  return writer.take();
}

}  // namespace gantry::up
