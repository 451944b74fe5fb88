#include "triggers/named_topics.h"

#include "base/list_text.h"
#include "base/sweep.h"

namespace gantry::triggers {

NamedTopics::Topics NamedTopics::unnamed(const Reader& reader, const Topics& counted, Topics consumed, TimePoint now) {
  for (const std::string& topic : counted) consumed.erase(topic);
  if (consumed.empty()) return {};
  const std::string group = fmt::format("{}\n{}\n{}\n", reader.object_namespace.value_or(""),
                                        normal_addresses(reader.info.addresses), reader.info.consumer_group);
  const auto is_old = [now](TimePoint at) { return now - at > kKeptFor; };
  if (!reader.is_observed) {
    for (const std::string& topic : counted) {
      sweep_before_insert(counted_at_, group + topic, is_old);
      counted_at_[group + topic] = now;
    }
  }
  std::erase_if(consumed, [&](const std::string& topic) {
    const auto found = counted_at_.find(group + topic);
    return found != counted_at_.end() && !is_old(found->second);
  });
  while (consumed.size() > kUnnamedMax) consumed.erase(std::prev(consumed.end()));
  return consumed;
}

void keep_replica_for(const NamedTopics::Topics& unnamed, const TriggerInfo& info, TriggerRead& read,
                      std::string_view detail) {
  if (unnamed.empty()) return;
  read.keeps_replica = fmt::format("group {} also consumes {}{}", info.consumer_group, list_text(unnamed), detail);
  if (read.notice.empty())
    read.notice =
        read.keeps_replica + ", which no trigger names; add it to the topics, or the workload cannot grow for it";
}

}  // namespace gantry::triggers
