#include "controller/elections/broker_requests.h"

#include <algorithm>
#include <boost/json/value.hpp>
#include <utility>

#include "base/json_members.h"
#include "controller/metadata/broker_call.h"
#include "wire/bodies/controller.h"
#include "wire/codes.h"
#include "wire/fastjson.h"
#include "wire/headers/controller.h"

namespace gantry::controller {

namespace {

wire::Command notice_of(const replication::ReplicaSet& set, std::optional<std::int64_t> master_id,
                        std::string_view master_address) {
  wire::NotifyBrokerRoleChangedRequestHeader header;
  header.master_broker_id = master_id;
  header.master_address = std::string(master_address);
  header.master_epoch = set.master_epoch;
  header.sync_state_set_epoch = set.sync_state_set_epoch;
  wire::Command notice = wire::make_request(wire::request_code::kNotifyBrokerRoleChanged);
  wire::encode_header(header, notice.fields);
  notice.body = wire::encode_body(wire::SyncStateSet{set.sync_state_set, set.sync_state_set_epoch});
  return notice;
}

}  // namespace

wire::Command role_notice(const replication::ReplicaSet& set) {
  return notice_of(set, set.master_id, set.master_address());
}

wire::Command notice_without_members(const replication::ReplicaSet& set) {
  replication::ReplicaSet emptied = set;
  emptied.sync_state_set.clear();
  --emptied.sync_state_set_epoch;
  return role_notice(emptied);
}

wire::Command stop_notice(const replication::ReplicaSet& set, std::string_view address) {
  return notice_of(set, 0, address);  // Broker IDs begin at 1.
}

wire::Command follow_request(std::string_view replication_address, std::string_view master_address,
                             std::uint32_t attempt) {
  std::string spelled(replication_address);
  if (const std::size_t colon = spelled.rfind(':'); attempt % 2 == 1 && colon != std::string::npos)
    spelled.insert(colon + 1, "0");
  wire::Command request = wire::make_request(wire::request_code::kExchangeBrokerHaInfo);
  request.fields.add("masterHaAddress", spelled);
  request.fields.add("masterAddress", master_address);
  request.fields.add("masterFlushOffset", "0");
  return request;
}

wire::Command member_group_request(const replication::ReplicaSet& set) {
  wire::Command request = wire::make_request(wire::request_code::kGetBrokerMemberGroup);
  request.fields.add("clusterName", set.cluster_name);
  request.fields.add("brokerName", set.broker_name);
  return request;
}

// The body has the same member as the response to an election. A master has ID 0 there.
bool names_master(std::string_view member_group_body, std::string_view address) {
  const auto decoded = wire::decode_body<wire::ElectMasterResponseBody>(member_group_body);
  if (!decoded || !decoded->broker_member_group) return false;
  const auto& brokers = decoded->broker_member_group->broker_addrs;
  return brokers.contains(0) && brokers.at(0) == address;
}

bool names_broker(std::string_view member_group_body, std::string_view address) {
  const auto decoded = wire::decode_body<wire::ElectMasterResponseBody>(member_group_body);
  return decoded && decoded->broker_member_group &&
         std::ranges::any_of(decoded->broker_member_group->broker_addrs,
                             [&](const auto& broker) { return broker.second == address; });
}

std::optional<BrokerSettings> settings_in(const Result<wire::Command>& response) {
  return response ? broker_profile_of(*response).settings : std::nullopt;
}

std::optional<LogEnd> log_end_of(const Result<wire::Command>& response) {
  if (!succeeded(response)) return std::nullopt;
  const auto body = wire::parse_fastjson(response->body);
  const auto offset = body ? integer_in(*body, "maxOffset") : std::nullopt;
  if (!offset) return std::nullopt;
  const boost::json::object& cache = body->get_object();
  LogEnd end{.cluster_name = std::string(text_in(cache, "clusterName")),
             .broker_name = std::string(text_in(cache, "brokerName")),
             .offset = *offset};
  if (const auto* epochs = cache.if_contains("epochList"); epochs != nullptr && epochs->is_array()) {
    for (const boost::json::value& entry : epochs->get_array()) {
      const std::int64_t epoch = integer_in(entry, "epoch").value_or(-1);
      if (std::in_range<std::int32_t>(epoch)) end.epoch = std::max(end.epoch, static_cast<std::int32_t>(epoch));
    }
  }
  return end;
}

std::optional<ReplicationStatus> replication_status_of(const Result<wire::Command>& response) {
  if (!succeeded(response)) return std::nullopt;
  const auto body = wire::parse_fastjson(response->body);
  if (!body || member_in(*body, "master") != true) return std::nullopt;
  const auto slaves = integer_in(*body, "inSyncSlaveNums");
  if (!slaves || !std::in_range<std::int32_t>(*slaves)) return std::nullopt;
  ReplicationStatus status{.awaited = *slaves + 1, .connected = 1};
  if (const auto* list = body->get_object().if_contains("haConnectionInfo"); list != nullptr && list->is_array()) {
    status.connected += std::ranges::count_if(list->get_array(), [](const boost::json::value& connection) {
      return member_in(connection, "inSync") == true && integer_in(connection, "slaveAckOffset").value_or(-1) >= 0;
    });
  }
  return status;
}

}  // namespace gantry::controller
