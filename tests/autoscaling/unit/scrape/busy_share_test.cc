#include "scrape/busy_share.h"

#include <gtest/gtest.h>

namespace gantry::scrape {
namespace {

std::chrono::steady_clock::time_point at_second(int second) {
  return std::chrono::steady_clock::time_point(std::chrono::seconds(second));
}

struct ExportedThread {
  std::string version;  // empty: not exported
  std::optional<double> ratio;
  std::optional<double> blocked_share;

  std::string text(int second, std::string_view id = "app-1-StreamThread-1") const {
    std::string lines;
    if (!version.empty()) lines += fmt::format("kafka_streams_stream_metrics_version{{version=\"{}\"}} 1\n", version);
    if (ratio)
      lines += fmt::format("kafka_streams_stream_thread_metrics_process_ratio{{thread_id=\"{}\"}} {}\n", id, *ratio);
    if (blocked_share) {
      lines += fmt::format("kafka_streams_stream_thread_metrics_blocked_time_ns_total{{thread_id=\"{}\"}} {}\n", id,
                           *blocked_share * second * 1e9);
    }
    return lines;
  }
};

void add_scrape(BusyShareMeter& meter, const std::string& text, int second) {
  meter.add(read_stream_threads(text, "app", at_second(second)).value(), at_second(second));
}

TEST(BusyShare, UsesTheMetricThatTheVersionAndProtocolGetRight) {
  constexpr double kUnknown = -1;
  const std::vector<std::pair<ExportedThread, double>> cases{
      {{"4.3.1", 0.25, 0.7}, 0.25},
      {{"4.3.1", 0.25, 0.995}, 0.25},
      {{"4.10.0", 0.25, 0.7}, 0.25},
      {{"3.9.1", 1, 0.7}, 0.3},
      {{"", 1, 0.7}, 0.3},
      {{"", 0.25, 0.995}, 0.25},
      {{"4.2.0", 1, 0.995}, kUnknown},
      {{"4.3.1", {}, 0.7}, 0.3},
      {{"4.3.1", 7, {}}, kUnknown},
      {{"4.3.1", -0.5, -1}, kUnknown},
  };
  for (const auto& [thread, expected] : cases) {
    BusyShareMeter meter;
    for (int second = 100; second <= 200; second += 10) add_scrape(meter, thread.text(second), second);
    EXPECT_NEAR(meter.value(at_second(200)).value_or(BusyShare{kUnknown}).share, expected, 1e-6) << thread.text(1);
  }
}

TEST(BusyShare, NeedsRecentScrapesOfTheSameThreads) {
  const ExportedThread busy{"4.3.1", 0.8, {}}, idle{"4.3.1", 0, {}};
  BusyShareMeter meter;
  for (int second = 0; second <= 30; second += 10) add_scrape(meter, busy.text(second), second);
  EXPECT_FALSE(meter.value(at_second(30)));
  add_scrape(meter, busy.text(40), 40);
  EXPECT_TRUE(meter.value(at_second(40)));
  EXPECT_FALSE(meter.value(at_second(101)));
  for (int second = 50; second <= 90; second += 10) {
    add_scrape(meter, busy.text(second) + idle.text(second, "app-2") + busy.text(second, "other-1"), second);
    EXPECT_EQ(meter.value(at_second(second)).has_value(), second == 90);
  }
  EXPECT_EQ(meter.value(at_second(90))->threads, 2);
  EXPECT_DOUBLE_EQ(meter.value(at_second(90))->share, 0.4);
}

TEST(BusyShare, ARestartedCounterOrAnotherExporterGivesNone) {
  BusyShareMeter meter;
  add_scrape(meter, ExportedThread{"3.9.1", {}, 0.5}.text(1'000), 0);
  add_scrape(meter, ExportedThread{"3.9.1", {}, 0.5}.text(10), 50);
  EXPECT_FALSE(meter.value(at_second(50)));
  EXPECT_EQ(read_stream_threads("jvm_threads 3\n", "app", at_second(0)).error().code, Errc::not_found);
}

TEST(BusyShare, ReadsSpringListenersAndPlainConsumers) {
  constexpr double kUnknown = -1;
  // Each series grows by its factor in a second.
  using Series = std::vector<std::pair<std::string, double>>;
  const std::string timer = "spring_kafka_listener_seconds_sum", wait = "kafka_consumer_io_wait_time_ns_total";
  const std::string own = R"({client_id="consumer-app-1"})", foreign = R"({client_id="consumer-audit-2"})";
  const std::vector<std::tuple<const char*, Series, double>> cases{
      {"failed calls are work too",
       {{timer + R"({name="a-0",result="success"})", 0.3}, {timer + R"({name="a-0",result="failure"})", 0.1}},
       0.4},
      {"an idle thread counts", {{timer + R"({name="a-0"})", 0.8}, {timer + R"({name="a-1"})", 0}}, 0.4},
      {"observations", {{timer + R"({spring_kafka_listener_id="a-0"})", 0.7}}, 0.7},
      {"the timer is more exact", {{timer + R"({name="a-0"})", 0.4}, {wait + own, 0.5e9}}, 0.4},
      {"only the wait names the group",
       {{timer + R"({name="a-0"})", 0.4}, {timer + R"({name="b-0"})", 0}, {wait + own, 0.5e9}, {wait + foreign, 1e9}},
       0.5},
      {"the JMX exporter", {{"kafka_consumer_consumer_metrics_io_wait_time_ns_total" + own, 0.25e9}}, 0.75},
      {"KIP-848 waits on another thread", {{wait + own, 0.99e9}}, kUnknown},
      {"Micrometer's Streams", {{R"(kafka_stream_thread_blocked_time_ns_total{thread_id="app-1"})", 0.4e9}}, 0.6},
      {"OpenTelemetry's timer adds up the group's partitions",
       {{R"(messaging_process_duration_sum{messaging_system="kafka",messaging_destination_partition_id="0"})", 0.2},
        {R"(messaging_process_duration_sum{messaging_consumer_group_name="app"})", 0.1},
        {R"(messaging_process_duration_sum{messaging_consumer_group_name="audit"})", 0.4},
        {R"(messaging_process_duration_sum{messaging_system="rabbitmq"})", 0.4}},
       0.3},
      {"the same with its unit", {{"messaging_process_duration_seconds_sum", 0.5}}, 0.5},
      {"a restart", {{timer + R"({name="a-0"})", -1e-3}}, kUnknown},
  };
  for (const auto& [about, series, expected] : cases) {
    BusyShareMeter meter;
    for (int second = 100; second <= 200; second += 10) {
      std::string text;
      for (const auto& [name, factor] : series) text += fmt::format("{} {}\n", name, 1 + factor * second);
      add_scrape(meter, text, second);
    }
    EXPECT_NEAR(meter.value(at_second(200)).value_or(BusyShare{kUnknown}).share, expected, 1e-6) << about;
    EXPECT_EQ(meter.may_overcount(), series.begin()->first.starts_with("messaging_")) << about;
  }
  EXPECT_FALSE(read_stream_threads("kafka_consumer_poll_idle_ratio_avg" + own + " 0.5\n", "app", at_second(0)));
}

TEST(BusyShare, SaysWhyItGivesNone) {
  const auto outcome = [](const std::string& text, std::int64_t members) {
    BusyShareMeter meter;
    for (const int second : {0, 50}) add_scrape(meter, text + "\n", second);
    const auto share = meter.share_of(members, false, at_second(50));
    return share ? fmt::format("{}", share->value()) : share.error().message;
  };
  const std::string ratio = R"(kafka_stream_thread_process_ratio{thread_id="app-1",kafka_version=)";
  EXPECT_EQ(outcome(ratio + R"("4.3.1"} 0.25)", 1), "0.25");
  EXPECT_TRUE(outcome(ratio + R"("4.3.1"} 0.25)", 2).contains("1 consumer, but the group has 2 members"));
  EXPECT_TRUE(outcome(ratio + R"("3.9.1"} 0.25)", 1).contains("wait time"));
  EXPECT_TRUE(outcome("messaging_process_duration_sum 1", 0).contains("another group"));
}

}  // namespace
}  // namespace gantry::scrape
