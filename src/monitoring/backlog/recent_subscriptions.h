// Remembers what a group's members subscribed to, because a broker forgets that when they leave. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "backlog/filter.h"
#include "wire/bodies/consumer.h"

namespace gantry::lag {

class RecentSubscriptions {
 public:
  // A release can change the filter while no member runs. After this time, any message starts one, which shows it.
  static constexpr std::int64_t kFilterKeptForMs = 25 * 3'600'000;
  // An Apache broker shows a POP request for ten minutes, and GroupProbe keeps its response for another.
  static constexpr std::int64_t kTracesLastMs = 12 * 60'000;
  static constexpr std::int64_t kUnreadKeptForMs = 3'600'000;

  // The subscriptions of listed members replace all that was remembered of their group.
  void learn(const std::string& group, const wire::ConsumerConnection& members, std::int64_t now_ms);

  // Remembers the filter that a broker has `shown`. Without one, returns the last that any broker has shown.
  std::optional<MessageFilter> filter_of(const std::string& group, const std::string& topic,
                                         const std::optional<MessageFilter>& shown, std::int64_t now_ms);

  std::set<std::string> topics_of(const std::string& group) const;  // Without retry topics.

  // Whether recent POP requests of the group can stem from members that a broker listed.
  bool had_members_lately(const std::string& group, std::int64_t now_ms) const;

 private:
  struct Subscription {
    MessageFilter filter;
    std::int64_t seen_at_ms = 0;
  };
  struct Group {
    std::map<std::string, Subscription> topics;
    std::optional<std::int64_t> listed_at_ms;
    std::int64_t read_at_ms = 0;
  };

  Group& find_or_add(const std::string& group, std::int64_t now_ms);

  std::map<std::string, Group> groups_;
};

}  // namespace gantry::lag
