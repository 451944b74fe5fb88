// Scrapes the instances of one Kafka application in the background, so that no reading waits for them. Lives on the
// thread of its io_context; create it with std::make_shared.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "net/scope.h"
#include "scrape/busy_share.h"
#include "scrape/scraper.h"

namespace gantry::scrape {

class BusyWatch : public std::enable_shared_from_this<BusyWatch> {
 public:
  using Clock = std::chrono::steady_clock;

  static constexpr std::chrono::seconds kScrapeInterval{10};
  static constexpr std::size_t kInstancesMax = 32;  // of a larger application, the first addresses are a sample

  BusyWatch(boost::asio::io_context& io, Scraper scraper, std::string application_id)
      : io_(io), scraper_(std::move(scraper)), application_id_(std::move(application_id)), scope_(io) {}

  // Starts a scrape of `urls` if one is due. They are http URLs, and a host name stands for each of its addresses.
  void poll(const std::vector<std::string>& urls);
  void stop() { scope_.cancel(); }

  boost::asio::awaitable<void> wait_for_scrape() const { return scope_.join(); }

  // Empty while it is being measured. An error says why the scrapes give none: for example, they must cover `threads`
  // or kInstancesMax instances, because the mean of some threads says little about the rest.
  Result<std::optional<double>> busy_share(std::int64_t threads) const;
  bool may_overcount() const { return meter_.may_overcount(); }
  Clock::time_point started_at() const { return started_at_; }  // of the last scrape

 private:
  boost::asio::awaitable<std::vector<std::string>> instance_urls(std::vector<std::string> urls);
  boost::asio::awaitable<void> scrape_all(std::vector<std::string> urls);

  boost::asio::io_context& io_;
  Scraper scraper_;
  std::string application_id_;
  BusyShareMeter meter_;
  std::size_t instances_ = 0;  // that responded to the last scrape
  std::string problem_;        // why the last scrape found no thread; empty: it did
  Clock::time_point started_at_{};
  bool is_scraping_ = false;
  net::Scope scope_;
};

}  // namespace gantry::scrape
