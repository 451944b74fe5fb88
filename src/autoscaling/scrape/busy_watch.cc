#include "scrape/busy_watch.h"

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <set>
#include <utility>

#include "http/url.h"
#include "net/resolver.h"

namespace gantry::scrape {

void BusyWatch::poll(const std::vector<std::string>& urls) {
  const auto now = Clock::now();
  if (is_scraping_ || (started_at_ != Clock::time_point() && now - started_at_ < kScrapeInterval)) return;
  is_scraping_ = true;
  started_at_ = now;
  scope_.spawn("the scrape of a busy share", [self = shared_from_this(), urls] { return self->scrape_all(urls); });
}

Result<std::optional<double>> BusyWatch::busy_share(std::int64_t threads) const {
  if (instances_ == 0 && !problem_.empty()) return fail(Errc::unavailable, "{}", problem_);
  return meter_.share_of(threads, instances_ == kInstancesMax, Clock::now());
}

boost::asio::awaitable<std::vector<std::string>> BusyWatch::instance_urls(std::vector<std::string> urls) {
  constexpr std::chrono::milliseconds kLookupTimeout{5'000};
  std::set<std::string> instances;
  for (const std::string& text : urls) {
    const auto url = http::parse_url(text);
    if (!url || scope_.is_cancelled()) continue;
    const auto lookup = net::Lookup::start(io_.get_executor(), url->at.host, kLookupTimeout);
    co_await lookup->async_wait(boost::asio::as_tuple(boost::asio::use_awaitable));
    const auto addresses = lookup->result();
    if (!addresses) {
      problem_ = addresses.error().message;
      continue;
    }
    for (const auto& address : *addresses) {
      // A dual-stack pod has an address of each family, and must count once.
      if (address.is_v4() != addresses->front().is_v4()) continue;
      const net::Endpoint endpoint{address.to_string(), url->at.port};
      instances.insert("http://" + net::to_string(endpoint) + url->target);
    }
  }
  co_return std::vector<std::string>(instances.begin(), instances.end());
}

boost::asio::awaitable<void> BusyWatch::scrape_all(std::vector<std::string> urls) {
  const std::vector<std::string> instances = co_await instance_urls(std::move(urls));
  StreamThreads all;
  std::size_t responded = 0;
  for (const std::string& url : instances) {
    if (responded == kInstancesMax || scope_.is_cancelled() || Clock::now() - started_at_ > BusyShareMeter::kSpanMin)
      break;
    const auto text = co_await scraper_.read_text(url);
    const auto threads = text ? read_stream_threads(**text, application_id_, Clock::now())
                              : Result<StreamThreads>(std::unexpected(text.error()));
    if (!threads) {
      problem_ = text ? in_context(url, threads.error()).message : threads.error().message;
      continue;
    }
    ++responded;
    for (const auto& [id, thread] : *threads) all.emplace(fmt::format("{} {}", url, id), thread);
  }
  if (responded > 0) problem_.clear();
  instances_ = responded;
  meter_.add(std::move(all), Clock::now());
  is_scraping_ = false;
}

}  // namespace gantry::scrape
