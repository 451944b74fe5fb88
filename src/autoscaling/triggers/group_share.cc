#include "triggers/group_share.h"

#include "triggers/delay_options.h"
#include "triggers/option_reader.h"

namespace gantry::triggers {
namespace {

constexpr const char* kGroupShare = "groupShare";

bool is_group_share(const Parameters::value_type& entry) {
  return entry.first == kGroupShare || entry.first == "groupShareFromEnv";
}

void keep_share(scaling::MetricReading& metric, double share) {
  if (!metric.value || share == 1) return;
  if (!metric.measured) metric.measured = *metric.value;
  *metric.value *= share;
  metric.why_counted += fmt::format("{}times {} (groupShare)", metric.why_counted.empty() ? "" : "; ", share);
  metric.why_short += fmt::format("{}a share of {}", metric.why_short.empty() ? "" : ", ", share);
}

class GroupShareTrigger : public Trigger {
 public:
  GroupShareTrigger(std::shared_ptr<Trigger> whole, TriggerInfo info)
      : Trigger(std::move(info)), whole_(std::move(whole)) {}

  boost::asio::awaitable<Result<TriggerRead>> read(std::chrono::milliseconds max_age) override {
    auto result = co_await whole_->read(max_age);
    if (!result) co_return result;
    for (scaling::MetricReading& metric : result->value.metrics) keep_share(metric, info().group_share);
    co_return result;
  }

  boost::asio::awaitable<Result<lag::HeldLag>> read_per_consumer(std::chrono::milliseconds max_age) override {
    return whole_->read_per_consumer(max_age);
  }

  boost::asio::awaitable<Arrival> wait_for_arrival(std::chrono::milliseconds at_most) override {
    return whole_->wait_for_arrival(at_most);
  }

  void set_workload(const scaling::WorkloadSize& size) override {
    if (info().group_share == 1) whole_->set_workload(size);
  }

 private:
  std::shared_ptr<Trigger> whole_;
};

}  // namespace

bool has_group_share(const TriggerDefinition& definition) {
  return std::ranges::any_of(definition.metadata, is_group_share);
}

TriggerDefinition without_group_share(TriggerDefinition definition) {
  std::erase_if(definition.metadata, is_group_share);
  return definition;
}

TriggerDefinition source_definition(const TriggerDefinition& definition) {
  return without_delay_options(without_group_share(definition));
}

Parsed<TriggerInfo> describe_group_share(const TriggerDefinition& definition, Parsed<TriggerInfo> described) {
  TriggerDefinition own;
  std::ranges::copy_if(definition.metadata, std::inserter(own.metadata, own.metadata.end()), is_group_share);
  OptionReader reader(own);
  const double share = reader.number(kGroupShare).value_or(1);
  if (share <= 0 || share > 1) reader.expected(kGroupShare, "a number above 0 and at most 1, such as 0.5");
  if (described && described->consumer_group.empty()) reader.problem(kGroupShare, "needs a consumerGroup");
  auto problems = reader.finish();
  if (!described) std::ranges::move(described.error(), std::back_inserter(problems));
  if (!problems.empty()) return std::unexpected(std::move(problems));
  described->group_share = share;
  return described;
}

std::shared_ptr<Trigger> with_group_share(std::shared_ptr<Trigger> whole, TriggerInfo info) {
  return std::make_shared<GroupShareTrigger>(std::move(whole), std::move(info));
}

}  // namespace gantry::triggers
