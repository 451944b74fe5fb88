// What the connections of one server or one client have in common: the table of handlers, the limits, shared memory
// and the one timer that serves all of them. Nothing ticks while nothing can expire.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <unordered_map>

#include "net/log_limit.h"
#include "remoting/memory_budget.h"
#include "remoting/read_buffer.h"
#include "remoting/server.h"

namespace gantry::remoting {

class Connection;

class Hub : public std::enable_shared_from_this<Hub> {
 public:
  using Clock = std::chrono::steady_clock;

  // pending_max: requests of ours on one connection that wait for their response.
  // open: the number of connections, with those of others that share it; null: of its own.
  Hub(boost::asio::io_context& io, const ServerLimits& limits, std::size_t pending_max,
      std::shared_ptr<std::size_t> open = nullptr);
  virtual ~Hub();
  Hub(const Hub&) = delete;
  Hub& operator=(const Hub&) = delete;

  boost::asio::io_context& io() { return io_; }
  const ServerLimits& limits() const { return limits_; }
  std::size_t pending_max() const { return pending_max_; }
  MemoryBudget& budget() { return budget_; }
  BufferPool& buffers() { return buffers_; }
  std::string& spare_piece() { return spare_piece_; }

  void handle(std::int32_t request_code, Handler handler) { handlers_[request_code] = std::move(handler); }
  void handle_others(Handler handler) { others_ = std::move(handler); }
  void use_shortcut(Shortcut shortcut) { shortcut_ = std::move(shortcut); }
  void authorize(std::function<Result<void>(const wire::Command&, const Peer&)> check) {
    authorize_ = std::move(check);
  }
  void on_closed(std::function<void(const std::shared_ptr<Peer>&, const Closing&)> callback) {
    on_closed_ = std::move(callback);
  }
  void on_writable(std::function<void(const std::shared_ptr<Peer>&)> callback) { on_writable_ = std::move(callback); }

  std::size_t connections() const { return connections_.size(); }
  std::size_t open() const { return *open_; }  // what connections_max bounds
  std::shared_ptr<Connection> add(std::string address, boost::asio::ip::tcp::endpoint endpoint);

  // By the connections:
  bool takes_shortcut(std::string_view frame, const Peer& from) { return shortcut_ && run_shortcut(frame, from); }
  void dispatch(const std::shared_ptr<Connection>& from, wire::Command&& request, std::size_t frame_bytes);
  virtual void closed(Connection& connection, const Closing& closing);
  // Why a request on the connection has expired.
  virtual std::string timeout_reason(const Connection& connection) const;
  void log_lost_messages(const Connection& connection, std::size_t bytes, const Error& why);
  void writable(const std::shared_ptr<Connection>& connection);
  void wake_by(Clock::time_point time);  // check() is called not later than then, save for coarseness
  // Requests whose connection is closed count against the budget until they end, or until this hub does.
  void go_on_without_client(std::size_t bytes);
  void ended_without_client(std::size_t bytes);

 protected:
  void close_all(const Error& why);
  void log_closed(const Connection& connection, const Error& why);
  const std::map<std::uint64_t, std::shared_ptr<Connection>>& all() const { return connections_; }

 private:
  bool run_shortcut(std::string_view frame, const Peer& from);
  void check_all();

  boost::asio::io_context& io_;
  ServerLimits limits_;
  std::size_t pending_max_;
  BufferPool buffers_;
  std::string spare_piece_;
  MemoryBudget& budget_;
  std::size_t left_bytes_ = 0;
  std::shared_ptr<std::size_t> open_;

  std::unordered_map<std::int32_t, Handler> handlers_;
  Handler others_;
  Shortcut shortcut_;
  std::function<Result<void>(const wire::Command&, const Peer&)> authorize_;
  std::function<void(const std::shared_ptr<Peer>&, const Closing&)> on_closed_;
  std::function<void(const std::shared_ptr<Peer>&)> on_writable_;

  std::map<std::uint64_t, std::shared_ptr<Connection>> connections_;  // ordered: closing one keeps iterators valid
  boost::asio::steady_timer timer_;
  Clock::time_point armed_ = Clock::time_point::max();
  Clock::time_point checked_ = Clock::time_point::min();
  bool stopped_ = false;  // handlers are kept: one of them may be what stops us
  net::LogLimit log_limit_, lost_log_;
  std::string
      last_closed_;  // what was logged last of one that was closed: who tries again every second says the same each time
  Clock::time_point last_closed_at_;
};

}  // namespace gantry::remoting
