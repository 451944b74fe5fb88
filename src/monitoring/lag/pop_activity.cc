#include "lag/pop_activity.h"

#include <algorithm>

#include "rocketmq/gather.h"
#include "wire/pop_receipt.h"

namespace gantry::lag {

boost::asio::awaitable<bool> may_be_busy(boost::asio::io_context& io, rocketmq::AdminQueries admin,
                                         std::vector<PopBroker> brokers, LagQuery query) {
  if (std::ranges::any_of(brokers, &PopBroker::has_delivered)) co_return true;
  std::vector<boost::asio::awaitable<Result<wire::BrokerStatsItem>>> requests;
  for (const PopBroker& broker : brokers) {
    std::vector<std::string> topics{query.topic};
    if (broker.has_retries) {
      topics.push_back(wire::pop_retry_topic_v1(query.topic, query.group));
      topics.push_back(wire::pop_retry_topic_v2(query.topic, query.group));
    }
    for (const std::string& topic : topics)
      requests.push_back(admin.last_minute(broker.address, "GROUP_ACK_NUMS", fmt::format("{}@{}", topic, query.group)));
  }
  const auto counts = co_await rocketmq::gather(io, std::move(requests));
  co_return std::ranges::any_of(counts, [](const Result<wire::BrokerStatsItem>& count) {
    if (count) return count->sum > 0;
    return count.error().code != Errc::not_found && count.error().code != Errc::unimplemented;
  });
}

}  // namespace gantry::lag
