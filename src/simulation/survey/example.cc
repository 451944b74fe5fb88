#include "survey/example.h"

#include <algorithm>
#include <cmath>
#include <numbers>
#include <random>

namespace gantry::survey {
namespace {

constexpr Grid kExampleWeek{1'767'571'200'000, 60'000, 7 * 1'440 + 1};  // from Monday, 2026-01-05

struct ExampleGroup {
  const char* name;
  bool is_kafka;
  double members;  // 0: the exporter shows none
  std::int32_t queues;
  double capacity;  // of a member
  double (*rate)(double hour);
};

double hour_of_day(double hour) { return std::fmod(hour, 24); }
double daily_wave(double hour) { return 0.55 - 0.45 * std::cos((hour - 3) / 12 * std::numbers::pi); }
double office_hours(double hour) {
  const bool is_open = hour < 5 * 24 && hour_of_day(hour) > 7 && hour_of_day(hour) < 19;
  return 0.08 + (is_open ? std::sin((hour_of_day(hour) - 7) / 12 * std::numbers::pi) : 0);
}
double friday_sale(double hour) { return 1 + std::exp(-std::pow(hour - (4 * 24 + 15), 2)); }

constexpr std::array kExampleGroups = {
    ExampleGroup{"order-fulfilment", true, 24, 48, 40, [](double h) { return 520 * daily_wave(h) * friday_sale(h); }},
    ExampleGroup{"search-indexer", true, 16, 32, 400, [](double h) { return 4'000 * office_hours(h); }},
    ExampleGroup{"invoice-export", false, 8, 16, 25, [](double h) { return hour_of_day(h) < 1 ? 230.0 : 12.0; }},
    ExampleGroup{"notifications", false, 12, 24, 150, [](double h) { return 900 * daily_wave(h + 20); }},
    ExampleGroup{"audit-log", true, 4, 12, 500, [](double) { return 300.0; }},
    ExampleGroup{"fraud-check", true, 3, 12, 60, [](double h) { return 190 * daily_wave(h); }},
    ExampleGroup{"clickstream", true, 0, 12, 5'000, [](double h) { return 2'000 * daily_wave(h); }},
};

GroupHistory history_of(const ExampleGroup& group) {
  std::minstd_rand random;  // NOLINT(bugprone-random-generator-seed): The example repeats.
  TopicHistory topic{{0}, {0}, {}, group.queues};
  const double most_consumed = group.capacity * std::max(1.0, group.members) * kExampleWeek.step_s();
  for (std::size_t minute = 1; minute < kExampleWeek.points; ++minute) {
    const double noise = 0.97 + static_cast<double>(random() % 60) / 1'000;
    const double arrived = group.rate(static_cast<double>(minute) / 60) * noise * kExampleWeek.step_s();
    topic.produced.push_back(topic.produced.back() + std::round(arrived));
    topic.committed.push_back(std::min(topic.produced.back(), topic.committed.back() + most_consumed));
  }
  return {group.is_kafka ? "kafka" : "rocketmq",      group.name,         group.is_kafka, kExampleWeek,
          Values(kExampleWeek.points, group.members), {{"events", topic}}};
}

}  // namespace

std::vector<GroupHistory> example_histories() {
  std::vector<GroupHistory> histories;
  std::ranges::transform(kExampleGroups, std::back_inserter(histories), history_of);
  return histories;
}

}  // namespace gantry::survey
