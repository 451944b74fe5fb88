#include "http/page_url.h"

#include <gtest/gtest.h>

namespace gantry::http {
namespace {

TEST(PageUrl, AddsASchemeOnlyToABareAddress) {
  EXPECT_EQ(page_url("scaler:8088/"), "http://scaler:8088");
  EXPECT_EQ(page_url("[::1]:8088"), "http://[::1]:8088");
  EXPECT_EQ(page_url("http://scaler:8088"), "http://scaler:8088");
  EXPECT_EQ(page_url("https://gateway.example.com/scaler/"), "https://gateway.example.com/scaler");
}

}  // namespace
}  // namespace gantry::http
