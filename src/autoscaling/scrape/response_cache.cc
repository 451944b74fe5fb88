#include "scrape/response_cache.h"

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>

namespace gantry::scrape {

using std::chrono::steady_clock;

struct ResponseCache::Entry {
  Entry(boost::asio::io_context& io, Key key) : key(std::move(key)), done(io, steady_clock::time_point::max()) {}

  // An estimate of its memory, once it has completed.
  std::size_t bytes() const {
    constexpr std::size_t kOverheadBytes = 2'048;
    return kOverheadBytes + std::get<std::string>(key).size() + (*response ? (**response)->body.size() : 0);
  }

  Key key;
  std::optional<Response> response;  // empty while the request is in flight
  steady_clock::time_point completed_at;
  boost::asio::steady_timer done;  // cancelled to wake the waiting readers
};

// Completes its entry when it is destroyed, so that no reader waits for a request that was cancelled before it began.
class ResponseCache::Request {
 public:
  Request(std::shared_ptr<ResponseCache> cache, std::shared_ptr<Entry> entry)
      : cache_(std::move(cache)), entry_(std::move(entry)) {}
  ~Request() { cache_->complete(entry_, std::move(result_)); }
  Request(const Request&) = delete;
  Request& operator=(const Request&) = delete;

  boost::asio::awaitable<void> run(std::string url, http::GetOptions options) {
    options.checks_destination = true;  // A trigger names the URL.
    result_ = co_await http::get(std::move(url), std::move(options));
  }

 private:
  std::shared_ptr<ResponseCache> cache_;
  std::shared_ptr<Entry> entry_;
  Result<http::GetResult> result_ = fail(Errc::cancelled, "the HTTP request was cancelled");
};

boost::asio::awaitable<ResponseCache::Response> ResponseCache::get(std::string url, http::GetOptions options,
                                                                   std::chrono::milliseconds max_age) {
  evict();
  Key key(url, options.headers, options.tls, options.timeout);
  std::shared_ptr<Entry> entry;
  if (const auto found = newest_.find(key); found != newest_.end()) entry = found->second;
  if (!entry || (entry->response && steady_clock::now() - entry->completed_at >= max_age)) {
    if (in_flight_ >= kInFlightMax) {
      co_return fail(Errc::resource_exhausted, "{} HTTP requests are already in flight", in_flight_);
    }
    entry = send(std::move(key), std::move(url), std::move(options));
  }
  while (!entry->response) co_await entry->done.async_wait(boost::asio::as_tuple(boost::asio::use_awaitable));
  co_return *entry->response;
}

// The request runs by itself, so that it completes for the other readers if the first one goes away.
std::shared_ptr<ResponseCache::Entry> ResponseCache::send(Key key, std::string url, http::GetOptions options) {
  auto entry = std::make_shared<Entry>(io_, key);
  newest_.insert_or_assign(std::move(key), entry);
  ++in_flight_;
  scope_.spawn("an HTTP request",
               [request = std::make_unique<Request>(shared_from_this(), entry), url = std::move(url),
                options = std::move(options)]() mutable { return request->run(std::move(url), std::move(options)); });
  return entry;
}

void ResponseCache::complete(const std::shared_ptr<Entry>& entry, Result<http::GetResult> result) {
  --in_flight_;
  if (result) {
    entry->response.emplace(std::make_shared<const http::GetResult>(std::move(*result)));
  } else {
    entry->response.emplace(std::unexpected(result.error()));
  }
  entry->completed_at = steady_clock::now();
  entry->done.cancel();
  completed_bytes_ += entry->bytes();
  completed_.push_back(entry);
  evict();
}

void ResponseCache::evict() {
  const auto expired_before = steady_clock::now() - retention_;
  while (!completed_.empty() && (completed_bytes_ > kBytesMax || completed_.front()->completed_at < expired_before)) {
    const std::shared_ptr<Entry>& oldest = completed_.front();
    if (const auto found = newest_.find(oldest->key); found != newest_.end() && found->second == oldest) {
      newest_.erase(found);
    }
    completed_bytes_ -= oldest->bytes();
    completed_.pop_front();
  }
}

}  // namespace gantry::scrape
