#include "source_rocketmq/group_lists.h"

#include <algorithm>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <utility>

#include "base/sweep.h"
#include "lag/member_names.h"
#include "rocketmq/admin.h"
#include "rocketmq/client_endpoint.h"
#include "wire/codes.h"

namespace gantry::source_rocketmq {

// Every Apache broker has this group. Gantry's broker does not, and creates no group for a NOTIFICATION.
bool GroupLists::List::creates_groups() const {
  return std::ranges::binary_search(*names, std::string("SELF_TEST_C_GROUP"));
}

bool GroupLists::is_checked(const std::string& address) const {
  const auto found = lists_.find(address);
  return found != lists_.end() && found->second->names && found->second->creates_groups();
}

boost::asio::awaitable<std::optional<std::string>> GroupLists::group_to_wait_as(rocketmq::Route route,
                                                                                std::string group) {
  std::string name = group;
  for (const wire::QueueData& queues : route.queues) {
    const std::string* address = route.master(queues.broker_name);
    if (address == nullptr || !cluster_->may_know(*address, wire::request_code::kNotification)) co_return std::nullopt;
    const auto now = std::chrono::steady_clock::now();
    sweep_before_insert(lists_, *address, [now](const auto& old) { return old->expires_at < now; });
    if (!lists_.contains(*address)) lists_[*address] = std::make_shared<List>();
    const std::shared_ptr<List> list = lists_[*address];
    if (now >= list->expires_at) co_await refresh(queues.broker_name, *address, list);
    if (list->names) {
      if (list->creates_groups() && !std::ranges::binary_search(*list->names, group)) name = "TOOLS_CONSUMER";
      continue;
    }
    // For a user who may not list the groups, an offset is the best evidence.
    rocketmq::AdminQueries admin(cluster_);
    const rocketmq::MessageQueue queue{queues.broker_name, 0, route.topic};
    const auto offset = co_await admin.committed(*address, group, queue);
    if (!offset || !*offset) co_return std::nullopt;
  }
  co_return name;
}

boost::asio::awaitable<void> GroupLists::refresh(std::string broker, std::string address, std::shared_ptr<List> list) {
  using std::chrono::milliseconds;
  constexpr std::size_t kNamesMax = 100'000;    // Further groups count as missing.
  constexpr std::size_t kListBytesPerMs = 200;  // A long list is read less often.
  constexpr milliseconds kAgeMin{500}, kAgeMax{4'000};
  constexpr std::chrono::minutes kSettledFor{10};  // Brokers log every request that their ACL denies.
  if (const auto refreshing = list->refreshing) {
    co_await refreshing->async_wait(boost::asio::as_tuple(boost::asio::use_awaitable));
    co_return;
  }
  list->refreshing = std::make_shared<boost::asio::steady_timer>(cluster_->io(), rocketmq::kNoDeadline);
  wire::Command request = wire::make_request(wire::request_code::kGetAllSubscriptiongroupConfig);
  request.fields.add("bname", broker);  // For a proxy on the way.
  const auto response = co_await cluster_->call_ok(address, std::move(request));
  std::exchange(list->refreshing, nullptr)->cancel();

  const auto now = std::chrono::steady_clock::now();
  list->names.reset();
  list->expires_at = now + kAgeMax;
  if (!response) {
    if (rocketmq::is_refusal(response.error())) list->expires_at = now + kSettledFor;
    co_return;
  }
  auto names = lag::member_names(response->body, "subscriptionGroupTable", kNamesMax);
  if (!names) co_return;
  std::ranges::sort(*names);
  list->names = std::move(*names);
  const milliseconds age(response->body.size() / kListBytesPerMs);
  list->expires_at = list->creates_groups() ? now + std::clamp(age, kAgeMin, kAgeMax) : now + kSettledFor;
}

}  // namespace gantry::source_rocketmq
