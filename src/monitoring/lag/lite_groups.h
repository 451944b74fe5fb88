// The lag of groups that read lite topics. They commit no offsets in the parent topic, whose queues would therefore show
// every message as lag. Use it on the thread of the cluster's io_context; it must outlive its calls.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "backlog/pair_facts.h"
#include "lag/source.h"
#include "lag/topic_brokers.h"
#include "wire/lite.h"

namespace gantry::lag {

// Whether the topic has messages and the group no offset in it. Any other group is not worth a request.
bool may_be_lite(const FactsByQueue& facts);
LiteLag lite_lag_of(const std::string& broker, const wire::LiteGroupInfo& info, const LagNeeds& needs,
                    std::int64_t now_ms);

class LiteGroups {
 public:
  explicit LiteGroups(std::shared_ptr<rocketmq::Cluster> cluster) : cluster_(std::move(cluster)) {}

  // Empty for an ordinary group, and an error if its kind is unknown. `is_embedded`: it is Gantry's broker.
  boost::asio::awaitable<Fact<LiteLag>> read(rocketmq::AdminQueries admin, TopicBroker broker, LagQuery query,
                                             bool is_embedded);

 private:
  enum class Kind : std::uint8_t { ordinary, lite, wildcard };
  struct Known {
    Kind kind = Kind::ordinary;
    std::chrono::steady_clock::time_point until;
  };

  boost::asio::awaitable<Result<Kind>> kind_at_apache(rocketmq::AdminQueries admin, std::string address,
                                                      LagQuery query);

  std::shared_ptr<rocketmq::Cluster> cluster_;
  std::map<std::tuple<std::string, std::string, std::string>, Known> kinds_;  // By address, topic and group.
};

}  // namespace gantry::lag
