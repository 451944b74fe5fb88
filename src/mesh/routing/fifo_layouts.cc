#include "routing/fifo_layouts.h"

#include <fmt/format.h>

#include "wire/bodies/topic.h"

namespace gantry::routing {
namespace {

std::map<std::string, std::int32_t> writable_queues_of(const wire::TopicRouteData& route) {
  std::map<std::string, std::int32_t> writable;
  for (const wire::QueueData& queues : route.queue_datas) {
    if ((queues.perm & wire::perm::kWrite) != 0 && queues.write_queue_nums > 0)
      writable.emplace(queues.broker_name, queues.write_queue_nums);
  }
  return writable;
}

}  // namespace

void FifoLayouts::remember(const std::string& key, const wire::TopicRouteData& route, std::int64_t now_ms) {
  layouts_.insert(key, now_ms) = writable_queues_of(route);
}

std::vector<std::string> FifoLayouts::lost_brokers(const std::string& key, const wire::TopicRouteData& route) const {
  std::vector<std::string> lost;
  const auto* remembered = layouts_.find(key);
  if (remembered == nullptr) return lost;
  const auto writable = writable_queues_of(route);
  for (const auto& [broker, queues] : *remembered) {
    if (!writable.contains(broker)) lost.push_back(broker);
  }
  return lost;
}

std::string FifoLayouts::order_configuration(const std::string& key, std::int64_t now_ms) {
  std::string text;
  for (const auto& [broker, queues] : layouts_.insert(key, now_ms))
    text += fmt::format("{}{}:{}", text.empty() ? "" : ";", broker, queues);
  return text;
}

}  // namespace gantry::routing
