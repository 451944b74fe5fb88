// Shares HTTP responses between readers: identical requests are sent once, and a response or failure is reused while it
// is fresh. Lives on the thread of its io_context; create it with std::make_shared.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <chrono>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <tuple>

#include "http/client.h"
#include "net/scope.h"

namespace gantry::scrape {

class ResponseCache : public std::enable_shared_from_this<ResponseCache> {
 public:
  using Response = Result<std::shared_ptr<const http::GetResult>>;

  static constexpr std::size_t kInFlightMax = 1'024;  // further requests fail with resource_exhausted
  static constexpr std::size_t kBytesMax = 32 << 20;  // beyond it, the oldest responses are dropped early

  // Responses are kept for at most `retention`.
  ResponseCache(boost::asio::io_context& io, std::chrono::milliseconds retention)
      : io_(io), retention_(retention), scope_(io) {}

  // A request that is in flight is always fresh enough. The caller keeps the cache alive. Errors: as http::get.
  boost::asio::awaitable<Response> get(std::string url, http::GetOptions options, std::chrono::milliseconds max_age);

  // Frees expired responses; get() does so too.
  void evict();

  // Owns the requests. Once it is cancelled, those in flight and all later ones fail at once.
  net::Scope& scope() { return scope_; }

 private:
  // Headers and the TLS context are part of the key, so that nobody reads a response with another's credentials.
  using Key = std::tuple<std::string, std::map<std::string, std::string>, std::shared_ptr<net::TlsContext>,
                         std::chrono::milliseconds>;
  struct Entry;
  class Request;

  std::shared_ptr<Entry> send(Key key, std::string url, http::GetOptions options);
  void complete(const std::shared_ptr<Entry>& entry, Result<http::GetResult> result);

  boost::asio::io_context& io_;
  std::chrono::milliseconds retention_;
  std::map<Key, std::shared_ptr<Entry>> newest_;
  std::deque<std::shared_ptr<Entry>> completed_;  // oldest first
  std::size_t completed_bytes_ = 0;
  std::size_t in_flight_ = 0;
  net::Scope scope_;
};

}  // namespace gantry::scrape
