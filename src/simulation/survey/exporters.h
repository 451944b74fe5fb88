// The series that the known exporters record.
#pragma once

#include <array>
#include <string_view>

namespace gantry::survey {

struct Exporter {
  std::string_view name;
  bool is_kafka = true;
  std::string_view committed;   // a group's offset, by topic and part
  std::string_view produced;    // a topic's end offset, by part
  std::string_view members;     // by group
  std::string_view lag{};       // by group and topic; optional
  std::string_view queues{};    // by topic and part; optional. Kafka's parts are its queues.
  std::string_view part_lag{};  // by group, topic and part; only if `committed` is a sum over the parts
  std::string_view group_label = "group";
  std::string_view topic_label = "topic";
  std::string_view part_label = "partition";
  std::string_view member_label{};      // if set, the members are its distinct values in `members`
  std::string_view member_details{};    // the other labels that describe a member
  std::string_view produced_matcher{};  // excludes the series of `produced` that are no topics
  bool groups_lack_cluster = false;     // `lag` and `members` lack the label `cluster` of the offsets
  bool is_in_brokers = false;           // Each broker serves a part of the series.
  double cycle_max_s = 300;             // between collections on its own clock; 0: it collects when it is scraped
};

// Of two that record one cluster for equally long, the earlier one is preferred.
inline constexpr std::array kExporters = {
    // It collects when it is scraped. Gantry's Kafka exporter has the same series, and by default a cycle of 15 s.
    Exporter{.name = "kafka_exporter",
             .committed = "kafka_consumergroup_current_offset",
             .produced = "kafka_topic_partition_current_offset",
             .members = "kafka_consumergroup_members",
             .lag = "kafka_consumergroup_lag_sum",
             .group_label = "consumergroup",
             .cycle_max_s = 15},
    Exporter{.name = "gantry exporter",
             .is_kafka = false,
             .committed = "gantry_rocketmq_group_consumed_messages_total",
             .produced = "gantry_rocketmq_topic_produced_messages_total",
             .members = "gantry_rocketmq_group_consumers",
             .lag = "gantry_rocketmq_group_lag_messages",
             .queues = "gantry_rocketmq_topic_queues",
             .part_label = "broker"},
    Exporter{.name = "rocketmq-exporter",
             .is_kafka = false,
             .committed = "rocketmq_consumer_offset",
             .produced = "rocketmq_producer_offset",
             .members = "rocketmq_group_count",
             .lag = "rocketmq_group_diff",
             .queues = "gantry_rocketmq_topic_queues",
             .part_label = "broker",
             .groups_lack_cluster = true},
    Exporter{.name = "KMinion",
             .committed = "kminion_kafka_consumer_group_topic_offset_sum",
             .produced = "kminion_kafka_topic_partition_high_water_mark",
             .members = "kminion_kafka_consumer_group_members",
             .lag = "kminion_kafka_consumer_group_topic_lag",
             .part_lag = "kminion_kafka_consumer_group_topic_partition_lag",
             .group_label = "group_id",
             .topic_label = "topic_name",
             .part_label = "partition_id",
             .cycle_max_s = 0},
    Exporter{.name = "OpenTelemetry's kafkametrics",
             .committed = "kafka_consumer_group_offset_ratio",
             .produced = "kafka_partition_current_offset_ratio",
             .members = "kafka_consumer_group_members",
             .lag = "kafka_consumer_group_lag_sum_ratio"},
    // The same from a collector that adds no suffixes.
    Exporter{.name = "OpenTelemetry's kafkametrics",
             .committed = "kafka_consumer_group_offset",
             .produced = "kafka_partition_current_offset",
             .members = "kafka_consumer_group_members",
             .lag = "kafka_consumer_group_lag_sum"},
    // The same in a server that keeps the dots, as VictoriaMetrics does.
    Exporter{.name = "OpenTelemetry's kafkametrics",
             .committed = "kafka.consumer_group.offset",
             .produced = "kafka.partition.current_offset",
             .members = "kafka.consumer_group.members",
             .lag = "kafka.consumer_group.lag_sum"},
    Exporter{.name = "Redpanda",
             .committed = "redpanda_kafka_consumer_group_committed_offset",
             .produced = "redpanda_kafka_max_offset",
             .members = "redpanda_kafka_consumer_group_consumers",
             .group_label = "redpanda_group",
             .topic_label = "redpanda_topic",
             .part_label = "redpanda_partition",
             .produced_matcher = R"(redpanda_namespace=~"kafka|")",
             .is_in_brokers = true,
             .cycle_max_s = 0},
    // It shows no members that lack a partition.
    Exporter{.name = "kafka-lag-exporter",
             .committed = "kafka_consumergroup_group_offset",
             .produced = "kafka_partition_latest_offset",
             .members = "kafka_consumergroup_group_offset",
             .lag = "kafka_consumergroup_group_topic_sum_lag",
             .member_label = "consumer_id",
             .member_details = "member_host, client_id"},
};

// A source of consumer metrics that cannot support a survey.
struct UnusableSource {
  std::string_view name;
  std::string_view metric;  // shows its presence
  std::string_view reason;
};

inline constexpr std::array kUnusableSources = {
    UnusableSource{"Burrow", "burrow_kafka_consumer_current_offset", "it does not count members"},
    UnusableSource{"RocketMQ 5's own metrics", "rocketmq_messages_out_total",
                   "their counters do not match the commits"},
};

}  // namespace gantry::survey
