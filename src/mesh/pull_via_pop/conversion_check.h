// The one check of whether a group may be converted. The proxy, `gantry group switch` and `gantry doctor` collect the
// facts, and these functions judge them.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "queueing/mode_record.h"
#include "wire/bodies/consumer.h"
#include "wire/bodies/consumer_offsets.h"
#include "wire/broker_config.h"
#include "wire/command.h"

namespace gantry::pull_via_pop {

struct Objection {
  std::string reason;  // One of a few fixed words, for a metric's label.
  std::string problem, remedy;

  std::string text() const { return problem + "; " + remedy; }
};

struct BrokerFacts {
  std::string name;
  std::int32_t version = 0;               // As its responses state it. 0 if unknown.
  std::optional<std::string> settings{};  // The body of GET_BROKER_CONFIG. Empty if the broker denies that request.
  bool has_slaves = false;                // In its route.

  // From the response to GET_BROKER_CONFIG, whatever its code.
  static BrokerFacts of(std::string name, const wire::Command& response, bool has_slaves);
  wire::BrokerConfig config() const { return wire::BrokerConfig(settings ? std::string_view(*settings) : ""); }
};

// The topics that each group of a broker is known to read. Retry topics are left out.
using TopicsByGroup = std::map<std::string, std::set<std::string>>;
TopicsByGroup topics_by_group(const wire::ConsumerOffsets& stored);

// What is unknown about a consumer is not held against it.
struct ConsumerFacts {
  bool is_pull = false;  // The application pulls, and locks no queues.
  bool assigns_queues = false;
  bool has_custom_allocation = false;
  std::string direct_name_server{};  // A real name server that it lists beside other addresses.

  // `name_servers` are the real ones. A client that lists only those is captured, or uses no proxy.
  void apply(const wire::ConsumerRunningInfo& report, const std::vector<std::string>& name_servers);

  // For the properties of a proxy's response to `gantry group switch`.
  void encode(std::map<std::string, std::string>& properties) const;
  static ConsumerFacts decode(const std::map<std::string, std::string>& properties);
  bool operator==(const ConsumerFacts&) const = default;
};

std::optional<Objection> check_broker(const BrokerFacts& broker, queueing::DeclaredOrder order);
// A part of check_broker() that can also come to apply to a converted group.
std::optional<Objection> check_failover(const BrokerFacts& broker, queueing::DeclaredOrder order);
// `topics` must include those of `group`.
std::optional<Objection> check_retry_topics(const BrokerFacts& broker, const std::string& group,
                                            const TopicsByGroup& topics);
std::optional<Objection> check_consumer(const ConsumerFacts& consumer, const queueing::GroupTerms& terms);

// Says how to override any of these objections.
std::string override_advice(std::string_view group);

}  // namespace gantry::pull_via_pop
