// Decides what `init` writes for a workload of the inventory: which groups, into which object, and in which bounds. Pure.
#pragma once

#include <expected>

#include "init/discovery/applied_object.h"
#include "init/discovery/next_step.h"
#include "init/live_cluster.h"
#include "init/workload.h"

namespace gantry::init {

// The value that an option gives to existing triggers.
struct TriggerEdit {
  std::string flag;
  NodePath path;  // in a trigger
  std::string value;
  std::string implied{};           // the value of a trigger that lacks the path
  std::string source{};            // of the triggers that it applies to; empty: RocketMQ and Kafka
  bool is_for_all_groups = false;  // Without --all, it otherwise applies only to the named groups.
};

struct AdoptionRules {
  BrokerCluster cluster;
  bool takes_over = false;
  // With --all, Request::min_replicas is only a lower limit, and never overrides what is safe.
  bool is_one_of_many = false;
  // The user has named one workload exactly, so options replace the values of its object, and free a pinned size.
  bool replaces_values = false;
  std::vector<TriggerEdit> edits{};
  std::set<std::string> named_groups{};  // They are written even if they do not match.
  std::set<std::string> excluded_groups{};
};

struct Adoption {
  Request request;
  Workload workload;               // still without `groups`
  std::vector<GroupQuery> groups;  // to inspect
};

struct Refusal {
  std::string reason;  // It never quotes the input.
  NextStep next{};
};

// The workload that `request` names, or else the one that runs `group`.
Result<ObjectId> find_workload(const Inventory& inventory, const GroupMatches& matches, const Request& request,
                               const std::string& group);

// The inventory must have the workload, or a ScaledObject for it.
std::expected<Adoption, Refusal> plan_adoption(const Inventory& inventory, const ObjectId& id,
                                               const GroupMatches& matches, const Request& request,
                                               const AdoptionRules& rules, std::optional<EarlierFile> earlier);

// Adds the members in each pod, which inspecting a group cannot count.
void add_match(const GroupMatch& match, GroupFacts& facts);

// Records that the workload runs a group which gets no trigger.
void leave_out(const std::string& group, const Error& error, bool broadcasts, Workload& workload);

// Makes a ScaledObject with Gantry's triggers the starting point for its workload.
void start_from(const KubeAutoscaler& applied, Workload& workload);

// The groups of this cluster that a ScaledObject has triggers for.
std::set<std::string> counted_groups(const KubeAutoscaler& autoscaler, const BrokerCluster& cluster);

// A comment for a file that differs from the cluster's object. Later runs start from that file until the object changes.
std::string pending_note(const KubeAutoscaler& applied);

}  // namespace gantry::init
