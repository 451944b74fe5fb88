#include "scrape/scraper.h"

#include <gtest/gtest.h>

#include "http/server.h"
#include "unit/drive.h"

namespace gantry::scrape {
namespace {

using namespace std::chrono_literals;

// The endpoint's gauge is the number of scrapes so far.
class ScraperTest : public testing::Test {
 protected:
  void SetUp() override {
    server.get("/metrics", [this](const http::Request&) { return http::text(fmt::format("scrapes {}\n", ++scrapes)); });
    ASSERT_TRUE(server.start());
    url = server.url() + "metrics";
  }

  boost::asio::io_context io{1};
  http::Server server{io, {.host = "127.0.0.1", .port = 0}};
  int scrapes = 0;
  std::string url;
  GaugeQuery query{"scrapes"};
};

TEST_F(ScraperTest, SharesOneScrapeAndKeepsTheOrderOfResults) {
  Scraper scraper(io, {.max_age = 1h, .concurrency_max = 2});
  const auto values = test::await(io, scraper.read_all({url, url, url + "x", url}, query));
  ASSERT_EQ(values.size(), 4U);
  for (const int i : {0, 1, 3}) EXPECT_EQ(values[i].value(), 1);
  EXPECT_EQ(values[2].error().message, url + "x: HTTP status 404");
  EXPECT_TRUE(test::await(io, scraper.read_all({}, query)).empty());
}

TEST_F(ScraperTest, ScrapesAgainAfterTheMaximumAge) {
  Scraper scraper(io, {.max_age = 0ms});
  EXPECT_EQ(test::await(io, scraper.read(url, query)).value(), 1);
  EXPECT_EQ(test::await(io, scraper.read(url, query)).value(), 2);
}

TEST_F(ScraperTest, ReturnsTheOtherValuesWhileAnEndpointHangs) {
  const boost::asio::ip::tcp::acceptor hanging(io, {boost::asio::ip::address_v4::loopback(), 0});
  const std::string hanging_url = fmt::format("http://127.0.0.1:{}/", hanging.local_endpoint().port());
  Scraper scraper(io, {.timeout = 1h, .max_age = 1h, .total_timeout = 1s});
  ASSERT_TRUE(test::await(io, scraper.read(url, query)));
  const auto values = test::await(io, scraper.read_all({hanging_url, url}, query));
  EXPECT_EQ(values[0].error().code, Errc::timeout);
  EXPECT_EQ(values[1].value(), 1);
}

TEST_F(ScraperTest, StopFailsTheScrapesInFlightAndLaterOnes) {
  boost::asio::ip::tcp::acceptor hanging(io, {boost::asio::ip::address_v4::loopback(), 0});
  const std::string hanging_url = fmt::format("http://127.0.0.1:{}/", hanging.local_endpoint().port());
  Scraper scraper(io, {.timeout = 1h, .total_timeout = 1h});
  boost::asio::ip::tcp::socket held(io);
  hanging.async_accept(held, [&](boost::system::error_code) {
    // The request has been sent, so the scraper waits for the response.
    held.async_wait(boost::asio::ip::tcp::socket::wait_read, [&](boost::system::error_code) { scraper.stop(); });
  });
  EXPECT_FALSE(test::await(io, scraper.read_all({hanging_url}, query)).at(0));
  EXPECT_EQ(test::await(io, scraper.read(url, query)).error().code, Errc::cancelled);
  EXPECT_FALSE(test::await(io, scraper.read_all({url}, query)).at(0));
  EXPECT_EQ(scrapes, 0);
}

}  // namespace
}  // namespace gantry::scrape
