// Makes a converted group's retries and dead letters name their real topic, so that they can be read without a proxy
// (pull_via_pop/returned_retries.h). If any step fails, the consumer's own send-back goes to the broker.
#include "proxy/filters/pull_via_pop/cached_brokers.h"
#include "proxy/filters/pull_via_pop/group_brokers.h"
#include "proxy/filters/registry.h"
#include "proxy/filters/stored_message.h"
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

  // The name of the POP retry topic depends on the broker's enableRetryTopicV2.
  void start() {
    std::vector<std::string> topics{wire::pop_retry_topic_v1(request_.topic(), header_.group),
                                    wire::pop_retry_topic_v2(request_.topic(), header_.group)};
    read_stored_message(context_, {header_.offset, std::move(topics), request_.broker, signer_},
                        [self = shared_from_this()](wire::Command&& response) { self->on_lookup(response); });
  }

 private:
  void on_lookup(const wire::Command& response) {
    auto send = pull_via_pop::corrected_send_back(response.body, header_);
    if (!send) return context_.resume(std::move(request_));
    if (signer_) wire::sign(*send, *signer_);
    context_.call(std::move(*send), request_.broker,
                  [self = shared_from_this()](wire::Command&& sent) { self->on_sent(sent); });
  }

  void on_sent(const wire::Command& response) {
    if (response.code != wire::response_code::kSuccess) return context_.resume(std::move(request_));
    request_.reply.send(wire::response_code::kSuccess);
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
      : context_(std::move(context)), environment_(environment) {}

  FilterStatus on_request(ActiveRequest& request) override {
    if (request.command.code != wire::request_code::kConsumerSendMsgBack) return FilterStatus::next;
    auto header = wire::decode_header<wire::ConsumerSendMsgBackRequestHeader>(request.command.fields);
    if (!header || environment_.converted_groups->find(header->group) == nullptr) return FilterStatus::next;
    auto signer = signer_for(environment_.config, request.command);
    request.broker = known_broker(environment_.clusters, request);
    if (!signer || !request.broker) return FilterStatus::next;
    std::make_shared<SendBackCorrection>(context_, context_.take(request), std::move(*header), std::move(*signer))
        ->start();
    return FilterStatus::stop;
  }

 private:
  const FilterContext context_;
  const FilterEnvironment environment_;
};

}  // namespace

FilterFactory retry_origin_filter(const FilterEnvironment& environment) {
  return [environment](FilterContext context) -> std::shared_ptr<Filter> {
    if (context.is_gateway()) return nullptr;
    return std::make_shared<RetryOriginFilter>(std::move(context), environment);
  };
}

}  // namespace gantry::proxy
