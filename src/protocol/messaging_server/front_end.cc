#include "messaging_server/front_end.h"

#include <spdlog/spdlog.h>

#include <utility>
#include <vector>

#include "messaging/authentication.h"
#include "messaging_server/certificate.h"
#include "messaging_server/client_table.h"
#include "messaging_server/guarded_calls.h"
#include "messaging_server/handlers.h"
#include "messaging_server/response_status.h"
#include "net/alarm.h"
#include "net/buffer_memory.h"
#include "rpc/server.h"

namespace gantry::messaging_server {
namespace {

constexpr std::size_t kKiB = 1'024;
constexpr std::size_t kMiB = kKiB * kKiB;
constexpr std::size_t kRequestBytesMax = 256 * kKiB;  // Without the body of a send.

// Each of the three kinds of memory gets a quarter of the server's limit, or of the container's. Large messages that
// are still arriving get an eighth.
rpc::BudgetLimits memory_limits(const remoting::ServerLimits& limits) {
  const std::size_t all_max = std::min(limits.memory_bytes_max / 4, net::default_buffer_limit() / 2);
  return {.all_max = all_max, .one_max = limits.in_flight_bytes_max, .one_sure = 16 * kKiB};
}

// One response of an Apache broker can have a large message from each queue.
rpc::BudgetLimits message_limits(const remoting::ServerLimits& limits, bool is_proxy) {
  rpc::BudgetLimits budget = memory_limits(limits);
  if (is_proxy) budget.one_max = std::max(budget.one_max, budget.all_max / 4 * 3);
  return budget;
}

std::string method_path(std::string_view name) { return fmt::format("/apache.rocketmq.v2.MessagingService/{}", name); }

}  // namespace

class FrontEnd::Impl {
 public:
  Impl(boost::asio::io_context& io, const Config& config, const remoting::ServerLimits& limits, Backend backend)
      : context_(std::make_shared<Context>(io, config, std::move(backend), message_limits(limits, config.is_proxy))),
        clients_(context_, limits.connections_max),
        server_(io, server_config(limits)),
        drained_(io, [this] { finish_drain(); }) {
    if (context_->backend.guard) guarded_.emplace(*context_->backend.guard);
  }

  Result<void> load_certificate() {
    if (!context_->config.tls) return {};
    auto watched = net::WatchedTls::server(*context_->config.tls);
    if (!watched) return std::unexpected(watched.error());
    watched_tls_ = std::move(*watched);
    return {};
  }

  Result<void> listen() {
    add("QueryRoute", query_route);
    add("QueryAssignment", query_assignment);
    add("Heartbeat", heartbeat);
    add("NotifyClientTermination", terminate_client);
    add("SendMessage", send_message, context_->config.body_bytes_max + kRequestBytesMax);
    add("EndTransaction", end_transaction);
    add("RecallMessage", recall_message);
    add("ReceiveMessage", receive_message);
    add("AckMessage", ack_message);
    add("ChangeInvisibleDuration", change_invisible_duration);
    add("ForwardMessageToDeadLetterQueue", forward_to_dead_letters);
    add("SyncLiteSubscription", sync_lite_subscription, 4 * kMiB);
    add_telemetry();
    for (const char* name : {"PullMessage", "UpdateOffset", "GetOffset", "QueryOffset"})
      add_unsupported(name, "pull consumers are not supported over gRPC: use a push or simple consumer");
    server_.on_closed([this](std::uint64_t connection) {
      clients_.on_connection_closed(connection);
      if (guarded_) guarded_->on_connection_closed(connection);
    });
    return server_.start();
  }

  net::Endpoint address() const { return {context_->config.listen.value_or(net::Endpoint{}).host, server_.port()}; }
  std::size_t connections() const { return server_.connections(); }

  void drain(std::function<void()> done) {
    constexpr std::chrono::milliseconds kDrainTimeMax{4'500};
    if (done) drain_waiters_.push_back(std::move(done));
    if (is_drained_) return finish_drain();
    if (std::exchange(context_->is_draining, true)) return;
    const bool has_clients = server_.connections() > 0;
    server_.drain(kDrainTimeMax, context_->scope.guard([this, has_clients, deadline = Clock::now() + kDrainTimeMax] {
      clients_.hand_over(deadline, [this, has_clients] {
        clients_.clear();
        // The last long polls may have brought messages, whose release must still reach the brokers.
        drained_.ring_after(std::chrono::milliseconds(has_clients ? 200 : 0));
      });
    }));
    clients_.end_receives();  // After the GOAWAY, so that the next receive goes elsewhere.
  }

  void use_users(messaging::Secrets users) { context_->config.users = std::move(users); }

  void stop() {
    context_->scope.cancel();
    drained_.stop();
    server_.stop();
    clients_.clear();
  }

 private:
  rpc::ServerConfig server_config(const remoting::ServerLimits& limits) {
    const net::Endpoint endpoint = context_->config.listen.value_or(net::Endpoint{});
    return {.host = endpoint.host,
            .port = endpoint.port,
            .limits = {.connections_max = limits.connections_max,
                       .calls = {.all_max = 200'000, .one_max = 20'000, .one_sure = 32},
                       .message_bytes_max = kRequestBytesMax,
                       .unfinished_bytes = memory_limits(limits),
                       .unsent_bytes = memory_limits(limits),
                       .caller_timeout = limits.frame_timeout,
                       .stream_window_bytes = 128 * kKiB},
            .optional_tls = [this] { return tls(); },
            .proxy_protocol_from = limits.proxy_protocol_from,
            .drain_notice = std::chrono::seconds(1),
            .response_status = response_status};
  }

  std::shared_ptr<net::TlsContext> tls() {
    if (watched_tls_) return watched_tls_->current();
    if (generated_tls_) return generated_tls_;
    auto generated = self_signed_context();
    if (generated) generated_tls_ = std::move(*generated);
    if (!generated && context_->log_limit.admit()) spdlog::error("gRPC: {}", generated.error().message);
    return generated_tls_;
  }

  template <class Request>
  using Handler = Outcome<void> (*)(const ClientPtr&, const CallPtr&, Request&);

  template <class Request>
  Outcome<void> handle(Handler<Request> handler, const CallPtr& call, const std::string& bytes) {
    if (context_->config.tls_required && !call->peer().is_secure)
      return reject(v2::FORBIDDEN, "this port requires TLS: turn it on in the client, or set --tls-required=false");
    Request request;
    if (!request.ParseFromString(bytes))
      return reject(v2::BAD_REQUEST, "the request is not a valid {}", request.GetTypeName());
    const auto client = guarded_ ? admit(*call, resources_of(request), bytes.size()) : clients_.client_of(*call);
    if (!client) return std::unexpected(client.error());
    (*client)->hear();  // Only now, because a denied call is no sign of life.
    return handler(*client, call, request);
  }

  Outcome<ClientPtr> admit(const rpc::Call& call, const CallResources& named, std::size_t bytes) {
    const GuardedCall facts{call.peer(), guarded_->user_of(call), named.code, named.topic(), bytes};
    if (auto known = guarded_->authenticate(call, facts); !known) return std::unexpected(known.error());
    auto client = clients_.client_of(call);
    if (!client) return client;
    if (auto allowed = guarded_->authorize(**client, facts, named); !allowed) return std::unexpected(allowed.error());
    return client;
  }

  // Calls `serve(call, bytes)` once the guard can decide. Beyond kWaitingBytesMax it has to decide at once.
  template <class Request, class Serve>
  void when_decidable(const CallPtr& call, const std::string& bytes, const Serve& serve) {
    constexpr std::size_t kWaitingBytesMax = 64 * kMiB;
    Guard* guard = context_->backend.guard.get();
    if (guard == nullptr || !guard->must_wait(guarded_->user_of(*call)) ||
        waiting_bytes_ + bytes.size() > kWaitingBytesMax)
      return serve(call, bytes);
    Request request;
    if (!request.ParseFromString(bytes)) return serve(call, bytes);
    waiting_bytes_ += bytes.size();
    call->pause_reading();
    guard->wait(guarded_->user_of(*call), resources_of(request).topic(),
                context_->scope.guard([this, call, bytes, serve] {
                  waiting_bytes_ -= bytes.size();
                  if (!call->is_open()) return;
                  call->resume_reading();  // It takes effect in a later turn, unless the handler pauses again.
                  serve(call, bytes);
                }));
  }

  template <class Request>
  void add(std::string_view name, Handler<Request> handler, std::size_t bytes_max = kRequestBytesMax) {
    const auto serve = [this, handler](const CallPtr& call, const std::string& bytes) {
      if (const auto taken = handle(handler, call, bytes); !taken) respond(*call, taken.error());
      call->drop_metadata();
    };
    server_.server_stream(
        method_path(name),
        [this, serve](const CallPtr& call, const std::string& bytes) { when_decidable<Request>(call, bytes, serve); },
        {.message_bytes_max = bytes_max, .keep_metadata = true, .finishes_itself = true});
  }

  void add_telemetry() {
    const auto serve = [this](const CallPtr& call, const std::string& bytes) {
      if (const auto taken = handle(on_telemetry, call, bytes); !taken) fail_telemetry(*call, taken.error());
    };
    const auto open = [this, serve](const CallPtr& call) {
      call->on_message = [this, serve, call](const std::string& bytes) {
        when_decidable<v2::TelemetryCommand>(call, bytes, serve);
      };
      call->on_ended = [call] { call->finish({}); };
    };
    server_.both_ways(method_path("Telemetry"), open, {.keep_metadata = true});
  }

  void add_unsupported(std::string_view name, const char* reason) {
    server_.server_stream(method_path(name), [reason](const CallPtr& call, const std::string& /*request*/) {
      respond(*call, Failure{v2::NOT_IMPLEMENTED, reason});
    });
  }

  void finish_drain() {
    is_drained_ = true;
    for (const auto& done : std::exchange(drain_waiters_, {})) done();
  }

  const std::shared_ptr<Context> context_;
  ClientTable clients_;
  std::optional<GuardedCalls> guarded_;
  std::size_t waiting_bytes_ = 0;
  std::shared_ptr<net::WatchedTls> watched_tls_;
  std::shared_ptr<net::TlsContext> generated_tls_;
  rpc::Server server_;
  net::Alarm drained_;
  std::vector<std::function<void()>> drain_waiters_;
  bool is_drained_ = false;
};

Result<std::unique_ptr<FrontEnd>> FrontEnd::start(boost::asio::io_context& io, Config config,
                                                  const remoting::ServerLimits& limits, Backend backend) {
  if (!config.listen) return nullptr;
  // A request to a broker has at most 16 MiB, its header included.
  if (config.is_proxy && (config.body_bytes_max == 0 || config.body_bytes_max > 15 * kMiB))
    return fail(Errc::invalid_argument, "--grpc-message-bytes-max: expected 1 byte to 15mb, got {} bytes",
                config.body_bytes_max);
  const bool is_default = config.is_default_listen;
  auto impl = std::make_unique<Impl>(io, config, limits, std::move(backend));
  if (auto loaded = impl->load_certificate(); !loaded) return std::unexpected(loaded.error());
  const auto listening = impl->listen();
  if (listening) return std::unique_ptr<FrontEnd>(new FrontEnd(std::move(impl)));
  if (!is_default) return std::unexpected(in_context("--grpc-listen", listening.error()));
  spdlog::warn("gRPC clients are not served, because port {} is unavailable; choose another with --grpc-listen",
               kDefaultPort);
  return nullptr;
}

FrontEnd::FrontEnd(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
FrontEnd::~FrontEnd() { stop(); }
net::Endpoint FrontEnd::address() const { return impl_->address(); }
std::size_t FrontEnd::connections() const { return impl_->connections(); }
void FrontEnd::drain(std::function<void()> done) { impl_->drain(std::move(done)); }
void FrontEnd::use_users(decltype(Config::users) users) { impl_->use_users(std::move(users)); }
void FrontEnd::stop() { impl_->stop(); }

}  // namespace gantry::messaging_server
