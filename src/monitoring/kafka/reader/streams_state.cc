#include "kafka/reader/streams_state.h"

#include <algorithm>

#include "kafka/groups/streams_layout.h"

namespace gantry::kafka {

Result<std::optional<std::int64_t>> largest_changelog(AdminClient& admin, const std::string& application_id,
                                                      const ClusterMetadata& metadata) {
  std::vector<TopicPartition> changelogs;
  for (const std::string& topic : changelog_topics(application_id, metadata)) {
    for (std::int32_t id = 0; id < std::ssize(metadata.topics.at(topic)); ++id) changelogs.push_back({topic, id});
  }
  const Offsets starts = admin.log_offsets(changelogs, LogEdge::start);
  std::optional<std::int64_t> largest;
  for (const auto& [partition, end] : admin.log_offsets(changelogs, LogEdge::end)) {
    if (!end) return std::unexpected(end.error());
    largest = std::max(largest.value_or(0), *end - starts.at(partition).value_or(0));
  }
  return largest;
}

}  // namespace gantry::kafka
