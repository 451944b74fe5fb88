#include "proxy/telemetry/missing_topics.h"

#include <algorithm>

#include "rocketmq/message.h"
#include "wire/headers/send.h"

namespace gantry::proxy {
namespace {

constexpr std::size_t kNameBytesMax = 255;

// Clients look these up by themselves, whether or not they exist.
bool is_implied(std::string_view topic) { return rocketmq::is_system_topic(topic) || topic.ends_with("_REPLY_TOPIC"); }

}  // namespace

void MissingTopics::found(std::string_view topic) {
  if (topic == wire::kAutoCreateTopic) brokers_create_topics_ = true;
  if (const auto entry = topics_.find(topic); entry != topics_.end()) topics_.erase(entry);
}

void MissingTopics::not_found(std::string_view topic, std::string_view client_address, std::int64_t now_ms) {
  if (topic == wire::kAutoCreateTopic) brokers_create_topics_ = false;
  if (topic.empty() || topic.size() > kNameBytesMax || is_implied(topic)) return;
  if (topics_.size() == kTopicsMax && !topics_.contains(topic))
    topics_.erase(std::ranges::min_element(topics_, {}, [](const auto& entry) { return entry.second.last_lookup_ms; }));
  Topic& missing = topics_[std::string(topic)];
  if (missing.lookups == 0 || now_ms - missing.last_lookup_ms > kKeptMs) missing = {.name = std::string(topic)};
  ++missing.lookups;
  missing.last_lookup_ms = now_ms;
  missing.clients.add(client_address);
}

std::vector<MissingTopics::Topic> MissingTopics::failing(std::int64_t now_ms) const {
  std::vector<Topic> failing;
  if (brokers_create_topics_) return failing;
  for (const auto& [name, topic] : topics_) {
    if (topic.lookups > 1 && now_ms - topic.last_lookup_ms <= kKeptMs) failing.push_back(topic);
  }
  return failing;
}

}  // namespace gantry::proxy
