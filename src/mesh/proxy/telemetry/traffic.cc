#include "proxy/telemetry/traffic.h"

#include <algorithm>
#include <chrono>

#include "net/clock.h"
#include "proxy/protocol/request_table.h"
#include "proxy/protocol/responses.h"
#include "routing/route_table.h"
#include "wire/code_names.h"
#include "wire/codes.h"

namespace gantry::proxy {
namespace {

bool is_send_to_missing_topic(std::int32_t request_code, std::int32_t response_code) {
  return response_code == wire::response_code::kTopicNotExist && routing::routed_as(request_code) == routing::kSends;
}

}  // namespace

std::uint32_t Traffic::place_of(std::int32_t code, std::string_view topic, std::string_view cluster,
                                std::int64_t now_us) {
  auto places = by_topic_.find(topic);
  if (places != by_topic_.end()) {
    for (const std::uint32_t place : places->second) {
      if (series_[place].code == code && series_[place].cluster == cluster) return place;
    }
  }
  if (series_.size() - free_places_.size() > kSeriesKept && now_us >= next_retirement_us_) retire_idle_topics(now_us);
  if (free_places_.empty()) {
    const bool is_topic = !topic.empty() && topic != kOthers && topic != kRetired;
    if (series_.size() >= kSeriesMax && is_topic) return place_of(code, kOthers, cluster, now_us);
    free_places_.push_back(static_cast<std::uint32_t>(series_.size()));
    series_.emplace_back();
  }
  const std::uint32_t place = free_places_.back();
  free_places_.pop_back();
  by_topic_[std::string(topic)].push_back(place);
  series_[place] = {.code = code, .topic = std::string(topic), .cluster = std::string(cluster), .created_us = now_us};
  return place;
}

void Traffic::retire_idle_topics(std::int64_t now_us) {
  constexpr std::int64_t kIntervalUs = 10'000'000;
  next_retirement_us_ = now_us + kIntervalUs;
  const auto is_idle = [&](std::uint32_t place) {
    return series_[place].active() == 0 && now_us - series_[place].last_request_us >= kIdleUs;
  };
  std::vector<std::uint32_t> retired;
  std::erase_if(by_topic_, [&](const auto& entry) {
    const auto& [topic, places] = entry;
    if (topic.empty() || topic == kRetired || !std::ranges::all_of(places, is_idle)) return false;
    retired.insert(retired.end(), places.begin(), places.end());
    return true;
  });
  for (const std::uint32_t place : retired) {
    const Series old = std::exchange(series_[place], Series{.topic = std::string(kRetired), .cluster = {}});
    free_places_.push_back(place);
    Series& total = series_[place_of(old.code, kRetired, {}, now_us)];
    total.requests += old.requests;
    total.succeeded += old.succeeded;
    total.failed += old.failed;
  }
}

void Traffic::begin(remoting::Request& request, std::string_view topic, std::string_view cluster) {
  if (topic.size() > kTopicBytesMax || topic == kRetired) topic = kOthers;
  const std::int32_t code = request.command.code;
  const std::int64_t now_us = request.reply.observed().since_us;
  const std::uint32_t place = place_of(wire::name_of_request(code).empty() ? 0 : code, topic, cluster, now_us);
  series_[place].last_request_us = now_us;
  ++series_[place].requests;
  if (now_us < series_[place].failing_until_us) series_[place].clients.add(request.from->address());
  request.reply.observe(*this, place, now_us);
}

void Traffic::answered(std::uint32_t series, std::int64_t since_us, std::int32_t code) {
  constexpr std::int64_t kClientsNotedUs = 60'000'000;
  Series& counts = series_[series];
  const std::int64_t now_us = net::steady_now_us();
  counts.latency.record(now_us - since_us);
  if (!is_failure(code) && !is_send_to_missing_topic(counts.code, code)) {
    ++counts.succeeded;
    return;
  }
  ++counts.failed;
  ++counts.failures[code];
  counts.failing_until_us = now_us + kClientsNotedUs;
}

}  // namespace gantry::proxy
