#include "source_prometheus/options.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "source_prometheus/query_result.h"

namespace gantry::source_prometheus {
namespace {

using testing::HasSubstr;
using triggers::Parameters;

triggers::TriggerDefinition valid_with(Parameters metadata, Parameters authentication = {}) {
  metadata.insert({{"serverAddress", "http://prom:9090"}, {"query", "up"}, {"threshold", "1.5"}});
  return {.source = "prometheus", .metadata = std::move(metadata), .authentication = std::move(authentication)};
}

TEST(PrometheusOptions, BuildTheRequest) {
  const Parameters metadata = {{"serverAddress", "https://prom/prefix/"},
                               {"query", "a + b\n"},
                               {"namespace", "x&y"},
                               {"queryParameters", "dedup=true"},
                               {"customHeaders", "X-Scope-OrgID=shop, A=b=="},
                               {"authModes", "bearer, custom"},
                               {"timeout", "1500"},
                               {"metricName", "old"}};
  const Parameters authentication = {{"bearerToken", "t\n"}, {"customAuthHeader", "X-Key"}, {"customAuthValue", "k"}};
  const Options options = parse_options(valid_with(metadata, authentication)).value();
  EXPECT_EQ(options.url, "https://prom/prefix/api/v1/query?dedup=true&namespace=x%26y&query=a%20%2B%20b");
  EXPECT_EQ(options.address, "prom:443");
  const Parameters headers = {{"a", "b=="}, {"authorization", "Bearer t"}, {"x-key", "k"}, {"x-scope-orgid", "shop"}};
  EXPECT_EQ(options.headers, headers);
  EXPECT_EQ(options.timeout.value().count(), 1'500);
  EXPECT_TRUE(options.tls.value().verify);
}

TEST(PrometheusOptions, ProblemsNameTheOptionAndNoSecret) {
  const struct {
    const char *option, *value, *message;
  } cases[] = {
      {"serverAddress", "prom:9090", "serverAddress: expected a URL"},
      {"serverAddress", "http://", "serverAddress: expected a URL"},
      {"serverAddress", "http://prom/other?x=", "serverAddress: expected a URL"},
      {"serverAddress", "http://prom/other#", "serverAddress: expected a URL"},
      {"serverAddress", "http://prom/a b", "serverAddress: expected a URL"},
      {"serverAddress", "http://me:hunter2@prom", "use authModes: basic"},
      {"query", "", "query: expected a value"},
      {"threshold", "0", "threshold: expected a number of at least 0.001"},
      {"threshold", "NaN", "threshold: expected a number"},
      {"treshold", "1", "did you mean \"threshold\""},
      {"activationThresholdFromEnv", "hunter2", "activationThresholdFromEnv: expected a number"},
      {"ignoreNullValues", "no", "expected true or false"},
      {"timeout", "2h", "at most one minute"},
      {"customHeaders", "hunter2", "NAME=VALUE"},
      {"customHeaders", "A=hunter2\r\nB: c", "one line"},
      {"customHeaders", "Content-Length=1", "a header name other than"},
      {"authModes", "oauth", "expected basic, bearer, custom or tls"},
      {"authModes", "bearer", "bearerToken: expected a value"},
      {"authModes", "tls", "expected an https URL"},
      {"password", "hunter2", "expected passwordFromEnv or credentials"},
  };
  for (const auto& c : cases) {
    const auto options = parse_options(valid_with({{c.option, c.value}}));
    ASSERT_FALSE(options) << c.option << ": " << c.value;
    EXPECT_THAT(triggers::to_string(options.error()), HasSubstr(c.message));
    EXPECT_THAT(triggers::to_string(options.error()), testing::Not(HasSubstr("hunter2")));
  }
}

TEST(PrometheusOptions, AScaledObjectCannotWeakenNamedCredentials) {
  auto definition = valid_with({{"serverAddress", "https://prom"},
                                {"credentials", "shop"},
                                {"unsafeSsl", "true"},
                                {"caFromEnv", "its own"},
                                {"customHeaders", "Tenant=other"}});
  definition.object_namespace = "shop";
  const Options options = parse_options(with_credentials(definition, {{"customHeaders", "Tenant=shop"}})).value();
  EXPECT_TRUE(options.tls.value().verify);
  EXPECT_EQ(options.tls->ca, "");
  EXPECT_EQ(options.headers.at("tenant"), "shop");
}

TEST(PrometheusOptions, ACaIsIgnoredForHttpUnlessItBelongsToNamedCredentials) {
  EXPECT_FALSE(parse_options(valid_with({{"identityOwner", "operator"}}, {{"ca", "pem"}})).value().tls);
  auto definition = valid_with({{"credentials", "shop"}});
  definition.object_namespace = "shop";
  EXPECT_FALSE(parse_options(with_credentials(definition, {{"ca", "pem"}})));
}

TEST(QueryResult, AnUnexpectedBodyIsAnErrorAndIsNotQuoted) {
  for (const char* body :
       {"", "hunter2", "[]", R"({"error":"hunter2"})", R"({"status":"success","data":{"result":[]}})",
        R"({"status":"success","data":{"resultType":"vector","result":[{"value":[1]}]}})",
        R"({"status":"success","data":{"resultType":"scalar","result":[1,"hunter2"]}})"}) {
    const auto result = parse_query_result(200, body);
    ASSERT_FALSE(result) << body;
    EXPECT_THAT(result.error().message, testing::Not(HasSubstr("hunter2")));
  }
}

TEST(PrometheusReading, APartialResponseIsNeverPassedOnInSilence) {
  const auto read = [](std::string_view body, const char* ignores_nulls) {
    const Options options = parse_options(valid_with({{"ignoreNullValues", ignores_nulls}})).value();
    triggers::TriggerRead result = reading_of(options, std::optional(0.0));
    note_partial_response(options, body, result);
    return result;
  };
  EXPECT_EQ(read(R"({"isPartial":false})", "false").notice, "");
  EXPECT_THAT(read(R"({"warnings":["a store failed"]})", "true").notice, HasSubstr("a store failed"));
  EXPECT_THAT(read(R"({"isPartial":true})", "true").notice, HasSubstr("partial"));
  EXPECT_TRUE(read(R"({"isPartial":true})", "true").gap);
  EXPECT_TRUE(read(R"({"warnings":["PromQL warning: mixed", "a store failed"]})", "true").gap);
  EXPECT_FALSE(read(R"({"warnings":["PromQL warning: mixed"]})", "true").gap);
  const auto strict = read(R"({"isPartial":true})", "false");
  EXPECT_FALSE(strict.value.metrics.front().value);
  EXPECT_FALSE(strict.value.active);
}

}  // namespace
}  // namespace gantry::source_prometheus
