#include "doctor/trigger_readings.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "init/blocking.h"
#include "rocketmq/cluster_groups.h"
#include "rocketmq/for_each.h"
#include "source_kafka/source.h"
#include "source_rocketmq/source.h"
#include "triggers/default_settings.h"

namespace gantry::doctor {

class TriggerReadings::Connection {
 public:
  Connection(boost::asio::io_context& io, triggers::SourceType source, triggers::SourceSettings settings,
             std::unique_ptr<init::LiveCluster> live)
      : reader(io, triggers::SourceTable({source}), {{source.name, std::move(settings)}}), groups(std::move(live)) {}

  triggers::TriggerReader reader;
  std::unique_ptr<init::LiveCluster> groups;  // null for a source without consumer groups
  std::vector<Reading*> readings;             // of the triggers that it has accepted
  std::optional<Result<init::GroupProcesses>> processes;
  bool was_inspected = false;
};

namespace {

using Reading = TriggerReadings::Reading;

bool shows_topics(const Reading& reading) {
  if (!reading.value || (reading.value->gap && reading.value->gap->is_outage())) return false;
  return std::ranges::all_of(reading.value->readings, [](const auto& one) { return one.has_value(); });
}

void inspect_groups(TriggerReadings::Connection& connection) {
  const auto readable = std::views::filter(connection.readings, [](const Reading* one) { return shows_topics(*one); }) |
                        std::ranges::to<std::vector>();
  for (const auto batch : std::views::chunk(readable, init::kGroupsPerBatchMax)) {
    std::vector<init::GroupQuery> queries;
    for (const Reading* reading : batch) queries.push_back({reading->group, reading->topics()});
    auto all = connection.groups->inspect(queries);
    connection.was_inspected = true;
    for (auto [reading, facts] : std::views::zip(batch, all)) {
      const auto valid = facts.and_then(&init::GroupFacts::check_shares_queues);
      reading->facts = valid ? std::move(facts) : std::unexpected(valid.error());
    }
  }
}

Result<init::GroupProcesses> read_processes(init::LiveCluster& cluster) {
  const auto listed = cluster.read_members();
  if (!listed) return std::unexpected(listed.error());
  if (!listed->denied.empty()) return std::unexpected(listed->first_denial());
  return init::processes_of(listed->members);
}

}  // namespace

init::Topics TriggerReadings::Reading::topics() const {
  init::Topics names;
  for (const auto& reading : value->readings) names.insert(reading->topic);
  return names;
}

TriggerReadings::TriggerReadings(lag::Retired retired) : retired_(std::move(retired)) {}

// The requests end while the objects that sent them still exist.
TriggerReadings::~TriggerReadings() {
  for (const auto& connection : connections_) connection->reader.stop();
  for (const auto& cluster : clusters_) cluster->stop();
  if (!clusters_.empty()) init::close(*clusters_.front());
}

TriggerReadings::Connection& TriggerReadings::open(triggers::SourceType source,
                                                   std::unique_ptr<init::LiveCluster> groups) {
  triggers::SourceSettings settings = triggers::default_settings(source.name);
  settings.retired = retired_;
  return *connections_.emplace_back(
      std::make_unique<Connection>(io_, std::move(source), std::move(settings), std::move(groups)));
}

Result<TriggerReadings::Connection*> TriggerReadings::rocketmq(rocketmq::ClusterConfig config) {
  const wire::Credentials keys = config.credentials.value_or(wire::Credentials());
  Connection*& connection =
      rocketmq_[{config.name_servers, config.namespace_v2, config.tls != nullptr, keys.access_key, keys.secret_key}];
  if (connection != nullptr) return connection;
  const auto cluster = rocketmq::Cluster::create(io_, std::move(config));
  if (!cluster) return std::unexpected(cluster.error());
  clusters_.push_back(*cluster);
  connection = &open(source_rocketmq::source_type_on(*cluster), init::rocketmq_cluster(*cluster));
  return connection;
}

TriggerReadings::Connection& TriggerReadings::kafka(const kafka::ConnectionSettings& settings) {
  Connection*& connection = kafka_[settings];
  if (connection == nullptr) connection = &open(source_kafka::source_type_on(settings), init::kafka_cluster(settings));
  return *connection;
}

TriggerReadings::Connection& TriggerReadings::other(const triggers::SourceType& source) {
  Connection*& connection = others_[source.name];
  if (connection == nullptr) connection = &open(source, nullptr);
  return *connection;
}

const Reading& TriggerReadings::add(Connection& connection, const triggers::TriggerDefinition& definition,
                                    std::string group, bool is_job) {
  Reading& reading = readings_.emplace_back(connection, std::move(group), connection.reader.bind(definition));
  if (!reading.trigger) return reading;
  if (is_job) (*reading.trigger)->set_scale([] { return triggers::Scale{triggers::Scale::Kind::jobs}; });
  connection.readings.push_back(&reading);
  return reading;
}

void TriggerReadings::read_all() {
  for (const auto& connection : connections_) {
    const std::vector<Reading*>& readings = connection->readings;
    const auto read = [&](std::size_t i) { return (*readings[i]->trigger)->read(std::chrono::milliseconds(0)); };
    auto values = init::run_blocking(io_, rocketmq::for_each<Result<triggers::TriggerRead>>(
                                              io_, readings.size(), rocketmq::kGroupsInFlightMax, read));
    for (auto [reading, value] : std::views::zip(readings, values)) reading->value = std::move(value);
    if (connection->groups) inspect_groups(*connection);
  }
}

const Result<init::GroupProcesses>& TriggerReadings::processes_beside(const Reading& reading) {
  Connection& connection = reading.connection;
  if (!connection.processes) connection.processes = read_processes(*connection.groups);
  return *connection.processes;
}

std::set<std::string> TriggerReadings::broker_addresses(const Reading& reading, bool may_request) {
  Connection& connection = reading.connection;
  if (may_request && !std::exchange(connection.was_inspected, true))
    std::ignore = connection.groups->inspect({{reading.group}});
  return connection.groups->broker_addresses();
}

}  // namespace gantry::doctor
