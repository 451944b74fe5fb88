#include "xds/matchers.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "xds/codec.h"

namespace gantry::xds {
namespace {

// An Envoy route for every topic, with one header matcher that has only its name.
pb::Route::Match match_with_header(const char* name) {
  pb::Route::Match match;
  match.mutable_topic()->set_prefix("");
  match.add_headers()->set_name(name);
  return match;
}

TEST(XdsMatchers, EachKindOfHeaderMatcherKeepsItsMeaningWhenItIsServedAgain) {
  struct Case {
    void (*set)(pb::HeaderMatcher&);
    std::optional<std::string_view> accepted, rejected;
  };
  const Case cases[] = {
      {[](auto& h) { h.set_exact_match("eu"); }, "eu", "eu-1"},
      {[](auto& h) { h.set_prefix_match("eu"); }, "eu-1", "1-eu"},
      {[](auto& h) { h.set_suffix_match("eu"); }, "1-eu", "eu-1"},
      {[](auto& h) { h.set_contains_match("eu"); }, "1-eu-1", "1-us-1"},
      {[](auto& h) { h.mutable_safe_regex_match()->set_regex("e."); }, "eu", "eu-1"},
      {[](auto& h) { h.mutable_string_match()->set_suffix("eu"); }, "1-eu", "1-EU"},
      {[](auto& h) {
         h.mutable_string_match()->set_contains("eu");
         h.mutable_string_match()->set_ignore_case(true);
       },
       "1-EU-1", "1-US-1"},
      {[](auto& h) {
         h.mutable_range_match()->set_start(-1);
         h.mutable_range_match()->set_end(4);
       },
       "-1", "4"},
      {[](auto& h) { h.set_present_match(false); }, std::nullopt, "eu"},
      {[](auto&) {}, "eu", std::nullopt},
      {[](auto& h) {
         h.set_exact_match("eu");
         h.set_invert_match(true);
       },
       "us", "eu"},
  };
  for (const Case& one : cases) {
    pb::Route::Match message = match_with_header("region");
    one.set(*message.mutable_headers(0));
    for (const char* form : {"as Envoy writes it", "as Gantry writes it"}) {
      SCOPED_TRACE(testing::Message() << "case " << &one - cases << ", " << form);
      const auto match = decode_match(message);
      ASSERT_TRUE(match) << match.error().message;
      ASSERT_EQ(match->headers.size(), 1U);
      EXPECT_TRUE(match->topic->matches("orders"));
      EXPECT_TRUE(match->headers[0].matches(one.accepted));
      EXPECT_FALSE(match->headers[0].matches(one.rejected));
      message.Clear();
      encode_match(*match, message);
    }
  }
}

TEST(XdsMatchers, AnInvalidMatchIsRejectedWithItsField) {
  const std::pair<void (*)(pb::Route::Match&), const char*> cases[] = {
      {[](auto& m) { m.clear_topic(); }, "match.topic: expected exact, prefix, suffix, contains or safe_regex"},
      {[](auto& m) { m.mutable_headers(0)->clear_name(); }, "match.headers[0]: name is missing"},
      {[](auto& m) {
         for (int i = 0; i < kHeaderMatchersMax; ++i) m.add_headers()->set_name("region");
       },
       "match.headers: more than"},
  };
  for (const auto& [damage, expected] : cases) {
    pb::Route::Match message = match_with_header("region");
    damage(message);
    const auto match = decode_match(message);
    ASSERT_FALSE(match) << expected;
    EXPECT_THAT(match.error().message, testing::HasSubstr(expected));
  }
}

}  // namespace
}  // namespace gantry::xds
