#include "net/connector.h"

#include <algorithm>
#include <boost/asio/post.hpp>

#include "net/destinations.h"
#include "net/refusal.h"
#include "net/resolver.h"
#include "net/socket_options.h"

namespace gantry::net {

namespace asio = boost::asio;
using asio::ip::tcp;
using boost::system::error_code;

namespace {
constexpr std::size_t kAddressesMax = 16;

// No descriptor, port or memory left here: it says nothing of the other side.
bool is_own_shortage(const error_code& error) {
  namespace errc = boost::system::errc;
  return error == errc::too_many_files_open || error == errc::too_many_files_open_in_system ||
         error == errc::address_not_available || error == errc::no_buffer_space || error == errc::not_enough_memory;
}

}  // namespace

Connector::Connector(asio::io_context& io, Endpoint to, Connected done)
    : socket_(io), timer_(io), to_(std::move(to)), done_(std::move(done)) {}

std::shared_ptr<Connector> Connector::start(asio::io_context& io, Endpoint to, std::chrono::milliseconds timeout,
                                            Connected done) {
  auto self = std::make_shared<Connector>(io, std::move(to), std::move(done));
  self->timeout_ = timeout;
  self->deadline_ = std::chrono::steady_clock::now() + timeout;
  asio::post(io, [self] {
    if (self->done_) self->resolve();
  });
  return self;
}

void Connector::cancel() {
  done_ = nullptr;
  if (lookup_) lookup_->cancel();
  error_code ignored;
  socket_.close(ignored);
  timer_.cancel();
}

void Connector::resolve() {
  error_code is_name;
  const auto literal = asio::ip::make_address(to_.host, is_name);
  if (!is_name) {
    addresses_.emplace_back(literal, to_.port);
    return try_next();
  }
  lookup_ = Lookup::start(socket_.get_executor(), to_.host, timeout_);
  lookup_->async_wait([self = shared_from_this()](error_code) {
    const auto found = std::exchange(self->lookup_, nullptr)->result();
    if (!self->done_) return;
    if (found) {
      for (const auto& address : *found) {
        if (self->addresses_.size() < kAddressesMax) self->addresses_.emplace_back(address, self->to_.port);
      }
    } else {
      self->note_failure(found.error().message, found.error().code == Errc::resource_exhausted);
    }
    self->try_next();
  });
}

// Each address gets an equal share of what is left, so that one that swallows packets does not starve the others.
void Connector::arm() {
  const auto left = deadline_ - std::chrono::steady_clock::now();
  const std::size_t to_try = std::max<std::size_t>(1, addresses_.size() - next_ + 1);
  timer_.expires_after(left / static_cast<int>(to_try));
  timer_.async_wait([self = shared_from_this()](error_code error) {
    if (error || !self->done_) return;
    error_code ignored;
    self->socket_.close(ignored);  // the attempt ends with operation_aborted and goes on to the next address
  });
}

// An attempt that reached the network says more than one that could not start, as for IPv6 on a host without it.
void Connector::note_failure(std::string reason, bool is_own_shortage) {
  if (is_own_shortage && !own_shortage_) return;
  last_error_ = std::move(reason);
  own_shortage_ = is_own_shortage;
}

void Connector::try_next() {
  if (next_ == addresses_.size()) {
    return finish(fail(own_shortage_ ? Errc::resource_exhausted : Errc::unavailable, "{} {}: {}", kCannotConnect,
                       to_string(to_), last_error_));
  }
  const tcp::endpoint address = addresses_[next_++];
  if (const auto allowed = check_destination(to_.host, address.address()); !allowed) {
    note_failure(allowed.error().message, false);
    return try_next();
  }
  arm();
  socket_.async_connect(address, [self = shared_from_this()](error_code error) {
    if (!self->done_) return;
    if (!error && self->socket_.is_open()) {
      set_options(self->socket_);
      return self->finish(std::move(self->socket_));
    }
    const bool timed_out = !error || error == asio::error::operation_aborted;
    std::string reason = error == asio::error::connection_refused ? std::string(kConnectionRefused) : error.message();
    if (timed_out) reason = fmt::format("no answer within {} ms", self->timeout_.count());
    self->note_failure(std::move(reason), is_own_shortage(error));
    error_code ignored;
    self->socket_.close(ignored);
    self->try_next();
  });
}

void Connector::finish(Result<tcp::socket> result) {
  timer_.cancel();
  auto done = std::exchange(done_, nullptr);
  done(std::move(result));
}

}  // namespace gantry::net
