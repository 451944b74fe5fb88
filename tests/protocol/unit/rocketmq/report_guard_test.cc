#include "rocketmq/report_guard.h"

#include <gtest/gtest.h>

#include <thread>
#include <vector>

#include "rocketmq/admin.h"
#include "rocketmq/gather.h"
#include "unit/rocketmq/fake_cluster.h"

namespace gantry::rocketmq::fake {
namespace {

class ReportGuardTest : public testing::Test {
 protected:
  ReportGuardTest() {
    members_.connection_set = {{.client_id = "c", .version = 477}};
    members_.subscription_table["t"].topic = "t";
    members_.subscription_table["%RETRY%g"].topic = "%RETRY%g";
    broker_.server.handle(code::kGetConsumerConnectionList, [this](remoting::Request request) {
      ++checks_;
      if (fails(request)) return;
      respond(request, wire::encode_body(members_));
    });
    broker_.server.handle(code::kGetConsumeStats, [this](remoting::Request request) {
      if (fails(request)) return;
      wire::ConsumeStats stats;
      stats.offset_table[{"b", 0, std::string(request.command.fields.get("topic"))}] = {};
      respond(request, wire::encode_body(stats));
    });
    broker_.server.handle(code::kQueryConsumerOffset, [this](remoting::Request request) {
      if (fails(request)) return;
      const bool is_missing = request.command.fields.get("topic") == topic_without_offset_;
      request.reply.send(is_missing ? wire::response_code::kQueryNotFound : wire::response_code::kSuccess);
    });
    broker_.server.handle(code::kGetConsumerRunningInfo, [this](remoting::Request request) {
      ++reports_;
      request.reply.send(report_code_);
    });
  }
  ~ReportGuardTest() override { cluster_->stop(); }

  static void respond(remoting::Request& request, std::string body) {
    wire::Command response = request.reply.response(wire::response_code::kSuccess);
    response.body = std::move(body);
    request.reply.send(std::move(response));
  }
  bool fails(remoting::Request& request) const {
    if (request.command.code != failing_request_) return false;
    request.reply.send(wire::response_code::kSystemError);
    return true;
  }
  bool is_sent(ReportNeed need, const std::string& client_id = "c") {
    const int before = reports_;
    AdminQueries admin(cluster_);
    const auto report = await(io_, admin.consumer_running_info(broker_.address(), "g", client_id, 5s, need));
    EXPECT_EQ(!report && report.error().code == Errc::cancelled, reports_ == before);
    return reports_ > before;
  }

  asio::io_context io_{1};
  Servers servers_{io_};
  Broker& broker_ = servers_.add_broker("b");
  std::shared_ptr<Cluster> cluster_ = servers_.connect();
  wire::ConsumerConnection members_;
  std::string topic_without_offset_ = "t";
  std::int32_t report_code_ = wire::response_code::kSuccess;
  std::int32_t failing_request_ = 0;
  int checks_ = 0, reports_ = 0;
};

TEST_F(ReportGuardTest, AMissingOffsetWithholdsOnlyOptionalRequests) {
  EXPECT_FALSE(is_sent(ReportNeed::optional));
  EXPECT_TRUE(is_sent(ReportNeed::essential));
}

TEST_F(ReportGuardTest, TheMembersOfAGroupWithOffsetsShareOneCheck) {
  topic_without_offset_.clear();
  for (const char* id : {"c", "d", "c"}) EXPECT_TRUE(is_sent(ReportNeed::optional, id));
  EXPECT_EQ(checks_, 1);
}

TEST_F(ReportGuardTest, OtherClientsAreAskedWithoutOffsets) {
  members_.connection_set = {{.client_id = "c", .version = 409}, {.client_id = "d", .language = "GO", .version = 477}};
  EXPECT_TRUE(is_sent(ReportNeed::optional));
}

TEST_F(ReportGuardTest, BroadcastingConsumersAreAskedWithoutOffsets) {
  members_.message_model = "BROADCASTING";
  EXPECT_TRUE(is_sent(ReportNeed::optional));
}

TEST_F(ReportGuardTest, AClientThatTimedOutIsNotAskedUntilItsRetryQueueHasAnOffset) {
  topic_without_offset_ = "%RETRY%g";
  report_code_ = wire::response_code::kConsumeMsgTimeout;
  EXPECT_TRUE(is_sent(ReportNeed::optional));
  EXPECT_FALSE(is_sent(ReportNeed::essential));
  EXPECT_TRUE(is_sent(ReportNeed::essential, "another"));
  topic_without_offset_.clear();
  EXPECT_TRUE(is_sent(ReportNeed::essential));
}

TEST_F(ReportGuardTest, AWaitingRequestSeesTheTimeoutOfTheOneAhead) {
  report_code_ = wire::response_code::kConsumeMsgTimeout;
  AdminQueries admin(cluster_);
  std::vector<asio::awaitable<Result<wire::ConsumerRunningInfo>>> requests(3);
  for (auto& request : requests)
    request = admin.consumer_running_info(broker_.address(), "g", "c", 5s, ReportNeed::essential);
  await(io_, gather(io_, std::move(requests)));
  EXPECT_EQ(reports_, 1);
}

class FailedOffsetCheckTest : public ReportGuardTest, public testing::WithParamInterface<std::int32_t> {};

TEST_P(FailedOffsetCheckTest, IsRepeatedAfterASecond) {
  failing_request_ = GetParam();
  EXPECT_TRUE(is_sent(ReportNeed::optional));
  failing_request_ = 0;
  std::this_thread::sleep_for(1100ms);
  EXPECT_FALSE(is_sent(ReportNeed::optional));
}

INSTANTIATE_TEST_SUITE_P(EachRequest, FailedOffsetCheckTest,
                         testing::Values(code::kGetConsumerConnectionList, code::kGetConsumeStats,
                                         code::kQueryConsumerOffset));

}  // namespace
}  // namespace gantry::rocketmq::fake
