#include "controller/admin/http_listener.h"

#include <boost/asio/post.hpp>
#include <chrono>
#include <optional>
#include <utility>

#include "controller/admin/metrics_text.h"
#include "controller/admin/page_json.h"
#include "http/metrics_response.h"
#include "http/server_thread.h"
#include "net/clock.h"
#include "net/io_thread.h"
#include "web_assets.h"

namespace gantry::controller {

namespace asio = boost::asio;
using asio::awaitable;
using Clock = std::chrono::steady_clock;

namespace {

constexpr std::size_t kSetsATurn = 200;                  // of the service's thread: a third of a millisecond
constexpr std::chrono::milliseconds kSetsMaxAge{1'000};  // for the page, which asks every 2 s

http::Response stopped() { return http::error(503, "this controller is stopping"); }

}  // namespace

class HttpListener::Impl {
 public:
  Impl(asio::io_context& io, Sources sources) : sources_(std::move(sources)), http_("http", io) {}

  Result<void> start(const net::Endpoint& listen) {
    disk_thread_.start();
    disk_bytes_ = sources_.disk_usage();  // the log below it was opened by this thread as well
    disk_at_ = Clock::now();
    return http_.start(listen, [this](http::Server& server) {
      server.route_async("GET", "/healthz", [this](http::Request) { return health(); });
      server.route_async("GET", "/readyz", [this](http::Request) { return readiness(); });
      server.route_async("GET", "/metrics", [this](http::Request) { return metrics(); });
      server.route_async("GET", "/api/controller", [this](http::Request) { return node(); });
      server.route_async("GET", "/api/sets", [this](http::Request request) { return sets(std::move(request)); });
      server.route_async("GET", "/api/sets/*", [this](http::Request request) { return set(std::move(request)); });
      server.route_async("GET", "/api/elections",
                         [this](http::Request request) { return elections(std::move(request)); });
      std::vector<http::Asset> assets;
      for (const web::Asset& asset : web::page("controller")) assets.push_back({asset.path, asset.text()});
      server.assets(assets);
    });
  }

  std::string url() { return http_.url(); }

  void stop() {
    http_.stop();
    disk_thread_.stop();
  }

 private:
  using Sets = std::shared_ptr<const std::vector<SetView>>;

  // Runs `question` on the service's thread. nullopt: the listener is stopping.
  template <class T>
  awaitable<std::optional<T>> ask(std::function<T(const Sources&)> question) {
    return http_.questions().ask<T>([this, question = std::move(question)] { return question(sources_); });
  }

  awaitable<std::optional<NodeView>> ask_node() {
    std::function<NodeView(const Sources&)> question = [](const Sources& sources) { return sources.node(); };
    auto asked = ask(std::move(question));
    co_return co_await std::move(asked);
  }

  // All sets, at most kSetsMaxAge old. Copied in parts, so each set is as it was at one moment, but not all at the same.
  awaitable<Sets> all_sets() {
    if (sets_ && (copying_ || Clock::now() - copied_at_ < kSetsMaxAge)) co_return sets_;
    copying_ = true;
    auto copy = std::make_shared<std::vector<SetView>>();
    while (true) {
      const std::string after = copy->empty() ? std::string() : copy->back().set.broker_name;
      std::function<std::vector<SetView>(const Sources&)> question = [after](const Sources& sources) {
        return sources.sets(after, kSetsATurn);
      };
      auto asked = ask(std::move(question));
      auto more = co_await std::move(asked);
      if (!more || more->empty()) break;
      std::ranges::move(*more, std::back_inserter(*copy));
    }
    copying_ = false;
    copied_at_ = Clock::now();
    sets_ = std::move(copy);
    co_return sets_;
  }

  awaitable<http::Response> health() {
    const auto node = co_await ask_node();
    if (!node) co_return stopped();
    co_return http::text("ok\n");
  }

  awaitable<http::Response> readiness() {
    const auto node = co_await ask_node();
    if (!node) co_return stopped();
    const Readiness readiness = readiness_of(*node);
    // Alerts do not fail the probe: that would cut off the import, and the replica sets that do work.
    std::string body = readiness.why + "\n";
    for (const Alert& alert : node->failover.alerts) body += "warning: " + alert.message + "\n";
    co_return http::text(std::move(body), readiness.ready ? 200 : 503);
  }

  awaitable<http::Response> metrics() {
    const Sets all = co_await all_sets();
    std::function<NumbersView(const Sources&)> question = [](const Sources& sources) { return sources.numbers(); };
    auto asked = ask(std::move(question));
    const auto numbers = co_await std::move(asked);
    if (!numbers) co_return stopped();
    if (!measuring_ && Clock::now() - disk_at_ >= sources_.disk_usage_max_age) measure_disk();
    co_return http::metrics_response(metrics_text(*numbers, *all, disk_bytes_));
  }

  awaitable<http::Response> node() {
    const Sets all = co_await all_sets();
    const auto node = co_await ask_node();
    if (!node) co_return stopped();
    co_return http::json(node_json(*node, *all, net::unix_now_ms()));
  }

  awaitable<http::Response> sets(http::Request request) {
    const auto query = parse_set_query(request.query);
    if (!query) co_return http::error(query.error());
    const Sets all = co_await all_sets();
    co_return http::json(sets_json(*all, *query));
  }

  awaitable<http::Response> set(http::Request request) {
    const Sets all = co_await all_sets();
    const std::string name = request.path.substr(std::string_view("/api/sets/").size());
    auto found = set_json(*all, name);
    if (!found) co_return http::error(found.error());
    co_return http::json(*found);
  }

  awaitable<http::Response> elections(http::Request request) {
    const auto query = parse_election_query(request.query);
    if (!query) co_return http::error(query.error());
    const Sets all = co_await all_sets();
    co_return http::json(elections_json(*all, *query));
  }

  // On a thread of its own: a directory that hangs must not silence the probes that tell it.
  void measure_disk() {
    measuring_ = true;
    asio::post(disk_thread_.io(), [this] {
      asio::post(http_.io(), [this, bytes = sources_.disk_usage()] {
        disk_bytes_ = bytes;
        disk_at_ = Clock::now();
        measuring_ = false;
      });
    });
  }

  const Sources sources_;
  http::ServerThread http_;
  net::IoThread disk_thread_{"disk usage"};
  // The rest is the HTTP thread's.
  Sets sets_;
  bool copying_ = false;
  Clock::time_point copied_at_{};
  std::optional<std::uint64_t> disk_bytes_;
  Clock::time_point disk_at_{};
  bool measuring_ = false;
};

HttpListener::HttpListener(std::shared_ptr<Impl> impl) : impl_(std::move(impl)) {}
HttpListener::~HttpListener() { stop(); }

Result<std::unique_ptr<HttpListener>> HttpListener::start(asio::io_context& io, const net::Endpoint& listen,
                                                          Sources sources) {
  auto impl = std::make_shared<Impl>(io, std::move(sources));
  if (auto started = impl->start(listen); !started) {
    impl->stop();
    return std::unexpected(started.error());
  }
  return std::unique_ptr<HttpListener>(new HttpListener(std::move(impl)));
}

std::string HttpListener::url() const { return impl_->url(); }
void HttpListener::stop() { impl_->stop(); }

}  // namespace gantry::controller
