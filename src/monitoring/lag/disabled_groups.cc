#include "lag/disabled_groups.h"

#include <algorithm>
#include <utility>

namespace gantry::lag {
namespace {

constexpr std::chrono::seconds kGroupListKeptFor{30};
constexpr std::chrono::minutes kGroupListRetryAfter{10};  // Brokers log every request that their ACL denies.
constexpr std::size_t kGroupListBytesPerSecond = 2'000;   // A long list is read less often.
constexpr std::size_t kGroupListsMax = 10'000;            // Then all are forgotten.

}  // namespace

bool DisabledGroups::is_due(const std::string& address) const {
  const auto found = brokers_.find(address);
  return found == brokers_.end() || std::chrono::steady_clock::now() >= found->second.due_at;
}

boost::asio::awaitable<void> DisabledGroups::refresh(rocketmq::AdminQueries admin, std::string address) {
  if (brokers_.size() >= kGroupListsMax) brokers_.clear();
  const auto now = std::chrono::steady_clock::now();
  brokers_[address].due_at = now + kGroupListKeptFor;  // Other readings use the previous list meanwhile.
  std::size_t bytes = 0;
  auto groups = co_await admin.disabled_groups(address, &bytes);
  if (groups) {
    brokers_[address].due_at =
        now + std::max(kGroupListKeptFor, std::chrono::seconds(bytes / kGroupListBytesPerSecond));
    brokers_[address].groups = std::move(*groups);
  } else if (groups.error().code != Errc::timeout && groups.error().code != Errc::unavailable) {
    brokers_[address].due_at = now + kGroupListRetryAfter;
  }
}

bool DisabledGroups::contains(const std::string& address, const std::string& group) const {
  const auto found = brokers_.find(address);
  return found != brokers_.end() && found->second.groups.contains(group);
}

std::string disabled_group_warning(std::string_view broker, std::string_view group) {
  return fmt::format("{}: consumption is switched off: group {} has consumeEnable=false", broker, group);
}

std::string write_only_warning(std::string_view broker, std::string_view topic) {
  return fmt::format("{}: consumption is switched off: topic {} has no read permission", broker, topic);
}

}  // namespace gantry::lag
