#include "http/content.h"

#include <gtest/gtest.h>

#include "http/message.h"
#include "http/url.h"

namespace gantry::http {
namespace {

TEST(Content, GivenAcceptEncodingThenGzipIsTakenOnlyWhereItIsNotRefused) {
  const std::pair<std::string_view, bool> cases[] = {
      {"", false},         {"gzip", true},         {"br, gzip", true},   {"*", true},        {"deflate", false},
      {"gzip;q=0", false}, {"gzip; q=0.0", false}, {"gzip;q=0.5", true}, {"gzip;q=1", true}, {"xgzip", false},
  };
  for (const auto& [header, accepted] : cases) EXPECT_EQ(accepts_gzip(header), accepted) << header;
}

TEST(Content, GivenATagWhenAnyOfTheListIsItThenItMatches) {
  const std::string tag = etag_of("content");
  EXPECT_EQ(tag, etag_of("content"));
  EXPECT_NE(tag, etag_of("other"));
  EXPECT_TRUE(matches_etag(tag, tag));
  EXPECT_TRUE(matches_etag("\"x\" , W/" + tag, tag));
  EXPECT_TRUE(matches_etag("*", tag));
  EXPECT_FALSE(matches_etag("", tag));
  EXPECT_FALSE(matches_etag("\"x\"", tag));
}

TEST(Content, GivenAFileNameThenItsTypeIsKnown) {
  EXPECT_EQ(content_type_of("/a/index.html"), "text/html; charset=utf-8");
  EXPECT_EQ(content_type_of("/font.woff2"), "font/woff2");
  EXPECT_EQ(content_type_of("/what"), "application/octet-stream");
  EXPECT_TRUE(is_compressible("image/svg+xml"));
  EXPECT_FALSE(is_compressible("image/png"));
}

TEST(Message, GivenEveryErrorThenItHasAStatus) {
  for (int c = 0; c <= static_cast<int>(Errc::internal) + 1; ++c) EXPECT_GE(to_status(static_cast<Errc>(c)), 400);
  EXPECT_EQ(error(Error{Errc::not_found, "no \"x\""}).body, R"({"error":"no \"x\""})");
}

// Browsers and curl send these characters as they are, although RFC 3986 forbids them.
TEST(Message, AQueryMayHaveUnescapedPunctuation) {
  const std::string value = R"(up{job="a|b"}[5m])";
  EXPECT_EQ(parse_target("/api?query=" + value).value().query.at("query"), value);
  EXPECT_EQ(parse_url("http://name/api?query=" + value).value().target, "/api?query=" + value);
}

TEST(Url, TheHostIsReadWhole) {
  const std::pair<std::string_view, std::string_view> cases[] = {
      {"http://10.0.0.1.example.com:9090/api", "10.0.0.1.example.com:9090"},
      {"https://[::1]/api", "[::1]:443"},
      {"http://under_score/api", "under_score:80"},
  };
  for (const auto& [text, address] : cases) {
    const Url url = parse_url(text).value();
    EXPECT_EQ(net::to_string(url.at), address);
    EXPECT_EQ(url.target, "/api");
  }
}

TEST(Message, GivenATargetWhenItHasTooManyOrBadParametersThenItIsRefused) {
  std::string many = "/?";
  for (int i = 0; i < 101; ++i) many += "p" + std::to_string(i) + "=1&";
  EXPECT_FALSE(parse_target(many));
  EXPECT_FALSE(parse_target("/?a=%"));
  EXPECT_FALSE(parse_target("/?%f=1"));
  EXPECT_FALSE(parse_target("/.."));
  EXPECT_EQ(parse_target("/?a=1&a=2")->query.at("a"), "2");
  EXPECT_EQ(parse_target("/..a/b..")->path, "/..a/b..");
}

}  // namespace
}  // namespace gantry::http
