#include "proxy/admin/admin_listener.h"

#include <spdlog/spdlog.h>

#include <utility>

#include "base/parse_number.h"
#include "http/metrics_response.h"
#include "http/server_thread.h"
#include "net/clock.h"
#include "proxy/admin/admin_json.h"
#include "proxy/admin/page_json.h"
#include "proxy/admin/recent_views.h"
#include "proxy/admin/stats.h"
#include "proxy/upstream/endpoints.h"
#include "rocketmq/identity.h"
#include "rpc/call_counts.h"
#include "web_assets.h"
#include "wire/code_names.h"

namespace gantry::proxy {

namespace asio = boost::asio;
using asio::awaitable;

namespace {

constexpr std::chrono::milliseconds kLookEvery{2'000};  // as often as the page asks

constexpr std::string_view kHelp = R"(gantry proxy

/                   the page
/ready              200: clients are served; else 503 and why
/stats              the numbers of Envoy's rocketmq_proxy filter
/stats/prometheus   these and more, for Prometheus
/clusters           brokers and what is under way there (?format=json)
/listeners          where clients come in
/config_dump        clusters and routes as they are in use
/explain            ?topic=T&code=310&header.NAME=VALUE&source.address=A: which route, which brokers, and why
/drain_listeners    POST: take no new clients, let those that are here finish
)";

http::Response stopped() { return http::error(503, "this proxy is stopping"); }

Result<AdminListener::Question> read_question(const http::Request& request) {
  AdminListener::Question question{.topic = std::string(request.parameter("topic")), .code = routing::kSends};
  if (question.topic.empty()) return fail(Errc::invalid_argument, "expected ?topic=NAME");
  if (const std::string_view text = request.parameter("code"); !text.empty()) {
    std::int32_t code = -1;
    if (!parse_number(text, code)) code = wire::request_of_name(text).value_or(-1);
    const auto routed = routing::routed_as(code);
    if (!routed) {
      return fail(
          Errc::invalid_argument,
          "code: expected a request that sends or reads messages, such as SEND_MESSAGE_V2 or PULL_MESSAGE, got \"{}\"",
          text);
    }
    question.code = *routed;
  }
  static constexpr std::string_view kHeader = "header.", kSource = "source.";
  for (const auto& [name, value] : request.query) {
    if (name.starts_with(kHeader)) question.headers.add(std::string_view(name).substr(kHeader.size()), value);
    if (!name.starts_with(kSource)) continue;
    if (name.substr(kSource.size()) != "address" && name.substr(kSource.size()) != "identity")
      return fail(Errc::invalid_argument, "source: expected address or identity, got \"{}\"",
                  name.substr(kSource.size()));
    question.source.emplace(name.substr(kSource.size()), value);
  }
  return question;
}

}  // namespace

class AdminListener::Impl {
 public:
  Impl(asio::io_context& io, AdminAccess access, std::string stat_prefix, Sources sources)
      : access_(std::move(access)),
        stat_prefix_(std::move(stat_prefix)),
        sources_(std::move(sources)),
        http_("admin", io) {}

  Result<void> start(const net::Endpoint& listen) {
    return http_.start(listen, [this](http::Server& server) { add_routes(server); });
  }
  std::string url() { return http_.url(); }
  void stop() { http_.stop(); }

 private:
  http::Response metrics(const ProxyView& view) const {
    return http::metrics_response(prometheus_text(view, stat_prefix_) + rpc::call_series());
  }

  void add_routes(http::Server& server) {
    add_page(server);
    server.get("/help", [](const http::Request&) { return http::text(std::string(kHelp)); });
    show(server, "/ready", [](const ProxyView& view, const http::Request&) {
      const Readiness readiness = readiness_of(view);
      return http::text(readiness.why + "\n", readiness.ready ? 200 : 503);
    });
    show(server, "/stats", [this](const ProxyView& view, const http::Request& request) {
      if (request.parameter("format") == "prometheus") return metrics(view);
      return http::text(stats_text(view, stat_prefix_));
    });
    for (const char* path : {"/stats/prometheus", "/metrics"}) {
      show(server, path, [this](const ProxyView& view, const http::Request&) {
        return metrics(view);
      });
    }
    show(server, "/clusters", [](const ProxyView& view, const http::Request& request) {
      return request.parameter("format") == "json" ? http::json(clusters_json(view)) : http::text(clusters_text(view));
    });
    show(server, "/listeners",
         [](const ProxyView& view, const http::Request&) { return http::json(listeners_json(view)); });
    show(server, "/config_dump",
         [](const ProxyView& view, const http::Request&) { return http::json(config_json(view)); });
    server.route_async("GET", "/explain", [this](http::Request request) { return explain(std::move(request)); });
    server.route_async("POST", "/drain_listeners", [this](http::Request request) { return drain(std::move(request)); });
  }

  void add_page(http::Server& server) {
    http_.scope().spawn("the dashboard's samples", keep_looking());
    std::vector<http::Asset> assets;
    for (const web::Asset& asset : web::page("proxy")) assets.push_back({asset.path, asset.text()});
    server.assets(assets);
    show_recent(server, "/api/proxy", [](const RecentViews::Span& seen, const http::Request&) {
      return http::json(proxy_json(seen, net::unix_now_ms()));
    });
    show_recent(server, "/api/topics", [](const RecentViews::Span& seen, const http::Request& request) {
      const auto query = parse_topic_query(request.query);
      return query ? http::json(topics_json(seen, *query)) : http::error(query.error());
    });
    static constexpr std::string_view kTopic = "/api/topics/";
    show_recent(server, "/api/topics/*", [](const RecentViews::Span& seen, const http::Request& request) {
      auto topic = topic_json(seen, std::string_view(request.path).substr(kTopic.size()));
      return topic ? http::json(std::move(*topic)) : http::error(topic.error());
    });
  }

  // What is made of the newest view and those of the last seconds, which is how rates are known.
  using ShowRecent = std::function<http::Response(const RecentViews::Span&, const http::Request&)>;
  void show_recent(http::Server& server, const char* path, ShowRecent show) {
    server.route_async("GET", path, [this, show = std::move(show)](http::Request request) {
      return shown_recent(show, std::move(request));
    });
  }
  awaitable<http::Response> shown_recent(ShowRecent show, http::Request request) {
    if (recent_.empty()) co_await look();
    if (recent_.empty()) co_return stopped();
    co_return show(recent_.span(), request);
  }
  awaitable<void> keep_looking() {
    while (!http_.scope().is_cancelled()) {
      co_await look();
      co_await http_.scope().sleep(kLookEvery);
    }
  }
  awaitable<void> look() {
    auto view = co_await http_.questions().ask<ProxyView>(sources_.view);
    const std::int64_t now = net::steady_now_ms();
    if (view && now > looked_at_ms_) recent_.add(looked_at_ms_ = now, std::move(*view));
  }

  using Show = std::function<http::Response(const ProxyView&, const http::Request&)>;
  void show(http::Server& server, const char* path, Show show) {
    server.route_async(
        "GET", path, [this, show = std::move(show)](http::Request request) { return shown(show, std::move(request)); });
  }
  awaitable<http::Response> shown(Show show, http::Request request) {
    const auto view = co_await http_.questions().ask<ProxyView>(sources_.view);
    if (!view) co_return stopped();
    co_return show(*view, request);
  }

  awaitable<http::Response> explain(http::Request request) {
    auto question = read_question(request);
    if (!question) co_return http::error(question.error());
    std::function<void(std::function<void(Result<Explanation>)>)> ask =
        [this, question = std::move(*question)](std::function<void(Result<Explanation>)> answer) {
          sources_.explain(question, std::move(answer));
        };
    const auto explanation = co_await http_.questions().ask_for<Result<Explanation>>(std::move(ask));
    if (!explanation) co_return stopped();
    if (!*explanation) co_return http::error(explanation->error());
    co_return http::json(explanation_json(**explanation));
  }

  awaitable<http::Response> drain(http::Request request) {
    if (const auto allowed = authorize_drain(access_, request); !allowed) {
      http::Response refusal = http::error(allowed.error());
      if (refusal.status == 401) refusal.headers.emplace_back("WWW-Authenticate", "Bearer");
      co_return refusal;
    }
    spdlog::info("proxy: {} requested a drain", request.remote);
    std::function<bool()> ask = [this] {
      sources_.drain();
      return true;
    };
    const auto done = co_await http_.questions().ask<bool>(std::move(ask));
    if (!done) co_return stopped();
    co_return http::text(
        "OK: no new clients are taken, and those that are here are let go. The process stays until SIGTERM\n");
  }

  const AdminAccess access_;
  const std::string stat_prefix_;
  const Sources sources_;
  http::ServerThread http_;
  // On its thread:
  RecentViews recent_;
  std::int64_t looked_at_ms_ = 0;
};

AdminListener::AdminListener(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
AdminListener::~AdminListener() { stop(); }

Result<std::unique_ptr<AdminListener>> AdminListener::start(asio::io_context& io, const net::Endpoint& listen,
                                                            AdminAccess access, std::string stat_prefix,
                                                            Sources sources) {
  auto impl = std::make_unique<Impl>(io, std::move(access), std::move(stat_prefix), std::move(sources));
  if (auto started = impl->start(listen); !started) {
    impl->stop();
    return std::unexpected(started.error());
  }
  return std::unique_ptr<AdminListener>(new AdminListener(std::move(impl)));
}

std::string AdminListener::url() const { return impl_->url(); }
void AdminListener::stop() { impl_->stop(); }

}  // namespace gantry::proxy
