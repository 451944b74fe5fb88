#include "proxy/router/cluster_answers.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "base/json_members.h"
#include "base/parse_number.h"
#include "proxy/router/strict_order.h"
#include "wire/bodies/topic.h"
#include "wire/fastjson.h"

namespace gantry::proxy {

namespace json = boost::json;

namespace {

constexpr std::int64_t kMasterId = 0;

std::int32_t number_of(const json::object& object, std::string_view name) {
  return static_cast<std::int32_t>(std::clamp<std::int64_t>(integer_in(object, name).value_or(0), 0, 1 << 20));
}

// Null: there is no such list.
json::array* list_of(json::value& body, std::string_view name) {
  auto* object = body.if_object();
  auto* value = object == nullptr ? nullptr : object->if_contains(name);
  return value == nullptr ? nullptr : value->if_array();
}

// broker: what fastjson makes of BrokerData, brokerAddrs by id. nullopt: it has no address.
std::optional<std::int64_t> lowest_id(const json::object& broker) {
  const auto* found = broker.if_contains("brokerAddrs");
  const auto* addresses = found == nullptr ? nullptr : found->if_object();
  std::optional<std::int64_t> lowest;
  if (addresses == nullptr) return lowest;
  for (const auto& [key, value] : *addresses) {
    std::int64_t id = 0;
    if (parse_number(std::string_view(key.data(), key.size()), id) && (!lowest || id < *lowest)) lowest = id;
  }
  return lowest;
}

void replace_addresses(json::value& broker, const View& view) {
  auto* data = broker.if_object();
  const auto lowest = data == nullptr ? std::nullopt : lowest_id(*data);
  if (lowest)
    (*data)["brokerAddrs"] =
        json::object{{std::to_string(*lowest), json::string(view.address(std::string(text_in(*data, "brokerName"))))}};
}

// Adds what `more` has beside `all`: members of objects, elements of lists.
void merge(json::value& all, json::value&& more) {
  if (all.is_object() && more.is_object()) {
    for (auto& [key, value] : more.get_object()) {
      if (auto* known = all.get_object().if_contains(key)) {
        merge(*known, std::move(value));
      } else {
        all.get_object().emplace(key, std::move(value));
      }
    }
  } else if (all.is_array() && more.is_array()) {
    json::array& list = all.get_array();
    std::set<std::string, std::less<>> names;  // of topics, which several clusters may have
    for (const json::value& element : list) {
      if (element.is_string()) names.emplace(element.get_string());
    }
    for (json::value& element : more.get_array()) {
      if (!element.is_string() || !names.contains(std::string_view(element.get_string())))
        list.push_back(std::move(element));
    }
  } else if (all.is_null()) {
    all = std::move(more);
  }
}

struct Part {
  const std::string& cluster;
  json::value body;
};

Result<std::vector<Part>> parse(std::span<const ClusterAnswer> answers) {
  std::vector<Part> parts;
  for (const ClusterAnswer& answer : answers) {
    auto body = wire::parse_fastjson(answer.body);
    if (!body) return std::unexpected(in_context(fmt::format("cluster {}", answer.cluster), body.error()));
    parts.push_back({answer.cluster, std::move(*body)});
  }
  return parts;
}

Result<std::string> merged(std::vector<Part> parts) {
  json::value all = std::move(parts.front().body);
  for (std::size_t i = 1; i < parts.size(); ++i) merge(all, std::move(parts[i].body));
  return json::serialize(all);
}

std::string name_of(const json::value& data) {
  const auto* object = data.if_object();
  return object == nullptr ? std::string() : std::string(text_in(*object, "brokerName"));
}

// The address is a placeholder, which replace_addresses() fills in.
void show_awaited_masters(Part& part, const View& view) {
  auto* brokers = list_of(part.body, "brokerDatas");
  if (brokers == nullptr || !view.awaits_master) return;
  for (json::value& broker : *brokers) {
    const std::string name = name_of(broker);
    if (!name.empty() && lowest_id(broker.get_object()) > kMasterId && view.awaits_master(name))
      broker.get_object()["brokerAddrs"] = json::object{{std::to_string(kMasterId), ""}};
  }
}

Result<std::vector<routing::Queues>> queues_in(std::vector<Part>& parts, const View& view) {
  std::vector<routing::Queues> all;
  for (Part& part : parts) {
    auto* brokers = list_of(part.body, "brokerDatas");
    auto* queues = list_of(part.body, "queueDatas");
    if (brokers == nullptr) return fail(Errc::corrupt, "cluster {}: a route without brokerDatas", part.cluster);
    if (queues == nullptr) continue;
    // RocketMQ's strict order (mqadmin updateOrderConf)
    const bool is_ordered = !text_in(part.body, "orderTopicConf").empty();
    std::map<std::string, const json::object*> by_name;
    for (const json::value& broker : *brokers) {
      // An entry that is not an object has no name either, so it must not match a broker without one.
      if (auto name = name_of(broker); !name.empty()) by_name.emplace(std::move(name), broker.if_object());
    }
    for (const json::value& value : *queues) {
      const auto* data = value.if_object();
      const auto broker = by_name.find(name_of(value));
      if (data == nullptr || broker == by_name.end() || !view.is_reached(broker->first, part.cluster)) continue;
      const std::int32_t perm = number_of(*data, "perm");
      const bool has_master = lowest_id(*broker->second) == kMasterId;
      routing::Labels labels{{"broker", broker->first}, {"cluster", std::string(text_in(*broker->second, "cluster"))}};
      if (auto zone = std::string(text_in(*broker->second, "zoneName")); !zone.empty())
        labels.emplace("zone", std::move(zone));
      all.push_back(
          {part.cluster, std::move(labels), (perm & wire::perm::kRead) != 0 ? number_of(*data, "readQueueNums") : 0,
           (perm & wire::perm::kWrite) != 0 && has_master ? number_of(*data, "writeQueueNums") : 0, is_ordered});
    }
  }
  return all;
}

// Leaves of the cluster's queues what is announced, and of its brokers those that have some.
void leave_announced(Part& part, const std::vector<routing::Queues>& announced) {
  const auto find = [&](const std::string& broker) {
    const auto found = std::ranges::find_if(announced, [&](const routing::Queues& queues) {
      return queues.cluster == part.cluster && queues.broker.find("broker")->second == broker;
    });
    return found == announced.end() ? nullptr : &*found;
  };
  auto& brokers = *list_of(part.body, "brokerDatas");
  brokers.erase(
      std::ranges::remove_if(brokers, [&](const json::value& broker) { return !find(name_of(broker)); }).begin(),
      brokers.end());
  auto* queues = list_of(part.body, "queueDatas");
  if (queues == nullptr) return;
  queues->erase(std::ranges::remove_if(*queues, [&](const json::value& data) { return !find(name_of(data)); }).begin(),
                queues->end());
  for (json::value& value : *queues) {
    json::object& data = value.get_object();
    const routing::Queues& left = *find(std::string(text_in(data, "brokerName")));
    std::int32_t perm = number_of(data, "perm");
    if (left.readable == 0) perm &= ~wire::perm::kRead;
    if (left.writable == 0) perm &= ~wire::perm::kWrite;
    data["perm"] = perm;
    data["readQueueNums"] = left.readable;
    data["writeQueueNums"] = left.writable;
  }
}

void weigh_strict_order(std::vector<Part>& parts, const std::vector<routing::Queues>& queues,
                        const routing::Route& sends) {
  std::map<std::string, std::string> lists;
  for (const Part& part : parts) {
    if (auto list = std::string(text_in(part.body.get_object(), "orderTopicConf")); !list.empty())
      lists.emplace(part.cluster, std::move(list));
  }
  if (!lists.empty()) parts.front().body.get_object()["orderTopicConf"] = weighted_order_list(lists, queues, sends);
}

// Whether the answer names a broker that is not reached, since another cluster's has its name.
bool hides_some(std::vector<Part>& parts, const View& view) {
  return std::ranges::any_of(parts, [&](Part& part) {
    const auto* brokers = list_of(part.body, "brokerDatas");
    return brokers != nullptr && std::ranges::any_of(*brokers, [&](const json::value& broker) {
             return !view.is_reached(name_of(broker), part.cluster);
           });
  });
}

}  // namespace

Result<std::vector<routing::Queues>> queues_of(std::span<const ClusterAnswer> answers, const View& view) {
  auto parts = parse(answers);
  if (!parts) return std::unexpected(parts.error());
  return queues_in(*parts, view);
}

Result<std::string> merge_routes(std::span<const ClusterAnswer> answers, const View& view, const routing::Route* sends,
                                 const routing::Route* reads) {
  auto parts = parse(answers);
  if (!parts) return std::unexpected(parts.error());
  for (Part& part : *parts) show_awaited_masters(part, view);
  auto queues = queues_in(*parts, view);
  if (!queues) return std::unexpected(queues.error());
  if (sends != nullptr) weigh_strict_order(*parts, *queues, *sends);
  if (sends != nullptr || reads != nullptr || parts->size() > 1 || hides_some(*parts, view)) {
    const auto announced = routing::announce(std::move(*queues), sends, reads);
    for (Part& part : *parts) leave_announced(part, announced);
  }
  for (Part& part : *parts) {
    for (json::value& broker : *list_of(part.body, "brokerDatas")) replace_addresses(broker, view);
    // Its keys are broker addresses, and filter servers cannot be reached through the proxy.
    if (auto* filter_servers = part.body.get_object().if_contains("filterServerTable"))
      filter_servers->emplace_object();
  }
  return merged(std::move(*parts));
}

Result<std::string> merge_cluster_infos(std::span<const ClusterAnswer> answers, const View& view) {
  auto parts = parse(answers);
  if (!parts) return std::unexpected(parts.error());
  for (Part& part : *parts) {
    auto* fields = part.body.if_object();
    auto* found = fields == nullptr ? nullptr : fields->if_contains("brokerAddrTable");
    auto* brokers = found == nullptr ? nullptr : found->if_object();
    if (brokers == nullptr) return fail(Errc::corrupt, "cluster {}: no brokerAddrTable", part.cluster);
    for (auto broker = brokers->begin(); broker != brokers->end();) {
      if (view.is_reached({broker->key().data(), broker->key().size()}, part.cluster)) {
        replace_addresses(broker->value(), view);
        ++broker;
      } else {
        broker = brokers->erase(broker);
      }
    }
  }
  return merged(std::move(*parts));
}

Result<std::string> merge_assignments(std::span<const ClusterAnswer> answers, const MayRead& may_read) {
  auto parts = parse(answers);
  if (!parts) return std::unexpected(parts.error());
  for (Part& part : *parts) {
    auto* all = list_of(part.body, "messageQueueAssignments");
    if (all == nullptr) continue;
    const auto hidden = std::ranges::remove_if(*all, [&](const json::value& assignment) {
      const auto* object = assignment.if_object();
      const auto* queue = object == nullptr ? nullptr : object->if_contains("messageQueue");
      return queue == nullptr || !may_read(part.cluster, name_of(*queue));
    });
    all->erase(hidden.begin(), hidden.end());
  }
  return merged(std::move(*parts));
}

Result<std::string> merge_system_topics(std::span<const ClusterAnswer> answers, const View& view) {
  auto parts = parse(answers);
  if (!parts) return std::unexpected(parts.error());
  for (Part& part : *parts) {
    auto* fields = part.body.if_object();
    if (fields != nullptr && !text_in(*fields, "brokerAddr").empty()) (*fields)["brokerAddr"] = view.address({});
  }
  return merged(std::move(*parts));
}

Result<std::string> merge_lists(std::span<const ClusterAnswer> answers) {
  auto parts = parse(answers);
  if (!parts) return std::unexpected(parts.error());
  return merged(std::move(*parts));
}

}  // namespace gantry::proxy
