// A whole gRPC connection, fed any HTTP/2 frames. Once it has closed, every call has ended once and all budgets are free.
// The first byte sets how the rest is split into writes.
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <vector>

#include "fuzz.h"
#include "rpc/connection.h"

namespace {

namespace rpc = gantry::rpc;
using namespace std::string_view_literals;

constexpr std::string_view kPrefaceAndSettings = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0"sv;
constexpr rpc::ServerLimits kFuzzLimits{.calls = {8, 8, 1},
                                        .message_bytes_max = 1'024,
                                        .unfinished_bytes = {2'048, 2'048, 0},
                                        .unsent_bytes = {200'000, 200'000, 0}};

// Serves "/call". The first byte of each message says what the handler does.
struct FuzzServer final : rpc::CallTable {
  rpc::Budgets& budgets() override { return shared; }
  const rpc::Method* find(const std::string& path) override { return path == "/call" ? &method : nullptr; }
  void closed(rpc::Connection*) override { is_closed = true; }
  void refused(const std::string&, const std::string&) override {}

  void open(const std::shared_ptr<rpc::Call>& call) {
    calls.push_back(call);
    call->on_message = [this, call](const std::string& message) { handle(*call, message); };
    call->on_writable = [call] { call->send("writable"); };
    call->on_ended = [call] { call->finish({}); };
    call->on_gone = [this] { ++gone; };
  }

  void handle(rpc::Call& call, const std::string& message) {
    FUZZ_CHECK(call.is_open() && message.size() <= kFuzzLimits.message_bytes_max);
    switch (message[0]) {
      case 'p': return call.pause_reading();
      case 'r': return calls.front()->resume_reading();
      case 'l': return call.send(std::string(rpc::Call::kUnsentBytesMax, 'x'));
      case 'f': return call.finish({rpc::Code::aborted, message});
      case 'd': wants_drain = true; return;
      default: return call.send(message);
    }
  }

  rpc::Budgets shared{kFuzzLimits};
  rpc::Method method{[this](const auto& call) { open(call); }, {.keep_metadata = true}, true};
  std::vector<std::shared_ptr<rpc::Call>> calls;
  std::size_t gone = 0;
  bool wants_drain = false;
  bool is_closed = false;
};

}  // namespace

FUZZ_TARGET(input) {
  if (input.empty()) return;
  std::array<int, 2> sockets{};
  FUZZ_CHECK(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, sockets.data()) == 0);
  boost::asio::io_context io(1);
  const auto server = std::make_shared<FuzzServer>();
  boost::asio::ip::tcp::socket socket(io, boost::asio::ip::tcp::v4(), sockets[0]);
  const auto connection =
      std::make_shared<rpc::Connection>(io, std::move(socket), "fuzz", nullptr, server, kFuzzLimits);
  gantry::net::Scope scope(io);
  connection->start(scope);

  const auto deliver = [&](std::string_view bytes) {
    static std::array<char, 65'536> discarded;
    send(sockets[1], bytes.data(), bytes.size(), MSG_NOSIGNAL);
    io.poll();
    while (read(sockets[1], discarded.data(), discarded.size()) > 0) io.poll();
    if (server->wants_drain) connection->drain();
  };
  deliver(kPrefaceAndSettings);
  const std::size_t piece = static_cast<unsigned char>(input.front()) * 8 + 7;
  for (std::size_t at = 1; at < input.size() && !server->is_closed; at += piece) deliver(input.substr(at, piece));
  close(sockets[1]);
  io.run();

  FUZZ_CHECK(server->is_closed && server->gone == server->calls.size());
  FUZZ_CHECK(server->shared.calls.used() == 0);
  FUZZ_CHECK(server->shared.unfinished_bytes.used() == 0 && server->shared.unsent_bytes.used() == 0);
  FUZZ_CHECK(server->shared.large_messages.used() == 0);
}
