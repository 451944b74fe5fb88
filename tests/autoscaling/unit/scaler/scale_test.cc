#include <gtest/gtest.h>

#include <boost/json.hpp>

#include "scaler/replicas.h"

namespace gantry::scaler {
namespace {

TEST(ScaleOfAnObject, FollowsItsTargetTypeAndItsHpa) {
  using enum triggers::Scale::Kind;
  Replicas replicas;
  EXPECT_EQ(replicas.scale_of("shop", "a").kind, per_replica);
  replicas.set_unknown("");
  EXPECT_EQ(replicas.scale_of("shop", "a").kind, jobs);
  const auto hpa = boost::json::parse(R"({"metadata": {"namespace": "shop", "name": "keda-hpa-a"},
      "spec": {"metrics": [{"external": {"metric": {"name": "lag"}, "target": {"averageValue": "2k"}}}]},
      "status": {"desiredReplicas": 4, "conditions": [{"type": "ScalingActive", "status": "True"}]}})");
  replicas.put_hpa(hpa.as_object());
  const std::map<std::string, triggers::Scale::Kind> kinds{
      {R"({"triggers": [{"type": "external-push"}, {"type": "cron", "metricType": "Value"}]})", per_replica},
      {R"({"triggers": [{"type": "external", "metricType": "Value"}]})", total},
      {R"({"triggers": [{"type": "external"}, {"type": "external", "metricType": "Value"}]})", opaque},
      {R"({"advanced": {"scalingModifiers": {"formula": "a + b", "target": "5"}}})", opaque}};
  for (const auto& [spec, kind] : kinds) {
    const auto object = boost::json::parse(R"({"metadata": {"namespace": "shop", "name": "a"}, "spec": )" + spec + "}");
    replicas.put_scaled_object(object.as_object());
    EXPECT_EQ(replicas.scale_of("shop", "a").kind, kind) << spec;
    EXPECT_EQ(replicas.scale_of("shop", "a").replicas, 4);
    EXPECT_EQ(replicas.scale_of("shop", "a").formula_object, spec.contains("formula") ? "shop/a" : "");
  }
  EXPECT_EQ(replicas.scale_by_metric("shop", "lag", "").value().target, 2'000);
  EXPECT_FALSE(replicas.scale_by_metric("shop", "other", ""));
}

TEST(ScaleOfAnObject, AwaitsTheFirstSyncOfItsHpaAndHasItsTolerance) {
  const auto parse = [](const std::string& name, const std::string& rest) {
    return boost::json::parse(R"({"metadata": {"namespace": "shop", "name": ")" + name + R"("}, )" + rest + "}");
  };
  Replicas replicas;
  replicas.put_scaled_object(parse("a", R"("spec": {})").as_object());
  EXPECT_FALSE(replicas.scale_of("shop", "a").awaits_hpa) << "without the API, the size will stay unknown";
  replicas.set_unknown("");
  EXPECT_TRUE(replicas.scale_of("shop", "a").awaits_hpa);
  const std::string spec = R"("spec": {"behavior": {"scaleDown": {"tolerance": "50m"}}})";
  replicas.put_hpa(parse("keda-hpa-a", spec).as_object());
  EXPECT_TRUE(replicas.scale_of("shop", "a").awaits_hpa);
  const std::string status = R"(, "status": {"conditions": [{"type": "AbleToScale", "status": "True"}]})";
  replicas.put_hpa(parse("keda-hpa-a", spec + status).as_object());
  EXPECT_FALSE(replicas.scale_of("shop", "a").awaits_hpa);
  EXPECT_DOUBLE_EQ(replicas.scale_of("shop", "a").tolerance, 0.05);
}

TEST(ScaleOfAnObject, IsWhatKedaRecordedUntilTheFirstSyncOfItsFirstHpa) {
  struct Case {
    std::string why;
    int original;
    std::string hpa_created, hpa_status;
    std::optional<int32_t> replicas;
  };
  const std::string synced = R"({"desiredReplicas": 5, "conditions": [{"type": "ScalingActive", "status": "True"}]})";
  const std::vector<Case> cases{
      {"a new object", 2, "2026-05-01T10:00:01Z", "{}", 2},
      {"the HPA's decision replaces it", 2, "2026-05-01T10:00:01Z", synced, 5},
      {"after a pause, the record is old", 2, "2026-05-03T08:00:00Z", "{}", std::nullopt},
      {"KEDA may have started a replica since", 0, "2026-05-01T10:00:01Z", "{}", std::nullopt},
  };
  for (const Case& one : cases) {
    Replicas replicas;
    replicas.set_unknown("");
    replicas.put_scaled_object(
        {{"metadata", {{"namespace", "shop"}, {"name", "a"}, {"creationTimestamp", "2026-05-01T10:00:00Z"}}},
         {"status", boost::json::object{{"originalReplicaCount", one.original}}}});
    replicas.put_hpa(
        {{"metadata", {{"namespace", "shop"}, {"name", "keda-hpa-a"}, {"creationTimestamp", one.hpa_created}}},
         {"status", boost::json::parse(one.hpa_status)}});
    EXPECT_EQ(replicas.scale_of("shop", "a").replicas, one.replicas) << one.why;
  }
}

}  // namespace
}  // namespace gantry::scaler
