// Applies --acl, first step: finds out which user has sent a remoting request. It also signs, as the chain's last step,
// the requests that later filters have changed or issued for that user.
#include <vector>

#include "authorization/request_rules.h"
#include "proxy/filters/access/access_control.h"
#include "proxy/filters/registry.h"
#include "proxy/upstream/upstream_session.h"

namespace gantry::proxy {
namespace {

class AuthenticationFilter final : public Filter, public std::enable_shared_from_this<AuthenticationFilter> {
 public:
  AuthenticationFilter(FilterContext context, AccessControl& access, CallerPtr caller, bool frees_requests)
      : context_(std::move(context)), access_(access), caller_(std::move(caller)), frees_requests_(frees_requests) {}

  FilterStatus on_request(ActiveRequest& request) override {
    const std::string_view user = request.command.fields.get(wire::kAccessKeyField);
    if (paused_.empty() && (is_current(user) || !access_.refresher().must_wait(user))) return admit(request, user);
    if (paused_.empty())
      access_.refresher().wait(user, request.topic(),
                               [self = shared_from_this(), busy = request.session->keep_busy()] { self->resume(); });
    paused_.push_back(std::move(request));  // Later requests must not overtake it.
    return FilterStatus::stop;
  }

  // Without the later filters, a request would reach the router unchecked.
  void on_close() override { paused_.clear(); }

 private:
  bool is_current(std::string_view user) const {
    return caller_->generation == access_.refresher().generation() && user == caller_->user();
  }

  FilterStatus admit(ActiveRequest& request, std::string_view user) {
    if (const auto known = authenticate(request.command, user); !known) {
      access_.deny(request, user, known.error());
      return FilterStatus::stop;
    }
    if (frees_requests_ && !is_ordinary_send(request)) remove_signature(request.command);
    return FilterStatus::next;
  }

  Result<void> authenticate(const wire::Command& request, std::string_view user) {
    const auto is_signed_by = [&](const authorization::Account& account) {
      return caller_->signature_check().is_signed_with(request, account.credentials.secret_key);
    };
    if (is_current(user)) {
      if (is_signed_by(*caller_->account())) return {};
      return std::unexpected(AccessControl::wrong_key(user));
    }
    const auto account = access_.account_of(user);
    if (!account) return std::unexpected(account.error());
    if (!is_signed_by(**account)) return std::unexpected(AccessControl::wrong_key(user));
    if (auto usable = AccessControl::check_usable(**account); !usable) return usable;
    caller_->use(*account);
    caller_->generation = access_.refresher().generation();
    return {};
  }

  static bool is_ordinary_send(const ActiveRequest& request) {
    return !authorization::topic_field_of_send(request.command.code).empty() && !request.topic().starts_with('%');
  }

  void resume() {
    for (ActiveRequest& request : std::exchange(paused_, {})) {
      if (!context_.is_open()) return;
      const std::string_view user = request.command.fields.get(wire::kAccessKeyField);
      if (admit(request, user) == FilterStatus::next) context_.resume(std::move(request));
    }
  }

  const FilterContext context_;
  AccessControl& access_;
  const CallerPtr caller_;
  const bool frees_requests_;          // Later filters change requests, which a signature would forbid.
  std::vector<ActiveRequest> paused_;  // Bounded by the connection's limit on requests in flight.
};

void sign_for_brokers(const authorization::Directory& directory, const authorization::Account& account,
                      wire::Command& request) {
  const wire::Credentials& signer = directory.signer_of(account, request);
  if (&signer != &account.credentials || !request.fields.find(wire::kSignatureField)) wire::sign(request, signer);
}

}  // namespace

FilterFactory authentication_filter(const FilterEnvironment& environment) {
  const Config& config = environment.config;
  const bool frees_requests = !config.consumer_groups.empty() || !config.pull_via_pop.groups.empty();
  return [&access = *environment.access, frees_requests](FilterContext context) -> std::shared_ptr<Filter> {
    if (context.is_gateway()) return nullptr;  // downstream/grpc_guard.h has checked the call.
    CallerPtr caller = access.caller(context.client()->id());
    caller->set_address(host_of(context.client()->endpoint().address()));
    context.set_last_step([&refresher = access.refresher(), caller](ActiveRequest& request) {
      const authorization::Directory* directory = refresher.last();
      if (directory != nullptr && directory->brokers_authenticate() && caller->account() != nullptr)
        sign_for_brokers(*directory, *caller->account(), request.command);
    });
    return std::make_shared<AuthenticationFilter>(std::move(context), access, std::move(caller), frees_requests);
  };
}

}  // namespace gantry::proxy
