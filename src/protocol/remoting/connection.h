// One connection that speaks remoting, the same on both ends: requests come in and go out at any time, each response
// finds its request by opaque. It reads only as much as it may take on, writes what has gathered in one go a turn (or
// earlier, when that is much), and closes itself on garbage and on every limit. Lives on its hub's io_context.
#pragma once

#include <algorithm>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "net/certificate_check.h"
#include "net/tls.h"
#include "remoting/forwarding_peer.h"
#include "remoting/hub.h"
#include "remoting/memory_budget.h"
#include "remoting/opaque_table.h"
#include "remoting/read_buffer.h"
#include "remoting/server.h"
#include "remoting/upstream_peer.h"
#include "remoting/workload.h"
#include "remoting/write_queue.h"

namespace gantry::remoting {

class Connection final : public Peer,
                         public WorkloadPeer,
                         public ForwardingPeer,
                         public UpstreamPeer,
                         public MemoryUser,
                         public std::enable_shared_from_this<Connection> {
 public:
  using Clock = Hub::Clock;
  using Tcp = boost::asio::ip::tcp;

  // Without a socket yet: what is sent meanwhile waits. Use Hub::add().
  Connection(std::shared_ptr<Hub> hub, std::uint64_t id, std::string address, Tcp::endpoint endpoint);

  // Takes a connected socket. Of `config`: tls, tls_required and other, which the first byte tells from plain remoting.
  void serve(Tcp::socket socket, const ServerConfig& config);
  void connected(Tcp::socket socket, std::shared_ptr<net::TlsContext> tls, const std::string& host);

  std::uint64_t id() const override { return id_; }
  const std::string& address() const override { return address_; }
  const Tcp::endpoint& endpoint() const override { return endpoint_; }
  Tcp::endpoint local_endpoint() const override;
  bool is_open() const override { return state_ != State::closed; }
  bool is_connected() const override { return state_ == State::open; }
  bool certified() const override { return certified_; }
  std::string_view workload() const override { return workload_; }
  bool send_oneway(wire::Command request) override;
  void send_request(wire::Command request, std::chrono::milliseconds timeout, ResponseCallback done) override;
  void close() override;
  bool is_writable() const override { return is_writable_; }
  void pause_reading() override;
  void resume_reading() override;
  void leave() override;
  void on_forwarded(std::size_t bytes) override;
  void on_forwarding_ended(std::size_t bytes) override { forwarded_bytes_ -= bytes; }
  Room room() const override;
  bool carries_oneway_messages() const override { return carries_oneway_messages_; }
  void abort() override;

  void answer(wire::Command&& response, std::size_t frame_bytes);  // frame_bytes: of the request
  void shut(const Error& why) { end({why, false}); }
  // Writes what the peer takes without a wait, then closes: the last answers are not thrown away with the connection.
  void finish(const Error& why);
  // Acts on what has expired; returns when to look again.
  Clock::time_point check(Clock::time_point now);

  bool has_pending() const { return !pending_.empty(); }
  Clock::time_point last_active() const { return active_; }

 private:
  using Tls = boost::asio::ssl::stream<Tcp::socket&>;
  enum class State { connecting, handshaking, open, closed };

  void adopt(Tcp::socket socket);
  void sniff(std::shared_ptr<const OtherProtocol> other);
  void read_proxy_header(std::unique_ptr<std::string> bytes, std::shared_ptr<const OtherProtocol> other);
  void handshake(boost::asio::ssl::stream_base::handshake_type side, const net::CertificateCheck& check);
  void open();

  // Reading. One of these is under way at any time, or the connection is paused.
  void read();
  void on_read(std::size_t bytes);
  bool cut();  // false: paused or closed
  void receive(wire::Command&& command, std::size_t frame_bytes);
  bool overloaded() const;
  void resume();

  // Writing.
  bool slow(std::size_t part) const;  // this part of unsent_bytes_max waits to be sent, or more
  bool enqueue(wire::Command&& command);
  void flush_soon();
  void flush();
  // Until nothing is left, the peer takes no more (would_block), or it fails. Not while writing_.
  boost::system::error_code write_without_waiting();
  bool discard_unsent(const boost::system::error_code& error);  // False if the connection must be closed at once.
  void flush_plain();
  void flush_tls();
  void written(std::size_t bytes);
  void end_stream();  // when we leave and all was written

  // Memory.
  std::size_t request_bytes() const { return in_flight_bytes_ - std::min(forwarded_bytes_, in_flight_bytes_); }
  std::size_t wanted_bytes() const override;
  bool reads_responses() const override { return heard_.has_value(); }
  bool waits_for_peer() const override { return frame_begun_ || !unsent_.empty(); }
  void on_admitted() override;
  void evict(const Error& why) override { shared_from_this()->shut(why); }
  bool reserve_frame();  // False if the connection must wait for memory.
  void recharge();

  bool peer_is_silent(Clock::time_point now);
  // How long to wait for the peer: `usual`, or longer if closing could lose one-way messages.
  std::chrono::milliseconds patience(std::chrono::milliseconds usual) const;
  void extend_tcp_timeout();
  void end(const Closing& closing);
  void lose(const boost::system::error_code& error);  // reading or writing failed
  std::string lost() const;

  std::shared_ptr<Hub> hub_;  // null once closed
  std::weak_ptr<Hub> left_;   // it, since then
  MemoryBudget& budget_;
  std::uint64_t id_;
  std::string address_;
  Tcp::endpoint endpoint_;
  std::optional<Tcp::endpoint> proxied_destination_;  // from a PROXY protocol header
  std::string workload_;                              // likewise
  bool proxy_header_allowed_ = false;
  State state_ = State::connecting;

  Tcp::socket socket_;
  std::shared_ptr<net::TlsContext> tls_context_;
  std::unique_ptr<Tls> tls_;
  bool tls_required_ = false;
  bool certified_ = false;

  ReadBuffer received_;
  std::size_t whole_ = 0;  // size of the frame at the front of received_ when known
  std::size_t reserved_ = 0;  // The same, once the budget has admitted that frame.
  std::size_t in_flight_ = 0;
  std::size_t in_flight_bytes_ = 0;
  std::size_t forwarded_bytes_ = 0;  // The part of these that is no longer in memory here.
  std::size_t orphaned_bytes_ = 0;   // What the hub counts for this connection since it was closed.
  bool cutting_ = false;
  bool paused_ = false;
  bool held_ = false;  // by pause_reading()
  std::optional<Clock::time_point> frame_begun_;
  Clock::time_point active_;
  std::optional<Clock::time_point> heard_;  // of a client: when the server last sent anything, min() before that
  std::optional<Clock::time_point> silent_since_;  // When a request expired, if nothing has been heard since.

  WriteQueue unsent_;
  net::LogLimit dropped_log_;
  bool flush_posted_ = false;
  bool writing_ = false;
  bool is_writable_ = true;
  bool carries_oneway_messages_ = false;
  std::size_t gathered_ = 0;  // frames since a write began

  std::optional<Clock::time_point> leave_by_;

  OpaqueTable pending_;
};

}  // namespace gantry::remoting
