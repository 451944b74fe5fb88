#include "scrape/scraper.h"

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "scrape/response_cache.h"

namespace gantry::scrape {
namespace {

using boost::asio::awaitable;

awaitable<Result<std::shared_ptr<const std::string>>> scrape_text(std::shared_ptr<ResponseCache> cache,
                                                                  ScraperConfig config, std::string url) {
  http::GetOptions options;
  options.timeout = config.timeout;
  options.body_bytes_max = config.body_bytes_max;
  options.headers["Accept"] = "text/plain;version=0.0.4,*/*;q=0.1";
  const auto response = co_await cache->get(url, std::move(options), config.max_age);
  if (!response) co_return std::unexpected(in_context(url, response.error()));
  if ((*response)->status != 200) co_return fail(Errc::unavailable, "{}: HTTP status {}", url, (*response)->status);
  co_return std::shared_ptr<const std::string>(*response, &(*response)->body);
}

awaitable<Result<double>> scrape_one(std::shared_ptr<ResponseCache> cache, ScraperConfig config, std::string url,
                                     GaugeQuery query) {
  const auto text = co_await scrape_text(std::move(cache), config, url);
  if (!text) co_return std::unexpected(text.error());
  const auto value = gauge_value(**text, query);
  if (!value) co_return std::unexpected(in_context(url, value.error()));
  co_return *value;
}

// One read_all. Its workers each take the next URL until none is left.
struct Batch {
  std::vector<std::string> urls;
  GaugeQuery query;
  boost::asio::steady_timer deadline;  // cancelled when the last result is in
  std::vector<Result<double>> results{};
  std::size_t started = 0;
  std::size_t finished = 0;
};

awaitable<void> work_on(std::shared_ptr<Batch> batch, Scraper scraper) {
  while (batch->started < batch->urls.size()) {
    const std::size_t index = batch->started++;
    auto value = co_await scraper.read(batch->urls[index], batch->query);
    batch->results[index] = std::move(value);
    if (++batch->finished == batch->urls.size()) batch->deadline.cancel();
  }
}

awaitable<std::vector<Result<double>>> run_batch(std::shared_ptr<Batch> batch, Scraper scraper, net::Scope& scope,
                                                 std::size_t workers) {
  for (const std::string& url : batch->urls)
    batch->results.emplace_back(fail(Errc::timeout, "{}: not scraped in time", url));
  for (std::size_t i = 0; i < workers; ++i)
    scope.spawn("a scrape", [batch, scraper] { return work_on(batch, scraper); });
  if (batch->finished < batch->urls.size() && !scope.is_cancelled()) {
    co_await batch->deadline.async_wait(boost::asio::as_tuple(boost::asio::use_awaitable));
  }
  batch->started = batch->urls.size();  // Workers that missed the deadline start no further scrape.
  co_return batch->results;
}

}  // namespace

Scraper::Scraper(boost::asio::io_context& io, ScraperConfig config)
    : io_(io), config_(config), cache_(std::make_shared<ResponseCache>(io, config.max_age)) {}

awaitable<Result<double>> Scraper::read(std::string url, GaugeQuery query) {
  return scrape_one(cache_, config_, std::move(url), std::move(query));
}

awaitable<Result<std::shared_ptr<const std::string>>> Scraper::read_text(std::string url) {
  return scrape_text(cache_, config_, std::move(url));
}

awaitable<std::vector<Result<double>>> Scraper::read_all(std::vector<std::string> urls, GaugeQuery query) {
  const std::size_t workers = std::min(urls.size(), config_.concurrency_max);
  Batch batch{std::move(urls), std::move(query), boost::asio::steady_timer(io_, config_.total_timeout)};
  return run_batch(std::make_shared<Batch>(std::move(batch)), *this, cache_->scope(), workers);
}

void Scraper::stop() { cache_->scope().cancel(); }

}  // namespace gantry::scrape
