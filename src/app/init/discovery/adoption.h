// Decides what `init` writes for a workload of the inventory: which groups, into which object, and in which bounds. Pure.
#pragma once

#include <expected>

#include "init/discovery/matching.h"
#include "init/live_cluster.h"
#include "init/workload.h"

namespace gantry::init {

struct AdoptionRules {
  BrokerCluster cluster;
  bool takes_over = false;
  // With --all, Request::min_replicas is only a lower limit, and never overrides what is safe.
  bool is_one_of_many = false;
  std::set<std::string> named_groups{};  // They are written even if they do not match, or have a trigger already.
  std::set<std::string> excluded_groups{};
};

struct Adoption {
  Request request;
  Workload workload;               // still without `groups`
  std::vector<GroupQuery> groups;  // to inspect; empty: each of its groups has a trigger already
};

struct Refusal {
  std::string reason;          // It never quotes the input.
  std::string next_arguments;  // of `gantry init`, without those that name the cluster
  std::string next_input{};    // a command whose output those arguments read
};

// The workload that `request` names, or else the one that runs `group`.
Result<ObjectId> find_workload(const Inventory& inventory, const GroupMatches& matches, const Request& request,
                               const std::string& group);

std::expected<Adoption, Refusal> plan_adoption(const Inventory& inventory, const ObjectId& id,
                                               const GroupMatches& matches, const Request& request,
                                               const AdoptionRules& rules, std::optional<EarlierFile> earlier);

// Adds the members in each pod, which inspecting a group cannot count.
void add_match(const GroupMatch& match, GroupFacts& facts);

// Records that the workload runs a group which gets no trigger.
void leave_out(const std::string& group, const Error& error, Workload& workload);

// The arguments of `gantry init` for one group, with the workload's name if `id` is not null.
std::string arguments_for_group(const Inventory& inventory, const std::string& group, const ObjectId* id);

}  // namespace gantry::init
