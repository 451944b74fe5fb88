// Makes sure that brokers know a requester before its request message is stored, so that they can push the reply.
//
// A Java client sends a heartbeat whenever it connects to a broker. Behind the proxy it reuses its name server
// connection instead, and stays unregistered for up to 30 s. This filter sends the missing heartbeat.
#include <vector>

#include "proxy/filters/registry.h"
#include "proxy/protocol/named_broker.h"
#include "proxy/upstream/upstream_session.h"
#include "wire/bodies/heartbeat.h"
#include "wire/codes.h"
#include "wire/properties.h"
#include "wire/signature.h"

namespace gantry::proxy {

namespace code = wire::request_code;

namespace {

wire::Command requester_heartbeat(const wire::Command& message, std::string_view client_id) {
  wire::HeartbeatData client{.client_id = std::string(client_id)};
  client.producer_data_set.emplace_back().group_name =
      message.fields.get(message.code == code::kSendMessage ? "producerGroup" : "a");
  auto heartbeat = wire::make_request(code::kHeartBeat);
  heartbeat.language = message.language;
  heartbeat.version = message.version;
  heartbeat.body = wire::encode_body(client);
  return heartbeat;
}

class RequestReplyFilter final : public Filter, public std::enable_shared_from_this<RequestReplyFilter> {
 public:
  explicit RequestReplyFilter(FilterContext context) : context_(std::move(context)) {}

  FilterStatus on_request(ActiveRequest& request) override {
    if (request.command.code == code::kHeartBeat) has_heartbeat_ = true;
    if (routing::routed_as(request.command.code) != routing::kSends) return FilterStatus::next;
    if (!paused_.empty()) {  // Later sends must not overtake the paused ones.
      paused_.push_back(context_.take(request));
      return FilterStatus::stop;
    }
    const auto client_id = wire::find_property(properties_of(request.command), wire::property::kReplyToClient);
    if (!client_id) return FilterStatus::next;
    // The proxy cannot sign a heartbeat for the client. On a broker's own port, the client sends one itself.
    if (has_heartbeat_ || request.command.fields.find(wire::kSignatureField) || request.is_on_broker_port) {
      request.session->registration().expect_replies();
      return FilterStatus::next;
    }

    has_heartbeat_ = true;
    auto heartbeat = requester_heartbeat(request.command, *client_id);
    auto busy = request.session->keep_busy();
    paused_.push_back(context_.take(request));
    context_.call(std::move(heartbeat), std::nullopt,
                  [self = shared_from_this(), busy = std::move(busy)](wire::Command&&) { self->resume(); });
    return FilterStatus::stop;
  }

 private:
  void resume() {
    paused_.front().session->registration().expect_replies();
    for (ActiveRequest& request : std::exchange(paused_, {})) context_.resume(std::move(request));
  }

  const FilterContext context_;
  std::vector<ActiveRequest> paused_;  // Bounded by the connection's limit on requests in flight.
  bool has_heartbeat_ = false;
};

}  // namespace

FilterFactory request_reply_filter() {
  return [](FilterContext context) { return std::make_shared<RequestReplyFilter>(std::move(context)); };
}

}  // namespace gantry::proxy
