#include "lag/member_request.h"

#include <absl/cleanup/cleanup.h>

#include <set>

#include "queueing/held_messages.h"
#include "rocketmq/wakeup.h"
#include "wire/codes.h"
#include "wire/headers/group.h"

namespace gantry::lag {
namespace {

// It is shared by all readers of a thread. A request keeps it alive, because the request can outlast the thread.
std::shared_ptr<std::set<std::string>> clients_with_a_request() {
  thread_local const auto clients = std::make_shared<std::set<std::string>>();
  return clients;
}

}  // namespace

boost::asio::awaitable<Result<wire::Command>> request_member_report(std::shared_ptr<rocketmq::Cluster> cluster,
                                                                    std::string address, std::string group,
                                                                    std::string member,
                                                                    std::chrono::milliseconds timeout) {
  constexpr std::chrono::milliseconds kTurn{2};
  const auto busy = clients_with_a_request();
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  while (!busy->insert(member).second) {
    rocketmq::Wakeup pause(cluster->io());
    co_await pause.wait(kTurn);
    timeout = std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    if (timeout.count() <= 0) co_return fail(Errc::timeout, "consumer {:?} is busy with another report", member);
  }
  const absl::Cleanup release = [&busy, &member] { busy->erase(member); };
  const wire::GetConsumerRunningInfoRequestHeader header{group, member, false};
  wire::Command request = wire::make_request(wire::request_code::kGetConsumerRunningInfo, header);
  request.fields.add(queueing::kHeldField, "true");
  co_return co_await cluster->call(address, std::move(request), timeout);
}

}  // namespace gantry::lag
