#include <absl/strings/escaping.h>
#include <gmock/gmock.h>

#include "kafka/config/aws_endpoints.h"
#include "kafka/security/aws_credentials.h"
#include "kafka/security/aws_signature.h"
#include "kafka/security/kerberos.h"

namespace gantry::kafka {
namespace {

// The expected values are those of aws-msk-iam-sasl-signer-python 1.0.2 and botocore 1.45.8 for this time and these keys.
constexpr std::chrono::sys_seconds kSignedAt{std::chrono::seconds(1'800'000'000)};
AwsKeys session_keys() { return {"ASIAEXAMPLE", "fake/secret+key", "fake+session/token=="}; }

std::string url_of_token(const std::string& token) {
  std::string url;
  EXPECT_TRUE(!token.contains('=') && absl::WebSafeBase64Unescape(token, &url));
  return url;
}

TEST(MskToken, HasTheSignatureOfTheAwsSigner) {
  EXPECT_EQ(url_of_token(msk_token("eu-west-1", {"AKIDEXAMPLE", "fake/secret+key", ""}, kSignedAt)),
            "https://kafka.eu-west-1.amazonaws.com/?Action=kafka-cluster%3AConnect&X-Amz-Algorithm=AWS4-HMAC-SHA256"
            "&X-Amz-Credential=AKIDEXAMPLE%2F20270115%2Feu-west-1%2Fkafka-cluster%2Faws4_request"
            "&X-Amz-Date=20270115T080000Z&X-Amz-Expires=900&X-Amz-SignedHeaders=host"
            "&X-Amz-Signature=09c2d70dfa5550498f19ca80c90ffa44b4998287e6efa3e5932eb7ae1fe45621&User-Agent=gantry");
  EXPECT_THAT(url_of_token(msk_token("us-gov-east-1", session_keys(), kSignedAt)),
              testing::HasSubstr("&X-Amz-Security-Token=fake%2Bsession%2Ftoken%3D%3D&X-Amz-SignedHeaders=host"
                                 "&X-Amz-Signature=4b8ceb86877768bcce7e44fe3d696128dd2e4141f190e564f6963560e163d764"));
}

TEST(AwsSignature, OfAssumeRoleIsThatOfBotocore) {
  const AwsRequest request{"sts.eu-west-1.amazonaws.com",
                           "sts",
                           "eu-west-1",
                           {{"Action", "AssumeRole"},
                            {"Version", "2011-06-15"},
                            {"RoleArn", "arn:aws:iam::123456789012:role/lag"},
                            {"RoleSessionName", "gantry"}}};
  EXPECT_THAT(signed_query(request, session_keys(), kSignedAt),
              testing::EndsWith("=4294066bc9b692379e0b343ed33e4ac9360a1df93f93c48a683fa14316de6074"));
}

TEST(AwsRegion, CannotNameAnotherHost) {
  for (const char* name : {"eu-west-1", "us-gov-east-1", "cn-north-1"}) EXPECT_TRUE(is_aws_region(name)) << name;
  for (const char* name : {"", "-1", "eu-west-", "s3-us-west-2", "a.invalid/-1", "EU-WEST-1"})
    EXPECT_FALSE(is_aws_region(name)) << name;
}

TEST(AwsRegion, IsReadFromTheNameOfABroker) {
  EXPECT_EQ(region_of_broker("b-1.shop.x1.c2.kafka.eu-west-1.amazonaws.com:9098"), "eu-west-1");
  EXPECT_EQ(region_of_broker("boot-x.c1.kafka-serverless.cn-north-1.amazonaws.com.cn:9098"), "cn-north-1");
  EXPECT_EQ(region_of_broker("b-1.shop.kafka.eusc-de-east-1.amazonaws.eu:9098"), "eusc-de-east-1");
  EXPECT_EQ(region_of_broker("kafka-1:9098"), "");
}

TEST(ContainerCredentialsUrl, IsPlainHttpOnlyOnThisMachine) {
  for (const char* url : {"http://127.0.0.1:1/v1", "http://[::1]/v1", "https://agent.invalid/v1"})
    EXPECT_TRUE(is_container_credentials_url(url)) << url;
  for (const char* url : {"http://agent.invalid/v1", "http://127.0.0.1.invalid/", "127.0.0.1"})
    EXPECT_FALSE(is_container_credentials_url(url)) << url;
}

TEST(TokenResponse, MayGiveItsLifetimeAsText) {
  EXPECT_EQ(parse_token_response(R"({"access_token": "t", "expires_in": "60"})", kSignedAt).value().lifetime.count(),
            60);
}

TEST(TokenResponse, EndsWithTheClaimOfAJwt) {
  const auto response = [](int seconds_left) {
    const std::string claims = fmt::format(R"({{"exp": {}}})", kSignedAt.time_since_epoch().count() + seconds_left);
    const std::string token = "e30." + absl::WebSafeBase64Escape(claims) + ".";
    return parse_token_response(fmt::format(R"({{"access_token": "{}", "expires_in": 60}})", token), kSignedAt);
  };
  EXPECT_EQ(response(20).value().lifetime.count(), 20);
  EXPECT_EQ(response(600).value().lifetime.count(), 60);
  EXPECT_THAT(response(-5).error().message, testing::HasSubstr("already expired"));
  EXPECT_EQ(jwt_lifetime("an.opaque.token", kSignedAt), std::nullopt);
}

// The hosts are those of botocore's endpoint rules.
TEST(StsEndpoint, IsInThePartitionOfItsRegion) {
  const std::vector<std::tuple<const char*, EndpointVariant, const char*>> cases{
      {"eu-west-1", {}, "sts.eu-west-1.amazonaws.com"},
      {"cn-north-1", {}, "sts.cn-north-1.amazonaws.com.cn"},
      {"eusc-de-east-1", {}, "sts.eusc-de-east-1.amazonaws.eu"},
      {"us-iso-east-1", {}, "sts.us-iso-east-1.c2s.ic.gov"},
      {"us-isob-east-1", {}, "sts.us-isob-east-1.sc2s.sgov.gov"},
      {"us-east-2", {.fips = true}, "sts-fips.us-east-2.amazonaws.com"},
      {"us-gov-west-1", {.fips = true}, "sts.us-gov-west-1.amazonaws.com"},
      {"eu-west-1", {.dual_stack = true}, "sts.eu-west-1.api.aws"},
      {"aws-global", {}, "sts.amazonaws.com"},
  };
  for (const auto& [region, variant, host] : cases) EXPECT_EQ(sts_endpoint(region, variant).host, host);
  EXPECT_EQ(sts_endpoint("aws-global", {}).signing_region, "us-east-1");
}

std::string keytab_entry(const std::string& realm, const std::vector<std::string>& components) {
  const auto two_bytes = [](std::size_t number) { return std::string{'\0', static_cast<char>(number)}; };
  std::string entry = two_bytes(components.size()) + two_bytes(realm.size()) + realm;
  for (const std::string& component : components) entry += two_bytes(component.size()) + component;
  entry += "key";
  return two_bytes(0) + two_bytes(entry.size()) + entry;
}

TEST(Keytab, KeepsOnlyTheEntriesOfThePrincipal) {
  const std::string wanted = keytab_entry("A", {"lag", "host"});
  const std::string deleted = "\xFF\xFF\xFF\xFE..";
  const std::string keytab =
      "\x05\x02" + keytab_entry("A", {"other"}) + wanted + deleted + keytab_entry("B", {"lag", "host"}) + wanted;
  const PrincipalKeys keys = select_principal(keytab, "lag/host").value();
  EXPECT_EQ(keys.principal, "lag/host@A");
  EXPECT_EQ(keys.keytab, "\x05\x02" + wanted + wanted);
  EXPECT_EQ(select_principal(keytab, "lag/host@B").value().principal, "lag/host@B");
  EXPECT_THAT(select_principal(keytab, "lag").error().message, testing::EndsWith("lag/host@A, lag/host@B, other@A"));
  for (std::size_t size = 0; size < wanted.size() + 2; ++size)
    EXPECT_FALSE(select_principal(("\x05\x02" + wanted).substr(0, size), "lag/host")) << size;
}

}  // namespace
}  // namespace gantry::kafka
