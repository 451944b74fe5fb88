// Serves the exporter's text at /metrics of an HTTP server, and a link to it at /.
#pragma once

#include <memory>

#include "exporter/exporter.h"
#include "http/metrics_response.h"
#include "http/server.h"
#include "prometheus/text_writer.h"

namespace gantry::exporter {

// For people who open the port in a browser.
inline http::Response link_to_metrics(const http::Request&) {
  http::Response response = http::text("<!doctype html><title>Gantry</title><a href=\"metrics\">metrics</a>\n");
  response.content_type = "text/html; charset=utf-8";
  return response;
}

// Before Server::start(). `exporter` must live as long as the server answers. `alias` is a second path, or empty.
void serve_metrics(http::Server& server, const auto& exporter, const std::string& alias = "") {
  const auto metrics = [&exporter](const http::Request&) { return http::metrics_response(exporter.text()); };
  server.get("/metrics", metrics);
  server.get("/", link_to_metrics);
  if (!alias.empty()) server.get(alias, metrics);
}

}  // namespace gantry::exporter
