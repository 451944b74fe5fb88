// Rejects a gRPC client's lite message if its broker is known to lack light queues. Apache's brokers would acknowledge
// the message, and no lite consumer would ever get it.
#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "proxy/filters/registry.h"
#include "proxy/protocol/named_broker.h"
#include "proxy/upstream/upstream_session.h"
#include "wire/broker_config.h"
#include "wire/codes.h"
#include "wire/lite.h"
#include "wire/message.h"

namespace gantry::proxy {
namespace {

struct LiteSupport {
  bool is_lacking = false;  // Not if the broker hides its settings.
  bool was_read = false, is_reading = false;
  std::chrono::steady_clock::time_point expires_at;
  std::vector<std::move_only_function<void()>> waiters;  // For the first reading. Bounded by the clients' memory limit.

  void use(const wire::Command& settings) {
    constexpr std::chrono::seconds kLifetime{60}, kShortLifetime{1};
    const bool is_read = settings.code == wire::response_code::kSuccess;
    if (is_read) is_lacking = wire::BrokerConfig(settings.body).lacks_light_queues();
    const bool is_settled = !is_lacking && (is_read || settings.code == wire::response_code::kNoPermission);
    expires_at = std::chrono::steady_clock::now() + (is_settled ? kLifetime : kShortLifetime);
    was_read = true;
    is_reading = false;
    for (auto& resume : std::exchange(waiters, {})) resume();
  }
};
using LiteSupportByBroker = std::map<std::string, LiteSupport>;  // Only brokers that a route has named.

class LiteSupportFilter final : public Filter, public std::enable_shared_from_this<LiteSupportFilter> {
 public:
  LiteSupportFilter(FilterContext context, std::shared_ptr<LiteSupportByBroker> brokers)
      : context_(std::move(context)), brokers_(std::move(brokers)) {}

  FilterStatus on_request(ActiveRequest& request) override {
    if (routing::routed_as(request.command.code) != routing::kSends || !request.broker ||
        !wire::find_property(properties_of(request.command), wire::property::kLiteTopic))
      return FilterStatus::next;
    const LiteSupport& support = refreshed(*request.broker);
    return support.was_read ? admit(request) : pause(request);
  }

 private:
  // The former reading applies until the next one has arrived.
  const LiteSupport& refreshed(const std::string& broker) {
    LiteSupport& support = (*brokers_)[broker];
    if (support.is_reading || std::chrono::steady_clock::now() < support.expires_at) return support;
    support.is_reading = true;
    context_.call(wire::make_request(wire::request_code::kGetBrokerConfig), broker,
                  [brokers = brokers_, broker](wire::Command&& settings) { brokers->at(broker).use(settings); });
    return support;
  }

  FilterStatus pause(ActiveRequest& request) {
    auto& waiters = brokers_->at(request.broker.value_or("")).waiters;
    auto busy = request.session->keep_busy();
    waiters.emplace_back([self = shared_from_this(), busy = std::move(busy), paused = std::move(request)]() mutable {
      if (self->context_.is_open() && self->admit(paused) == FilterStatus::next)
        self->context_.resume(std::move(paused));
    });
    return FilterStatus::stop;
  }

  FilterStatus admit(ActiveRequest& request) {
    const std::string broker(request.broker_name());
    if (!brokers_->at(broker).is_lacking) return FilterStatus::next;
    context_.take(request).reply.send(
        wire::response_code::kRequestCodeNotSupported,
        fmt::format("broker {} delivers no lite messages until it has enableLmq=true and enableMultiDispatch=true",
                    broker));
    return FilterStatus::stop;
  }

  const FilterContext context_;
  const std::shared_ptr<LiteSupportByBroker> brokers_;
};

}  // namespace

FilterFactory lite_support_filter() {
  return [brokers = std::make_shared<LiteSupportByBroker>()](FilterContext context) -> std::shared_ptr<Filter> {
    if (!context.is_gateway()) return nullptr;
    return std::make_shared<LiteSupportFilter>(std::move(context), brokers);
  };
}

}  // namespace gantry::proxy
