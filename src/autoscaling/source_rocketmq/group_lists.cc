#include "source_rocketmq/group_lists.h"

#include <algorithm>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <utility>

#include "base/sweep.h"
#include "lag/member_names.h"
#include "rocketmq/admin.h"
#include "rocketmq/client_endpoint.h"
#include "rocketmq/gather.h"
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

// The count dips whenever many polls end together.
void GroupLists::set_triggers(std::size_t triggers) {
  const auto now = std::chrono::steady_clock::now();
  if (triggers < triggers_ && now - counted_at_ < std::chrono::minutes(10)) return;
  triggers_ = triggers;
  counted_at_ = now;
}

bool GroupLists::is_long(const List& list) const {
  constexpr std::size_t kBytesMin = 12'000, kBytesPerTrigger = 500;  // A group's settings have about 400.
  return list.names && list.creates_groups() && list.bytes > std::max(kBytesMin, triggers_ * kBytesPerTrigger);
}

boost::asio::awaitable<bool> GroupLists::update(rocketmq::Route route, bool may_pull) {
  constexpr std::chrono::hours kLongListKeptFor{6};
  const auto now = std::chrono::steady_clock::now();
  const auto is_outdated = [&](const std::shared_ptr<List>& list) {
    return now >= (is_long(*list) ? list->expires_at + kLongListKeptFor : list->expires_at);
  };
  std::vector<std::shared_ptr<List>> lists;
  std::vector<boost::asio::awaitable<void>> refreshes;
  for (const wire::QueueData& queues : route.queues) {
    const std::string* address = route.master(queues.broker_name);
    if (address == nullptr || !cluster_->may_know(*address, wire::request_code::kNotification)) continue;
    sweep_before_insert(lists_, *address, is_outdated);
    if (!lists_.contains(*address)) lists_[*address] = std::make_shared<List>();
    lists.push_back(lists_[*address]);
    const bool is_due = may_pull ? is_outdated(lists.back()) : now >= lists.back()->expires_at;
    if (is_due) refreshes.push_back(refresh(queues.broker_name, *address, lists.back()));
  }
  if (!refreshes.empty()) co_await rocketmq::gather(cluster_->io(), std::move(refreshes));
  co_return std::ranges::any_of(lists, [this](const auto& list) { return list->has_timed_out || is_long(*list); });
}

boost::asio::awaitable<std::optional<std::string>> GroupLists::group_to_wait_as(rocketmq::Route route,
                                                                                std::string group) {
  std::string name = group;
  for (const wire::QueueData& queues : route.queues) {
    const std::string* address = route.master(queues.broker_name);
    if (address == nullptr || !cluster_->may_know(*address, wire::request_code::kNotification)) co_return std::nullopt;
    const auto found = lists_.find(*address);
    const std::shared_ptr<List> list = found == lists_.end() ? nullptr : found->second;
    if (list && list->names) {
      if (list->creates_groups() && !std::ranges::binary_search(*list->names, group)) name = "TOOLS_CONSUMER";
      continue;
    }
    // Without a current list, an offset is the best evidence.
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
  list->has_timed_out = !response && response.error().code == Errc::timeout &&
                        (list->bytes == 0 || is_long(*list) || list->has_timed_out);
  list->names.reset();
  list->expires_at = now + kAgeMax;
  if (!response) {
    if (list->has_timed_out || rocketmq::is_refusal(response.error())) list->expires_at = now + kSettledFor;
    co_return;
  }
  auto names = lag::member_names(response->body, "subscriptionGroupTable", kNamesMax);
  if (!names) co_return;
  std::ranges::sort(*names);
  list->names = std::move(*names);
  const milliseconds age(response->body.size() / kListBytesPerMs);
  list->expires_at = list->creates_groups() ? now + std::clamp(age, kAgeMin, kAgeMax) : now + kSettledFor;
  list->bytes = response->body.size();
}

}  // namespace gantry::source_rocketmq
