#include "controller/membership/formation.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "base/shell_word.h"

namespace gantry::controller {

using Step = FormationVerdict::Step;

raft::NodeId founding_id(const std::set<std::string>& names, const std::string& name) {
  const auto found = names.find(name);
  return found == names.end() ? 0 : static_cast<raft::NodeId>(std::distance(names.begin(), found)) + 1;
}

namespace {

// "10.0.0.1:9878;10.0.0.2:9878": of the others, to be pasted.
std::string others_text(const Config& config) {
  std::string text;
  for (const Peer& peer : config.peers) {
    if (peer.name != config.self) text += fmt::format("{}{}", text.empty() ? "" : ";", net::to_string(peer.endpoint));
  }
  return text;
}

std::string own_text(const Config& config) {
  return fmt::format("{}-{}", config.self, config.own() ? net::to_string(config.own()->endpoint) : "");
}

}  // namespace

std::string peers_without_effect(const Config& config, const Identity& identity) {
  if (identity.stage != Identity::Stage::formed || identity.founding.empty()) return {};
  std::string founders, others;
  for (const auto& [name, token] : identity.founding) founders += (founders.empty() ? "" : ", ") + name;
  for (const Peer& peer : config.peers) {
    if (!identity.founding.contains(peer.name)) others += (others.empty() ? "" : ", ") + peer.name;
  }
  if (others.empty()) return {};
  return fmt::format(
      "the group was formed by {}; naming {} among the peers now does not make it a member: start it with --join, "
      "then: gantry controller members add",
      founders, others);
}

std::string removed_text(const Config& config, raft::NodeId node) {
  return fmt::format(
      "the group {} took it in as node {} and has removed that again, before it had the group's log. It waits to be "
      "taken "
      "in again: gantry controller members add {} --endpoints {}",
      config.group, node, as_shell_word(own_text(config)), as_shell_word(others_text(config)));
}

std::optional<Invitation> find_invitation(const Config& config, const Identity& own,
                                          const std::map<std::string, PeerIdentity>& answers) {
  std::optional<Invitation> found;
  for (const auto& [name, peer] : answers) {
    if (peer.group != config.group) continue;
    for (const raft::Member& member : peer.members.list) {
      if (member.token == own.token && (!found || member.id > found->node)) found = {member.id, peer.members};
    }
  }
  return found;
}

FormationVerdict may_form(const Config& config, const Identity& own, const std::map<std::string, PeerIdentity>& answers,
                          bool silent_are_gone) {
  if (config.join || own.stage == Identity::Stage::joining) {
    return {Step::wait, fmt::format("waits until the group {} takes it in: gantry controller members add {} "
                                    "--endpoints {}",
                                    config.group, as_shell_word(own_text(config)), as_shell_word(others_text(config)))};
  }
  std::string silent;
  for (const Peer& peer : config.peers) {
    if (peer.name == config.self) continue;
    const auto answer = answers.find(peer.name);
    if (answer == answers.end()) {
      silent += fmt::format("{}{} at {}", silent.empty() ? "" : ", ", peer.name, net::to_string(peer.endpoint));
      continue;
    }
    const auto& [group, peers, identity, name, members, instance, sends_tickets] = answer->second;
    if (group != config.group || peers != peers_text(config)) {
      return {Step::mismatch,
              fmt::format(
                  "{} is configured for group {} of {}, this controller for group {} of {}: make "
                  "the two agree; a group that exists takes a new one in when it is started with --join, by: gantry "
                  "controller members add",
                  peer.name, group, peers, config.group, peers_text(config))};
    }
    if (identity.stage == Identity::Stage::empty) continue;
    const auto remembered = identity.founding.find(config.self);
    if (remembered == identity.founding.end() || remembered->second != own.token) {
      return {Step::lost,
              fmt::format("according to {}, the data directory of {} was replaced or removed. The node has lost its "
                          "voting record and cannot rejoin under its old ID. Mount the original volume or, if it is "
                          "lost, give the node a new ID: gantry "
                          "controller members replace {} --endpoints {}",
                          peer.name, config.self, as_shell_word(config.self), as_shell_word(others_text(config)))};
    }
  }
  if (!silent.empty() && !silent_are_gone) {
    return {Step::wait, fmt::format("waiting for {}: a new cluster starts once every peer confirms that its data "
                                    "directory is empty",
                                    silent)};
  }
  return {Step::form, {}};
}

}  // namespace gantry::controller
