#include "http/request_secrets.h"

#include <gtest/gtest.h>

#include "base/redaction.h"

namespace gantry::http {
namespace {

TEST(RequestSecrets, AreRemovedFromAResponseThatQuotesThem) {
  GetOptions options;
  options.headers = {{"Authorization", "Basic YXBwOmh1bnRlcjI="},  // app:hunter2
                     {"X-Api-Key", "0123/456789"},
                     {"Accept", "application/json"},
                     {"Content-Type", "application/x-www-form-urlencoded"}};
  options.post_body = "grant_type=client_credentials&client_secret=open%2Bsesame";
  const auto secrets = request_secrets("/query?query=up&access_token=letmein", options);
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"got Basic YXBwOmh1bnRlcjI=", "got Basic <authorization>"},
      {"app:hunter2 is wrong", "app:<password> is wrong"},
      {R"({"key":"0123\/456789"})", R"({"key":"<x-api-key>\/<x-api-key>"})"},
      {"/query?query=up&access_token=letmein", "/query?query=up&access_token=<access_token>"},
      {"open+sesame, open%2Bsesame", "<client_secret>, <client_secret-encoded>"},
      {"client_credentials needs application/json", "client_credentials needs application/json"},
  };
  for (const auto& [text, expected] : cases) EXPECT_EQ(redact(text, secrets), expected);
}

}  // namespace
}  // namespace gantry::http
