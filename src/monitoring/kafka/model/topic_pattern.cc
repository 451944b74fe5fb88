#include "kafka/model/topic_pattern.h"

#include <re2/re2.h>

namespace gantry::kafka {
namespace {

constexpr std::size_t kPatternBytesMax = 1'024;

bool is_internal_topic(std::string_view topic) {
  return topic == "__consumer_offsets" || topic == "__transaction_state" || topic == "__share_group_state";
}

}  // namespace

Result<void> check_topic_pattern(const std::string& pattern) {
  if (pattern.empty() || pattern.size() > kPatternBytesMax)
    return fail(Errc::invalid_argument, "expected a regular expression of 1 to {} bytes", kPatternBytesMax);
  const RE2 compiled(pattern, RE2::Quiet);
  if (!compiled.ok()) return fail(Errc::invalid_argument, "invalid regular expression: {}", compiled.error());
  return {};
}

Result<std::set<std::string>> matching_topics(const std::string& pattern, const ClusterMetadata& metadata) {
  const RE2 compiled(pattern, RE2::Quiet);
  std::set<std::string> topics;
  for (const auto& [topic, partitions] : metadata.topics) {
    if (is_internal_topic(topic) || !RE2::FullMatch(topic, compiled)) continue;
    if (topics.size() == kPatternMatchesMax)
      return fail(Errc::resource_exhausted, "more than {} topics match {}; narrow it", kPatternMatchesMax, pattern);
    topics.insert(topics.end(), topic);
  }
  if (!topics.empty()) return topics;
  return fail(Errc::not_found, "no topic that this user may describe matches {}; the whole name must match", pattern);
}

}  // namespace gantry::kafka
