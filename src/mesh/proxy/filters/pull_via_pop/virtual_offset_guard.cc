// Keeps virtual offsets from reaching a broker, which would store them and skip the group's whole backlog. It runs in
// every proxy, because a converted consumer can reconnect to one that does not convert its group. Such a consumer is
// made to continue from the group's real offsets.
#include <spdlog/spdlog.h>

#include <map>

#include "base/parse_number.h"
#include "net/log_limit.h"
#include "proxy/filters/pull_via_pop/member_switch.h"
#include "proxy/filters/registry.h"
#include "pull_via_pop/virtual_offset.h"
#include "queueing/topic_names.h"
#include "wire/codes.h"

namespace gantry::proxy {
namespace {

bool has_virtual_offset(const wire::Command& request) {
  const auto is_virtual = [&](std::string_view field) {
    constexpr std::size_t kDigits = 19;  // Real offsets are shorter, and need not be parsed.
    static_assert(pull_via_pop::kVirtualOffsetMin >= 1'000'000'000'000'000'000);
    const std::string_view text = request.fields.get(field);
    return text.size() >= kDigits && pull_via_pop::is_virtual(parse_number<std::int64_t>(text).value_or(0));
  };
  switch (request.code) {
    case wire::request_code::kPullMessage:
    case wire::request_code::kLitePullMessage: return is_virtual("queueOffset") || is_virtual("commitOffset");
    case wire::request_code::kUpdateConsumerOffset: return is_virtual("commitOffset");
    case wire::request_code::kInvokeBrokerToResetOffset: return is_virtual("offset");
    default: return false;
  }
}

// A late commit does not show that the client still has the queue.
bool is_virtual_pull(const wire::Command& request) {
  return request.code == wire::request_code::kPullMessage || request.code == wire::request_code::kLitePullMessage;
}

class VirtualOffsetGuard final : public Filter {
 public:
  VirtualOffsetGuard(FilterContext context, const FilterEnvironment& environment)
      : context_(std::move(context)), environment_(environment) {}

  FilterStatus on_request(ActiveRequest& request) override {
    if (has_virtual_offset(request.command)) return reject(request);
    if (returned_.empty()) return FilterStatus::next;
    const auto member = returned_.find(MemberSwitch::group_of(request.command));
    return member == returned_.end() ? FilterStatus::next : member->second->on_request(request);
  }

  void on_close() override {
    for (const auto& [group, member] : returned_) member->close();
  }

 private:
  static constexpr std::size_t kGroupsMax = 256;  // Consumers of further groups must be restarted.

  FilterStatus reject(ActiveRequest& request) {
    const wire::Fields& fields = request.command.fields;
    const std::string reason = fmt::format(
        "group {:?} sent a virtual offset, which would skip its backlog; unless you are switching the group off, give "
        "every proxy the same --pull-via-pop groups",
        fields.get("consumerGroup", fields.get("group")).substr(0, 255));
    if (log_limit_.admit()) spdlog::warn("proxy: {}: {}", request.from->address(), reason);
    if (is_virtual_pull(request.command)) evict(request);
    context_.take(request).reply.send(wire::response_code::kIllegalOperation, reason);
    return FilterStatus::stop;
  }

  void evict(const ActiveRequest& pull) {
    const std::string group = MemberSwitch::group_of(pull.command);
    if (!queueing::is_valid_group(group) || (returned_.size() >= kGroupsMax && !returned_.contains(group))) return;
    std::shared_ptr<MemberSwitch>& member = returned_[group];
    if (!member) member = std::make_shared<MemberSwitch>(environment_, context_, group, std::nullopt);
    member->on_virtual_pull(pull);
  }

  const FilterContext context_;
  const FilterEnvironment environment_;
  std::map<std::string, std::shared_ptr<MemberSwitch>> returned_;  // The consumers that were converted, by group.
  net::LogLimit log_limit_{std::chrono::seconds(10)};
};

}  // namespace

FilterFactory virtual_offset_guard_filter(const FilterEnvironment& environment) {
  return [environment](FilterContext context) {
    return std::make_shared<VirtualOffsetGuard>(std::move(context), environment);
  };
}

}  // namespace gantry::proxy
