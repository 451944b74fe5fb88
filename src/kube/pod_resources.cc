#include "kube/pod_resources.h"

#include "kube/quantity.h"
#include "kube/scalar.h"

namespace gantry::kube {

Reader<std::vector<ContainerPort>> container_ports_reader() {
  static const Schema<ContainerPort> schema = Schema<ContainerPort>()
                                                  .optional("name", &ContainerPort::name, text())
                                                  .required("containerPort", &ContainerPort::number, integer(1, 65'535))
                                                  .ignored({"protocol", "hostPort", "hostIP"});
  return list_of(schema.reader());
}

Reader<std::vector<VolumeMount>> volume_mounts_reader() {
  static const Schema<VolumeMount> schema =
      Schema<VolumeMount>()
          .required("name", &VolumeMount::name, dns_subdomain())
          .required("mountPath", &VolumeMount::mount_path, word())
          .ignored({"readOnly", "recursiveReadOnly", "subPath", "subPathExpr", "mountPropagation"});
  return list_of(schema.reader());
}

Reader<ResourceRequests> resource_requests_reader() {
  return [](Reading& reading, const Node& node, ResourceRequests& out) {
    if (node.kind != Node::Kind::mapping) return reading.expected(node, "a mapping");
    if (node.find("limits") != nullptr) reading.ignore("limits");  // they are not enforced
    for (const char* section : {"limits", "requests"}) {
      const Node* amounts = node.find(section);
      if (amounts == nullptr) continue;
      const Reading::Scope in_section(reading, section);
      for (const Entry& entry : amounts->entries) {
        if (entry.value.kind == Node::Kind::null) continue;
        const Reading::Scope in_resource(reading, entry.key);
        Quantity amount;
        quantity()(reading, entry.value, amount);
        out[entry.key] = amount.value;
      }
    }
  };
}

Reader<std::set<std::string>> empty_dirs_reader() {
  return [](Reading& reading, const Node& node, std::set<std::string>& out) {
    if (node.kind != Node::Kind::sequence) return reading.expected(node, "a list");
    for (const Node& volume : node.items) {
      const Node* name = volume.find("name");
      if (name == nullptr) {
        reading.expected(volume, "a volume with a name");
      } else if (volume.find("emptyDir") != nullptr || volume.entries.size() == 1) {  // emptyDir is the default type
        out.insert(name->text);
      } else {
        reading.ignore_entry("volume " + kube::quoted(name->text));
      }
    }
  };
}

}  // namespace gantry::kube
