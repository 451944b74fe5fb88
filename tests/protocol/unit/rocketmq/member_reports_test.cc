#include "rocketmq/member_reports.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "queueing/held_messages.h"
#include "rocketmq/report_gate.h"
#include "rocketmq/report_safety.h"
#include "unit/rocketmq/fake_cluster.h"

namespace gantry::rocketmq::fake {
namespace {

class MemberReportsTest : public testing::Test {
 protected:
  MemberReportsTest() {
    servers_.add_topic("t", 2);
    servers_.add_topic("%RETRY%g", 1);
    group_.subscription_table["t"];
    group_.subscription_table["%RETRY%g"];
    for (Broker* broker : {&a_, &b_}) {
      for (const auto& [queue, records] : broker->queues) broker->offsets[{"g", queue.first, queue.second}] = 0;
    }
    a_.on(code::kGetConsumerRunningInfo, [this](remoting::Request& request) {
      if (request.command.fields.get("clientId").starts_with("frozen")) return held_.push_back(std::move(request));
      Broker::answer_body(request, "{}");
    });
  }
  ~MemberReportsTest() override { cluster_->stop(); }

  MemberReport report_of(const std::string& member) {
    group_.connection_set.push_back({.client_id = member, .version = 477});
    query_.lists = {{"a", a_.address(), std::make_shared<wire::ConsumerConnection>(group_)}};
    query_.members = {member};
    return await(io_, cluster_->reports().request(query_)).front();
  }
  std::optional<NoReport::Cause> cause_for(const std::string& member = "host@1") {
    const MemberReport report = report_of(member);
    return report ? std::nullopt : std::optional(report.error().cause);
  }
  void let_routes_age() {
    asio::steady_timer timer(io_, 1s);
    timer.wait();
  }
  int sent() { return a_.calls[code::kGetConsumerRunningInfo]; }

  asio::io_context io_{1};
  Servers servers_{io_};
  Broker& a_ = servers_.add_broker("a");
  Broker& b_ = servers_.add_broker("b");
  std::shared_ptr<Cluster> cluster_ = servers_.connect({}, 20s);
  wire::ConsumerConnection group_;
  ReportQuery query_{.group = "g", .wait = 20s, .needs_fresh = true};
  std::vector<remoting::Request> held_;
};

TEST_F(MemberReportsTest, AnyMissingOffsetOnAnyBrokerWithholdsTheRequest) {
  for (Broker* broker : {&a_, &b_}) {
    const auto offsets = broker->offsets;
    for (const auto& [queue, offset] : offsets) {
      broker->offsets.erase(queue);
      EXPECT_EQ(cause_for(), NoReport::Cause::unsafe) << broker->name << " " << std::get<1>(queue);
      broker->offsets = offsets;
    }
  }
  EXPECT_EQ(sent(), 0);
  EXPECT_EQ(cause_for(), std::nullopt);
}

TEST_F(MemberReportsTest, AFailedCheckWithholdsTheRequest) {
  for (const std::int32_t request : {code::kGetConsumeStats, code::kQueryConsumerOffset}) {
    b_.refuse(request, rc::kSystemError);
    EXPECT_EQ(cause_for(), NoReport::Cause::unsafe);
  }
  EXPECT_EQ(sent(), 0);
}

TEST_F(MemberReportsTest, OneCheckHoldsUntilAQueueIsAdded) {
  for (const char* member : {"host@1", "host@2"}) EXPECT_EQ(cause_for(member), std::nullopt);
  EXPECT_EQ(a_.calls[code::kGetConsumeStats], 1);
  servers_.add_topic("t", 3);
  cluster_->forget_route("t");
  EXPECT_EQ(cause_for(), NoReport::Cause::unsafe);
}

TEST_F(MemberReportsTest, RoundsThatStartTogetherShareOneCheck) {
  group_.connection_set.push_back({.client_id = "host@1", .version = 477});
  query_.lists = {{"a", a_.address(), std::make_shared<wire::ConsumerConnection>(group_)}};
  query_.members = {"host@1"};
  int reports = 0;
  for (int round = 0; round < 3; ++round)
    cluster_->reports().want(query_, [&](const auto&, const MemberReport& report) { reports += report ? 1 : 0; });
  ASSERT_TRUE(run_until(io_, [&] { return reports == 3; }));
  EXPECT_EQ(a_.calls[code::kGetConsumeStats], 1);
}

TEST_F(MemberReportsTest, ANewQueueIsNoticedAlthoughItsRouteIsCached) {
  for (const auto& [topic, added] : {std::pair("t", 2), std::pair("%RETRY%g", 1)}) {
    EXPECT_EQ(cause_for(), std::nullopt);
    servers_.add_topic(topic, added + 1);
    let_routes_age();
    EXPECT_EQ(cause_for(), NoReport::Cause::unsafe) << topic;
    for (Broker* broker : {&a_, &b_}) broker->offsets[{"g", topic, added}] = 0;
  }
}

TEST_F(MemberReportsTest, OnlyTheProxyOfAConsumerThatPullsIsAsked) {
  group_.consume_type = "CONSUME_ACTIVELY";
  query_.kind = ReportKind::held;
  EXPECT_EQ(cause_for(), NoReport::Cause::pulls);
  a_.edit_consume_stats = [](wire::ConsumeStats& stats) { stats.offset_table.begin()->second.pop_in_flight = 1; };
  EXPECT_EQ(cause_for(), std::nullopt);
  query_.kind = ReportKind::status;
  EXPECT_EQ(cause_for(), NoReport::Cause::pulls);
  EXPECT_EQ(sent(), 1);
}

TEST_F(MemberReportsTest, ARequestCountsInEveryClusterUntilTheBrokerResponds) {
  query_.wait = 100ms;
  EXPECT_EQ(cause_for("frozen@1#1"), NoReport::Cause::unresponsive);
  EXPECT_EQ(cause_for("frozen@1#2"), NoReport::Cause::late) << "the same process";
  EXPECT_EQ(cause_for("frozen@2#1"), NoReport::Cause::unresponsive);
  const auto first = std::exchange(cluster_, servers_.connect({}, 20s));
  EXPECT_EQ(cause_for("healthy@1"), NoReport::Cause::late);
  ASSERT_TRUE(run_until(io_, [&] { return held_.size() == 2; }));

  held_.front().reply.send(rc::kConsumeMsgTimeout);
  query_.wait = 20s;
  EXPECT_EQ(cause_for("healthy@1"), std::nullopt);
  query_.group = "another";
  query_.has_all_offsets = true;
  EXPECT_EQ(cause_for("frozen@1#3"), NoReport::Cause::suspended);
  EXPECT_EQ(sent(), 3);
  first->stop();
}

TEST_F(MemberReportsTest, AProxyIsAskedOnceForAGroupAndAnOlderOneForEachMember) {
  query_.kind = ReportKind::held;
  query_.members = {"a@gantry-new-1", "b@gantry-new-2", "c@gantry-new-3", "d@gantry-old-1", "e@gantry-old-2"};
  for (const std::string& member : query_.members) group_.connection_set.push_back({.client_id = member});
  query_.lists = {{"a", a_.address(), std::make_shared<wire::ConsumerConnection>(group_)}};
  a_.on(code::kGetConsumerRunningInfo, [this](remoting::Request& request) {
    const std::string_view asked = request.command.fields.get("clientId");
    wire::ConsumerRunningInfo info;
    info.properties[queueing::kHeldField] = asked;
    for (const std::string& member : query_.members) {
      if (request.command.fields.find(queueing::kHeldGroupField) && asked.contains("new") && member.contains("new"))
        info.properties[queueing::kHeldMemberPrefix + member] = member;
    }
    Broker::answer_body(request, wire::encode_body(info));
  });
  const auto reports = await(io_, cluster_->reports().request(query_));
  for (std::size_t i = 0; i < reports.size(); ++i)
    EXPECT_EQ(reports[i].value().info->properties.at(queueing::kHeldField), query_.members[i]);
  EXPECT_EQ(sent(), 3);
}

TEST_F(MemberReportsTest, ABrokersRemarkDoesNotShowASecret) {
  a_.on(code::kGetConsumerRunningInfo, [](remoting::Request& request) {
    request.reply.send(rc::kSystemError, "The Consumer <g> <host@key|secret|g|7> not online");
  });
  const MemberReport report = report_of("host@key|secret|g|7");
  ASSERT_FALSE(report);
  EXPECT_EQ(report.error().cause, NoReport::Cause::disconnected);
  EXPECT_THAT(report.error().message, testing::HasSubstr("<host@key|***|g|7>"));
}

TEST(ReportRiskTest, FollowsFromTheHeartbeats) {
  const wire::ConsumerConnection push, pull{.consume_type = "CONSUME_ACTIVELY"}, all{.message_model = "BROADCASTING"};
  EXPECT_EQ(report_risk(push, {.version = 477}), ReportRisk::needs_offsets);
  EXPECT_EQ(report_risk(push, {.version = 409}), ReportRisk::none);
  EXPECT_EQ(report_risk(push, {.language = "GO", .version = 477}), ReportRisk::none);
  EXPECT_EQ(report_risk(push, {.client_id = "c@gantry-p-1", .version = 477}), ReportRisk::none);
  EXPECT_EQ(report_risk(all, {.version = 477}), ReportRisk::none);
  EXPECT_EQ(report_risk(pull, {.version = 409}), ReportRisk::pulls);
  EXPECT_EQ(report_risk(pull, {.language = "GO"}), ReportRisk::pulls);
}

TEST(ReportRiskTest, OnlyGrpcMembersBehindApachesProxyNeverRespond) {
  wire::ConsumerConnection group{.consume_type = "CONSUME_PASSIVELY"};
  const wire::Connection member{.client_id = "pod@7@0@k3x", .version = 409};
  EXPECT_EQ(report_risk(group, member), ReportRisk::never_responds);
  EXPECT_EQ(report_risk(group, {.client_id = "pod@7@0@k3x@gantry-p-1"}), ReportRisk::none);
  EXPECT_EQ(report_risk({.consume_type = "CONSUME_POP"}, member), ReportRisk::none) << "on Gantry's broker";
  group.subscription_table["%RETRY%g"];
  EXPECT_EQ(report_risk(group, member), ReportRisk::none) << "a remoting client with '@' in its instance name";
}

TEST(ReportGateTest, ASlowResponseSuspendsAProcessAndALostOneKeepsItsPlace) {
  using enum ReportGate::Admission;
  const ReportGate::Time start;
  ReportGate gate;
  EXPECT_EQ(gate.admit("a", "slow", start), granted);
  EXPECT_EQ(gate.admit("b", "slow", start), process_busy);
  EXPECT_EQ(gate.admit("a", "lost", start), granted);
  gate.finish("lost", ReportGate::Ending::lost, start + 1s);
  EXPECT_EQ(gate.admit("a", "other", start + 2s), broker_busy);
  EXPECT_EQ(gate.admit("b", "other", start + 2s), granted);
  gate.finish("slow", ReportGate::Ending::responded, start + 5s);
  EXPECT_EQ(gate.admit("a", "lost", start + 12s), granted);
  EXPECT_EQ(gate.admit("b", "slow", start + 10min), suspended);
  EXPECT_EQ(gate.admit("b", "slow", start + 11min), granted);
}

TEST(ReportGateTest, TheBackoffDoublesWithEachStallUntilTheProcessHasBeenWellForLong) {
  constexpr auto kRetry = ReportGate::Retry::with_backoff;
  ReportGate::Time now;
  ReportGate gate;
  const auto backoff_after_a_stall = [&] {
    gate.finish("frozen", ReportGate::Ending::client_timed_out, now);
    const ReportGate::Time stalled_at = now;
    EXPECT_EQ(gate.admit("a", "frozen", now + 9min), ReportGate::Admission::suspended);
    while (gate.admit("a", "frozen", now, kRetry) == ReportGate::Admission::suspended) now += 1s;
    return (now - stalled_at) / 1s;
  };
  gate.admit("a", "frozen", now);
  for (const int seconds : {20, 40, 80, 160, 320, 600, 600}) EXPECT_EQ(backoff_after_a_stall(), seconds);
  gate.finish("frozen", ReportGate::Ending::responded, now);
  gate.admit("a", "frozen", now += 10min);
  EXPECT_EQ(backoff_after_a_stall(), 20);
}

}  // namespace
}  // namespace gantry::rocketmq::fake
