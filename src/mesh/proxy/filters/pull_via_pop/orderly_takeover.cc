// Unlocks the queues of a native orderly POP consumer when it unregisters, so that another member of a --pull-via-pop
// group need not wait for the invisible time.
// Acknowledgements need no tracking: brokers ignore the release of a message that is acknowledged, or that has been
// delivered again since.
#include <map>

#include "proxy/filters/pull_via_pop/group_brokers.h"
#include "proxy/filters/registry.h"
#include "pull_via_pop/consumer.h"
#include "wire/codes.h"

namespace gantry::proxy {
namespace {

class OrderlyTakeoverFilter final : public Filter, public std::enable_shared_from_this<OrderlyTakeoverFilter> {
 public:
  OrderlyTakeoverFilter(FilterContext context, const Config& config) : context_(std::move(context)), config_(config) {}

  FilterStatus on_request(ActiveRequest& request) override {
    const wire::Fields& fields = request.command.fields;
    if (request.command.code == wire::request_code::kUnregisterClient) release(fields.get("consumerGroup"));
    if (request.command.code != wire::request_code::kPopMessage || fields.get("order") != "true")
      return FilterStatus::next;
    const auto group = config_.pull_via_pop.groups.find(fields.get("consumerGroup"));
    if (group == config_.pull_via_pop.groups.end()) return FilterStatus::next;
    auto signer = signer_for(config_, request.command);
    if (!signer) return FilterStatus::next;  // The POP works, but the proxy cannot sign a release.
    wire::MessageQueue source{std::string(request.broker_name()), 0, std::string(request.topic())};
    on_response(request, [self = shared_from_this(), group = *group, source = std::move(source),
                          signer = std::move(*signer)](const wire::Command& response) {
      if (response.code == wire::response_code::kSuccess) self->remember(response, group, source, signer);
    });
    return FilterStatus::next;
  }

 private:
  struct Batch {
    pull_via_pop::Signer signer;
    std::vector<pull_via_pop::Receipt> receipts;
  };

  void release(std::string_view group) {
    for (auto& [key, batch] : batches_) {
      if (key.first != group) continue;
      for (const pull_via_pop::Receipt& receipt : std::exchange(batch.receipts, {})) {
        wire::Command request = pull_via_pop::release_request(key.first, receipt);
        if (batch.signer) wire::sign(request, *batch.signer);
        context_.call(std::move(request), key.second.broker_name, [](wire::Command&&) {}, FilterContext::Via::shared);
      }
    }
  }

  void remember(const wire::Command& response, const std::string& group, wire::MessageQueue queue,
                const pull_via_pop::Signer& signer) {
    auto popped = pull_via_pop::read_popped_batch(response, group, queue);
    if (!popped) return;
    std::map<std::int32_t, std::vector<pull_via_pop::Receipt>> by_queue;
    for (auto& receipt : popped->receipts) by_queue[receipt.handle.queue_id].push_back(std::move(receipt));
    for (auto& [queue_id, receipts] : by_queue) {
      queue.queue_id = queue_id;
      if (batches_.size() >= pull_via_pop::Consumer::kQueuesMax) batches_.erase(batches_.begin());
      batches_[{group, queue}] = {signer, std::move(receipts)};
    }
  }

  const FilterContext context_;
  const Config& config_;
  // The last batch of each group and queue. One that is evicted at the limit waits for its invisible time.
  std::map<std::pair<std::string, wire::MessageQueue>, Batch> batches_;
};

}  // namespace

FilterFactory orderly_takeover_filter(const Config& config) {
  return [&config](FilterContext context) -> std::shared_ptr<Filter> {
    if (context.is_gateway()) return nullptr;  // messaging_server/leases.h decides when a gRPC consumer is gone.
    return std::make_shared<OrderlyTakeoverFilter>(std::move(context), config);
  };
}

}  // namespace gantry::proxy
