#include "rocketmq/report_turns.h"

#include <set>

#include "rocketmq/wakeup.h"

namespace gantry::rocketmq {
namespace {

// A turn keeps the set alive, because its request can outlast the thread.
std::shared_ptr<std::set<std::string>> clients_with_a_turn() {
  thread_local const auto clients = std::make_shared<std::set<std::string>>();
  return clients;
}

}  // namespace

boost::asio::awaitable<ReportTurn> await_report_turn(boost::asio::io_context& io, std::string client_id,
                                                     std::chrono::steady_clock::time_point deadline) {
  constexpr std::chrono::milliseconds kPause{2};
  const auto busy = clients_with_a_turn();
  while (busy->contains(client_id)) {
    Wakeup pause(io);
    co_await pause.wait(kPause);
    if (std::chrono::steady_clock::now() >= deadline) co_return nullptr;
  }
  const auto entry = busy->insert(std::move(client_id)).first;
  co_return ReportTurn(&*entry, [busy, entry](const std::string*) { busy->erase(entry); });
}

}  // namespace gantry::rocketmq
