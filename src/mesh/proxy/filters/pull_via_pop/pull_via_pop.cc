// Applies --pull-via-pop. Each consumer of a listed group sees itself as the only member, so it pulls every queue.
// Its pulls and commits go to a ConsumerDriver. Heartbeats and send-backs reach the brokers unchanged, and so do the
// requests of broadcasting consumers and of tools that are not members. In a switchable group, a MemberSwitch decides
// whether the consumer is converted at present.
#include <spdlog/spdlog.h>

#include <algorithm>
#include <map>

#include "base/parse_number.h"
#include "proxy/discovery/topic_brokers.h"
#include "proxy/filters/pull_via_pop/consumer_driver.h"
#include "proxy/filters/pull_via_pop/member_switch.h"
#include "proxy/filters/registry.h"
#include "proxy/protocol/client_version.h"
#include "proxy/protocol/responses.h"
#include "proxy/upstream/upstream_session.h"
#include "pull_via_pop/virtual_offset.h"
#include "wire/bodies/queue_lock.h"
#include "wire/bodies/reset_offset.h"
#include "wire/codes.h"
#include "wire/headers/offset.h"

namespace gantry::proxy {

namespace code = wire::request_code;
namespace rc = wire::response_code;

namespace {

std::map<wire::MessageQueue, std::int64_t> reset_offsets_of(const wire::Command& request) {
  if (auto java = wire::decode_body<wire::ResetOffsetBody>(request.body)) return std::move(java->offset_table);
  std::map<wire::MessageQueue, std::int64_t> offsets;
  if (const auto other = wire::decode_body<wire::ResetOffsetBodyForC>(request.body)) {
    for (const auto& entry : other->offset_table)
      offsets[{entry.broker_name, entry.queue_id, entry.topic}] = entry.offset;
  }
  return offsets;
}

bool is_java_lite_pull(const wire::Command& request) {
  const std::int32_t flags = parse_number<std::int32_t>(request.fields.get("sysFlag")).value_or(0);
  return is_java(request) && (flags & wire::pull_flag::kLitePull) != 0;
}

class PullViaPopFilter final : public Filter, public std::enable_shared_from_this<PullViaPopFilter> {
 public:
  PullViaPopFilter(FilterContext context, const FilterEnvironment& environment)
      : context_(std::move(context)), environment_(environment), config_(environment.config.pull_via_pop) {}

  FilterStatus on_request(ActiveRequest& request) override {
    if (!config_.switchable_groups.empty() && is_taken_by_switch(request)) return FilterStatus::stop;
    if (!has_heartbeat_ && waits_for_identity(request)) return FilterStatus::stop;
    switch (request.command.code) {
      case code::kPullMessage:
      case code::kLitePullMessage:
      case code::kQueryConsumerOffset:
      case code::kUpdateConsumerOffset: return on_queue_request(request);
      case code::kGetConsumerListByGroup: return on_member_list(request);
      case code::kGetMinOffset: min_offset_query_ = queue_key(request); break;
      case code::kGetMaxOffset: return on_max_offset(request);
      case code::kLockBatchMq: on_lock(request); break;
      case code::kHeartBeat: on_heartbeat(request); break;
      case code::kUnregisterClient: on_unregister(request.command); break;
      default: break;
    }
    return FilterStatus::next;
  }

  // The client must keep its virtual offsets, so the proxy applies an offset reset for it.
  FilterStatus on_broker_request(remoting::Request& request, std::string_view broker) override {
    if (request.command.code == code::kGetConsumerRunningInfo) return on_running_info(request, broker);
    if (request.command.code != code::kResetConsumerClientOffset) return FilterStatus::next;
    const Member* member = find_member(request.command.fields.get("group"));
    if (member == nullptr || !member->driver) return FilterStatus::next;
    const auto offsets = reset_offsets_of(request.command);
    if (offsets.empty())
      spdlog::warn("proxy: group {}: an offset reset names no queue, and has no effect", member->group);
    for (const auto& [queue, offset] : offsets) member->driver->on_reset(queue, offset);
    request.reply.send(rc::kSuccess);
    return FilterStatus::stop;
  }

  HandOver hand_over() override {
    const bool was_stopping = std::exchange(is_stopping_, true);
    HandOver state = HandOver::not_needed;
    for (const auto& [group, member] : members_) {
      if (!member.driver) continue;
      if (!was_stopping) member.driver->stop_delivering();
      state = std::max(state, member.driver->can_move() ? HandOver::ready : HandOver::waiting);
    }
    return state;
  }

  void on_close() override {
    for (auto& [group, member] : members_) {
      leave(member);
      if (member.mode) member.mode->close();
    }
  }

 private:
  struct Member {
    std::string group;
    std::optional<wire::ConsumerData> heartbeat;
    std::shared_ptr<ConsumerDriver> driver;
    std::shared_ptr<MemberSwitch> mode;  // Only in a switchable group.
    std::shared_ptr<pull_via_pop::QueueStarts> starts = std::make_shared<pull_via_pop::QueueStarts>();
    std::vector<ActiveRequest> unidentified;  // They wait for identify_client().
    bool was_identified = false;
    bool has_reconnected = false;  // It was converted on an earlier connection.
    bool can_adopt = false;        // As its report says, before a heartbeat does.
    bool locks_queues = false;
    bool has_left = false;
    bool was_refused = false;  // Before it had a driver.

    bool is_converted() const { return heartbeat || driver || has_reconnected; }
  };

  // Null unless the group is converted or switchable.
  Member* find_listed(std::string_view group) {
    const bool is_switchable = config_.switchable_groups.contains(group);
    if (!is_switchable && !config_.groups.contains(group)) return nullptr;
    auto entry = members_.find(group);
    if (entry == members_.end()) {
      entry = members_.try_emplace(std::string(group)).first;
      entry->second.group = group;
      if (is_switchable && !context_.is_gateway()) entry->second.mode = new_switch(entry->second);
    }
    Member& member = entry->second;
    return member.heartbeat && member.heartbeat->message_model == wire::kBroadcasting ? nullptr : &member;
  }

  // Null unless the group is converted at present.
  Member* find_member(std::string_view group) {
    Member* member = find_listed(group);
    return member != nullptr && (member->mode ? member->mode->is_pop() : config_.groups.contains(group)) ? member
                                                                                                         : nullptr;
  }

  std::shared_ptr<MemberSwitch> new_switch(Member& member) {
    MemberSwitch::Conversion conversion{
        .is_default = config_.groups.contains(member.group),
        .on_change = [this, &member] { follow_switch(member); },
        .holds_messages = [&member] { return member.driver && member.driver->holds_messages(); },
        .replay = [this](ActiveRequest& request) { replay(request); }};
    return std::make_shared<MemberSwitch>(environment_, context_, member.group, std::move(conversion));
  }

  void replay(ActiveRequest& request) {
    if (on_request(request) == FilterStatus::next) context_.resume(std::move(request));
  }

  bool is_taken_by_switch(ActiveRequest& request) {
    const std::string group = MemberSwitch::group_of(request.command);
    const Member* member = find_listed(group);
    if (member == nullptr || !member->mode) return false;
    if (member->mode->on_request(request) == FilterStatus::stop) return true;
    // The next POP must wait for the long polls of this consumer too.
    if (!member->mode->is_pop())
      shared(*member)->admit_plain_pull(request.topic(), request.broker_name(), alarm_clock_ms());
    return false;
  }

  void follow_switch(Member& member) const {
    if (!member.mode->is_pop() || member.mode->phase() == queueing::SwitchPhase::releasing) {
      member.starts->clear();
      if (const auto driver = std::exchange(member.driver, nullptr)) driver->close();
    } else if (member.driver && member.mode->phase() == queueing::SwitchPhase::draining) {
      member.driver->stop_delivering();
    } else if (member.driver && !is_stopping_) {
      member.driver->resume_delivering();
    }
  }

  // The member whose request needs what only a heartbeat would tell. Without that, a Go consumer would get no messages
  // and drop its queues, an orderly consumer would lose its locks, and one that was moved before its first pull would
  // pull beside the converted ones.
  Member* member_to_identify(const wire::Command& request) {
    if (request.code == code::kLockBatchMq) {
      const auto lock = wire::decode_body<wire::LockBatchRequestBody>(request.body);
      return lock ? find_member(lock->consumer_group) : nullptr;
    }
    const bool is_pull = request.code == code::kPullMessage || request.code == code::kLitePullMessage;
    const bool needs_identity = request.code == code::kGetConsumerListByGroup || is_pull;
    return needs_identity ? find_member(request.fields.get("consumerGroup")) : nullptr;
  }

  bool waits_for_identity(ActiveRequest& request) {
    Member* member = context_.is_gateway() ? nullptr : member_to_identify(request.command);
    if (member == nullptr || member->was_identified) return false;
    if (!member->starts->empty() && is_java_lite_pull(request.command)) return false;  // A report could block it.
    auto signer = config_.users.authenticate(request.command);
    if (!signer || member->unidentified.size() >= pull_via_pop::Consumer::kQueuesMax) return false;
    const auto busy = request.session->keep_busy();
    member->unidentified.push_back(context_.take(request));
    if (member->unidentified.size() > 1) return true;
    identify_client(context_, {client_group_of(*member), member->group}, std::move(*signer),
                    [self = shared_from_this(), member, busy](ReconnectedClient client) {
                      self->on_identified(*member, std::move(client));
                    });
    return true;
  }

  void on_identified(Member& member, ReconnectedClient client) {
    member.was_identified = true;
    member.can_adopt = client.can_adopt;
    member.has_reconnected = (client.is_converted || client.can_adopt) && !member.has_left;
    if (client_id_.empty()) client_id_ = std::move(client.client_id);
    if (member.driver) member.driver->use_client_id(client_id_);
    for (ActiveRequest& request : std::exchange(member.unidentified, {})) replay(request);
  }

  // The lag reader asks for the messages that a consumer holds, which the brokers count as consumed.
  FilterStatus on_running_info(remoting::Request& request, std::string_view broker) {
    const wire::Fields& fields = request.command.fields;
    wire::ConsumerRunningInfo info;
    if (fields.find(queueing::kSwitchField)) {
      if (!port_broker_.empty() && broker != port_broker_) {  // The switch must wait for that broker's connection.
        request.reply.send(rc::kSystemError, fmt::format("this connection serves only broker {}", port_broker_));
        return FilterStatus::stop;
      }
      const Member* listed = find_listed(fields.get("consumerGroup"));
      if (listed != nullptr && listed->mode) info.properties[queueing::kSwitchField] = listed->mode->status();
      respond_with_body(request.reply, wire::encode_body(info));
      return FilterStatus::stop;
    }
    const Member* member = fields.find(queueing::kHeldField) ? find_member(fields.get("consumerGroup")) : nullptr;
    if (member == nullptr) return FilterStatus::next;
    info.properties[queueing::kHeldField] = member->driver ? queueing::encode_held(member->driver->held()) : "";
    if (!port_broker_.empty()) info.properties[queueing::kHeldBrokerField] = port_broker_;
    const bool is_orderly = member->locks_queues || config_.orderly_groups.contains(member->group) ||
                            (member->driver && member->driver->profile().is_orderly);
    if (is_orderly) info.properties["PROP_CONSUMEORDERLY"] = "true";
    respond_with_body(request.reply, wire::encode_body(info));
    return FilterStatus::stop;
  }

  void on_heartbeat(const ActiveRequest& request) {
    auto heartbeat = read_heartbeat(request.command.body);
    if (!heartbeat) return;
    if (request.is_on_broker_port) port_broker_ = request.broker_name();
    has_heartbeat_ = true;
    client_id_ = std::move(heartbeat->client_id);
    for (wire::ConsumerData& data : heartbeat->consumer_data_set) {
      Member* member = find_listed(data.group_name);
      if (member == nullptr) continue;
      if (member->driver) member->driver->on_heartbeat(client_id_, data);
      if (!member->heartbeat || !heartbeat->without_sub) member->heartbeat = std::move(data);
      member->has_left = false;
    }
  }

  void on_unregister(const wire::Command& request) {
    const auto found = members_.find(request.fields.get("consumerGroup"));
    if (found != members_.end()) leave(found->second);
  }

  static void leave(Member& member) {
    member.heartbeat.reset();
    member.locks_queues = member.has_reconnected = false;
    member.has_left = true;
    if (const auto driver = std::exchange(member.driver, nullptr)) driver->close();
  }

  FilterStatus on_member_list(ActiveRequest& request) {
    const Member* member = find_member(request.command.fields.get("consumerGroup"));
    if (member == nullptr) return FilterStatus::next;
    remoting::Reply reply = context_.take(request).reply;
    if (member->heartbeat || (member->is_converted() && !client_id_.empty())) {
      respond_with_body(reply, wire::encode_body(wire::GetConsumerListByGroupResponseBody{{client_id_}}));
    } else {
      reply.send(rc::kSystemError, fmt::format("group {} is served by POP; send a heartbeat first", member->group));
    }
    return FilterStatus::stop;
  }

  // Orderly POP does the locking, so every lock is granted. The request still goes to the broker, which dead-letters
  // an orderly consumer's failed messages only while the group holds a lock.
  void on_lock(ActiveRequest& request) {
    auto lock = wire::decode_body<wire::LockBatchRequestBody>(request.command.body);
    Member* member = lock ? find_member(lock->consumer_group) : nullptr;
    if (member == nullptr || !member->is_converted()) return;
    member->locks_queues = true;
    on_response(request, [granted = wire::LockBatchResponseBody{std::move(lock->mq_set)}](wire::Command& response) {
      if (response.code == rc::kSuccess) response.body = wire::encode_body(granted);
    });
  }

  // A lite pull consumer's seek() asks for the queue's minimum and then its maximum offset, and throws unless the target
  // lies between them. These requests name no group. A maximum that is asked for alone stays the real one.
  FilterStatus on_max_offset(ActiveRequest& request) {
    if (min_offset_query_ != queue_key(request)) return FilterStatus::next;
    min_offset_query_.clear();
    const auto broker = request.broker ? request.broker : only_cached_broker(environment_.clusters, request.topic());
    const auto queue_id = parse_number<std::int32_t>(request.command.fields.get("queueId"));
    if (!broker || !queue_id) return FilterStatus::next;
    for (const auto& [group, member] : members_) {
      if (!member.driver) continue;
      const auto limit = member.driver->seek_limit({*broker, *queue_id, std::string(request.topic())});
      if (!limit) continue;
      remoting::Reply reply = context_.take(request).reply;
      wire::Command response = reply.response(rc::kSuccess);
      wire::encode_header(wire::GetMaxOffsetResponseHeader{*limit}, response.fields);
      reply.send(std::move(response));
      return FilterStatus::stop;
    }
    return FilterStatus::next;
  }

  // The offset that a pull or a commit states.
  static std::int64_t offset_of(const wire::Command& request) {
    const char* field = request.code == code::kUpdateConsumerOffset ? "commitOffset" : "queueOffset";
    return parse_number<std::int64_t>(request.fields.get(field)).value_or(-1);
  }

  static std::string queue_key(const ActiveRequest& request) {
    const wire::Fields& fields = request.command.fields;
    return fmt::format("{:.10} {:.255} {:.255}", fields.get("queueId"), request.topic(), fields.get("bname"));
  }

  static void watch_offset_query(const Member& member, ActiveRequest& request) {
    const std::string key = queue_key(request);
    member.starts->on_query(key, alarm_clock_ms());
    if (!member.is_converted()) member.starts->expect_real_offset(key);
    on_response(request, [starts = member.starts, key](wire::Command& response) {
      if (response.code == rc::kSuccess) starts->on_offset_found(key, alarm_clock_ms());
      if (response.code == rc::kQueryNotFound) starts->expect_real_offset(key);
    });
  }

  FilterStatus on_queue_request(ActiveRequest& request) {
    Member* member = find_member(request.command.fields.get("consumerGroup"));
    if (member == nullptr) return FilterStatus::next;
    if (request.command.code == code::kQueryConsumerOffset) watch_offset_query(*member, request);
    // After a reconnect, a consumer is recognised by its virtual offsets until it sends a heartbeat.
    if (!member->is_converted() && !pull_via_pop::is_virtual(offset_of(request.command)))
      return on_plain_request(*member, request);
    if (!request.broker) request.broker = only_cached_broker(environment_.clusters, request.topic());
    ActiveRequest taken = context_.take(request);
    if (taken.broker) {
      serve(*member, taken);
    } else {
      environment_.scope.spawn("a broker lookup", look_up_and_serve(shared_from_this(), member, std::move(taken)));
    }
    return FilterStatus::stop;
  }

  FilterStatus on_plain_request(Member& member, ActiveRequest& request) {
    if (request.command.code != code::kPullMessage && request.command.code != code::kLitePullMessage)
      return FilterStatus::next;
    member.starts->on_real_pull(queue_key(request), offset_of(request.command), alarm_clock_ms());
    if (shared(member)->admit_plain_pull(request.topic(), request.broker_name(), alarm_clock_ms()))
      return FilterStatus::next;
    ActiveRequest taken = context_.take(request);
    refuse(member, taken, rc::kIllegalOperation,
           fmt::format("group {} is served by POP, and in the broker's RocksDB POP mode a plain pull would move its "
                       "position; send a heartbeat first, or use another group",
                       member.group));
    return FilterStatus::stop;
  }

  static boost::asio::awaitable<void> look_up_and_serve(std::shared_ptr<PullViaPopFilter> self, Member* member,
                                                        ActiveRequest request) {
    const std::string topic(request.topic());
    const auto deadline = std::chrono::steady_clock::now() + kDiscoveryTimeout;
    const TopicBrokers brokers = co_await brokers_of(topic, self->environment_.clusters.all(), true, deadline);
    if (brokers.all.size() == 1) {
      request.broker = brokers.all.front().name;
      self->serve(*member, request);
    } else if (brokers.all.empty()) {
      self->reject(request, rc::kServiceNotAvailable, fmt::format("no known broker has topic {}", topic));
    } else {
      self->refuse(*member, request, rc::kVersionNotSupported,
                   fmt::format("the request does not say which broker of topic {} it is for; give each broker its own "
                               "port with --broker-port",
                               topic));
    }
  }

  void serve(Member& member, ActiveRequest& request) {
    if (member.has_left) return request.reply.send(rc::kConsumerNotOnline, "the consumer has left its group");
    auto signer = config_.users.authenticate(request.command);
    if (!signer)
      return refuse(member, request, rc::kNoPermission,
                    fmt::format("group {}: {}", member.group, signer.error().message));
    const auto queue_id = parse_number<std::int32_t>(request.command.fields.get("queueId"));
    if (!queue_id || *queue_id < 0 || request.topic().size() > kNameBytesMax || request.broker->size() > kNameBytesMax)
      return reject(request, rc::kInvalidParameter, "the request's topic, broker name or queueId is invalid");

    const wire::MessageQueue queue{*request.broker, *queue_id, std::string(request.topic())};
    ConsumerDriver& driver = driver_of(member, std::move(*signer));
    const std::int64_t offset = offset_of(request.command);
    if (request.command.code == code::kQueryConsumerOffset) {
      driver.on_offset_query(queue, std::move(request.reply));
    } else if (!pull_via_pop::is_virtual(offset)) {
      serve_real_offset(member, queue, request);
    } else if (request.command.code == code::kUpdateConsumerOffset) {
      driver.on_commit(queue, offset);
      request.reply.send(rc::kSuccess);
    } else if (auto header = wire::decode_header<wire::PullMessageRequestHeader>(request.command.fields)) {
      if (!member.starts->empty()) member.starts->on_virtual_pull(queue_key(request));
      driver.on_pull(queue, std::move(*header), std::move(request.reply));
    } else {
      request.reply.fail(header.error());
    }
  }

  // A consumer that has chosen its start, or that started before its conversion, adopts a virtual offset. Any other real
  // offset is a seek, which push consumers cannot do.
  void serve_real_offset(Member& member, const wire::MessageQueue& queue, ActiveRequest& request) {
    const std::int64_t offset = offset_of(request.command);
    const bool is_pull = request.command.code != code::kUpdateConsumerOffset;
    // The Go client commits the -1 that stands for QUERY_NOT_FOUND.
    if (!is_pull && offset < 0) return request.reply.send(rc::kSuccess);
    const std::string key = queue_key(request);
    const auto start = is_pull ? member.starts->on_real_pull(key, offset, alarm_clock_ms()) : std::nullopt;
    if (start || (is_pull && (member.can_adopt || member.driver->profile().is_push))) {
      const bool is_lite = is_java_lite_pull(request.command);
      on_response(request, [starts = member.starts, key, is_lite](wire::Command& response) {
        if (response.code != rc::kPullNotFound) return;
        // A lite pull consumer stores the offset of a query, but not that of an empty pull. -1 makes it query again.
        if (is_lite && starts->take_second_query(key)) return response.fields.set("nextBeginOffset", "-1");
        starts->on_adopted(key);
      });
      return member.driver->adopt(queue, start.value_or(offset), std::move(request.reply));
    }
    const std::string reason = pull_via_pop::seek_error(member.group, offset);
    if (is_pull) member.driver->on_refusal(reason);
    reject(request, rc::kIllegalOperation, reason);
  }

  // A driver serves one user, so nobody receives or acknowledges messages with another user's permissions.
  ConsumerDriver& driver_of(Member& member, pull_via_pop::Signer signer) {
    const auto user = [](const pull_via_pop::Signer& keys) {
      return keys ? std::pair(keys->access_key, keys->security_token) : std::pair<std::string, std::string>();
    };
    if (member.driver && user(member.driver->signer()) != user(signer)) std::exchange(member.driver, nullptr)->close();
    if (!member.driver) {
      ConsumerDriver::Identity identity{shared(member), client_group_of(member), std::move(signer)};
      pull_via_pop::Settings settings = config_.settings;
      settings.is_orderly = config_.orderly_groups.contains(member.group);
      member.driver = std::make_shared<ConsumerDriver>(environment_.io, environment_.clusters, context_,
                                                       std::move(identity), settings, member.starts);
      member.driver->use_client_id(client_id_);
      if (member.heartbeat) member.driver->on_heartbeat(client_id_, *member.heartbeat);
      if (is_stopping_ || (member.mode && member.mode->phase() != queueing::SwitchPhase::serving))
        member.driver->stop_delivering();
    }
    if (member.locks_queues) member.driver->profile().is_orderly = true;
    return *member.driver;
  }

  std::string client_group_of(const Member& member) const {
    std::string name = member.group;
    for (const auto& [client_group, broker_group] : environment_.config.consumer_groups) {
      if (broker_group == member.group) name = client_group;
    }
    return name;
  }

  const std::shared_ptr<pull_via_pop::Group>& shared(const Member& member) const {
    return environment_.converted_groups->at(member.group);
  }

  // Rejects a request that will fail again until the consumer or the configuration changes.
  void refuse(Member& member, ActiveRequest& request, std::int32_t response_code, const std::string& reason) {
    shared(member)->on_refusal(reason, !std::exchange(member.was_refused, true));
    reject(request, response_code, reason);
  }

  // Also logs, because clients retry these errors without telling the application.
  void reject(ActiveRequest& request, std::int32_t response_code, const std::string& reason) {
    if (log_limit_.admit()) spdlog::warn("proxy: {}: {:?}", request.from->address(), reason);
    request.reply.send(response_code, reason);
  }

  static constexpr std::size_t kNameBytesMax = 512;

  const FilterContext context_;
  const FilterEnvironment environment_;
  const pull_via_pop::Config& config_;
  std::string client_id_;
  std::string port_broker_;  // Empty unless the connection is on a port of one broker.
  bool has_heartbeat_ = false;
  bool is_stopping_ = false;
  std::string min_offset_query_;                        // The queue of the last GET_MIN_OFFSET.
  std::map<std::string, Member, std::less<>> members_;  // By group. Entries are never removed.
  net::LogLimit log_limit_{std::chrono::seconds(10)};
};

}  // namespace

FilterFactory pull_via_pop_filter(const FilterEnvironment& environment) {
  // A group without consumers has metrics too.
  const pull_via_pop::Config& config = environment.config.pull_via_pop;
  for (const auto* groups : {&config.groups, &config.switchable_groups}) {
    for (const std::string& group : *groups) environment.converted_groups->at(group);
  }
  return [environment](FilterContext context) {
    return std::make_shared<PullViaPopFilter>(std::move(context), environment);
  };
}

}  // namespace gantry::proxy
