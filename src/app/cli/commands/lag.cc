// gantry lag: how far one group is behind, or a list of all groups.
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/json/array.hpp>
#include <cstdio>
#include <ranges>
#include <thread>

#include "base/escape.h"
#include "base/json_members.h"
#include "cli/commands/declarations.h"
#include "cli/connection.h"
#include "cli/kafka_group.h"
#include "cli/lag_list.h"
#include "cli/output.h"
#include "cli/values.h"
#include "exporter/list/cluster_list.h"
#include "exporter/list/kafka_list.h"
#include "exporter/list/named_group.h"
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
  std::string included_groups, excluded_groups;
  exporter::NameFilter group_names;  // from these two

  bool watches() const { return watch.count() > 0; }
  bool names_one_pair() const { return !group.empty() && !topic.empty() && !topic.contains(','); }
};

std::set<std::string> split_topics(const std::string& list) {
  std::set<std::string> topics;
  for (const auto item : std::views::split(list, ',')) topics.emplace(item.begin(), item.end());
  return topics;
}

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

void print_reading(const lag::LagReading& reading, const std::optional<exporter::LagTrend>& trend, Format format,
                   bool delayed) {
  json::object object = to_json(reading, delayed);
  object["mode"] = reading.broadcasting ? "broadcast" : reading.pop ? "pop" : "classic";
  object["filter"] = reading.filter ? json::value(reading.filter->expression) : json::value(nullptr);
  object["estimates"] = json::array(reading.estimates.begin(), reading.estimates.end());
  object["warnings"] = json::array(reading.warnings.begin(), reading.warnings.end());
  if (trend) add_trend(*trend, object);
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
  if (trend) add_trend_cells(*trend, sums);
  print_object(sums, format);
  for (const std::string& reason : reading.unknown) print("unknown: " + escape_line(reason) + "\n");
  for (const std::string& reason : reading.estimates) print("estimate: " + escape_line(reason) + "\n");
  for (const std::string& warning : reading.warnings) print("warning: " + escape_line(warning) + "\n");
}

lag::RocketmqLagConfig single_reading_config(const LagOptions& options) {
  lag::RocketmqLagConfig config;
  config.delayed.read_at_once_max = config.delayed.waiting_max;  // it reads once, so it waits for all of them
  config.delayed.time_max = kDelayedTimeMax;
  if (options.delayed) config.timeout += kDelayedTimeMax;
  config.scan = kSingleReadingScan;
  return config;
}

lag::LagQuery rocketmq_query(const LagOptions& options) {
  lag::LagQuery query;
  query.topic = options.topic;
  query.group = options.group;
  query.policy = options.policy == "latest" ? lag::OffsetResetPolicy::latest : lag::OffsetResetPolicy::earliest;
  query.needs.delayed = options.delayed;
  query.filter = options.filter;
  query.expected_brokers.insert(options.expected_brokers.begin(), options.expected_brokers.end());
  return query;
}

asio::awaitable<void> wait_for_second_reading(asio::io_context& io, std::chrono::steady_clock::time_point at) {
  asio::steady_timer timer(io, at);
  co_await timer.async_wait(asio::use_awaitable);
}

using ReadList = std::function<asio::awaitable<Result<exporter::GroupList>>()>;

asio::awaitable<int> print_rocketmq_list(const LagOptions& options, asio::io_context& io, ReadList read) {
  auto list = co_await read();
  if (list && options.watches()) {
    const exporter::GroupList first = std::move(*list);
    co_await wait_for_second_reading(io, first.read_at + options.watch);
    list = co_await read();
    if (list) exporter::add_trends(first, *list);
  }
  if (!list) co_return report(list.error());
  std::erase_if(list->groups, [&](const auto& group) { return !options.group_names.accepts(group.name); });
  const ListStyle style{.by_topic = !options.group.empty(), .with_retries = true, .with_trends = options.watches()};
  print_group_list(*list, style, options.format);
  co_return kDone;
}

asio::awaitable<int> run_cluster_lag(const LagOptions& options, std::shared_ptr<rocketmq::Cluster> cluster) {
  exporter::Config config;
  config.policy = rocketmq_query(options).policy;
  config.expected_brokers = options.expected_brokers;
  exporter::ClusterLister lister(cluster, std::move(config), split_topics(options.topic));
  const ReadList read = [&] { return lister.read(); };
  const int code = co_await print_rocketmq_list(options, cluster->io(), read);
  co_await lister.stop();
  co_return code;
}

asio::awaitable<int> run_group_lag(const LagOptions& options, std::shared_ptr<rocketmq::Cluster> cluster) {
  lag::RocketmqLag source(cluster, single_reading_config(options));
  const ReadList read = [&] {
    return exporter::read_named_group(cluster, source, rocketmq_query(options), split_topics(options.topic));
  };
  co_return co_await print_rocketmq_list(options, cluster->io(), read);
}

asio::awaitable<int> run_lag(const LagOptions& options, std::shared_ptr<rocketmq::Cluster> cluster) {
  lag::RocketmqLag source(cluster, single_reading_config(options));
  const lag::LagQuery query = rocketmq_query(options);
  const auto began = std::chrono::steady_clock::now();
  auto reading = co_await source.read(query);
  std::optional<exporter::LagTrend> trend;
  if (reading && options.watches()) {
    const exporter::LagRow first = exporter::to_row(options.topic, *reading);
    co_await wait_for_second_reading(cluster->io(), began + options.watch);
    const auto elapsed = std::chrono::steady_clock::now() - began;
    reading = co_await source.read(query);
    if (reading) trend = exporter::trend_between(first, exporter::to_row(options.topic, *reading), elapsed);
  }
  if (!reading) co_return report(reading.error());
  print_reading(*reading, trend, options.format, options.delayed);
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
  if (with_status) add_trend(watched.trend, object);
  if (format != Format::table) return print_object(object, format);
  print_list(queues, {"topic", "partition", "broker", "broker_offset", "consumer_offset", "lag", "oldest_age_ms"},
             format);
  print("\n");
  json::object sums;
  for (const char* name : {"lag", "oldest_age_ms", "consumers"}) sums[name] = object[name];
  if (reading.certainty() == lag::Certainty::lower_bound) sums["lag_at_least"] = object["lag_at_least"];
  if (with_status) sums["status"] = object["status"];
  if (with_status) add_trend_cells(watched.trend, sums);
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
  print_kafka_lag(*group, options.watches(), options.format);
  if (!group->lag.has_commits()) {
    print_error(fmt::format("group {} has no committed offset here: counted from {} (is the name right?)",
                            options.group, options.policy));
  }
  return kDone;
}

int run_kafka_cluster_lag(const LagOptions& options) {
  const auto settings = kafka_settings(options.kafka, options.connection);
  if (!settings) return report(settings.error());
  auto selection = kafka_topics_query(options.topic, options.topic_pattern);
  if (!selection) return report(selection.error());
  if (options.policy == "latest") selection->policy = kafka::ResetPolicy::latest;
  kafka::LagReader reader(*settings, {.probes = exporter::ClusterLister::kSingleRunTime});
  auto list = exporter::list_kafka_groups(reader, *selection, options.group_names);
  if (list && options.watches()) {
    const exporter::GroupList first = std::move(*list);
    std::this_thread::sleep_until(first.read_at + options.watch);
    list = exporter::list_kafka_groups(reader, *selection, options.group_names);
    if (list) exporter::add_trends(first, *list);
  }
  if (!list) return report(list.error());
  print_group_list(*list, {.with_trends = options.watches()}, options.format);
  return kDone;
}

int run_any_lag(const LagOptions& options) {
  if (options.kafka.selected()) return options.group.empty() ? run_kafka_cluster_lag(options) : run_kafka_lag(options);
  auto* body = options.group.empty() ? run_cluster_lag : run_group_lag;
  if (options.names_one_pair()) body = run_lag;
  return run_with_cluster(options.connection, std::bind_front(body, std::cref(options)));
}

// Applies the option's check to each item of a comma-separated list.
CLI::Option* check_each_item(CLI::Option* list) {
  CLI::Validator* validator = list->get_validator(0);
  validator->operation([check = *validator](std::string& text) {
    for (const std::string& item : split_topics(text)) {
      if (std::string error = check(item); !error.empty()) return error;
    }
    return std::string();
  });
  return list;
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
  CLI::Option* topic = add_topic(command, "--topic,-t", options->topic,
                                 "topic, or a comma-separated list (default: all that a group consumes)");
  check_only_for_rocketmq(check_each_item(topic), options->kafka);
  CLI::Option* group = add_group(command, "--group,-g", options->group, "consumer group (default: list all groups)");
  check_only_for_rocketmq(group, options->kafka);
  command.add_option("--include-groups", options->included_groups, "list only the groups whose name contains a match")
      ->type_name("REGEX")
      ->excludes(group);
  command.add_option("--exclude-groups", options->excluded_groups, "leave out the groups whose name contains a match")
      ->type_name("REGEX")
      ->excludes(group);
  add_duration(command, "--watch", options->watch,
               "watch for this long, such as 30s, and add the rates and the time to catch up; for one Kafka group, add "
               "its status and end once that is known");
  command.add_option("--offset-reset-policy", options->policy, "start position of a group with no committed offset")
      ->check(CLI::IsMember({"earliest", "latest"}))
      ->capture_default_str();
  command.add_flag("--delayed", options->delayed,
                   "include delayed messages (reads the delay-level queues of Apache brokers)");
  add_filter(command, "--tag-filter", lag::MessageFilter::Type::tag, *options,
             "count only these tags, such as 'A || B' (default: the group's subscription)")
      ->needs(group);
  add_filter(command, "--sql-filter", lag::MessageFilter::Type::sql, *options,
             "count only messages that match this SQL92 expression")
      ->needs(group)
      ->excludes("--tag-filter");
  command.add_option("--expected-brokers", options->expected_brokers, "the lag is unknown while one of these is missing")
      ->delimiter(',')
      ->type_name("NAME,NAME");
  add_topic_pattern_option(command, options->kafka, options->topic_pattern);
  command.get_option("--topic-pattern")->remove_needs(group);
  options->kafka.selector->excludes("--delayed", "--tag-filter", "--sql-filter", "--expected-brokers");
  command.callback([options, topic, group, &invocation] {
    // An empty name is usually a shell variable that is not set.
    if (group->count() > 0 && options->group.empty()) throw CLI::ValidationError("--group", "the name is empty");
    if (topic->count() > 0 && options->topic.empty() && !options->kafka.selected())
      throw CLI::ValidationError("--topic", "the name is empty");
    if (options->delayed && !options->names_one_pair())
      throw CLI::ValidationError("--delayed", "it needs --group and a single --topic");
    auto names = exporter::NameFilter::create(options->included_groups, options->excluded_groups);
    if (!names) throw CLI::ValidationError("--include-groups or --exclude-groups", names.error().message);
    options->group_names = std::move(*names);
    invocation.run = [options] { return run_any_lag(*options); };
  });
}

}  // namespace gantry::cli
