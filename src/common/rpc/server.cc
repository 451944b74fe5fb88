#include "rpc/server.h"

#include <google/protobuf/stubs/common.h>
#include <spdlog/spdlog.h>

#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/cancellation_signal.hpp>
#include <boost/asio/co_spawn.hpp>
#include <map>
#include <set>
#include <utility>

#include "net/acceptor.h"
#include "net/endpoint.h"
#include "net/log_limit.h"
#include "net/scope.h"
#include "net/spawn.h"
#include "rpc/connection.h"
#include "rpc/preamble.h"

#if GOOGLE_PROTOBUF_VERSION >= 4022000
#include <absl/log/globals.h>
#else
#include <google/protobuf/stubs/logging.h>
#endif

namespace gantry::rpc {

namespace asio = boost::asio;
using asio::ip::tcp;

namespace {

constexpr std::chrono::milliseconds kLookForEnd{10};

// Protobuf writes a line to standard error for each invalid string that a caller sends. The caller gets a status.
void silence_protobuf() {
#if GOOGLE_PROTOBUF_VERSION >= 4022000
  absl::SetMinLogLevel(absl::LogSeverityAtLeast::kFatal);
#else
  static const google::protobuf::LogSilencer silencer;
#endif
}

// Takes the one message of a call and hands it on.
void take_one(const std::shared_ptr<Call>& call, std::function<void(std::shared_ptr<Call>, std::string)> handler) {
  auto taken = std::make_shared<bool>(false);
  std::weak_ptr<Call> weak = call;  // the call holds its callbacks
  call->on_message = [weak, taken, handler = std::move(handler)](std::string message) {
    auto call = weak.lock();
    if (!call) return;
    if (std::exchange(*taken, true)) return call->finish({Code::internal, "expected one message, got more"});
    handler(std::move(call), std::move(message));
  };
  call->on_ended = [weak, taken] {
    if (auto call = weak.lock(); call && !*taken) call->finish({Code::internal, "expected one message, got none"});
  };
}

void run_unary(asio::io_context& io, asio::awaitable<Result<std::string>> handler, const std::shared_ptr<Call>& call,
               bool cancellable, std::shared_ptr<void> held) {
  const auto cancel = cancellable ? std::make_shared<asio::cancellation_signal>() : nullptr;
  if (cancel) call->on_gone = [cancel] { cancel->emit(asio::cancellation_type::terminal); };
  auto respond = [call, cancel, held = std::move(held)](std::exception_ptr thrown, Result<std::string> response) {
    call->on_gone = nullptr;
    if (cancel && !call->is_open()) return;  // A cancelled coroutine ends with an exception, which is no fault.
    if (thrown) {
      net::log_escaped("a gRPC handler", thrown);
      return call->finish({Code::internal, "a fault of the server, see its log"});
    }
    if (!response) return call->finish(to_status(response.error()));
    call->send(*response);
    call->finish({});
  };
  asio::co_spawn(io, std::move(handler),
                 asio::bind_cancellation_slot(cancel ? cancel->slot() : asio::cancellation_slot(), std::move(respond)));
}

}  // namespace

class Server::Impl final : public CallTable, public std::enable_shared_from_this<Impl> {
 public:
  Impl(asio::io_context& io, ServerConfig config)
      : io_(io), config_(std::move(config)), budgets_(std::make_unique<Budgets>(config_.limits)) {}

  std::map<std::string, Method, std::less<>>& methods() { return methods_; }
  asio::io_context& io() { return io_; }
  std::shared_ptr<void> hold_handler() { return scope_.hold("a gRPC handler", shared_from_this()); }
  std::uint16_t port() const { return acceptor_ ? acceptor_->local_endpoint().port() : 0; }
  std::size_t connections() const { return connections_.size(); }
  std::size_t calls() const { return budgets_->calls.used(); }

  Result<void> start() {
    for (auto& [path, method] : methods_) {
      method.counts = &call_counts(path);
      method.response_status = config_.response_status;
    }
    auto acceptor = net::Acceptor::listen(io_, config_.host, config_.port);
    if (!acceptor) return std::unexpected(acceptor.error());
    acceptor_ = std::move(*acceptor);
    acceptor_->start([weak = weak_from_this()](tcp::socket socket, const tcp::endpoint& remote) {
      if (auto self = weak.lock()) self->accepted(std::move(socket), remote);
    });
    return {};
  }

  void drain(std::chrono::milliseconds bound, std::function<void()> done) {
    stop_accepting();
    const auto now = std::chrono::steady_clock::now();
    if (config_.drain_notice.count() > 0) {
      for (const auto& [key, connection] : connections_) connection->announce_drain();
    }
    wait_for_end(now + config_.drain_notice, now + bound, std::move(done));
  }

  void on_closed(std::function<void(std::uint64_t)> callback) { on_closed_ = std::move(callback); }

  void stop() {
    stop_accepting();
    // let go of here, because what each posts when it is closed may never run: it holds us
    for (const auto& [key, connection] : std::exchange(connections_, {})) connection->close();
    scope_.cancel();
  }

  Budgets& budgets() override { return *budgets_; }
  void closed(Connection* connection) override {
    if (connections_.erase(connection) > 0 && on_closed_) on_closed_(connection->id());
  }
  void refused(const std::string& remote, const std::string& why) override {
    if (log_limit_.admit()) spdlog::warn("gRPC: a caller at {} was refused: {}", remote, why);
  }

  const Method* find(const std::string& method) override {
    const auto found = methods_.find(method);
    return found == methods_.end() ? nullptr : &found->second;
  }

 private:
  void stop_accepting() {
    if (acceptor_) acceptor_->stop();
    for (const auto& preamble : std::exchange(preambles_, {})) preamble->close();
  }

  void accepted(tcp::socket socket, const tcp::endpoint& remote) {
    if (const std::size_t open = connections_.size() + preambles_.size(); open >= config_.limits.connections_max) {
      if (log_limit_.admit())
        spdlog::warn("rejected a gRPC connection from {}: the limit of {} is reached", net::to_string(remote), open);
      return;
    }
    boost::system::error_code ignored;
    Peer peer{.connection = ++last_id_, .remote = remote, .local = net::unmapped(socket.local_endpoint(ignored))};
    const bool is_balancer = net::is_in_subnets(remote.address(), config_.proxy_protocol_from);
    if (!config_.optional_tls && !is_balancer) return serve(std::move(socket), std::move(peer), false);
    const auto preamble = *preambles_.insert(std::make_shared<Preamble>(std::move(socket), std::move(peer))).first;
    preamble->read(is_balancer, config_.limits.handshake_timeout,
                   [weak = weak_from_this(), preamble](Result<bool> tls) {
                     const auto self = weak.lock();
                     if (!self || self->preambles_.erase(preamble) == 0) return;
                     if (tls) return self->serve(preamble->take_socket(), preamble->peer(), *tls);
                     if (tls.error().code == Errc::invalid_argument)
                       self->refused(net::to_string(preamble->peer().remote), tls.error().message);
                   });
  }

  void serve(tcp::socket socket, Peer peer, bool speaks_tls) {
    std::shared_ptr<net::TlsContext> tls;
    if (!config_.optional_tls) {
      if (config_.tls) tls = config_.tls->current();
    } else if (speaks_tls) {
      tls = config_.optional_tls();
      if (!tls) return;
    }
    auto connection = std::make_shared<Connection>(io_, std::move(socket), net::to_string(peer.remote), std::move(tls),
                                                   shared_from_this(), config_.limits);
    connection->identify(std::move(peer));
    connections_[connection.get()] = connection;
    connection->start(scope_);
  }

  void wait_for_end(std::chrono::steady_clock::time_point notice_ends, std::chrono::steady_clock::time_point deadline,
                    std::function<void()> done) {
    if (std::chrono::steady_clock::now() >= notice_ends) {
      const auto connections = connections_;
      for (const auto& [key, connection] : connections) connection->drain();
    }
    if (connections_.empty() || std::chrono::steady_clock::now() >= deadline) {
      stop();
      return done();
    }
    scope_.after(kLookForEnd, [self = shared_from_this(), notice_ends, deadline, done = std::move(done)]() mutable {
      self->wait_for_end(notice_ends, deadline, std::move(done));
    });
  }

  asio::io_context& io_;
  ServerConfig config_;
  std::map<std::string, Method, std::less<>> methods_;
  std::shared_ptr<net::Acceptor> acceptor_;
  std::unique_ptr<Budgets> budgets_;
  std::map<Connection*, std::shared_ptr<Connection>> connections_;
  std::set<std::shared_ptr<Preamble>> preambles_;
  std::uint64_t last_id_ = 0;
  std::function<void(std::uint64_t)> on_closed_;
  net::LogLimit log_limit_;
  net::Scope scope_{io_};
};

Server::Server(asio::io_context& io, ServerConfig config) : impl_(std::make_shared<Impl>(io, std::move(config))) {
  silence_protobuf();
}
Server::~Server() {
  impl_->stop();
  impl_->methods().clear();  // they may hold who holds us
}

void Server::unary(std::string method, Unary handler, MethodOptions options) {
  const ServerStream run = [&impl = *impl_, handler = std::make_shared<Unary>(std::move(handler))](
                               std::shared_ptr<Call> call, std::string request) {
    run_unary(impl.io(), (*handler)(std::move(request)), call, false, impl.hold_handler());
  };
  impl_->methods()[std::move(method)] = {[run](std::shared_ptr<Call> call) { take_one(call, run); }, options, false};
}
void Server::cancellable_unary(std::string method, CancellableUnary handler, MethodOptions options) {
  const ServerStream run = [&impl = *impl_, handler = std::make_shared<CancellableUnary>(std::move(handler))](
                               std::shared_ptr<Call> call, std::string request) {
    run_unary(impl.io(), (*handler)(call, std::move(request)), call, true, impl.hold_handler());
  };
  impl_->methods()[std::move(method)] = {[run](std::shared_ptr<Call> call) { take_one(call, run); }, options, false};
}
void Server::server_stream(std::string method, ServerStream handler, MethodOptions options) {
  both_ways(std::move(method), [handler](std::shared_ptr<Call> call) { take_one(call, handler); }, options);
}
void Server::both_ways(std::string method, BothWays handler, MethodOptions options) {
  impl_->methods()[std::move(method)] = {std::move(handler), options, true};
}
void Server::on_closed(std::function<void(std::uint64_t)> callback) { impl_->on_closed(std::move(callback)); }
Result<void> Server::start() { return impl_->start(); }
std::uint16_t Server::port() const { return impl_->port(); }
std::size_t Server::connections() const { return impl_->connections(); }
std::size_t Server::calls() const { return impl_->calls(); }
void Server::drain(std::chrono::milliseconds bound, std::function<void()> done) {
  impl_->drain(bound, std::move(done));
}
void Server::stop() { impl_->stop(); }

}  // namespace gantry::rpc
