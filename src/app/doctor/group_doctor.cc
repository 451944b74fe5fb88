#include "doctor/group_doctor.h"

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "base/list_text.h"
#include "lag/rocketmq_lag.h"
#include "queueing/topic_names.h"
#include "wire/bodies/heartbeat.h"
#include "wire/codes.h"

namespace gantry::doctor {
namespace {

struct GroupPlace {
  std::string topic;
  const MasterGroups* master;
};

// One topic and broker of each group that has committed an offset.
std::map<std::string, GroupPlace> place_of_each_group(const std::vector<MasterGroups>& masters) {
  std::map<std::string, GroupPlace> places;
  for (const MasterGroups& master : masters) {
    for (const auto& [key, offsets] : master.offsets.offset_table) {
      const std::size_t at = key.find('@');
      if (!queueing::is_retry_topic(key) && !key.starts_with("rmq_sys_"))
        places.emplace(key.substr(at + 1), GroupPlace{key.substr(0, at), &master});
    }
  }
  return places;
}

// Go's remoting client takes any response to CONSUMER_SEND_MSG_BACK for a success. Its gRPC client is not affected,
// and proxies register that with a version of 5.
bool ignores_rejected_retries(const wire::ConsumerConnection& group) {
  const auto is_affected = [](const wire::Connection& member) {
    return member.language == "GO" && member.version < wire::kVersion5_0_0;
  };
  return group.message_model != wire::kBroadcasting && std::ranges::any_of(group.connection_set, is_affected);
}

void warn_of_lost_retries(const std::vector<std::string>& groups, Findings& findings) {
  constexpr std::size_t kNamedMax = 10;
  findings.add(Findings::State::warning, "Go consumers",
               fmt::format("the Go client loses a failed message if a busy broker or a former master rejects its "
                           "retry (groups: {})",
                           list_text(groups, kNamedMax)),
               "connect them through gantry proxy, which prevents that; a broker cannot tell whether they already do");
}

boost::asio::awaitable<Result<Findings>> check_messages_in_flight(lag::RocketmqLag& source, std::string group,
                                                                  std::string topic) {
  lag::LagQuery query{.topic = std::move(topic), .group = group};
  query.needs = {.age = false, .retry = false, .dead_letter = false};
  const auto reading = co_await source.read(std::move(query));
  if (!reading) co_return std::unexpected(reading.error());
  Findings findings;
  if (!reading->omits_held_messages()) co_return findings;
  if (!reading->gaps.empty()) {
    findings.add(Findings::State::warning, "group " + group + " in flight",
                 "its lag is a lower bound, so a scaler does not shrink it: " + reading->gaps.front().reason);
  } else {
    findings.add(Findings::State::warning, "group " + group + " in flight",
                 "its lag leaves out the messages that its POP consumers hold, so a scaler can stop busy consumers",
                 "connect them through a current gantry proxy, or set minReplicaCount to at least 1");
  }
  co_return findings;
}

}  // namespace

boost::asio::awaitable<void> check_consumer_groups(std::shared_ptr<rocketmq::Cluster> cluster,
                                                   const std::vector<MasterGroups>& masters, Findings& findings) {
  const auto places = place_of_each_group(masters);
  std::vector<std::string> groups;
  std::vector<std::string> losing_retries;
  for (const auto& [group, place] : places) {
    groups.push_back(group);
    const auto members = place.master->members_of(group);
    if (members && ignores_rejected_retries(*members)) losing_retries.push_back(group);
  }
  lag::RocketmqLag source(cluster);
  rocketmq::IndexedWork<Result<Findings>> check = [&](std::size_t i) {
    return check_messages_in_flight(source, groups[i], places.at(groups[i]).topic);
  };
  co_await check_groups(cluster->io(), "the messages in flight", groups, std::move(check), findings);
  if (!losing_retries.empty()) warn_of_lost_retries(losing_retries, findings);
}

}  // namespace gantry::doctor
