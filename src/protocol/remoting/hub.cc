#include "remoting/hub.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <atomic>
#include <boost/asio/post.hpp>

#include "base/invariant.h"
#include "remoting/connection.h"
#include "wire/codes.h"

namespace gantry::remoting {

namespace {

// How exact deadlines are. It grows with the connections, so that looking at all of them stays under 1 % of a core.
constexpr auto kCoarseness = std::chrono::milliseconds(10);
constexpr auto kCoarsenessPerConnection = std::chrono::microseconds(10);

std::uint64_t next_id() {
  static std::atomic<std::uint64_t> last{0};
  return ++last;
}

}  // namespace

Hub::Hub(boost::asio::io_context& io, const ServerLimits& limits, std::size_t pending_max,
         std::shared_ptr<std::size_t> open)
    : io_(io),
      limits_(limits),
      pending_max_(pending_max),
      budget_(boost::asio::use_service<MemoryBudget>(io)),
      open_(open ? std::move(open) : std::make_shared<std::size_t>(0)),
      timer_(io) {
  budget_.lower_limit(limits.memory_bytes_max);
}

Hub::~Hub() { budget_.remove_orphaned(left_bytes_); }

std::shared_ptr<Connection> Hub::add(std::string address, boost::asio::ip::tcp::endpoint endpoint) {
  auto connection =
      std::make_shared<Connection>(shared_from_this(), next_id(), std::move(address), std::move(endpoint));
  connections_.emplace(connection->id(), connection);
  ++*open_;
  return connection;
}

void Hub::dispatch(const std::shared_ptr<Connection>& from, wire::Command&& command, std::size_t frame_bytes) {
  Reply reply(command,
              [from, frame_bytes](wire::Command&& response) { from->answer(std::move(response), frame_bytes); });
  if (authorize_) {
    if (auto allowed = authorize_(command, *from); !allowed) return reply.fail(allowed.error());
  }
  const std::int32_t code = command.code;
  const auto found = handlers_.find(code);
  const Handler& handler = found != handlers_.end() ? found->second : others_;
  if (!handler) {
    return reply.send(wire::response_code::kRequestCodeNotSupported,
                      fmt::format("request code {} is not supported", code));
  }
  try {
    handler(Request{std::move(command), from, std::move(reply)});
  } catch (const std::exception& error) {
    // the reply went down with the handler and has answered SYSTEM_ERROR
    report_internal_error(fmt::format("the handler of request code {} threw: {}", code, error.what()));
  }
}

bool Hub::run_shortcut(std::string_view frame, const Peer& from) {
  try {
    return shortcut_(frame, from);
  } catch (const std::exception& error) {
    report_internal_error(fmt::format("the shortcut for a one-way request threw: {}", error.what()));
    return true;
  }
}

void Hub::closed(Connection& connection, const Closing& closing) {
  const auto found = connections_.find(connection.id());
  if (found == connections_.end()) return;
  auto keep = std::move(found->second);
  connections_.erase(found);
  --*open_;
  log_closed(connection, closing.why);
  if (stopped_ || !on_closed_) return;
  boost::asio::post(io_, [hub = shared_from_this(), peer = std::shared_ptr<Peer>(std::move(keep)), closing] {
    if (!hub->stopped_) hub->on_closed_(peer, closing);
  });
}

std::string Hub::timeout_reason(const Connection& connection) const {
  return fmt::format("no answer from {} in time", connection.address());
}

void Hub::writable(const std::shared_ptr<Connection>& connection) {
  if (!on_writable_) return;
  boost::asio::post(io_, [hub = shared_from_this(), peer = std::shared_ptr<Peer>(connection)] {
    if (!hub->stopped_) hub->on_writable_(peer);
  });
}

void Hub::log_closed(const Connection& connection, const Error& why) {
  if (why.code == Errc::cancelled || why.code == Errc::unavailable) {
    spdlog::debug("{}: {}", connection.address(), why.message);
    return;
  }
  constexpr std::chrono::minutes kSayAgain{1};
  std::string text = fmt::format("{} {}", connection.address(), why.message);
  const auto now = Clock::now();
  if (text == last_closed_ && now - last_closed_at_ < kSayAgain) return;
  if (auto left_out = log_limit_.admit()) {
    last_closed_ = std::move(text);
    last_closed_at_ = now;
    spdlog::warn("closed the connection with {}: {}{}", connection.address(), why.message,
                 *left_out == 0 ? "" : fmt::format(" ({} such lines left out)", *left_out));
  }
}

void Hub::log_lost_messages(const Connection& connection, std::size_t bytes, const Error& why) {
  if (!lost_log_.admit()) return;
  spdlog::warn("one-way messages to {} may be lost, because {} bytes were not sent: {}", connection.address(), bytes,
               why.message);
}

void Hub::close_all(const Error& why) {
  stopped_ = true;
  timer_.cancel();
  armed_ = Clock::time_point::min();  // nothing arms the timer any more
  while (!connections_.empty()) {
    auto connection = connections_.begin()->second;
    connection->finish(why);
  }
}

void Hub::go_on_without_client(std::size_t bytes) {
  left_bytes_ += bytes;
  budget_.add_orphaned(bytes);
}

void Hub::ended_without_client(std::size_t bytes) {
  left_bytes_ -= bytes;
  budget_.remove_orphaned(bytes);
}

void Hub::wake_by(Clock::time_point time) {
  if (time >= armed_) return;
  armed_ = time;
  const Clock::duration gap = kCoarseness + kCoarsenessPerConnection * static_cast<int>(connections_.size());
  const Clock::time_point soonest = checked_ == Clock::time_point::min() ? checked_ : checked_ + gap;
  timer_.expires_at(std::max(time, soonest));
  timer_.async_wait([weak = weak_from_this()](boost::system::error_code error) {
    auto hub = weak.lock();
    if (!error && hub) hub->check_all();
  });
}

void Hub::check_all() {
  checked_ = Clock::now();
  armed_ = Clock::time_point::max();
  auto next = Clock::time_point::max();
  for (auto each = connections_.begin(); each != connections_.end();) {
    auto connection = (each++)->second;  // it may close, which takes it out of the map
    next = std::min(next, connection->check(checked_));
  }
  wake_by(next);
}

}  // namespace gantry::remoting
