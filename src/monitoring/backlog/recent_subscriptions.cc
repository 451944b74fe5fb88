#include "backlog/recent_subscriptions.h"

#include "backlog/group_profile.h"
#include "base/sweep.h"
#include "queueing/topic_names.h"

namespace gantry::lag {

RecentSubscriptions::Group& RecentSubscriptions::find_or_add(const std::string& group, std::int64_t now_ms) {
  sweep_before_insert(groups_, group, [&](const Group& old) { return now_ms - old.read_at_ms > kUnreadKeptForMs; });
  Group& found = groups_[group];
  found.read_at_ms = now_ms;
  return found;
}

void RecentSubscriptions::learn(const std::string& group, const wire::ConsumerConnection& members,
                                std::int64_t now_ms) {
  if (members.connection_set.empty()) return;
  Group& known = find_or_add(group, now_ms);
  known.listed_at_ms = now_ms;
  std::map<std::string, Subscription> topics;
  for (const auto& [topic, subscription] : members.subscription_table) {
    if (!queueing::is_retry_topic(topic)) topics[topic] = {lag::filter_of(subscription), now_ms};
  }
  // A member that is starting or stopping can be listed without its subscriptions.
  if (!topics.empty()) known.topics = std::move(topics);
}

std::optional<MessageFilter> RecentSubscriptions::filter_of(const std::string& group, const std::string& topic,
                                                            const std::optional<MessageFilter>& shown,
                                                            std::int64_t now_ms) {
  auto& topics = find_or_add(group, now_ms).topics;
  if (shown) topics[topic] = {*shown, now_ms};
  const auto known = topics.find(topic);
  if (known == topics.end() || now_ms - known->second.seen_at_ms > kFilterKeptForMs) return std::nullopt;
  return known->second.filter;
}

std::set<std::string> RecentSubscriptions::topics_of(const std::string& group) const {
  std::set<std::string> names;
  if (const auto known = groups_.find(group); known != groups_.end()) {
    for (const auto& [topic, subscription] : known->second.topics) names.insert(topic);
  }
  return names;
}

bool RecentSubscriptions::had_members_lately(const std::string& group, std::int64_t now_ms) const {
  const auto known = groups_.find(group);
  return known != groups_.end() && known->second.listed_at_ms > now_ms - kTracesLastMs;
}

}  // namespace gantry::lag
