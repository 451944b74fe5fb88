#include "doctor/conversion_advice.h"

#include <fmt/format.h>

#include <algorithm>

#include "pull_via_pop/client_profile.h"
#include "queueing/client_id.h"
#include "queueing/member_id.h"
#include "wire/codes.h"
#include "wire/pop_receipt.h"

namespace gantry::doctor {
namespace {

template <class Map>
std::string_view value_or_empty(const Map& values, const std::string& name) {
  const auto found = values.find(name);
  return found == values.end() ? std::string_view() : std::string_view(found->second);
}

// Java 4.9.8 and 5.1.4 are the oldest releases of their lines that are known to do so.
bool names_its_broker(const wire::Connection& client) {
  constexpr std::int32_t kVersion4_9_8 = 409, kVersion5_1_4 = 441;
  if (queueing::is_proxy_member(client.client_id)) return true;                                        // It uses gRPC.
  if (client.language != "JAVA") return client.language == "CPP" && client.version == wire::kVersion;  // Gantry's own.
  return client.version >= (client.version < wire::kVersion5_0_0 ? kVersion4_9_8 : kVersion5_1_4);
}

void advise_on_pop_mode(const ConversionBroker& broker, Findings& findings) {
  using enum Findings::State;
  const std::string check = fmt::format("broker {} POP mode", broker.name);
  if (broker.release.starts_with("V3_") || broker.release.starts_with("V4_"))
    return findings.add(failed, check, broker.release + " has no POP", "upgrade to RocketMQ 5.1 or later");
  if (broker.release.starts_with("V5_0_")) {
    return findings.add(failed, check,
                        broker.release + " cannot renew an orderly POP, so slow retries and ordered messages repeat",
                        "upgrade to RocketMQ 5.1 or later");
  }
  if (value_or_empty(broker.settings, "timerWheelEnable") == "false")
    return findings.add(failed, check, "timerWheelEnable is false, so POP is rejected", "set timerWheelEnable=true");
  if (value_or_empty(broker.settings, "popConsumerKVServiceEnable") != "true")
    return findings.add(ok, check, "default");
  if (advise_on_failover_loss(broker, findings)) return;
  if (broker.release == "V5_3_2" || broker.release == "V5_3_3") {
    return findings.add(failed, check,
                        fmt::format("RocksDB on {}, where an orderly POP after a pull repeats one batch for ever; "
                                    "converted groups read their retry topic that way",
                                    broker.release),
                        "upgrade to 5.5.0, or set popConsumerKVServiceEnable=false");
  }
  findings.add(warning, check, "RocksDB: every pull in the group's name moves the position of its POPs",
               "stop all unconverted consumers before the first converted one starts; it may wait up to 30 s");
}

}  // namespace

bool advise_on_failover_loss(const ConversionBroker& broker, Findings& findings) {
  const auto is_on = [&](const char* name) { return value_or_empty(broker.settings, name) == "true"; };
  // The settings also show replicas that are down at the moment.
  const bool has_replicas = broker.has_slaves || is_on("enableControllerMode") || is_on("enableDLegerCommitLog") ||
                            value_or_empty(broker.settings, "brokerRole") == "SYNC_MASTER";
  if (!has_replicas || !is_on("popConsumerKVServiceEnable")) return false;
  findings.add(Findings::State::failed, fmt::format("broker {} POP mode", broker.name),
               "RocksDB with replicas: a failover can lose the messages in progress, because slaves do not copy the "
               "record of unacknowledged messages",
               "set popConsumerKVServiceEnable=false, or leave the group unconverted");
  return true;
}

void advise_on_pop_modes(const ConversionBroker& broker, Findings& findings) {
  using enum Findings::State;
  advise_on_pop_mode(broker, findings);
  const std::string check = fmt::format("broker {} offset resets", broker.name);
  const bool is_apache = broker.settings.contains("brokerPermission");
  if (is_apache && value_or_empty(broker.settings, "useServerSideResetOffset") != "true") {
    findings.add(warning, check,
                 "left to the clients: the proxy applies them after 6 s, if the consumer is still connected",
                 "set useServerSideResetOffset=true");
  } else {
    findings.add(ok, check, "applied by the broker");
  }
  if (broker.has_slaves && value_or_empty(broker.settings, "enableControllerMode") != "true") {
    findings.add(warning, fmt::format("broker {} slaves", broker.name),
                 "a converted group stops while the master is down, because POP cannot read from a slave",
                 "use a controller to elect a new master");
  }
}

bool advise_on_retry_topics(const ConversionBroker& broker, const std::string& group, const TopicsByGroup& topics,
                            Findings& findings) {
  const auto own = topics.find(group);
  if (own == topics.end() || value_or_empty(broker.settings, "enableRetryTopicV2") == "true") return false;
  bool collides = false;
  for (const std::string& topic : own->second) {
    const std::string name = wire::pop_retry_topic_v1(topic, group);
    for (const auto& [other, other_topics] : topics) {
      bool shares = "%RETRY%" + other == name;
      for (const std::string& other_topic : other_topics)
        shares = shares || (other != group && wire::pop_retry_topic_v1(other_topic, other) == name);
      if (!shares) continue;
      collides = true;
      findings.add(Findings::State::failed, "group " + group,
                   fmt::format("its POP retry topic {} on broker {} is also a retry topic of group {}, which would "
                               "receive its redeliveries",
                               name, broker.name, other),
                   "set enableRetryTopicV2=true on the brokers, or rename one group");
    }
  }
  return collides;
}

void advise_on_consumer(const wire::ConsumerConnection& group, const wire::Connection& client,
                        const std::optional<wire::ConsumerRunningInfo>& report, Findings& findings) {
  using enum Findings::State;
  const std::string check = fmt::format("consumer {:?}", queueing::shown_client_id(client.client_id));
  if (group.message_model == wire::kBroadcasting)
    return findings.add(warning, check, "broadcasts, so the proxy does not convert it");
  if (!report && client.language == "GO") {
    return findings.add(warning, check, "a Go client that cannot report its status now, as while no handler finishes",
                        "set --pull-via-pop-concurrency to its ConsumeGoroutineNums times its batch size");
  }
  if (!report) {
    return findings.add(failed, check, fmt::format("a {:?} client that does not report its kind", client.language),
                        "only the Java and Go clients are tested; if it is one of those, try again");
  }
  const auto property = [&](const char* name) { return value_or_empty(report->properties, name); };
  if (pull_via_pop::has_custom_allocation(*report)) {
    findings.add(warning, check, "custom allocation strategy: it will see no other member of the group",
                 "leave the group unconverted if the strategy reserves queues, as for a canary or a zone");
  }
  const bool is_lite = !property("pullThreadNums").empty();
  if (is_lite && report->subscription_set.empty()) {
    findings.add(failed, check,
                 "lite pull consumer with assign(): it would share its queues, and cannot seek to stored offsets",
                 "use subscribe(), or leave the group unconverted");
  } else if (is_lite) {
    findings.add(warning, check,
                 "lite pull consumer: it loses the order within a queue, and can seek only to its latest messages",
                 "add --pull-via-pop-orderly if it needs the order; if one call handles a whole poll and takes over "
                 "a second, set --pull-via-pop-concurrency to its pullBatchSize");
  } else if (group.consume_type == "CONSUME_ACTIVELY") {
    findings.add(warning, check,
                 "pull consumer: it loses the order within a queue, and is refused if it keeps its own offsets",
                 "it must commit to the broker; add --pull-via-pop-orderly if it needs the order");
  } else if (property("clientRebalance") == "false") {
    findings.add(warning, check, "push consumer that keeps the broker's queue assignment", "use native POP for it");
  } else if (property("PROP_CONSUMEORDERLY") == "true") {
    findings.add(ok, check, "orderly push consumer: it will get one message per queue at a time");
  } else if (property("PROP_THREADPOOL_CORE_SIZE") == "-1") {
    findings.add(warning, check, "push consumer that does not report its concurrency, so the proxy assumes 20",
                 "set --pull-via-pop-concurrency to its ConsumeGoroutineNums times its batch size");
  } else {
    findings.add(ok, check, "push consumer");
  }
}

void advise_on_unnamed_broker(const wire::ConsumerConnection& group, Findings& findings) {
  const auto unnamed = std::ranges::find_if_not(group.connection_set, names_its_broker);
  if (unnamed == group.connection_set.end()) return;
  findings.add(
      Findings::State::warning, fmt::format("consumer {:?}", queueing::shown_client_id(unnamed->client_id)),
      "its client may name no broker in its requests, so a second broker would stop it behind a proxy that "
      "has only one port",
      "start the proxy with --broker-ports FROM-TO, or give a sidecar the annotation gantry-sidecar/broker-ports");
}

void advise_on_unasked_consumer(const wire::ConsumerConnection& group, const wire::Connection& client,
                                const std::string& why, Findings& findings) {
  using enum Findings::State;
  if (group.message_model == wire::kBroadcasting) return advise_on_consumer(group, client, std::nullopt, findings);
  const std::string check = fmt::format("consumer {:?}", queueing::shown_client_id(client.client_id));
  if (group.consume_type != wire::kConsumeActively) {
    findings.add(warning, check, "push consumer, whose settings are unknown: " + why,
                 "a new group has all its offsets after about a minute");
  } else if (group.subscription_table.empty()) {
    findings.add(failed, check,
                 "pull consumer without a subscription, as with assign(): it would share its queues, and cannot seek "
                 "to stored offsets",
                 "use subscribe(), or leave the group unconverted");
  } else {
    findings.add(warning, check,
                 "pull consumer: it loses the order within a queue, and can seek only to its latest messages",
                 "it must commit to the broker; add --pull-via-pop-orderly if it needs the order");
  }
}

}  // namespace gantry::doctor
