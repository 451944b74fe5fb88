#include "doctor/kafka_doctor.h"

#include <thread>

#include "base/words.h"
#include "doctor/kafka_advice.h"
#include "init/commit_timer.h"
#include "kafka/reader/streams_state.h"

namespace gantry::doctor {
namespace {

// Reads one offset from each leader: a reachable bootstrap server says nothing about the advertised addresses.
void check_kafka_brokers(kafka::AdminClient& admin, const kafka::ClusterMetadata& metadata, Findings& findings) {
  std::map<std::int32_t, kafka::TopicPartition> led_by;
  for (const auto& [topic, partitions] : metadata.topics) {
    for (std::int32_t id = 0; id < std::ssize(partitions); ++id) led_by.insert({partitions[id].leader, {topic, id}});
  }
  for (const auto& [id, address] : metadata.brokers) {
    if (!led_by.contains(id)) continue;
    const std::string check = fmt::format("broker {} {}", id, address);
    if (const auto end = admin.log_offsets({led_by.at(id)}, kafka::LogEdge::end).at(led_by.at(id))) {
      findings.add(Findings::State::ok, check, "responds");
    } else {
      findings.add(Findings::State::failed, check, end.error().message,
                   "clients must be able to reach this address; check advertised.listeners");
    }
  }
}

void check_streams_state(kafka::AdminClient& admin, const kafka::ClusterMetadata& metadata, const std::string& group,
                         Findings& findings) {
  const auto largest = kafka::largest_changelog(admin, group, metadata);
  if (!largest) return findings.add(Findings::State::warning, "state", "size unknown: " + largest.error().message);
  if (*largest) advise_on_streams_state(**largest, findings);
}

std::optional<std::chrono::seconds> measure_commit_interval(kafka::AdminClient& admin, const std::string& group,
                                                            std::chrono::microseconds watch) {
  constexpr std::chrono::milliseconds kPollInterval{250};
  init::CommitTimer timer;
  const auto start = kafka::Clock::now();
  for (auto now = start; now < start + watch; now = kafka::Clock::now()) {
    const kafka::Offsets commits = admin.committed_offsets({{group, {}}}).front().value_or(kafka::Offsets{});
    const auto at = std::chrono::round<std::chrono::milliseconds>(now - start);
    for (const auto& [partition, offset] : commits) {
      if (offset) timer.observe(fmt::format("{} {}", partition.topic, partition.id), *offset, at);
    }
    if (const auto interval = timer.interval()) return interval;
    std::this_thread::sleep_for(kPollInterval);
  }
  return std::nullopt;
}

void check_kafka_group(kafka::LagReader& reader, kafka::LagQuery query, const kafka::ClusterMetadata& metadata,
                       Findings& findings) {
  query.with_tasks = true;
  const auto group = reader.read({query}).front();
  if (!group) return findings.add(Findings::State::failed, "group " + query.group, group.error().message);
  advise_on_kafka_offsets(*group, findings);
  advise_on_kafka_members(*group, findings);
  if (query.topics.empty() && query.topic_pattern.empty()) advise_on_kafka_subscription(*group, metadata, findings);
  for (const auto partitions : group->by_topic()) {
    const std::string& topic = partitions.front().partition.topic;
    advise_on_kafka_topic(topic, reader.admin().topic_configs({topic}).front(), findings);
  }
}

}  // namespace

Findings diagnose_kafka(const kafka::ConnectionSettings& settings, const std::optional<kafka::LagQuery>& query,
                        std::chrono::microseconds watch) {
  Findings findings;
  findings.add(Findings::State::ok, "librdkafka", kafka::library_version());
  kafka::LagReader reader(settings, {});
  kafka::AdminClient& admin = reader.admin();
  if (const auto metadata = admin.metadata()) {
    const kafka::ClusterMetadata& cluster = **metadata;
    findings.add(Findings::State::ok, "cluster",
                 plural(std::ssize(cluster.brokers), "broker") + ", " + plural(std::ssize(cluster.topics), "topic"));
    check_kafka_brokers(admin, cluster, findings);
    advise_on_kafka_replication(cluster, findings);
    if (query) {
      check_kafka_group(reader, *query, cluster, findings);
      check_streams_state(admin, cluster, query->group, findings);
      if (watch.count() > 0) advise_on_commit_interval(measure_commit_interval(admin, query->group, watch), findings);
    }
  } else {
    findings.add(Findings::State::failed, "cluster", metadata.error().message,
                 "--bootstrap-server, --tls and --sasl must match one of the broker's listeners");
  }
  return findings;
}

}  // namespace gantry::doctor
