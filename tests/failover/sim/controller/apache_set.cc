#include "sim/controller/apache_set.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "wire/codes.h"

namespace gantry::sim {

namespace {

namespace json = boost::json;
namespace request_code = wire::request_code;

json::object model_topic(std::string_view name, bool fifo) {
  return {{"topicName", name}, {"attributes", fifo ? json::object{{"message.type", "FIFO"}} : json::object()}};
}

void commit_offset(ModelBroker& broker, const std::string& key, std::int64_t offset) {
  broker.offsets[key] = json::object{{"0", offset}};
}

}  // namespace

ApacheSet::ApacheSet(controller::Replica& replica, std::mt19937_64& random, bool with_learner, bool drops_topics)
    : replica_(replica), random_(random), drops_topics_(drops_topics) {
  for (std::int64_t id = 1; id <= (with_learner ? 4 : 3); ++id) {
    brokers[id] = {.id = id, .learner = id == 4, .master = id == 1, .in_sync = {1, 2, 3}};
    brokers[id].next_copy = static_cast<std::int64_t>(random() % 12'000);
    brokers[id].next_poll = static_cast<std::int64_t>(random() % 5'000);
  }
}

void ApacheSet::tick() {
  const auto now = replica_.now();
  for (auto& [id, broker] : brokers) {
    if (stalled(broker)) continue;
    if (now % 1'000 == id * 200) {
      const std::string address = "a:" + std::to_string(id);
      replica_.heartbeat({.cluster_name = "c",
                          .broker_name = "set",
                          .broker_id = id,
                          .address = address,
                          .epoch = 1,
                          .max_offset = std::ssize(broker.log),
                          .connection = static_cast<std::uint64_t>(id)});
    }
    if (now >= broker.next_poll) poll(broker);
    if (broker.master) {
      serve(broker);
      continue;
    }
    if (now < broker.queue_open_until && random_() % 8 == 0) {
      broker.log.push_back(next_message_);
      acknowledged.push_back(next_message_++);
    }
    replicate(broker);
    if (now >= broker.next_copy) copy_metadata(broker);
  }
}

void ApacheSet::poll(ModelBroker& broker) {
  broker.next_poll = replica_.now() + 5'000;
  const replication::ReplicaSet& set = *replica_.state().find("set");
  if (set.master_id) return change_role(broker, *set.master_id, set.master_epoch);
  if (set.master_epoch > broker.epoch)
    replica_.request(replication::ElectMaster{.broker_name = "set", .broker_id = broker.id}, [](const auto&) {});
}

void ApacheSet::change_role(ModelBroker& broker, std::int64_t master_id, std::int32_t epoch) {
  if (epoch <= broker.epoch) return;
  broker.epoch = epoch;
  broker.in_sync = {broker.id};
  if (std::exchange(broker.master_id, master_id) == master_id) return;
  const auto now = replica_.now();
  if (broker.master) {
    while (broker.confirmed < broker.log.size()) acknowledged.push_back(broker.log[broker.confirmed++]);
    broker.queue_open_until = random_() % 4 == 0 ? now + 200 : 0;
  }
  for (auto& [id, other] : brokers) {
    if (id != broker.id && !(other.connected && other.source == broker.id)) continue;
    other.connected = false;
    other.resumes_at = now + 5'000;
  }
  broker.master = master_id == broker.id;
  broker.confirmed = broker.log.size();
  broker.follows.clear();
  broker.copies_from = master_id;
  broker.next_copy = std::max(broker.next_copy, now + 3'000);
}

void ApacheSet::serve(ModelBroker& master) {
  for (auto count = master.in_sync.size() > 1 ? random_() % 3 : 0; count > 0; --count)
    master.log.push_back(next_message_++);
  std::size_t everywhere = master.log.size();
  for (const std::int64_t id : master.in_sync) everywhere = std::min(everywhere, brokers[id].log.size());
  while (master.confirmed < everywhere) acknowledged.push_back(master.log[master.confirmed++]);

  const replication::ReplicaSet& set = *replica_.state().find("set");
  if (set.master_epoch != master.epoch || set.sync_state_set.size() >= master.in_sync.size()) return;
  replica_.request(
      replication::AlterSyncStateSet{
          "set", master.id, master.epoch, set.sync_state_set_epoch, {master.in_sync.begin(), master.in_sync.end()}},
      [](const auto&) {});
}

void ApacheSet::replicate(ModelBroker& slave) {
  const auto now = replica_.now();
  if (now < slave.resumes_at || (!slave.connected && slave.follows.empty())) return;
  ModelBroker& source = slave.connected ? brokers[slave.source] : at(slave.follows);
  if (stalled(source)) return;
  slave.source = source.id;
  if (!std::exchange(slave.connected, true)) {
    slave.log.erase(std::ranges::mismatch(slave.log, source.log).in1, slave.log.end());
    slave.resumes_at = now + slave.ha_heartbeat_ms;
    return;
  }
  for (auto count = random_() % 12; count > 0 && slave.log.size() < source.log.size(); --count)
    slave.log.push_back(source.log[slave.log.size()]);
  if (source.master && !slave.learner && slave.log.size() >= source.confirmed) source.in_sync.insert(slave.id);
}

void ApacheSet::copy_metadata(ModelBroker& slave) {
  slave.next_copy = replica_.now() + 12'000;
  if (!brokers.contains(slave.copies_from)) return;
  const ModelBroker& source = brokers[slave.copies_from];
  slave.groups = source.groups;
  for (const auto& offset : source.offsets) slave.offsets[offset.key()] = offset.value();
  slave.topics.clear();
  for (const auto& topic : source.topics) {
    if (drops_topics_ && !topic.value().at("attributes").as_object().empty()) break;
    slave.topics[topic.key()] = topic.value();
  }
}

void ApacheSet::add_metadata(ModelBroker& master, int number) {
  const std::string topic = fmt::format("t{}", number);
  master.topics[topic] = model_topic(topic, random_() % 4 == 0);
  master.groups["g"] = {{"groupName", "g"}, {"retryMaxTimes", number}, {"attributes", json::object()}};
  for (const auto& one : master.topics) commit_offset(master, std::string(one.key()) + "@g", number);
}

wire::Command ApacheSet::respond(ModelBroker& broker, const wire::Command& request) {
  wire::Command response;
  response.code = wire::response_code::kSuccess;
  response.version = controller::kRocketMq540;
  const auto field = [&](std::string_view name) { return std::string(request.fields.get(name)); };
  const auto body = [&](const json::object& value) { response.body = json::serialize(value); };
  switch (request.code) {
    case request_code::kGetAllTopicConfig: {
      json::object topics = broker.topics;
      topics["RMQ_SYS_TRANS_HALF_TOPIC"] = json::object();
      body({{"topicConfigTable", topics}});
      break;
    }
    case request_code::kGetAllSubscriptiongroupConfig: body({{"subscriptionGroupTable", broker.groups}}); break;
    case request_code::kGetAllConsumerOffset: body({{"offsetTable", broker.offsets}}); break;
    case request_code::kGetAllDelayOffset: body({{"offsetTable", json::object()}}); break;
    case request_code::kGetAllMessageRequestMode: body({{"messageRequestModeMap", json::object()}}); break;
    case request_code::kGetBrokerEpochCache:
      body({{"brokerName", "set"},
            {"brokerId", broker.master ? 0 : broker.id},
            {"maxOffset", broker.log.size()},
            {"epochList", json::array{json::object{{"epoch", 1}}}}});
      break;
    case request_code::kGetBrokerConfig:
      response.body = fmt::format(
          "brokerName=set\nbrokerRole={}\nminInSyncReplicas=2\nasyncLearner={}\nhaSendHeartbeatInterval={}\n",
          broker.master ? "SYNC_MASTER" : "SLAVE", broker.learner, broker.ha_heartbeat_ms);
      break;
    case request_code::kUpdateBrokerConfig:
      broker.ha_heartbeat_ms = std::stoi(request.body.substr(request.body.find('=') + 1));
      break;
    case request_code::kNotifyBrokerRoleChanged:
      change_role(broker, std::stoi(field("masterBrokerId")), std::stoi(field("masterEpoch")));
      break;
    case request_code::kExchangeBrokerHaInfo:
      if (!request.fields.find("masterHaAddress")) {
        if (broker.master) response.fields.add("masterHaAddress", fmt::format("ha:{}", broker.id));
      } else if (std::exchange(broker.follows, field("masterHaAddress")) != broker.follows && !broker.connected) {
        broker.resumes_at = 0;
      }
      break;
    case request_code::kUpdateAndCreateTopic:
      broker.topics[field("topic")] = model_topic(field("topic"), field("attributes") == "+message.type=FIFO");
      break;
    case request_code::kUpdateAndCreateTopicList: {
      const json::value list = json::parse(request.body);
      for (const json::value& topic : list.at("topicConfigList").as_array()) {
        const std::string_view name = topic.at("topicName").as_string();
        broker.topics[name] = model_topic(name, topic.at("attributes").as_object().contains("+message.type"));
      }
      break;
    }
    case request_code::kUpdateAndCreateSubscriptiongroup: broker.groups["g"] = json::parse(request.body); break;
    case request_code::kUpdateConsumerOffset:
      if (broker.topics.contains(field("topic")) && broker.groups.contains("g")) {
        commit_offset(broker, field("topic") + "@g", std::stoi(field("commitOffset")));
      } else {
        response.code = wire::response_code::kTopicNotExist;
      }
      break;
    default: response.code = wire::response_code::kRequestCodeNotSupported;
  }
  return response;
}

}  // namespace gantry::sim
