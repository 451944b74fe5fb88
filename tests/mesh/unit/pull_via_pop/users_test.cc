#include "pull_via_pop/users.h"

#include <gmock/gmock.h>

namespace gantry::pull_via_pop {
namespace {

wire::Command signed_by(const wire::Credentials& user) {
  wire::Command request;
  wire::sign(request, user);
  return request;
}

TEST(Users, SignsOnlyForAVerifiedUser) {
  const Users users = Users::parse("\xEF\xBB\xBF# Consumers\r\nbilling: se:cret \r\n\nadmin:other").value();
  EXPECT_EQ(users.authenticate(signed_by({"billing", "se:cret", "token"})).value()->security_token, "token");
  EXPECT_FALSE(users.authenticate(signed_by({"admin", "se:cret", ""})));
  EXPECT_FALSE(users.authenticate(signed_by({"unlisted", "se:cret", ""})));
  EXPECT_FALSE(users.authenticate({}).value().has_value());
}

TEST(Users, ErrorsNameTheLineButNoSecret) {
  for (const char* text : {"a:b\nhidden", "a:b\n:hidden", "a:b\nhidden:", "a:b\na:hidden", "a:b\nc:hidden\rd:e"}) {
    EXPECT_THAT(Users::parse(text).error().message,
                AllOf(testing::StartsWith("line 2"), Not(testing::HasSubstr("hidden"))));
  }
  EXPECT_FALSE(Users::parse("# Nobody\n"));
}

TEST(Users, SaysThatASignedRequestNeedsKeys) {
  EXPECT_THAT(Users().authenticate(signed_by({"billing", "secret", ""})).error().message,
              testing::HasSubstr("start it with"));
}

}  // namespace
}  // namespace gantry::pull_via_pop
