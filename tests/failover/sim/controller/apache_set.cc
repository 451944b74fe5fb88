#include "sim/controller/apache_set.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "wire/bodies/controller.h"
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

void adopt_set(ModelBroker& master, const std::vector<std::int64_t>& in_sync, std::int32_t sync_epoch) {
  if (sync_epoch <= master.sync_epoch) return;
  master.sync_epoch = sync_epoch;
  master.in_sync = {in_sync.begin(), in_sync.end()};
}

}  // namespace

ApacheSet::ApacheSet(controller::Replica& replica, controller::Handovers& handovers, std::mt19937_64& random,
                     bool with_learner, bool drops_topics)
    : replica_(replica), handovers_(handovers), random_(random), drops_topics_(drops_topics) {
  for (std::int64_t id = 1; id <= (with_learner ? 4 : 3); ++id) {
    brokers[id] = {.id = id, .learner = id == 4, .master = id == 1, .in_sync = {1, 2, 3}};
    brokers[id].sync_epoch = id == 1 ? 1 : 0;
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
                          .epoch = broker.log_epoch,
                          .max_offset = std::ssize(broker.log),
                          .connection = static_cast<std::uint64_t>(id),
                          .confirm_offset = static_cast<std::int64_t>(broker.confirm_offset)});
    }
    if (broker.blocked_until != 0 && now >= broker.blocked_until) finish_role_change(broker);
    if (broker.blocked_until == 0 && now >= broker.next_poll) poll(broker);
    if (broker.master) {
      serve(broker);
      continue;
    }
    if (now < broker.queue_open_until && random_() % 8 == 0) {
      broker.log.push_back(next_message_);
      acknowledged_alone.insert(next_message_);
      acknowledged.push_back(next_message_++);
    }
    if (broker.blocked_until != 0) {
      acknowledge(broker);
      continue;
    }
    replicate(broker);
    if (now >= broker.next_copy) copy_metadata(broker);
  }
}

void ApacheSet::poll(ModelBroker& broker) {
  broker.next_poll = replica_.now() + 5'000;
  const replication::ReplicaSet& set = *replica_.state().find("set");
  if (handovers_.holds("set", broker.id)) return;
  if (broker.master && broker.epoch == set.master_epoch)
    adopt_set(broker, set.sync_state_set, set.sync_state_set_epoch);
  if (set.master_id)
    return change_role(broker, *set.master_id, set.master_epoch, set.sync_state_set, set.sync_state_set_epoch);
  if (set.master_epoch > broker.epoch)
    replica_.request(replication::ElectMaster{.broker_name = "set", .broker_id = broker.id}, [](const auto&) {});
}

void ApacheSet::change_role(ModelBroker& broker, std::int64_t master_id, std::int32_t epoch,
                            const std::vector<std::int64_t>& in_sync, std::int32_t sync_epoch) {
  if (epoch <= broker.epoch || broker.blocked_until != 0) return;
  const auto now = replica_.now();
  broker.epoch = epoch;
  if (master_id == broker.id) {
    adopt_set(broker, in_sync, sync_epoch);
    broker.log_epoch = epoch;
    broker.next_check = broker.promoted_at = now;
    briefly_alone += broker.in_sync.empty();
    broken_masters += broker.in_sync.size() > 1 && (broker.confirms_part_of_message || broker.has_part_of_message);
    broker.has_part_of_message = false;
  }
  broker.confirms_part_of_message = master_id != broker.id && splits_messages && random_() % 4 == 0;
  if (std::exchange(broker.master_id, master_id) == master_id) return;
  if (std::exchange(broker.master, master_id == broker.id)) {
    broker.queue_open_until = random_() % 4 == 0 ? now + 200 : 0;
    broker.blocked_until = now + 60'000;
    if (open_transaction) return;
  }
  finish_role_change(broker);
}

void ApacheSet::finish_role_change(ModelBroker& broker) {
  for (auto& [id, other] : brokers) {
    if (id == broker.id || (other.connected && other.source == broker.id)) disconnect(other);
  }
  if (std::exchange(broker.blocked_until, 0) != 0) acknowledge(broker);
  broker.confirmed = broker.log.size();
  broker.caught_up = {broker.id};
  broker.stale_connections.clear();
  broker.follows.clear();
  broker.copies_from = broker.master_id;
  broker.next_copy = std::max(broker.next_copy, replica_.now() + 3'000);
}

void ApacheSet::disconnect(ModelBroker& slave) {
  slave.resumes_at = replica_.now() + 5'000;
  ModelBroker& source = brokers[slave.source];
  if (!std::exchange(slave.connected, false) || &source == &slave) return;
  if (source.in_sync.erase(slave.id) == 0 || !source.master) return;
  slave.dropped_at = replica_.now();
  report(source, source.in_sync);
}

void ApacheSet::kill(ModelBroker& broker) {
  for (auto& [id, other] : brokers) other.has_part_of_message |= reports_to(other, broker) && broker.master;
  broker.dead = true;
  broker.master = false;
  broker.master_id = broker.epoch = broker.sync_epoch = 0;
  broker.blocked_until = broker.queue_open_until = 0;
  finish_role_change(broker);
  replica_.connection_closed(static_cast<std::uint64_t>(broker.id), true);
}

void ApacheSet::vanish(ModelBroker& slave) {
  brokers[slave.source].stale_connections[slave.id] = slave.log.size();
  slave.dead = true;
  slave.connected = false;
}

void ApacheSet::lose_log_end(ModelBroker& broker, std::size_t messages) {
  broker.log.resize(broker.log.size() - std::min(messages, broker.log.size()));
  broker.confirmed = broker.log.size();
  broker.confirm_offset = std::min(broker.confirm_offset, broker.log.size());
  broker.lost_log_end = true;
}

void ApacheSet::restart(ModelBroker& broker) {
  broker.dead = false;
  broker.next_poll = 0;
}

bool ApacheSet::reports_to(const ModelBroker& slave, const ModelBroker& master) const {
  return &slave != &master && slave.connected && slave.source == master.id && replica_.now() >= slave.resumes_at;
}

void ApacheSet::acknowledge(ModelBroker& master) {
  std::size_t everywhere = master.log.size();
  for (const std::int64_t id : master.in_sync) {
    if (id != master.id)
      everywhere = std::min(everywhere, reports_to(brokers[id], master) ? brokers[id].log.size() : 0);
  }
  for (; master.confirmed < everywhere; ++master.confirmed) {
    acknowledged.push_back(master.log[master.confirmed]);
    if (master.in_sync.size() == 1 || !master.master) acknowledged_alone.insert(acknowledged.back());
  }
}

void ApacheSet::serve(ModelBroker& master) {
  const bool reports_first = master.in_sync.empty() && replica_.now() - master.promoted_at <= 20;
  dropped_retries += master.in_sync.size() < 2 && !reports_first;
  const bool producers_wait = master.log.size() - master.confirmed >= 64;
  for (auto count = master.in_sync.size() > 1 && !producers_wait ? random_() % 3 : 0; count > 0; --count)
    master.log.push_back(next_message_++);
  acknowledge(master);
  master.confirm_offset = master.confirmed;
  for (const auto& [id, offset] : master.stale_connections) {
    if (master.in_sync.contains(id)) master.confirm_offset = std::min(master.confirm_offset, offset);
  }
  if (replica_.now() == master.repeats_at) report(master, master.repeated_report);
  if (replica_.now() < master.next_check) return;
  master.next_check = replica_.now() + 5'000;
  std::set<std::int64_t> following = master.in_sync;
  std::erase_if(following, [&](std::int64_t id) { return !master.caught_up.contains(id); });
  following.insert(master.id);
  report(master, following);
}

void ApacheSet::report(ModelBroker& master, const std::set<std::int64_t>& in_sync) {
  replication::AlterSyncStateSet change{
      "set", master.id, master.epoch, master.sync_epoch, {in_sync.begin(), in_sync.end()}};
  const auto adopt = [&master](const Result<replication::Applied>& applied) {
    if (applied && applied->outcome.changed)
      adopt_set(master, applied->outcome.sync_state_set, applied->outcome.sync_state_set_epoch);
  };
  if (const auto complete = handovers_.complete_first_report(change)) return replica_.write(*complete, adopt);
  if (const auto first = handovers_.replace_placeholder(change)) replica_.request(*first, [](const auto&) {});
  const auto write = [this, adopt, change](bool refused) {
    if (!refused) replica_.request(change, adopt);
  };
  if (!handovers_.drops_kept_slaves(change)) return write(false);
  handovers_.check_master_waits("set", write);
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
    if (random_() % 4 == 0) disconnect(slave);
    return;
  }
  for (auto count = random_() % 12; count > 0 && slave.log.size() < source.log.size(); --count)
    slave.log.push_back(source.log[slave.log.size()]);
  slave.confirm_offset = std::min(source.confirm_offset, slave.log.size());
  if (slave.log.size() < source.confirmed) return;
  slave.lost_log_end = false;
  slave.log_epoch = source.log_epoch;
  slave.has_part_of_message = false;
  slave.confirms_part_of_message = source.confirms_part_of_message;
  if (!source.master || slave.learner) return;
  source.caught_up.insert(slave.id);
  if (source.in_sync.empty()) return report(source, {slave.id});
  if (!source.in_sync.insert(slave.id).second) return;
  report(source, source.in_sync);
  source.repeated_report = source.in_sync;
  source.repeats_at = now + 20;
}

void ApacheSet::copy_metadata(ModelBroker& slave) {
  slave.next_copy = replica_.now() + 12'000;
  if (!brokers.contains(slave.copies_from)) return;
  const ModelBroker& source = brokers[slave.copies_from];
  if (source.dead) return;
  if (source.master && !slave.connected) slave.follows = fmt::format("ha:{}", source.id);  // From a name server.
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
  const std::int64_t role_id = broker.master || broker.blocked_until != 0 ? 0 : broker.id;
  switch (request.code) {
    case request_code::kGetAllTopicConfig: body({{"topicConfigTable", broker.topics}}); break;
    case request_code::kGetBrokerRuntimeInfo:
      body({{"table", json::object{{"dispatchBehindBytes", broker.confirms_part_of_message ? "32768" : "0"}}}});
      break;
    case request_code::kGetBrokerHaStatus: {
      json::array connections;
      for (const auto& [id, slave] : brokers) {
        if (reports_to(slave, broker))
          connections.push_back({{"inSync", broker.in_sync.contains(id)}, {"slaveAckOffset", slave.log.size()}});
      }
      for (const auto& [id, offset] : broker.stale_connections)
        connections.push_back({{"inSync", broker.in_sync.contains(id)}, {"slaveAckOffset", offset}});
      body({{"master", broker.master},
            {"masterCommitLogMaxOffset", broker.log.size()},
            {"inSyncSlaveNums", std::ssize(broker.in_sync) - 1},
            {"haConnectionInfo", connections}});
      break;
    }
    case request_code::kGetAllSubscriptiongroupConfig: body({{"subscriptionGroupTable", broker.groups}}); break;
    case request_code::kGetAllConsumerOffset: body({{"offsetTable", broker.offsets}}); break;
    case request_code::kGetAllDelayOffset: body({{"offsetTable", json::object()}}); break;
    case request_code::kGetAllMessageRequestMode: body({{"messageRequestModeMap", json::object()}}); break;
    case request_code::kGetBrokerEpochCache:
      body({{"clusterName", "c"},
            {"brokerName", "set"},
            {"brokerId", role_id},
            {"maxOffset", broker.log.size()},
            {"epochList", json::array{json::object{{"epoch", broker.log_epoch}}}}});
      break;
    case request_code::kGetBrokerConfig:
      response.body = fmt::format(
          "brokerName=set\nbrokerRole={}\nminInSyncReplicas=2\nasyncLearner={}\nhaSendHeartbeatInterval={}\n"
          "brokerId={}\nallAckInSyncStateSet=true\nhaHousekeepingInterval=3600000\n",
          broker.master ? "SYNC_MASTER" : "SLAVE", broker.learner, broker.ha_heartbeat_ms, role_id);
      break;
    case request_code::kUpdateBrokerConfig:
      broker.ha_heartbeat_ms = std::stoi(request.body.substr(request.body.find('=') + 1));
      break;
    case request_code::kNotifyBrokerRoleChanged:
      change_role(broker, std::stoi(field("masterBrokerId")), std::stoi(field("masterEpoch")),
                  wire::decode_body<wire::SyncStateSet>(request.body)->sync_state_set,
                  std::stoi(field("syncStateSetEpoch")));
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
    case request_code::kUpdateAndCreateSubscriptiongroup: {
      const json::value group = json::parse(request.body);
      broker.groups[group.at("groupName").as_string()] = group;
      break;
    }
    case request_code::kDeleteSubscriptiongroup:
      broker.groups.erase(field("groupName"));
      for (const auto& offset : json::object(broker.offsets)) {
        if (field("cleanOffset") == "true" && offset.key().ends_with("@" + field("groupName")))
          broker.offsets.erase(offset.key());
      }
      break;
    case request_code::kUpdateConsumerOffset:
      if (broker.topics.contains(field("topic")) && broker.groups.contains(field("consumerGroup"))) {
        commit_offset(broker, field("topic") + "@" + field("consumerGroup"), std::stoi(field("commitOffset")));
      } else {
        response.code = wire::response_code::kTopicNotExist;
      }
      break;
    default: response.code = wire::response_code::kRequestCodeNotSupported;
  }
  return response;
}

}  // namespace gantry::sim
