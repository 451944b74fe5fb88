// Second step of access control: applies the caller's policy, to the names that the brokers will see.
//
// Some requests name a message only by its offset or key, and brokers do not compare its topic with the stated one. For
// these the stored message decides. That is all that is left to check of a gRPC client's requests.
#include "authorization/request_rules.h"
#include "base/parse_number.h"
#include "proxy/filters/access/access_control.h"
#include "proxy/filters/registry.h"
#include "proxy/filters/stored_message.h"
#include "proxy/protocol/responses.h"
#include "proxy/upstream/upstream_session.h"

namespace gantry::proxy {

namespace code = wire::request_code;
namespace rc = wire::response_code;

namespace {

class AuthorizationFilter final : public Filter, public std::enable_shared_from_this<AuthorizationFilter> {
 public:
  AuthorizationFilter(FilterContext context, AccessControl& access)
      : context_(std::move(context)),
        access_(access),
        caller_(access.caller(context_.client()->id())),
        is_gateway_(context_.is_gateway()) {}

  FilterStatus on_request(ActiveRequest& request) override {
    const wire::Command& command = request.command;
    if (caller_->barred_brokers() && !may_use_broker(request)) [[unlikely]]
      return FilterStatus::stop;
    if (is_gateway_) return command.code == code::kConsumerSendMsgBack ? check_stored(request) : FilterStatus::next;
    const std::string_view topic_field = authorization::topic_field_of_send(command.code);
    if (!topic_field.empty() && caller_->is_known_to_publish(command.fields.get(topic_field)))
      return FilterStatus::next;
    return authorize(request);
  }

  // Anyone can join a producer group, and the check of a transaction carries its message.
  FilterStatus on_broker_request(remoting::Request& request, std::string_view /*broker*/) override {
    const wire::Command& check = request.command;
    if (check.code != code::kCheckTransactionState) return FilterStatus::next;
    const auto allowed = authorize_record(check.body, wire::CheckCrc::no, authorization::kPub);
    if (allowed) return FilterStatus::next;
    record_denial(check.code, {}, allowed.error());
    request.reply.fail(allowed.error());
    return FilterStatus::stop;
  }

 private:
  // The router applies the same rule where it chooses the broker.
  [[gnu::noinline]] bool may_use_broker(ActiveRequest& request) {
    request.barred_brokers = caller_->barred_brokers();
    if (!request.broker || !request.is_barred_from(*request.broker)) return true;
    deny(request, barred_from(*request.broker));
    return false;
  }

  void note_consumer(const ActiveRequest& request) {
    constexpr std::size_t kConsumedMax = 1'024;  // Losing the permission for further ones only denies their requests.
    const std::tuple use(caller_->user(), request.command.fields.get("consumerGroup"), request.topic());
    if (caller_->consumed.size() < kConsumedMax && !caller_->consumed.contains(use)) caller_->consumed.emplace(use);
  }

  [[gnu::noinline]] FilterStatus authorize(ActiveRequest& request) {
    auto needs = authorization::needs_of(request.command);
    const auto allowed = needs ? caller_->authorize(needs->needs) : std::unexpected(needs.error());
    if (!allowed) return deny(request, allowed.error());
    if (needs->body) {
      request.command.body = std::move(*needs->body);
      remove_signature(request.command);
    }
    switch (request.command.code) {
      case code::kConsumerSendMsgBack:
      case code::kEndTransaction: return check_stored(request);
      case code::kPullMessage:
      case code::kLitePullMessage:
      case code::kPopMessage: note_consumer(request); break;
      case code::kViewMessageById: filter_response(request, authorization::kGet); break;
      case code::kQueryMessage: filter_response(request, authorization::kSub | authorization::kGet); break;
      default: break;
    }
    return FilterStatus::next;
  }

  FilterStatus deny(ActiveRequest& request, const Error& error) {
    access_.deny(request, caller_->user(), error);
    return FilterStatus::stop;
  }

  void record_denial(std::int32_t request_code, std::string_view topic, const Error& error) {
    const remoting::Peer& client = *context_.client();
    access_.record({client.address(), remoting::workload_of(client), request_code, topic, caller_->user()}, error);
  }

  bool is_unrestricted() const { return caller_->account() != nullptr && caller_->account()->policies.empty(); }

  // Where the caller chose the offset, the checksum exposes a forged record that starts inside its own message's body
  // and spans other messages.
  Result<void> authorize_record(std::string_view record, wire::CheckCrc crc, authorization::Actions actions,
                                std::string_view group = {}) {
    if (auto current = access_.renew(*caller_); !current || is_unrestricted()) return current;
    const auto message = wire::decode_record(record, crc);
    if (!message) return fail(Errc::permission_denied, "no message starts at this offset");
    return caller_->authorize_stored(*message, actions, group);
  }

  // Looks the message up at the broker that the request will go to, and resumes the request if the caller may use it.
  FilterStatus check_stored(ActiveRequest& request) {
    if (is_unrestricted()) return FilterStatus::next;
    const wire::Fields& fields = request.command.fields;
    const bool is_send_back = request.command.code == code::kConsumerSendMsgBack;
    const auto offset = parse_number<std::int64_t>(fields.get(is_send_back ? "offset" : "commitLogOffset"));
    if (!offset) return deny(request, {Errc::permission_denied, "the request has no valid message offset"});
    StoredMessageQuery lookup{*offset, {std::string(request.topic())}, request.broker, std::nullopt};
    // Only the denial of a lookup without a topic shows that the broker authorizes.
    if (!request.topic().empty()) lookup.topics.emplace_back();
    const auto& super_user = access_.users().brokers().super_user();
    if (!is_gateway_ && super_user) lookup.signer = *super_user;
    auto busy = request.session->keep_busy();
    read_stored_message(context_, std::move(lookup),
                        [self = shared_from_this(), paused = std::move(request), busy = std::move(busy)](
                            wire::Command&& found) mutable { self->on_stored(std::move(paused), found); });
    return FilterStatus::stop;
  }

  void on_stored(ActiveRequest request, const wire::Command& found) {
    // Then the broker authorizes, and the proxy has no rights there to lend. If the broker is barred, the router denies
    // the request as it did the lookup.
    if (found.code == rc::kNoPermission) return context_.resume(std::move(request));
    if (found.code != rc::kSuccess)
      return context_.take(request).reply.send(found.code, "cannot look up the message: " + found.remark);
    const auto allowed = request.command.code == code::kConsumerSendMsgBack
                             ? authorize_record(found.body, wire::CheckCrc::yes, authorization::kSub,
                                                request.command.fields.get("group"))
                             : authorize_record(found.body, wire::CheckCrc::yes, authorization::kPub);
    if (allowed) return context_.resume(std::move(request));
    deny(request, allowed.error());
  }

  // A key query also returns the messages of other topics whose keys have the same hash.
  void filter_response(ActiveRequest& request, authorization::Actions actions) {
    if (is_unrestricted()) return;
    on_response(request, [self = shared_from_this(), actions, request_code = request.command.code,
                          topic = std::string(request.topic())](wire::Command& response) {
      if (response.code != rc::kSuccess) return;
      std::string visible;
      Error error{Errc::permission_denied, "no message starts at this offset"};
      std::ignore = wire::for_each_message(response.body, [&](const wire::MessageView& message) {
        auto allowed = self->authorize_record(message.record, wire::CheckCrc::yes, actions);
        if (allowed) visible += message.record;
        if (!allowed) error = std::move(allowed.error());
      });
      response.body = std::move(visible);
      if (!response.body.empty()) return;
      self->record_denial(request_code, topic, error);
      response.code = request_code == code::kQueryMessage ? rc::kQueryNotFound : rc::kNoPermission;
      response.remark = request_code == code::kQueryMessage ? "no message has this key" : error.message;
    });
  }

  const FilterContext context_;
  AccessControl& access_;
  const CallerPtr caller_;
  const bool is_gateway_;
};

}  // namespace

FilterFactory authorization_filter(const FilterEnvironment& environment) {
  return [&access = *environment.access,
          checks_remoting = environment.config.checks_remoting()](FilterContext context) -> std::shared_ptr<Filter> {
    if (!checks_remoting && !context.is_gateway()) return nullptr;
    return std::make_shared<AuthorizationFilter>(std::move(context), access);
  };
}

}  // namespace gantry::proxy
