#include "remoting/connection.h"

#include <netinet/tcp.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <boost/asio/ssl/error.hpp>

#include "base/invariant.h"
#include "net/endpoint.h"
#include "net/proxy_protocol.h"
#include "net/socket_options.h"
#include "net/tls_record.h"
#include "wire/codes.h"
#include "wire/frame_errors.h"

namespace gantry::remoting {

namespace asio = boost::asio;
using boost::system::error_code;

namespace {

// What has gathered is written at the end of a turn, but no later than when it is this much: the peer then works on the
// first while we make the rest. Otherwise the two of them take turns, and one core is idle.
constexpr std::size_t kFramesPerWrite = 16;
constexpr std::size_t kBytesPerWrite = 64 * 1024;
constexpr std::chrono::seconds kLeaveTime{5};
// When this part of unsent_bytes_max is unsent, reading pauses, and is_writable() ends; it begins again at half of that.
constexpr std::size_t kBackpressure = 8;
// From the first part of it on, a client's connection has no room(). From the second, it takes no more requests.
constexpr std::size_t kOnewayPart = 4, kRequestPart = 2;
// Shorter than the time after which the memory budget closes a stalled connection.
constexpr std::chrono::seconds kStalledAfter{1};

// While a hub has at most this many connections, each waits for data with a large read buffer, and otherwise with a
// small one. To wait without any, Asio would call epoll_ctl for every read, which also reports a writable socket again.
std::size_t buffered_waits_max(const ServerLimits& limits) {
  constexpr std::size_t kConnections = 64, kPartOfMemory = 64;
  return std::min(kConnections, limits.memory_bytes_max / kPartOfMemory / BufferPool::kBytes);
}

// A broker passes these requests on to one of its clients, and responds only when that client has.
bool is_relayed_to_a_client(std::int32_t code) {
  switch (code) {
    case wire::request_code::kGetConsumerRunningInfo:
    case wire::request_code::kConsumeMessageDirectly:
    case wire::request_code::kInvokeBrokerToGetConsumerStatus:
    case wire::request_code::kSendReplyMessage:
    case wire::request_code::kSendReplyMessageV2: return true;
    default: return false;
  }
}

bool stores_a_message(std::int32_t code) {
  return code == wire::request_code::kSendMessage || code == wire::request_code::kSendMessageV2 ||
         code == wire::request_code::kSendBatchMessage;
}

// The connections that the frames of one read have written to. They are flushed as soon as those frames are handled:
// Asio would poll for events before it ran a posted flush.
struct ReadTurn {
  bool is_open = false;
  std::vector<std::shared_ptr<Connection>> to_flush;
};
thread_local ReadTurn read_turn;

void call_back(ResponseCallback& done, Result<wire::Command>&& result) {
  try {
    done(std::move(result));
  } catch (const std::exception& error) {
    report_internal_error(fmt::format("the callback of a response threw: {}", error.what()));
  }
}

// Later, so that nobody is called from within the call that he makes.
void call_back_soon(asio::io_context& io, std::vector<ResponseCallback> all, const Error& why) {
  if (all.empty()) return;
  asio::post(io, [all = std::move(all), why]() mutable {
    for (ResponseCallback& done : all) call_back(done, std::unexpected(why));
  });
}

}  // namespace

Connection::Connection(std::shared_ptr<Hub> hub, std::uint64_t id, std::string address, Tcp::endpoint endpoint)
    : hub_(std::move(hub)),
      budget_(hub_->budget()),
      id_(id),
      address_(std::move(address)),
      endpoint_(std::move(endpoint)),
      socket_(hub_->io()),
      received_(hub_->buffers()),
      active_(Clock::now()),
      unsent_(hub_->spare_piece()) {
  budget_.add(*this);
}

Connection::Tcp::endpoint Connection::local_endpoint() const {
  if (proxied_destination_) return *proxied_destination_;
  error_code none;
  return net::unmapped(socket_.local_endpoint(none));
}

// ---- reading

void Connection::read() {
  const bool sparing = !tls_ && hub_->connections() > buffered_waits_max(hub_->limits());
  if (!tls_ && !sparing) {
    received_.trim();
    received_.widen(whole_);
  }
  if (tls_ && received_.capacity() > BufferPool::kBytes) received_.trim();
  const auto room = sparing ? received_.prepare_small(whole_) : received_.prepare(whole_);
  recharge();
  if (state_ == State::closed) return received_.discard();
  auto done = [self = shared_from_this()](error_code error, std::size_t bytes) {
    if (error) self->lose(error);
    if (self->state_ != State::closed) self->on_read(bytes);
    if (self->state_ == State::closed) return self->received_.discard();
    if (self->state_ == State::open && !self->paused_) self->read();
  };
  if (!tls_) return socket_.async_read_some(asio::buffer(room.data(), room.size()), std::move(done));
  tls_->async_read_some(asio::buffer(room.data(), room.size()),
                        [tls = tls_->native_handle(), room, done = std::move(done)](error_code error, std::size_t bytes) {
                          done(error, error ? bytes : bytes + net::read_received_records(tls, room.subspan(bytes)));
                        });
}

void Connection::on_read(std::size_t bytes) {
  received_.commit(bytes);
  note_transfer(bytes);
  active_ = Clock::now();
  if (heard_) heard_ = active_;
  ReadTurn& turn = read_turn;
  const auto end_turn = [&turn] {
    turn.is_open = false;
    for (const auto& connection : turn.to_flush) {
      connection->flush_posted_ = false;
      connection->flush();
    }
    turn.to_flush.clear();
  };
  turn.is_open = true;
  try {
    cut();
  } catch (...) {
    end_turn();
    throw;
  }
  end_turn();
}

bool Connection::cut() {
  const auto hub = hub_;  // a handler may close this connection, and even stop and destroy its server
  const auto& limits = hub->limits();
  bool any = false;
  cutting_ = true;
  while (state_ == State::open) {
    if (overloaded()) {
      paused_ = true;
      break;
    }
    const std::string_view bytes = received_.view();
    whole_ = 0;
    if (bytes.empty()) break;
    const auto whole = wire::frame_size(bytes, limits.frame);
    if (!whole && !tls_context_ && net::starts_tls_handshake(bytes)) {
      shut({Errc::invalid_argument,
            "the client speaks TLS, but this port has no certificate: start the server with --tls-cert and --tls-key, "
            "or turn TLS off in the client (Java: -Dtls.enable=false)"});
      break;
    }
    if (!whole && net::starts_proxy_header(bytes)) {
      shut({Errc::permission_denied,
            "unexpected PROXY protocol header: give the load balancer's address to --proxy-protocol-from of gantry "
            "proxy or gantry broker, or turn the PROXY protocol off in the load balancer"});
      break;
    }
    if (!whole) {
      shut(in_context(wire::kUnreadableFrame, whole.error()));
      break;
    }
    whole_ = whole->value_or(0);
    if (whole_ == 0 || !reserve_frame() || whole_ > bytes.size()) break;
    reserved_ = 0;
    const std::string_view frame = bytes.substr(0, whole_);
    if (!leave_by_ && hub->takes_shortcut(frame, *this)) {
      received_.consume(whole_);
      any = true;
      continue;
    }
    auto command = wire::decode_frame(frame, limits.frame);
    if (!command) {
      shut(in_context(wire::kUnreadableFrame, command.error()));
      break;
    }
    received_.consume(whole_);
    any = true;
    receive(std::move(*command), whole_);
  }
  cutting_ = false;
  if (state_ == State::closed) return false;

  if (paused_ || received_.view().empty()) {
    frame_begun_.reset();
  } else if (any || !frame_begun_) {
    frame_begun_ = active_;
    hub_->wake_by(active_ + limits.frame_timeout);
  }
  if (!paused_) return true;
  received_.trim();
  recharge();
  return false;
}

void Connection::receive(wire::Command&& command, std::size_t frame_bytes) {
  if (command.is_response()) {
    // none waits: it was answered twice, or its request has timed out
    auto done = pending_.take(command.opaque);
    if (!done) return;
    if (command.code == wire::response_code::kGoAway)
      return call_back(*done, fail(Errc::unavailable, "{} is stopping, and takes no requests", address()));
    call_back(*done, std::move(command));
    return;
  }
  if (leave_by_) return;
  ++in_flight_;
  in_flight_bytes_ += frame_bytes;
  hub_->dispatch(shared_from_this(), std::move(command), frame_bytes);
}

bool Connection::overloaded() const {
  if (held_ || waits_for_memory()) return true;
  const auto& limits = hub_->limits();
  // Only who answers may stop reading because nothing is taken: two ends that both did would wait for each other.
  const bool answers = !heard_;  // a client's connection knows when it heard of its server
  return in_flight_ >= limits.in_flight_max || in_flight_bytes_ >= limits.in_flight_bytes_max ||
         (answers && unsent_.bytes() >= limits.unsent_bytes_max / kBackpressure);
}

void Connection::resume() {
  if (!paused_ || cutting_ || state_ != State::open || overloaded()) return;
  paused_ = false;
  asio::post(hub_->io(), [self = shared_from_this()] {
    if (self->state_ != State::open || self->paused_) return;
    self->active_ = Clock::now();
    if (self->cut()) self->read();
  });
}

void Connection::pause_reading() { held_ = true; }

void Connection::resume_reading() {
  if (std::exchange(held_, false) && state_ != State::closed) resume();
}

// ---- answering and sending

void Connection::answer(wire::Command&& response, std::size_t frame_bytes) {
  --in_flight_;
  in_flight_bytes_ -= frame_bytes;
  if (state_ == State::closed) {
    const std::size_t freed = orphaned_bytes_ - std::min(orphaned_bytes_, request_bytes());
    orphaned_bytes_ -= freed;
    if (const auto hub = left_.lock()) hub->ended_without_client(freed);
    return;
  }
  if (response.is_oneway()) {
    if (!cutting_) recharge();
    return resume();
  }
  const std::int32_t opaque = response.opaque;
  const wire::Serialization serialization = response.serialization;
  if (!enqueue(std::move(response)) && state_ == State::open) {
    wire::Command substitute;
    substitute.opaque = opaque;
    substitute.serialization = serialization;
    substitute.flag = wire::Command::kResponseFlag;
    substitute.version = wire::kVersion;
    substitute.code = wire::response_code::kSystemError;
    substitute.remark = "the response cannot be expressed on the wire";
    enqueue(std::move(substitute));
  }
  if (state_ != State::closed) resume();
}

bool Connection::slow(std::size_t part) const { return unsent_.bytes() >= hub_->limits().unsent_bytes_max / part; }

bool Connection::send_oneway(wire::Command request) {
  if (state_ == State::closed) return false;
  // a server's connection is closed at the limit, as one whose client reads nothing; behind a client's there are others' requests
  if (heard_ && slow(kRequestPart)) {
    if (dropped_log_.admit()) spdlog::warn("{} reads too slowly, so a one-way request was dropped", address_);
    return false;
  }
  request.flag |= wire::Command::kOnewayFlag;
  request.opaque = pending_.next();
  if (stores_a_message(request.code) && !std::exchange(carries_oneway_messages_, true)) extend_tcp_timeout();
  return enqueue(std::move(request));
}

UpstreamPeer::Room Connection::room() const {
  if (state_ == State::closed) return Room::available;  // The next request opens a new connection.
  if (slow(kOnewayPart)) return Room::none;
  if (budget_.allows(unsent_.held_bytes())) return Room::available;
  return Clock::now() - active_ < kStalledAfter ? Room::soon : Room::none;
}

void Connection::send_request(wire::Command request, std::chrono::milliseconds timeout, ResponseCallback done) {
  auto& io = static_cast<asio::io_context&>(socket_.get_executor().context());
  auto refuse = [&](Error why) {
    std::vector<ResponseCallback> all;
    all.push_back(std::move(done));
    call_back_soon(io, std::move(all), why);
  };
  if (state_ == State::closed)
    return refuse({Errc::unavailable, fmt::format("the connection with {} is closed", address_)});
  if (pending_.size() >= hub_->pending_max()) {
    return refuse({Errc::resource_exhausted,
                   fmt::format("{} requests to {} wait for their answer already", pending_.size(), address_)});
  }
  // at the limit itself the connection is closed, and with it all that others wait for
  if (slow(kRequestPart)) {
    return refuse({Errc::resource_exhausted,
                   fmt::format("{} is slow to take requests: {} bytes wait to be sent", address_, unsent_.bytes())});
  }
  const auto now = Clock::now();
  const auto deadline = now + timeout;
  // The timeout of a relayed request does not show that the server is unresponsive, so peer_is_silent() must skip it.
  const auto sent = is_relayed_to_a_client(request.code) ? Clock::time_point::min() : now;
  const std::int32_t opaque = pending_.add(deadline, std::move(done), sent);
  hub_->wake_by(deadline);
  request.flag &= ~(wire::Command::kOnewayFlag | wire::Command::kResponseFlag);
  request.opaque = opaque;
  const std::int32_t code = request.code;
  if (!enqueue(std::move(request))) {
    done = *pending_.take(opaque);
    refuse({Errc::invalid_argument, fmt::format("request {} to {} cannot be expressed on the wire", code, address_)});
  }
}

bool Connection::enqueue(wire::Command&& command) {
  auto pushed = unsent_.push(std::move(command));
  if (!pushed) {
    spdlog::error("a command to {} cannot be encoded: {}", address_, pushed.error().message);
    return false;
  }
  recharge();
  if (state_ == State::closed) return true;
  if (unsent_.bytes() > hub_->limits().unsent_bytes_max) {
    shut({Errc::resource_exhausted, fmt::format("it does not take its answers: {} bytes wait", unsent_.bytes())});
    return true;
  }
  if (slow(kBackpressure) || !budget_.allows(unsent_.held_bytes())) is_writable_ = false;
  if (++gathered_ >= kFramesPerWrite || unsent_.bytes() >= kBytesPerWrite) {
    flush();
  } else {
    flush_soon();
  }
  return true;
}

void Connection::flush_soon() {
  if (flush_posted_ || writing_ || state_ != State::open || unsent_.empty()) return;
  flush_posted_ = true;
  if (ReadTurn& turn = read_turn; turn.is_open) return turn.to_flush.push_back(shared_from_this());
  asio::post(hub_->io(), [self = shared_from_this()] {
    self->flush_posted_ = false;
    self->flush();
  });
}

void Connection::flush() {
  gathered_ = 0;
  if (state_ != State::open || writing_ || unsent_.empty()) return;
  if (tls_) {
    flush_tls();
  } else {
    flush_plain();
  }
}

error_code Connection::write_without_waiting() {
  error_code error;
  while (!unsent_.empty()) {
    const auto write = [&](const auto& buffers) {
      return tls_ ? tls_->write_some(buffers, error) : socket_.write_some(buffers, error);
    };
    const std::size_t bytes = unsent_.is_one_piece() ? write(unsent_.front()) : write(unsent_.gather());
    if (error) break;
    written(bytes);
  }
  return error;
}

// A client that has disconnected can have left requests in the socket, such as its last one-way commits. A server
// therefore discards its responses and reads on. The end of the stream then closes the connection.
bool Connection::discard_unsent(const error_code& error) {
  if (heard_ || (error != asio::error::broken_pipe && error != asio::error::connection_reset)) return false;
  written(unsent_.bytes());
  return true;
}

void Connection::flush_plain() {
  const error_code error = write_without_waiting();
  if (error == asio::error::would_block) {
    writing_ = true;
    socket_.async_wait(Tcp::socket::wait_write, [self = shared_from_this()](error_code) {
      self->writing_ = false;
      self->flush();
    });
  } else if (error && !discard_unsent(error)) {
    return lose(error);
  }
  recharge();
  resume();
  end_stream();
}

void Connection::flush_tls() {
  writing_ = true;
  tls_->async_write_some(unsent_.gather(), [self = shared_from_this()](error_code error, std::size_t bytes) {
    self->writing_ = false;
    if (self->state_ == State::closed) return self->unsent_.discard();
    if (error && !self->discard_unsent(error)) return self->lose(error);
    if (!error) self->written(bytes);
    self->recharge();
    self->resume();
    self->flush();
    self->end_stream();
  });
}

void Connection::written(std::size_t bytes) {
  unsent_.consume(bytes);
  note_transfer(bytes);
  active_ = Clock::now();
  if (is_writable_ || unsent_.bytes() > hub_->limits().unsent_bytes_max / kBackpressure / 2) return;
  if (!budget_.allows(unsent_.held_bytes())) return;
  is_writable_ = true;
  hub_->writable(shared_from_this());
}

// ---- limits and the end

// A client must read responses while its requests are unsent, or both ends could wait for each other.
std::size_t Connection::wanted_bytes() const {
  return reads_responses() ? whole_ : whole_ + request_bytes() + unsent_.held_bytes();
}

bool Connection::reserve_frame() {
  if (reserved_ == 0 && !budget_.allows(wanted_bytes())) {
    paused_ = true;
    budget_.wait(*this);
    return false;
  }
  reserved_ = whole_;
  return true;
}

void Connection::on_admitted() {
  const auto self = shared_from_this();  // The charge can close this connection.
  reserved_ = whole_;
  recharge();
  resume();
}

void Connection::on_forwarded(std::size_t bytes) {
  forwarded_bytes_ += bytes;
  if (!cutting_) recharge();
}

// An empty read buffer is small, and connections_max bounds their number.
void Connection::recharge() {
  if (state_ == State::closed) return;
  const std::size_t received = received_.view().empty() ? 0 : std::max(received_.capacity(), reserved_);
  budget_.charge(*this, received + request_bytes() + unsent_.held_bytes());
}

Connection::Clock::time_point Connection::check(Clock::time_point now) {
  const auto& limits = hub_->limits();
  if (silent_since_ && heard_ > silent_since_) silent_since_.reset();
  if (!silent_since_ && peer_is_silent(now)) silent_since_ = now;
  if (auto expired = pending_.take_expired(now); !expired.empty()) {
    call_back_soon(hub_->io(), std::move(expired), {Errc::timeout, hub_->timeout_reason(*this)});
  }
  if (silent_since_ && now >= *silent_since_ + patience({})) {
    shut({Errc::unavailable, fmt::format("nothing came from {} since a request that has expired", address_)});
    return Clock::time_point::max();
  }
  const auto frame_timeout = patience(limits.frame_timeout);
  if (frame_begun_ && now >= *frame_begun_ + frame_timeout) {
    shut({Errc::timeout, fmt::format("a frame was not whole {} ms after it began", frame_timeout.count())});
    return Clock::time_point::max();
  }
  if (leave_by_ && now >= *leave_by_) {
    close();
    return Clock::time_point::max();
  }
  auto next = std::min(pending_.earliest(), leave_by_.value_or(Clock::time_point::max()));
  if (frame_begun_) next = std::min(next, *frame_begun_ + frame_timeout);
  if (silent_since_) next = std::min(next, *silent_since_ + patience({}));
  if (state_ == State::connecting || !pending_.empty()) return next;
  const auto idle_at = active_ + limits.idle_timeout;
  if (now >= idle_at) {
    shut({Errc::unavailable, fmt::format("idle for {} ms", limits.idle_timeout.count())});
    return Clock::time_point::max();
  }
  return std::min(next, idle_at);
}

// A server that is gone without a word (its packets are swallowed) is found by this long before the kernel gives up:
// the next request goes out on a new connection, or learns that there is none.
bool Connection::peer_is_silent(Clock::time_point now) {
  if (state_ != State::open || !heard_ || paused_ || !pending_.any_expired(now, *heard_)) return false;
  error_code error;
  return socket_.available(error) == 0;  // what waits there was received, we were only slow to read it
}

std::chrono::milliseconds Connection::patience(std::chrono::milliseconds usual) const {
  return carries_oneway_messages_ ? std::max(usual, hub_->limits().idle_timeout) : usual;
}

// The kernel also gives up on a paused server, whose receive window stays closed.
void Connection::extend_tcp_timeout() {
  if (!socket_.is_open()) return;  // connected() does it.
  const auto timeout_ms = static_cast<unsigned>(patience(net::kUserTimeout).count());
  ::setsockopt(socket_.native_handle(), IPPROTO_TCP, TCP_USER_TIMEOUT, &timeout_ms, sizeof(timeout_ms));
}

std::string Connection::lost() const {
  return fmt::format("the connection with {} was lost before the answer", address_);
}

void Connection::close() { shut({Errc::unavailable, fmt::format("the connection with {} was closed", address_)}); }

void Connection::abort() {
  if (state_ == State::closed || !carries_oneway_messages_) return close();
  call_back_soon(hub_->io(), pending_.take_all(), {Errc::timeout, hub_->timeout_reason(*this)});
}

void Connection::leave() {
  if (state_ == State::closed || leave_by_) return;
  resume_reading();  // or we would not see that the peer has closed it, too
  leave_by_ = Clock::now() + patience(kLeaveTime);
  hub_->wake_by(*leave_by_);
  end_stream();
}

void Connection::end_stream() {
  if (!leave_by_ || state_ != State::open || writing_ || !unsent_.empty()) return;
  error_code ignored;
  socket_.shutdown(Tcp::socket::shutdown_send, ignored);
}

void Connection::finish(const Error& why) {
  if (state_ == State::open && !writing_) write_without_waiting();
  shut(why);
}

void Connection::lose(const error_code& error) {
  // what else fails, as when nothing is acknowledged any more, does not tell what became of the peer
  const bool by_peer = error == asio::error::eof || error == asio::error::connection_reset ||
                       error == asio::error::broken_pipe || error == asio::ssl::error::stream_truncated;
  end({{Errc::unavailable, lost()}, by_peer});
}

void Connection::end(const Closing& closing) {
  if (state_ == State::closed) return;
  Error why = closing.why;
  // what was sent may have been done: nobody knows
  const bool sent = state_ == State::open;
  if (sent && (why.code == Errc::unavailable || why.code == Errc::resource_exhausted)) why.code = Errc::timeout;
  if (carries_oneway_messages_ && !unsent_.empty())
    hub_->log_lost_messages(*this, unsent_.bytes(), closing.why);
  state_ = State::closed;
  frame_begun_.reset();
  error_code ignored;
  socket_.close(ignored);
  auto hub = std::move(hub_);
  left_ = hub;
  orphaned_bytes_ = request_bytes();
  hub->go_on_without_client(orphaned_bytes_);
  budget_.remove(*this);
  // A long poll can keep this object alive. A buffer that an operation still uses is freed by its handler.
  if (paused_) received_.discard();
  if (!tls_ || !writing_) unsent_.discard();
  call_back_soon(hub->io(), pending_.take_all(), why);
  hub->closed(*this, closing);
}

}  // namespace gantry::remoting
