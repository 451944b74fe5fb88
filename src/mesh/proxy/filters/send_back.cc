// Finds the broker for a failed message that a consumer sends back. Early Java 5 clients send that request to the
// message's store host and name no broker, which is ambiguous on the proxy's main port.
#include "base/parse_number.h"
#include "proxy/filters/recent_deliveries.h"
#include "proxy/filters/registry.h"
#include "proxy/protocol/client_version.h"
#include "wire/codes.h"

namespace gantry::proxy {

namespace code = wire::request_code;

namespace {

// All connections share one instance, because a client may open a second connection to the store host.
class SendBackFilter final : public Filter {
 public:
  explicit SendBackFilter(const Clusters& clusters) : clusters_(clusters) {}

  FilterStatus on_request(ActiveRequest& request) override {
    if (request.command.code == code::kPullMessage && needs_tracking(request)) track(request);
    if (request.command.code == code::kConsumerSendMsgBack && !request.broker) {
      const wire::Fields& fields = request.command.fields;
      std::int64_t offset = 0;
      if (parse_number(fields.get("offset"), offset))
        request.broker = deliveries_.broker_of(fields.get("group"), offset, fields.get("originMsgId"));
    }
    return FilterStatus::next;
  }

 private:
  bool needs_tracking(const ActiveRequest& pull) const {
    if (!is_java_before(pull.command, wire::kVersion5_3_2) || is_java_before(pull.command, wire::kVersion5_0_0))
      return false;
    const bool has_one_broker =
        clusters_.all().size() == 1 && clusters_.all().front()->discovery->brokers().size() == 1;
    return pull.broker && !pull.is_on_broker_port && !has_one_broker;
  }

  void track(ActiveRequest& pull) {
    const wire::Fields& fields = pull.command.fields;
    RecentDeliveries::Queue queue{std::string(fields.get("consumerGroup")), *pull.broker, std::string(pull.topic())};
    if (queue.group.size() > kTopicBytesMax || !parse_number(fields.get("queueId"), queue.id)) return;
    on_response(pull, [this, queue = std::move(queue)](const wire::Command& response) {
      if (response.code == wire::response_code::kSuccess) deliveries_.add(queue, response.body);
    });
  }

  const Clusters& clusters_;
  RecentDeliveries deliveries_;
};

}  // namespace

FilterFactory send_back_filter(const Clusters& clusters) {
  return shared_filter(std::make_shared<SendBackFilter>(clusters));
}

}  // namespace gantry::proxy
