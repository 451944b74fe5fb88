#include "triggers/credentials.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

namespace gantry::triggers {
namespace {

namespace fs = std::filesystem;
using testing::HasSubstr;
using testing::Not;

const CredentialsUse kOwn{std::nullopt, {"ns:9876"}};

class CredentialsTest : public testing::Test {
 protected:
  void SetUp() override { fs::create_directories(directory / "orders"); }
  void TearDown() override { fs::remove_all(directory); }
  void put(const std::string& file, const std::string& text) {
    std::ofstream(directory / file, std::ios::trunc) << text;
  }

  fs::path directory = fs::temp_directory_path() / ("gantry-credentials-" + std::to_string(getpid()));
  Credentials credentials{{}, directory.string()};
};

TEST_F(CredentialsTest, GivenFilesThenTheyAreReadEachTimeSoARotationNeedsNoRestart) {
  put("orders/accessKey", "reader\n");
  put("orders/secretKey", "one");
  auto first = credentials.find("orders", kOwn);
  ASSERT_TRUE(first) << first.error().message;
  EXPECT_EQ(first->access_key, "reader");
  EXPECT_EQ(first->secret_key, "one");
  put("orders/secretKey", "two\r\n");
  EXPECT_EQ(credentials.find("orders", kOwn)->secret_key, "two");
}

TEST_F(CredentialsTest, GivenParametersThenAScaledObjectGetsThemOnlyForListedAddresses) {
  put("orders/password", "hunter2\n");
  put("orders/secretKey", "for RocketMQ only");
  fs::create_directory(directory / "orders/..data");
  const std::map<std::string, std::string> expected = {{"password", "hunter2"}};
  EXPECT_EQ(credentials.parameters("orders", kOwn).value(), expected);
  EXPECT_THAT(credentials.parameters("orders", {"shop", {"a:1"}}).error().message,
              HasSubstr("must list the `addresses`"));
  put("orders/addresses", "a:1\nb:2\n");
  EXPECT_EQ(credentials.parameters("orders", {"shop", {"a:1"}}).value(), expected);
  EXPECT_THAT(credentials.parameters("orders", {"shop", {"a:1", "c:3"}}).error().message, HasSubstr("address c:3"));
  put("orders/namespaces", "payments");
  EXPECT_EQ(credentials.parameters("orders", {"shop", {"a:1"}}).error().code, Errc::permission_denied);
  EXPECT_EQ(credentials.parameters("../orders", kOwn).error().code, Errc::invalid_argument);
}

TEST_F(CredentialsTest, AScaledObjectGetsKeysOnlyForTheirNameServersOrElseForTheAllowedAddresses) {
  put("orders/accessKey", "reader");
  put("orders/secretKey", "hunter2");
  EXPECT_TRUE(credentials.find("orders", kOwn));
  EXPECT_TRUE(credentials.find("orders", {std::nullopt, {"c:3"}, {"a:1"}})) << "the list limits only ScaledObjects";
  const auto unlisted = credentials.find("orders", {"shop", {"a:1"}});
  ASSERT_FALSE(unlisted);
  EXPECT_EQ(unlisted.error().code, Errc::permission_denied);
  EXPECT_THAT(unlisted.error().message, HasSubstr("must list the `nameServers`"));
  EXPECT_TRUE(credentials.find("orders", {"shop", {"a:1"}, {"a:1", "b:2"}}));
  EXPECT_FALSE(credentials.find("orders", {"shop", {"a:1", "c:3"}, {"a:1", "b:2"}}));
  put("orders/nameServers", "b:2");
  EXPECT_TRUE(credentials.find("orders", {"shop", {"b:2"}}));
  EXPECT_FALSE(credentials.find("orders", {"shop", {"a:1"}, {"a:1", "b:2"}})) << "their own list wins";
}

TEST_F(CredentialsTest, GivenConfiguredOnesThenTheyComeFirst) {
  NamedCredentials own;
  own.keys.access_key = "own";
  Credentials both({{"orders", own}}, directory.string());
  EXPECT_EQ(both.find("orders", kOwn)->access_key, "own");
}

TEST_F(CredentialsTest, GivenSomethingWrongThenTheErrorSaysWhatAndHoldsNoSecret) {
  put("orders/accessKey", "hunter2");
  const auto missing = credentials.find("orders", kOwn);
  ASSERT_FALSE(missing);
  EXPECT_THAT(missing.error().message, HasSubstr("orders/secretKey cannot be read"));
  put("orders/secretKey", "\n");
  EXPECT_THAT(credentials.find("orders", kOwn).error().message, HasSubstr("secretKey is empty"));
  put("orders/secretKey", std::string(10'000, 'x'));
  EXPECT_THAT(credentials.find("orders", kOwn).error().message, HasSubstr("larger than 4096 bytes"));
  EXPECT_THAT(credentials.find("orders", kOwn).error().message, Not(HasSubstr("hunter2")));
  for (const char* name : {"../orders", "a/b", ".", "", "a b"}) {
    const auto found = credentials.find(name, kOwn);
    ASSERT_FALSE(found) << name;
    EXPECT_EQ(found.error().code, Errc::invalid_argument) << name;
  }
  EXPECT_EQ(Credentials({}, "").find("orders", kOwn).error().code, Errc::not_found);
}

TEST_F(CredentialsTest, GivenNamespacesAndNameServersThenNobodyElseMayUseThem) {
  put("orders/accessKey", "reader");
  put("orders/secretKey", "hunter2");
  put("orders/namespaces", "shop, billing\n");
  put("orders/nameServers", "a:9876;b:9876");
  struct Case {
    CredentialsUse use;
    const char* refused;  // null: allowed
  };
  for (const Case& test : std::vector<Case>{
           {{"shop", {"a:9876"}}, nullptr},
           {{"billing", {"b:9876", "a:9876"}}, nullptr},
           {{std::nullopt, {"a:9876"}}, nullptr},
           {{"other", {"a:9876"}}, "credentials: orders are not for objects of namespace other"},
           {{"", {"a:9876"}}, "credentials: orders are not for objects of namespace "},
           {{"shop", {"a:9876", "evil:9876"}}, "credentials: orders are not for name server evil:9876"},
           {{std::nullopt, {"evil:9876"}}, "credentials: orders are not for name server evil:9876"},
       }) {
    const auto found = credentials.find("orders", test.use);
    EXPECT_EQ(found.has_value(), test.refused == nullptr);
    if (test.refused == nullptr || found) continue;
    EXPECT_EQ(found.error().code, Errc::permission_denied);
    EXPECT_EQ(found.error().message, test.refused);
  }
  put("orders/namespaces", " \n");  // nobody is not everybody
  EXPECT_THAT(credentials.find("orders", {"shop", {"a:9876"}}).error().message, HasSubstr("namespaces is empty"));
}

}  // namespace
}  // namespace gantry::triggers
