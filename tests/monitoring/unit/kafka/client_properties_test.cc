#include "kafka/config/client_properties.h"

#include <gmock/gmock.h>

namespace gantry::kafka {
namespace {

Result<ClientProperties> parse_file(const std::string& text) {
  return parse_client_properties(text, "client.properties", [](const std::string& path) -> Result<std::string> {
    if (path == "missing") return fail(Errc::invalid_argument, "missing: cannot be opened");
    return "content of " + path;
  });
}

std::string with_login(const std::string& mechanism, const std::string& jaas) {
  return fmt::format("security.protocol=SASL_SSL\nsasl.mechanism={}\nsasl.jaas.config={}\n", mechanism, jaas);
}

TEST(ClientProperties, ReadsAPasswordInEachSpelling) {
  const std::vector<std::pair<std::string, std::string>> cases{
      {R"(username="me" password="a b;c=d";)", "a b;c=d"},
      {"username=\"me\"\u00a0password=\"a\u00a0\";", "a\u00a0"},
      {R"(username='me' password='a"b' ; )", "a\"b"},
      {"\\\r\n  username = me \\\r\n  password = \"secret\";\r", "secret"},
      {R"(username="me" /* rotated */ password="a\\"b\\\\c";)", "a\"b\\c"},
      {R"(username="me" password="\u00e9\ud83d\ude00";)", "\u00e9\U0001F600"},
  };
  for (const auto& [options, password] : cases) {
    const auto parsed =
        parse_file("\xEF\xBB\xBF" + with_login("SCRAM-SHA-512 ", "a.ScramLoginModule required " + options));
    ASSERT_TRUE(parsed) << parsed.error().message;
    EXPECT_TRUE(parsed->settings.tls);
    EXPECT_EQ(parsed->settings.sasl, Sasl::scram_sha512);
    EXPECT_EQ(parsed->settings.username, "me");
    EXPECT_EQ(parsed->settings.password, password);
  }
}

TEST(ClientProperties, ReadsTheNamesOfLibrdkafka) {
  const auto settings = parse_file(
                            "bootstrap.servers=SASL_SSL://a:1, b:2\nsecurity.protocol=sasl_ssl\nsasl.mechanisms=PLAIN\n"
                            "sasl.username=key\nsasl.password=secret\nssl.ca.location=ca.pem")
                            .value()
                            .settings;
  EXPECT_THAT(settings.bootstrap_servers, testing::ElementsAre("a:1", "b:2"));
  EXPECT_EQ(settings.username + settings.password, "keysecret");
  EXPECT_EQ(settings.ca_pem, "content of ca.pem");
}

TEST(ClientProperties, ReadsOAuth) {
  const auto settings =
      parse_file(with_login("OAUTHBEARER",
                            R"(a.OAuthBearerLoginModule required clientId="id" clientSecret="s" scope="a b" )"
                            R"(extension_logicalCluster="lkc-1" ssl.truststore.location="idp.pem";)") +
                 "sasl.login.callback.handler.class=a.OAuthBearerLoginCallbackHandler\n"
                 "sasl.oauthbearer.token.endpoint.url=https\\://idp/token")
          .value()
          .settings;
  EXPECT_TRUE(check_settings(settings));
  EXPECT_EQ(settings.token_endpoint, "https://idp/token");
  EXPECT_EQ(settings.token_endpoint_ca.bytes, "content of idp.pem");
  EXPECT_THAT(settings.scopes, testing::ElementsAre("a b"));
  EXPECT_EQ(settings.oauth_extensions.at("logicalCluster"), "lkc-1");
}

TEST(ClientProperties, ReadsTheOAuthSettingsOfVendors) {
  const auto confluent = parse_file(with_login("OAUTHBEARER", "") + "sasl.oauthbearer.method=oidc\n" +
                                    "sasl.oauthbearer.extensions=logicalCluster=lkc-1, identityPoolId=pool-2");
  EXPECT_THAT(
      confluent.value().settings.oauth_extensions,
      testing::ElementsAre(testing::Pair("identityPoolId", "pool-2"), testing::Pair("logicalCluster", "lkc-1")));
  const auto strimzi =
      parse_file(with_login("OAUTHBEARER", R"(a.OAuthBearerLoginModule required oauth.audience="kafka" )"
                                           R"(oauth.username.claim="name" oauth.sasl.extension.pool="p";)"));
  EXPECT_EQ(strimzi.value().settings.audience, "kafka");
  EXPECT_EQ(strimzi.value().settings.oauth_extensions.at("pool"), "p");
}

TEST(ClientProperties, ReadsBothFormsOfMskIam) {
  for (const std::string& text : {with_login("AWS_MSK_IAM", R"(a.IAMLoginModule required awsRoleArn="r";)") +
                                      "sasl.client.callback.handler.class=a.IAMClientCallbackHandler",
                                  with_login("OAUTHBEARER", R"(a.OAuthBearerLoginModule required awsRoleArn="r";)") +
                                      "sasl.login.callback.handler.class=a.IAMOAuthBearerLoginCallbackHandler"}) {
    const auto settings = parse_file(text).value().settings;
    EXPECT_EQ(settings.sasl, Sasl::aws_msk_iam);
    EXPECT_EQ(settings.aws.role_arn, "r");
  }
}

TEST(ClientProperties, ListsWhatItIgnoresButNoStrayText) {
  const auto parsed = parse_file(
      "security.protocol=SSL\nacks=all\nclient.dns.lookup=a\nssl.protocol=TLSv1.3\nsasl.mechanism=PLAIN\nhunter2\n");
  EXPECT_THAT(parsed.value().ignored,
              testing::UnorderedElementsAre("acks", "client.dns.lookup", "ssl.protocol", "sasl.mechanism", "line 6"));
}

TEST(ClientProperties, ErrorsNameTheLineAndNoSecret) {
  const std::string plain = "a.PlainLoginModule required username=\"me\" ";
  const std::vector<std::pair<std::string, std::string>> cases{
      {"security.protocol=TLS", "client.properties:1: security.protocol: expected PLAINTEXT"},
      {"\nsecurty.protocol=SSL\nssl.truststore.location=a",
       ":2: securty.protocol: unknown setting; did you mean security.protocol?"},
      {"SECURITY_PROTOCOL=SSL", "did you mean security.protocol?"},
      {"ssl.truststore.location=a", "has no effect without security.protocol"},
      {"security.protocol=SSL\nssl.cipher.suites=a", ":2: ssl.cipher.suites: this security setting is unknown"},
      {"security.protocol=SSL\nssl.enabled.protocols=TLSv1.1", "ssl.enabled.protocols: expected TLSv1.2"},
      {with_login("OAUTHBEARER", "") + "sasl.oauthbearer.extensions=hunter2", "expected name=value"},
      {"security.protocol=SSL\nssl.truststore.location=missing", "ssl.truststore.location: missing: cannot be opened"},
      {"security.protocol=SSL\nconfig.providers=env\nssl.key.password=${env:hunter2}", "config.providers"},
      {"security.protocol=SASL_SSL", "GSSAPI, which is the default"},
      {with_login("PLAIN", plain + "password=\"hunter2\""), ":3: sasl.jaas.config: expected ';'"},
      {with_login("PLAIN", plain + "\npassword=\"hunter2\";"), "must end with a backslash"},
      {with_login("PLAIN", plain + "password=\u201chunter2\u201d;"), "option 2: expected name=\"value\""},
      {with_login("PLAIN", plain + "password=\"hunter2;"), "option 2"},
      {with_login("PLAIN", plain + "pasword=\"hunter2\";"), "the option pasword is not supported"},
      {with_login("GSSAPI", plain + ";"), "does not fit sasl.mechanism"},
      {with_login("AWS_MSK_IAM", "a.IAMLoginModule required awsProfileName=\"a\";"), "awsProfileName is not supported"},
      {with_login("OAUTHBEARER", "") + "sasl.login.callback.handler.class=a.Mine", "cannot run this Java class"},
      {std::string("\xFF\xFEs\0e\0", 6), "UTF-16"},
  };
  for (const auto& [text, message] : cases) {
    const auto parsed = parse_file(text);
    ASSERT_FALSE(parsed) << text;
    EXPECT_THAT(parsed.error().message, testing::HasSubstr(message));
    EXPECT_THAT(parsed.error().message, testing::Not(testing::HasSubstr("hunter2")));
  }
}

}  // namespace
}  // namespace gantry::kafka
