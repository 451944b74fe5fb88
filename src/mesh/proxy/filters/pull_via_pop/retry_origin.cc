// Makes a converted group's retries and dead letters name their real topic, so that they can be read without a proxy
// (pull_via_pop/returned_retries.h). If any step fails, the consumer's own send-back goes to the broker.
#include "proxy/filters/pull_via_pop/cached_brokers.h"
#include "proxy/filters/registry.h"
#include "proxy/upstream/upstream_session.h"
#include "pull_via_pop/returned_retries.h"
#include "wire/codes.h"
#include "wire/pop_receipt.h"

namespace gantry::proxy {
namespace {

class SendBackCorrection : public std::enable_shared_from_this<SendBackCorrection> {
 public:
  SendBackCorrection(FilterContext context, ActiveRequest request, wire::ConsumerSendMsgBackRequestHeader header,
                     pull_via_pop::Signer signer)
      : context_(std::move(context)),
        request_(std::move(request)),
        header_(std::move(header)),
        signer_(std::move(signer)),
        busy_(request_.session->keep_busy()) {}

  // Newer brokers return a message only under the name of its topic, which depends on enableRetryTopicV2.
  void start() {
    look_up(wire::pop_retry_topic_v1(request_.topic(), header_.group), &SendBackCorrection::on_first_lookup);
  }

 private:
  using Step = void (SendBackCorrection::*)(const wire::Command& response);

  void look_up(const std::string& topic, Step next) {
    wire::Command lookup = wire::make_request(wire::request_code::kViewMessageById);
    lookup.fields.add("offset", std::to_string(header_.offset));
    lookup.fields.add("topic", topic);
    call(std::move(lookup), next);
  }

  void on_first_lookup(const wire::Command& response) {
    if (response.code != wire::response_code::kNoPermission) return on_lookup(response);
    look_up(wire::pop_retry_topic_v2(request_.topic(), header_.group), &SendBackCorrection::on_lookup);
  }

  void on_lookup(const wire::Command& response) {
    auto send = pull_via_pop::corrected_send_back(response.body, header_);
    if (!send) return context_.resume(std::move(request_));
    call(std::move(*send), &SendBackCorrection::on_sent);
  }

  void on_sent(const wire::Command& response) {
    if (response.code != wire::response_code::kSuccess) return context_.resume(std::move(request_));
    request_.reply.send(wire::response_code::kSuccess);
  }

  void call(wire::Command command, Step next) {
    if (signer_) wire::sign(command, *signer_);
    context_.call(std::move(command), request_.broker,
                  [self = shared_from_this(), next](wire::Command&& response) { std::invoke(next, *self, response); });
  }

  const FilterContext context_;
  ActiveRequest request_;
  const wire::ConsumerSendMsgBackRequestHeader header_;
  const pull_via_pop::Signer signer_;
  const UpstreamSession::BusyGuard busy_;
};

class RetryOriginFilter final : public Filter {
 public:
  RetryOriginFilter(FilterContext context, const FilterEnvironment& environment)
      : context_(std::move(context)), clusters_(environment.clusters), config_(environment.config.pull_via_pop) {}

  FilterStatus on_request(ActiveRequest& request) override {
    if (request.command.code != wire::request_code::kConsumerSendMsgBack) return FilterStatus::next;
    auto header = wire::decode_header<wire::ConsumerSendMsgBackRequestHeader>(request.command.fields);
    if (!header || !config_.lists(header->group)) return FilterStatus::next;
    auto signer = config_.users.authenticate(request.command);
    request.broker = known_broker(clusters_, request);
    if (!signer || !request.broker) return FilterStatus::next;
    std::make_shared<SendBackCorrection>(context_, context_.take(request), std::move(*header), std::move(*signer))
        ->start();
    return FilterStatus::stop;
  }

 private:
  const FilterContext context_;
  const Clusters& clusters_;
  const pull_via_pop::Config& config_;
};

}  // namespace

FilterFactory retry_origin_filter(const FilterEnvironment& environment) {
  return [environment](FilterContext context) -> std::shared_ptr<Filter> {
    if (context.is_gateway()) return nullptr;
    return std::make_shared<RetryOriginFilter>(std::move(context), environment);
  };
}

}  // namespace gantry::proxy
