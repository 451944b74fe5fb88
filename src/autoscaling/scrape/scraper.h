// Reads gauges directly from Prometheus endpoints, such as the JMX exporter of each replica. Lives on the thread of its
// io_context.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "scrape/gauge.h"

namespace gantry::scrape {

class ResponseCache;

struct ScraperConfig {
  std::chrono::milliseconds timeout{5'000};  // of one scrape
  std::chrono::milliseconds max_age{2'000};  // queries of one URL within this time share a scrape
  std::size_t body_bytes_max = 8 << 20;
  std::size_t concurrency_max = 32;                 // of one read_all
  std::chrono::milliseconds total_timeout{10'000};  // of one read_all; later results are timeouts
};

// Copies share one cache. Its coroutines may outlive it.
class Scraper {
 public:
  explicit Scraper(boost::asio::io_context& io, ScraperConfig config = {});

  // Errors name the URL: those of http::get and gauge_value, and unavailable for a status other than 200.
  boost::asio::awaitable<Result<double>> read(std::string url, GaugeQuery query);
  // The whole exposition text. Errors: as above, without those of gauge_value.
  boost::asio::awaitable<Result<std::shared_ptr<const std::string>>> read_text(std::string url);
  // Scrapes concurrently. The results are in the order of `urls`.
  boost::asio::awaitable<std::vector<Result<double>>> read_all(std::vector<std::string> urls, GaugeQuery query);

  // Fails the scrapes in flight and all later ones, also those of its copies.
  void stop();

 private:
  boost::asio::io_context& io_;
  ScraperConfig config_;
  std::shared_ptr<ResponseCache> cache_;
};

}  // namespace gantry::scrape
