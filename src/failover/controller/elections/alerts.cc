#include "controller/elections/alerts.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json/value.hpp>
#include <string_view>

#include "base/shell_word.h"
#include "base/words.h"
#include "controller/elections/recommended_broker.h"
#include "controller/metadata/log_comparison.h"

namespace gantry::controller {

namespace {

std::string describe_short_log(const ShortLog& log) {
  if (!log.required)
    return fmt::format("broker {} has not followed the last master, and may lack messages", log.broker_id);
  return fmt::format("the log of broker {} ends at offset {}, but messages were acknowledged up to {}", log.broker_id,
                     log.end, *log.required);
}

}  // namespace

Alert import_pending_alert(const JavaStore& store, const Config& config) {
  return {"import_pending", true,
          fmt::format("the Java controller's {} data in {} has not been imported, so its brokers cannot fail over",
                      store.kind, store.path),
          import_advice(config)};
}

Alert unknown_brokers_alert(std::size_t count, const std::vector<std::string>& examples, bool has_sets,
                            const Config& config) {
  // Once Gantry manages replica sets, restarted Java controllers could elect masters for them from stale data.
  std::string advice = has_sets
                           ? "if they were cleaned or `gantry controller import` missed them, register them again as "
                             "described in docs/failover/controller-migration.md; otherwise check their controllerAddr"
                           : "if Gantry replaced Java controllers, import their replica sets: " + import_advice(config);
  return {"unknown_brokers", true,
          fmt::format("{} with an unknown replica set or broker id cannot fail over: {}{}",
                      plural(static_cast<std::int64_t>(count), "running broker"), fmt::join(examples, ", "),
                      count > examples.size() ? ", ..." : ""),
          std::move(advice)};
}

Alert broker_id_limit_alert(const replication::ReplicaSet& set, const std::vector<replication::BrokerFacts>& facts,
                            const Config& config) {
  std::vector<std::int64_t> unused;
  for (const auto& broker : facts) {
    if (!broker.alive && !set.in_sync(broker.broker_id)) unused.push_back(broker.broker_id);
  }
  std::string advice = "a broker takes a new id whenever it starts with an empty store, so use persistent disks";
  // Without ids, the command would delete the whole replica set.
  if (!unused.empty()) {
    advice += fmt::format(
        "; if these offline brokers will not return, free their ids with "
        "`mqadmin cleanBrokerMetadata -a {} -c {} -bn {} -b {}`",
        as_shell_word(net::to_string(config.own()->endpoint)), as_shell_word(set.cluster_name),
        as_shell_word(set.broker_name), as_shell_word(fmt::to_string(fmt::join(unused, ";"))));
  }
  return {"broker_id_limit", false,
          fmt::format("replica set {} uses {} of {} broker ids; new brokers are refused at the limit", set.broker_name,
                      set.members.size(), replication::kMembersMax),
          std::move(advice)};
}

Alert state_behind_alert(const replication::ReplicaSet& set, const std::vector<replication::BrokerFacts>& facts,
                         bool is_old) {
  replication::BrokerFacts newest;
  for (const auto& broker : facts) {
    if (broker.alive && broker.epoch > newest.epoch) newest = broker;
  }
  const std::string force =
      fmt::format("`gantry controller elect {} --broker-id N --force`", as_shell_word(set.broker_name));
  return {"state_behind_brokers", is_old,
          fmt::format("broker {} of {} is at epoch {}, but the controllers have epoch {}", newest.broker_id,
                      set.broker_name, newest.epoch, set.master_epoch),
          is_old ? "their state is out of date, and the set cannot fail over. They catch up once all of its "
                   "brokers send heartbeats; if that cannot happen, choose the master with " +
                       force
                 : "if that broker has the store of another set, stop it and empty its store; if the controllers were "
                   "restored from old state, choose the master with " +
                       force};
}

Alert state_unconfirmed_alert(const replication::ReplicaSet& set) {
  return {
      "state_behind_brokers", true,
      fmt::format("the state of {} was restored, and names no master until its brokers confirm it", set.broker_name),
      fmt::format("start all of its brokers, and let the controllers read their roles; if that cannot happen, choose "
                  "the master with `gantry "
                  "controller elect {} --broker-id N --force`",
                  as_shell_word(set.broker_name))};
}

Alert metadata_missing_alert(std::string_view set, std::string_view slave_address, std::string_view lacked) {
  return {"metadata_missing", true,
          fmt::format("the slave {} of {} lacks {} of its master", slave_address, set, lacked),
          fmt::format("a failover to it can lose them; use {}, or else look for \"Sync\" errors in the slave's "
                      "broker.log. `gantry controller drain` copies them before it switches",
                      kRecommendedBroker)};
}

Alert queue_mismatch_alert(std::string_view set, std::string_view slave_address, std::string_view topics,
                           std::string_view where, std::string_view remedy) {
  return {
      "queue_mismatch", true,
      fmt::format("queues of {} end {} on the slave {} of {} than on its master, so changes of master can lose their "
                  "messages",
                  topics, where, slave_address, set),
      std::string(remedy)};
}

Alert other_messages_alert(std::string_view set, std::string_view slave_address, std::int64_t offset) {
  return {"log_mismatch", true,
          fmt::format("the slave {} of {} has other messages than its master from offset {}, so a change of master to "
                      "it would lose the master's",
                      slave_address, set, offset),
          std::string(kOtherMessagesRemedy)};
}

Alert stuck_slave_alert(const replication::ReplicaSet& set, const replication::BrokerFacts& slave) {
  return {
      "slave_stuck", false,
      fmt::format("the slave {} of {} stays at epoch {}, and does not follow its master",
                  set.address_of(slave.broker_id), set.broker_name, slave.epoch),
      "restart it if its store.log says \"is not align\"; if it says \"Failed to find a consistent point\", it holds "
      "an unrelated log, so save its messages and move its store aside; otherwise check its network to the master"};
}

Alert loss_alert(const replication::ReplicaSet& set, std::int64_t bytes) {
  return {"messages_lost", false,
          fmt::format("the failover of {} has lost at least {} bytes of messages, which only the old master had",
                      set.broker_name, grouped(bytes)),
          "have the producers send the last messages before the failure again; allAckInSyncStateSet=true and "
          "minInSyncReplicas=2 make a master wait for its slaves"};
}

Alert caught_up_alert(const replication::ReplicaSet& set, std::int32_t stored_epoch) {
  return {
      "caught_up", false,
      fmt::format("the state of {} was out of date at epoch {}; it is now at epoch {}, with broker {} as the master",
                  set.broker_name, stored_epoch, set.master_epoch, set.master_id.value_or(0)),
      "this is expected after a restore; otherwise check that its brokers use no other controllers"};
}

Alert election_withheld_alert(const replication::ReplicaSet& set, std::int64_t candidate) {
  return {
      "election_withheld", true,
      fmt::format("{} has no master: broker {} could accept no send alone, and the brokers that are missing may be "
                  "acknowledging messages that it lacks",
                  set.broker_name, candidate),
      fmt::format("bring one of them back; if they are lost for good, run `gantry controller elect {} --broker-id {}`",
                  as_shell_word(set.broker_name), candidate)};
}

Alert short_log_alert(const replication::ReplicaSet& set, const ShortLog& log) {
  return {
      "short_log", true, fmt::format("{} has no master: {}", set.broker_name, describe_short_log(log)),
      fmt::format("start the other brokers of its sync-state set; if they are lost for good, find the longest log "
                  "with `gantry controller explain {0}`, and run `gantry controller elect {0} --broker-id N --force`",
                  as_shell_word(set.broker_name))};
}

Alert short_master_alert(const replication::ReplicaSet& set, const ShortLog& log) {
  return {"short_log_elected", false,
          fmt::format("{} has elected the longest log that was left: {}", set.broker_name, describe_short_log(log)),
          "have the producers send the last messages before the failure again; flushDiskType=SYNC_FLUSH keeps a log "
          "whole in a power loss"};
}

Alert stall_alert(std::string_view set, std::int64_t confirm_offset, const std::vector<std::int64_t>& stuck_slaves) {
  return {
      "confirm_offset_stalled", true,
      fmt::format("the confirm offset of {} stands still at {}, so consumers get no new message", set, confirm_offset),
      stuck_slaves.empty()
          ? fmt::format("look for a silent or stale connection with `mqadmin haStatus`; a planned switch closes it: "
                        "`gantry controller elect {} --broker-id N`",
                        as_shell_word(set))
          : fmt::format("sends wait for broker {}; restart it, or repair its network to the master",
                        fmt::join(stuck_slaves, " and "))};
}

Alert automatic_switch_alert(const replication::ReplicaSet& set) {
  return {"automatic_switch", false,
          fmt::format("the leader, and no operator, made broker {} the master of {} at epoch {}, because a stale "
                      "replication connection held back new messages",
                      set.master_id.value_or(0), set.broker_name, set.master_epoch),
          "check the network between its brokers; automaticRemedies=false turns such switches off"};
}

std::optional<Alert> certificate_alert(const std::vector<net::CertificateExpiry>& certificates, std::int64_t now_s,
                                       const Config& config) {
  constexpr std::int64_t kDayS = 86'400;
  constexpr std::int64_t kWarningS = 21 * kDayS;
  const auto first = std::ranges::min_element(certificates, {}, &net::CertificateExpiry::not_after_s);
  if (first == certificates.end() || first->not_after_s - now_s > kWarningS) return std::nullopt;
  const std::int64_t left_s = first->not_after_s - now_s;
  std::string when = left_s < kDayS ? "expires within a day" : "expires in " + plural(left_s / kDayS, "day");
  if (left_s < 0) when = "has expired";
  return Alert{"certificate_expiry", left_s < 0,
               fmt::format("the certificate in {} on {} {}", first->file, config.self, when),
               "replace the file: with an expired certificate, controllers cannot reconnect and lose their quorum"};
}

boost::json::array alerts_json(const std::vector<Alert>& alerts) {
  boost::json::array list;
  for (const Alert& alert : alerts) {
    list.push_back(boost::json::object{
        {"kind", alert.kind}, {"critical", alert.critical}, {"message", alert.message}, {"advice", alert.advice}});
  }
  return list;
}

}  // namespace gantry::controller
