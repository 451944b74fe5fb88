// Passes a converted consumer's pulls, commits and offset queries to its driver.
#include <spdlog/spdlog.h>

#include "base/parse_number.h"
#include "net/clock.h"
#include "proxy/discovery/topic_brokers.h"
#include "proxy/filters/pull_via_pop/cached_brokers.h"
#include "proxy/filters/pull_via_pop/group_brokers.h"
#include "proxy/filters/pull_via_pop/pull_via_pop.h"
#include "proxy/protocol/client_version.h"
#include "proxy/protocol/responses.h"
#include "pull_via_pop/virtual_offset.h"
#include "queueing/topic_names.h"
#include "wire/codes.h"
#include "wire/headers/offset.h"

namespace gantry::proxy {

namespace code = wire::request_code;
namespace rc = wire::response_code;

bool PullViaPopFilter::is_pull(const wire::Command& request) {
  return request.code == code::kPullMessage || request.code == code::kLitePullMessage;
}

bool PullViaPopFilter::is_java_lite_pull(const wire::Command& request) {
  const std::int32_t flags = parse_number<std::int32_t>(request.fields.get("sysFlag")).value_or(0);
  return is_java(request) && (flags & wire::pull_flag::kLitePull) != 0;
}

// A lite pull consumer's seek() asks for the queue's minimum and then its maximum offset, and throws unless the target
// lies between them. These requests name no group. A maximum that is asked for alone stays the real one.
FilterStatus PullViaPopFilter::on_max_offset(ActiveRequest& request) {
  if (min_offset_query_ != queue_key(request)) return FilterStatus::next;
  min_offset_query_.clear();
  const auto broker = known_broker(environment_.clusters, request);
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
std::int64_t PullViaPopFilter::offset_of(const wire::Command& request) {
  const char* field = request.code == code::kUpdateConsumerOffset ? "commitOffset" : "queueOffset";
  return parse_number<std::int64_t>(request.fields.get(field)).value_or(-1);
}

std::string PullViaPopFilter::queue_key(const ActiveRequest& request) {
  const wire::Fields& fields = request.command.fields;
  return fmt::format("{:.10} {:.255} {:.255}", fields.get("queueId"), request.topic(), fields.get("bname"));
}

void PullViaPopFilter::watch_offset_query(const Member& member, ActiveRequest& request) {
  const std::string key = queue_key(request);
  member.starts->on_query(key, net::steady_now_ms());
  if (!member.is_converted()) member.starts->expect_real_offset(key);
  on_response(request, [starts = member.starts, key](wire::Command& response) {
    if (response.code == rc::kSuccess) starts->on_offset_found(key, net::steady_now_ms());
    if (response.code == rc::kQueryNotFound) starts->expect_real_offset(key);
  });
}

FilterStatus PullViaPopFilter::on_queue_request(ActiveRequest& request) {
  Member* member = find_member(request.command.fields.get("consumerGroup"));
  if (member == nullptr) return FilterStatus::next;
  if (request.command.code == code::kQueryConsumerOffset) watch_offset_query(*member, request);
  // After a reconnect, a consumer is recognised by its virtual offsets until it sends a heartbeat.
  if (!member->is_converted() && !pull_via_pop::is_virtual(offset_of(request.command)))
    return on_plain_request(*member, request);
  if (!request.broker) request.broker = known_broker(environment_.clusters, request);
  ActiveRequest taken = context_.take(request);
  if (taken.broker) {
    serve(*member, taken);
  } else {
    environment_.scope.spawn("a broker lookup", look_up_and_serve(shared_from_this(), member, std::move(taken)));
  }
  return FilterStatus::stop;
}

FilterStatus PullViaPopFilter::on_plain_request(Member& member, ActiveRequest& request) {
  if (!is_pull(request.command)) return FilterStatus::next;
  member.starts->on_real_pull(queue_key(request), offset_of(request.command), net::steady_now_ms());
  if (shared(member)->admit_plain_pull(request.topic(), request.broker_name(), net::steady_now_ms()))
    return FilterStatus::next;
  ActiveRequest taken = context_.take(request);
  refuse(member, taken, rc::kIllegalOperation,
         fmt::format("group {} is served by POP, and in the broker's RocksDB POP mode a plain pull would move its "
                     "position; send a heartbeat first, or use another group",
                     member.group));
  return FilterStatus::stop;
}

boost::asio::awaitable<void> PullViaPopFilter::look_up_and_serve(std::shared_ptr<PullViaPopFilter> self, Member* member,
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

void PullViaPopFilter::serve(Member& member, ActiveRequest& request) {
  const bool is_last_commit = member.driver && request.command.code == code::kUpdateConsumerOffset;
  if (member.has_left && !is_last_commit)
    return request.reply.send(rc::kConsumerNotOnline, "the consumer has left its group");
  auto signer = signer_for(environment_.config, request.command);
  if (!signer)
    return refuse(member, request, rc::kNoPermission,
                  fmt::format("group {}: {}", member.group, signer.error().message));
  const auto queue_id = parse_number<std::int32_t>(request.command.fields.get("queueId"));
  if (!queue_id || *queue_id < 0 || request.topic().size() > kNameBytesMax || request.broker->size() > kNameBytesMax)
    return reject(request, rc::kInvalidParameter, "the request's topic, broker name or queueId is invalid");

  const wire::MessageQueue queue{*request.broker, *queue_id, std::string(request.topic())};
  ConsumerDriver& driver = driver_of(member, std::move(*signer));
  const std::int64_t offset = offset_of(request.command);
  if (pull_via_pop::is_virtual(offset) && !queueing::is_retry_topic(queue.topic))
    member.may_be_orderly = pull_via_pop::is_orderly(offset) || driver.profile().is_orderly;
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
void PullViaPopFilter::serve_real_offset(Member& member, const wire::MessageQueue& queue, ActiveRequest& request) {
  const std::int64_t offset = offset_of(request.command);
  const bool is_pull = request.command.code != code::kUpdateConsumerOffset;
  // The Go client commits the -1 that stands for QUERY_NOT_FOUND.
  if (!is_pull && offset < 0) return request.reply.send(rc::kSuccess);
  const std::string key = queue_key(request);
  const auto start = is_pull ? member.starts->on_real_pull(key, offset, net::steady_now_ms()) : std::nullopt;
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
ConsumerDriver& PullViaPopFilter::driver_of(Member& member, pull_via_pop::Signer signer) {
  const auto user = [](const pull_via_pop::Signer& keys) {
    return keys ? std::pair(keys->access_key, keys->security_token) : std::pair<std::string, std::string>();
  };
  if (member.driver && user(member.driver->signer()) != user(signer))
    std::exchange(member.driver, nullptr)->on_disconnect();
  if (member.driver) {
    member.driver->rotate_key(std::move(signer));
  } else {
    ConsumerDriver::Identity identity{shared(member), client_group_of(member), std::move(signer)};
    pull_via_pop::Settings settings = config_.settings;
    settings.response_bytes_max = environment_.config.buffer_bytes_max() / 4;  // Conversion copies a response.
    settings.is_orderly = member.mode->terms().order == queueing::DeclaredOrder::ordered;
    member.driver = std::make_shared<ConsumerDriver>(environment_.io, environment_.clusters, context_,
                                                     std::move(identity), settings, member.starts);
    member.driver->use_client_id(client_id_);
    if (member.heartbeat) member.driver->on_heartbeat(client_id_, *member.heartbeat);
    if (is_stopping_ || member.mode->phase() != queueing::SwitchPhase::serving) member.driver->stop_delivering();
  }
  if (member.locks_queues) member.driver->profile().is_orderly = true;
  return *member.driver;
}

// Rejects a request that will fail again until the consumer or the configuration changes.
void PullViaPopFilter::refuse(Member& member, ActiveRequest& request, std::int32_t response_code,
                              const std::string& reason) {
  shared(member)->on_refusal(reason, !std::exchange(member.was_refused, true));
  reject(request, response_code, reason);
}

// Also logs, because clients retry these errors without telling the application.
void PullViaPopFilter::reject(ActiveRequest& request, std::int32_t response_code, const std::string& reason) {
  if (log_limit_.admit()) spdlog::warn("proxy: {}: {:?}", request.from->address(), reason);
  request.reply.send(response_code, reason);
}

}  // namespace gantry::proxy
