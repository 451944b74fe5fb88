#include "doctor/group_doctor.h"

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "base/list_text.h"
#include "doctor/stranded_retries.h"
#include "lag/rocketmq_lag.h"
#include "queueing/topic_names.h"
#include "wire/bodies/consumer_offsets.h"
#include "wire/bodies/heartbeat.h"
#include "wire/codes.h"

namespace gantry::doctor {
namespace {

struct GroupPlace {
  std::string topic;
  std::string broker_address;
};

// One topic and broker of each group that has committed an offset.
boost::asio::awaitable<std::map<std::string, GroupPlace>> place_of_each_group(
    std::shared_ptr<rocketmq::Cluster> cluster) {
  std::map<std::string, GroupPlace> places;
  rocketmq::AdminQueries admin(cluster);
  const auto masters = co_await admin.masters();
  if (!masters) co_return places;
  for (const auto& master : *masters) {
    wire::Command request = wire::make_request(wire::request_code::kGetAllConsumerOffset);
    const auto response = co_await cluster->call_ok(master.second, std::move(request));
    if (!response) continue;
    const auto stored = wire::decode_body<wire::ConsumerOffsets>(response->body);
    if (!stored) continue;
    for (const auto& [key, offsets] : stored->offset_table) {
      const std::size_t at = key.find('@');
      if (!queueing::is_retry_topic(key) && !key.starts_with("rmq_sys_"))
        places.emplace(key.substr(at + 1), GroupPlace{key.substr(0, at), master.second});
    }
  }
  co_return places;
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

}  // namespace

boost::asio::awaitable<void> check_consumer_groups(std::shared_ptr<rocketmq::Cluster> cluster, Findings& findings) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(20);
  lag::RocketmqLag source(cluster);
  rocketmq::AdminQueries admin(cluster);
  std::vector<std::string> losing_retries;
  const auto places = co_await place_of_each_group(cluster);
  for (const auto& entry : places) {
    if (std::chrono::steady_clock::now() >= deadline) {
      findings.add(Findings::State::warning, "consumer groups",
                   fmt::format("the check of messages in flight timed out before group {}", entry.first));
      break;
    }
    const auto members = co_await admin.consumer_connection(entry.second.broker_address, entry.first);
    if (members && ignores_rejected_retries(*members)) losing_retries.push_back(entry.first);
    lag::LagQuery query{.topic = entry.second.topic, .group = entry.first};
    query.needs = {.age = false, .retry = false, .dead_letter = false};
    const auto reading = co_await source.read(std::move(query));
    if (!reading || !reading->omits_held_messages()) continue;
    if (!reading->gaps.empty()) {
      findings.add(Findings::State::warning, "group " + entry.first + " in flight",
                   "its lag is a lower bound, so a scaler does not shrink it: " + reading->gaps.front().reason);
      continue;
    }
    findings.add(Findings::State::warning, "group " + entry.first + " in flight",
                 "its lag leaves out the messages that its POP consumers hold, so a scaler can stop busy consumers",
                 "connect them through a current gantry proxy, or set minReplicaCount to at least 1");
  }
  if (!losing_retries.empty()) warn_of_lost_retries(losing_retries, findings);
  co_await check_stranded_retries(cluster, findings);
}

}  // namespace gantry::doctor
