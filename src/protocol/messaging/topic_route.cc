#include "messaging/topic_route.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "base/parse_number.h"
#include "queueing/lite_topics.h"
#include "wire/properties.h"

namespace gantry::messaging {
namespace {

constexpr std::int32_t kQueuesPerBrokerMax = 65'536;

// Reads "broker-a:8;broker-b:8".
std::vector<BrokerQueues> parse_order_configuration(std::string_view text) {
  std::vector<BrokerQueues> brokers;
  for (const auto part : std::views::split(text, ';')) {
    const std::string_view entry(part.begin(), part.end());
    const std::size_t colon = entry.find(':');
    if (colon == std::string_view::npos) continue;
    const std::int32_t queues = parse_number<std::int32_t>(entry.substr(colon + 1)).value_or(0);
    brokers.push_back({std::string(entry.substr(0, colon)), 0, std::clamp(queues, 0, kQueuesPerBrokerMax)});
  }
  std::ranges::sort(brokers, {}, &BrokerQueues::name);
  return brokers;
}

// Jump consistent hashing, with the generator and the rounding of Guava's Hashing.consistentHash.
std::int64_t jump_hash(std::int64_t key, std::int64_t buckets) {
  constexpr std::uint64_t kMultiplier = 2862933555777941757;
  constexpr double kTwoToThe31 = 2147483648.0;
  auto state = static_cast<std::uint64_t>(key);
  std::int64_t bucket = 0;
  while (true) {
    state = (state * kMultiplier) + 1;
    const auto draw = static_cast<std::int32_t>((state >> 33) + 1);  // It can wrap, as Java's int does.
    const double next = static_cast<double>(bucket + 1) / (draw / kTwoToThe31);
    if (next < 0 || next >= static_cast<double>(buckets)) return bucket;
    bucket = static_cast<std::int64_t>(next);
  }
}

template <class Request>
void describe_queue(v2::MessageQueue& queue, const Request& request, const BrokerQueues& broker, std::int32_t id) {
  *queue.mutable_topic() = request.topic();
  queue.set_id(id);
  queue.mutable_broker()->set_name(broker.name);
  // The address by which the client reached us is the only one known to work from where it is.
  *queue.mutable_broker()->mutable_endpoints() = request.endpoints();
  const bool reads = id < broker.readable;
  const bool writes = id < broker.writable;
  if (reads) {
    queue.set_permission(writes ? v2::READ_WRITE : v2::READ);
  } else {
    queue.set_permission(writes ? v2::WRITE : v2::NONE);
  }
}

}  // namespace

TopicRoute route_of(const wire::TopicRouteData& data) {
  TopicRoute route;
  for (const wire::QueueData& queues : data.queue_datas) {
    const auto broker = std::ranges::find(data.broker_datas, queues.broker_name, &wire::BrokerData::broker_name);
    if (broker == data.broker_datas.end()) continue;
    const auto count = [&](std::int32_t permission, std::int32_t number) {
      return (queues.perm & permission) == 0 ? 0 : std::clamp(number, 0, kQueuesPerBrokerMax);
    };
    const BrokerQueues counted{queues.broker_name, count(wire::perm::kRead, queues.read_queue_nums),
                               count(wire::perm::kWrite, queues.write_queue_nums)};
    if (broker->broker_addrs.contains(0)) route.brokers.push_back(counted);
    route.fifo_brokers.push_back(counted);
  }
  std::ranges::sort(route.brokers, {}, &BrokerQueues::name);
  std::ranges::sort(route.fifo_brokers, {}, &BrokerQueues::name);
  if (auto fixed = parse_order_configuration(data.order_topic_conf.value_or("")); !fixed.empty())
    route.fifo_brokers = std::move(fixed);
  return route;
}

std::optional<TopicRoute> route_of_new_topic(std::string_view topic, const wire::TopicRouteData& model) {
  std::vector<BrokerQueues> brokers = route_of(model).brokers;
  std::erase_if(brokers, [](const BrokerQueues& broker) { return broker.writable == 0; });
  if (brokers.empty()) return std::nullopt;
  BrokerQueues chosen = brokers[static_cast<std::uint32_t>(wire::java_string_hash(topic)) % brokers.size()];
  chosen.readable = chosen.writable = std::min(chosen.writable, kNewTopicQueues);
  return TopicRoute{.brokers = {chosen}, .fifo_brokers = {chosen}, .exists = false};
}

bool may_be_deleted(const TopicRoute& former, const wire::TopicRouteData& model) {
  const std::vector<BrokerQueues> present = route_of(model).brokers;
  return std::ranges::includes(present, former.brokers, {}, &BrokerQueues::name, &BrokerQueues::name);
}

v2::MessageType declared_type_of(const wire::TopicConfig& config, bool is_strict) {
  const auto found = config.attributes.find(queueing::attribute::kMessageType);
  if (found == config.attributes.end()) return is_strict ? v2::NORMAL : v2::MESSAGE_TYPE_UNSPECIFIED;
  v2::MessageType type = v2::MESSAGE_TYPE_UNSPECIFIED;
  return v2::MessageType_Parse(found->second, &type) ? type : v2::MESSAGE_TYPE_UNSPECIFIED;
}

bool accepts(const TopicRoute& route, v2::MessageType type) {
  if (route.type != v2::MESSAGE_TYPE_UNSPECIFIED) return route.type == type;
  if (type == v2::PRIORITY) return route.is_embedded && !route.exists;
  return type != v2::LITE || route.is_embedded;
}

std::optional<QueueChoice> queue_by_turn(const TopicRoute& route, std::uint64_t turn, std::string_view avoided) {
  const auto is_eligible = [&](const BrokerQueues& broker) { return broker.writable > 0 && broker.name != avoided; };
  std::uint64_t total = 0;
  for (const BrokerQueues& broker : route.brokers | std::views::filter(is_eligible))
    total += static_cast<std::uint64_t>(broker.writable);
  if (total == 0) return avoided.empty() ? std::nullopt : queue_by_turn(route, turn, {});
  // Each pass takes one queue from every broker that has another, so weights expressed as queue counts hold.
  std::uint64_t index = turn % total;
  for (std::int32_t id = 0;; ++id) {
    for (const BrokerQueues& broker : route.brokers) {
      if (is_eligible(broker) && id < broker.writable && index-- == 0) return QueueChoice{broker.name, id};
    }
  }
}

std::optional<QueueChoice> queue_of_message_group(const TopicRoute& route, std::string_view message_group) {
  std::int64_t total = 0;
  for (const BrokerQueues& broker : route.fifo_brokers) total += broker.writable;
  std::int64_t index = jump_hash(wire::java_string_hash(message_group), total);
  for (const BrokerQueues& broker : route.fifo_brokers) {
    if (index < broker.writable) return QueueChoice{broker.name, static_cast<std::int32_t>(index)};
    index -= broker.writable;
  }
  return std::nullopt;
}

v2::MessageType newest_type_known_to(std::string_view language, std::string_view version) {
  for (const std::string_view keeps_numbers : {"PYTHON", "GOLANG", "HTTP", "NODE_JS", "RUST"}) {
    if (language == keeps_numbers) return v2::PRIORITY;
  }
  if (language != "JAVA") return v2::TRANSACTION;
  const auto take_number = [&version] {
    const std::string_view digits = version.substr(0, version.find('.'));
    version.remove_prefix(std::min(digits.size() + 1, version.size()));
    return parse_number<std::int32_t>(digits).value_or(0);
  };
  const std::int32_t first = take_number();
  const std::pair release(first, take_number());
  if (release >= std::pair(5, 2)) return v2::PRIORITY;
  return release == std::pair(5, 1) ? v2::LITE : v2::TRANSACTION;
}

v2::QueryRouteResponse route_response(const v2::QueryRouteRequest& request, const TopicRoute& route,
                                      v2::MessageType newest_known) {
  v2::QueryRouteResponse response;
  set_ok(*response.mutable_status());
  for (const BrokerQueues& broker : route.brokers) {
    // Clients throw on a route without queues.
    for (std::int32_t id = 0; id < std::max({broker.readable, broker.writable, 1}); ++id) {
      v2::MessageQueue& queue = *response.add_message_queues();
      describe_queue(queue, request, broker, id);
      for (const v2::MessageType type : {v2::NORMAL, v2::FIFO, v2::DELAY, v2::TRANSACTION, v2::LITE, v2::PRIORITY}) {
        if (accepts(route, type) && (type <= newest_known || type == route.type)) queue.add_accept_message_types(type);
      }
    }
  }
  return response;
}

v2::QueryAssignmentResponse assignment_response(const v2::QueryAssignmentRequest& request, const TopicRoute& route,
                                                bool fifo) {
  v2::QueryAssignmentResponse response;
  set_ok(*response.mutable_status());
  for (const BrokerQueues& broker : route.brokers) {
    if (broker.readable == 0) continue;
    for (std::int32_t id = fifo ? 0 : kAnyQueue; id < (fifo ? broker.readable : 0); ++id)
      describe_queue(*response.add_assignments()->mutable_message_queue(), request, broker, id);
  }
  return response;
}

}  // namespace gantry::messaging
