#include "init/discovery/matching.h"

#include <algorithm>
#include <cctype>

#include "base/list_text.h"
#include "init/discovery/gateways.h"

namespace gantry::init {
namespace {

// A broker with Istio's sidecar sees 127.0.0.6 or ::6 for every client.
constexpr std::string_view kSidecarAddresses[] = {"127.0.0.6", "::6", "127.0.0.1", "::1"};

bool has_uuid(std::string name) {
  std::ranges::replace_if(name, [](char c) { return std::string_view("0123456789abcdefABCDEF").contains(c); }, '0');
  return name.contains("00000000-0000-0000-0000-000000000000");
}

// Frameworks and consoles generate these names, so the group ends with its process.
bool is_generated_for(const std::string& group, const RunningPod& pod) {
  return group.contains(pod.name) || has_uuid(group) || group.starts_with("console-consumer-") ||
         group.starts_with("anonymous.");
}

// The runs of whole words in `text`, up to the length of a pod's host name: "a", "a-b" and "b" for "a-b".
std::vector<std::string_view> word_runs(std::string_view text) {
  constexpr std::size_t kRunSizeMax = 63;
  const auto is_in_word = [&](std::size_t at) {
    return at < text.size() && std::isalnum(static_cast<unsigned char>(text[at])) != 0;
  };
  std::vector<std::string_view> runs;
  for (std::size_t start = 0; start < text.size(); ++start) {
    if (!is_in_word(start) || (start > 0 && is_in_word(start - 1))) continue;
    for (std::size_t end = start + 1; end <= std::min(text.size(), start + kRunSizeMax); ++end) {
      if (is_in_word(end - 1) && !is_in_word(end)) runs.push_back(text.substr(start, end - start));
    }
  }
  return runs;
}

class Matcher {
 public:
  Matcher(const Inventory& inventory, bool is_kafka) : inventory_(inventory), is_kafka_(is_kafka) {
    for (const RunningPod& pod : inventory.pods) {
      for (const std::string& address : pod.addresses) pods_by_host_.emplace(address, &pod);
      (is_kafka ? pods_by_name_ : pods_by_host_).emplace(pod.host_name, &pod);
      if (pod.is_ready) ready_pods_[inventory.workload_of(pod)].push_back(&pod);
    }
  }

  GroupMatch match(const std::string& group, const std::vector<Member>& members) const {
    GroupMatch out;
    MembersByPod by_pod;
    for (const Member& member : members) {
      std::vector<const RunningPod*> pods = pods_at(member.process.host);
      if (const RunningPod* named = pods.empty() ? pod_named_by(member) : nullptr) pods = {named};
      for (const RunningPod* pod : pods) out.workloads.insert(inventory_.workload_of(*pod));
      if (pods.size() == 1) by_pod[pods.front()].push_back(&member);
      if (pods.size() != 1 && out.doubt.empty()) out.doubt = why_no_pod(member.process.host, pods.size());
    }
    out.pods = static_cast<std::int32_t>(by_pod.size());
    out.has_members = !members.empty();
    if (members.empty()) out.doubt = "the brokers list no member";
    if (!out.doubt.empty()) return out;
    out.is_per_pod = by_pod.size() == 1 && is_generated_for(group, *by_pod.begin()->first);
    out.doubt = out.is_per_pod ? "its name seems to be generated for one process" : why_no_workload(group, by_pod, out);
    if (!out.doubt.empty()) return out;
    const ObjectId& id = *out.workloads.begin();
    out.doubt = why_not_scalable(id);
    out.has_one_workload = true;
    if (out.doubt.empty()) out.doubt = why_uneven(id, by_pod);
    if (out.doubt.empty())
      out.members_per_pod = static_cast<std::int32_t>(by_pod.at(ready_pods_.at(id).front()).size());
    return out;
  }

 private:
  using MembersByPod = std::map<const RunningPod*, std::vector<const Member*>>;

  std::vector<const RunningPod*> pods_at(const std::string& written) const {
    std::string host = normal_host(written);
    if (std::ranges::count(kSidecarAddresses, host) > 0) return {};
    // A pod's full name is HOST.SUBDOMAIN.NAMESPACE.svc.DOMAIN.
    const std::string full_name = host.contains(".svc.") ? host : "";
    if (!full_name.empty()) host.resize(host.find('.'));
    std::vector<const RunningPod*> pods;
    for (auto [entry, last] = pods_by_host_.equal_range(host); entry != last; ++entry) {
      if (full_name.empty() || full_name.contains("." + entry->second->owner.namespace_name + ".svc."))
        pods.push_back(entry->second);
    }
    return pods;
  }

  // For a member behind NAT or a sidecar. The pods of a StatefulSet have the same names in every Kubernetes cluster, so
  // such a name counts only for a member that connects from the pod's node.
  const RunningPod* pod_named_by(const Member& member) const {
    std::set<const RunningPod*> named;
    for (const std::string_view run : word_runs(member.client_id)) {
      for (auto [entry, last] = pods_by_name_.equal_range(run); entry != last; ++entry) named.insert(entry->second);
    }
    if (named.size() != 1) return nullptr;
    const RunningPod* pod = *named.begin();
    const bool has_random_name = pod->owner.kind == "ReplicaSet" && pod->host_name == pod->name;
    return has_random_name || pod->node_address == normal_host(member.process.host) ? pod : nullptr;
  }

  static std::string why_no_pod(const std::string& host, std::size_t pods) {
    if (std::ranges::count(kSidecarAddresses, normal_host(host)) > 0)
      return fmt::format("a member has the address {}, as behind Istio or another sidecar", host);
    if (pods > 1) return fmt::format("{} pods have the name or address {} of a member", pods, host);
    return fmt::format("a member at {} runs in no pod of the input, in a pod on the host network, or behind NAT", host);
  }

  std::string why_no_workload(const std::string& group, const MembersByPod& by_pod, const GroupMatch& match) const {
    if (std::ranges::any_of(match.workloads, [](const ObjectId& id) { return id.kind.empty(); }))
      return "a member runs in a pod that no workload owns";
    if (match.workloads.size() > 1) {
      std::vector<std::string> names;
      names.reserve(match.workloads.size());
      for (const ObjectId& id : match.workloads) names.push_back(to_string(id));
      return fmt::format("its members run in several workloads: {}", list_text(names));
    }
    const ObjectId& id = *match.workloads.begin();
    for (const auto& [pod, members] : by_pod) {
      const auto has_its_address = [&](const Member* member) { return !pods_at(member->process.host).empty(); };
      if (std::ranges::none_of(members, has_its_address)) continue;
      const std::string why = is_kafka_ ? why_may_be_gateway(inventory_, *pod, group, members) : "";
      if (!why.empty())
        return fmt::format("its members connect from {}, which may be a gateway: {}", to_string(id), why);
    }
    return {};
  }

  std::string why_not_scalable(const ObjectId& id) const {
    if (const auto custom = inventory_.custom_controllers.find(id); custom != inventory_.custom_controllers.end())
      return fmt::format("it runs in {}, a custom resource of {}", to_string(id), custom->second);
    const auto workload = inventory_.workloads.find(id);
    if (workload != inventory_.workloads.end()) {
      const std::string& owner = workload->second.owner_kind;
      return owner.empty() ? "" : fmt::format("it runs in {}, which an operator's {} owns", to_string(id), owner);
    }
    if (id.kind == "ReplicaSet")
      return fmt::format("it runs in {}, whose owner the input does not show; list replicasets too", to_string(id));
    if (id.kind == "Deployment" || id.kind == "StatefulSet" || id.kind == "Rollout")
      return fmt::format("it runs in {}, which the input lacks; list that kind too", to_string(id));
    return fmt::format("it runs in {}, which is no Deployment, StatefulSet or Rollout", to_string(id));
  }

  // Pods that start or stop, as in a rollout, may have any number of members.
  std::string why_uneven(const ObjectId& id, const MembersByPod& by_pod) const {
    const auto ready = ready_pods_.find(id);
    if (ready == ready_pods_.end()) return fmt::format("it runs in {}, which has no ready pod", to_string(id));
    std::set<std::size_t> counts;
    for (const RunningPod* pod : ready->second) counts.insert(by_pod.contains(pod) ? by_pod.at(pod).size() : 0);
    if (*counts.rbegin() == 0) return fmt::format("it runs in {}, but in no ready pod", to_string(id));
    if (counts.size() == 1) return {};
    return fmt::format("the ready pods of {} have between {} and {} of its members", to_string(id), *counts.begin(),
                       *counts.rbegin());
  }

  const Inventory& inventory_;
  bool is_kafka_;
  std::multimap<std::string_view, const RunningPod*> pods_by_host_;
  std::multimap<std::string_view, const RunningPod*> pods_by_name_;  // only for Kafka
  std::map<ObjectId, std::vector<const RunningPod*>> ready_pods_;
};

}  // namespace

GroupMatches match_groups(const Inventory& inventory, const GroupMembers& groups, bool is_kafka) {
  const Matcher matcher(inventory, is_kafka);
  GroupMatches matches;
  for (const auto& [group, members] : groups) matches[group] = matcher.match(group, members);
  return matches;
}

}  // namespace gantry::init
