#include "doctor/conversion_advice.h"

#include <fmt/format.h>

#include <algorithm>

#include "queueing/client_id.h"
#include "queueing/member_id.h"
#include "wire/codes.h"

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

constexpr char kDeclareOrder[] = "declare it with --pull-via-pop-orderly or --pull-via-pop-unordered";

void advise_on_pop_mode(const pull_via_pop::BrokerFacts& broker, queueing::DeclaredOrder order, Findings& findings) {
  using enum Findings::State;
  const std::string check = fmt::format("broker {} POP mode", broker.name);
  if (add_objection(check, pull_via_pop::check_broker(broker, order), findings)) return;
  if (!broker.config().has_rocksdb_pop()) return findings.add(ok, check, "default");
  findings.add(warning, check, "RocksDB: every pull in the group's name moves the position of its POPs",
               "stop all unconverted consumers before the first converted one starts; it may wait up to 30 s");
}

}  // namespace

bool add_objection(const std::string& check, const std::optional<pull_via_pop::Objection>& objection,
                   Findings& findings) {
  if (objection) findings.add(Findings::State::failed, check, objection->problem, objection->remedy);
  return objection.has_value();
}

void advise_on_pop_modes(const pull_via_pop::BrokerFacts& broker, queueing::DeclaredOrder order, Findings& findings) {
  using enum Findings::State;
  advise_on_pop_mode(broker, order, findings);
  const std::string check = fmt::format("broker {} offset resets", broker.name);
  if (broker.config().is_apache() && !broker.config().resets_offsets()) {
    findings.add(warning, check,
                 "left to the clients: the proxy applies them after 6 s, if the consumer is still connected",
                 "set useServerSideResetOffset=true");
  } else {
    findings.add(ok, check, "applied by the broker");
  }
  if (broker.has_slaves && !broker.config().uses_controller()) {
    findings.add(warning, fmt::format("broker {} slaves", broker.name),
                 "a converted group stops while the master is down, because POP cannot read from a slave",
                 "use a controller to elect a new master");
  }
}

void advise_on_consumer(const wire::ConsumerConnection& group, const wire::Connection& client,
                        const std::optional<wire::ConsumerRunningInfo>& report, const ConversionTerms& terms,
                        Findings& findings) {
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
  pull_via_pop::ConsumerFacts facts{.is_pull = group.consume_type == wire::kConsumeActively};
  facts.apply(*report, terms.name_servers);
  if (add_objection(check, pull_via_pop::check_consumer(facts, terms.terms), findings)) return;
  if (!property("pullThreadNums").empty()) {
    findings.add(warning, check, "lite pull consumer: it may need the order, and can seek only to its latest messages",
                 fmt::format("{}; if one call handles a whole poll and takes over a second, set "
                             "--pull-via-pop-concurrency to its pullBatchSize",
                             kDeclareOrder));
  } else if (facts.is_pull) {
    findings.add(warning, check, "pull consumer: it may need the order, and is refused if it keeps its own offsets",
                 kDeclareOrder);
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
                                const std::string& why, const ConversionTerms& terms, Findings& findings) {
  using enum Findings::State;
  if (group.message_model == wire::kBroadcasting)
    return advise_on_consumer(group, client, std::nullopt, terms, findings);
  const std::string check = fmt::format("consumer {:?}", queueing::shown_client_id(client.client_id));
  if (group.consume_type != wire::kConsumeActively) {
    return findings.add(warning, check, "push consumer, whose settings are unknown: " + why,
                        "a new group has all its offsets after about a minute");
  }
  const pull_via_pop::ConsumerFacts facts{.is_pull = true, .assigns_queues = group.subscription_table.empty()};
  if (add_objection(check, pull_via_pop::check_consumer(facts, terms.terms), findings)) return;
  findings.add(warning, check, "pull consumer: it may need the order, and can seek only to its latest messages",
               kDeclareOrder);
}

}  // namespace gantry::doctor
