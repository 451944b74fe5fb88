#include "triggers/known_parts.h"

#include <algorithm>

#include "backlog/arithmetic.h"

namespace gantry::triggers {
namespace {

lag::Gap gap_for(const Error& error) {
  return {error.code == Errc::not_found ? lag::Gap::Kind::topic : lag::Gap::Kind::broker, error.message};
}

// Whether the topic is missing, or an outage keeps all of it from being read. Other causes need an operator before any
// consumer.
bool is_lost_topic(const Result<lag::LagReading>& reading) {
  if (!reading) {
    const Errc code = reading.error().code;
    return code == Errc::timeout || code == Errc::unavailable || code == Errc::not_found;
  }
  return !reading->gaps.empty() && reading->gaps.front().is_outage() &&
         std::ranges::none_of(reading->queues, [](const auto& queue) { return queue.broker_offset.has_value(); });
}

void merge_gap(std::optional<lag::Gap>& worst, const lag::Gap& gap) {
  if (worst && worst->messages_max && gap.messages_max) {
    *worst->messages_max += *gap.messages_max;
  } else if (!worst || gap.kind < worst->kind || worst->messages_max) {
    worst = gap;
  }
}

}  // namespace

std::optional<lag::Gap> gap_in(const std::vector<Result<lag::LagReading>>& readings) {
  if (std::ranges::all_of(readings, is_lost_topic)) return std::nullopt;
  std::optional<lag::Gap> worst;
  for (const auto& reading : readings) {
    if (!(reading && reading->lag_at_least()) && !is_lost_topic(reading)) return std::nullopt;
    if (!reading) merge_gap(worst, gap_for(reading.error()));
    if (reading && !reading->gaps.empty()) merge_gap(worst, reading->gaps.front());
  }
  return worst;
}

std::vector<Result<lag::LagReading>> known_parts(const std::vector<Result<lag::LagReading>>& readings) {
  std::vector<Result<lag::LagReading>> parts;
  for (const auto& reading : readings) {
    lag::LagReading& part = *parts.emplace_back(reading ? lag::known_part_of(*reading) : lag::LagReading());
    if (!reading) part.gaps.push_back(gap_for(reading.error()));
    if (!part.lag) part.lag = part.oldest_age_ms = part.retry = part.delayed = part.delayed_retry = 0;
  }
  return parts;
}

}  // namespace gantry::triggers
