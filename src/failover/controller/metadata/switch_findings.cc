#include "controller/metadata/switch_findings.h"

#include <fmt/format.h>

namespace gantry::controller {

namespace {

std::set<MetadataKey> keys_where(const std::vector<MetadataGap>& gaps, const auto& wanted) {
  std::set<MetadataKey> keys;
  for (const MetadataGap& gap : gaps) {
    if (wanted(gap)) keys.insert(gap.key);
  }
  return keys;
}

}  // namespace

bool is_old_offset(const MetadataCopied& copied, const MetadataGap& gap) {
  return gap.wanted.is_int64() && !gap.essential && !has_reached(*copied.target, gap);
}

std::string essential_lack(const MetadataCopied& copied) {
  const auto lacked =
      keys_where(copied.left, [](const MetadataGap& gap) { return gap.essential && !gap.wanted.is_null(); });
  if (!lacked.empty()) return fmt::format("it lacks {}, and {}", describe_keys(lacked), copied.refusal);
  const auto surplus = keys_where(copied.left, [](const MetadataGap& gap) { return gap.essential; });
  if (surplus.empty()) return {};
  const bool has_topic = surplus.begin()->table == MetadataTable::topics;
  return fmt::format("it still has {} that the master has dropped: {}", describe_keys(surplus),
                     has_topic ? kSurplusTopicRemedy : std::string_view(copied.refusal));
}

std::vector<std::string> warnings_of(const BrokerMetadata& source, const MetadataCopied& copied) {
  std::vector<std::string> warnings;
  for (const BrokerMetadata* side : {&source, copied.target.get()}) {
    if (side->unknown.empty() || !warnings.empty()) continue;
    const auto& [table, reason] = *side->unknown.begin();
    warnings.push_back(fmt::format("whether the new master has every {} is unknown: {}", to_string(table), reason));
  }
  const auto warn = [&](std::string_view consequence, const auto& wanted) {
    if (const auto keys = keys_where(copied.left, wanted); !keys.empty())
      warnings.push_back(fmt::format("{} could not be copied: {}", describe_keys(keys), consequence));
  };
  warn("some messages may be delivered twice", [&](const MetadataGap& gap) { return is_old_offset(copied, gap); });
  warn("a broker creates system topics only when it starts",
       [](const MetadataGap& gap) { return gap.key.table == MetadataTable::topics && gap.present.is_null(); });
  warn("run mqadmin updateStaticTopic again",
       [](const MetadataGap& gap) { return gap.key.table == MetadataTable::static_topics; });
  return warnings;
}

std::vector<std::string> warnings_of(const QueueComparison& queues) {
  std::vector<std::string> warnings;
  if (!queues.unknown.empty())
    warnings.push_back("whether the new master's queues match is unknown: " + queues.unknown);
  if (queues.other_messages_at) {
    warnings.push_back(
        fmt::format("the new master has other messages than the old one from offset {}", *queues.other_messages_at));
  }
  if (!queues.short_queues.empty()) {
    warnings.push_back(
        fmt::format("idle queues of {} begin again at a lower offset on the new master, and the groups' "
                    "offsets were lowered with them; the other brokers no longer match it there",
                    describe_keys(queues.short_topics())));
  }
  if (!queues.unread.empty())
    warnings.push_back(
        fmt::format("the new master lacks old messages of {} that a group has not read", describe_keys(queues.unread)));
  return warnings;
}

}  // namespace gantry::controller
