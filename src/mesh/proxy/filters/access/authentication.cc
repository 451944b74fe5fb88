// Applies --acl, first step: finds out which user has sent a remoting request, by its signature or by the connection's
// workload identity. As the chain's last step, it signs what was changed or issued for that user.
#include <vector>

#include "authorization/request_rules.h"
#include "proxy/filters/access/access_control.h"
#include "proxy/filters/registry.h"
#include "proxy/upstream/upstream_session.h"
#include "wire/codes.h"

namespace gantry::proxy {
namespace {

class AuthenticationFilter final : public Filter, public std::enable_shared_from_this<AuthenticationFilter> {
 public:
  AuthenticationFilter(FilterContext context, AccessControl& access, CallerPtr caller, const Config& config)
      : context_(std::move(context)),
        access_(access),
        caller_(std::move(caller)),
        renames_groups_(!config.consumer_groups.empty()),
        frees_requests_(config.acl.identities || renames_groups_) {
    if (config.acl.identities) mapped_user_ = config.acl.identities->user_of(remoting::workload_of(*context_.client()));
  }

  FilterStatus on_request(ActiveRequest& request) override {
    const std::string_view user = user_of(request);
    const bool is_known = is_current(user);
    if (paused_.empty() && (is_known || !access_.users().must_wait(user))) return admit(request, user, is_known);
    return pause(request, user);
  }

  // Without the later filters, a request would reach the router unchecked.
  void on_close() override { paused_.clear(); }

 private:
  std::string_view user_of(const ActiveRequest& request) const {
    return mapped_user_ ? *mapped_user_ : request.command.fields.get(wire::kAccessKeyField);
  }

  bool is_current(std::string_view user) const {
    return caller_->generation == access_.users().generation() && (mapped_user_ || user == caller_->user());
  }

  bool proves(const wire::Command& request, const authorization::Account& account) {
    return mapped_user_ || caller_->signature_check().is_signed_with(request, account.credentials.secret_key);
  }

  FilterStatus admit(ActiveRequest& request, std::string_view user, bool is_known) {
    if (!(is_known && proves(request.command, *caller_->account())) && !sign_in(request, user))
      return FilterStatus::stop;
    if (frees_requests_ && !is_ordinary_send(request.command)) remove_signature(request.command);
    return FilterStatus::next;
  }

  // Responds with the denial if it fails.
  [[gnu::noinline]] bool sign_in(ActiveRequest& request, std::string_view user) {
    const auto account = proven_account(request.command, user);
    if (!account) {
      access_.deny(request, user, account.error());
      return false;
    }
    caller_->use(*account);
    caller_->generation = access_.users().generation();
    return true;
  }

  Result<std::shared_ptr<const authorization::Account>> proven_account(const wire::Command& request,
                                                                       std::string_view user) {
    if (mapped_user_ && user.empty())
      return std::unexpected(authorization::Identities::without_user(remoting::workload_of(*context_.client())));
    auto account = access_.account_of(user);
    if (!account) return account;
    if (!proves(request, **account)) return std::unexpected(AccessControl::wrong_key(user));
    if (auto usable = AccessControl::check_usable(**account); !usable) return std::unexpected(usable.error());
    return account;
  }

  // No filter changes a send, unless it is to a topic of a renamed group.
  bool is_ordinary_send(const wire::Command& request) const {
    const std::string_view field = authorization::topic_field_of_send(request.code);
    return !field.empty() && (!renames_groups_ || !request.fields.get(field).starts_with('%'));
  }

  [[gnu::noinline]] FilterStatus pause(ActiveRequest& request, std::string_view user) {
    if (paused_.empty())
      access_.users().wait(user, request.topic(),
                           [self = shared_from_this(), busy = request.session->keep_busy()] { self->resume(); });
    paused_.push_back(std::move(request));  // Later requests must not overtake it.
    return FilterStatus::stop;
  }

  // Requests of further users may have to wait again.
  void resume() {
    const std::string awaited(paused_.empty() ? "" : user_of(paused_.front()));
    for (ActiveRequest& request : std::exchange(paused_, {})) {
      if (!context_.is_open()) return;
      const bool has_waited = paused_.empty() && user_of(request) == awaited;
      const FilterStatus status =
          has_waited ? admit(request, user_of(request), is_current(awaited)) : on_request(request);
      if (status == FilterStatus::next) context_.resume(std::move(request));
    }
  }

  const FilterContext context_;
  AccessControl& access_;
  const CallerPtr caller_;
  const bool renames_groups_;
  const bool frees_requests_;                    // Later filters change requests, which a signature would forbid.
  std::optional<std::string_view> mapped_user_;  // With --acl-identities. Empty if the identity has no user.
  std::vector<ActiveRequest> paused_;            // Bounded by the connection's limit on requests in flight.
};

// `has_key`: the signature of a client's request was verified, and can stay.
void sign_for_brokers(AccessControl& access, const authorization::Account& account, bool has_key,
                      ActiveRequest& request) {
  // Pull via POP reads the broker's settings and checks a group for itself. The client does not see the responses.
  const std::int32_t code = request.command.code;
  const bool is_check = code == wire::request_code::kGetBrokerConfig ||
                        code == wire::request_code::kGetAllConsumerOffset ||
                        code == wire::request_code::kGetConsumerRunningInfo;
  if (request.is_internal && is_check) {
    if (const auto& own = access.users().brokers().super_user()) return wire::sign(request.command, *own);
  }
  const wire::Credentials& signer = access.signer_of(account, request.command);
  const bool is_signed = (has_key || request.is_internal) && request.command.fields.find(wire::kSignatureField);
  if (is_signed && &signer == &account.credentials) return;
  wire::sign(request.command, signer);
}

}  // namespace

FilterFactory authentication_filter(const FilterEnvironment& environment) {
  return
      [&access = *environment.access, &config = environment.config](FilterContext context) -> std::shared_ptr<Filter> {
        if (context.is_gateway()) return nullptr;  // downstream/grpc_guard.h has checked the call.
        CallerPtr caller = access.caller(context.client()->id());
        caller->set_address(host_of(context.client()->endpoint().address()));
        caller->connection = context.client();
        context.set_last_step([&access, &brokers = access.users().brokers(), caller,
                               has_key = !config.acl.identities](ActiveRequest& request) {
          if (request.is_internal) request.barred_brokers = caller->barred_brokers();
          if (brokers.any_authenticates() && caller->account() != nullptr)
            sign_for_brokers(access, *caller->account(), has_key, request);
        });
        return std::make_shared<AuthenticationFilter>(std::move(context), access, std::move(caller), config);
      };
}

}  // namespace gantry::proxy
