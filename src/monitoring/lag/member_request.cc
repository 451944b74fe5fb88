#include "lag/member_request.h"

#include "queueing/held_messages.h"
#include "wire/codes.h"
#include "wire/headers/group.h"

namespace gantry::lag {

boost::asio::awaitable<Result<wire::Command>> request_member_report(std::shared_ptr<rocketmq::Cluster> cluster,
                                                                    std::string address, std::string group,
                                                                    std::string member,
                                                                    std::chrono::milliseconds timeout) {
  const wire::GetConsumerRunningInfoRequestHeader header{group, member, false};
  wire::Command request = wire::make_request(wire::request_code::kGetConsumerRunningInfo, header);
  request.fields.add(queueing::kHeldField, "true");
  co_return co_await cluster->call(address, std::move(request), timeout);
}

}  // namespace gantry::lag
