#include "up/page.h"

#include "base/json_text.h"
#include "prometheus/text_writer.h"
#include "web_assets.h"

namespace gantry::up {

Page::Page(boost::asio::io_context& io, const std::string& host, std::uint16_t port, const Show& show, Program program)
    : show_(show),
      program_(std::move(program)),
      server_(io, http::ServerConfig{.host = host, .port = port}),
      repeat_(io) {
  std::vector<http::Asset> assets;
  for (const web::Asset& asset : web::page("app")) assets.push_back({asset.path, asset.text()});
  server_.assets(assets);
  server_.get("/api/state", [this](const http::Request&) { return http::json(state_json(show_, program_)); });
  server_.get("/api/history", [this](const http::Request&) { return http::json(history_json(show_)); });
  server_.get("/metrics", [this](const http::Request&) {
    http::Response response = http::text(metrics_text(show_.delay_targets()));
    response.content_type = prometheus::kContentType;
    return response;
  });
  server_.events("/api/events",
                 [this](const http::Request&, std::shared_ptr<http::EventStream> stream) -> Result<void> {
                   stream->push("state", json_text(state_json(show_, program_)));
                   listeners_.add(std::move(stream));
                   return {};
                 });
}

Result<void> Page::start() {
  push();
  return server_.start();
}

void Page::stop() {
  repeat_.cancel();
  server_.stop();
}

void Page::push() {
  // An unresponsive broker delays the next sample, and the dashboard takes a silent stream for a dead server.
  repeat_.expires_after(2 * Show::kSampleInterval);
  repeat_.async_wait([this](boost::system::error_code cancelled) {
    if (!cancelled) push();
  });
  if (listeners_.size() > 0) listeners_.push("state", json_text(state_json(show_, program_)));
}

}  // namespace gantry::up
