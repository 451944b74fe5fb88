// gantry lag: one reading of how far a group is behind in a topic.
#include <boost/json/array.hpp>
#include <cstdio>

#include "base/escape.h"
#include "cli/commands/declarations.h"
#include "cli/connection.h"
#include "cli/kafka_group.h"
#include "cli/output.h"
#include "cli/values.h"
#include "lag/rocketmq_lag.h"

namespace gantry::cli {
namespace {

namespace asio = boost::asio;
namespace json = boost::json;

constexpr std::chrono::seconds kDelayedTimeMax{60};  // to read messages that are held back
// A single reading cannot continue a scan later, so it may do more than the scaler's.
constexpr lag::ScanLimits kSingleReadingScan{1'024, std::chrono::seconds(5), 65'536, 1'024};

struct LagOptions {
  ConnectionOptions connection;
  KafkaOptions kafka;
  Format format = Format::table;
  std::string topic;
  std::string topic_pattern;
  std::chrono::microseconds watch{0};
  std::string group;
  std::string policy = "earliest";
  bool delayed = false;
  std::optional<lag::MessageFilter> filter;
  std::vector<std::string> expected_brokers;
};

json::value or_null(std::optional<std::int64_t> value) { return value ? json::value(*value) : json::value(nullptr); }

json::object to_json(const lag::LagReading& reading, bool delayed) {
  json::array queues;
  for (const lag::QueueReading& queue : reading.queues) {
    queues.push_back(json::object{{"broker", queue.broker},
                                  {"queue_id", queue.queue_id},
                                  {"broker_offset", or_null(queue.broker_offset)},
                                  {"consumer_offset", or_null(queue.consumer_offset)},
                                  {"lag", or_null(queue.lag)}});
  }
  json::array unknown;
  for (const std::string& reason : reading.unknown) unknown.emplace_back(reason);
  json::object object{{"topic", reading.topic},
                      {"group", reading.group},
                      {"lag", or_null(reading.shown(reading.lag))},
                      {"in_flight", or_null(reading.in_flight)},
                      {"ready", or_null(reading.ready)},
                      {"oldest_age_ms", or_null(reading.shown(reading.oldest_age_ms))},
                      {"retry", or_null(reading.retry)},
                      {"dlq", or_null(reading.dead_letter)},
                      {"consumers", or_null(reading.consumers)},
                      {"queues", std::move(queues)},
                      {"unknown", std::move(unknown)}};
  object["certainty"] = to_string(reading.certainty());
  object["lag_at_least"] = or_null(reading.lag_at_least());
  json::array& missing = object["missing"].emplace_array();
  for (const lag::Gap& gap : reading.gaps)
    missing.push_back(json::object{{"cause", to_string(gap.kind)}, {"reason", gap.reason}});
  if (delayed) {
    object["delayed"] = or_null(reading.delayed);
    object["delayed_retry"] = or_null(reading.delayed_retry);
  }
  return object;
}

void print_reading(const lag::LagReading& reading, Format format, bool delayed) {
  json::object object = to_json(reading, delayed);
  object["mode"] = reading.broadcasting ? "broadcast" : reading.pop ? "pop" : "classic";
  object["filter"] = reading.filter ? json::value(reading.filter->expression) : json::value(nullptr);
  object["estimates"] = json::array(reading.estimates.begin(), reading.estimates.end());
  object["warnings"] = json::array(reading.warnings.begin(), reading.warnings.end());
  if (format != Format::table) return print_object(object, format);
  print_list(object["queues"].as_array(), {"broker", "queue_id", "broker_offset", "consumer_offset", "lag"}, format);
  print("\n");
  json::object sums;
  for (const char* name : {"lag", "in_flight", "ready", "oldest_age_ms", "retry", "dlq", "consumers", "mode"}) {
    sums[name] = object[name];
  }
  if (reading.certainty() == lag::Certainty::lower_bound) sums["lag_at_least"] = object["lag_at_least"];
  if (reading.filter) sums["filter"] = object["filter"];
  if (delayed) {
    for (const char* name : {"delayed", "delayed_retry"}) sums[name] = object[name];
  }
  print_object(sums, format);
  for (const std::string& reason : reading.unknown) print("unknown: " + escape_line(reason) + "\n");
  for (const std::string& reason : reading.estimates) print("estimate: " + escape_line(reason) + "\n");
  for (const std::string& warning : reading.warnings) print("warning: " + escape_line(warning) + "\n");
}

asio::awaitable<int> run_lag(const LagOptions& options, std::shared_ptr<rocketmq::Cluster> cluster) {
  lag::RocketmqLagConfig config;
  config.delayed.read_at_once_max = config.delayed.waiting_max;  // it reads once, so it waits for all of them
  config.delayed.time_max = kDelayedTimeMax;
  if (options.delayed) config.timeout += kDelayedTimeMax;
  config.scan = kSingleReadingScan;
  lag::RocketmqLag source(cluster, config);
  lag::LagQuery query;
  query.topic = options.topic;
  query.group = options.group;
  query.policy = options.policy == "latest" ? lag::OffsetResetPolicy::latest : lag::OffsetResetPolicy::earliest;
  query.needs.delayed = options.delayed;
  query.filter = options.filter;
  query.expected_brokers.insert(options.expected_brokers.begin(), options.expected_brokers.end());
  auto reading = co_await source.read(query);
  if (!reading) co_return report(reading.error());
  print_reading(*reading, options.format, options.delayed);
  const bool never = !reading->queues.empty() && std::ranges::all_of(reading->queues, [](const auto& queue) {
    return queue.never_committed || queue.broker_offset == 0;
  });
  if (never && reading->consumers == 0) {
    std::fprintf(stderr,
                 "gantry: group %s has never committed an offset in topic %s: counted from %s (is the name right? "
                 "gantry group list)\n",
                 options.group.c_str(), options.topic.c_str(), options.policy.c_str());
  }
  co_return kDone;
}

void print_kafka_lag(const WatchedGroup& watched, bool with_status, Format format) {
  const kafka::GroupLag& group = watched.lag;
  lag::LagReading reading = kafka::to_reading(group, group.partitions);
  if (!group.description) reading.unknown.push_back("consumers: " + group.description.error().message);
  json::object object = to_json(reading, false);
  json::array& queues = object["queues"].as_array();
  for (std::size_t i = 0; i < queues.size(); ++i) {
    const kafka::PartitionLag& one = group.partitions[i];
    json::object& queue = queues[i].as_object();
    queue["topic"] = one.partition.topic;
    queue["partition"] = one.partition.id;
    queue["oldest_age_ms"] = or_null(one.age_ms);
    queue["never_committed"] = one.never_committed;
  }
  if (with_status) object["status"] = watched.status ? json::value(kafka::to_string(*watched.status)) : nullptr;
  if (format != Format::table) return print_object(object, format);
  print_list(queues, {"topic", "partition", "broker", "broker_offset", "consumer_offset", "lag", "oldest_age_ms"},
             format);
  print("\n");
  json::object sums;
  for (const char* name : {"lag", "oldest_age_ms", "consumers"}) sums[name] = object[name];
  if (reading.certainty() == lag::Certainty::lower_bound) sums["lag_at_least"] = object["lag_at_least"];
  if (with_status) sums["status"] = object["status"];
  print_object(sums, format);
  for (const std::string& reason : reading.unknown) print("unknown: " + escape_line(reason) + "\n");
}

int run_kafka_lag(const LagOptions& options) {
  const auto settings = kafka_settings(options.kafka, options.connection);
  if (!settings) return report(settings.error());
  auto query = kafka_group_query(options.group, options.topic, options.topic_pattern);
  if (!query) return report(query.error());
  if (options.policy == "latest") query->policy = kafka::ResetPolicy::latest;
  kafka::LagReader reader(*settings, {});
  const auto group = watch_kafka_group(reader, *query, options.watch);
  if (!group) return report(group.error());
  print_kafka_lag(*group, options.watch.count() > 0, options.format);
  if (!group->lag.has_commits()) {
    print_error(fmt::format("group {} has no committed offset here: counted from {} (is the name right?)",
                            options.group, options.policy));
  }
  return kDone;
}

// Kafka allows names that RocketMQ does not; kafka_query checks those.
CLI::Option* check_only_for_rocketmq(CLI::Option* name, const KafkaOptions& kafka) {
  CLI::Validator* validator = name->get_validator(0);
  validator->operation([check = *validator, &kafka](std::string& text) { return kafka.selected() ? "" : check(text); });
  return name;
}

CLI::Option* add_filter(CLI::App& command, const std::string& name, lag::MessageFilter::Type type, LagOptions& options,
                        const std::string& help) {
  const auto parse = [name, type, &options](const std::string& text) {
    auto filter = lag::parse_filter(type, text);
    if (!filter) throw CLI::ValidationError(name, "expected " + filter.error().message);
    options.filter = std::move(*filter);
  };
  return command.add_option_function<std::string>(name, parse, help)->type_name("EXPRESSION");
}

}  // namespace

void declare_lag(CLI::App& command, Invocation& invocation) {
  auto options = std::make_shared<LagOptions>();
  add_connection_options(command, options->connection);
  add_reports_option(command);
  add_output_option(command, options->format);
  add_kafka_options(command, options->kafka);
  check_only_for_rocketmq(
      add_topic(command, "--topic,-t", options->topic,
                "topic (required for RocketMQ; for Kafka a comma-separated list, by default all that the group consumes)"),
      options->kafka);
  check_only_for_rocketmq(add_group(command, "--group,-g", options->group, "consumer group"), options->kafka)
      ->required();
  command.add_option("--offset-reset-policy", options->policy, "start position of a group with no committed offset")
      ->check(CLI::IsMember({"earliest", "latest"}))
      ->capture_default_str();
  command.add_flag("--delayed", options->delayed,
                   "include delayed messages (reads the delay-level queues of Apache brokers)");
  add_filter(command, "--tag-filter", lag::MessageFilter::Type::tag, *options,
             "count only these tags, such as 'A || B' (default: the group's subscription)");
  add_filter(command, "--sql-filter", lag::MessageFilter::Type::sql, *options,
             "count only messages that match this SQL92 expression")
      ->excludes("--tag-filter");
  command.add_option("--expected-brokers", options->expected_brokers, "the lag is unknown while one of these is missing")
      ->delimiter(',')
      ->type_name("NAME,NAME");
  add_topic_pattern_option(command, options->kafka, options->topic_pattern);
  add_duration(command, "--watch", options->watch, "watch the group for up to this long, such as 70s, and add its status")
      ->group("Kafka")
      ->needs(options->kafka.selector);
  options->kafka.selector->excludes("--delayed", "--tag-filter", "--sql-filter", "--expected-brokers");
  command.callback([options, &invocation] {
    if (!options->kafka.selected() && options->topic.empty()) throw CLI::RequiredError("--topic");
    invocation.run = [options] {
      if (options->kafka.selected()) return run_kafka_lag(*options);
      return run_with_cluster(options->connection, std::bind_front(run_lag, std::cref(*options)));
    };
  });
}

}  // namespace gantry::cli
