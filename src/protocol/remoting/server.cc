#include "remoting/server.h"

#include <spdlog/spdlog.h>

#include <deque>
#include <utility>

#include "net/acceptor.h"
#include "net/endpoint.h"
#include "remoting/connection.h"
#include "remoting/first_byte.h"
#include "remoting/hub.h"

namespace gantry::remoting {

namespace asio = boost::asio;
using asio::ip::tcp;

namespace {
constexpr std::size_t kPendingMax = 1'024;  // requests of ours to one client without an answer
// Connections beyond the limit that may say yet that they are the other protocol's.
constexpr std::size_t kUnheardMax = 64;
}  // namespace

class Server::Impl final : public Hub {
 public:
  Impl(asio::io_context& io, ServerConfig config)
      : Hub(io, config.limits, kPendingMax, config.open), config_(std::move(config)) {}

  Result<void> start() {
    if (acceptor_) return fail(Errc::already_exists, "the server on {} was started already", config_.host);
    auto acceptor = net::Acceptor::listen(io(), config_.host, config_.port);
    if (!acceptor) return std::unexpected(acceptor.error());
    acceptor_ = std::move(*acceptor);
    acceptor_->start([weak = weak_from_this()](tcp::socket socket, tcp::endpoint remote) {
      if (auto self = weak.lock()) static_cast<Impl&>(*self).accepted(std::move(socket), remote);
    });
    return {};
  }

  std::uint16_t port() const { return acceptor_ ? acceptor_->local_endpoint().port() : 0; }

  void stop_accepting() {
    if (acceptor_) acceptor_->stop();
  }

  void stop() {
    stop_accepting();
    for (const auto& one : std::exchange(unheard_, {})) one->close();
    close_all({Errc::cancelled, "the server stops"});
  }

  void use_tls(std::shared_ptr<net::TlsContext> tls) { config_.tls = std::move(tls); }

  ServerStats stats() const { return {connections(), accepted_, refused_}; }

 private:
  void accepted(tcp::socket socket, const tcp::endpoint& remote) {
    ++accepted_;
    if (open() < limits().connections_max) {
      return add(net::to_string(remote), remote)->serve(std::move(socket), config_);
    }
    if (!config_.other) return refuse(remote);
    // Who speaks the other protocol is no client, and clients that are many do not keep him out. The oldest of those that say
    // nothing makes room.
    if (unheard_.size() >= kUnheardMax) {
      refuse(unheard_.front()->remote);
      unheard_.front()->close();
      unheard_.pop_front();
    }
    const auto& one = unheard_.emplace_back(std::make_shared<Unheard>(std::move(socket), remote));
    wait_for_first_byte(one->socket,
                        [weak = weak_from_this(), one](const boost::system::error_code& error, char first) {
                          const auto self = std::static_pointer_cast<Impl>(weak.lock());
                          if (self) self->heard(one, !error && first == self->config_.other->first_byte);
                        });
  }

  void refuse(const tcp::endpoint& remote) {
    ++refused_;
    if (refused_log_.admit()) {
      spdlog::warn("rejected a connection from {}: the limit of {} is reached; {} rejected so far",
                   net::to_string(remote), open(), refused_);
    }
  }

  struct Unheard {
    tcp::socket socket;
    tcp::endpoint remote;

    void close() {
      boost::system::error_code ignored;
      socket.close(ignored);
    }
  };

  void heard(const std::shared_ptr<Unheard>& one, bool speaks_other) {
    if (std::erase(unheard_, one) == 0) return;  // it made room
    if (!speaks_other) return refuse(one->remote);
    config_.other->take(std::move(one->socket), one->remote);
  }

  ServerConfig config_;
  std::shared_ptr<net::Acceptor> acceptor_;
  std::deque<std::shared_ptr<Unheard>> unheard_;
  std::uint64_t accepted_ = 0;
  std::uint64_t refused_ = 0;
  net::LogLimit refused_log_;
};

Server::Server(asio::io_context& io, ServerConfig config) : impl_(std::make_shared<Impl>(io, std::move(config))) {}

Server::~Server() { stop(); }

void Server::handle(std::int32_t request_code, Handler handler) { impl_->handle(request_code, std::move(handler)); }

void Server::handle_others(Handler handler) { impl_->handle_others(std::move(handler)); }

void Server::use_shortcut(Shortcut shortcut) { impl_->use_shortcut(std::move(shortcut)); }

void Server::authorize(std::function<Result<void>(const wire::Command&, const Peer&)> check) {
  impl_->authorize(std::move(check));
}

void Server::on_closed(std::function<void(const std::shared_ptr<Peer>&, const Closing&)> callback) {
  impl_->on_closed(std::move(callback));
}

void Server::on_writable(std::function<void(const std::shared_ptr<Peer>&)> callback) {
  impl_->on_writable(std::move(callback));
}

Result<void> Server::start() { return impl_->start(); }

void Server::use_tls(std::shared_ptr<net::TlsContext> tls) { impl_->use_tls(std::move(tls)); }

std::uint16_t Server::port() const { return impl_->port(); }

void Server::stop_accepting() { impl_->stop_accepting(); }

void Server::stop() { impl_->stop(); }

ServerStats Server::stats() const { return impl_->stats(); }

}  // namespace gantry::remoting
