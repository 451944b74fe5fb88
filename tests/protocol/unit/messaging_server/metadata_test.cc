// When the front end replaces the route of a topic that the name servers no longer know.
#include "messaging_server/metadata.h"

#include <gtest/gtest.h>

#include "wire/codes.h"

namespace gantry::messaging_server {
namespace {

class LostRouteTest : public testing::Test {
 protected:
  // Topic "t" is on broker "b" at first. Returns whether it still has that route after the name servers lost it.
  bool keeps_route(std::int32_t broker_result) {
    is_registered_ = true;
    broker_result_ = wire::response_code::kSuccess;
    EXPECT_TRUE(read_route().exists);
    is_registered_ = false;
    broker_result_ = broker_result;
    return read_route().exists;
  }

 private:
  messaging::TopicRoute read_route() {
    std::optional<messaging::TopicRoute> route;
    metadata_->expire_route("t");
    metadata_->route("t", Freshness::current, [&](const Metadata::Route& found) { route = *found.value(); });
    io_.restart();
    io_.poll();
    return route.value();  // NOLINT(bugprone-unchecked-optional-access): it throws, which fails the test.
  }

  void respond(remoting::Request& request) const {
    if (request.command.code == wire::request_code::kGetTopicConfig) return request.reply.send(broker_result_);
    if (request.command.fields.get("topic") == "t" && !is_registered_)
      return request.reply.send(wire::response_code::kTopicNotExist);
    wire::Command response = request.reply.response(wire::response_code::kSuccess);
    response.body = std::string(R"({"brokerDatas":[{"brokerName":"b","brokerAddrs":{"0":"b:1"}}],)"
                                R"("queueDatas":[{"brokerName":"b","perm":7,"readQueueNums":2,"writeQueueNums":2}]})");
    request.reply.send(std::move(response));
  }

  bool is_registered_ = true;
  std::int32_t broker_result_ = wire::response_code::kSuccess;
  boost::asio::io_context io_{1};
  std::shared_ptr<Context> context_ = std::make_shared<Context>(
      io_, Config{},
      Backend{.dispatch = [this](remoting::Request&& request) { respond(request); }, .closed = [](std::uint64_t) {}},
      rpc::BudgetLimits{1 << 20, 1 << 20, 1 << 10});
  std::shared_ptr<Metadata> metadata_ =
      std::make_shared<Metadata>(std::make_shared<ClientPeer>(context_, rpc::Peer{}, Identity{"id"}));
};

TEST_F(LostRouteTest, OnlyItsBrokerCanConfirmThatATopicWasDeleted) {
  EXPECT_TRUE(keeps_route(wire::response_code::kSuccess));
  EXPECT_TRUE(keeps_route(wire::response_code::kSystemError));
  EXPECT_FALSE(keeps_route(wire::response_code::kTopicNotExist));
}

}  // namespace
}  // namespace gantry::messaging_server
