// Keeps virtual offsets from reaching a broker, which would store them and skip the group's whole backlog. It runs in
// every proxy, because a converted consumer can reconnect to one that does not convert it.
#include <spdlog/spdlog.h>

#include "base/parse_number.h"
#include "net/log_limit.h"
#include "proxy/filters/registry.h"
#include "pull_via_pop/virtual_offset.h"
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

class VirtualOffsetGuard final : public Filter {
 public:
  explicit VirtualOffsetGuard(FilterContext context) : context_(std::move(context)) {}

  FilterStatus on_request(ActiveRequest& request) override {
    return has_virtual_offset(request.command) ? reject(request) : FilterStatus::next;
  }

 private:
  FilterStatus reject(ActiveRequest& request) {
    const wire::Fields& fields = request.command.fields;
    const std::string reason = fmt::format(
        "group {:?} sent a virtual offset, which would skip its backlog; this proxy does not convert that consumer, "
        "because it finds no record of POP for the group or lacks the consumer's key (--pull-via-pop-credentials)",
        fields.get("consumerGroup", fields.get("group")).substr(0, 255));
    if (log_limit_.admit()) spdlog::warn("proxy: {}: {}", request.from->address(), reason);
    context_.take(request).reply.send(wire::response_code::kIllegalOperation, reason);
    return FilterStatus::stop;
  }

  const FilterContext context_;
  net::LogLimit log_limit_{std::chrono::seconds(10)};
};

}  // namespace

FilterFactory virtual_offset_guard_filter() {
  return [](FilterContext context) { return std::make_shared<VirtualOffsetGuard>(std::move(context)); };
}

}  // namespace gantry::proxy
