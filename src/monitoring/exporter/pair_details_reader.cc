#include "exporter/pair_details_reader.h"

#include "backlog/arithmetic.h"
#include "exporter/readings.h"
#include "lag/reading_steps.h"
#include "wire/bodies/consumer.h"

namespace gantry::exporter {

boost::asio::awaitable<void> PairDetailsReader::read(rocketmq::AdminQueries admin, BrokerFacts& broker,
                                                     const std::string& topic_name, const std::string& group_name) {
  GroupFacts& group = broker.groups[group_name];
  const auto topic = broker.topics.find(topic_name);
  if (topic == broker.topics.end() || !topic->second.queues || group.message_model == wire::kBroadcasting) co_return;
  PairDetails& details = group.details[topic_name];
  lag::FactsByQueue facts = queue_facts(broker, topic_name, group_name);
  details.min_offsets = co_await lag::read_min_offsets(admin, broker.address, topic_name, facts);
  lag::GroupProfile& profile = details.profile;
  if (group.listed) profile = lag::profile_of(*group.listed, topic_name);
  profile = co_await probe_.complete(admin, broker.address, topic_name, group_name, profile, lag::progress_of(facts));
  details.is_mode_unread = profile.connected && !profile.pop && admin.out_of_time() &&
                           !probe_.has_probed(broker.address, topic_name, group_name);
  if (const auto given = config_.filters.find({topic_name, group_name}); given != config_.filters.end()) {
    profile.filter = given->second;
  }
  const lag::ScanTarget target{broker.address, topic_name, group_name, profile.filter.value_or(lag::MessageFilter{})};
  if (!lag::needs_scan(facts, target.filter, true)) co_return;
  lag::Reasons unknown;
  auto queues = lag::readings_of(std::move(facts), {profile.pop, !profile.connected}, config_.policy, unknown);
  details.scanned = co_await scanner_.scan(admin, target, std::move(queues), true);
}

}  // namespace gantry::exporter
