#include "triggers/member_reports.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <tuple>

#include "backlog/consumer_reports.h"

namespace gantry::triggers {
namespace {

// The topics and queues of a sample, by the names that consumers use.
class SampleIndex {
 public:
  SampleIndex(const std::vector<Result<lag::LagReading>>& readings, const scaling::FlowSample& sample) {
    std::int32_t partition = 0;
    for (const auto& reading : readings) {
      // All topics of a POP group are one partition.
      topics_[reading->topic] = sample.shared ? 0 : static_cast<std::int32_t>(&reading - readings.data());
      if (sample.shared) continue;
      for (const lag::QueueReading& queue : reading->queues)
        queues_[{queue.queue_id, reading->topic, queue.broker}] = {partition++, &queue};
    }
  }

  std::int32_t topic(std::string_view name) const {
    const auto found = topics_.find(name);
    return found == topics_.end() ? -1 : found->second;
  }

  scaling::MemberReport::Queue queue(const lag::ConsumerReport::Queue& reported) const {
    scaling::MemberReport::Queue result{.partition = -1, .unfinished = static_cast<double>(reported.unfinished)};
    const auto found = queues_.find({reported.id, reported.topic, reported.broker});
    if (found == queues_.end() || !reported.fetched) return result;
    const auto& [partition, queue] = found->second;
    // A report is older than the reading, so it cannot know a later message. After a reset, it describes the past.
    const std::int64_t unfetched = *queue->broker_offset - *reported.fetched;
    if (unfetched < 0 || queue->is_lost) return result;
    // With a filter, only a part of the offsets are the group's own messages.
    const auto own = static_cast<double>(*queue->lag), all = own + static_cast<double>(queue->excluded);
    result.partition = partition;
    result.unfetched = static_cast<double>(unfetched) * (all > 0 ? own / all : 1);
    return result;
  }

 private:
  std::map<std::string_view, std::int32_t> topics_;
  std::map<std::tuple<std::int32_t, std::string_view, std::string_view>,
           std::pair<std::int32_t, const lag::QueueReading*>>
      queues_;
};

}  // namespace

std::vector<scaling::MemberReport> member_reports(const std::vector<Result<lag::LagReading>>& readings,
                                                  const scaling::FlowSample& sample) {
  // A consumer reports all its topics at once, so any reading has them.
  const auto source = std::ranges::find_if(readings, [](const auto& one) { return one->reports != nullptr; });
  if (source == readings.end() || (*source)->reports->members.empty()) return {};
  const SampleIndex index(readings, sample);
  std::vector<scaling::MemberReport> reports;
  for (const auto& reported : (*source)->reports->members) {
    scaling::MemberReport& report = reports.emplace_back(reported->at_ms, reported->threads, reported->is_ordered);
    report.batch_max = reported->batch_max;
    report.member = reported->member;
    for (const auto& topic : reported->topics)
      report.topics.push_back({index.topic(topic.name), topic.rate, topic.handling_s});
    for (const auto& queue : reported->queues) report.queues.push_back(index.queue(queue));
  }
  return reports;
}

}  // namespace gantry::triggers
