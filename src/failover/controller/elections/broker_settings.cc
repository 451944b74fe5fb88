#include "controller/elections/broker_settings.h"

#include <fmt/format.h>

#include "base/parse_number.h"
#include "base/split.h"
#include "controller/config/properties.h"
#include "controller/elections/recommended_broker.h"
#include "wire/codes.h"
#include "wire/command.h"

namespace gantry::controller {

namespace {

DurabilityRisk version_risk(const BrokerProfile& broker) {
  DurabilityRisk risk{broker.version == 0 ? "the broker's version is unknown; from RocketMQ 5.4.0 on, a master"
                                          : "from RocketMQ 5.4.0 on (seen up to 5.5.1), a master",
                      {}};
  risk.found += " that loses a slave's connection acknowledges messages without that slave, which can then be elected";
  if (broker.settings && broker.settings->housekeeping_ms >= recommended_settings().housekeeping_ms) {
    risk.advice = "haHousekeepingInterval limits the loss to about the sends in flight";
  } else {
    risk.advice = fmt::format("a network partition can lose them; set haHousekeepingInterval={} to limit the loss",
                              recommended_settings().housekeeping_ms);
  }
  risk.advice += "; a long interval needs Gantry's controller, because a silent slave stops the set under Apache's";
  return risk;
}

}  // namespace

BrokerSettings broker_settings_of(const wire::BrokerConfig& config) {
  BrokerSettings settings;
  const auto number = [&](std::string_view name, std::int64_t otherwise) {
    return parse_number<std::int64_t>(config.value(name)).value_or(otherwise);
  };
  settings.all_ack = parse_boolean(config.value("allAckInSyncStateSet")).value_or(settings.all_ack);
  settings.min_in_sync = number("minInSyncReplicas", settings.min_in_sync);
  settings.housekeeping_ms = number("haHousekeepingInterval", settings.housekeeping_ms);
  settings.acts_as_master = config.value("brokerRole").ends_with("MASTER");
  settings.name_servers = split_non_empty(config.value("namesrvAddr"), ";");
  settings.broker_name = config.value("brokerName");
  settings.cluster_name = config.value("brokerClusterName");
  settings.async_learner = parse_boolean(config.value("asyncLearner")).value_or(false);
  settings.ha_heartbeat_ms = number("haSendHeartbeatInterval", settings.ha_heartbeat_ms);
  settings.blocked = config.value("brokerRole") == "SLAVE" && number("brokerId", -1) == 0;
  settings.timer_retries = parse_boolean(config.value("timerEnableRetryUntilSuccess"));
  return settings;
}

const BrokerSettings& recommended_settings() {
  static const BrokerSettings kSettings = broker_settings_of(wire::BrokerConfig(recommended_broker_conf()));
  return kSettings;
}

BrokerProfile broker_profile_of(const wire::Command& response) {
  BrokerProfile profile{.version = response.version};
  if (response.code == wire::response_code::kSuccess)
    profile.settings = broker_settings_of(wire::BrokerConfig(response.body));
  return profile;
}

std::vector<DurabilityRisk> durability_risks(const BrokerProfile& broker) {
  std::vector<DurabilityRisk> risks;
  if (!broker.settings) {
    risks.push_back({"its settings cannot be read",
                     "with ACL on the brokers, give the controllers a broker user with --broker-user-file"});
  } else {
    if (!broker.settings->all_ack) {
      risks.push_back({"allAckInSyncStateSet=false: messages are acknowledged that a member in sync does not have yet",
                       "it may become master and they are lost; set allAckInSyncStateSet=true"});
    }
    if (broker.settings->min_in_sync < recommended_settings().min_in_sync) {
      risks.push_back(
          {fmt::format("minInSyncReplicas={}: messages are acknowledged that the master alone has",
                       broker.settings->min_in_sync),
           fmt::format("they are lost with its disk; set minInSyncReplicas={}", recommended_settings().min_in_sync)});
    }
    if (!broker.settings->timer_retries.value_or(true)) {
      risks.push_back({"timerEnableRetryUntilSuccess=false: a timer message is discarded after three failed writes",
                       "writes fail while too few brokers are in sync; set timerEnableRetryUntilSuccess=true"});
    }
  }
  if (broker.version == 0 || shrinks_without_controller(broker.version)) risks.push_back(version_risk(broker));
  if (slaves_drop_topics(broker.version)) {
    risks.push_back(
        {"in RocketMQ 5.3.2 to 5.3.4, slaves remove their topics at each copy; before 5.3.4, one topic with an "
         "attribute, such as message.type, makes them drop other topics for good",
         fmt::format("a new master then lacks them, and their messages cannot be read; use {}", kRecommendedBroker)});
  }
  return risks;
}

}  // namespace gantry::controller
