// The series that the known exporters record, and the PromQL that reads them.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "base/error.h"

namespace gantry::survey {

struct Exporter {
  bool is_kafka = false;
  std::string_view committed;  // a group's offset, by topic and part
  std::string_view produced;   // a topic's end offset, by part
  std::string_view lag;        // by group and topic; optional
  std::string_view members;    // by group
  std::string_view queues;     // by topic and part; optional. Kafka's parts are its queues.
  std::string_view group_label;
  std::string_view part_label;
  bool groups_lack_cluster = false;  // `lag` and `members` lack the label `cluster` of the offsets
};

// Gantry's Kafka exporter has kafka_exporter's series. Of two that record one cluster, the earlier one is preferred.
inline constexpr std::array kExporters = {
    Exporter{true, "kafka_consumergroup_current_offset", "kafka_topic_partition_current_offset",
             "kafka_consumergroup_lag_sum", "kafka_consumergroup_members", "", "consumergroup", "partition"},
    Exporter{false, "gantry_rocketmq_group_consumed_messages_total", "gantry_rocketmq_topic_produced_messages_total",
             "gantry_rocketmq_group_lag_messages", "gantry_rocketmq_group_consumers", "gantry_rocketmq_topic_queues",
             "group", "broker"},
    Exporter{false, "rocketmq_consumer_offset", "rocketmq_producer_offset", "rocketmq_group_diff",
             "rocketmq_group_count", "gantry_rocketmq_topic_queues", "group", "broker", true},
};

using Labels = std::map<std::string, std::string, std::less<>>;
using Names = std::set<std::string>;
using Matchers = std::map<std::string, Names>;  // the allowed values of each label; "" allows its absence
using Values = std::vector<double>;             // one for each point of a grid; NaN is unknown

struct Grid {
  std::int64_t start_ms = 0;  // Unix time
  std::int64_t step_ms = 1;
  std::size_t points = 0;

  std::int64_t time_ms(std::size_t point) const { return start_ms + static_cast<std::int64_t>(point) * step_ms; }
  double step_s() const { return static_cast<double>(step_ms) / 1'000; }
  std::size_t steps_in(double seconds) const { return static_cast<std::size_t>(seconds / step_s()); }
};

struct Query {
  std::string text;
  Grid grid;
  std::size_t series_read = 1;      // about how many the server must load
  std::size_t series_returned = 1;  // the same for the response
};

using Matrix = std::map<Labels, Values>;
using RunQuery = std::function<Result<Matrix>(const Query&)>;

// The part of an exporter's series that a query reads.
struct Scope {
  const Exporter* exporter = nullptr;
  std::string selector;  // the user's matchers, without braces
  Matchers cluster{};

  // Each of these counts a series once, however many exporters serve it.
  std::string committed(const Names& groups) const;                  // by group and topic
  std::string lag(const Names& groups) const;                        // by group and topic
  std::string members(const Names& groups, const Grid& grid) const;  // by group; the most within each step
  std::string produced(const Names& topics) const;                   // by topic
  std::string queues() const;                                        // by topic
  // By topic, in messages a second. It has no value for a part around a backward step of its offset.
  std::string arrival_rate(const Names& topics, std::int64_t window_s) const;

  // These keep the labels that tell exporters apart.
  std::string committed_by_source() const;
  std::string produced_by_source(const Names& topics) const;

  std::string presence() const;  // one series, with a value while the exporter records any group's members
};

// Removes the braces and spaces around the matchers that a user typed.
std::string bare_selector(std::string_view text);

std::string selector_text(const Matchers& matchers);  // as a user would type them

// The label's value, or "".
std::string label_of(const Labels& labels, std::string_view name);

}  // namespace gantry::survey
