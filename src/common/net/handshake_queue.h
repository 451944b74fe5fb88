// Spreads a server's TLS handshakes over the turns of its event loop. Each takes about a millisecond of CPU time, so a
// thousand clients that connect at once would otherwise stop all other connections for a second.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <functional>

namespace gantry::net {

// Calls `start` later, on the executor's only thread, and a few of them in each turn. Call it once the client's first
// bytes have arrived: the handshake's work is then done at once, and a silent client takes nobody's turn.
void queue_handshake(const boost::asio::any_io_executor& executor, std::move_only_function<void()> start);

}  // namespace gantry::net
