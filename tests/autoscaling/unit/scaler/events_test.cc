// Which Events the scaler writes, how often, and what they may contain.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <set>

#include "scaler/events/delay_events.h"
#include "scaler/events/event_queue.h"
#include "scaler/events/redaction.h"
#include "scaler/events/resize_event.h"
#include "scaler/events/trigger_health.h"
#include "scaler/explanation_json.h"
#include "scaler/own_series.h"

namespace gantry::scaler {
namespace {

constexpr std::int64_t kEventsStart = 1'800'000'000'000;  // the start of a window

// One replica of the scaler.
struct EventSource {
  EventSource() {
    info.metrics = {{.name = "lag", .target = 10}};
    objects.on_health([this](const ScaledObjectRef&, const TriggerRecord& record) {
      health.observe(record, [](const std::string& error) { return error; });
    });
    replicas.on_resize([this](const Resize& resize) { resizes.push_back(resize); });
    put_object("uid-1", 1);
  }

  void put_object(std::string_view uid, int generation) {
    replicas.put_scaled_object(
        {{"metadata", {{"namespace", "shop"}, {"name", "orders"}, {"uid", uid}, {"generation", generation}}}});
  }

  void put_hpa(int current, int desired, std::string_view active, std::string_view able = "True") {
    const std::string text = fmt::format(
        R"({{"metadata": {{"namespace": "shop", "name": "keda-hpa-orders", "uid": "hpa", "resourceVersion": "7",
               "ownerReferences": [{{"kind": "ScaledObject", "name": "orders", "uid": "uid-1"}}]}},
             "status": {{"currentReplicas": {}, "desiredReplicas": {}, "conditions": [
               {{"type": "ScalingActive", "status": "{}"}}, {{"type": "AbleToScale", "status": "{}"}}]}}}})",
        current, desired, active, able);
    replicas.put_hpa(boost::json::parse(text).as_object());
  }

  std::vector<ObjectEvent> poll(std::int64_t after_ms, std::expected<double, std::string> lag) {
    triggers::TriggerRead read;
    read.value.metrics.push_back({"lag", std::move(lag), {}, {}});
    const Result<triggers::TriggerRead> result = read;
    objects.record(ref, &info, &result, {}, kEventsStart + after_ms);
    return due(after_ms);
  }

  std::vector<ObjectEvent> reject(std::int64_t after_ms, std::string error = "lagTreshold: unknown") {
    objects.record(ref, nullptr, nullptr, std::move(error), kEventsStart + after_ms);
    return due(after_ms);
  }

  std::vector<ObjectEvent> due(std::int64_t after_ms) { return health.take_due(replicas, kEventsStart + after_ms); }

  ScaledObjectRef ref{"orders", "shop", {{"topic", "mails"}}};
  triggers::TriggerInfo info;
  ScaledObjects objects;
  Replicas replicas;
  TriggerHealth health;
  std::vector<Resize> resizes;
};

auto one_event(EventReason reason) { return testing::ElementsAre(testing::Field(&ObjectEvent::reason, reason)); }

TEST(TriggerHealthEvents, ALastingErrorIsRepeatedBeforeItsEventExpires) {
  EventSource source;
  EXPECT_TRUE(source.poll(0, 1.0).empty());
  EXPECT_THAT(source.poll(1'000, std::unexpected("down")), one_event(EventReason::reading_unknown));
  EXPECT_TRUE(source.poll(100'000, std::unexpected("another cause")).empty());
  EXPECT_TRUE(source.poll(1'700'000, std::unexpected("down")).empty());
  EXPECT_THAT(source.poll(1'801'000, std::unexpected("down")), one_event(EventReason::reading_unknown));
  EXPECT_EQ(source.poll(2'200'000, std::unexpected("another cause")).at(0).message, "Topic mails: another cause");
  EXPECT_THAT(source.poll(2'201'000, 1.0), one_event(EventReason::trigger_recovered));
  EXPECT_TRUE(source.poll(2'202'000, 1.0).empty());
}

TEST(TriggerHealthEvents, AChangeThatHasToWaitIsReportedInTheNextWindow) {
  EventSource source;
  source.poll(0, std::unexpected("down"));
  source.poll(1'000, 1.0);
  EXPECT_TRUE(source.poll(2'000, std::unexpected("down")).empty());
  EXPECT_THAT(source.due(TriggerHealth::kWindowMs), one_event(EventReason::reading_unknown));
}

TEST(TriggerHealthEvents, TwoReplicasOfAFlappingTriggerCreateTwoEventsPerMinute) {
  std::array<EventSource, 2> sources;
  std::set<std::string> names;
  for (std::int64_t second = 0; second < 600; ++second) {
    std::expected<double, std::string> lag = 1.0;
    if (second % 6 < 3) lag = std::unexpected(fmt::format("timeout {}", second));
    for (const ObjectEvent& event : sources.at(second % 2).poll(second * 1'000, lag)) names.insert(event_name(event));
  }
  EXPECT_EQ(names.size(), 20U);
}

TEST(TriggerHealthEvents, AnEditedOrRecreatedObjectGetsItsEventAtOnce) {
  EventSource source;
  const ObjectEvent first = source.reject(0).at(0);
  EXPECT_EQ(first.reason, EventReason::invalid_trigger);
  EXPECT_TRUE(source.reject(1'000).empty());
  source.put_object("uid-1", 2);
  EXPECT_TRUE(source.reject(1'500).empty());  // a late request with the old options
  EXPECT_NE(event_name(source.reject(2'000, "another typo").at(0)), event_name(first));
  source.put_object("uid-2", 1);
  EXPECT_EQ(source.reject(3'000, "another typo").at(0).object_uid, "uid-2");
}

TEST(TriggerHealthEvents, AnErrorWaitsBrieflyForItsObject) {
  for (const std::int64_t wait_ms : {std::int64_t{1'000}, TriggerHealth::kObjectWaitMs}) {
    EventSource source;
    source.replicas = Replicas();
    EXPECT_TRUE(source.reject(0).empty());
    EXPECT_TRUE(source.due(wait_ms).empty());
    source.put_object("uid-1", 1);
    EXPECT_EQ(source.due(wait_ms + 1).size(), wait_ms == 1'000 ? 1U : 0U);
  }
}

struct DelaySource : EventSource {
  DelaySource() {
    info.delay.target_s = 60;
    objects.on_delay([this](const ScaledObjectRef&, const TriggerRecord& record) {
      delays.observe(record, [](const std::string& text) { return text; });
    });
  }

  std::vector<ObjectEvent> report(std::int64_t after_ms, std::optional<scaling::DelayStatus> status) {
    triggers::TriggerRead read;
    read.value.metrics.push_back({"lag", 40.0, 3.0, {}, "sized for 4 replicas", 0, {"a step"}, std::move(status)});
    const Result<triggers::TriggerRead> result = read;
    objects.record(ref, &info, &result, {}, kEventsStart + after_ms);
    return delays.take_due(replicas, kEventsStart + after_ms);
  }

  DelayEvents delays;
};

scaling::DelayStatus status_with_wait(double wait_s) {
  scaling::DelayStatus status;
  status.target_s = 60;
  status.wait_s = wait_s;
  status.missed = wait_s > status.target_s;
  status.cause = status.missed ? scaling::MissCause::blocked_partition : scaling::MissCause::none;
  status.cause_text = status.missed ? "queue 5 is blocked" : "";
  return status;
}

TEST(DelayTargetEvents, AMissIsReportedWhenItStartsWhileItLastsAndWhenItEnds) {
  DelaySource source;
  EXPECT_TRUE(source.report(0, status_with_wait(5)).empty());
  const ObjectEvent start = source.report(15'000, status_with_wait(70)).at(0);
  EXPECT_EQ(start.message, "Topic mails: the target of 60 s is missed: queue 5 is blocked (longest wait 70 s)");
  EXPECT_THAT(event_json(start, "pod"), testing::HasSubstr(R"("type":"Warning","reason":"DelayTargetMissed")"));
  EXPECT_TRUE(source.report(600'000, status_with_wait(655)).empty());
  EXPECT_TRUE(source.report(700'000, std::nullopt).empty());  // An unknown wait does not end it.
  EXPECT_THAT(source.report(1'815'000, status_with_wait(1'870)).at(0).message, testing::HasSubstr("1870 s"));
  EXPECT_THAT(source.report(1'830'000, status_with_wait(2)), one_event(EventReason::delay_target_met));
  EXPECT_TRUE(source.report(1'845'000, status_with_wait(3)).empty());
}

TEST(DelayTargetEvents, TheWarningAboutMembersIsIndependentOfAMiss) {
  DelaySource source;
  scaling::DelayStatus status = status_with_wait(5);
  status.member_warning = "12 members in 4 replicas";
  EXPECT_THAT(source.report(0, status), one_event(EventReason::members_mismatch));
  status.member_warning = "15 members in 5 replicas";
  EXPECT_TRUE(source.report(600'000, status).empty());
  EXPECT_THAT(source.report(615'000, status_with_wait(5)), one_event(EventReason::members_match));
}

TEST(ResizeEvents, ADelayTargetStatesTheRealLag) {
  DelaySource source;
  source.report(0, status_with_wait(5));
  const auto found = resize_event({"shop", "orders", "uid-1", 1, 4, "", "7"}, source.objects, kEventsStart);
  EXPECT_THAT(found.value_or(ResizeEvent()).event.message,
              testing::HasSubstr("lag 3, reported as 40 (sized for 4 replicas) / 10 per replica = 4 replicas"));
}

TEST(DelayTargetSeries, UnknownOrOldValuesHaveNoSample) {
  DelaySource source;
  const auto series = [&](std::int64_t after_ms) { return own_series(source.objects, {}, kEventsStart + after_ms); };
  source.report(0, status_with_wait(70));
  EXPECT_THAT(series(0), testing::ContainsRegex("trigger_wait_seconds\\{[^}]*\\} 70\n"));
  EXPECT_THAT(series(0), testing::ContainsRegex("trigger_target_missed\\{[^}]*\\} 1\n"));
  EXPECT_FALSE(series(0).contains("late_ratio"));
  EXPECT_FALSE(series(ScaledObjects::kQuietAfterMs + 1).contains("target_missed"));
  source.poll(1'000, std::unexpected("down"));
  EXPECT_THAT(series(1'000), testing::ContainsRegex("trigger_target_delay_seconds\\{[^}]*\\} 60\n"));
  for (const char* name : {"wait_seconds", "target_missed", "members_mismatch"})
    EXPECT_FALSE(series(1'000).contains(name)) << name;
}

TEST(PeerExplanations, TheMostRecentPollCountsAndFailuresAreNamed) {
  DelaySource polled_last;
  EventSource polled_first;
  polled_first.poll(0, 45.0);
  polled_last.report(10'000, status_with_wait(70));
  const auto explain = [](const EventSource& source, const std::vector<Result<boost::json::object>>& peers) {
    const auto found = explanations_json(source.objects, source.replicas, "orders", kEventsStart + 11'000, peers);
    return found ? boost::json::serialize(*found) : found.error().message;
  };
  const auto response = [&](const EventSource& source) { return boost::json::parse(explain(source, {})).as_object(); };
  for (const std::string& text :
       {explain(polled_first, {response(polled_last)}), explain(polled_last, {response(polled_first)}),
        explain(EventSource(), {response(polled_first), response(polled_last)})}) {
    EXPECT_TRUE(text.contains("queue 5 is blocked") && !text.contains("lag 45")) << text;
  }
  EXPECT_THAT(explain(EventSource(), {fail(Errc::timeout, "10.0.0.2 timed out")}), testing::HasSubstr("10.0.0.2"));
}

TEST(ResizeEvents, OnlyAChangeOfTheWorkloadsSizeCounts) {
  EventSource source;
  source.put_hpa(3, 0, "False");  // no metrics yet
  source.put_hpa(3, 3, "True");
  source.put_hpa(3, 5, "True");
  source.put_hpa(5, 5, "True");
  source.put_hpa(0, 0, "True", "False");  // The HPA cannot read the workload.
  source.put_hpa(5, 5, "False");
  source.put_hpa(0, 0, "False");  // KEDA has scaled to zero.
  std::vector<std::pair<int, int>> sizes;
  sizes.reserve(source.resizes.size());
  for (const Resize& resize : source.resizes) sizes.emplace_back(resize.from, resize.to);
  EXPECT_THAT(sizes, testing::ElementsAre(std::pair(3, 5), std::pair(5, 0)));
}

TEST(ResizeEvents, OnlyAReplicaWithARecentReadingReports) {
  EventSource source;
  const Resize resize{"shop", "orders", "uid-1", 1, 5, "", "7"};
  EXPECT_FALSE(resize_event(resize, source.objects, kEventsStart));
  source.poll(0, 45.0);
  const ResizeEvent found = resize_event(resize, source.objects, kEventsStart + 2'000).value_or(ResizeEvent());
  EXPECT_EQ(found.event.message, "From 1 to 5 replicas. Topic mails: lag 45 / 10 per replica = 5 replicas.");
  EXPECT_EQ(found.delay_ms, 2'000);
  EXPECT_FALSE(resize_event(resize, source.objects, kEventsStart + ScaledObjects::kQuietAfterMs + 1));
}

TEST(EventQueueTest, WarningsGoFirstAndOldOrExcessEventsAreDropped) {
  EventQueue queue;
  ObjectEvent event;
  for (std::size_t i = 0; i <= EventQueue::kEventsMax; ++i) queue.push(event, 0);
  event.reason = EventReason::invalid_trigger;
  queue.push(event, 1);
  EXPECT_EQ(queue.dropped(), 1U);
  EXPECT_EQ(queue.pop(0).value_or(event).reason, EventReason::scaled);
  EXPECT_EQ(queue.pop(1).value_or(ObjectEvent()).reason, EventReason::invalid_trigger);
  EXPECT_FALSE(queue.pop(EventQueue::kAgeMaxMs + 1));
  EXPECT_EQ(queue.dropped(), EventQueue::kEventsMax);
}

TEST(EventJson, NameAndMessageFitKubernetesLimits) {
  ObjectEvent event;
  event.object_name = std::string(199, 'a') + "." + std::string(53, 'b');
  event.message = "line\nbreak";
  for (int i = 0; i < 1'000; ++i) event.message += "订";
  const std::string message(boost::json::parse(event_json(event, "pod")).at("message").as_string());
  EXPECT_LE(message.size(), ObjectEvent::kMessageBytesMax);
  EXPECT_THAT(message, testing::AllOf(testing::StartsWith("line\\nbreak"), testing::EndsWith("订 ...")));
  EXPECT_THAT(event_name(event), testing::MatchesRegex("a{199}\\.gantry-[0-9a-f]{16}"));
}

TEST(EventRedaction, RemovesWholeCutAndListedValues) {
  const triggers::Credentials named({{"main", {.keys = {"operator", "hunter2"}, .namespaces = {}, .name_servers = {}}}},
                                    "");
  const triggers::Parameters secrets = secrets_of({{"credentials", "main"},
                                                   {"topic", "orders"},
                                                   {"pinFromEnv", "12"},
                                                   {"passwordFromEnv", "correct-horse-battery\n"},
                                                   {"customHeaders", "X-Key=abcdef,X-Other=1"}},
                                                  named);
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"User:operator, hunter2", "User:<credentials.accessKey>, <credentials.secretKey>"},
      {"got \"correct-hor...\"", "got \"<passwordFromEnv>...\""},
      {"key abcdef is wrong", "key <customHeaders> is wrong"},
      {"12 of 3120 orders", "<pinFromEnv> of 3120 orders"},
  };
  for (const auto& [text, expected] : cases) EXPECT_EQ(redact(text, secrets), expected);
}

}  // namespace
}  // namespace gantry::scaler
