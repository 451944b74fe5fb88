#include "proxy/router/message_lookup.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <tuple>

#include "base/parse_number.h"
#include "proxy/discovery/topic_brokers.h"
#include "proxy/router/fan_out.h"
#include "proxy/upstream/upstream_session.h"
#include "wire/bodies/kv_table.h"
#include "wire/codes.h"
#include "wire/frame_errors.h"
#include "wire/message.h"

namespace gantry::proxy {
namespace {

// With kDiscoveryTimeout, this stays within the 3 s after which clients give up.
constexpr std::chrono::milliseconds kLookupTimeout{1'400};

// Apache's broker does not check that a record starts at the offset. It reads four bytes as a size, and returns as many.
bool is_wanted_record(std::string_view body, std::int64_t offset, std::string_view topic) {
  const auto message = wire::decode_record(body);
  if (!message || message->physical_offset != offset) return false;
  return topic.empty() || message->topic == topic || message->property(wire::property::kRealTopic) == topic ||
         message->property(wire::property::kRetryTopic) == topic;
}

constexpr std::string_view kLookupAdvice =
    "look it up by its unique ID, or give each broker a port (gantry proxy --broker-ports FROM-TO)";

// The first offset that a broker still stores, from its response to GET_BROKER_RUNTIME_INFO.
Result<std::int64_t> log_start_of(const Result<wire::Command>& response) {
  if (!response) return std::unexpected(response.error());
  if (response->code != wire::response_code::kSuccess)
    return fail(Errc::unavailable, "code {}: {}", response->code, response->remark);
  auto info = wire::decode_body<wire::KVTable>(response->body);
  if (!info) return std::unexpected(info.error());
  const auto start = parse_number<std::int64_t>(info->entries["commitLogMinOffset"]);
  if (!start) return fail(Errc::unavailable, "the response has no commitLogMinOffset");
  return *start;
}

// Collects the brokers' responses, and responds to the client after the last one.
class MessageLookup {
 public:
  MessageLookup(ActiveRequest request, std::int64_t offset, std::size_t brokers)
      : request_(std::move(request)), busy_(request_.session->keep_busy()), offset_(offset), remaining_(brokers) {}

  const wire::Command& command() const { return request_.command; }

  // Returns false if the broker has no such message. The caller must then report its log start.
  [[nodiscard]] bool add(const std::string& broker, Result<wire::Command> response) {
    namespace codes = wire::response_code;
    if (!response) {
      // The size that a broker reads at another broker's offset can exceed the frame limit.
      if (!wire::is_oversized_frame(response.error())) error_ = in_context("broker " + broker, response.error());
    } else if (response->code == codes::kSuccess && is_wanted_record(response->body, offset_, request_.topic())) {
      holders_.push_back(broker);
      found_ = std::move(*response);
    } else if (response->code != codes::kSuccess && response->code != codes::kSystemError) {
      refusal_ = std::move(*response);  // SYSTEM_ERROR is how brokers say "no message at this offset".
    } else {
      return false;
    }
    if (--remaining_ == 0) respond();
    return true;
  }

  // The ID may be of an expired message of this broker, whose offset another broker uses for a different one.
  void add_log_start(const std::string& broker, const Result<std::int64_t>& start) {
    if (!start) {
      doubt_ = fmt::format("broker {} did not report its log start ({})", broker, start.error().message);
    } else if (*start > offset_) {
      doubt_ = fmt::format("broker {} has deleted offset {}", broker, offset_);
    }
    if (--remaining_ == 0) respond();
  }

 private:
  void respond() {
    remoting::Reply& reply = request_.reply;
    if (holders_.size() > 1) {
      std::ranges::sort(holders_);
      reply.send(wire::response_code::kVersionNotSupported,
                 fmt::format("brokers {} each have a message at offset {}, and the ID does not say which is meant: {}",
                             fmt::join(holders_, ", "), offset_, kLookupAdvice));
    } else if (error_) {
      reply.fail(in_context("the message may be on an unavailable broker", *error_));
    } else if (refusal_) {
      reply.send(std::move(*refusal_));
    } else if (found_ && doubt_) {
      reply.send(wire::response_code::kVersionNotSupported,
                 fmt::format("{}, so the ID may be of an expired message there: {}", *doubt_, kLookupAdvice));
    } else if (found_) {
      reply.send(std::move(*found_));
    } else {
      reply.send(wire::response_code::kSystemError, fmt::format("no broker has such a message at offset {}", offset_));
    }
  }

  ActiveRequest request_;
  const UpstreamSession::BusyGuard busy_;
  const std::int64_t offset_;
  std::size_t remaining_;
  std::vector<std::string> holders_;
  std::optional<wire::Command> found_, refusal_;
  std::optional<Error> error_;
  std::optional<std::string> doubt_;  // Why a message that was found may be the wrong one.
};

using LookupPtr = std::shared_ptr<MessageLookup>;

// The request keeps the client's fields and so its signature: the broker applies that user's permissions.
void query_log_start(const std::shared_ptr<remoting::Peer>& connection, const std::string& broker,
                     std::chrono::steady_clock::time_point deadline, const LookupPtr& lookup) {
  wire::Command request = lookup->command();
  request.code = wire::request_code::kGetBrokerRuntimeInfo;
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
  connection->send_request(std::move(request), std::max(left, std::chrono::milliseconds(1)),
                           [lookup, broker, connection](Result<wire::Command>&& response) {
                             connection->close();
                             lookup->add_log_start(broker, log_start_of(response));
                           });
}

// Each query has its own connection, because an oversized response closes it.
void query_for_message(BrokerPool& pool, const BrokerAt& broker, const LookupPtr& lookup) {
  const auto peer =
      broker.address.empty() ? fail(Errc::unavailable, "it has no address") : pool.shared.open(broker.address);
  if (!peer) {
    std::ignore = lookup->add(broker.name, std::unexpected(peer.error()));
    return;
  }
  const auto deadline = std::chrono::steady_clock::now() + kLookupTimeout;
  (*peer)->send_request(wire::Command(lookup->command()), kLookupTimeout,
                        [lookup, deadline, name = broker.name, connection = *peer](Result<wire::Command>&& response) {
                          if (lookup->add(name, std::move(response))) {
                            connection->close();
                          } else {
                            query_log_start(connection, name, deadline, lookup);
                          }
                        });
}

std::vector<BrokerAt> every_broker_in(const std::vector<ClusterPtr>& clusters) {
  std::vector<BrokerAt> brokers;
  for (const ClusterPtr& cluster : clusters) {
    for (const auto& [name, broker] : cluster->discovery->brokers()) {
      const std::string* address = broker_address(broker, true);
      brokers.push_back({cluster, name, address == nullptr ? std::string() : *address});
    }
  }
  return brokers;
}

// The brokers of the topic, or all of them if the request names no known topic.
boost::asio::awaitable<Result<std::vector<BrokerAt>>> lookup_candidates(const Clusters& known, std::string topic) {
  std::vector<BrokerAt> brokers;
  // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): a reload can replace the list during a co_await.
  const std::vector<ClusterPtr> clusters = known.all();
  const auto deadline = std::chrono::steady_clock::now() + kDiscoveryTimeout;
  // One cluster at a time, because brokers_of() keeps only the last error.
  for (std::size_t i = 0; !topic.empty() && i < clusters.size(); ++i) {
    std::vector<ClusterPtr> only{clusters[i]};
    const TopicBrokers found = co_await brokers_of(topic, std::move(only), true, deadline);
    if (found.error && found.error->code != Errc::not_found) co_return std::unexpected(*found.error);
    brokers.insert(brokers.end(), found.all.begin(), found.all.end());
  }
  if (known.any_pending()) co_return fail(Errc::unavailable, "the brokers of a cluster are not known yet");
  if (known.has_missing_brokers())
    co_return fail(Errc::unavailable, "a broker has left its cluster, and the message may be on it");
  // A control plane names only the brokers of the topics in use.
  if (brokers.empty() && known.on_demand() == nullptr) brokers = every_broker_in(clusters);
  co_return brokers;
}

}  // namespace

boost::asio::awaitable<bool> look_up_message(RouterContext context, ActiveRequest& request) {
  const auto offset = parse_number<std::int64_t>(request.command.fields.get("offset"));
  if (!offset || request.command.is_oneway()) co_return false;
  std::string topic(request.topic());
  auto brokers = co_await lookup_candidates(context.clusters, std::move(topic));
  if (!brokers) {
    request.reply.fail(brokers.error());
    co_return true;
  }
  if (brokers->size() < 2) co_return false;
  if (const auto barred = drop_barred(*brokers, request)) {
    request.reply.fail(*barred);
    co_return true;
  }
  const auto admitted = co_await wait_for_admission(context.pool, *brokers);
  if (!admitted) {
    request.reply.fail(admitted.error());
    co_return true;
  }
  const auto lookup = std::make_shared<MessageLookup>(std::move(request), *offset, brokers->size());
  for (const BrokerAt& broker : *brokers) query_for_message(context.pool, broker, lookup);
  co_return true;
}

}  // namespace gantry::proxy
