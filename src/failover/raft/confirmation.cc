#include "raft/confirmation.h"

#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>
#include <utility>

namespace gantry::raft {

namespace asio = boost::asio;
using boost::system::error_code;

Confirmation::Confirmation(asio::io_context& io, std::string address, std::string request, Done done)
    : address_(std::move(address)), request_(std::move(request)), done_(std::move(done)), socket_(io) {}

std::shared_ptr<Confirmation> Confirmation::start(asio::io_context& io, const net::Endpoint& member,
                                                  std::chrono::milliseconds connect_timeout, const Hello& hello,
                                                  std::string_view ticket, Done done) {
  std::string request = encode_preamble(false, kFirstVersion, kHasTicket | kAsksToConfirm) + encode_hello(hello);
  append_frame(request, ticket);
  auto self = std::make_shared<Confirmation>(io, net::to_string(member), std::move(request), std::move(done));
  self->connector_ = net::Connector::start(io, member, connect_timeout, [self](Result<asio::ip::tcp::socket> socket) {
    if (!socket) return self->finish(std::unexpected(socket.error()));
    self->ask(std::move(*socket));
  });
  return self;
}

void Confirmation::ask(asio::ip::tcp::socket socket) {
  socket_ = std::move(socket);
  const auto self = shared_from_this();
  asio::async_write(socket_, asio::buffer(request_), [self](error_code, std::size_t) {});  // A failure ends the read.
  asio::async_read(socket_, asio::buffer(&response_, 1), [self](error_code error, std::size_t) {
    if (!error && self->response_ == kConfirmed) return self->finish({});
    self->finish(fail(Errc::unauthenticated, "{} has not opened this connection", self->address_));
  });
}

void Confirmation::finish(const Result<void>& result) {
  const Done done = done_;
  cancel();
  if (done) done(result);
}

void Confirmation::cancel() {
  done_ = nullptr;
  if (const auto connector = std::exchange(connector_, nullptr)) connector->cancel();
  error_code ignored;
  static_cast<void>(socket_.close(ignored));
}

}  // namespace gantry::raft
