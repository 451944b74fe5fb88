#include "doctor/held_messages_doctor.h"

#include <map>
#include <string>

#include "lag/rocketmq_lag.h"
#include "queueing/topic_names.h"
#include "wire/bodies/consumer_offsets.h"
#include "wire/codes.h"

namespace gantry::doctor {
namespace {

// One topic of each group that has committed an offset.
boost::asio::awaitable<std::map<std::string, std::string>> topic_of_each_group(
    std::shared_ptr<rocketmq::Cluster> cluster) {
  std::map<std::string, std::string> topics;
  rocketmq::AdminQueries admin(cluster);
  const auto masters = co_await admin.masters();
  if (!masters) co_return topics;
  for (const auto& master : *masters) {
    wire::Command request = wire::make_request(wire::request_code::kGetAllConsumerOffset);
    const auto response = co_await cluster->call_ok(master.second, std::move(request));
    if (!response) continue;
    const auto stored = wire::decode_body<wire::ConsumerOffsets>(response->body);
    if (!stored) continue;
    for (const auto& [key, offsets] : stored->offset_table) {
      const std::size_t at = key.find('@');
      if (!queueing::is_retry_topic(key) && !key.starts_with("rmq_sys_"))
        topics.emplace(key.substr(at + 1), key.substr(0, at));
    }
  }
  co_return topics;
}

}  // namespace

boost::asio::awaitable<void> check_held_messages(std::shared_ptr<rocketmq::Cluster> cluster, Findings& findings) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(20);
  lag::RocketmqLag source(cluster);
  const auto topics = co_await topic_of_each_group(cluster);
  for (const auto& entry : topics) {
    if (std::chrono::steady_clock::now() >= deadline) {
      findings.add(Findings::State::warning, "consumer groups",
                   fmt::format("the check of messages in flight timed out before group {}", entry.first));
      break;
    }
    lag::LagQuery query{.topic = entry.second, .group = entry.first};
    query.needs = {.age = false, .retry = false, .dead_letter = false};
    const auto reading = co_await source.read(std::move(query));
    if (!reading || !reading->omits_held_messages()) continue;
    findings.add(Findings::State::warning, "group " + entry.first + " in flight",
                 "its lag leaves out the messages that its POP consumers hold, so a scaler can stop busy consumers",
                 "connect them through a current gantry proxy, or set minReplicaCount to at least 1");
  }
}

}  // namespace gantry::doctor
