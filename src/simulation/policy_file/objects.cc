#include "policy_file/objects.h"

#include "base/letter_case.h"
#include "kube/hpa.h"
#include "yaml/kubectl_yaml.h"

namespace gantry::policy_file {
namespace {

class ObjectCollector {
 public:
  explicit ObjectCollector(const std::string& file) : reading_(file) {}

  void add(const yaml::Node& node) {
    const yaml::Node* kind = node.find("kind");
    const yaml::Node* version = node.find("apiVersion");
    kube::Manifest& manifest = objects_.manifest;
    if (kind == nullptr || version == nullptr) {
      reading_.problem(node.line, "expected a Kubernetes object with apiVersion and kind");
    } else if (kind->text == "ScaledObject") {
      read(reading_, node, kube::scaled_object_schema(), manifest.scaled_objects);
    } else if (kind->text == "HorizontalPodAutoscaler") {
      read(reading_, node, kube::hpa_schema(version->text), manifest.scaled_objects);
    } else if (const yaml::Node* items = node.find("items")) {
      for (const yaml::Node& item : items->items) add(item);
    } else {
      add_other(node, kind->text);
    }
  }

  Objects finish() {
    objects_.problems = std::move(reading_.problems());
    return std::move(objects_);
  }

 private:
  template <class T>
  static void read(yaml::Reading& reading, const yaml::Node& node, const yaml::Schema<T>& schema, std::vector<T>& all) {
    T& object = all.emplace_back();
    object.line = node.line;
    object.file = reading.file();
    schema.read(reading, node, object);
  }

  void add_other(const yaml::Node& node, const std::string& kind) {
    kube::Manifest& manifest = objects_.manifest;
    objects_.other_kinds.insert(kind);
    for (const std::string known : {"ScaledObject", "ScaledJob", "HorizontalPodAutoscaler"}) {
      if (kind != known && lowered(kind) == lowered(known))
        reading_.problem(node.find("kind")->line, fmt::format("expected the kind {}, got \"{}\"", known, kind));
    }
    yaml::Reading own(reading_.file());
    if (kind == "Deployment") read(own, node, kube::deployment_schema(), manifest.deployments);
    if (kind == "StatefulSet") read(own, node, kube::stateful_set_schema(), manifest.deployments);
    if (kind == "ConfigMap") read(own, node, kube::config_map_schema(), manifest.config_maps);
    if (kind == "Secret") read(own, node, kube::secret_schema(), manifest.secrets);
    if (kind == "TriggerAuthentication")
      read(own, node, kube::trigger_authentication_schema(), manifest.trigger_authentications);
    if (kind != "ScaledJob") return;
    read(own, node, kube::scaled_job_schema(), manifest.scaled_jobs);
    for (yaml::Problem& problem : own.problems()) {
      if (!problem.path.starts_with("spec.jobTargetRef.")) objects_.job_problems.push_back(std::move(problem));
    }
  }

  yaml::Reading reading_;
  Objects objects_;
};

}  // namespace

Result<Objects> read_objects(std::string_view text, const std::string& file) {
  std::vector<yaml::Problem> warnings;
  const yaml::Documents read = yaml::read_kubectl_documents(text, file, yaml::kManifestLimits, warnings);
  if (!read.problems.empty()) return std::unexpected(yaml::to_error(read.problems));
  ObjectCollector collector(file);
  for (const yaml::Node& document : read.documents) collector.add(document);
  Objects objects = collector.finish();
  for (const yaml::Problem& warning : warnings) objects.manifest.notes.push_back(yaml::to_string(warning));
  return objects;
}

Objects objects_in(const yaml::Node& document, const std::string& file) {
  ObjectCollector collector(file);
  collector.add(document);
  return collector.finish();
}

}  // namespace gantry::policy_file
