#include "messaging_server/fifo_groups.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/shell_word.h"
#include "wire/codes.h"
#include "wire/headers/offset.h"

namespace gantry::messaging_server {

bool needs_order_check(const Client& client, const std::string& group, const std::string& topic,
                       const messaging::TopicRoute& route) {
  const Config& config = client.peer->context().config;
  return route.type == v2::FIFO && config.is_proxy && std::ranges::count(config.unordered_groups, group) == 0 &&
         !client.unordered_readers.contains({group, topic});
}

// A group's first POP commits an offset in every queue of its broker, so one queue of each is enough.
void check_unordered_group(const ClientPtr& client, const std::string& group, const std::string& stored_name,
                           const std::string& topic, const messaging::TopicRoute& route,
                           std::move_only_function<void(const Outcome<void>&)> done) {
  struct Poll {
    std::size_t remaining;
    std::move_only_function<void(const Outcome<void>&)> done;
    Outcome<void> outcome;
  };
  Outcome<void> refusal = reject(v2::FORBIDDEN,
                                 "group {0} would receive the messages of the FIFO topic {1} out of order: run gantry "
                                 "group create {3} --ordered, or start the proxy with --grpc-unordered {2}",
                                 stored_name, topic, as_shell_word(group), as_shell_word(stored_name));
  const auto poll = std::make_shared<Poll>(route.brokers.size(), std::move(done), std::move(refusal));
  for (const messaging::BrokerQueues& broker : route.brokers) {
    const wire::QueryConsumerOffsetRequestHeader header{group, topic, 0, false, broker.name};
    client->peer->call(wire::make_request(wire::request_code::kQueryConsumerOffset, header),
                       [client, group, topic, poll](wire::Command&& response) {
                         if (!poll->done) return;
                         if (response.code == wire::response_code::kSuccess) {
                           client->unordered_readers.emplace(group, topic);
                           poll->outcome = {};
                         } else if (response.code != wire::response_code::kQueryNotFound) {
                           poll->outcome = std::unexpected(messaging::failure_of(response));
                         }
                         if (poll->outcome || --poll->remaining == 0) std::exchange(poll->done, nullptr)(poll->outcome);
                       });
  }
}

}  // namespace gantry::messaging_server
